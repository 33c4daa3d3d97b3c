package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.operations.ServerChecks;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The ledger's owner is no superuser, as on a managed server. Each test has logins of its own. */
class SetupApplicationPostgresTest {

  private static final String ADMIN = "setup_admin";

  private static TestLedger db;

  @BeforeAll
  static void setUp() {
    db = TestLedger.createEmpty();
    db.execute(
        """
        create role setup_admin login createrole noinherit;
        create role setup_operator login;
        do $$ begin
          execute format('alter database %I owner to setup_admin', current_database());
          execute format('revoke connect on database %I from public', current_database());
          execute format('grant connect on database %I to setup_operator', current_database());
        end $$
        """);
    Migrator.migrate(LedgerConfig.of(db.config().url(), ADMIN, ADMIN));
    // What it has anyway if no other test has created the roles before.
    db.execute(
        """
        grant escapement_app, escapement_dispatcher to setup_admin with admin option;
        grant escapement_operator to setup_operator;
        select escapement.define_kind('work')""");
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @Test
  void oneCallLetsAnApplicationCreateTablesDeclareScheduleAndClaim() throws SQLException {
    String login = "Setup's Shop";
    for (int calls = 0; calls < 2; calls++) {
      as(db, ADMIN, "select escapement.setup_application('Setup''s Shop', 'it''s secret')");
    }
    as(db, login, "create table booking (id bigint)");
    as(db, login, "select escapement.declare_kind('/setup-s-shop', 'booking.close', 'shop')");
    assertThat(
            as(
                db,
                login,
                "select state from escapement.schedule_task('/setup-s-shop', '1', 'booking.close',"
                    + " '{}', 'default')"))
        .containsExactly("NEW");
    assertThat(as(db, login, "select escapement.granted_kinds(null)"))
        .containsExactly("{booking.close}");
    assertThat(db.column("select schemaname from pg_tables where tablename = 'booking'"))
        .containsExactly(login);
    assertThat(password("Setup''s Shop")).startsWith("SCRAM");
    assertThatThrownBy(() -> as(db, ADMIN, "select * from \"Setup's Shop\".booking"))
        .as("the administrator keeps no membership")
        .hasMessageContaining("permission denied");
  }

  @Test
  void anExistingLoginGetsASchemaOnlyIfItHasNoPlaceForTables() throws SQLException {
    db.execute(
        """
        create role setup_owning login admin setup_admin;
        create role setup_using login admin setup_admin;
        create role setup_creating login admin setup_admin;
        create role setup_migrated login admin setup_admin;
        create role setup_bare login admin setup_admin;
        create table public.orders (id int);
        alter table public.orders owner to setup_owning;
        grant select (id) on public.orders to setup_using;
        grant create on schema public to setup_creating;
        create schema setup_migrated;
        grant usage on schema setup_migrated to setup_migrated""");
    List<String> schemas = new ArrayList<>();
    for (String login : List.of("owning", "using", "creating", "migrated", "bare")) {
      as(db, ADMIN, "select escapement.setup_application('setup_" + login + "')");
      schemas.addAll(as(db, "setup_" + login, "select current_schema()"));
    }
    assertThat(schemas)
        .containsExactly("public", "public", "public", "setup_migrated", "setup_bare");
  }

  @Test
  void aLoginThatRunsIngestCanBeSetUpAgainAndKeepsItsKindsWithoutIngest() throws SQLException {
    as(db, ADMIN, "select escapement.setup_application('setup_server')");
    db.execute("grant escapement_ingest to setup_server");
    as(db, "setup_server", "select escapement.declare_kind('/setup_server', 'cart.remind', 'q')");
    as(db, ADMIN, "select escapement.setup_application('setup_server', 'new')");
    assertThatThrownBy(
            () -> as(db, ADMIN, "select escapement.grant_application('setup_server', null, '{a}')"))
        .hasMessageContaining("can't be restricted");

    db.execute("revoke escapement_ingest from setup_server");
    assertThat(as(db, "setup_server", "select escapement.granted_kinds(null)"))
        .containsExactly("{cart.remind}");
  }

  @Test
  void aSchemaThatHidesALoginsTablesIsFoundAndTheFixShowsThemAgain() throws SQLException {
    ServerChecks checks = new ServerChecks(db.config());
    db.execute(
        """
        create role setup_hidden login;
        create table public.carts as select 7 as id;
        alter table public.carts owner to setup_hidden;
        select escapement.setup_application('setup_hidden');
        select escapement.setup_application('setup_apart');
        create table setup_apart.carts (id int)""");
    assertThat(checks.hidingSchemas()).isEmpty();

    db.execute("create schema authorization setup_hidden");
    assertThat(checks.hidingSchemas().getFirst().hidden()).isEmpty();
    as(db, "setup_hidden", "create table carts (id int)");
    assertThat(checks.hidingSchemas().getFirst().hidden()).containsExactly("public.carts");

    as(db, "setup_hidden", checks.hidingSchemas().getFirst().fix());
    assertThat(as(db, "setup_hidden", "table carts")).containsExactly("7");
    assertThat(checks.hidingSchemas()).isEmpty();
  }

  @Test
  void theCommandKeepsTheKindsOfAnUnrestrictedLogin() throws SQLException {
    db.execute(
        "create role setup_early login in role escapement_dispatcher; create role setup_late login");
    for (String login : List.of("setup_early", "setup_late", "postgres")) {
      db.execute(new ApplicationSetup(login, login, false).script(false));
    }
    String granted = "select escapement.granted_kinds('{work}')";
    assertThat(as(db, "setup_early", granted)).containsExactly("{work}");
    assertThat(as(db, "setup_late", granted)).containsExactly("{}");
  }

  @Test
  void anotherAdministratorCanDoItToo() throws SQLException {
    db.execute(
        """
        create role setup_deputy login createrole in role escapement_operator;
        grant escapement_app, escapement_dispatcher to setup_deputy with admin option;
        create role setup_second login admin setup_deputy;
        do $$ begin
          execute format('grant connect, create on database %I to setup_deputy, setup_second',
            current_database());
        end $$""");
    as(db, "setup_deputy", "select escapement.setup_application('setup_second', 'secret')");
    assertThat(
            as(
                db,
                "setup_second",
                "select result from escapement.declare_kind('/setup_second', 'second', 'q')"))
        .containsExactly("CREATED");
  }

  @Test
  void theSourceEndsAtASlash() throws SQLException {
    as(db, ADMIN, "select escapement.setup_application('setup_paths', null, 'shop', '{work}')");
    String enqueue = "select escapement.enqueue('%s', '1', 'work', '{}', 'default')";
    String history = "select escapement.history('%s', '1')";
    for (String call : List.of(enqueue, history)) {
      assertThat(as(db, "setup_paths", call.formatted("/shop"))).hasSize(1);
      assertThat(as(db, "setup_paths", call.formatted("/shop/eu"))).hasSize(1);
      assertThatThrownBy(() -> as(db, "setup_paths", call.formatted("/shopping")))
          .hasMessageContaining("may not use /shopping");
    }
    as(db, ADMIN, "select escapement.grant_source('setup_paths', '/shop')");
    assertThat(as(db, "setup_paths", enqueue.formatted("/shopping"))).hasSize(1);
  }

  @Test
  void namedKindsEndTheRightToDeclareOthers() throws SQLException {
    as(db, ADMIN, "select escapement.setup_application('setup_named', 'secret')");
    String before = password("setup_named");
    as(db, ADMIN, "select escapement.setup_application('setup_named', p_kinds => '{named.a}')");
    assertThat(password("setup_named")).isEqualTo(before);

    String declare = "select result from escapement.declare_kind('/setup_named', '%s', 'q')";
    assertThat(as(db, "setup_named", declare.formatted("named.a"))).containsExactly("CREATED");
    assertThatThrownBy(() -> as(db, "setup_named", declare.formatted("named.b")))
        .hasMessageContaining("may not run it");
  }

  @Test
  void aNewPasswordGrantsNothingAndUndoesNoRevocation() throws SQLException {
    as(db, ADMIN, "select escapement.setup_application('setup_again', 'old', 'again', '{work}')");
    as(db, ADMIN, "select escapement.revoke_kind('setup_again', 'work')");
    String rights =
        """
        select g::text from escapement.kind_grant g union all
        select s::text from escapement.source_grant s union all
        select a::text from escapement.application_login a order by 1""";
    List<String> before = db.column(rights);
    as(db, ADMIN, "select escapement.setup_application('setup_again', 'new')");
    as(db, ADMIN, "select escapement.setup_application('setup_again', 'newer', 'again')");
    assertThat(db.column(rights)).isEqualTo(before);
  }

  @Test
  void anOperatorCanNeitherCreateALoginNorSetAPassword() throws SQLException {
    as(db, ADMIN, "select escapement.setup_application('setup_existing', 'first')");
    String before = password("setup_existing");
    for (String login : List.of("setup_new", "setup_existing")) {
      String call = "select escapement.setup_application('" + login + "', 'top secret')";
      assertThatThrownBy(() -> as(db, "setup_operator", call))
          .hasMessageContaining("with CREATEROLE")
          .hasMessageNotContaining("top secret");
    }
    assertThat(password("setup_existing")).isEqualTo(before);
    assertThat(db.number("select count(*) from pg_roles where rolname = 'setup_new'")).isZero();
  }

  @Test
  void wrongArgumentsAreRefusedAndLeaveNothing() {
    db.execute("create schema setup_taken");
    List<List<String>> cases =
        List.of(
            List.of("'escapement_app'", "a name of its own"),
            List.of("'escapement'", "a name of its own"),
            List.of("repeat('x', 64)", "1 to 63 bytes"),
            List.of("'setup_admin'", "owns the ledger"),
            List.of("'postgres'", "can't be restricted"),
            List.of("'setup_operator'", "can't be restricted"),
            List.of("'setup_taken'", "belongs to somebody else"),
            List.of("'setup_taken', ''", "the password is empty"),
            List.of("'setup_taken', null, '?'", "needs a letter"),
            List.of("'setup_taken', p_kinds => '{}'", "p_kinds is empty"));
    for (List<String> one : cases) {
      assertThatThrownBy(
              () -> as(db, ADMIN, "select escapement.setup_application(" + one.get(0) + ")"))
          .hasMessageContaining(one.get(1));
    }
    assertThat(db.number("select count(*) from pg_roles where rolname = 'setup_taken'")).isZero();
  }

  private static String password(String login) {
    return db.column("select rolpassword from pg_authid where rolname = '" + login + "'").get(0);
  }
}
