package io.escapement.relay;

import io.escapement.ledger.outbox.Prunable;
import io.escapement.ledger.outbox.RelayLedger;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Deletes relayed rows after the grace time.
 *
 * <p>Ids don't show which rows are relayed, because they are taken before the commit. But all rows
 * that a query sees were committed before the log's end at that moment. So the query returns that
 * end with the rows, and they are deleted when the relay has passed it.
 *
 * <p>Runs two statements for each batch. Not thread-safe.
 */
final class Pruner {

  private static final int MAX_BATCHES = 4;

  private static final Duration LEAST_INTERVAL = Duration.ofSeconds(1);

  /** A query that finds less than a batch reads the whole table. */
  private static final int QUERIES_PER_GRACE = 6;

  private final RelayLedger session;
  private final LongSupplier nanoClock;
  private final Duration grace;
  private final int rows;
  private @Nullable Prunable candidates;
  private long nextQueryNanos;

  Pruner(RelayLedger session, Duration grace, int rows, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.nextQueryNanos = nanoClock.getAsLong();
    this.session = session;
    this.grace = grace;
    this.rows = rows;
  }

  void runOnce(RelayPosition relayed) {
    for (int batch = 0; batch < MAX_BATCHES; batch++) {
      Prunable next = candidates == null ? query() : candidates;
      if (next == null || next.written().compareTo(relayed.lsn()) > 0) {
        return;
      }
      session.prune(next.ids(), relayed.row());
      candidates = null;
      if (next.ids().size() == rows) {
        nextQueryNanos = nanoClock.getAsLong();
      }
    }
  }

  /** Whether rows wait for the relay to advance, which takes a heartbeat in an idle database. */
  boolean needsProgress() {
    return candidates != null;
  }

  private @Nullable Prunable query() {
    if (nanoClock.getAsLong() - nextQueryNanos < 0) {
      return null;
    }
    long begunNanos = nanoClock.getAsLong();
    Prunable found = session.prunable(grace, rows);
    // The query is slow while vacuum is blocked, so it may use only a twentieth of the time.
    long tookNanos = nanoClock.getAsLong() - begunNanos;
    long interval = Math.max(LEAST_INTERVAL.toNanos(), grace.toNanos() / QUERIES_PER_GRACE);
    nextQueryNanos = begunNanos + Math.max(interval, 20 * tookNanos);
    candidates = found.ids().isEmpty() ? null : found;
    return candidates;
  }
}
