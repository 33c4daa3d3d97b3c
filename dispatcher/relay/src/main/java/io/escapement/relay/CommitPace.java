package io.escapement.relay;

import java.util.concurrent.TimeUnit;

/**
 * Decides when the next Kafka transaction may begin. A transaction costs the broker far more than
 * its events do: a request for each partition that joins, three records in the transaction log, and
 * a marker in each partition, which wakes all its consumers. Dispatch hints don't wait for it.
 */
final class CommitPace {

  /** At most 40 batches a second; only a very large one takes several transactions. */
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /**
   * The broker needs a moment to write the last transaction's markers. It delays a transaction that
   * begins earlier by 20 ms (its {@code add.partitions.to.txn.retry.backoff.ms}).
   */
  private static final long MARKERS_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

  private CommitPace() {}

  /** How long to wait after a transaction that took this long. */
  static long pauseNanos(long tookNanos) {
    return Math.max(INTERVAL_NANOS - tookNanos, MARKERS_NANOS);
  }
}
