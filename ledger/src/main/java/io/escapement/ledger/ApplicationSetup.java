package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Prepares a database and a login for an application, or writes the SQL that does the same.
 *
 * <p>Failure: {@link LedgerUnavailableException}.
 *
 * @param withServer whether the login also runs ingest and the relay
 * @param topics those to which it may publish records: names, or prefixes followed by {@code *}
 */
public record ApplicationSetup(
    String application, String login, boolean withServer, List<String> topics) {

  public ApplicationSetup(String application, String login, boolean withServer) {
    this(application, login, withServer, List.of());
  }

  /** SQLSTATE of statement_timeout and lock_timeout. */
  private static final Set<String> TIMED_OUT = Set.of("57014", "55P03");

  /**
   * What exists already.
   *
   * @param readable whether the configured user can read the ledger's version and settings
   */
  public record State(boolean login, boolean ledger, boolean readable) {}

  /** Needs no rights. */
  public State state(LedgerConfig config) {
    Migrator.prepare(config, false);
    try (Connection connection = Connections.connect(config)) {
      return Sql.list(
              connection,
              State.class,
              """
              select to_regrole(quote_ident(?)) is not null, count(*) > 0,
                coalesce(bool_and(has_schema_privilege(relnamespace, 'usage')
                  and has_table_privilege(oid, 'select')) filter (where relkind = 'v'), false)
              from pg_class where relnamespace = to_regnamespace('escapement')
                and relname in ('flyway_schema_history', 'migrations', 'settings', 'queues')""",
              login)
          .getFirst();
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }

  /**
   * Migrates, and then sets up the login in one transaction.
   *
   * @param password used only if the login is missing
   */
  public Migrator.Result run(LedgerConfig config, String slot, String password) {
    return run(config, slot, password, () -> {});
  }

  /** The same, with a step between the two. The login's rights depend on the ledger's mode. */
  public Migrator.Result run(LedgerConfig config, String slot, String password, Runnable setMode) {
    DirectConnection.require(config, "setup");
    execute(config, arguments() + SqlScript.setup("administrator") + beforeInstall(), "");
    Migrator.Result result = Migrator.run(config, slot);
    setMode.run();
    execute(config, loginSql(), password);
    return result;
  }

  /** One transaction that can be repeated. It sets no password. */
  public String script(boolean withLedger) {
    return script(withLedger, "warning", "");
  }

  /** The same, and it stores whether the ledger uses Kafka. {@code slot} is the relay's. */
  public String script(boolean withLedger, boolean kafka, String slot) {
    // PostgreSQL warns of wal_level when it creates the publication, which only a relay reads.
    return script(
        withLedger,
        kafka ? "warning" : "error",
        "select escapement.set_kafka(%s, %s);\n".formatted(kafka, literal(slot)));
  }

  private String script(boolean withLedger, String messages, String modeSql) {
    return "set client_encoding = 'UTF8';\nbegin;\n"
        + ("set local client_min_messages = " + messages + ";\n")
        + SchemaTimeouts.OFF_IN_TRANSACTION
        + ";\nset local lock_timeout = '1min';\n\n"
        + (withLedger ? installSql() : "")
        + modeSql
        + loginSql()
        + "commit;\n";
  }

  private static String beforeInstall() {
    return SqlScript.setup("before_install") + "\n" + SqlScript.setup("create_privilege");
  }

  private static String installSql() {
    return String.join("\n", beforeInstall(), LedgerRepair.CREATE_ROLES, LedgerInstall.statement());
  }

  private String loginSql() {
    return arguments() + SqlScript.setup("login") + topicsSql();
  }

  private String arguments() {
    return """
        set local escapement.application = %s;
        set local escapement.login = %s;
        set local escapement.with_server = %s;

        """
        .formatted(literal(application), literal(login), withServer);
  }

  private String topicsSql() {
    return topics.isEmpty()
        ? ""
        : "select escapement.internal_grant_topics(%s, array[%s]);\n"
            .formatted(
                literal(login),
                topics.stream().map(ApplicationSetup::literal).collect(Collectors.joining(", ")));
  }

  private static String literal(String text) {
    return (text.contains("\\") ? "E'" : "'") + text.replace("\\", "\\\\").replace("'", "''") + "'";
  }

  private void execute(LedgerConfig config, String sql, String password) {
    try (Connection connection = connect(config)) {
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      connection.setAutoCommit(false);
      Sql.execute(connection, SchemaTimeouts.OFF_IN_TRANSACTION);
      // The server must give up before the driver does, or the session would keep its locks.
      Sql.execute(
          connection, "set local statement_timeout = " + config.statementTimeout().toMillis());
      // As a parameter, the password is in no statement that an error could quote.
      Sql.execute(
          connection,
          """
          select pg_advisory_xact_lock(hashtext('escapement setup_application'), 1),
            set_config('escapement.password', ?, true)""",
          password);
      Sql.execute(connection, sql);
      connection.commit();
    } catch (SQLException e) {
      String cause = ConnectionFailures.reason(e);
      String fix =
          TIMED_OUT.contains(String.valueOf(e.getSQLState()))
              ? "; end the open transactions that use the ledger or the login, then run setup again"
              : "";
      throw new LedgerUnavailableException(
          application + " could not be set up: " + cause.replaceFirst("^ERROR: ", "") + fix, e);
    }
  }

  private static Connection connect(LedgerConfig config) {
    try {
      return Connections.connect(config);
    } catch (SQLException e) {
      throw ConnectionFailures.unavailable(config, null, e);
    }
  }
}
