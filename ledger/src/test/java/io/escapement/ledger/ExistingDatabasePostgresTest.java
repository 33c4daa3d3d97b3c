package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Migrations in a database that others already use. */
@Tag("long")
class ExistingDatabasePostgresTest {

  @RegisterExtension final TestLedger db = TestLedger.createEmpty();

  @Test
  void loginsKeepTheirSearchPathAndGainNoRights() throws SQLException {
    db.execute(
        """
        create role escapement login superuser;
        create table public.task as select 'its own' as id;
        alter table public.task owner to escapement;
        create role existing_writer;
        create role existing_backup;
        alter default privileges grant all on tables to existing_writer, existing_backup;
        alter default privileges grant all on sequences to existing_writer;
        alter default privileges grant all on functions to existing_writer;
        alter default privileges grant all on schemas to existing_backup""");
    Migrator.migrate(db.config());

    String rights =
        """
        select concat(has_table_privilege(r, 'escapement.task', 'select'),
          has_table_privilege(r, 'escapement.task', 'update'),
          has_sequence_privilege(r, 'escapement.operator_action_id_seq', 'update'),
          has_schema_privilege(r, 'escapement', 'create'),
          has_function_privilege(r, 'escapement.grant_kind'::regproc, 'execute'))
        from unnest('{existing_writer, existing_backup}'::name[]) r""";
    assertThat(db.column(rights)).containsExactly("fffff", "tffff");
    assertThat(as(db, "escapement", "select id from task")).containsExactly("its own");

    db.execute("grant execute on function escapement.grant_kind to existing_writer");
    Migrator.migrate(db.config());
    assertThat(db.column(rights)).as("an operator's grant").containsExactly("fffft", "tffff");
    db.execute("drop owned by escapement; drop role escapement");
  }

  @Test
  void afterAnUpgradeABackupReadsEveryTableAndOthersGainNoRights() throws Exception {
    TestLedger.create().drop(); // creates the roles
    ReleasedLedger.FORMAT_3.restore(db.config());
    db.execute(
        """
        create publication warehouse for all tables;
        create role upgraded_backup;
        create role upgraded_writer in role escapement_app;
        grant usage on schema escapement to upgraded_backup;
        grant select on all tables in schema escapement to upgraded_backup;
        alter default privileges grant select on tables to upgraded_backup, upgraded_writer;
        alter default privileges grant execute on functions to upgraded_writer;
        grant execute on function escapement.submit to upgraded_writer""");
    Migrator.migrate(db.config());

    assertThat(
            db.column(
                """
                select concat(has_table_privilege(r, 'escapement.reused_id', 'select'),
                  has_function_privilege(r, 'escapement.admit'::regproc, 'execute'),
                  has_function_privilege(r, 'escapement.submit'::regproc, 'execute'))
                from unnest('{upgraded_backup, upgraded_writer}'::name[]) r"""))
        .containsExactly("tff", "fft");
  }

  @Test
  void theLedgerDoesNotJoinAPublicationOfAllTables() {
    db.execute("create publication warehouse for all tables");
    assertThatThrownBy(() -> Migrator.migrate(db.config()))
        .hasMessageContaining("the publication warehouse");
    assertThat(db.number("select count(*) from pg_publication_tables")).isZero();
  }
}
