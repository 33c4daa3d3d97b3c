package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.MigratedServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two ledgers on one Kafka, as docs/guides/scaling.md sets them up, each with one {@code server}.
 */
@Tag("long")
@Order(3)
class TwoLedgersEndToEndTest {

  private static final String KIND = "demo.reminder.send";
  private static final int TASKS = 20;

  @TempDir private Path scratch;
  private final Deque<AutoCloseable> latestFirst = new ArrayDeque<>();
  private EmbeddedBroker broker;

  @AfterEach
  void stop() throws Exception {
    CloseAll.of(latestFirst.toArray(AutoCloseable[]::new));
  }

  @Test
  void eachOutlivesTheOthersDatabaseAndBothSayWhenKafkaIsAway() throws Exception {
    broker = EmbeddedBroker.start(scratch.resolve("kafka"), 0);
    latestFirst.push(() -> broker.close());
    Installation first = new Installation("first");
    Installation second = new Installation("second");
    first.pipeline.execute("select escapement.set_tenant('globex', 0)");
    second.pipeline.execute(
        "select escapement.set_limits(p_tenant_tasks => 0);"
            + " select escapement.set_tenant('globex', 100000)");
    PartProcess whole = first.start();
    PartProcess slim = second.start("--without", "views,console");

    assertThat(get(whole, "metrics and health", "/health").body())
        .contains("\"ingest\"", "\"relay\"", "\"dispatcher\"", "\"views\"", "\"console\"");
    assertThat(get(whole, "console", "").statusCode()).isEqualTo(200);
    assertThat(get(slim, "metrics and health", "/health").body())
        .contains("\"ingest\"")
        .doesNotContain("\"views\"", "\"console\"");
    first.awaitDone(first.send("acme", "a"), TASKS);
    await().until(() -> !first.pipeline.read(first.pipeline.topics().pressure()).isEmpty());

    assertThat(first.pipeline.awaitDecisions(first.send("globex", "stale")))
        .containsOnly("tenant_full");
    assertThat(second.pipeline.awaitDecisions(second.send("acme", "stale")))
        .containsOnly("invalid");

    first.database.close();
    List<RecordMetadata> meanwhile = first.send("acme", "b");
    awaitNotReady(whole, "PostgreSQL");
    // The same identities as in the other ledger.
    second.awaitDone(second.send("globex", "a"), TASKS);
    assertThat(ready(slim).statusCode()).isEqualTo(200);
    first.restartDatabase();
    first.awaitDone(meanwhile, 2 * TASKS);
    await().until(() -> ready(whole).statusCode() == 200);
    assertThat(whole.stop().out()).endsWith("stopping\nstopped\n");

    int port = broker.port();
    broker.close();
    first.pipeline.distribution().with("ESCAPEMENT_KAFKA_TIMEOUT", "2s");
    PartProcess waiting =
        first.start("waits for", List.of("--start-wait=true", "--without", "views,console"));
    assertThat(ready(waiting).statusCode()).isEqualTo(503);
    await().until(() -> first.problems().startsWith("NO_KAFKA"));
    awaitNotReady(slim, "ingest: Kafka does not answer");
    awaitNotReady(slim, "relay: Kafka does not answer");
    second.pipeline.awaitNumber(
        "select count(*) from escapement.processes where troubles::text ~ 'Kafka does not answer'",
        3);
    Result status = second.pipeline.distribution().call("status");
    assertThat(status.exit()).isEqualTo(4);
    assertThat(status.out()).contains("[NO_KAFKA]").doesNotContain("NO_RELAY", "PROCESS_TROUBLED");
    assertThat(second.pipeline.text("select state from escapement.processes where part ~ '^disp'"))
        .as("a dispatcher works without Kafka")
        .isEqualTo("DEGRADED");

    broker = EmbeddedBroker.start(scratch.resolve("kafka"), port);
    second.awaitDone(second.send("globex", "b"), 2 * TASKS);
    await().until(() -> ready(slim).statusCode() == 200 && ready(waiting).statusCode() == 200);
    await().until(() -> !(first.problems() + second.problems()).contains("NO_KAFKA"));
  }

  @Test
  void anUnknownPartIsRefused() throws Exception {
    Result refused = Distribution.slim(scratch).call("server", "--without", "veiws");
    assertThat(refused.exit()).isEqualTo(2);
    assertThat(refused.err().lines()).singleElement().asString().contains("'veiws'", "views");
  }

  private static void awaitNotReady(PartProcess server, String cause) {
    await().untilAsserted(() -> assertThat(ready(server).body()).contains("waiting: ", cause));
    await().until(() -> ready(server).statusCode() == 503);
  }

  private static HttpResponse<String> ready(PartProcess server) throws Exception {
    return get(server, "metrics and health", "/health/ready");
  }

  private static HttpResponse<String> get(PartProcess server, String label, String path)
      throws Exception {
    Pattern line = Pattern.compile(label + ": (http://\\S+)\n");
    Matcher address = await().until(() -> line.matcher(server.said()), Matcher::find);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create(address.group(1) + path)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }

  /** A ledger on a PostgreSQL server of its own, and its topics. */
  private final class Installation {
    private final Path directory;
    private final Pipeline pipeline;
    private EmbeddedDatabase database;

    Installation(String name) throws Exception {
      directory = Files.createDirectories(scratch.resolve(name));
      database = MigratedServer.start(directory.resolve("data"), 0, Map.of());
      latestFirst.push(() -> database.close());
      database.createDatabase(name);
      TestServers.Addresses addresses =
          new TestServers.Addresses(
              database.jdbcUrl(""), "", EmbeddedDatabase.USER, "", broker.bootstrapServers());
      pipeline = Pipeline.create(new TestServers(name, addresses, () -> {}), "ledger", directory);
      latestFirst.push(pipeline);
      pipeline.operate(ledger -> ledger.defineKind(KindDefinition.local(KIND), "test"));
      pipeline
          .distribution()
          .with("ESCAPEMENT_HTTP_LISTEN", "127.0.0.1:0")
          .with("ESCAPEMENT_CONSOLE_LISTEN", "127.0.0.1:0")
          .with("ESCAPEMENT_LEDGER_CONNECT_TIMEOUT", "2s");
    }

    PartProcess start(String... flags) throws Exception {
      return start("server runs", List.of(flags));
    }

    PartProcess start(String announcement, List<String> flags) throws Exception {
      Deque<String> arguments = new ArrayDeque<>(flags);
      arguments.push("server");
      PartProcess server =
          PartProcess.start(
              pipeline.distribution(), announcement, arguments.toArray(String[]::new));
      latestFirst.push(server);
      return server;
    }

    void restartDatabase() {
      database = MigratedServer.start(directory.resolve("data"), database.port(), Map.of());
      // The first query finds its connection closed.
      await().ignoreExceptions().until(() -> pipeline.number("select 1") == 1);
    }

    List<RecordMetadata> send(String tenant, String batch) throws Exception {
      return pipeline.send(
          IntStream.range(0, TASKS).mapToObj(n -> Event.of(batch + n, tenant, KIND)).toList());
    }

    void awaitDone(List<RecordMetadata> sent, int total) throws Exception {
      assertThat(pipeline.awaitDecisions(sent)).containsOnly("accepted");
      await().until(() -> done().size() >= total);
      assertThat(done()).hasSize(total).doesNotHaveDuplicates();
      assertThat(pipeline.number("select count(*) from escapement.task")).isEqualTo(total);
    }

    private List<String> done() throws Exception {
      return pipeline.read(pipeline.topics().outcomes()).stream()
          .filter(outcome -> outcome.get("change").asText().equals("done"))
          .map(outcome -> outcome.get("id").asText())
          .toList();
    }

    String problems() throws Exception {
      return pipeline.text("select string_agg(problem, ' ') from escapement.problems()");
    }
  }
}
