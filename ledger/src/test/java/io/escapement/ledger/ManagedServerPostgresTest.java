package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A server without Escapement's roles, whose administrator is no superuser. */
@Tag("long")
class ManagedServerPostgresTest {

  private static final String STATE =
      """
      select (nspname, nspowner::regrole, nspacl)::text from pg_namespace where nspname !~ '^pg_'
      union all select (relname, relowner::regrole, relacl, md5(obj_description(oid, 'pg_class')))::text
        from pg_class where relnamespace = 'escapement'::regnamespace
      union all select (proname, proacl, md5(pg_get_functiondef(oid)),
          md5(obj_description(oid, 'pg_proc')))::text
        from pg_proc where pronamespace = 'escapement'::regnamespace
      union all select (table_name, column_name, udt_name, is_nullable, column_default)::text
        from information_schema.columns where table_schema = 'escapement'
      union all select (rolname, rolreplication, rolpassword)::text from pg_authid
      union all select (roleid::regrole, member::regrole)::text from pg_auth_members
      union all select (datname, datacl)::text from pg_database
      union all select t::text from pg_publication_tables t
      union all select t::text from escapement.migrations t
      union all select t::text from escapement.kind_grant t
      union all select t::text from escapement.source_grant t
      union all select t::text from escapement.application_login t
      union all select (id, session_role, action, target)::text from escapement.operator_action
      order by 1""";

  private static EmbeddedDatabase server;

  @BeforeAll
  static void startServer() {
    server = MigratedServer.start();
    server.execute("postgres", "drop database " + MigratedServer.DATABASE);
    removeRoles();
    server.execute(
        "postgres",
        """
        create role admin login createrole createdb replication;
        grant pg_monitor to admin with admin option""");
  }

  @AfterEach
  void removeLedgerAndRoles() {
    server.execute("postgres", "drop database if exists escapement with (force)");
    removeRoles();
  }

  private static void removeRoles() {
    server.execute(
        "postgres",
        """
        do $$ declare r name; begin
          for r in select rolname from pg_roles where rolname !~ '^(pg_.*|postgres|admin)$'
                   order by rolname = 'owner'
          loop execute format('drop role %I', r); end loop;
        end $$""");
  }

  @AfterAll
  static void stopServer() throws IOException {
    server.close();
  }

  @Test
  void theDocumentedLoginsWork() throws SQLException {
    GuidePage running = new GuidePage("start/running");
    String logins =
        running.sql("create role server") + new GuidePage("reference/access").sql("create role");
    administer(running.sql("create role owner"));
    assertThat(Migrator.migrate(login("owner"))).isPositive();
    if (server.number("postgres", "show server_version_num") < 160_000) {
      administer(logins.replace(" replication ", " "));
      server.execute("postgres", "alter role server replication; alter role relay replication");
    } else {
      administer(logins);
    }

    for (Role role : Role.values()) {
      assertThat(takes("server", role)).isTrue();
    }
    assertThat(takes("ingest", Role.INGEST) && takes("ingest", Role.OPERATOR)).isTrue();
    assertThat(takes("relay", Role.RELAY)).isTrue();
    assertThat(takes("dispatch", Role.DISPATCHER)).isTrue();
    assertThat(takes("console", Role.READER)).isTrue();
    assertThatThrownBy(() -> takes("console", Role.OPERATOR))
        .isInstanceOf(LedgerUnavailableException.class);
  }

  @Test
  void setupAndItsScriptPrepareTheApplicationsOwnDatabaseAlikeAndOnlyOnce() throws SQLException {
    ApplicationSetup setup = new ApplicationSetup("shop", "shop", true);
    List<Runnable> ways =
        List.of(
            () -> setup.run(login("admin"), "escapement_outbox", "not for an existing login"),
            () ->
                server.execute(
                    "escapement", "set session authorization admin;" + setup.script(true)));
    List<List<String>> states = new ArrayList<>();
    for (Runnable way : ways) {
      removeLedgerAndRoles();
      administer("create role rds_replication; create role shop login");
      server.execute("postgres", "create database escapement owner shop");
      server.execute("escapement", "set role shop; create table flyway_schema_history as select 7");
      way.run();
      states.add(query("postgres", STATE));
      way.run();
      assertThat(Migrator.run(login("admin"), "escapement_outbox"))
          .isEqualTo(new Migrator.Result(0, List.of()));
      assertThat(query("postgres", STATE)).isEqualTo(states.getLast());

      assertThat(query("shop", "select current_schema() || h from flyway_schema_history h"))
          .containsExactly("public(7)");
      assertThat(takes("shop", Role.INGEST) && takes("shop", Role.RELAY)).isTrue();
      assertThatThrownBy(() -> query("admin", "table flyway_schema_history"))
          .hasMessageContaining("permission denied");
    }
    assertThat(states.getFirst())
        .contains("(rds_replication,shop)", "(shop,f,)")
        .containsExactlyElementsOf(states.getLast());
  }

  @Test
  void anOwnerNeedsNoCreateroleAfterTheAdministratorHasRunWhatMigratePrints() throws SQLException {
    administer(
        "create role owner login; grant owner to admin; create database escapement owner owner");
    String refusal = catchThrowable(() -> Migrator.migrate(login("owner"))).getMessage();
    assertThat(refusal).contains("run: create role escapement_").doesNotContain("must own");
    administer(refusal.substring(refusal.indexOf("create role escapement_")));

    assertThat(Migrator.migrate(login("owner"))).isPositive();
    assertThat(Migrator.topicNeeds(login("owner")).maxPayloadBytes()).isPositive();
    assertThat(Migrator.schema(login("owner")).pending()).as("other checksums").isEmpty();
    try (Connection connection = Connections.connect(login("postgres"))) {
      MainPath.walk(connection);
    }
  }

  @Test
  void migrateCreatesTheRolesOfALedgerThatWasRestoredWithoutThem() throws SQLException {
    administer(
        "create role owner login createrole; grant owner to admin;"
            + " create database escapement owner owner");
    Migrator.migrate(login("owner"));
    String roles = "escapement_ingest, escapement_reader, escapement_app";
    server.execute("escapement", "drop owned by " + roles + "; drop role " + roles);

    Migrator.migrate(login("owner"));
    assertThat(takes("owner", Role.INGEST) && takes("owner", Role.READER)).isTrue();
  }

  /** The owner's functions could not call those that belonged to the administrator. */
  @ParameterizedTest
  @ValueSource(strings = {"postgres", "admin"})
  void whatAnAdministratorsUpgradeCreatesBelongsToTheOwner(String administrator) throws Exception {
    administer(new GuidePage("start/running").sql("create role owner"));
    try (Connection owner = Connections.connect(login("owner"))) {
      LedgerRepair.createRoles(owner);
    }
    ReleasedLedger.FORMAT_3.restore(login("owner"));

    assertThat(Migrator.migrate(login(administrator))).isPositive();

    assertThat(
            query(
                "owner",
                """
                select relowner::regrole::text from pg_class where relnamespace = 'escapement'::regnamespace
                union select proowner::regrole::text from pg_proc where pronamespace = 'escapement'::regnamespace
                union select typowner::regrole::text from pg_type where typnamespace = 'escapement'::regnamespace"""))
        .containsExactly("owner");
    assertThat(query("owner", "select a::text from escapement.audit() a")).isEmpty();
  }

  /** The backend dies as after a segmentation fault, and the server recovers. */
  @ParameterizedTest
  @CsvSource({"migrate, CREATE FUNCTION", "setup, CREATE SCHEMA"})
  void aServerThatCrashesIsNamedAndTheCommandCanBeRepeated(String command, String statement)
      throws SQLException {

    administer("create database escapement");
    Runnable run = () -> Migrator.migrate(login("admin"));
    if (command.equals("setup")) {
      run.run();
      run = () -> new ApplicationSetup("shop", "shop", false).run(login("admin"), "slot", "secret");
    }
    server.execute(
        "escapement",
        """
        create function crash() returns event_trigger language plpgsql security definer
          as $$ begin copy (select) to program 'kill -9 $PPID'; end $$;
        create event trigger crash on ddl_command_start when tag in ('%s') execute function crash()"""
            .formatted(statement));

    try (Connection bystander = Connections.connect(login("postgres"))) {
      assertThatThrownBy(run::run)
          .isInstanceOf(LedgerUnavailableException.class)
          .hasMessageContainingAll("the connection was lost", "the server's log", "again")
          .hasMessageNotContainingAny("null", "\n");
      // The server accepts work until it notices the crash. Then it ends all sessions.
      await().until(() -> !bystander.isValid(0));
    }

    await()
        .ignoreExceptions()
        .untilAsserted(() -> server.execute("escapement", "drop event trigger crash"));
    run.run();
    assertThat(Migrator.schema(login("admin")).pending()).isEmpty();
  }

  @Test
  void thePublicationIsNotRestoredBeneathTheRelaysSlot() throws SQLException {
    administer(
        "create role owner login createrole; grant owner to admin;"
            + " create database escapement owner owner");
    Migrator.migrate(login("owner"));
    String slot = "select pg_create_logical_replication_slot('%s', 'pgoutput')";
    server.execute("escapement", slot.formatted("escapement_outbox"));
    server.execute("escapement", slot.formatted("somebody_elses"));
    String slots = "select count(*) from pg_replication_slots";
    String publications = "select count(*) from pg_publication";
    assertThat(Migrator.run(login("postgres"), "escapement_outbox").repairs()).isEmpty();
    assertThat(server.number("escapement", slots)).isEqualTo(2);

    server.execute("escapement", "drop publication escapement_outbox");
    assertThatThrownBy(() -> Migrator.migrate(login("owner")))
        .hasMessageContaining("run: select pg_drop_replication_slot('escapement_outbox')");
    assertThat(server.number("escapement", publications)).isZero();

    server.execute("postgres", "alter role owner replication");
    assertThat(Migrator.run(login("owner"), "escapement_outbox").repairs()).hasSize(2);
    assertThat(server.number("escapement", publications)).isOne();
    assertThat(server.number("escapement", slots)).isOne();
    assertThat(server.number("escapement", slots + " where slot_name = 'somebody_elses'")).isOne();
  }

  private static List<String> query(String user, String sql) throws SQLException {
    try (Connection connection = Connections.connect(login(user))) {
      return Sql.list(connection, String.class, sql);
    }
  }

  private static boolean takes(String user, Role role) {
    try (Ledger ledger = new Ledger(login(user), role)) {
      return ledger.schema().pending().isEmpty();
    }
  }

  private static void administer(String statements) throws SQLException {
    try (Connection admin =
        Connections.connect(LedgerConfig.of(server.jdbcUrl("postgres"), "admin", ""))) {
      for (String statement : statements.strip().split(";(?! end)", -1)) {
        Sql.execute(admin, statement);
      }
    }
  }

  private static LedgerConfig login(String user) {
    return LedgerConfig.of(server.jdbcUrl("escapement"), user, "");
  }

  @Test
  void aSecondAdministratorIsToldWhichRolesItMustBeAbleToGrant() throws SQLException {
    administer("create database escapement; create role shop login");
    server.execute("postgres", "alter role shop replication; " + LedgerRepair.CREATE_ROLES);
    ApplicationSetup setup = new ApplicationSetup("shop", "shop", true);
    Runnable run = () -> setup.run(login("admin"), "slot", "");

    // Before PostgreSQL 16, createrole is enough.
    for (int i = 0; i < 2 && server.number("postgres", "show server_version_num") >= 160_000; i++) {
      String refusal = catchThrowable(run::run).getMessage();
      assertThat(refusal).endsWith(" to admin with admin option");
      server.execute("postgres", refusal.substring(refusal.indexOf("grant escapement_")));
    }
    run.run();

    assertThat(takes("shop", Role.RELAY)).isTrue();
  }

  @Test
  void aSetupWithTheApplicationsOwnLoginIsRefusedBeforeThatOwnsTheLedger() throws SQLException {
    server.execute("postgres", "create role shop login; " + LedgerRepair.CREATE_ROLES);
    server.execute("postgres", "create database escapement owner shop");
    ApplicationSetup setup = new ApplicationSetup("shop", "shop", false);

    assertThatThrownBy(() -> setup.run(login("shop"), "slot", ""))
        .hasMessageEndingWith("run setup with an administrator as ledger.user");
    setup.run(login("postgres"), "slot", "");

    assertThat(takes("shop", Role.DISPATCHER)).isTrue();
  }

  @Test
  void theCreatorOfTheRolesMayBeTheApplicationFromPostgres16On() throws SQLException {
    administer("create database escapement");
    Runnable run = () -> new ApplicationSetup("shop", "admin", false).run(login("admin"), "s", "");

    if (server.number("postgres", "show server_version_num") < 160_000) {
      assertThatThrownBy(run::run).hasMessageContaining("would own the ledger");
      new ApplicationSetup("shop", "postgres", false).run(login("postgres"), "s", "");
    } else {
      run.run();
    }
    assertThat(query("postgres", "select count(*)::text from escapement.settings")).contains("1");
  }

  @Test
  void anErrorOfTheScriptDoesNotQuoteIt() throws SQLException {
    administer("create database escapement");
    server.execute("escapement", "create publication escapement_outbox");
    String script = new ApplicationSetup("shop", "shop", false).script(true);

    assertThat(catchThrowable(() -> server.execute("escapement", script)).getMessage())
        .contains("already exists")
        .hasSizeLessThan(500);
  }
}
