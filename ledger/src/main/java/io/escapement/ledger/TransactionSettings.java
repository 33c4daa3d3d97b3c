package io.escapement.ledger;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * SQL that gives one transaction its role and its timeouts. Both end with the transaction.
 *
 * @param limits milliseconds by setting. They keep a frozen or killed process from blocking others
 * @param pooled whether a pooler lends the sessions
 * @param commit the SQL that is appended to a call to commit it in the same round trip
 */
public record TransactionSettings(Map<String, Long> limits, boolean pooled, String commit) {

  static final String READ_COMMITTED = "begin isolation level read committed; ";

  /** The line break ends a comment in the call. */
  static final String COMMIT = "\n; commit";

  /**
   * Makes the server send all rows before the commit: a notice flushes its buffer, and no setting
   * suppresses the level info. Otherwise, if it dies during the commit, PgBouncer appends its error
   * to half a row. The driver reads that text as a column's length, and runs out of memory.
   */
  private static final String FLUSH = "\n; do $$begin raise info ''; end$$";

  /** For connections of another pool. */
  static final TransactionSettings NONE = new TransactionSettings(Map.of(), true, COMMIT);

  private static final String STATEMENT_TIMEOUT = "statement_timeout";
  private static final String CLIENT_CHECK = "client_connection_check_interval";
  private static final String INVALID_VALUE = "22023";

  /** Leaves out what the platform of the connection's server lacks. */
  static TransactionSettings probe(Connection connection, LedgerConfig config) throws SQLException {
    long statementMillis = config.statementTimeout().toMillis();
    Map<String, Long> limits = new TreeMap<>();
    limits.put("lock_timeout", config.lockTimeout().toMillis());
    limits.put(STATEMENT_TIMEOUT, statementMillis);
    limits.put("idle_in_transaction_session_timeout", statementMillis);
    // Windows refuses it.
    limits.putAll(ifSupported(connection, CLIENT_CHECK, 1000));
    // Without TCP_USER_TIMEOUT, the server keeps 0 and logs a line each time.
    limits.putAll(ifSupported(connection, "tcp_user_timeout", statementMillis));
    boolean pooled = Connections.isPooled(connection);
    return new TransactionSettings(
        limits, pooled, pooled && mayFlush(connection) ? FLUSH + COMMIT : COMMIT);
  }

  /** A select list that sets the limits. */
  private String timeouts() {
    return timeouts(name -> true);
  }

  /** The same for a caller that sets the statement timeout itself. */
  public String otherTimeouts() {
    return timeouts(name -> !name.equals(STATEMENT_TIMEOUT));
  }

  private String timeouts(Predicate<String> wanted) {
    return limits.entrySet().stream()
        .filter(limit -> wanted.test(limit.getKey()))
        .map(limit -> set(limit.getKey(), limit.getValue()))
        .reduce((left, right) -> left + ", " + right)
        .orElse("null");
  }

  /** The item of {@link #timeouts} that ends the statement of a killed process. */
  public String clientCheck() {
    Long millis = limits.get(CLIENT_CHECK);
    return millis == null ? "null" : set(CLIENT_CHECK, millis);
  }

  private static boolean mayFlush(Connection connection) throws SQLException {
    String query = "select has_language_privilege('public', 'plpgsql', 'usage')";
    return Sql.list(connection, Boolean.class, query).getFirst();
  }

  /** A statement. */
  String of(Role role) {
    return "select set_config('role', '%s', true), %s; ".formatted(role.sqlName(), timeouts());
  }

  /** The same statement, with a select list that comes last. */
  String of(Role role, String more) {
    return "select set_config('role', '%s', true), %s, %s; "
        .formatted(role.sqlName(), timeouts(), more);
  }

  private static String set(String name, long millis) {
    return "set_config('" + name + "', '" + millis + "', true)";
  }

  private static Map<String, Long> ifSupported(Connection connection, String name, long millis)
      throws SQLException {
    try {
      return Sql.list(connection, String.class, "select " + set(name, millis)).contains("0")
          ? Map.of()
          : Map.of(name, millis);
    } catch (SQLException e) {
      if (INVALID_VALUE.equals(e.getSQLState())) {
        return Map.of();
      }
      throw e;
    }
  }
}
