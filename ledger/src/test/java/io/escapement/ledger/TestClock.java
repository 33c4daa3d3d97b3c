package io.escapement.ledger;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Replaces {@link System#nanoTime} in a loop. The database's clock is not affected. Thread-safe.
 */
public final class TestClock implements LongSupplier {

  private final LongSupplier base;
  private final AtomicLong advancedNanos = new AtomicLong();

  private TestClock(LongSupplier base) {
    this.base = base;
  }

  /** Moves only by {@link #advance}. */
  public static TestClock manual() {
    return new TestClock(Duration.ofDays(1)::toNanos);
  }

  /** Also moves with real time, for a test that needs periodic work but skips a long wait. */
  public static TestClock running() {
    return new TestClock(System::nanoTime);
  }

  public void advance(Duration time) {
    advancedNanos.addAndGet(time.toNanos());
  }

  @Override
  public long getAsLong() {
    return base.getAsLong() + advancedNanos.get();
  }
}
