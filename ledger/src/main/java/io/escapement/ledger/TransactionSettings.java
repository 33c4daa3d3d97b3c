package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * SQL that gives one transaction its role and its timeouts. Both end with the transaction.
 *
 * @param timeouts a select list. These limits keep a frozen or killed process from blocking others
 * @param clientCheck the item of that list that ends the statement of a killed process
 */
record TransactionSettings(String timeouts, String clientCheck) {

  static final String READ_COMMITTED = "begin isolation level read committed; ";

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
        clientCheck);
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
