package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts a ledger of format 1 (release 0.1.0), whose migrations are not a prefix of the current
 * ones, in one transaction.
 *
 * <p>{@code format1/tables.sql} takes the place of V1. All other migrations follow as in a new
 * database. They are run and recorded here, because Flyway commits by itself.
 */
final class Format1Conversion {

  private static final Logger LOG = LoggerFactory.getLogger(Format1Conversion.class);
  private static final String FOLDER = "format1";

  /** The server lists the sessions of a stopped part for another moment. */
  private static final int SESSION_CHECKS = 10;

  private static final Duration SESSION_CHECK_DELAY = Duration.ofMillis(200);

  private Format1Conversion() {}

  /** Looks for a function that only format 1 has, which needs no permission. */
  static boolean isNeeded(Connection connection) throws SQLException {
    return !Sql.list(
            connection,
            Boolean.class,
            """
            select true from pg_catalog.pg_proc
            where proname = 'take_seats' and pronamespace = to_regnamespace('escapement')""")
        .isEmpty();
  }

  /** Returns how many migrations were applied: none if the ledger does not have format 1. */
  static int run(LedgerConfig config, List<SqlScript> migrations) throws SQLException {
    // In the simple mode the server splits the scripts; the driver fails at "begin atomic".
    try (Connection connection =
        Connections.connect(
            config,
            "ApplicationName",
            Migrator.APPLICATION,
            "preferQueryMode",
            "simple",
            "socketTimeout",
            "0")) {
      if (!isNeeded(connection)) {
        return 0;
      }
      Sql.execute(connection, SchemaTimeouts.OFF_IN_SESSION + "; set lock_timeout = 0");
      // The copies must see everything that was committed before the tables were locked.
      connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
      Sql.execute(connection, "select pg_advisory_lock(hashtext('escapement conversion'), 1)");
      if (!isNeeded(connection)) {
        return 0; // another migrator was first
      }
      requireUnusedDatabase(config, connection);
      LOG.warn("converting the ledger from format 1; the old version can't use it afterwards");
      LedgerRepair.createRoles(connection);
      connection.setAutoCommit(false);
      Sql.execute(connection, "set local lock_timeout = '10s'; set local search_path = escapement");
      List<SqlScript> ordered = migrations.stream().sorted(SqlScript.MIGRATION_ORDER).toList();
      convertTables(connection, ordered.getFirst());
      for (SqlScript script : ordered.subList(1, ordered.size())) {
        Sql.execute(connection, script.inTransaction());
      }
      Sql.execute(connection, SqlScript.textOf(FOLDER, "finish.sql"));
      requireUnusedDatabase(config, connection);
      connection.commit();
      return ordered.size();
    }
  }

  /** A transaction with a snapshot from before the commit would see the copied tables as empty. */
  private static void requireUnusedDatabase(LedgerConfig config, Connection connection)
      throws SQLException {
    for (int checks = 1; ; checks++) {
      Sql.execute(connection, "select pg_stat_clear_snapshot()");
      List<String> users =
          Sql.list(
              connection,
              String.class,
              """
              select distinct concat_ws(' from ', quote_literal(usename), host(client_addr))
              from pg_stat_activity
              where datname = current_database() and pid <> pg_backend_pid()
                and (application_name in ('escapement', 'escapement relay')
                     or backend_xmin is not null and usename is not null and application_name <> ?)
              order by 1""",
              Migrator.APPLICATION);
      if (users.isEmpty()) {
        return;
      }
      if (checks == SESSION_CHECKS) {
        throw new LedgerUnavailableException(
            "%s: the ledger has format 1 and can't be converted while parts are connected or transactions are open (as %s); stop every ingest, relay and dispatcher and the applications on this database, then migrate again"
                .formatted(LedgerUrl.of(config.url()).setting(), String.join(", ", users)));
      }
      LockSupport.parkNanos(SESSION_CHECK_DELAY.toNanos());
    }
  }

  private static void convertTables(Connection connection, SqlScript v1) throws SQLException {
    Sql.execute(connection, SqlScript.textOf(FOLDER, "tables.sql"));
    // V1 ends with the comments from which refuse() makes its messages.
    Sql.execute(connection, v1.text().substring(v1.text().indexOf("comment on constraint")));
    Sql.execute(connection, v1.historyRow());
  }
}
