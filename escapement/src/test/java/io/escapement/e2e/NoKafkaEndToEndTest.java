package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.HostedParts;
import io.escapement.config.Config;
import io.escapement.e2e.Distribution.Result;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.wake.ProcessWakeUps;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * No broker runs, and PostgreSQL has neither logical decoding nor slots. {@code
 * RandomFaultsCrashTest} has several instances, and adds Kafka.
 */
@Tag("long")
class NoKafkaEndToEndTest {

  private static final String DATABASE = "shop";
  private static final String DONE = "select count(*) from escapement.task where state = 'DONE'";

  @TempDir private static Path scratch;
  private static EmbeddedDatabase postgres;
  private static Result setup;

  @BeforeAll
  static void setUp() throws Exception {
    postgres =
        EmbeddedDatabase.start(
            null, 0, Map.of("wal_level", "replica", "max_replication_slots", "0"));
    postgres.createDatabase(DATABASE);
    setup =
        escapement(DATABASE)
            .with("APPLICATION_PASSWORD", "secret")
            .call("setup", "shop", "--with-server", "--no-kafka");
  }

  @AfterAll
  static void stop() throws IOException {
    postgres.close();
  }

  @Test
  void setupAsksForNothingOfKafka() {
    assertThat(setup.exit()).as(setup.toString()).isZero();
    assertThat(setup.out())
        .contains("escapement.kafka.enabled=false", "escapement.server.enabled=true")
        .doesNotContain("bootstrap-servers");
    assertThat(setup.err()).contains("Kafka: not used").doesNotContain("wal_level", "slot");
    assertThat(count("select count(*) from pg_roles where rolname = 'shop' and rolreplication"))
        .isZero();
  }

  @Test
  void aPlainMigrateOrSetupKeepsTheMode() throws Exception {
    assertThat(escapement(DATABASE).call("migrate"))
        .isEqualTo(new Result(0, "schema: current\nKafka: not used\n", ""));
    assertThat(escapement(DATABASE).call("setup", "shop", "--with-server").out())
        .isEqualTo(setup.out());
  }

  @Test
  void thePrintedScriptStoresTheMode() throws Exception {
    postgres.createDatabase("printed");
    Result script =
        escapement("printed").call("setup", "printed", "--with-server", "--no-kafka", "--print");
    assertThat(script.out()).doesNotContain("kafka-topics.sh");
    try (Connection connection = connect(postgres.jdbcUrl("printed"));
        Statement statement = connection.createStatement()) {
      statement.execute(script.out());
      assertThat((Throwable) statement.getWarnings()).isNull();
    }
    assertThat(postgres.number("printed", "select kafka::int from escapement.settings")).isZero();

    assertRefused(
        escapement("printed").call("migrate", "--kafka-enabled=true"), "wal_level=logical");
    postgres.execute("printed", "update escapement.kafka_mode set kafka = true");
    assertRefused(
        escapement("printed").call("server", "--no-kafka"),
        "kafka.enabled (given by --no-kafka) is false, but the ledger uses Kafka");
  }

  /** On other servers, which have what Kafka needs. */
  @Test
  void setupAddsKafkaAndTheRightToReplicateUnlessNoBrokerAnswers() throws Exception {
    try (TestServers servers = TestServers.start()) {
      String login = servers.name() + "_shop";
      String database = servers.name() + "_later";
      servers.execute("create database " + database);
      Distribution escapement =
          servers
              .slim(scratch)
              .with("ESCAPEMENT_LEDGER_URL", servers.jdbcUrl(database))
              .with("APPLICATION_PASSWORD", "secret");
      assertThat(escapement.call("setup", login, "--with-server", "--no-kafka").exit()).isZero();
      String away = "--kafka-bootstrap-servers=127.0.0.1:" + TestPorts.free();
      assertRefused(
          escapement.call("migrate", "--kafka-enabled=true", away, "--kafka-timeout=1s"),
          "no Kafka broker answered");
      assertThat(Migrator.settings(servers.ledger(database)).kafka()).isFalse();

      Result added = escapement.call("setup", login, "--with-server", "--kafka-enabled=true");
      assertThat(added.err()).contains("Kafka: added");
      assertThat(added.out()).contains("topics.prefix").doesNotContain("kafka.enabled");
      Result doctor =
          escapement
              .with("ESCAPEMENT_LEDGER_USER", login)
              .with("ESCAPEMENT_LEDGER_PASSWORD", "secret")
              .call("doctor", "--part=relay");
      assertThat(doctor.exit()).as(doctor.toString()).isZero();
      assertThat(doctor.out()).contains("parts checked: relay");
    }
  }

  @Test
  void aServerFollowsTheLedgerAndAllIsWell() throws Exception {
    postgres.execute(
        DATABASE,
        "select escapement.define_kind('tick'), escapement.define_schedule('/me', 'tick', 'tick', p_every => '1 second')");
    String health = "127.0.0.1:" + TestPorts.free();
    String console = "127.0.0.1:" + TestPorts.free();
    try (PartProcess server =
        PartProcess.start(
            escapement(DATABASE),
            "server runs",
            "server",
            "--start-wait=true",
            "--http-listen=" + health,
            "--console-listen=" + console)) {
      await().until(() -> count("select count(*) from escapement.task where kind = 'tick'") > 0);
      postgres.execute(
          DATABASE,
          "select escapement.delete_schedule('/me', 'tick');"
              + " select escapement.cancel(namespace, event_id) from escapement.intent");

      assertThat(new ObjectMapper().readTree(get(health + "/health")).get("parts").fieldNames())
          .toIterable()
          .containsExactlyInAnyOrder("ingest", "dispatcher", "console");
      await().until(() -> get(health + "/metrics").contains("escapement_budget_used_ratio"));
      assertThat(get(console + "/processes"))
          .contains("runs without Kafka")
          .doesNotContain("No relay");
      Result status = escapement(DATABASE).call("status");
      assertThat(status.out()).startsWith("All is well.").contains("Kafka: not used");
      for (String[] doctor :
          List.of(
              new String[] {"doctor"}, new String[] {"doctor", "--part=server", "--no-kafka"})) {
        Result found = escapement(DATABASE).call(doctor);
        assertThat(found.exit()).as(found.toString()).isZero();
        assertThat(found.out()).doesNotContain("Kafka", "relay", "wal_", "slot");
      }
      assertThat(server.stop().exit()).isZero();
    }
    assertThat(count("select count(*) from escapement.outbox")).isZero();
  }

  @Test
  void anApplicationHostsIngestAndNoRelay() {
    postgres.execute(
        DATABASE,
        """
        select escapement.define_kind('shop.later');
        select escapement.enqueue('/shop', 'a', 'shop.later', '{}', 'acme', now() + interval '1 day')""");
    Map<String, String> settings =
        Map.of("ledger.url", postgres.jdbcUrl(DATABASE), "ledger.user", "shop");
    Map<String, String> states = new ConcurrentHashMap<>();
    CompletableFuture<Boolean> stop = new CompletableFuture<>();
    ProcessWakeUps wakeUps = new ProcessWakeUps(Config.of(settings).directLedger());
    CompletableFuture<Void> ended =
        CompletableFuture.runAsync(
            new HostedParts(settings, states, stop, wakeUps), Thread.ofPlatform()::start);
    try {
      await().untilAsserted(() -> assertThat(states).isEqualTo(Map.of("ingest", "RUNNING")));
      await().until(() -> count("select count(*) from escapement.task where kind ~ 'later'") == 1);
    } finally {
      stop.complete(true);
      ended.join();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "relay | the relay needs Kafka, but kafka.enabled is false",
        "views --kafka-enabled=false | views needs Kafka, but kafka.enabled is false",
        "dispatch --kafka-enabled=true | is true, but the ledger runs without Kafka",
        "submit events.jsonl --kafka-enabled=false | submit needs Kafka, but kafka.enabled is false",
        "migrate --tenant-topic=acme | a topic needs Kafka",
        "setup shop --topic=orders | --topic needs Kafka",
        "migrate --no-kafka --kafka-enabled=true | keep one",
        "migrate --kafka-enabled=maybe | write true or false"
      })
  void whatNeedsKafkaIsRefusedInOneLine(String command, String line) throws Exception {
    assertRefused(escapement(DATABASE).call(command.split(" ")), line);
  }

  @Test
  void upStartsNoBrokerAndItsDirectoryKeepsTheMode() throws Exception {
    Distribution full = Distribution.full(scratch);
    String[] up = {"up", "--json", "--data-dir=data", "--up-postgres-port=0", "--up-kafka-port=0"};
    full.with("ESCAPEMENT_HTTP_LISTEN", "").with("ESCAPEMENT_CONSOLE_LISTEN", "127.0.0.1:0");
    for (int start = 1; start <= 2; start++) {
      full.with("ESCAPEMENT_KAFKA_ENABLED", start == 1 ? "false" : "");
      try (PartProcess running = PartProcess.start(full, "}", up)) {
        JsonNode addresses = new ObjectMapper().readTree(running.said());
        assertThat(addresses.get("bootstrapServers").isNull()).isTrue();
        runTask(addresses.get("ledgerUrl").asText(), start);
        assertThat(running.stop().err()).isEmpty();
      }
    }
    assertThat(scratch.resolve("data/kafka")).doesNotExist();
    assertRefused(
        full.run("up", "--no-kafka", "--sample", "--data-dir=data"), "--sample needs Kafka");
  }

  private static void runTask(String url, int number) throws SQLException {
    try (Connection connection = connect(url);
        Statement statement = connection.createStatement()) {
      statement.execute(
          "select escapement.enqueue('/me', '%d', 'demo.reminder.send', '{}', 'north')"
              .formatted(number));
      await()
          .until(
              () -> {
                try (ResultSet done = statement.executeQuery(DONE)) {
                  return done.next() && done.getInt(1) == number;
                }
              });
    }
  }

  private static void assertRefused(Result result, String line) {
    assertThat(result.exit()).as(result.toString()).isPositive();
    assertThat(result.err()).hasLineCount(1).contains(line);
  }

  private static Distribution escapement(String database) {
    return Distribution.slim(scratch)
        .with("ESCAPEMENT_LEDGER_URL", postgres.jdbcUrl(database))
        .with("ESCAPEMENT_KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:" + TestPorts.free())
        .with("ESCAPEMENT_KAFKA_TIMEOUT", "1s")
        .with("ESCAPEMENT_HTTP_LISTEN", "")
        .with("ESCAPEMENT_CONSOLE_LISTEN", "127.0.0.1:0");
  }

  private static long count(String sql) {
    return postgres.number(DATABASE, sql);
  }

  private static Connection connect(String url) throws SQLException {
    return DriverManager.getConnection(url, EmbeddedDatabase.USER, "");
  }

  private static String get(String address) throws IOException {
    try (InputStream body = URI.create("http://" + address).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
