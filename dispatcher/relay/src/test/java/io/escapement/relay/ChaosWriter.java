package io.escapement.relay;

import io.escapement.ledger.LedgerConfig;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Commits small outbox transactions, one after another, on a server that may go away at any moment;
 * knows in the end which of them were committed. All of its events have one key.
 */
final class ChaosWriter implements Callable<List<String>> {

  private static final long PAUSE_NANOS = Boolean.getBoolean("chaos") ? 8_000_000 : 30_000_000;

  private final LedgerConfig ledger;
  private final String who;
  private final int wanted;
  private final BooleanSupplier enough;
  private final IntSupplier read;
  private final List<String> committed = new ArrayList<>();
  private @Nullable Connection connection;

  /** The time of the last row that was inserted. */
  private long micros;

  /**
   * A writer that has not begun.
   *
   * @param wanted the minimum number of events
   * @param enough it continues until this is true
   * @param read its share of the events that were read. It stays at most {@code wanted} ahead, or a
   *     slow machine would get a larger backlog
   */
  ChaosWriter(
      LedgerConfig ledger, String who, int wanted, BooleanSupplier enough, IntSupplier read) {
    this.read = read;
    this.ledger = ledger;
    this.who = who;
    this.wanted = wanted;
    this.enough = enough;
  }

  /** What a reader groups its events by. */
  String key() {
    return EventEncoder.identityKey(who, "key");
  }

  /** Returns the ids of the committed events, in commit order. */
  @Override
  public List<String> call() throws SQLException {
    for (int round = 0; committed.size() < wanted || !enough.getAsBoolean(); round++) {
      if (committed.size() >= read.getAsInt() + wanted) {
        LockSupport.parkNanos(PAUSE_NANOS);
        continue;
      }
      int events = 1 + round % 9;
      long id = 0;
      try {
        Connection open = connection();
        id = insert(open, events);
        if (round % 13 == 0) {
          open.rollback();
          id = 0;
        } else {
          open.commit();
        }
      } catch (SQLException e) {
        // A commit whose answer was lost is neither done nor undone, so check the table.
        connection = null;
        if (id == 0 || !exists(id)) {
          continue;
        }
      }
      for (int i = 0; id > 0 && i < events; i++) {
        committed.add(id + "-" + i + "-" + micros);
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    return List.copyOf(committed);
  }

  private long insert(Connection open, int events) throws SQLException {
    String packed = "O\tdone\t1\t%s\tkey\tt\twork\tlocal\t1\tCOMPLETED\t\\N\n".formatted(who);
    try (PreparedStatement insert =
        open.prepareStatement(
            "insert into escapement.outbox (events) values (?) returning id, "
                + OutboxWriter.MICROS)) {
      insert.setString(1, packed.repeat(events));
      try (ResultSet row = insert.executeQuery()) {
        row.next();
        micros = row.getLong(2);
        return row.getLong(1);
      }
    }
  }

  private boolean exists(long id) {
    while (true) {
      try (PreparedStatement look =
          connection().prepareStatement("select from escapement.outbox where id = ?")) {
        look.setLong(1, id);
        try (ResultSet row = look.executeQuery()) {
          return row.next();
        }
      } catch (SQLException e) {
        connection = null;
      }
    }
  }

  /** Retries until it has a connection. */
  private Connection connection() {
    Connection open = connection;
    while (open == null) {
      try {
        open = DriverManager.getConnection(ledger.url(), ledger.user(), ledger.password());
        open.setAutoCommit(false);
      } catch (SQLException e) {
        open = null;
        LockSupport.parkNanos(100_000_000);
      }
    }
    connection = open;
    return open;
  }
}
