package io.escapement.relay;

import java.util.concurrent.TimeUnit;

/**
 * When the next Kafka transaction may begin. It costs the broker far more than its events do: a
 * request for each partition that joins, three records in the transaction log, and a marker in each
 * partition, which wakes all its consumers. Dispatch hints don't wait for it. Not thread-safe.
 */
final class CommitPace {

  /** From the first event on. Lets the outcome of a quick task join its receipt. */
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /**
   * The broker needs a moment for the last transaction's markers, and delays one that begins before
   * by 20 ms (its {@code add.partitions.to.txn.retry.backoff.ms}).
   */
  private static final long MARKERS_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  /** Transactions take about a third of the time at most, so a busy broker gets fewer. */
  private static final int BUSY_DIVISOR = 3;

  private static final long MAX_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int AVERAGED = 4;

  private long durationNanos;
  private long earliestNanos;

  CommitPace(long nowNanos) {
    this.earliestNanos = nowNanos;
  }

  void committed(long startNanos, long endNanos) {
    long took = endNanos - startNanos;
    durationNanos += (Math.min(took, MAX_INTERVAL_NANOS) - durationNanos) / AVERAGED;
    long interval = Math.min(MAX_INTERVAL_NANOS, BUSY_DIVISOR * durationNanos);
    earliestNanos = startNanos + Math.max(interval, took + MARKERS_NANOS);
  }

  /** How long to wait, if the oldest event that is not sent has arrived at the given time. */
  long pauseNanos(long oldestNanos, long nowNanos) {
    return Math.max(0, Math.max(oldestNanos + LINGER_NANOS - nowNanos, earliestNanos - nowNanos));
  }
}
