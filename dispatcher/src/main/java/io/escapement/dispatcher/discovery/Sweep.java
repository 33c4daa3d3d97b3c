package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.TaskFinder.Settings;
import io.escapement.ledger.dispatch.DiscoveryCalls;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LaneCursor;
import io.escapement.ledger.dispatch.LaneSearch;
import io.escapement.ledger.dispatch.Reclaimed;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Reclaims ended leases, and searches all slots for lanes with due tasks. While this process does
 * not own all slots, it searches more often: their owners may be dead, busy, or without a handler.
 * Not thread-safe.
 */
final class Sweep {

  private static final long AMONG_EQUALS_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long AMONG_SERVICES_NANOS = Duration.ofMillis(250).toNanos();

  /** The minimum time from a sweep to the next one that an ended lease triggers. */
  private static final long LEASE_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

  /** A pause is at least this many times as long as the search before it. */
  private static final int PAUSE_PER_SEARCH = 3;

  /**
   * While a search continues in steps, a pause is at most this many times as long as the last step.
   */
  private static final int PAUSE_PER_STEP = 40;

  private final String queue;
  private final WorkFilter work;
  private final Settings settings;
  private final DiscoveryCalls ledger;
  private final LedgerClock clock;
  private final LongSupplier nanoClock;
  private final LookBack leases;
  private final LookBack tasks;
  private long sweptNanos;
  private long nextSweepNanos;
  private long nextSearchNanos;
  private long intervalNanos;
  private String after = "";
  private String epoch = "";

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
    this.tasks = new LookBack(settings.sweep());
    this.intervalNanos = settings.sweep().toNanos();
    rewind();
  }

  /** Sweeps in the next turn, from the oldest task on. */
  void rewind() {
    leases.rewind();
    tasks.rewind();
    after = "";
    nextSweepNanos = nanoClock.getAsLong();
    nextSearchNanos = nextSweepNanos;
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

  long idleNanos() {
    long now = nanoClock.getAsLong();
    return Math.min(nextSweepNanos - now, nextSearchNanos - now);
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
        leases.scanned(began, began, start, nanoClock.getAsLong() - start);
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

  /** Returns nothing unless it is time to search. */
  List<LaneCursor> search() {
    long start = nanoClock.getAsLong();
    if (start - nextSearchNanos < 0) {
      return List.of();
    }
    nextSearchNanos = start + intervalNanos;
    Instant began = clock.at(start);
    LaneSearch found = ledger.dueLanes(queue, work, tasks.from(start), after);
    long end = nanoClock.getAsLong();
    long took = end - start;
    clock.read(found.readAt(), start, end);
    Instant oldest =
        found.lanes().stream().map(LaneCursor::since).min(Instant::compareTo).orElse(began);
    tasks.scanned(began, oldest, start, took);
    after = found.nextAfter();
    long pause = after.isEmpty() ? intervalNanos : Math.min(intervalNanos, PAUSE_PER_STEP * took);
    nextSearchNanos = end + Math.max(pause, PAUSE_PER_SEARCH * took);
    if (!epoch.isEmpty() && !epoch.equals(found.epoch())) {
      rewind();
    }
    epoch = found.epoch();
    return found.lanes();
  }
}
