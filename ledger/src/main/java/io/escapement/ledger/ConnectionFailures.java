package io.escapement.ledger;

import java.io.EOFException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Set;

/** Tells a PostgreSQL server that is away from one that rejects the configuration. */
public final class ConnectionFailures {

  /** The server shuts down, has crashed, is starting, or has no free connection. */
  private static final Set<String> NOT_NOW = Set.of("57P01", "57P02", "57P03", "53300");

  private ConnectionFailures() {}

  /**
   * Whether the same call may succeed later without a change. The SQLSTATE class 08 is not enough
   * for that: the driver also uses it for a missing password, a bad URL and a bad certificate.
   */
  public static boolean isOutage(Throwable failure) {
    boolean fromDriver = false;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof SQLException sql) {
        fromDriver = true;
        if (NOT_NOW.contains(String.valueOf(sql.getSQLState()))
            || sql instanceof SQLTransientConnectionException) {
          return true;
        }
      } else if (fromDriver && isNetwork(cause)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isNetwork(Throwable cause) {
    return cause instanceof SocketException
        || cause instanceof SocketTimeoutException
        || cause instanceof UnknownHostException
        || cause instanceof EOFException;
  }
}
