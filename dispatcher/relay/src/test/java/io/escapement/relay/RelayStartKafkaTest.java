package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.TestPorts;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A wrong configuration is reported at the start, in one line with the setting and the fix. */
@Tag("long")
class RelayStartKafkaTest {

  private static RelayHarness harness;

  @BeforeAll
  static void open() {
    harness = RelayHarness.create();
  }

  @AfterAll
  static void close() {
    harness.close();
  }

  @Test
  void aDatabaseThatIsNotThere() throws IOException {
    refuses(
        ledger("jdbc:postgresql://" + closedAddress() + "/ledger", "me"),
        "ledger.url",
        "PostgreSQL does not answer");
  }

  @Test
  void aDatabaseWithoutLedger() {
    try (TestLedger empty = TestLedger.createEmpty()) {
      refuses(ledger(empty.config().url(), empty.config().user()), "no ledger", "migrate");
    }
  }

  @Test
  void aServerThatIsNotSetToLogical() throws Exception {
    try (EmbeddedDatabase server = MigratedServer.start(Map.of("wal_level", "replica"))) {
      String url = server.jdbcUrl("postgres");
      refuses(ledger(url, "postgres"), "wal_level", "'replica'", "wal_level = logical");
    }
  }

  @Test
  void aLoginThatMayNotReplicate() {
    harness.ledger().execute("drop role if exists relay_plain; create role relay_plain login");
    refuses(ledger(harness.ledger().config().url(), "relay_plain"), "grant escapement_relay");
    harness.ledger().execute("grant escapement_relay to relay_plain");
    refuses(ledger(harness.ledger().config().url(), "relay_plain"), "alter role", "replication");
    harness.ledger().execute("alter role relay_plain replication");
    OutboxWriter writer = harness.writer("w");
    EventReader reader = harness.reader();
    writer.write(1);
    try (Relay relay =
        harness.start(
            new Relay(
                ledger(harness.ledger().config().url(), "relay_plain"),
                harness.ledger().meters()))) {
      Awaitility.await("a relay from the public constructor reports budgets")
          .until(
              () -> harness.ledger().number("select count(*) from escapement.budget_report") > 0);
      reader.awaitAll(writer.committed());
      writer.write(2);
      reader.awaitAll(writer.committed());
      assertThat(relay.health().lastError()).isNull();
    }
  }

  @Test
  void aSlotThatServesSomethingElse() {
    RelayConfig ours = harness.config();
    String taken = "taken_slot";
    harness
        .ledger()
        .column("select pg_create_logical_replication_slot('" + taken + "', 'test_decoding')");
    refuses(
        new RelayConfig(ours.ledger(), ours.kafka(), ours.topics(), taken, ours.tuning()),
        "relay.slot",
        "topics.prefix",
        "test_decoding");
    harness.ledger().column("select pg_drop_replication_slot('" + taken + "')");
  }

  @Test
  void brokersThatAreNotThere() throws IOException {
    String address = closedAddress();
    RelayConfig config =
        new RelayConfig(
            harness.ledger().config(),
            Map.of("bootstrap.servers", address),
            harness.topics(),
            harness.slot(),
            RelayHarness.impatient());
    reports(config, "kafka.bootstrap-servers", address);
  }

  @Test
  void topicsThatAreMissing() {
    reports(
        withTopics(new TopicNames("nowhere")), "'nowhere.relay-position' is missing", "migrate");
  }

  private static RelayConfig withTopics(TopicNames topics) {
    RelayConfig config = harness.config();
    return new RelayConfig(config.ledger(), config.kafka(), topics, config.slot(), config.tuning());
  }

  private static RelayConfig ledger(String url, String user) {
    RelayConfig config = harness.config();
    return new RelayConfig(
        LedgerConfig.of(url, user, "postgres"),
        config.kafka(),
        config.topics(),
        config.slot(),
        config.tuning());
  }

  /** Each term checks Kafka, so the relay starts and waits for the fix. */
  private static void reports(RelayConfig config, String... words) {
    try (Relay relay = RelayHarness.relay(config)) {
      relay.start();
      Awaitility.await()
          .untilAsserted(
              () ->
                  assertThat(String.valueOf(relay.health().lastError()))
                      .doesNotContain("\n")
                      .contains(words));
    }
  }

  private static void refuses(RelayConfig config, String... words) {
    try (Relay relay = RelayHarness.relay(config)) {
      assertThatThrownBy(relay::start)
          .isInstanceOf(RelayFailedException.class)
          .hasMessageNotContaining("\n")
          .satisfies(e -> assertThat(e.getMessage()).contains(words));
      assertThat(relay.health().role()).isEqualTo(RelayHealth.Role.STOPPED);
    }
  }

  private static String closedAddress() {
    return "127.0.0.1:" + TestPorts.free();
  }
}
