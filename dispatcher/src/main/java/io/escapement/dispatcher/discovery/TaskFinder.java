package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.KnownTasks.KnownTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.Reclaimed;
import io.escapement.ledger.dispatch.TenantLane;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fills the {@link TaskCache} of one queue's slots. Tasks that are due within the horizon are
 * loaded from the ledger, hints announce new ones, and a sweep finds the rest. With {@link
 * Discovery.Poll} the ledger is asked at an interval instead.
 *
 * <p>It also gets the tasks that {@link Takeover} finds in the slots of others.
 *
 * <p>When idle with all slots it costs three statements for each sweep and two more each half
 * horizon; at most four a second while other processes still run tasks of slots that they have
 * lost. Confined to the driver's thread. After an exception the next turn asks again.
 */
public final class TaskFinder {

  /**
   * Settings, as in {@code DispatcherConfig}.
   *
   * @param claimBatch the most ended leases that one sweep reclaims
   */
  public record Settings(
      Discovery discovery, int knownLimit, Duration horizon, Duration sweep, int claimBatch) {}

  /**
   * What the ledger is asked for.
   *
   * @param limited lanes to leave out, because each has a {@link LaneReader}
   */
  public record Wanted(WorkFilter work, Set<String> excludedKinds, Set<TenantLane> limited) {}

  private static final Logger LOG = LoggerFactory.getLogger(TaskFinder.class);
  private static final List<Integer> ALL_SLOTS =
      IntStream.range(0, SlotReader.SLOTS).boxed().toList();

  /** The sweep's interval at most, while this process has no slots. */
  private static final Duration SWEEP_WITHOUT_SLOTS = Duration.ofSeconds(2);

  private static final long WEIGHTS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Between two loads of which the first was cut short by its limit. */
  private static final long MIN_RELOAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** After a load that found nothing new. */
  private static final long EMPTY_RELOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Between two loads for leases that a slot's former owner still renews. */
  private static final long LEASE_RELOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String queue;
  private final LongSupplier nanoClock;
  private final Settings settings;
  private final boolean polling;
  private final DispatchLedger ledger;
  private final SlotReader reader;
  private final Takeover takeover;
  private final TaskCache cache;

  private Set<Integer> slots = Set.of();

  /** How far ahead the last load reached. */
  private long loadedSpanNanos;

  private long lastLoadNanos;
  private long nextLoadNanos;
  private long nextSweepNanos;
  private long nextWeightsNanos;

  /** Another process's lease has reached its end, and may have been renewed. */
  private boolean leasesUnknown;

  /** A load has searched behind a backlog since the last sweep, which need not do it again. */
  private boolean backlogSearched;

  public TaskFinder(
      String queue, Settings settings, DispatchLedger ledger, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.queue = queue;
    this.settings = settings;
    this.polling = settings.discovery() instanceof Discovery.Poll;
    this.ledger = ledger;
    this.reader = new SlotReader(queue, ledger);
    this.takeover = new Takeover(queue, ledger, nanoClock, settings.claimBatch());
    this.cache = new TaskCache(queue, settings, nanoClock, this::leaseEnded);
    this.nextSweepNanos = nanoClock.getAsLong();
    this.nextWeightsNanos = nextSweepNanos;
    this.nextLoadNanos = nextSweepNanos;
  }

  public int slots() {
    return slots.size();
  }

  public TaskCache cache() {
    return cache;
  }

  /** For a lane that {@link Wanted} leaves out. */
  public LaneReader readerOf(TenantLane lane) {
    return new LaneReader(queue, ledger, this, lane);
  }

  Set<Integer> ownSlots() {
    return slots;
  }

  Takeover takeover() {
    return takeover;
  }

  void setSlots(Set<Integer> owned) {
    boolean more = !slots.containsAll(owned);
    slots = new TreeSet<>(owned);
    LOG.info("queue {}: {} slots", queue, slots.size());
    cache.setSlots(slots);
    takeover.setOwned(slots);
    if (more) {
      reload();
    }
  }

  /** Loads and sweeps in the next turn. */
  public void reload() {
    cache.markIncomplete();
    reader.rewind();
    takeover.reload();
    nextSweepNanos = nanoClock.getAsLong();
    nextLoadNanos = nextSweepNanos;
  }

  /** Asks the ledger if it is time to, and fires due timers; returns how many. */
  public int runOnce(Wanted wanted) {
    if (cache.isClockSuspect()) {
      readClock();
    }
    if (isLoadDue()) {
      load(wanted);
    }
    if (nanoClock.getAsLong() - nextSweepNanos >= 0) {
      sweep(wanted);
    }
    // It may use the room that reads of this process's own slots leave.
    takeover.runOnce(wanted, cache.databaseNanos(), cache.ready(), cache.room(), cache::armIfNew);
    return cache.fireTimers();
  }

  /** This process has claimed a task. */
  public void claimed(LeaseKey attempt) {
    KnownTask task = cache.claimed(attempt);
    if (task != null && !slots.contains(task.slot)) {
      takeover.claimed();
    }
  }

  /** For how long there is nothing to do unless a message arrives. */
  public long idleNanos() {
    long now = nanoClock.getAsLong();
    long idle = Math.min(MAX_WAIT_NANOS, nextSweepNanos - now);
    idle = Math.min(idle, takeover.idleNanos());
    if (polling && !slots.isEmpty() && roomToRead() > 0) {
      idle = Math.min(idle, nextLoadNanos - now);
    }
    return Math.max(0, Math.min(idle, cache.idleNanos()));
  }

  private boolean isLoadDue() {
    long now = nanoClock.getAsLong();
    if (!cache.hasClock()) {
      return true;
    }
    if (slots.isEmpty() || now - nextLoadNanos < 0 || roomToRead() <= 0) {
      return false;
    }
    if (polling) {
      return true;
    }
    // After half of what the last load covered, which may be far less than the horizon.
    boolean runsOut = cache.completeForNanos() <= loadedSpanNanos / 2;
    boolean leasesDue = leasesUnknown && now - lastLoadNanos >= LEASE_RELOAD_NANOS;
    // While many tasks wait to be claimed, loads are rare: only others' later tasks need them.
    boolean wanted =
        cache.ready() <= settings.knownLimit() / 16
            || now - lastLoadNanos >= settings.horizon().toNanos() / 2;
    return (runsOut || leasesDue) && wanted;
  }

  /** Some room is left for hints and for the takeover. */
  private int roomToRead() {
    return cache.room() - settings.knownLimit() / 16;
  }

  private void load(Wanted wanted) {
    long start = nanoClock.getAsLong();
    nextLoadNanos = start + MIN_RELOAD_NANOS;
    lastLoadNanos = start;
    leasesUnknown = false;
    if (start - nextWeightsNanos >= 0) {
      cache.setWeights(ledger.discovery().tenantWeights());
      nextWeightsNanos = start + WEIGHTS_INTERVAL_NANOS;
    }
    if (!cache.hasClock()) {
      readClock();
      cache.startWheel();
    }
    int roomBefore = cache.room();
    Instant now = LedgerClock.instant(cache.databaseNanos());
    switch (settings.discovery()) {
      case Discovery.Poll poll -> {
        read(now, wanted);
        // Reading a backlog may take longer than the interval, and must leave time for claims.
        long took = nanoClock.getAsLong() - start;
        nextLoadNanos = start + Math.max(poll.interval().toNanos(), 3 * took);
      }
      case Discovery.Wheel wheel -> {
        boolean backlog = reader.isTruncated();
        cache.setCompleteUntil(read(now.plus(settings.horizon()), wanted));
        backlogSearched = backlog && reader.isTruncated();
        loadedSpanNanos = cache.completeForNanos();
        if (cache.room() == roomBefore) {
          nextLoadNanos = nanoClock.getAsLong() + EMPTY_RELOAD_NANOS;
        }
      }
    }
  }

  /** Reclaims ended leases, and reads due tasks that have no timer. */
  private void sweep(Wanted wanted) {
    Duration pause = settings.sweep();
    if (slots.isEmpty() && pause.compareTo(SWEEP_WITHOUT_SLOTS) > 0) {
      pause = SWEEP_WITHOUT_SLOTS;
    }
    boolean again = false;
    try {
      Reclaimed reclaimed =
          ledger
              .discovery()
              .reclaim(
                  queue,
                  ALL_SLOTS,
                  settings.claimBatch(),
                  takeover.hasSlots() ? OffsetDateTime.MIN : reader.emptyUntil());
      reclaimed.waiting().stream()
          .filter(entry -> slots.contains(entry.slot()))
          .forEach(cache::arm);
      again = reclaimed.more();
      takeover.sweep(wanted);
      if (slots.isEmpty()) {
        readClock();
      } else if (!polling && !backlogSearched && roomToRead() > 0) {
        again |= reader.lookBack(slots, wanted, settings.sweep());
        read(LedgerClock.instant(cache.databaseNanos()), wanted);
      }
    } finally {
      backlogSearched = false;
      // From its end, so that a slow sweep leaves time for claims.
      nextSweepNanos = nanoClock.getAsLong() + (again ? 0 : pause.toNanos());
    }
  }

  /** Reads the tasks that are due until a time; returns until when none is missing. */
  private long read(Instant until, Wanted wanted) {
    long sent = nanoClock.getAsLong();
    Horizon horizon = reader.read(slots, wanted, until, roomToRead());
    cache.readClock(horizon.readAt(), sent);
    long readNanos = LedgerClock.epochNanos(horizon.readAt());
    long complete = LedgerClock.epochNanos(horizon.completeUntil());
    for (Horizon.Entry entry : horizon.entries()) {
      long wake = LedgerClock.epochNanos(entry.wakeAt());
      // The sweep reclaims ended leases. A timer would fire repeatedly while the row is locked.
      boolean leaseEnded = entry.claimed() && wake <= readNanos;
      if (!leaseEnded && !cache.arm(entry)) {
        complete = Math.min(complete, wake);
        reader.markTruncated();
      }
    }
    return complete;
  }

  private void readClock() {
    long sent = nanoClock.getAsLong();
    cache.readClock(ledger.clock(), sent);
  }

  private void leaseEnded() {
    nextSweepNanos = nanoClock.getAsLong();
    leasesUnknown = true;
  }
}
