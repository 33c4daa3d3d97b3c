package io.escapement.ledger.wake;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/**
 * Listens for the ends of tasks on a connection that a waiting caller has lent, and leaves it as it
 * was. For that caller's thread.
 */
final class LentListener {
  /** A read from a socket ignores interrupts, so it is short. */
  private static final int READ_MILLIS = 20;

  private static final Duration VIRTUAL_PAUSE = Duration.ofMillis(2);

  private final Connection connection;
  private final PGConnection driver;

  private LentListener(Connection connection, PGConnection driver) {
    this.connection = connection;
    this.driver = driver;
  }

  /**
   * Empty in a transaction, behind a pooler, on a standby, and if the caller has notifications of
   * its own, which would be lost.
   */
  static Optional<LentListener> on(Connection connection) throws SQLException {
    if (!connection.getAutoCommit() || !connection.isWrapperFor(PGConnection.class)) {
      return Optional.empty();
    }
    PGConnection driver = connection.unwrap(PGConnection.class);
    String free =
        """
        select pg_backend_pid() = ? and not pg_is_in_recovery()
          and not exists (select from pg_listening_channels())""";
    if (!Sql.list(connection, Boolean.class, free, driver.getBackendPID()).getFirst()) {
      return Optional.empty();
    }
    Sql.execute(connection, "listen escapement_ends");
    return Optional.of(new LentListener(connection, driver));
  }

  /** Waits briefly for notifications, and passes them to {@link TaskEnds}. */
  void receive() throws SQLException, InterruptedException {
    boolean virtual = Thread.currentThread().isVirtual();
    // An interrupt during a read would close a virtual thread's connection.
    Thread.sleep(virtual ? VIRTUAL_PAUSE : Duration.ZERO);
    for (PGNotification one : driver.getNotifications(virtual ? -1 : READ_MILLIS)) {
      TaskEnds.receive("ends " + one.getParameter());
    }
  }

  void close() throws SQLException {
    // With the flag set, a virtual thread's next read would close the connection.
    boolean interrupted = Thread.interrupted();
    try {
      Sql.execute(connection, "unlisten escapement_ends");
      var _ = driver.getNotifications();
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
