package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a service learns of its ledger before it starts, under its own role. */
class PreconditionsPostgresTest {

  private final TestLedger db = TestLedger.reused();

  @AfterEach
  void close() {
    db.drop();
  }

  @Test
  void aMigratedSchemaLacksNothing() {
    for (Role role : Role.values()) {
      try (Ledger ledger = new Ledger(db.config(), role, db.meters())) {
        SchemaState schema = ledger.schema();
        assertThat(schema.pending()).as(role.toString()).isEmpty();
        assertThat(schema.unknown()).as(role.toString()).isEmpty();
      }
    }
  }

  @Test
  void aMigrationThatIsMissingChangedOrUnknownIsSeen() {
    db.execute(
        "delete from escapement.flyway_schema_history where script = 'V1__tables.sql';"
            + "update escapement.flyway_schema_history set checksum = 7"
            + " where script = 'R__admit.sql';"
            + "insert into escapement.flyway_schema_history (installed_rank, version, description,"
            + " type, script, checksum, installed_by, execution_time, success)"
            + " values (1000, '9', 'later', 'SQL', 'V9__later.sql', 1, 'x', 1, true)");
    SchemaState schema = db.ingest().schema();
    assertThat(schema.pending()).containsExactly("R__admit.sql", "V1__tables.sql");
    assertThat(schema.unknown()).containsExactly("V9__later.sql");
  }

  /** A process that is started again during an upgrade must work, and not undo the upgrade. */
  @Test
  void anEarlierVersionOfThisProgramIsNotNewer() {
    db.execute(
        "insert into escapement.flyway_schema_history (installed_rank, description, type, script,"
            + " checksum, installed_by, execution_time, success)"
            + " values (1000, 'changed', 'SQL', 'R__admit.sql', 7, 'x', 1, true),"
            + " (1001, 'later', 'SQL', 'V9__later.sql', 1, 'x', 1, true);"
            + "update escapement.flyway_schema_history set version = 9 where installed_rank = 1001");
    SchemaState schema = db.ingest().schema();
    assertThat(schema.pending()).isEmpty();
    assertThat(schema.unknown()).containsExactly("R__admit.sql", "V9__later.sql");
    assertThat(Migrator.migrate(db.config())).isZero();
    assertThat(db.ingest().schema()).isEqualTo(schema);
  }

  @Test
  void aLedgerFromBeforeItToldItsMigrationsLacksThemAll() {
    db.execute("drop view escapement.migrations");
    assertThat(db.ingest().schema().pending()).contains("V1__tables.sql", "R__admit.sql");
  }

  @Test
  void theServersFactsAreRead() {
    Preconditions facts = db.dispatcher().preconditions();
    assertThat(facts.serverVersion()).isGreaterThanOrEqualTo(150_000);
    assertThat(facts.encoding()).isEqualTo("UTF8");
    assertThat(facts.shortestGuardMillis()).as("set by every session").isPositive();
    assertThat(facts.maxPayloadBytes()).isEqualTo(262_144);
    assertThat(facts.tenantsAbove()).isZero();
    db.operator().setTenant("big", Long.MAX_VALUE, 1, 1, "test");
    assertThat(db.dispatcher().preconditions().tenantsAbove()).isOne();
  }
}
