package io.escapement.ledger;

import static java.util.stream.Collectors.joining;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates a new ledger in one transaction. Nothing uses it yet, so the migrations need not be
 * committed one by one, which takes Flyway about twice as long. Escapement's roles must exist.
 */
final class LedgerInstall {

  /** Flyway leaves its empty history behind if an earlier version fails in V1. */
  private static final String IS_NEEDED =
      """
      select not exists (select from pg_catalog.pg_class
        where relnamespace = to_regnamespace('escapement') and relname !~ '^flyway_schema_history')""";

  /** The key of Flyway's advisory lock, which the migrators of earlier versions hold during V1. */
  static final long LOCK = 0x466C79776179L + "\"escapement\".\"flyway_schema_history\"".hashCode();

  private LedgerInstall() {}

  /** Returns how many migrations were applied: none if the schema is in use. */
  static int run(Connection connection) throws SQLException {
    // An upgrade returns here, without waiting for the lock.
    if (!isNeeded(connection)) {
      return 0;
    }
    connection.setAutoCommit(false);
    Sql.execute(
        connection,
        "set local lock_timeout = 0; select pg_advisory_xact_lock(?); set local lock_timeout = '1min'",
        LOCK);
    if (!isNeeded(connection)) {
      connection.rollback();
      return 0; // another migrator was first
    }
    // Saves a tenth of the time. Upgrades check the same bodies, and so do their tests.
    Sql.execute(connection, "set local check_function_bodies = off");
    List<SqlScript> migrations = SqlScript.migrations();
    for (SqlScript step : steps(migrations)) {
      try {
        // In a string, the server splits the statements; the driver fails at "begin atomic".
        Sql.execute(
            connection, "do $do$ begin execute $ledger$" + step.text() + "$ledger$; end $do$");
      } catch (SQLException e) {
        throw new SQLException(step.name() + " failed", e.getSQLState(), e);
      }
    }
    connection.commit();
    return migrations.size();
  }

  /** The same as one statement, for a script. It does nothing if the ledger exists. */
  static String statement() {
    return String.join(
        "\n",
        "do $install$ begin if to_regclass('escapement.ledger') is null then execute $ledger$",
        steps(SqlScript.migrations()).stream().map(SqlScript::text).collect(joining("\n")),
        "$ledger$; end if;",
        "-- Raised anew, because the context of an error would quote all of the above.",
        "exception when others or query_canceled then raise '%', sqlerrm using errcode = sqlstate;",
        "end $install$;\n\n");
  }

  private static boolean isNeeded(Connection connection) throws SQLException {
    return Sql.list(connection, Boolean.class, IS_NEEDED).getFirst();
  }

  private static List<SqlScript> steps(List<SqlScript> migrations) {
    List<SqlScript> steps = new ArrayList<>(List.of(setup("history")));
    for (SqlScript migration : migrations) {
      // Skips V1's 'create role': the roles exist, and the login may not be allowed to run it.
      String text = migration.inTransaction().replace("'create role %I nologin'", "'select %L'");
      steps.add(new SqlScript(migration.name(), text));
    }
    steps.add(setup("default_privileges"));
    return steps;
  }

  private static SqlScript setup(String name) {
    return new SqlScript(name + ".sql", SqlScript.setup(name));
  }
}
