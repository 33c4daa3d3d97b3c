package io.escapement.embedded;

import io.escapement.embedded.EmbeddedStartException.Reason;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A new database on any PostgreSQL server. Closing drops it, with its replication slots and the
 * roles whose names begin with its name and an underscore.
 */
public final class TemporaryDatabase implements AutoCloseable {

  private static final Pattern URL = Pattern.compile("(jdbc:postgresql:(?://[^/?]*/)?)([^?]*)(.*)");
  private static final int DROP_ATTEMPTS = 50;
  private static final Duration DROP_PAUSE = Duration.ofMillis(200);
  private static final String IN_USE = "55006";

  private final String serverUrl;
  private final String user;
  private final String password;
  private final String name;
  private final String url;

  /**
   * Creates the database.
   *
   * @param serverUrl of any existing database of the server
   * @throws EmbeddedStartException if the server does not answer or refuses
   */
  public TemporaryDatabase(String serverUrl, String user, String password, String name) {
    Matcher parts = URL.matcher(serverUrl);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "ledger.url can't be read; write jdbc:postgresql://host:port/database");
    }
    this.serverUrl = serverUrl;
    this.user = user;
    this.password = password;
    this.name = name;
    this.url = parts.group(1) + name + parts.group(3);
    try (Connection server = connect();
        Statement statement = server.createStatement()) {
      statement.execute("create database " + statement.enquoteIdentifier(name, true));
    } catch (SQLException e) {
      throw new EmbeddedStartException(
          Reason.SERVER_FAILED,
          "can't create a database ("
              + e.getMessage()
              + "); check ledger.url and ledger.password, and that ledger.user may create databases",
          e);
    }
  }

  public String url() {
    return url;
  }

  /** Drops the database even if there are other connections. */
  @Override
  public void close() {
    try (Connection server = connect();
        Statement statement = server.createStatement()) {
      for (int attempt = 1; !drop(statement, attempt == DROP_ATTEMPTS); attempt++) {
        LockSupport.parkNanos(DROP_PAUSE.toNanos());
      }
      statement.execute(
          """
          do $$ declare r name; begin
            for r in select rolname from pg_roles where starts_with(rolname, #) loop
              execute format('drop role %I', r);
            end loop;
          end $$"""
              .replace("#", statement.enquoteLiteral(name + "_")));
    } catch (SQLException e) {
      throw new EmbeddedStartException(
          Reason.SERVER_FAILED,
          "database " + name + " is left over (" + e.getMessage() + "); drop it",
          e);
    }
  }

  private boolean drop(Statement statement, boolean last) throws SQLException {
    try {
      // A database can't be dropped while its slot is in use, for example by a dead relay.
      statement.execute(
          "select pg_terminate_backend(active_pid) from pg_replication_slots where database = "
              + statement.enquoteLiteral(name));
      statement.execute(
          "drop database if exists " + statement.enquoteIdentifier(name, true) + " with (force)");
      return true;
    } catch (SQLException e) {
      if (last || !IN_USE.equals(e.getSQLState())) {
        throw e;
      }
      return false;
    }
  }

  private Connection connect() throws SQLException {
    return DriverManager.getConnection(serverUrl, user, password);
  }
}
