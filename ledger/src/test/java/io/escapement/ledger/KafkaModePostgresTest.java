package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.embedded.EmbeddedDatabase;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KafkaModePostgresTest {

  private static final String SLOT = "kafka_mode_test";
  private static final String SUBMIT =
      "select escapement.submit('/app', gen_random_uuid()::text, 'acme', 'work', '{}')";
  private static final String FIRST_POSITION =
      "select escapement.advance_positions('{t}', array[gen_random_uuid()], '{0}', '{null}', '{1}', '{0}')";
  private static final String REPORT =
      "select escapement.report_process(gen_random_uuid(), 'ingest', 'host', 1, '1', 'RUNNING', 1,"
          + " '{}', '{}', '{}', '{}', '{}', '{}', '{}')";
  private static final String PROBLEMS = "select problem from escapement.problems()";
  private static final String OUTBOX_ROWS = "select count(*) from escapement.outbox";

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  @Test
  void eventsAreWrittenOnlyWhileTheLedgerUsesKafka() {
    db.execute(SUBMIT);
    assertThat(setKafka(true)).as("the default").isFalse();
    assertThat(setKafka(false)).isTrue();
    assertThat(setKafka(false)).isFalse();
    db.execute(SUBMIT);
    assertThat(db.number(OUTBOX_ROWS)).isZero();
    assertThat(db.reader().settings().kafka()).isFalse();

    assertThat(setKafka(true)).isTrue();
    db.execute(SUBMIT);
    assertThat(db.number(OUTBOX_ROWS)).isOne();
    assertThat(db.reader().settings().kafkaAdded()).isTrue();
  }

  @Test
  void nobodyMissesARelayWithoutKafka() {
    String missing = "select escapement.internal_missing_parts()";
    assertThat(db.column(PROBLEMS)).contains("NO_RELAY");
    setKafka(false);
    assertThat(db.column(PROBLEMS)).contains("NO_INGEST").doesNotContain("NO_RELAY");
    assertThat(db.column(missing)).containsExactly("ingest");
  }

  @Test
  void aProcessFromBeforeKafkaIsAProblemUntilItIsRestarted() {
    setKafka(false);
    db.execute(REPORT);
    assertThat(db.column(PROBLEMS)).doesNotContain("PROCESS_TROUBLED");
    setKafka(true);
    assertThat(db.column(PROBLEMS)).contains("NO_RELAY", "PROCESS_TROUBLED");
    db.execute("delete from escapement.process; " + REPORT);
    assertThat(db.column(PROBLEMS)).doesNotContain("PROCESS_TROUBLED");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        FIRST_POSITION + " | unread ones would be lost",
        "select escapement.define_kafka_channel('kafka', '{orders}') | has a Kafka channel",
        REPORT + " | stop them first"
      })
  void kafkaStaysOnWhileSomethingDependsOnIt(String use, String reason) {
    db.execute(use);
    assertThatThrownBy(() -> setKafka(false))
        .isInstanceOf(LedgerUnavailableException.class)
        .hasMessageStartingWith("kafka.enabled: Kafka can't be turned off: ")
        .hasMessageContaining(reason)
        .hasMessageNotContaining("\n");
    assertThat(db.reader().settings().kafka()).isTrue();
  }

  /** On a server of its own, because a new slot waits for the transactions of all databases. */
  @Test
  void kafkaStaysOnWhileTheRelayHasASlot() throws IOException {
    try (EmbeddedDatabase server = MigratedServer.start()) {
      LedgerConfig ledger = MigratedServer.config(server);
      server.execute(
          MigratedServer.DATABASE,
          "select pg_create_logical_replication_slot('" + SLOT + "', 'pgoutput')");
      assertThatThrownBy(() -> Migrator.setKafka(ledger, false, SLOT))
          .hasMessageContaining("pg_drop_replication_slot");
      server.execute(MigratedServer.DATABASE, "select pg_drop_replication_slot('" + SLOT + "')");
      assertThat(Migrator.setKafka(ledger, false, SLOT)).isTrue();
    }
  }

  /** Only the ingest of an earlier release would store a position. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        FIRST_POSITION,
        "select escapement.define_kafka_channel('kafka', '{orders}')",
        "select escapement.publish('/app', 'a', 'orders', 'value')"
      })
  void whatNeedsKafkaIsRefusedWithTheSetting(String sql) {
    setKafka(false);
    assertThatThrownBy(() -> db.execute(sql))
        .hasStackTraceContaining("needs Kafka, but kafka.enabled is false; to add Kafka, run");
  }

  @Test
  void retentionKeepsTheEventsOfAddedKafkaForTheFirstRelay() {
    String forget =
        "update escapement.outbox set created_at = now() - interval '1 year'; select escapement.forget(100)";
    setKafka(false);
    setKafka(true);
    db.execute(SUBMIT);
    db.execute(forget);
    assertThat(db.number(OUTBOX_ROWS)).isOne();

    db.execute("update escapement.relayed set id = 1, created_at = now()");
    db.execute(forget);
    assertThat(db.number(OUTBOX_ROWS)).isZero();
  }

  private boolean setKafka(boolean enabled) {
    return Migrator.setKafka(db.config(), enabled, SLOT);
  }
}
