package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An upgrade from the current schema to an invented next version: a column on the busiest table, an
 * index built concurrently, and a function whose answer changes. Its migrations are test resources.
 */
final class TestUpgrade {

  private static @Nullable String undisturbedSchema;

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
    assertThat(SchemaDump.of(db)).isEqualTo(undisturbedSchema());
    assertThat(db.column("select indexrelid::regclass from pg_index where not indisvalid"))
        .isEmpty();
    assertThat(db.column("select script from escapement.flyway_schema_history where not success"))
        .isEmpty();
  }

  private static synchronized String undisturbedSchema() throws SQLException {
    if (undisturbedSchema == null) {
      try (TestLedger db = TestLedger.create()) {
        String before = SchemaDump.of(db);
        apply(db);
        String after = SchemaDump.of(db);
        assertThat(after).isNotEqualTo(before);
        undisturbedSchema = after;
      }
    }
    return undisturbedSchema;
  }
}
