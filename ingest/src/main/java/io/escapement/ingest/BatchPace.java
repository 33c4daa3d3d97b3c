package io.escapement.ingest;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;

/**
 * Decides when the next batch may begin. Most of the cost of a small batch does not depend on its
 * size, and requests that are decided together are also claimed and sent together. So small batches
 * are spaced out in proportion to their duration. At low rates, no record waits.
 *
 * <p>Timed calls run on the ledger's thread, everything else on the consumer's.
 */
final class BatchPace {

  /** Small batches keep the ledger's connection busy for about this part of the time at most. */
  private static final int BUSY_PERCENT = 67;

  private static final long MAX_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();
  private static final int AVERAGED = 8;

  private final int batchRecords;
  private final LongSupplier nanoClock;
  private volatile long decisionNanos;
  private long lastNanos;
  private boolean lastWasLarge;

  BatchPace(int batchRecords, LongSupplier nanoClock) {
    this.batchRecords = batchRecords;
    this.nanoClock = nanoClock;
    this.lastNanos = nanoClock.getAsLong();
  }

  /** Notes that a batch is submitted now; the result also notes how long its decision takes. */
  <T> Callable<T> submitted(int records, Callable<T> decision) {
    lastNanos = nanoClock.getAsLong();
    lastWasLarge = 2 * records >= batchRecords;
    return () -> {
      long start = nanoClock.getAsLong();
      T result = decision.call();
      long took = Math.min(MAX_INTERVAL_NANOS, nanoClock.getAsLong() - start);
      long average = decisionNanos;
      decisionNanos = average + (took - average) / AVERAGED;
      return result;
    };
  }

  /** The least time between the beginnings of two small batches. */
  long intervalNanos() {
    return Math.min(MAX_INTERVAL_NANOS, decisionNanos * 100 / BUSY_PERCENT);
  }

  /** How long to wait for more records; 0 after a batch that was at least half full. */
  long pauseNanos() {
    return lastWasLarge ? 0 : Math.max(0, lastNanos + intervalNanos() - nanoClock.getAsLong());
  }
}
