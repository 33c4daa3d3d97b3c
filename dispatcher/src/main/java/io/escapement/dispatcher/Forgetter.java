package io.escapement.dispatcher;

import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Forgotten;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Deletes tasks that ended before the replay window. All dispatchers do this, and the ledger lets
 * only one delete at a time.
 *
 * <p>Each request is examined as soon as it is old enough. Requests that were still outstanding
 * then are found by a scan of all old requests. That scan is slowed down while it finds little,
 * because it may have to skip millions of timers.
 */
final class Forgetter {

  private static final int BATCH = 1_000;
  private static final Duration PAUSE = Duration.ofMinutes(1);

  /** The pause while there are tasks to delete. It is short, so that each deletion is small. */
  private static final Duration SHORT_PAUSE = Duration.ofSeconds(1);

  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final int batch;
  private long nextRecentNanos;
  private long nextAllNanos;
  private long lastDeletedNanos;

  Forgetter(DispatchLedger ledger, LongSupplier nanoClock) {
    this(ledger, nanoClock, BATCH);
  }

  Forgetter(DispatchLedger ledger, LongSupplier nanoClock, int batch) {
    this.ledger = ledger;
    this.batch = batch;
    this.nanoClock = nanoClock;
    this.nextRecentNanos = nanoClock.getAsLong();
    this.nextAllNanos = nextRecentNanos;
    this.lastDeletedNanos = nextRecentNanos - PAUSE.toNanos();
  }

  /** Deletes at most two batches; returns how long to wait before the next turn. */
  Duration runOnce() {
    long now = nanoClock.getAsLong();
    if (now - nextRecentNanos >= 0) {
      nextRecentNanos = now + forgetRecent(now).toNanos();
    }
    if (now - nextAllNanos >= 0) {
      nextAllNanos = now + forgetAny().toNanos();
    }
    return Duration.ofNanos(Math.min(nextRecentNanos - now, nextAllNanos - now));
  }

  private Duration forgetRecent(long now) {
    Forgotten forgotten = ledger.forgetRecent(batch);
    if (forgotten.intents() > 0) {
      lastDeletedNanos = now;
    }
    if (!forgotten.atEnd()) {
      return Duration.ZERO;
    }
    return now - lastDeletedNanos < PAUSE.toNanos() ? SHORT_PAUSE : PAUSE;
  }

  private Duration forgetAny() {
    Forgotten forgotten = ledger.forget(batch);
    if (forgotten.atEnd()) {
      return PAUSE;
    }
    return forgotten.intents() >= batch / 10 ? Duration.ZERO : SHORT_PAUSE;
  }
}
