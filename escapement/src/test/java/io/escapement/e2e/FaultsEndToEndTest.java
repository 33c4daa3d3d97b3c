package io.escapement.e2e;

import static io.escapement.e2e.MonitoringEndToEndTest.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.Pipeline.Event;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.TestOperator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Faults that wake people at night, made on a running stack. Each time, {@code status} says within
 * 15 seconds what is wrong, before anything else, and what to do; when that is done, all is well.
 */
@Tag("long")
@Order(2)
class FaultsEndToEndTest {

  private static final String INVOICE = "demo.invoice.issue";

  @TempDir private static Path scratch;
  private static TestServers servers;
  private static Pipeline pipeline;
  private static Provider provider;
  private static PartProcess ingest;
  private static PartProcess relay;
  private static PartProcess dispatcher;

  /** Accepts calls, hangs up on them, or does not listen at all. */
  private static final class Provider {
    private final int port;
    private HttpServer server;
    private volatile boolean hangsUp;

    Provider() throws IOException {
      server = listen(0);
      port = server.getAddress().getPort();
    }

    private HttpServer listen(int onPort) throws IOException {
      HttpServer listening =
          HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), onPort), 0);
      listening.createContext(
          "/",
          exchange -> {
            if (!hangsUp) {
              exchange.sendResponseHeaders(202, -1);
            }
            exchange.close();
          });
      listening.start();
      return listening;
    }

    void stop() {
      server.stop(0);
    }

    void restart() throws IOException {
      server = listen(port);
    }
  }

  @BeforeAll
  static void start() throws Exception {
    servers = TestServers.withOwnPostgres(Map.of("max_slot_wal_keep_size", "128MB"));
    provider = new Provider();
    pipeline = Pipeline.create(servers, "faults", scratch);
    Path channels = Files.createDirectories(scratch.resolve("channels"));
    Files.writeString(
        channels.resolve("mail.properties"), "url = http://127.0.0.1:" + provider.port + "/\n");
    pipeline
        .distribution()
        .with("ESCAPEMENT_DISPATCHER_CHANNELS", channels.toString())
        .with("ESCAPEMENT_DISPATCHER_OUTAGE_PAUSE", "1s")
        .with("ESCAPEMENT_LOG_FORMAT", "json");
    pipeline.operate(
        ledger -> {
          ledger.defineChannel(TestOperator.opaque("mail", Duration.ofSeconds(20)), "test");
          ledger.defineKind(kind("mail.send").withChannel("mail"), "test");
          ledger.defineKind(kind(INVOICE), "test");
          ledger.defineKind(
              kind(FailingHandler.KIND)
                  .withMaxAttempts(3)
                  .withExhaustion(KindDefinition.Exhaustion.QUARANTINED),
              "test");
          ledger.defineKind(kind("nobody.does"), "test");
        });
    relay = pipeline.relay();
    ingest = pipeline.ingest();
    dispatcher = pipeline.dispatcher();
    allIsWell();
  }

  private static KindDefinition kind(String name) {
    return KindDefinition.local(name).withBackoff(Duration.ofMillis(200), Duration.ofSeconds(1), 0);
  }

  @AfterAll
  static void stop() throws Exception {
    provider.stop();
    CloseAll.of(dispatcher, ingest, relay, pipeline, servers);
  }

  @AfterEach
  void cured() {
    allIsWell();
  }

  @Test
  void theProviderIsDown() throws Exception {
    provider.stop();
    send("down", "mail.send", 40);
    says(3, "the provider of channel mail is failing", "escapement failures");
    assertThat(pipeline.distribution().call("failures").out())
        .contains("kind mail.send, channel mail: REFUSED");
    provider.restart();
    pipeline.awaitNumber("select count(*) from escapement.outstanding", 0);
  }

  @Test
  void aTenantIsFull() throws Exception {
    pipeline.execute("select escapement.set_tenant('acme', 3)");
    pipeline.send(
        IntStream.range(0, 5)
            .mapToObj(i -> Event.of("full-" + i, "acme", INVOICE).with("\"delayms\":3600000"))
            .toList());
    says(
        3,
        "tenant acme is full, and its requests are refused or wait: 3 of 3 tasks",
        "set_tenant('acme'");
    pipeline.execute("select escapement.set_tenant('acme', 100)");
  }

  @Test
  void theRelayIsKilledAndTheLogFillsTheDisk() throws Exception {
    relay.kill();
    says(4, "no relay sends receipts, outcomes and hints to Kafka", "escapement relay");
    pipeline.execute(
        "select pg_logical_emit_message(false, 'test', repeat(md5(n::text), 32000))"
            + " from pg_settings, generate_series(1, setting::int * 6 / 10) n"
            + " where name = 'max_slot_wal_keep_size'");
    says(4, "PostgreSQL keeps", "escapement relay");
    relay = pipeline.relay();
  }

  @Test
  void aKindHasNoHandler() throws Exception {
    send("none", "nobody.does", 1);
    says(3, "no dispatcher has a handler for kind nobody.does", "escapement dispatch");
    pipeline.execute("select escapement.cancel('/e2e', 'none-0')");
  }

  @Test
  void aPartitionIsStopped() throws Exception {
    pipeline.awaitDecisions(send("before", INVOICE, 1));
    pipeline.execute(
        "select escapement.stop_position(topic_id, partition, position, 'records are lost; to"
            + " continue there: select escapement.move_position(' || quote_literal(topic_id) || ', '"
            + " || partition || ', ' || position || ', ' || position || ')')"
            + " from escapement.ingest_positions order by position desc limit 1");
    Result status = says(4, "ingest has stopped partition", "escapement.move_position(");
    String cure = status.out().lines().skip(1).findFirst().orElseThrow();
    pipeline.execute(cure.substring(cure.indexOf("select")));
  }

  @Test
  void aProcessIsFrozen() throws Exception {
    try (PartProcess second = pipeline.dispatcher()) {
      // One that has never reported can't be missed.
      pipeline.awaitNumber(
          "select count(*) from escapement.processes where pid = " + second.pid(), 1);
      assertThat(new ProcessBuilder("kill", "-STOP", "" + second.pid()).start().waitFor()).isZero();
      says(3, "dispatcher " + second.pid() + " on ", "kill -9 " + second.pid());
      assertThat(new ProcessBuilder("kill", "-CONT", "" + second.pid()).start().waitFor()).isZero();
      allIsWell();
      second.stop();
    }
  }

  @Test
  void aPauseIsForgotten() throws Exception {
    pipeline.execute("select escapement.pause('kind', '" + INVOICE + "', 'until Monday')");
    says(3, "kind " + INVOICE + " is paused: until Monday", "escapement resume kind " + INVOICE);
    assertThat(pipeline.distribution().call("resume", "kind", INVOICE).exit()).isZero();
  }

  @Test
  void aHandlerFails() throws Exception {
    send("odd", FailingHandler.KIND, 5);
    says(3, "most attempts of kind " + FailingHandler.KIND + " fail", "escapement failures");
    pipeline.awaitNumber("select count(*) from escapement.quarantine", 5);
    String logged =
        dispatcher
            .logged()
            .lines()
            .filter(line -> line.contains(" is odd"))
            .findFirst()
            .orElseThrow();
    JsonNode context = new ObjectMapper().readTree(logged).path("mdc");
    assertThat(context.path("source").asText()).isEqualTo("/e2e");
    assertThat(context.path("id").asText()).startsWith("odd-");
    assertThat(context.path("task").asLong()).isPositive();
    Result failures = pipeline.distribution().call("failures");
    assertThat(failures.out())
        .contains("FAILED java.lang.IllegalStateException: order ", "5 quarantined");
    String failure = failures.out().substring(0, 6);
    Result redriven =
        pipeline.distribution().call("failures", "--redrive", failure, "--reason", "test");
    assertThat(redriven.out()).isEqualTo("5 REDRIVEN\n");
    pipeline.execute("select escapement.pause('kind', '" + FailingHandler.KIND + "')");
    await().until(() -> pipeline.number("select count(*) from escapement.in_flight") == 0);
    pipeline.execute(
        "select escapement.cancel(namespace, event_id) from escapement.requests"
            + " where state in ('SCHEDULED', 'QUARANTINED')");
    pipeline.execute("select escapement.resume('kind', '" + FailingHandler.KIND + "')");
    forgetFailures();
  }

  @Test
  void callsAreParked() throws Exception {
    provider.hangsUp = true;
    send("lost", "mail.send", 2);
    pipeline.awaitNumber("select count(*) from escapement.needs_review", 2);
    // Otherwise status would list an earlier test's failures above the parked calls.
    forgetFailures();
    says(3, "2 calls of channel mail may or may not have been accepted", "escapement settle");
    provider.hangsUp = false;
    Result listed = pipeline.distribution().call("settle");
    assertThat(listed.out()).contains("look up at the provider: key ", "--send-again");
    String task = pipeline.text("select min(task) from escapement.needs_review");
    assertThat(pipeline.distribution().call("settle", task, "--accepted").out())
        .isEqualTo(task + " DONE\n");
    assertThat(pipeline.distribution().call("settle", "--all", "--send-again").out())
        .isEqualTo("1 SCHEDULED\n");
    pipeline.awaitNumber("select count(*) from escapement.outstanding", 0);
    assertThat(pipeline.distribution().call("settle").out()).isEqualTo("nothing to resolve\n");
    assertThat(pipeline.distribution().call("settle", "--accepted").exit()).isEqualTo(2);
    assertThat(pipeline.distribution().call("settle", task, "--accepted"))
        .isEqualTo(new Result(1, task + " NOT_PARKED\n", ""));
    forgetFailures();
  }

  @Test
  void aTransactionIsOld() throws Exception {
    var ledger = servers.ledger(pipeline.topics().prefix());
    try (Connection old =
            DriverManager.getConnection(ledger.url(), ledger.user(), ledger.password());
        Statement statement = old.createStatement()) {
      old.setAutoCommit(false);
      statement.execute("select pg_current_xact_id()");
      says(3, "a transaction of ", "select pg_terminate_backend(");
    }
  }

  /** Dashboards, alerts and documents name only metrics that there are. */
  @Test
  void everyMetricThatIsNamedIsThere() throws Exception {
    send("measured", INVOICE, 1);
    send("called", "mail.send", 1);
    pipeline.awaitNumber(
        "select count(*) from escapement.requests"
            + " where event_id in ('measured-0', 'called-0') and state = 'DONE'",
        2);
    Set<String> named = new TreeSet<>();
    Path home = pipeline.distribution().home();
    for (String directory : List.of("docs", "observe")) {
      try (Stream<Path> files = Files.walk(home.resolve(directory))) {
        for (Path file :
            (Iterable<Path>)
                files.filter(one -> one.toString().matches(".*\\.(md|ya?ml|json)"))::iterator) {
          names(
                  "(escapement_[a-z_]+[a-z]|[a-z]+_cpu_[a-z]+)(?=[{\\[(),|` \"])",
                  Files.readString(file))
              .forEach(named::add);
        }
      }
    }
    String roles = pipeline.text("select string_agg(rolname, ' ') from pg_roles");
    named.removeAll(Set.of(roles.split(" ")));
    named.remove("escapement_outbox"); // a slot
    named.removeAll(Set.of("escapement_requests", "escapement_tasks", "escapement_ends")); // NOTIFY
    named.remove("escapement_worker"); // a command for Django
    named.remove("escapement_id"); // a misspelt header
    WireFormat.file("asyncapi.yaml")
        .at("/components/messages/deadLetter/headers/properties")
        .fieldNames()
        .forEachRemaining(named::remove);
    assertThat(named).contains("escapement_problems", "process_cpu_usage");
    // A problem to count, and the definitions that some metrics are about.
    pipeline.execute(
        """
        select escapement.pause('kind', '%1$s'), escapement.set_key_mode('%1$s', 'ORDERED'),
          escapement.set_dispatch_limit('kind', '%1$s', 10),
          escapement.define_schedule('/measured', 'n', '%1$s', p_every => '3000 days');
        update escapement.schedule set skipped = 1 where source = '/measured'"""
            .formatted(INVOICE));
    try {
      // The relay reads some of them every 15 seconds.
      await().untilAsserted(() -> assertThat(metrics()).as(relay.logged()).containsAll(named));
    } finally {
      pipeline.execute(
          """
          select escapement.resume('kind', '%1$s'), escapement.set_key_mode('%1$s', 'NONE'),
            escapement.clear_dispatch_limit('kind', '%1$s'), escapement.delete_schedule('/measured', 'n')"""
              .formatted(INVOICE));
    }
  }

  private static Set<String> metrics() throws Exception {
    Set<String> metrics = new TreeSet<>();
    for (PartProcess part : List.of(ingest, relay, dispatcher)) {
      names(
              "(?m)^(?:# TYPE )?([a-z_]+)",
              get(MonitoringEndToEndTest.address(part) + "/metrics").body())
          .forEach(metrics::add);
    }
    return metrics;
  }

  private static Stream<String> names(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(one -> one.group(1));
  }

  @Test
  void theDatabaseIsAway() throws Exception {
    String nowhere = "--ledger-url=jdbc:postgresql://127.0.0.1:1/ledger";
    Result status = pipeline.distribution().call("status", nowhere);
    assertThat(status.exit()).isEqualTo(4);
    assertThat(status.out())
        .startsWith("CRITICAL ledger.url: PostgreSQL does not answer at ")
        .endsWith(" [NO_LEDGER]\n         → escapement doctor\n");
    assertThat(pipeline.distribution().call("status", "--json", nowhere).out())
        .startsWith("{\"problems\":[{\"severity\":\"ACT\",\"problem\":\"NO_LEDGER\",");
  }

  private static List<org.apache.kafka.clients.producer.RecordMetadata> send(
      String name, String kind, int events) throws Exception {
    return pipeline.send(
        IntStream.range(0, events).mapToObj(i -> Event.of(name + "-" + i, "north", kind)).toList());
  }

  /** Waits until the first lines of the status have the fault and its cure. */
  private static Result says(int exit, String fault, String cure) {
    // A query first, because status opens new sessions.
    await(fault).until(() -> !problems().isEmpty());
    return await(fault)
        .until(
            () -> pipeline.distribution().call("status"),
            status -> {
              List<String> lines = status.out().lines().limit(2).toList();
              return status.exit() == exit
                  && lines.getFirst().startsWith((exit == 4 ? "CRITICAL " : "WARNING  ") + fault)
                  && lines.getLast().contains(cure);
            });
  }

  /** KIND_FAILS would end by itself a minute after the last failure. */
  private static void forgetFailures() throws Exception {
    pipeline.awaitNumber("select count(*) from escapement.release_slip where failures > 0", 0);
    pipeline.execute("update escapement.minute_total set failed_at = null");
  }

  private static void allIsWell() {
    await().until(FaultsEndToEndTest::problems, String::isEmpty);
    await()
        .until(
            () -> pipeline.distribution().call("status"),
            status -> status.out().startsWith("All is well.") && status.exit() == 0);
  }

  private static String problems() throws Exception {
    return pipeline.text(
        "select coalesce(string_agg(detail, '; '), '') from escapement.problems()");
  }
}
