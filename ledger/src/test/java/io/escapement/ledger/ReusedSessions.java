package io.escapement.ledger;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * Runs each piece of work in a session that is as good as new. Opening one would take far longer
 * than most statements, because it reads the catalogs and compiles the functions again.
 * Thread-safe.
 */
final class ReusedSessions implements AutoCloseable {

  interface Work<T> {
    T on(Statement statement) throws SQLException;
  }

  static final String RESET =
      "set session authorization default; reset all; discard temp; discard sequences;"
          + " select pg_advisory_unlock_all()";

  private final LedgerConfig config;
  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();

  ReusedSessions(LedgerConfig config) {
    this.config = config;
  }

  <T> T run(Work<T> work) throws SQLException {
    Connection session = take();
    try (Statement statement = session.createStatement()) {
      return work.on(statement);
    } finally {
      giveBack(session);
    }
  }

  /** Tests end sessions and restart servers. */
  Connection take() throws SQLException {
    for (Connection session = idle.poll(); session != null; session = idle.poll()) {
      if (session.isValid(0)) {
        return session;
      }
      session.close();
    }
    return DriverManager.getConnection(config.url(), config.user(), config.password());
  }

  void giveBack(Connection session) throws SQLException {
    try (Statement statement = session.createStatement()) {
      if (session.unwrap(BaseConnection.class).getTransactionState() != TransactionState.IDLE) {
        statement.execute("rollback");
      }
      statement.execute(RESET);
      idle.push(session);
    } catch (SQLException ended) {
      session.close();
    }
  }

  /** Closes the idle sessions. Later work opens new ones. */
  @Override
  public void close() {
    for (Connection session = idle.poll(); session != null; session = idle.poll()) {
      try {
        session.close();
      } catch (SQLException e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
