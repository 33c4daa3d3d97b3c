package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.TaskFinder.Settings;
import io.escapement.ledger.dispatch.DiscoveryCalls;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.Reclaimed;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reclaims ended leases, and says when a claim is to search for due tasks. While this process does
 * not own all slots, claims search more often: their owners may be dead, busy, or without a
 * handler. Not thread-safe.
 */
final class Sweep {

  private static final long AMONG_EQUALS_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long AMONG_SERVICES_NANOS = Duration.ofMillis(250).toNanos();

  /** The minimum time from a sweep to the next one that an ended lease triggers. */
  private static final long LEASE_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  private final String queue;
  private final WorkFilter work;
  private final Settings settings;
  private final DiscoveryCalls ledger;
  private final LedgerClock clock;
  private final LongSupplier nanoClock;
  private final LookBack leases;
  private long sweptNanos;
  private long nextSweepNanos;
  private long nextSearchNanos;
  private long intervalNanos;
  private Supplier<@Nullable Duration> longestInterval = () -> null;

  Sweep(
      String queue,
      WorkFilter work,
      Settings settings,
      DiscoveryCalls ledger,
      LedgerClock clock,
      LongSupplier nanoClock) {
    this.queue = queue;
    this.work = work;
    this.settings = settings;
    this.ledger = ledger;
    this.clock = clock;
    this.nanoClock = nanoClock;
    this.leases = new LookBack(settings.sweep());
    this.intervalNanos = settings.sweep().toNanos();
    rewind();
  }

  /** Sweeps in the next turn, from the oldest lease on. */
  void rewind() {
    leases.rewind();
    nextSweepNanos = nanoClock.getAsLong();
    nextSearchNanos = nextSweepNanos;
  }

  void searchAtLeastEvery(Supplier<@Nullable Duration> interval) {
    longestInterval = interval;
  }

  void searchNow() {
    nextSearchNanos = nanoClock.getAsLong();
  }

  /** A lease has reached its end, unless it was renewed. */
  void leaseEnded() {
    if (nextSweepNanos - sweptNanos > LEASE_PAUSE_NANOS) {
      nextSweepNanos = sweptNanos + LEASE_PAUSE_NANOS;
    }
  }

  boolean isDue() {
    return nanoClock.getAsLong() - nextSweepNanos >= 0;
  }

  boolean isSearchDue(long nowNanos) {
    return nowNanos - nextSearchNanos >= 0;
  }

  /** A search that was due at {@code checkedNanos} waits for a claim instead. */
  long idleNanos(long checkedNanos) {
    long now = nanoClock.getAsLong();
    return Math.min(
        nextSweepNanos - now, isSearchDue(checkedNanos) ? Long.MAX_VALUE : nextSearchNanos - now);
  }

  /** Returns the tasks that wait again. A search follows. */
  List<Horizon.Entry> reclaim(boolean ownsAll) {
    long start = nanoClock.getAsLong();
    Instant began = clock.at(start);
    boolean more = false;
    try {
      Reclaimed reclaimed =
          ledger.reclaim(queue, TaskFinder.ALL_SLOTS, settings.claimBatch(), leases.from(start));
      more = reclaimed.more();
      if (!more) {
        leases.scanned(began, start, nanoClock.getAsLong() - start);
      }
      intervalNanos = intervalNanos(ownsAll);
      return reclaimed.waiting();
    } finally {
      // Count the interval from the sweep's end, so that a slow sweep leaves time for claims.
      sweptNanos = nanoClock.getAsLong();
      nextSweepNanos = sweptNanos + (more ? 0 : settings.sweep().toNanos());
      nextSearchNanos = sweptNanos;
    }
  }

  private long intervalNanos(boolean ownsAll) {
    if (settings.discovery() instanceof Discovery.Poll poll) {
      return poll.interval().toNanos();
    } else if (ownsAll) {
      return settings.sweep().toNanos();
    }
    return ledger.sharesQueue(queue, work) ? AMONG_SERVICES_NANOS : AMONG_EQUALS_NANOS;
  }

  /**
   * A claim has been answered.
   *
   * @param again when the ledger wants its search continued
   */
  void claimed(boolean searched, @Nullable Duration again) {
    if (searched || again != null) {
      nextSearchNanos =
          nanoClock.getAsLong() + atMost(again, atMost(longestInterval.get(), intervalNanos));
    }
  }

  private static long atMost(@Nullable Duration limit, long nanos) {
    return limit == null ? nanos : Math.min(nanos, limit.toNanos());
  }
}
