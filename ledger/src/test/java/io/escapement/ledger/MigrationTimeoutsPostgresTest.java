package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A default statement_timeout or transaction_timeout cancels no way to install or upgrade. */
@Tag("long")
class MigrationTimeoutsPostgresTest {

  private static final String OUTLASTED = "outlasted both timeouts";
  private static final ApplicationSetup SETUP = new ApplicationSetup("hurry", "hurry", false);

  private TestLedger db;

  @AfterEach
  void drop() {
    db.drop();
  }

  @Test
  void migrateHasNoTimeout() {
    db = TestLedger.createEmpty();
    delayCreatingASchema();

    assertThatThrownBy(() -> Migrator.migrate(db.config())).hasMessageContaining(OUTLASTED);
  }

  @Test
  void theConversionOfFormat1HasNoTimeout() throws Exception {
    db = TestLedger.createEmpty();
    ReleasedLedger.FORMAT_1.restore(db.config());
    delayCreatingASchema();

    assertThatThrownBy(() -> Migrator.migrate(db.config()))
        .hasMessageContainingAll("format 1", OUTLASTED);
  }

  @Test
  void setupIgnoresTheLoginsTimeouts() {
    db = TestLedger.createPlain();
    delayCreatingASchema();

    assertThatThrownBy(() -> SETUP.run(db.config(), "slot", "secret"))
        .hasMessageContainingAll("could not be set up", OUTLASTED);
  }

  @Test
  void thePrintedScriptHasNoTimeoutButOtherStatementsHave() {
    db = TestLedger.createEmpty();
    delayCreatingASchema();

    assertThatThrownBy(() -> inNewSession(SETUP.script(true))).hasMessageContaining(OUTLASTED);
    assertThatThrownBy(() -> inNewSession("create schema other"))
        .hasMessageFindingMatch("due to (statement|transaction) timeout");
  }

  @Test
  void thePrintedScriptLimitsLockWaitsAndLeavesTheSessionsTimeoutsAsTheyWere() {
    db = TestLedger.createPlain();
    String show =
        "select current_setting('statement_timeout') || ' ' || current_setting('lock_timeout')";
    try (OwnerSession session = new OwnerSession(db)) {
      session.run("set statement_timeout = '1h'");
      String script = new ApplicationSetup("patient", "patient", false).script(false);

      assertThat(session.run(script.replace("commit;", show))).containsExactly("0 1min");
      assertThat(session.run("commit; " + show)).containsExactly("1h 0");
    }
  }

  @Test
  void aBlockedSetupNamesTheFixAndLeavesNoSessionWaiting() {
    db = TestLedger.createPlain();
    try (OwnerSession other = new OwnerSession(db)) {
      other.run("select pg_advisory_lock(hashtext('escapement setup_application'), 1)");

      assertThatThrownBy(() -> SETUP.run(impatient(), "slot", "secret"))
          .hasMessageContainingAll("statement timeout", "end the open transactions");
      assertThat(db.blockedSessions()).isZero();

      String database = db.column("select current_database()").getFirst();
      db.execute("alter database " + database + " set lock_timeout = 100");
      assertThatThrownBy(() -> SETUP.run(db.config(), "slot", "secret"))
          .hasMessageContainingAll("lock timeout", "end the open transactions");
    }
  }

  /** A limit for each lock would let several waits add up to more than the driver's timeout. */
  @Test
  void setupsOwnTimeoutCoversAWholeStatement() {
    db = TestLedger.createPlain();
    delayCreatingASchema();

    assertThatThrownBy(() -> SETUP.run(impatient(), "slot", "secret"))
        .hasMessageContainingAll("could not be set up", "statement timeout");
  }

  private LedgerConfig impatient() {
    Duration brief = Duration.ofMillis(200);
    return new LedgerConfig(
        db.config().url(), "postgres", "", 1, AwaitDefaults.TIMEOUT, brief, brief);
  }

  /** The statement fails after its delay, which saves the time of the remaining migrations. */
  private void delayCreatingASchema() {
    db.execute(
        """
        create function public.delay() returns event_trigger language plpgsql
          as $$ begin perform pg_sleep(3.1); raise '%s'; end $$;
        create event trigger delay on ddl_command_start when tag in ('CREATE SCHEMA')
          execute function public.delay()"""
            .formatted(OUTLASTED));
    db.column(
            """
            select format('alter database %I set %I = 3000', current_database(), name)
            from pg_settings where name in ('statement_timeout', 'transaction_timeout')""")
        .forEach(db::execute);
  }

  private void inNewSession(String sql) throws SQLException {
    try (Connection connection = db.connection()) {
      Sql.execute(connection, sql);
    }
  }
}
