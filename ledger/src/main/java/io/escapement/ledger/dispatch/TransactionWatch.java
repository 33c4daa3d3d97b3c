package io.escapement.ledger.dispatch;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a handler's transaction open for as long as its task is in flight, and no longer.
 *
 * <p>Empty statements keep a slow transaction from being idle, so the server's idle timeout of 30
 * seconds only hits a frozen process or a lost host. The connection of an abandoned transaction is
 * closed, because an interrupt does not cancel a statement, and the retry needs the locks. If the
 * handler still does not return, the connection goes back to its pool without it, or a few such
 * handlers would empty the pool.
 *
 * <p>Thread-safe, as the driver's connections are; {@link #runOnce} is for one thread.
 */
final class TransactionWatch {

  /** A transaction that is watched until this is closed. */
  final class Watched implements AutoCloseable {
    private final Connection connection;
    private final BooleanSupplier abandoned;
    private final Instant began;
    private final Thread thread = Thread.currentThread();
    private final long sinceNanos = System.nanoTime();
    private final AtomicBoolean sending = new AtomicBoolean();
    private boolean wasAbandoned;
    private boolean aborted;

    private Watched(Connection connection, Instant began, BooleanSupplier abandoned) {
      this.began = began;
      this.connection = connection;
      this.abandoned = abandoned;
    }

    private void check(long nowNanos) {
      if (aborted) {
        returnToPool();
      } else if (wasAbandoned) {
        aborted = true;
        abort();
      } else if (abandoned.getAsBoolean()) {
        // The handler gets until the next turn to react to its interrupt.
        wasAbandoned = true;
      } else if (nowNanos - sinceNanos > INTERVAL.toNanos() && sending.compareAndSet(false, true)) {
        // On its own thread, because the keep-alive blocks while the handler runs a statement.
        Thread.ofVirtual().name("escapement-keep-alive").start(this::keepAlive);
      }
    }

    private void keepAlive() {
      try (Statement statement = physical().createStatement()) {
        // Begins no transaction, so it does no harm if the handler's has just ended.
        statement.execute("");
      } catch (SQLException | RuntimeException e) {
        LOG.debug("a handler's transaction could not be kept alive", e);
      } finally {
        sending.set(false);
      }
    }

    private synchronized void abort() {
      try {
        if (open.contains(this)) {
          physical().abort(Thread::startVirtualThread);
        }
      } catch (SQLException | RuntimeException e) {
        LOG.debug("a handler's connection could not be closed", e);
      }
    }

    /**
     * The handler has reacted neither to its interrupt nor to the abort, so it is not using the
     * connection. If it returns now, {@link #close} makes it wait.
     */
    private synchronized void returnToPool() {
      if (!open.remove(this)) {
        return;
      }
      Throwable where = new IllegalStateException("the handler is here");
      where.setStackTrace(thread.getStackTrace());
      LOG.warn(
          "the handler on {} ignores its interrupt and keeps that thread; its transaction is rolled"
              + " back. Give the call in which it waits a timeout",
          thread.getName(),
          where);
      try {
        connection.close();
      } catch (SQLException | RuntimeException e) {
        LOG.debug("the pool has found the aborted connection broken", e);
      }
    }

    /** The wrappers of pools and tracers are not made for a second thread. */
    private Connection physical() throws SQLException {
      return (Connection) connection.unwrap(PGConnection.class);
    }

    @Override
    public synchronized void close() {
      open.remove(this);
    }
  }

  /** Well below the 10 seconds to which {@code cancel} limits a transaction's idle time. */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(TransactionWatch.class);

  private final Set<Watched> open = ConcurrentHashMap.newKeySet();

  /** Called by the thread that works in the transaction. */
  Watched watch(Connection connection, Instant began, BooleanSupplier abandoned) {
    Watched watched = new Watched(connection, began, abandoned);
    open.add(watched);
    return watched;
  }

  Map<Thread, Instant> beginnings() {
    Map<Thread, Instant> all = new HashMap<>();
    open.forEach(watched -> all.put(watched.thread, watched.began));
    return all;
  }

  /** Returns how long to wait before the next call. */
  Duration runOnce() {
    long now = System.nanoTime();
    open.forEach(watched -> watched.check(now));
    return INTERVAL;
  }
}
