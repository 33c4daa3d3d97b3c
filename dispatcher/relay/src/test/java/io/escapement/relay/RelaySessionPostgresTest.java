package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TestPgBouncer;
import io.escapement.ledger.outbox.Lsn;
import io.escapement.ledger.outbox.OutboxSnapshot;
import io.escapement.ledger.outbox.PrimaryFinder;
import io.escapement.ledger.outbox.RelayLedger;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The session on which a relay leads. */
class RelaySessionPostgresTest {

  private static final String SLOT = "session_test";

  @RegisterExtension private final TestLedger db = TestLedger.create();

  /** Imitates Aurora. */
  @Test
  void aHeartbeatsPositionDoesNotDependOnWhatTheServerAnswersToItsMessage() {
    db.execute(
        """
        create function public.pg_logical_emit_message(boolean, text, text) returns pg_lsn
        return pg_catalog.pg_logical_emit_message($1, $2, $3) + 1e12""");
    String shadowed = "?currentSchema=public,pg_catalog";
    try (RelayLedger session = open(db.config().withUrl(db.config().url() + shadowed))) {
      Lsn before = endOfLog();
      assertThat(session.heartbeat()).isGreaterThan(before);
      Lsn second = session.heartbeat();
      await().until(() -> second.compareTo(endOfLog()) <= 0);
    }
  }

  private Lsn endOfLog() {
    return Lsn.parse(db.column("select pg_current_wal_lsn()").getFirst());
  }

  @Test
  void parametersThatAreMeantForAnApplicationsQueriesDoNotBreakReplication() {
    String parameters = "?preferQueryMode=extended&assumeMinServerVersion=9.0&autosave=always";
    try (RelayLedger session = open(db.config().withUrl(db.config().url() + parameters));
        OutboxSnapshot snapshot = session.createSlot()) {
      assertThat(snapshot.next()).isEmpty();
    } finally {
      RelayHarness.dropSlot(db, SLOT);
    }
  }

  @Test
  void itReadsCommittedRowsWhateverTheDefaultIs() {
    db.execute(
        """
        create or replace function escapement.log_snapshot() returns boolean
        return current_setting('transaction_isolation') = 'read committed'""");
    String serializable = "?options=-c%20default_transaction_isolation=serializable";
    try (RelayLedger session = open(db.config().withUrl(db.config().url() + serializable))) {
      assertThat(session.logSnapshot()).isTrue();
    }
  }

  @Test
  void aReadOnlyServerIsRefusedWithoutShowingThePassword() {
    String parameters = "?password=hidden&options=-c%20default_transaction_read_only=on";
    assertThatThrownBy(() -> open(db.config().withUrl(db.config().url() + parameters)))
        .hasMessageContaining("read-only")
        .hasMessageNotContaining("hidden");
  }

  @Test
  void byDefaultNoStandbyHoldsTheStreamBack() {
    try (RelayLedger session = open(db.config())) {
      assertThat(session.awaitedStandby(session.heartbeat())).isEmpty();
    }
  }

  @Test
  void aPublicationWithoutTheOutboxIsNamed() {
    db.execute("alter publication escapement_outbox drop table escapement.outbox");
    assertThatThrownBy(() -> open(db.config()))
        .hasMessageContainingAll("publication escapement_outbox", "escapement migrate");
  }

  @Test
  void behindPgBouncerItAsksForADirectUrlAndLeavesNothingInTheSession() throws Exception {
    try (TestPgBouncer bouncer =
        TestPgBouncer.inFrontOf(db.config()).set("default_pool_size", "1").start()) {
      LedgerConfig pooled = bouncer.pooled(db.config());
      assertThatThrownBy(() -> open(pooled))
          .hasMessageContaining("ledger.direct-url")
          .hasMessageNotContaining("\n");
      try (Connection next =
              DriverManager.getConnection(pooled.url(), pooled.user(), pooled.password());
          Statement statement = next.createStatement();
          ResultSet row =
              statement.executeQuery(
                  "select current_user || ' ' || current_setting('idle_session_timeout')")) {
        row.next();
        assertThat(row.getString(1)).isEqualTo(pooled.user() + " 0");
      }
    }
  }

  private static RelayLedger open(LedgerConfig config) {
    return new RelayLedger(new PrimaryFinder(config), SLOT, Duration.ofMinutes(1));
  }
}
