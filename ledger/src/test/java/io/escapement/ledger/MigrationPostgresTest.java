package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** New databases and upgrades, undisturbed and interrupted. */
@Order(1)
class MigrationPostgresTest {

  private final ExecutorService threads = Executors.newCachedThreadPool();

  @AfterEach
  void close() {
    threads.shutdownNow();
  }

  @Tag("long")
  @Test
  void twoMigratorsAtOnceCreateOneSchema() throws Exception {
    try (TestLedger db = TestLedger.createEmpty();
        TestLedger other = TestLedger.create()) {
      assertThat(twiceAtOnce(() -> Migrator.migrate(db.config()))).isPositive();
      assertThat(SchemaDumpPostgresTest.COMMITTED).hasContent(SchemaDump.of(db));
      assertThat(db.column("select r::text from escapement.rule r order by key"))
          .isNotEmpty()
          .isEqualTo(other.column("select r::text from escapement.rule r order by key"));
      assertThat(Migrator.migrate(db.config())).as("applied to a current schema").isZero();
    }
  }

  @Tag("long")
  @Test
  void twoMigratorsAtOnceUpgradeOnce() throws Exception {
    try (TestLedger db = TestLedger.create()) {
      assertThat(twiceAtOnce(() -> TestUpgrade.apply(db))).isEqualTo(3);
      TestUpgrade.assertComplete(db);
    }
  }

  @Tag("long")
  @Test
  void aMigratorKeepsWaitingWhenAnotherFlywayRunsInItsJvm() throws Exception {
    String lastTry =
        "select query_start from pg_stat_activity where datname = current_database()"
            + " and query ~* '^select pg_try_advisory_lock'";
    try (TestLedger db = TestLedger.create();
        OwnerSession other = new OwnerSession(db)) {
      other.run("select pg_advisory_lock(" + LedgerInstall.LOCK + ")");
      Future<Integer> waiting =
          threads.submit(() -> Migrator.migrate(db.config(), SqlScript.migrations()));
      await().until(() -> !db.column(lastTry).isEmpty());

      Flyway.configure().dataSource(db.config().url(), db.config().user(), "").load().info();
      Set<String> tries = new HashSet<>();
      await()
          .until(() -> waiting.isDone() || (tries.addAll(db.column(lastTry)) && tries.size() > 2));
      other.run("select pg_advisory_unlock_all()");

      assertThat(waiting.get()).isZero();
    }
  }

  @Test
  void aCurrentLedgerNeedsNoRunOfFlyway() {
    try (TestLedger db = TestLedger.create();
        OwnerSession other = new OwnerSession(db)) {
      other.run("select pg_advisory_lock(" + LedgerInstall.LOCK + ")");
      Future<Integer> applied = threads.submit(() -> Migrator.migrate(db.config()));
      await().untilAsserted(() -> assertThat(applied).succeedsWithin(Duration.ZERO).isEqualTo(0));
    }
  }

  /** In 0.3.0, reschedule() lacks a setting that reschedule_follower() now inherits from it. */
  @Tag("long")
  @Test
  void noSessionKeepsAPlanThatItMadeDuringAnUpgrade() throws IOException {
    String reschedule = "select reschedule((select max(id) from task), 0, now())";
    // Not shared: changes of the catalogs in other databases can make sessions discard plans.
    try (EmbeddedDatabase server = MigratedServer.start(Map.of("autovacuum", "off"));
        TestLedger db = TestLedger.createOn(server);
        OwnerSession sql = new OwnerSession(db)) {
      sql.run(
          """
          alter function reschedule reset enable_seqscan;
          update flyway_schema_history set checksum = 1 where script = 'R__reschedule.sql';
          select declare_kind('/test', 'sync', 'default', p_key_mode => 'ORDERED');
          select submit('/test', id, 'acme', 'sync', 'x', 'key') from unnest('{a,b}'::text[]) id;
          analyze keyed_task""");
      assertThat(sql.run(reschedule + " from generate_series(1, 10)")).containsOnly("RESCHEDULED");
      sql.run(
          "insert into keyed_task select -n, md5(n::text)::uuid, 1 from generate_series(1, 500) n");
      // As if the migrator was killed after its last file.
      assertThat(Migrator.migrate(db.config(), SqlScript.migrations())).isOne();
      assertThat(sql.rowsRead(reschedule, "^keyed_task$")).as("the control").isGreaterThan(500);

      Migrator.migrate(db.config());

      assertThat(sql.rowsRead(reschedule, "^keyed_task$")).isZero();
    }
  }

  /** Returns how many migrations both have applied together. */
  private int twiceAtOnce(Callable<Integer> migrate) throws Exception {
    CyclicBarrier start = new CyclicBarrier(2);
    Callable<Integer> migrator =
        () -> {
          start.await();
          return migrate.call();
        };
    Future<Integer> one = threads.submit(migrator);
    Future<Integer> two = threads.submit(migrator);
    return one.get() + two.get();
  }

  @Test
  void anOwnerWithoutSuperuserRightsCanMigrateADatabaseWithoutTheSchemaPublic()
      throws SQLException {
    // Creates the roles, which belong to the server and not to a database.
    TestLedger.create().close();
    try (TestLedger db = TestLedger.createEmpty()) {
      db.execute(
          """
          drop schema public;
          do $$ begin
            execute format('alter database %I owner to plain_owner', current_database());
          exception when undefined_object then
            create role plain_owner login createrole;
            execute format('alter database %I owner to plain_owner', current_database());
          end $$
          """);
      Migrator.migrate(LedgerConfig.of(db.config().url(), "plain_owner", ""));
      assertThat(
              db.column(
                  "select distinct proowner::regrole from pg_proc"
                      + " where pronamespace = 'escapement'::regnamespace"))
          .containsExactly("plain_owner");
      try (Connection connection = db.connection()) {
        MainPath.walk(connection);
      }
      db.execute(
          "alter schema escapement owner to postgres; grant all on schema escapement to plain_owner");
      assertThat(Migrator.migrate(LedgerConfig.of(db.config().url(), "plain_owner", "")))
          .as("applied in a schema of another role")
          .isZero();
    }
  }

  @Tag("long")
  @Test
  void onlyALackOfPermissionsIsBlamedOnOwnership() {
    try (TestLedger db = TestLedger.create();
        TestLedger empty = TestLedger.createEmpty()) {
      db.execute("update escapement.flyway_schema_history set checksum = 1 where version = '1'");
      assertThatThrownBy(() -> Migrator.migrate(db.config()))
          .hasMessageContaining("differ from this program's (V1__tables.sql)")
          .hasMessageNotContaining("must own");
      empty.execute("create role owns_nothing login");
      assertThatThrownBy(
              () -> Migrator.migrate(LedgerConfig.of(empty.config().url(), "owns_nothing", "")))
          .hasMessageContaining("'owns_nothing' must own the database");
    }
  }

  @Test
  void aLoginThatDoesNotOwnTheLedgerIsToldWhoDoes() {
    try (TestLedger db = TestLedger.create()) {
      db.execute("create role merely_reads login in role escapement_reader");
      db.execute("create role has_no_role login");
      for (String user : List.of("merely_reads", "has_no_role")) {
        assertThatThrownBy(() -> Migrator.migrate(LedgerConfig.of(db.config().url(), user, "")))
            .hasMessageContaining("belongs to 'postgres'")
            .hasMessageNotContaining("must own");
      }
    }
  }

  @Test
  void anotherEncodingIsNamedBeforeAnythingIsCreated() {
    try (TestLedger db = TestLedger.createEmpty()) {
      db.execute("create database latin1 encoding 'LATIN1' template template0");
      LedgerConfig latin1 = db.config().withUrl(db.config().url().replaceFirst("\\w+$", "latin1"));
      assertThatThrownBy(() -> Migrator.migrate(latin1))
          .hasMessageContainingAll("has the encoding LATIN1", "encoding 'UTF8'");
    }
  }

  @Tag("long")
  @Test
  void aPoolerMustKeepSessions() {
    try (TestLedger db = TestLedger.create()) {
      for (String roundRobin : List.of("0", "1")) {
        try (TestPgBouncer pooler =
            TestPgBouncer.inFrontOf(db.config()).set("server_round_robin", roundRobin).start()) {
          assertThatThrownBy(() -> Migrator.migrate(pooler.pooled(db.config())))
              .hasMessageContainingAll("transaction mode", "set ledger.direct-url");
        }
      }
      db.execute("delete from escapement.flyway_schema_history where script = 'R__clock.sql'");
      try (TestPgBouncer pooler =
          TestPgBouncer.inFrontOf(db.config()).set("pool_mode", "session").start()) {
        assertThat(Migrator.migrate(pooler.pooled(db.config()))).isOne();
      }
    }
  }

  @Test
  void migrationsRunAsReadCommittedWhateverTheDefault() {
    SqlScript level =
        new SqlScript(
            "V1000__level.sql",
            "create table public.seen as select current_setting('transaction_isolation')");
    try (TestLedger db = TestLedger.create()) {
      String name = db.column("select current_database()").getFirst();
      db.execute("alter database " + name + " set default_transaction_isolation = serializable");
      TestUpgrade.apply(db, List.of(level));
      assertThat(db.column("table public.seen")).containsExactly("read committed");
    }
  }

  @Test
  void theFunctionsOfALedgerThatALaterVersionCreatedAreNotReplaced() {
    try (TestLedger db = TestLedger.create()) {
      db.execute(
          """
          update escapement.flyway_schema_history set checksum = 7 where script = 'R__admit.sql';
          insert into escapement.flyway_schema_history
          values (1000, '999', 'later', 'SQL', 'V999__later.sql', 1, 'x', now(), 1, true)""");
      assertThatThrownBy(() -> Migrator.migrate(db.config()))
          .isInstanceOf(LedgerUnavailableException.class)
          .hasMessageContaining("newer than this program (it has V999__later.sql)");
      assertThat(Migrator.schema(db.config()).pending()).containsExactly("R__admit.sql");
    }
  }

  /** An index can't be completed while any older transaction is open, even an idle one. */
  @Tag("long")
  @Test
  void anInvalidIndexIsBuiltAgain() throws Exception {
    try (TestLedger db = TestLedger.create()) {
      Future<Integer> migrator;
      try (GivesWay log = new GivesWay();
          Connection elsewhere = db.connection()) {
        openSnapshot(elsewhere);
        migrator = threads.submit(() -> TestUpgrade.apply(db));
        await().until(() -> log.times() > 0 && hasInvalidIndex(db));
        elsewhere.rollback();
      }
      migrator.get();
      TestUpgrade.assertComplete(db);
    }
  }

  @Tag("long")
  @Test
  void anUpgradeGoesOnAfterAMigratorWasKilled() throws Exception {
    interruptIndexBuildAndUpgrade("pg_terminate_backend");
  }

  @Tag("long")
  @Test
  void anUpgradeGoesOnAfterAMigrationFailed() throws Exception {
    interruptIndexBuildAndUpgrade("pg_cancel_backend");
  }

  private void interruptIndexBuildAndUpgrade(String interrupt) throws SQLException {
    String building =
        " from pg_stat_activity where datname = current_database() and state = 'active'"
            + " and query like '%create index concurrently%' and pid <> pg_backend_pid()";
    try (TestLedger db = TestLedger.create();
        Connection elsewhere = db.connection()) {
      openSnapshot(elsewhere);
      Future<Integer> migrator = threads.submit(() -> TestUpgrade.apply(db));
      await()
          .until(
              () ->
                  hasInvalidIndex(db)
                      && db.column("select " + interrupt + "(pid)" + building).contains("t"));
      assertThatThrownBy(migrator::get)
          .isInstanceOf(ExecutionException.class)
          .hasCauseInstanceOf(LedgerUnavailableException.class);
      elsewhere.rollback();
      TestUpgrade.apply(db);
      TestUpgrade.assertComplete(db);
    }
  }

  private static void openSnapshot(Connection connection) throws SQLException {
    connection.setAutoCommit(false);
    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    try (Statement s = connection.createStatement()) {
      s.execute("select count(*) from pg_class");
    }
  }

  private static boolean hasInvalidIndex(TestLedger db) {
    List<String> invalid = db.column("select 1 from pg_index where not indisvalid");
    return !invalid.isEmpty();
  }

  @Tag("long")
  @Test
  void anInstallThatFailsLeavesNothingAndASchemaOfOthersIsRefused() {
    try (TestLedger db = TestLedger.createEmpty()) {
      db.execute("create publication escapement_outbox");
      assertThatThrownBy(() -> Migrator.migrate(db.config()))
          .hasMessageContaining("publication \"escapement_outbox\" already exists");
      assertThat(db.column("select to_regnamespace('escapement')")).containsExactly("null");

      db.execute(
          "drop publication escapement_outbox; create schema escapement create table mine ()");
      assertThatThrownBy(() -> Migrator.migrate(db.config())).hasMessageContaining("non-empty");
    }
  }

  /** Earlier versions began with Flyway, which commits its history first. */
  @Tag("long")
  @Test
  void anInstallWaitsForAnEarlierVersionsAndCompletesItAsItsOwner() throws Exception {
    TestLedger.create().drop(); // creates the roles
    try (TestLedger db = TestLedger.createEmpty();
        OwnerSession earlier = new OwnerSession(db)) {
      db.execute(
          "create role began login createrole; grant create on database %s to began"
              .formatted(db.column("select current_database()").getFirst()));
      assertThat(
              Migrator.migrate(
                  LedgerConfig.of(db.config().url(), "began", ""),
                  List.of(new SqlScript("R__nothing.sql", "select"))))
          .isOne();
      earlier.run(
          "delete from flyway_schema_history where type = 'SQL'; select pg_advisory_lock(%d)"
              .formatted(LedgerInstall.LOCK));

      Future<Integer> administrator = threads.submit(() -> Migrator.migrate(db.config()));
      await().until(() -> db.blockedSessions() == 1);
      earlier.run("select pg_advisory_unlock_all()");

      assertThat(administrator.get()).isEqualTo(SqlScript.migrations().size());
      assertThat(
              db.column(
                  "select distinct relowner::regrole from pg_class where relnamespace = 'escapement'::regnamespace"))
          .containsExactly("began");
      assertThat(Migrator.migrate(db.config())).isZero();
    }
  }

  @Tag("long")
  @Test
  void whatStandsInTheWayOfAnInstallIsNamed() {
    try (TestLedger db = TestLedger.createEmpty()) {
      db.execute(
          """
          create role installer login createrole;
          grant create on database %s to installer;
          create schema escapement"""
              .formatted(db.column("select current_database()").getFirst()));
      LedgerConfig installer = LedgerConfig.of(db.config().url(), "installer", "");
      String fix = "alter schema escapement owner to \"installer\"";
      assertThatThrownBy(() -> Migrator.migrate(installer))
          .hasMessageContainingAll("'postgres'", fix);

      db.execute(fix + "; alter role installer set default_transaction_read_only = on");
      assertThatThrownBy(() -> Migrator.migrate(installer))
          .hasMessageContaining("default_transaction_read_only");

      db.execute("alter role installer reset default_transaction_read_only");
      assertThat(Migrator.migrate(installer)).isPositive();
    }
  }
}
