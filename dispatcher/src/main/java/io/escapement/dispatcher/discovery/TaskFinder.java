package io.escapement.dispatcher.discovery;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LaneCursor;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows when and where to ask the ledger for the due tasks of one queue. Hints, {@link Timers} and
 * the {@link Sweep} add cursors to the {@link DueLanes}, and the ledger chooses tasks from there.
 *
 * <p>Confined to the driver's thread. After an exception the next turn asks again.
 */
public final class TaskFinder {

  /**
   * Settings, as in {@code DispatcherConfig}.
   *
   * @param claimBatch the most ended leases that one sweep reclaims
   */
  public record Settings(
      Discovery discovery, int knownLimit, Duration horizon, Duration sweep, int claimBatch) {}

  /** Numbers for the statistics; {@code DispatcherStats} documents them. */
  public record Sizes(int ready, int throttled, int timers, int slots, long clockErrorNanos) {}

  static final List<Integer> ALL_SLOTS = IntStream.range(0, 256).boxed().toList();

  private static final Logger LOG = LoggerFactory.getLogger(TaskFinder.class);
  private static final long MAX_WAIT_NANOS = Duration.ofMillis(500).toNanos();

  /** A cursor needs less memory than a timer. */
  private static final int CURSORS_PER_TIMER = 4;

  /** A pause is at least this many times as long as the load before it. */
  private static final int PAUSE_PER_LOAD = 4;

  private final String queue;
  private final WorkFilter work;
  private final Settings settings;
  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final Runnable onEarly;
  private final LedgerClock clock = new LedgerClock();
  private final RecentTasks recent = new RecentTasks();
  private final FullLimits fullLimits = new FullLimits();
  private final DueLanes lanes;
  private final Timers timers;
  private final Sweep sweep;
  private Set<Integer> slots = Set.of();
  private long earliestLoadNanos;

  /** The latest due time that this process has treated as reached. It reveals early timers. */
  private Instant reached = Instant.EPOCH;

  /** {@code onEarly} runs when a timer turns out to have fired before its time. */
  public TaskFinder(
      String queue,
      WorkFilter work,
      Settings settings,
      DispatchLedger ledger,
      Runnable onEarly,
      LongSupplier nanoClock) {
    this.queue = queue;
    this.work = work;
    this.settings = settings;
    this.ledger = ledger;
    this.onEarly = onEarly;
    this.nanoClock = nanoClock;
    this.lanes = new DueLanes(Math.min(settings.knownLimit(), 1 << 27) * CURSORS_PER_TIMER);
    this.timers = new Timers(settings.knownLimit());
    this.sweep = new Sweep(queue, work, settings, ledger.discovery(), clock, nanoClock);
    this.earliestLoadNanos = nanoClock.getAsLong();
  }

  /** {@code room} is the capacity that is left under the limits of this process. */
  public Sizes sizes(ClaimRoom room) {
    int limited = lanes.limited(fullLimits.restrict(room), fullLimits.tenants());
    return new Sizes(
        lanes.size() - limited, limited, timers.size(), slots.size(), clock.errorNanos());
  }

  /** Whether no task is known to be due. */
  public boolean isEmpty() {
    return lanes.size() == 0;
  }

  void setSlots(Set<Integer> owned) {
    slots = Set.copyOf(owned);
    LOG.info("queue {}: {} slots", queue, slots.size());
    reload();
  }

  /** Loads and sweeps in the next turn. */
  void reload() {
    timers.clear();
    earliestLoadNanos = nanoClock.getAsLong();
    recent.rewind();
    sweep.rewind();
  }

  /** Ignores a hint for another dispatcher's slot, because that dispatcher gets the hint too. */
  void hint(Hint hint) {
    if (!hasTimers() || !clock.isSet() || !slots.contains(hint.slot())) {
      return;
    }
    if (hint.dueAt().isAfter(now())) {
      timers.add(hint, hint.dueAt());
    } else {
      fire(hint);
    }
  }

  /**
   * Accepts the new head of a key. If it is due, it is claimed even from another dispatcher's slot,
   * so that a busy key need not wait for a hint from Kafka for each task.
   */
  void promoted(Hint hint) {
    if (clock.isSet() && hint.dueAt().isBefore(now().plusNanos(clock.errorNanos()))) {
      due(hint, !slots.contains(hint.slot()));
    } else {
      hint(hint);
    }
  }

  /** An attempt is no longer in flight. */
  void ended(ClaimedTask attempt) {
    fullLimits.ended(attempt);
  }

  private boolean hasTimers() {
    return settings.discovery() instanceof Discovery.Wheel && !slots.isEmpty();
  }

  private Instant now() {
    return clock.at(nanoClock.getAsLong());
  }

  private void fire(Hint hint) {
    if (hint.task() == Hint.LEASE) {
      sweep.leaseEnded();
    } else {
      due(hint, false);
    }
  }

  private void due(Hint hint, boolean anySlot) {
    if (recent.accept(hint)) {
      reached = hint.dueAt().isAfter(reached) ? hint.dueAt() : reached;
      lanes.add(hint, anySlot);
    }
  }

  /** Fires due timers, and asks the ledger if it is time to. */
  public void runOnce() {
    if (!clock.isSet()) {
      long sent = nanoClock.getAsLong();
      clock.read(ledger.clock(), sent, nanoClock.getAsLong());
    }
    Instant now = now();
    timers.fire(now, this::fire);
    if (untilLoadNanos(now) <= 0) {
      load(now);
    }
    if (lanes.needsRefill()) {
      sweep.searchNow();
    }
    if (sweep.isDue()) {
      recent.swept();
      for (Horizon.Entry task : sweep.reclaim(slots.size() == ALL_SLOTS.size())) {
        hint(new Hint(task));
      }
    }
    lanes.addAll(sweep.search());
    fullLimits.expire(nanoClock.getAsLong());
  }

  private long untilLoadNanos(Instant now) {
    return hasTimers()
        ? Math.max(
            Duration.between(now, timers.nextLoad()).toNanos(),
            earliestLoadNanos - nanoClock.getAsLong())
        : Long.MAX_VALUE;
  }

  private void load(Instant now) {
    if (!timers.isCompleteAt(now)) {
      sweep.searchNow();
    }
    long start = nanoClock.getAsLong();
    try {
      Instant until = now.plus(settings.horizon());
      Instant from = now.minusNanos(Timers.TICK_NANOS);
      timers.load(
          ledger.discovery().horizon(queue, slots, work, from, until, timers.loadLimit()),
          now,
          until);
    } finally {
      long end = nanoClock.getAsLong();
      earliestLoadNanos = end + PAUSE_PER_LOAD * (end - start);
    }
  }

  /** For how long there is nothing to do, unless a message arrives or room becomes free. */
  public long idleNanos() {
    if (!clock.isSet()) {
      return 0;
    }
    Instant now = now();
    long idle = Math.min(timers.idleNanos(now), untilLoadNanos(now));
    idle = Math.min(idle, fullLimits.idleNanos(nanoClock.getAsLong()));
    return Math.clamp(Math.min(idle, sweep.idleNanos()), 0, MAX_WAIT_NANOS);
  }

  /**
   * Claims tasks of the lanes that have room.
   *
   * @param skipped tasks to pass over
   * @param call sends the claim; not called if no lane has room
   * @return whether the ledger was asked
   */
  public boolean claim(
      ClaimRoom localRoom, Collection<Long> skipped, Function<NextClaim, NextClaim.Result> call) {
    ClaimRoom room = fullLimits.restrict(localRoom);
    DueLanes.Turn turn = lanes.next(room, fullLimits.tenants());
    if (turn.cursors().isEmpty()) {
      return false;
    }
    List<Long> allSkipped = new ArrayList<>(skipped);
    allSkipped.addAll(recent.refused());
    long sentNanos = nanoClock.getAsLong();
    NextClaim.Result result =
        call.apply(
            new NextClaim(
                queue,
                work,
                room,
                turn.sent(),
                slots.isEmpty() || slots.size() == ALL_SLOTS.size() ? null : slots,
                turn.anySlot(),
                turn.hints().stream().map(Hint::task).toList(),
                allSkipped));
    answered(turn, result, sentNanos);
    return true;
  }

  private void answered(DueLanes.Turn turn, NextClaim.Result result, long sentNanos) {
    result.refusals().forEach(recent::refused);
    boolean collided = false;
    Set<Long> unseen = new HashSet<>();
    for (ClaimAnswer answer : result.answers()) {
      switch (answer) {
        case ClaimAnswer.Claimed claimed -> recent.claimed(claimed.lease());
        case ClaimAnswer.Limited full -> fullLimits.refused(full, sentNanos, nanoClock.getAsLong());
        case ClaimAnswer.NotVisible early -> unseen.add(early.task());
        case ClaimAnswer.NotClaimable other ->
            collided |= !recent.wasRefusedBeforeSweep(other.task());
        default -> {}
      }
    }
    // Drop the cursors if more tasks were refused in a row than can be remembered. A cursor could
    // never advance past that many tasks with the same due time.
    lanes.answered(
        turn,
        recent.isExhausted() && !result.refusals().isEmpty()
            ? new NextClaim.Result(result.answers(), List.of(), List.of(), result.readUntil())
            : result,
        collided);
    recent.cursorsChanged(lanes);
    for (Hint hint : turn.hints()) {
      if (hint.checks() > 0 && unseen.contains(hint.task())) {
        askAgain(hint, turn.sent());
      }
    }
    if (result.readUntil().isBefore(reached)) {
      LOG.debug("queue {}: the database's clock is behind; loading all timers again", queue);
      onEarly.run();
      reached = Instant.EPOCH;
      clock.reset();
      reload();
    }
  }

  /**
   * Repeats a hint whose task was not visible yet. Also repeats the tenant's cursor, because the
   * tasks of its other hints may not have been visible either.
   */
  private void askAgain(Hint hint, List<LaneCursor> sent) {
    Instant at = now().plusMillis(1L << (Hint.STREAMED - hint.checks()));
    timers.add(
        new Hint(hint.task(), hint.tenant(), hint.slot(), hint.dueAt(), hint.checks() - 1), at);
    for (LaneCursor cursor : sent) {
      if (cursor.route() == null && cursor.tenant().equals(hint.tenant())) {
        timers.add(new Hint(Hint.ANY, hint.tenant(), hint.slot(), cursor.since()), at);
      }
    }
  }
}
