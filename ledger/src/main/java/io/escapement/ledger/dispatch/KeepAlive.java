package io.escapement.ledger.dispatch;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends empty statements on the connections of slow handlers. So a handler may be idle for its
 * kind's whole timeout, while the server still ends the transaction of a frozen process or a lost
 * host after 30 seconds, and frees its locks. Thread-safe, as the driver's connections are.
 */
final class KeepAlive {

  /** A transaction that is kept alive until it is closed, or its time is over. */
  final class Watched implements AutoCloseable {
    private final Connection connection;
    private final long sinceNanos = System.nanoTime();
    private final long limitNanos;
    private final AtomicBoolean sending = new AtomicBoolean();

    private Watched(Connection connection, Duration limit) {
      this.connection = connection;
      this.limitNanos = limit.toNanos();
    }

    private void send() {
      // Pools' and tracers' wrappers are not made for a second thread.
      try (Statement statement =
          ((Connection) connection.unwrap(PGConnection.class)).createStatement()) {
        // Begins no transaction, so it does no harm if the handler's has just ended.
        statement.execute("");
      } catch (SQLException | RuntimeException e) {
        LOG.debug("a handler's transaction could not be kept alive", e);
      } finally {
        sending.set(false);
      }
    }

    @Override
    public void close() {
      open.remove(this);
    }
  }

  /** Well below the 10 seconds to which {@code cancel} limits a transaction's idle time. */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(KeepAlive.class);

  private final Set<Watched> open = ConcurrentHashMap.newKeySet();

  Watched watch(Connection connection, Duration limit) {
    Watched watched = new Watched(connection, limit);
    open.add(watched);
    return watched;
  }

  /** Returns how long to wait before the next call. */
  Duration runOnce() {
    long now = System.nanoTime();
    for (Watched watched : open) {
      long age = now - watched.sinceNanos;
      if (age > INTERVAL.toNanos()
          && age < watched.limitNanos
          && watched.sending.compareAndSet(false, true)) {
        // It waits while a statement of the handler runs.
        Thread.ofVirtual().name("escapement-keep-alive").start(watched::send);
      }
    }
    return INTERVAL;
  }
}
