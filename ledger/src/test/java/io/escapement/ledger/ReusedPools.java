package io.escapement.ledger;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;

/**
 * The pools of a {@link ReusedDatabase} that serve one dispatcher after the other. Each new session
 * of a dispatcher would compile and plan the ledger's functions again. Thread-safe.
 */
final class ReusedPools implements AutoCloseable {

  private static final int MAX_IDLE = 2;

  private final Deque<LedgerPool> idle = new ArrayDeque<>();
  private boolean closed;

  /** The borrower has it for itself, until it closes it. */
  synchronized DataSource lend(LedgerConfig config) {
    LedgerPool pool =
        idle.stream()
            .filter(one -> one.config().equals(config))
            .findFirst()
            .orElseGet(() -> Connections.open(config, Role.DISPATCHER, new SimpleMeterRegistry()));
    idle.remove(pool);
    return new LentPool(pool);
  }

  private synchronized void giveBack(LedgerPool pool) {
    if (closed || pool.getHikariPoolMXBean().getActiveConnections() > 0 || !reset(pool)) {
      pool.close();
      return;
    }
    idle.push(pool);
    if (idle.size() > MAX_IDLE) {
      idle.removeLast().close();
    }
  }

  /** Undoes what handlers have left in the sessions. Returns false if one has ended. */
  private static boolean reset(LedgerPool pool) {
    List<Connection> sessions = new ArrayList<>();
    try {
      while (pool.getHikariPoolMXBean().getIdleConnections() > 0) {
        sessions.add(pool.getConnection());
      }
      for (Connection session : sessions) {
        try (session;
            Statement statement = session.createStatement()) {
          statement.execute(ReusedSessions.RESET);
        }
      }
      return true;
    } catch (SQLException ended) {
      return false;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    idle.forEach(LedgerPool::close);
    idle.clear();
  }

  /** A ledger closes its source only if that is of this type. */
  private final class LentPool extends HikariDataSource {
    private final LedgerPool pool;
    private final AtomicBoolean returned = new AtomicBoolean();

    LentPool(LedgerPool pool) {
      this.pool = pool;
    }

    @Override
    public Connection getConnection() throws SQLException {
      if (returned.get()) {
        throw new SQLException("the pool has been closed");
      }
      return pool.getConnection();
    }

    @Override
    public boolean isWrapperFor(Class<?> type) throws SQLException {
      return pool.isWrapperFor(type);
    }

    @Override
    public <T> T unwrap(Class<T> type) throws SQLException {
      return pool.unwrap(type);
    }

    @Override
    public void close() {
      if (!returned.getAndSet(true)) {
        giveBack(pool);
      }
    }
  }
}
