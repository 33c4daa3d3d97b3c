package io.escapement.ingest;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.IngestLedger.Work;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Asks the ledger which of ingest's periodic jobs have work, so that the others can sleep. It asks
 * less often when nothing has happened for a minute, and wake-ups would report a request.
 */
final class JobWatch implements Loop.Body {

  /** How long a job without work sleeps, unless it is woken. */
  static final Duration SLEEP = Duration.ofMinutes(1);

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration IDLE_AFTER = Duration.ofMinutes(1);
  private static final Work NONE = new Work(false, false, false, false);
  private static final Work UNKNOWN = new Work(true, true, true, true);

  private final IngestLedger ledger;
  private final EnqueuedRequests enqueued;
  private final Consumer<Work> wake;
  private final BooleanSupplier listening;
  private final LongSupplier nanoClock;
  private final AtomicBoolean pauseFirst = new AtomicBoolean();
  private volatile long activeNanos;

  JobWatch(
      IngestLedger ledger,
      EnqueuedRequests enqueued,
      Consumer<Work> wake,
      BooleanSupplier listening,
      LongSupplier nanoClock) {
    this.listening = listening;
    this.nanoClock = nanoClock;
    this.activeNanos = nanoClock.getAsLong();
    this.ledger = ledger;
    this.enqueued = enqueued;
    this.wake = wake;
  }

  @Override
  public Duration runOnce() {
    if (pauseFirst.getAndSet(false)) {
      return INTERVAL;
    }
    try {
      Work work = ledger.work(enqueued.snapshot());
      if (!work.equals(NONE)) {
        activeNanos = nanoClock.getAsLong();
      }
      wake.accept(work);
    } catch (RuntimeException e) {
      // Keep the snapshot after a timeout, because a full search would take even longer.
      if (!(e instanceof LedgerException failure && failure.blamesSize())) {
        enqueued.doubtSnapshot();
      }
      wake.accept(UNKNOWN);
      throw e;
    }
    return isIdle() && listening.getAsBoolean() ? IDLE_INTERVAL : INTERVAL;
  }

  /**
   * Notes an admission or a wake-up; any thread. Returns whether it ends an idle time. The next
   * turn then only shortens the pause, because a call would compete with the task's claim.
   */
  boolean noteActivity() {
    boolean wasIdle = isIdle();
    activeNanos = nanoClock.getAsLong();
    if (wasIdle) {
      pauseFirst.set(true);
    }
    return wasIdle;
  }

  private boolean isIdle() {
    return nanoClock.getAsLong() - activeNanos >= IDLE_AFTER.toNanos();
  }
}
