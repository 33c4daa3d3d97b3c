package io.escapement.ledger.operations;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Detects a counter that should grow but does not. It sees the counter only when it is called, so
 * call it several times within the limit. Thread-safe.
 */
public final class ProgressWatch {

  private final Duration limit;
  private final LongSupplier nanoClock;
  private boolean expecting;
  private long lastCount;
  private long sinceNanos;

  public ProgressWatch(Duration limit, LongSupplier nanoClock) {
    this.limit = limit;
    this.nanoClock = nanoClock;
  }

  /** Whether progress was expected and the count was the same in all calls during the limit. */
  public synchronized boolean isStalled(boolean expected, long count) {
    long now = nanoClock.getAsLong();
    if (!expected || !expecting || count != lastCount) {
      sinceNanos = now;
    }
    expecting = expected;
    lastCount = count;
    return now - sinceNanos >= limit.toNanos();
  }
}
