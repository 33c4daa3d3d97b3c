package io.escapement.ledger;

import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Knows from the results of calls for how long the database has been unreachable. Thread-safe. */
final class Reachability {

  /** SQLSTATEs of a server that is lost, shuts down or is read-only. */
  private static final Pattern UNREACHABLE =
      Pattern.compile("08...|57P0.|" + Connections.READ_ONLY);

  private final @Nullable LedgerPool pool;

  /** When the first of the latest failures to reach the database occurred; 0 if there is none. */
  private final AtomicLong unreachableSinceNanos = new AtomicLong();

  Reachability(@Nullable LedgerPool pool) {
    this.pool = pool;
  }

  void answered() {
    unreachableSinceNanos.set(0);
  }

  void failed(SQLException e) {
    if (e instanceof SQLTransientConnectionException) {
      unreachableSinceNanos.compareAndSet(0, System.nanoTime() | 1);
    } else if (UNREACHABLE.matcher(String.valueOf(e.getSQLState())).matches()) {
      unreachableSinceNanos.compareAndSet(0, System.nanoTime() | 1);
      if (pool != null) {
        // The other connections lead to the same server. New ones find the primary.
        pool.evictAll();
      }
    } else {
      answered();
    }
  }

  Duration unreachableFor() {
    long since = unreachableSinceNanos.get();
    return since == 0 ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - since);
  }
}
