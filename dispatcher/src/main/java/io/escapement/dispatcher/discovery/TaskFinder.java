package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.KnownTasks.KnownTask;
import io.escapement.dispatcher.discovery.KnownTasks.Phase;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.Reclaimed;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows which tasks of one queue's slots are due. Tasks that are due within the horizon are loaded
 * from the ledger and get a timer, hints announce new ones, and a sweep finds the rest. With {@link
 * Discovery.Poll} the ledger is asked at an interval instead.
 *
 * <p>It also gets the tasks that {@link Takeover} finds in the slots of others.
 *
 * <p>This is a cache of the ledger: a task that is forgotten starts late, and nothing else happens.
 * When idle with all slots it costs three statements for each sweep and two more each half horizon;
 * at most four a second while other processes still run tasks of slots that they have lost.
 * Confined to the driver's thread. After an exception the next turn asks again.
 */
public final class TaskFinder {

  /**
   * Settings, as in {@code DispatcherConfig}.
   *
   * @param claimBatch the most ended leases that one sweep reclaims
   */
  public record Settings(
      Discovery discovery, int knownLimit, Duration horizon, Duration sweep, int claimBatch) {}

  /** What the ledger is asked for. */
  public record Wanted(WorkFilter work, Set<String> excludedKinds) {}

  private static final Logger LOG = LoggerFactory.getLogger(TaskFinder.class);
  private static final List<Integer> ALL_SLOTS =
      IntStream.range(0, SlotReader.SLOTS).boxed().toList();
  private static final int MAX_TIMERS_PER_TURN = 10_000;

  /** The sweep's interval at most, while this process has no slots. */
  private static final Duration SWEEP_WITHOUT_SLOTS = Duration.ofSeconds(2);

  private static final long UNKNOWN = Long.MIN_VALUE;
  private static final long WEIGHTS_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long MAX_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** Between two loads of which the first was cut short by its limit. */
  private static final long MIN_RELOAD_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** After a load that found nothing new. */
  private static final long EMPTY_RELOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Between two loads for leases that a slot's former owner still renews. */
  private static final long LEASE_RELOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A task that is due within this time counts as due, because this clock is behind. */
  private static final long DUE_TOLERANCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** If the database's clock goes back by more, it is another server's. */
  private static final long CLOCK_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String queue;
  private final LongSupplier nanoClock;
  private final Settings settings;
  private final boolean polling;
  private final DispatchLedger ledger;
  private final SlotReader reader;
  private final Takeover takeover;
  private final LedgerClock clock = new LedgerClock();
  private final Map<String, Integer> weights = new HashMap<>();
  private final ReadySet ready = new ReadySet(weights);

  private Set<Integer> slots = Set.of();

  /** Replaced when the wheel must start at another time. */
  private KnownTasks known;

  private long wheelNanos;

  /** All tasks of the slots that are due before this time are known. */
  private long completeUntilNanos = UNKNOWN;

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

  private boolean clockSuspect;

  public TaskFinder(String queue, Settings settings, DispatchLedger ledger) {
    this(queue, settings, ledger, System::nanoTime);
  }

  /** The same with another monotonic clock. */
  public TaskFinder(
      String queue, Settings settings, DispatchLedger ledger, LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.queue = queue;
    this.settings = settings;
    this.polling = settings.discovery() instanceof Discovery.Poll;
    this.ledger = ledger;
    this.reader = new SlotReader(queue, ledger);
    this.takeover = new Takeover(queue, ledger, nanoClock, settings.claimBatch());
    this.known = new KnownTasks(settings.knownLimit(), 0);
    this.nextSweepNanos = nanoClock.getAsLong();
    this.nextWeightsNanos = nextSweepNanos;
    this.nextLoadNanos = nextSweepNanos;
  }

  public int slots() {
    return slots.size();
  }

  public int ready() {
    return ready.size();
  }

  public int timers() {
    return known.timers();
  }

  /** How far behind the database's clock this process may be. */
  public long clockErrorNanos() {
    return clock.errorNanos();
  }

  /** The tenants' weights, as a live view. */
  public Map<String, Integer> weights() {
    return weights;
  }

  void setSlots(Set<Integer> owned) {
    boolean more = !slots.containsAll(owned);
    slots = new TreeSet<>(owned);
    LOG.info("queue {}: {} slots", queue, slots.size());
    known.keepOnly(slots);
    takeover.setOwned(slots);
    if (more) {
      reload();
    }
  }

  void hint(List<Hint> hints) {
    for (Hint hint : hints) {
      armWithinHorizon(hint.task(), hint.tenant(), hint.slot(), hint.dueNanos());
    }
  }

  /** Due tasks may be unknown; the next load finds them. */
  public void markIncomplete() {
    completeUntilNanos = UNKNOWN;
  }

  /** Loads and sweeps in the next turn. */
  public void reload() {
    markIncomplete();
    reader.rewind();
    takeover.reload();
    nextSweepNanos = nanoClock.getAsLong();
    nextLoadNanos = nextSweepNanos;
  }

  /** Asks the ledger if it is time to, and fires due timers; returns how many. */
  public int runOnce(Wanted wanted) {
    if (clockSuspect) {
      resetClock();
    }
    if (isLoadDue()) {
      load(wanted);
    }
    if (nanoClock.getAsLong() - nextSweepNanos >= 0) {
      sweep(wanted);
    }
    // It may use the room that reads of this process's own slots leave.
    takeover.runOnce(
        wanted,
        databaseNanos(),
        ready.size(),
        known.room(),
        entry -> known.get(entry.task()) == null && arm(entry));
    wheelNanos = Math.max(wheelNanos, databaseNanos());
    return known.advance(
        wheelNanos, MAX_TIMERS_PER_TURN, (task, dueNanos, timer) -> fire(task, dueNanos));
  }

  /** Takes the next due task; null if there is none. */
  public @Nullable KnownTask next() {
    return next(ready);
  }

  /** Takes the next task of a set that was filled by {@link #hold}; null if there is none. */
  public @Nullable KnownTask next(ReadySet held) {
    for (Long id = held.poll(); id != null; id = held.poll()) {
      KnownTask task = known.get(id);
      // It may be forgotten, or twice in the set because its slot was lost and regained.
      if (task != null && task.phase == Phase.READY) {
        task.phase = Phase.IN_FLIGHT;
        return task;
      }
    }
    return null;
  }

  /** Moves a task that was taken, and can't start yet, into another set. */
  public void hold(KnownTask task, ReadySet held) {
    task.phase = Phase.READY;
    held.add(task.id, task.tenant, task.wakeNanos);
  }

  /** This process has claimed a task. */
  public void claimed(LeaseKey attempt) {
    KnownTask task = known.get(attempt.task());
    if (task != null) {
      known.claimed(task, attempt.attempt());
      if (!slots.contains(task.slot)) {
        takeover.claimed();
      }
    }
  }

  /** The ledger refused a claim because the task is due later. */
  public void notDue(long id, Instant dueAt) {
    KnownTask task = known.get(id);
    if (task != null) {
      known.forget(id);
      clockSuspect = true;
      armWithinHorizon(id, task.tenant, task.slot, LedgerClock.epochNanos(dueAt));
    }
  }

  /**
   * The ledger has no such task. Its hint may have been faster than the end of its transaction, so
   * it is due again in a moment.
   */
  public void notVisible(long id) {
    KnownTask task = known.get(id);
    if (task != null) {
      known.retry(task, databaseNanos());
    }
  }

  public void forget(long id) {
    known.forget(id);
  }

  /** An attempt is no longer in flight; its task is due again at that time, or never. */
  void settled(ClaimedTask attempt, @Nullable Instant dueAgain) {
    KnownTask task = known.get(attempt.task());
    if (task != null && task.attempt != attempt.attempt()) {
      return;
    }
    known.forget(attempt.task());
    if (dueAgain != null) {
      armWithinHorizon(
          attempt.task(), attempt.tenant(), attempt.slot(), LedgerClock.epochNanos(dueAgain));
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
    long nextWake = known.nextWakeNanos();
    if (nextWake != Long.MAX_VALUE) {
      idle = Math.min(idle, nextWake - clock.nanosAt(now));
    }
    return Math.max(0, idle);
  }

  private boolean isLoadDue() {
    long now = nanoClock.getAsLong();
    if (!clock.isSet()) {
      return true;
    }
    if (slots.isEmpty() || now - nextLoadNanos < 0 || roomToRead() <= 0) {
      return false;
    }
    if (polling) {
      return true;
    }
    // After half of what the last load covered, which may be far less than the horizon.
    boolean runsOut =
        completeUntilNanos == UNKNOWN
            || completeUntilNanos - clock.nanosAt(now) <= loadedSpanNanos / 2;
    boolean leasesDue = leasesUnknown && now - lastLoadNanos >= LEASE_RELOAD_NANOS;
    // While many tasks wait to be claimed, loads are rare: only others' later tasks need them.
    boolean wanted =
        ready.size() <= settings.knownLimit() / 16
            || now - lastLoadNanos >= settings.horizon().toNanos() / 2;
    return (runsOut || leasesDue) && wanted;
  }

  /** Some room is left for hints and for the takeover. */
  private int roomToRead() {
    return known.room() - settings.knownLimit() / 16;
  }

  private void load(Wanted wanted) {
    long start = nanoClock.getAsLong();
    nextLoadNanos = start + MIN_RELOAD_NANOS;
    lastLoadNanos = start;
    leasesUnknown = false;
    if (start - nextWeightsNanos >= 0) {
      Map<String, Integer> current = ledger.discovery().tenantWeights();
      weights.clear();
      weights.putAll(current);
      nextWeightsNanos = start + WEIGHTS_INTERVAL_NANOS;
    }
    if (!clock.isSet()) {
      resetClock();
      startWheel();
    }
    int before = known.size();
    Instant now = LedgerClock.instant(databaseNanos());
    switch (settings.discovery()) {
      case Discovery.Poll poll -> {
        read(now, wanted);
        // Reading a backlog may take longer than the interval, and must leave time for claims.
        long took = nanoClock.getAsLong() - start;
        nextLoadNanos = start + Math.max(poll.interval().toNanos(), 3 * took);
      }
      case Discovery.Wheel wheel -> {
        boolean backlog = reader.isTruncated();
        completeUntilNanos = read(now.plus(settings.horizon()), wanted);
        backlogSearched = backlog && reader.isTruncated();
        loadedSpanNanos = Math.max(0, completeUntilNanos - databaseNanos());
        if (known.size() == before) {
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
      reclaimed.waiting().stream().filter(entry -> slots.contains(entry.slot())).forEach(this::arm);
      again = reclaimed.more();
      takeover.sweep(wanted);
      if (slots.isEmpty()) {
        readClock();
      } else if (!polling && !backlogSearched && roomToRead() > 0) {
        again |= reader.lookBack(slots, wanted, settings.sweep());
        read(LedgerClock.instant(databaseNanos()), wanted);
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
    readClock(horizon.readAt(), sent);
    long readNanos = LedgerClock.epochNanos(horizon.readAt());
    long complete = LedgerClock.epochNanos(horizon.completeUntil());
    for (Horizon.Entry entry : horizon.entries()) {
      long wake = LedgerClock.epochNanos(entry.wakeAt());
      // The sweep reclaims ended leases. A timer would fire repeatedly while the row is locked.
      boolean leaseEnded = entry.claimed() && wake <= readNanos;
      if (!leaseEnded && !arm(entry)) {
        complete = Math.min(complete, wake);
        reader.markTruncated();
      }
    }
    return complete;
  }

  /** The database's clock, as far as it is known. */
  private long databaseNanos() {
    return clock.nanosAt(nanoClock.getAsLong());
  }

  private void readClock() {
    long sent = nanoClock.getAsLong();
    readClock(ledger.clock(), sent);
  }

  private void readClock(Instant readAt, long sentNanos) {
    clock.read(readAt, sentNanos, nanoClock.getAsLong());
    restartWheelIfClockWentBack();
  }

  /** Replaces all readings of the database's clock by a new one. */
  private void resetClock() {
    long sent = nanoClock.getAsLong();
    Instant now = ledger.clock();
    clock.reset();
    clock.read(now, sent, nanoClock.getAsLong());
    clockSuspect = false;
    restartWheelIfClockWentBack();
  }

  private void restartWheelIfClockWentBack() {
    if (databaseNanos() < wheelNanos - CLOCK_STEP_NANOS) {
      LOG.warn("queue {}: the database's clock went back; loading all tasks again", queue);
      startWheel();
      ready.clear();
      markIncomplete();
    }
  }

  /** A wheel can't go back, so all timers are dropped with the old one. */
  private void startWheel() {
    wheelNanos = databaseNanos();
    known = known.onlyInFlight(wheelNanos);
  }

  private void fire(long id, long dueNanos) {
    KnownTask task = known.get(id);
    if (task == null) {
      return;
    }
    if (task.phase == Phase.LEASE_TIMER) {
      known.forget(id);
      nextSweepNanos = nanoClock.getAsLong();
      leasesUnknown = true;
    } else {
      known.ready(task);
      ready.add(id, task.tenant, dueNanos);
    }
  }

  /**
   * Sets a timer, unless the task is due after the horizon: then a later load finds it. A task of
   * another's slot is left to its owner.
   */
  private void armWithinHorizon(long task, String tenant, int slot, long wakeNanos) {
    if (!polling
        && slots.contains(slot)
        && wakeNanos <= wheelNanos + settings.horizon().toNanos()) {
      arm(task, tenant, slot, wakeNanos, false);
    }
  }

  private boolean arm(Horizon.Entry entry) {
    return arm(
        entry.task(),
        entry.tenant(),
        entry.slot(),
        LedgerClock.epochNanos(entry.wakeAt()),
        entry.claimed());
  }

  /** Returns false if there is no room. */
  private boolean arm(long task, String tenant, int slot, long wakeNanos, boolean lease) {
    if (!clock.isSet()) {
      return true;
    }
    boolean later = wakeNanos > databaseNanos() + DUE_TOLERANCE_NANOS;
    boolean armed = known.arm(task, tenant, slot, wakeNanos, lease, later);
    if (!armed) {
      completeUntilNanos = Math.min(completeUntilNanos, wakeNanos);
    }
    return armed;
  }
}
