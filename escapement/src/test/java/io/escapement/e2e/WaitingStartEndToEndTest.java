package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.Distribution.Result;
import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.MigratedServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Parts with {@code start.wait}, whose servers are stopped and started by the test. */
@Tag("long")
@Order(4)
class WaitingStartEndToEndTest {

  private static final Pattern ADDRESS = Pattern.compile("metrics and health: (http://\\S+)");

  @TempDir private Path scratch;
  private final List<PartProcess> parts = new ArrayList<>();

  @AfterEach
  void killParts() {
    parts.forEach(PartProcess::close);
  }

  @Test
  void partsWaitForBothServersAndThenRun() throws Exception {
    Path postgres = scratch.resolve("postgres");
    Path kafka = scratch.resolve("kafka");
    Distribution escapement = waiting();
    int postgresPort;
    int kafkaPort;
    try (EmbeddedDatabase database = MigratedServer.start(postgres, 0, Map.of());
        EmbeddedBroker broker = EmbeddedBroker.start(kafka, 0)) {
      postgresPort = database.port();
      kafkaPort = broker.port();
      escapement
          .with("ESCAPEMENT_LEDGER_URL", database.jdbcUrl(MigratedServer.DATABASE))
          .with("ESCAPEMENT_KAFKA_BOOTSTRAP_SERVERS", broker.bootstrapServers());
      assertThat(escapement.call("migrate").exit()).isZero();

      Result noSchema = escapement.call("relay", "--ledger-url=" + database.jdbcUrl("template1"));
      assertThat(noSchema.exit()).isEqualTo(1);
      assertThat(noSchema.err().lines()).singleElement().asString().contains("escapement migrate");
      Result noTopics = escapement.call("views", "--topics-prefix=other");
      assertThat(noTopics.exit()).isEqualTo(1);
      assertThat(noTopics.err().lines()).singleElement().asString().contains("Kafka has no topic");
    }
    escapement.with("ESCAPEMENT_KAFKA_TIMEOUT", "2s");
    for (String part : List.of("ingest", "views")) {
      parts.add(PartProcess.start(escapement, "metrics and health", part));
    }
    escapement.with(
        "ESCAPEMENT_CLASSPATH",
        escapement.home().resolve("examples/handlers/demo-handlers.jar").toString());
    PartProcess server =
        PartProcess.start(
            escapement, "metrics and health", "server", "--without=views,console", "--verbose");
    parts.addFirst(server);
    awaitCause(parts.subList(0, 2), "PostgreSQL does not answer");
    try (EmbeddedDatabase database = MigratedServer.start(postgres, postgresPort, Map.of())) {
      assertThat(database.port()).isEqualTo(postgresPort);
      awaitCause(parts, "no Kafka broker answered");
      String url = database.jdbcUrl(MigratedServer.DATABASE);
      first(
          url,
          """
          select escapement.define_kind('demo.reminder.send'), escapement.submit('/test', '1', 'acme',
            'demo.reminder.send', '{}', p_due => now() + interval '1 second')""");
      await("a timer runs without Kafka")
          .until(() -> first(url, "select state from escapement.task").equals("DONE"));
      first(
          url,
          "select escapement.enqueue('/test', '2', 'demo.reminder.send', '{}', 'acme', now() + '1 day')");
      await("a waiting ingest decides enqueued requests")
          .until(() -> first(url, "select count(*) from escapement.task").equals("2"));
      String ingests =
          "select count(*) from escapement.processes where part = 'ingest' and state = 'WAITING'";
      await("also in the server").until(() -> first(url, ingests).equals("2"));
      String dispatcher =
          "select concat(max(state), ' ', max(owned)) from escapement.processes where part = 'dispatcher'";
      await().until(() -> first(url, dispatcher).equals("DEGRADED 0"));
      try (EmbeddedBroker broker = EmbeddedBroker.start(kafka, kafkaPort)) {
        assertThat(broker.port()).isEqualTo(kafkaPort);
        for (PartProcess part : parts) {
          await().until(() -> get(part, "/health/ready").statusCode() == 200);
        }
        await().until(() -> first(url, dispatcher).equals("RUNNING 256"));
        parts.forEach(PartProcess::signal);
        for (PartProcess part : parts) {
          await().until(() -> part.said().endsWith("stopped\n"));
        }
        assertThat(server.logged())
            .containsSubsequence(
                "without Kafka", "Kafka answers again", "dispatcher stopped", "relay stopped");
      }
    }
  }

  /** The connection's timeout is longer than the test waits. */
  @Test
  void aSignalDoesNotWaitForAServerThatIsSilent() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Distribution escapement = waiting().with("ESCAPEMENT_KAFKA_TIMEOUT", "5m");
      String address = "--kafka-bootstrap-servers=127.0.0.1:" + silent.getLocalPort();
      PartProcess views = PartProcess.start(escapement, "", "views", address);
      parts.add(views);
      try (Socket connected = silent.accept()) {
        assertThat(connected.isConnected()).isTrue();
        Result stopped = views.stop();
        assertThat(stopped.exit()).isZero();
        assertThat(stopped.out()).isEqualTo("stopping\nstopped\n");
      }
    }
  }

  private static String first(String url, String query) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url, "postgres", "")) {
      return LoginSession.column(connection, query).getFirst();
    }
  }

  private Distribution waiting() {
    return Distribution.slim(scratch)
        .with("ESCAPEMENT_START_WAIT", "true")
        .with("ESCAPEMENT_HTTP_LISTEN", "127.0.0.1:0");
  }

  private static void awaitCause(List<PartProcess> waiting, String cause) throws Exception {
    for (PartProcess part : waiting) {
      await().untilAsserted(() -> assertThat(get(part, "/health").body()).contains(cause));
      assertThat(get(part, "/health/live").statusCode()).isEqualTo(200);
      HttpResponse<String> ready = get(part, "/health/ready");
      assertThat(ready.statusCode()).isEqualTo(503);
      assertThat(ready.body()).startsWith("waiting: ");
    }
  }

  private static HttpResponse<String> get(PartProcess part, String path) throws Exception {
    Matcher address = ADDRESS.matcher(part.said());
    assertThat(address.find()).as(part.logged()).isTrue();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(URI.create(address.group(1) + path)).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }
}
