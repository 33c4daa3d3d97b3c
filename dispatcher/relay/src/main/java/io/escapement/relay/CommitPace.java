package io.escapement.relay;

import java.util.concurrent.TimeUnit;

/**
 * When the next Kafka transaction may begin. It costs the broker far more than its events do: a
 * request for each partition that joins, three records in the transaction log, and a marker in each
 * partition, which wakes all its consumers. Dispatch hints don't wait for it. Not thread-safe.
 */
final class CommitPace {

  /**
   * Lets the outcome of a quick task join its receipt. The broker also needs a moment for the last
   * transaction's markers, and delays one that begins before by 20 ms (its {@code
   * add.partitions.to.txn.retry.backoff.ms}).
   */
  private static final long LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** A client that waits for each receipt causes this many: an admission and a completion. */
  private static final int UNPACED_TRANSACTIONS = 2;

  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private long beganNanos;
  private long intervalNanos;
  private boolean behind;

  /** A Kafka transaction has taken this many database transactions. */
  void committed(int transactions, long startNanos, long endNanos) {
    beganNanos = startNanos;
    intervalNanos =
        Math.clamp(STEP_NANOS * (transactions - UNPACED_TRANSACTIONS), 0, MAX_INTERVAL_NANOS);
    behind = endNanos - startNanos > MAX_INTERVAL_NANOS;
  }

  /** How long to wait, now that there is something to send. */
  long pauseNanos(long nowNanos) {
    long linger = behind ? LINGER_NANOS / 5 : LINGER_NANOS;
    return intervalNanos == 0 ? linger : Math.max(linger, beganNanos + intervalNanos - nowNanos);
  }
}
