package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * SQL that gives one transaction its role and its timeouts. Both end with the transaction.
 *
 * @param timeouts a select list. These limits keep a frozen or killed process from blocking others
 * @param clientCheck the item of that list that ends the statement of a killed process
 * @param commit follows a call that is sent in one piece with its commit
 */
record TransactionSettings(String timeouts, String clientCheck, String commit) {

  static final String READ_COMMITTED = "begin isolation level read committed; ";

  /** The line break ends a comment in the call. */
  static final String COMMIT = "\n; commit";

  /**
   * Makes the server send all rows before the commit: a notice flushes its buffer, and no setting
   * suppresses the level info. Otherwise, if it dies during the commit, PgBouncer appends its error
   * to half a row. The driver reads that text as a column's length, and runs out of memory.
   */
  private static final String FLUSH = "\n; do $$begin raise info ''; end$$";

  private static final String INVALID_VALUE = "22023";

  /** Leaves out what the platform of the connection's server lacks. */
  static TransactionSettings probe(Connection connection, LedgerConfig config) throws SQLException {
    long statementMillis = config.statementTimeout().toMillis();
    // Windows refuses it.
    String clientCheck = ifSupported(connection, set("client_connection_check_interval", 1000));
    return new TransactionSettings(
        String.join(
            ", ",
            set("lock_timeout", config.lockTimeout().toMillis()),
            set("statement_timeout", statementMillis),
            set("idle_in_transaction_session_timeout", statementMillis),
            // Without TCP_USER_TIMEOUT, the server keeps 0 and logs a line each time.
            ifSupported(connection, set("tcp_user_timeout", statementMillis)),
            clientCheck),
        clientCheck,
        Connections.isPooled(connection) && mayFlush(connection) ? FLUSH + COMMIT : COMMIT);
  }

  private static boolean mayFlush(Connection connection) throws SQLException {
    String query = "select has_language_privilege('public', 'plpgsql', 'usage')";
    return Sql.list(connection, Boolean.class, query).getFirst();
  }

  /** A statement. */
  String of(Role role) {
    return "select set_config('role', '%s', true), %s; ".formatted(role.sqlName(), timeouts);
  }

  private static String set(String name, long millis) {
    return "set_config('" + name + "', '" + millis + "', true)";
  }

  private static String ifSupported(Connection connection, String item) throws SQLException {
    try {
      return Sql.list(connection, String.class, "select " + item).contains("0") ? "null" : item;
    } catch (SQLException e) {
      if (INVALID_VALUE.equals(e.getSQLState())) {
        return "null";
      }
      throw e;
    }
  }
}
