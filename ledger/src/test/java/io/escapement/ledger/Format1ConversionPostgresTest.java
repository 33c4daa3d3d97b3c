package io.escapement.ledger;

import static io.escapement.ledger.ReleasedLedger.FORMAT_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** When a conversion is refused, and what becomes of the objects of users. */
@Tag("long")
class Format1ConversionPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.createEmpty();

  /** Roles belong to the server. */
  @BeforeAll
  static void createRoles() {
    try (TestLedger any = TestLedger.create()) {
      any.execute(
          "create role format1_owner login; create role format1_analyst;"
              + " create role format1_member login in role escapement_reader");
    }
  }

  @BeforeEach
  void restore() throws IOException, SQLException {
    String database = db.column("select current_database()").getFirst();
    db.execute("alter database " + database + " owner to format1_owner");
    FORMAT_1.restore(login("format1_owner"));
  }

  private LedgerConfig login(String user) {
    return LedgerConfig.of(db.config().url(), user, "");
  }

  @Test
  void newPartsWaitForTheConversionAndTheConversionForOldPartsToStop() throws SQLException {
    assertThatThrownBy(db::dispatcher)
        .isInstanceOf(LedgerUnavailableException.class)
        .hasMessageContainingAll("has format 1", "escapement migrate");
    try (Connection part = Connections.connect(login("format1_member"))) {
      assertRefused("'format1_member'", "stop every ingest, relay and dispatcher");
      assertThat(Format1Conversion.isNeeded(part)).isTrue();
    }
  }

  /** It would see the copied tables as empty, and its cancel would find nothing. */
  @Test
  void aTransactionThatBeginsDuringTheConversionPreventsIt() throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        Connection gate = Connections.connect(db.config(), "ApplicationName", "gate");
        Connection shop = Connections.connect(login("format1_member"), "ApplicationName", "shop")) {
      Sql.execute(gate, "begin; lock escapement.task");
      Future<Integer> conversion = threads.submit(() -> Migrator.migrate(login("format1_owner")));
      await().until(() -> db.blockedSessions() == 1);
      Sql.execute(shop, "begin isolation level repeatable read; select 1");
      Sql.execute(gate, "commit");

      assertThatThrownBy(conversion::get)
          .hasMessageContainingAll("'format1_member'", "transactions");
      assertThat(Format1Conversion.isNeeded(gate)).isTrue();
    }
  }

  /** Its functions would give the converted tasks other idempotency keys. */
  @Test
  void theMigrationsOfFormat2AreRefusedAfterTheConversion(@TempDir Path old) throws Exception {
    try (TestLedger released = TestLedger.createEmpty()) {
      ReleasedLedger.FORMAT_2.restore(released.config());
      for (String name :
          released.column(
              "select script from escapement.flyway_schema_history where type = 'SQL'")) {
        Files.writeString(
            old.resolve(name),
            SqlScript.isVersioned(name)
                ? SqlScript.textOf("migration", name)
                : "create table if not exists downgraded ()");
      }
    }
    Migrator.migrate(db.config());

    // That release relies on Flyway's default validation alone.
    LedgerConfig owner = db.config();
    Flyway flyway =
        Flyway.configure()
            .dataSource(owner.url(), owner.user(), owner.password())
            .schemas("escapement")
            .locations("filesystem:" + old)
            .load();
    assertThatThrownBy(flyway::migrate).hasMessageContaining("not resolved locally: 001 guards");
    assertThat(SchemaDump.of(db)).doesNotContain("downgraded");
  }

  @Test
  void anUnreleasedSchemaIsNotConverted() throws SQLException {
    db.execute("update escapement.flyway_schema_history set checksum = 1 where version = '3'");
    assertRefused("not those of a released version");
  }

  /** This is the last step, so everything before it is rolled back. */
  @Test
  void objectsThatWouldBeLostAreNamedAndTheLedgerStaysAsItWas() throws SQLException {
    db.execute(
        """
        create index my_index on escapement.task (tenant);
        alter table escapement.kind add column my_column text;
        create trigger my_trigger before update on escapement.budget for each row
          execute function suppress_redundant_updates_trigger();
        create table my_table (task bigint references escapement.task);
        create materialized view my_copy as select * from escapement.quarantine;
        create view view_of_another_owner as select * from escapement.audit();
        create publication my_publication for table escapement.task""");
    assertRefused(
        "my_index",
        "my_column",
        "my_trigger",
        "my_table",
        "my_copy",
        "view_of_another_owner",
        "my_publication",
        "drop them");
  }

  private void assertRefused(String... words) throws SQLException {
    String rows =
        "select query_to_xml('table ' || oid::regclass, true, true, '') from pg_class"
            + " where relnamespace = 'escapement'::regnamespace and relkind = 'r' order by relname";
    String before = SchemaDump.of(db) + db.column(rows);
    assertThatThrownBy(() -> Migrator.migrate(login("format1_owner")))
        .isInstanceOf(LedgerUnavailableException.class)
        .hasMessageContainingAll(words)
        .hasMessageNotContainingAny("\n", "must own");
    assertThat(SchemaDump.of(db) + db.column(rows)).isEqualTo(before);
  }

  @Test
  void tablesViewsGrantsAndTheOwnerStayWhenAnAdministratorConverts() {
    db.execute(
        """
        create view mine with (security_barrier) as
          select q.task from escapement.quarantine q join escapement.task t on t.id = q.task
          where not exists (select from escapement.audit());
        create materialized view my_backlog as select * from escapement.backlog;
        set role format1_owner;
        create table escapement.notes as select id, state from escapement.task;
        grant usage on schema escapement to format1_analyst;
        grant select on escapement.quarantine, escapement.backlog to format1_analyst;
        grant select (id) on escapement.task to format1_analyst;
        grant execute on function escapement.audit to format1_analyst with grant option""");
    Migrator.migrate(db.config());

    assertThat(db.column("select state from mine join escapement.notes on id = task"))
        .containsExactly("QUARANTINED");
    assertThat(db.column("select reloptions from pg_class where relname = 'mine'"))
        .containsExactly("{security_barrier=true}");
    db.execute(
        """
        refresh materialized view my_backlog;
        set role format1_analyst;
        table escapement.quarantine; table escapement.backlog; select id from escapement.task;
        set role format1_member;
        table escapement.requests""");
    assertThat(
            db.column(
                "select has_function_privilege('format1_analyst', 'escapement.audit'::regproc,"
                    + " 'execute with grant option')"))
        .containsExactly("t");
    assertThat(
            db.column(
                "select distinct relowner::regrole from pg_class"
                    + " where relnamespace = 'escapement'::regnamespace"))
        .containsExactly("format1_owner");
  }

  @Test
  void aLedgerStaysClosedToUnknownTenantsAndKeepsItsAuditLog() {
    db.execute(
        """
        update escapement.ledger set default_tenant_tasks = null, default_tenant_bytes = null;
        update escapement.operator_action set at = at - interval '2 years'""");
    long actions = db.number("select count(*) from escapement.actions");
    Migrator.migrate(login("format1_owner"));

    assertThat(
            db.column(
                "select decision from unnest('{south,stranger}'::text[]) tenant,"
                    + " escapement.submit('/shop', tenant, tenant, 'hook', '{}')"))
        .containsExactly("accepted", "invalid");
    db.execute("select escapement.forget(100)");
    assertThat(db.number("select count(*) from escapement.actions")).isEqualTo(actions);
  }

  @Test
  void twoMigratorsOfALaterVersionConvertOnce() throws Exception {
    List<SqlScript> later = new ArrayList<>(SqlScript.migrations());
    SqlScript.in("upgrade").stream()
        .filter(one -> SqlScript.isVersioned(one.name()))
        .forEach(later::add);
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<Integer> other = threads.submit(() -> Format1Conversion.run(db.config(), later));
      assertThat(List.of(Format1Conversion.run(db.config(), later), other.get()))
          .containsExactlyInAnyOrder(0, later.size());
    }
    assertThat(SchemaDump.of(db)).contains("CREATE INDEX task_priority");
    assertThat(Migrator.schema(db.config()).unknown())
        .containsExactly("V1000__task_priority.sql", "V1001__task_priority_index.sql");
  }
}
