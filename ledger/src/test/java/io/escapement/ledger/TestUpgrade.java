package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;

/**
 * An upgrade from the current schema to an invented next version: a column on the busiest table, an
 * index built concurrently, and a function whose answer changes. Its migrations are test resources.
 */
final class TestUpgrade {

  private TestUpgrade() {}

  /** Returns how many migrations were applied. */
  static int apply(TestLedger db) {
    return apply(db, SqlScript.in("upgrade"));
  }

  /** Migrates with this version's files and further ones. */
  static int apply(TestLedger db, List<SqlScript> further) {
    return Migrator.migrate(
        db.config(), Stream.concat(SqlScript.migrations().stream(), further.stream()).toList());
  }

  /** The schema is the same as after an upgrade that nothing disturbed. */
  static void assertComplete(TestLedger db) throws SQLException {
    try (TestLedger undisturbed = TestLedger.create()) {
      String before = SchemaDump.of(undisturbed);
      apply(undisturbed);
      assertThat(SchemaDump.of(db)).isEqualTo(SchemaDump.of(undisturbed)).isNotEqualTo(before);
    }
    assertThat(db.column("select indexrelid::regclass from pg_index where not indisvalid"))
        .isEmpty();
    assertThat(db.column("select script from escapement.flyway_schema_history where not success"))
        .isEmpty();
  }
}
