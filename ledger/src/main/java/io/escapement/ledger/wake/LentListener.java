package io.escapement.ledger.wake;

import io.escapement.ledger.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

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
    if (!connection.getAutoCommit() || !connection.isWrapperFor(BaseConnection.class)) {
      return Optional.empty();
    }
    BaseConnection driver = connection.unwrap(BaseConnection.class);
    String free =
        """
        select pg_backend_pid() = ? and not pg_is_in_recovery()
          and not exists (select from pg_listening_channels())""";
    if (driver.getTransactionState() != TransactionState.IDLE
        || !Sql.list(connection, Boolean.class, free, driver.getBackendPID()).getFirst()) {
      return Optional.empty();
    }
    Sql.execute(connection, "listen escapement_ends");
    return Optional.of(new LentListener(connection, driver));
  }

  /** Waits briefly for notifications, and returns their tokens. */
  List<String> receive(Duration atMost) throws SQLException, InterruptedException {
    boolean virtual = Thread.currentThread().isVirtual();
    // An interrupt during a read would close a virtual thread's connection.
    Thread.sleep(virtual ? VIRTUAL_PAUSE : Duration.ZERO);
    int millis = virtual ? -1 : Math.clamp(atMost.toMillis(), 1, READ_MILLIS);
    return Arrays.stream(driver.getNotifications(millis))
        .map(PGNotification::getParameter)
        .flatMap(tokens -> Arrays.stream(tokens.split(" ", -1)))
        .toList();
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
