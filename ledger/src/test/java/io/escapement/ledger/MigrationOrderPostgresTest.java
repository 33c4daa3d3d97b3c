package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The repeatable migrations follow {@code order.txt}. */
class MigrationOrderPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.create();

  private static final String APPLIED =
      "select script from escapement.flyway_schema_history where script ~ '^R__' order by installed_rank";

  private static final List<String> LISTED_NAMES =
      SqlScript.LISTED.stream().map(path -> path.replaceFirst(".*/", "")).toList();

  @Test
  void theListNamesEachFileOnceAndWithItsFolder() {
    assertThat(SqlScript.in("migration").stream().map(SqlScript::name))
        .filteredOn(name -> !SqlScript.isVersioned(name))
        .doesNotHaveDuplicates()
        .containsExactlyInAnyOrderElementsOf(LISTED_NAMES);
    assertThat(SqlScript.LISTED)
        .allSatisfy(path -> assertThat(SqlScript.resource("migration/" + path)).isPresent());
  }

  @Test
  void aNewLedgerAnUpgradeAndThePrintedScriptFollowTheList() {
    assertThat(db.column(APPLIED)).isEqualTo(LISTED_NAMES);
    List<String> first = LISTED_NAMES.subList(0, 8);
    assertThat(first).isNotEqualTo(first.stream().sorted().toList());
    db.execute(
        "delete from escapement.flyway_schema_history where script = any('{%s}')"
            .formatted(String.join(",", first)));
    Migrator.migrate(db.config());
    assertThat(db.column(APPLIED)).containsSequence(first).endsWith(first.getLast());
    assertThat(new ApplicationSetup("shop", "shop", false).script(true).lines())
        .containsSubsequence(LISTED_NAMES.stream().map(name -> "-- " + name).toList());
  }

  /** The history becomes that of a version without one file, whose later files had moved up. */
  @Test
  void aNewFileInTheMiddleIsAppliedAlone() {
    db.execute(
        """
        with added as (
          delete from escapement.flyway_schema_history where script = 'R__clock.sql'
          returning installed_rank)
        update escapement.flyway_schema_history h
        set description = to_char(left(description, 3)::int - 1, 'FM000') || substr(description, 4)
        from added where h.installed_rank > added.installed_rank""");
    assertThat(Migrator.schema(db.config()))
        .isEqualTo(new SchemaState(List.of("R__clock.sql"), List.of()));

    assertThat(Migrator.migrate(db.config())).isOne();

    assertThat(db.column(APPLIED)).doesNotHaveDuplicates().endsWith("R__clock.sql");
    assertThat(Migrator.migrate(db.config())).isZero();
  }
}
