package io.escapement.dispatcher.discovery;

import io.escapement.dispatcher.discovery.KnownTasks.KnownTask;
import io.escapement.dispatcher.discovery.KnownTasks.Phase;
import io.escapement.dispatcher.discovery.TaskFinder.Settings;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LeaseKey;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a timer for each known task of one queue, by the database's clock, and hands out the tasks
 * that are due. {@link TaskFinder} fills it.
 *
 * <p>A task that is forgotten starts late, and nothing else happens. Makes no calls to the ledger.
 * Confined to the driver's thread.
 */
public final class TaskCache {

  private static final Logger LOG = LoggerFactory.getLogger(TaskCache.class);
  private static final int MAX_TIMERS_PER_TURN = 10_000;
  private static final long UNKNOWN = Long.MIN_VALUE;

  /** A task that is due within this time counts as due, because this clock is behind. */
  private static final long DUE_TOLERANCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** If the database's clock goes back by more, it is another server's. */
  private static final long CLOCK_STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String queue;
  private final Settings settings;
  private final LongSupplier nanoClock;
  private final Runnable onLeaseEnd;
  private final LedgerClock clock = new LedgerClock();
  private final Map<String, Integer> weights = new HashMap<>();
  private final ReadySet ready = new ReadySet(weights);
  private final EndedTasks ended = new EndedTasks();

  private Set<Integer> slots = Set.of();

  /** Replaced when the wheel must start at another time. */
  private KnownTasks known;

  private long wheelNanos;

  /** All tasks of the slots that are due before this time are known. */
  private long completeUntilNanos = UNKNOWN;

  private boolean clockSuspect;

  /** {@code onLeaseEnd} runs when another process's lease has reached its end. */
  TaskCache(String queue, Settings settings, LongSupplier nanoClock, Runnable onLeaseEnd) {
    this.queue = queue;
    this.settings = settings;
    this.nanoClock = nanoClock;
    this.onLeaseEnd = onLeaseEnd;
    this.known = new KnownTasks(settings.knownLimit(), 0);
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

  void setWeights(Map<String, Integer> current) {
    weights.clear();
    weights.putAll(current);
  }

  int room() {
    return known.room();
  }

  void setSlots(Set<Integer> owned) {
    slots = owned;
    known.keepOnly(owned);
  }

  void hint(List<Hint> hints) {
    for (Hint hint : hints) {
      if (!ended.consume(hint)) {
        armWithinHorizon(hint.task(), hint.tenant(), hint.slot(), hint.dueNanos());
      }
    }
  }

  /**
   * Sets timers for the next tasks of keys. One of another's slot is taken only if it is due and
   * nothing else is: then a busy key need not wait for a hint at each step.
   */
  void promoted(List<Horizon.Entry> tasks) {
    if (!clock.isSet()) {
      return;
    }
    long soon = databaseNanos() + DUE_TOLERANCE_NANOS;
    boolean idle = ready.size() == 0;
    for (Horizon.Entry task : tasks) {
      if (LedgerClock.epochNanos(task.wakeAt()) <= soon && (idle || slots.contains(task.slot()))) {
        armIfNew(task);
      }
    }
  }

  /** Due tasks may be unknown; the next load finds them. */
  public void markIncomplete() {
    completeUntilNanos = UNKNOWN;
  }

  void setCompleteUntil(long epochNanos) {
    completeUntilNanos = epochNanos;
  }

  /** For how long from now all due tasks are known. */
  long completeForNanos() {
    return completeUntilNanos == UNKNOWN ? 0 : Math.max(0, completeUntilNanos - databaseNanos());
  }

  /** Fires due timers; returns how many. */
  int fireTimers() {
    wheelNanos = Math.max(wheelNanos, databaseNanos());
    return known.advance(
        wheelNanos, MAX_TIMERS_PER_TURN, (task, dueNanos, timer) -> fire(task, dueNanos));
  }

  /** No timer fires within this time. */
  long idleNanos() {
    long nextWake = known.nextWakeNanos();
    return nextWake == Long.MAX_VALUE ? Long.MAX_VALUE : nextWake - databaseNanos();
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

  /** Returns a task to the set that it was taken from, in front of the others. */
  public void putBack(KnownTask task, ReadySet held) {
    task.phase = Phase.READY;
    held.putBack(task.id);
  }

  /** Takes a due task that was not known; null if it was, or if there is no room. */
  public @Nullable KnownTask takeIfNew(Horizon.Entry entry) {
    return armIfNew(entry) ? claimed(new LeaseKey(entry.task(), 0)) : null;
  }

  public @Nullable KnownTask get(long id) {
    return known.get(id);
  }

  /** Returns the task; null if it is not known. */
  @Nullable KnownTask claimed(LeaseKey attempt) {
    KnownTask task = known.get(attempt.task());
    if (task != null) {
      known.claimed(task, attempt.attempt());
    }
    return task;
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
    } else if (attempt.attempt() == 1) {
      ended.add(attempt.task(), LedgerClock.epochNanos(attempt.dueAt()));
    }
  }

  boolean hasClock() {
    return clock.isSet();
  }

  /** Whether a timer has fired too early, so that the clock must be read again. */
  boolean isClockSuspect() {
    return clockSuspect;
  }

  /** The database's clock, as far as it is known. */
  long databaseNanos() {
    return clock.nanosAt(nanoClock.getAsLong());
  }

  /** Adds a reading. It replaces all others if they are suspect. */
  void readClock(Instant readAt, long sentNanos) {
    if (clockSuspect) {
      clock.reset();
      clockSuspect = false;
    }
    clock.read(readAt, sentNanos, nanoClock.getAsLong());
    if (databaseNanos() < wheelNanos - CLOCK_STEP_NANOS) {
      LOG.warn("queue {}: the database's clock went back; loading all tasks again", queue);
      startWheel();
      ready.clear();
      markIncomplete();
    }
  }

  /** A wheel can't go back, so all timers are dropped with the old one. */
  void startWheel() {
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
      onLeaseEnd.run();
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
    if (settings.discovery() instanceof Discovery.Wheel
        && slots.contains(slot)
        && wakeNanos <= wheelNanos + settings.horizon().toNanos()) {
      arm(task, tenant, slot, wakeNanos, false);
    }
  }

  /** Returns whether the task was unknown and has got a timer. */
  boolean armIfNew(Horizon.Entry entry) {
    return known.get(entry.task()) == null && arm(entry);
  }

  /** Sets a timer; returns false if there is no room. */
  boolean arm(Horizon.Entry entry) {
    return arm(
        entry.task(),
        entry.tenant(),
        entry.slot(),
        LedgerClock.epochNanos(entry.wakeAt()),
        entry.claimed());
  }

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
