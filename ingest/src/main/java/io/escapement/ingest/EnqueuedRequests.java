package io.escapement.ingest;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.admission.CatchUpCalls.PromotedTasks;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.IngestLedger.Enqueued;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets the ledger decide the requests that applications have enqueued in their own transactions. It
 * runs after a wake-up, or when {@link JobWatch} has seen a request. Then it polls at short
 * intervals for a while, because commits that follow closely send no wake-up.
 *
 * <p>It also advances keys in the cases that a dispatcher does not handle at once: replacements,
 * cancellations, and tasks that were ended by a dispatcher older than 0.3.0.
 */
final class EnqueuedRequests implements Loop.Body {

  /** While there were requests lately. */
  private static final Duration SHORT_PAUSE = Duration.ofMillis(25);

  private static final Duration LATELY = Duration.ofMinutes(1);

  /** Replaces {@link #LATELY} for requests while wake-ups arrive. */
  private static final Duration LATELY_WITH_WAKE_UPS = Duration.ofSeconds(1);

  /**
   * After a turn with this many requests, wake-ups wait for the next poll, so that batches fill.
   */
  private static final int BUSY_REQUESTS = 4;

  /**
   * The interval for requests that wait for room, and for keys while none has advanced recently.
   */
  private static final Duration RETRY = Duration.ofMillis(200);

  /** A failover makes the snapshot void, and a pool or proxy can hide it from this process. */
  private static final Duration SNAPSHOT_AGE = Duration.ofSeconds(20);

  private static final int KEYS_BATCH = 1_000;

  private final IngestLedger ledger;
  private final LongSupplier nanoClock;
  private final int batch;
  private final BooleanSupplier listening;
  private final AtomicBoolean pauseFirst = new AtomicBoolean();
  private final AtomicBoolean doubted = new AtomicBoolean();

  /** The database snapshot of the last call. The next call reads only later commits. */
  private volatile @Nullable String snapshot;

  /** Smaller than {@link #batch} after calls that took too long. */
  private int limit;

  private long fullSearchNanos;
  private long roomNanos;
  private volatile long lastSeenNanos;
  private volatile boolean polling;
  private volatile boolean busy;
  private long keysNanos;
  private long lastPromotedNanos;

  EnqueuedRequests(
      IngestLedger ledger, int batch, BooleanSupplier listening, LongSupplier nanoClock) {
    this.listening = listening;
    this.nanoClock = nanoClock;
    this.fullSearchNanos = nanoClock.getAsLong();
    this.roomNanos = nanoClock.getAsLong();
    this.lastSeenNanos = nanoClock.getAsLong() - LATELY.toNanos();
    this.keysNanos = nanoClock.getAsLong();
    this.lastPromotedNanos = lastSeenNanos;
    this.ledger = ledger;
    this.batch = batch;
    this.limit = batch;
  }

  @Override
  public Duration runOnce() {
    if (pauseFirst.getAndSet(false)) {
      polling = true;
      return SHORT_PAUSE;
    }
    long now = nanoClock.getAsLong();
    boolean moreRequests = decide(now);
    if (advanceKeys(now) || moreRequests) {
      return Duration.ZERO;
    }
    // First, so that a wake-up is either seen below or runs the loop.
    polling = false;
    Duration lately = listening.getAsBoolean() ? LATELY_WITH_WAKE_UPS : LATELY;
    if (now - lastSeenNanos < lately.toNanos() || isLately(lastPromotedNanos, now)) {
      polling = true;
      return SHORT_PAUSE;
    }
    return SNAPSHOT_AGE.minusNanos(now - fullSearchNanos);
  }

  /**
   * Notes a wake-up; any thread.
   *
   * @param due whether it has also gone to the dispatchers of the requests. They admit and claim in
   *     one transaction, which is faster, so they get a head start
   * @return whether the loop must run now
   */
  boolean woken(boolean due) {
    lastSeenNanos = nanoClock.getAsLong();
    if (polling) {
      return !due && !busy;
    }
    pauseFirst.set(due);
    return true;
  }

  /** From any thread. */
  @Nullable String snapshot() {
    return snapshot;
  }

  /** The server may have failed over, so the next turn reads all requests; any thread. */
  void doubtSnapshot() {
    doubted.set(true);
  }

  private static boolean isLately(long thenNanos, long now) {
    return now - thenNanos < LATELY.toNanos();
  }

  /** Returns whether there may be more. */
  private boolean decide(long now) {
    boolean full = doubted.getAndSet(false) || now - fullSearchNanos >= SNAPSHOT_AGE.toNanos();
    try {
      Enqueued found = ledger.decideEnqueued(full ? null : snapshot, false, limit);
      snapshot = found.snapshot();
      busy = found.seen() >= BUSY_REQUESTS;
      if (found.seen() > 0) {
        lastSeenNanos = now;
        keysNanos = now; // a new request may be the first of its key
      }
      boolean more = decideWaiting(now) || found.more();
      limit = Math.min(batch, 2 * limit);
      return more;
    } catch (LedgerException e) {
      if (e.blamesSize()) {
        // Keep the snapshot, because a full search would take even longer.
        limit = Math.max(1, limit / 2);
      } else {
        snapshot = null;
      }
      throw e;
    } finally {
      if (full) {
        fullSearchNanos = nanoClock.getAsLong();
      }
    }
  }

  private boolean decideWaiting(long now) {
    if (now - roomNanos < 0) {
      return false;
    }
    boolean more = ledger.decideEnqueued(null, true, limit).more();
    roomNanos = more ? now : now + RETRY.toNanos();
    return more;
  }

  /** Runs in every turn while keys have advanced recently, and otherwise every {@link #RETRY}. */
  private boolean advanceKeys(long now) {
    if (now - keysNanos < 0 && !isLately(lastPromotedNanos, now)) {
      return false;
    }
    PromotedTasks promoted = ledger.catchUp().advanceKeys(KEYS_BATCH);
    if (promoted.tasks() > 0) {
      lastPromotedNanos = now;
    }
    if (!promoted.more()) {
      keysNanos = now + RETRY.toNanos();
    }
    return promoted.more();
  }
}
