package io.escapement.dispatcher.discovery;

import io.escapement.ledger.Prelude;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows when to ask the ledger for the due tasks of one queue: when a hint or one of the {@link
 * Timers} is due, when the last claim has left a backlog, and after a {@link Sweep}. The ledger
 * chooses the tasks.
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

  /** A claim gets the hints of this many tenants at least, and of one for every few tasks. */
  private static final int MIN_HINTED_TENANTS = 32;

  private static final int TASKS_PER_HINTED_TENANT = 4;

  /** A pause is at least this many times as long as the load before it. */
  private static final int PAUSE_PER_LOAD = 4;

  private final String queue;
  private final WorkFilter work;
  private final Settings settings;
  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final Runnable onEarly;
  private final LedgerClock clock = new LedgerClock();
  private final KnownBacklog backlog = new KnownBacklog();
  private final DueHints hints;
  private final Timers timers;
  private final Sweep sweep;
  private Set<Integer> slots = Set.of();
  private long earliestLoadNanos;
  private @Nullable String cursor;

  /** The first transaction whose requests the next claim admits; 0 for none. */
  private long requestsFrom;

  /** For the next claim. */
  private @Nullable AdmissionOffer offer;

  /** The kinds that have had tasks in this queue. Ingest's thread reads them. */
  private final Set<String> claimedKinds = ConcurrentHashMap.newKeySet();

  /** When the last turn began. What was due by then and is not claimed waits for room. */
  private long turnNanos;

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
    this.hints = new DueHints(settings.knownLimit());
    this.timers = new Timers(settings.knownLimit());
    this.sweep = new Sweep(queue, work, settings, ledger.discovery(), clock, nanoClock);
    this.earliestLoadNanos = nanoClock.getAsLong();
  }

  /** {@code room} is the capacity that is left under the limits of this process. */
  public Sizes sizes(ClaimRoom room) {
    int limited = backlog.limited(room);
    int ready = hints.size() + backlog.size() - limited;
    return new Sizes(ready, limited, timers.size(), slots.size(), clock.errorNanos());
  }

  /** Whether no task is known to be due, and no search is. */
  public boolean isEmpty() {
    return requestsFrom == 0
        && offer == null
        && hints.size() == 0
        && backlog.size() == 0
        && !sweep.isSearchDue(turnNanos);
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
    cursor = null;
    sweep.rewind();
  }

  void searchAndLoad() {
    sweep.searchNow();
    timers.loadSoon();
  }

  void searchAtLeastEvery(Supplier<@Nullable Duration> interval) {
    sweep.searchAtLeastEvery(interval);
  }

  /**
   * Lets the next claim admit a transaction's requests. The slots also divide the transactions of
   * other processes, so that a group makes one claim for each.
   */
  void requested(long transaction, boolean own) {
    boolean mine = own || slots.contains(Math.floorMod(transaction, ALL_SLOTS.size()));
    if (mine && transaction > 0 && settings.discovery() instanceof Discovery.Wheel) {
      requestsFrom = requestsFrom == 0 ? transaction : Math.min(requestsFrom, transaction);
    }
  }

  /** Whether a claim is likely to get the tasks of these kinds; any thread. */
  boolean serves(Set<String> kinds) {
    return settings.discovery() instanceof Discovery.Wheel && claimedKinds.containsAll(kinds);
  }

  void offered(AdmissionOffer next) {
    endOffer();
    offer = next;
  }

  /** Lets ingest go on. Call it after each turn, whether or not it has made a claim. */
  public void endOffer() {
    if (offer != null) {
      offer.end();
      offer = null;
    }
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
      due(hint);
    } else {
      hint(hint);
    }
  }

  /** An attempt is no longer in flight. */
  void ended(ClaimedTask attempt) {
    backlog.ended(attempt, nanoClock.getAsLong());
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
      due(hint);
    }
  }

  private void due(Hint hint) {
    if (!hints.isLate(hint)) {
      reached = hint.dueAt().isAfter(reached) ? hint.dueAt() : reached;
      if (!hints.add(hint)) {
        sweep.searchNow();
      }
    }
  }

  /** Fires due timers, and asks the ledger if it is time to. */
  public void runOnce() {
    if (!clock.isSet()) {
      readClock();
    }
    Instant now = now();
    timers.fire(now, this::fire);
    if (untilLoadNanos(now) <= 0) {
      load(now);
    }
    if (sweep.isDue()) {
      readClock();
      for (Horizon.Entry task : sweep.reclaim(slots.size() == ALL_SLOTS.size())) {
        hint(new Hint(task));
      }
    }
    turnNanos = nanoClock.getAsLong();
  }

  private void readClock() {
    long sent = nanoClock.getAsLong();
    clock.read(ledger.clock(), sent, nanoClock.getAsLong());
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
    idle = Math.min(idle, backlog.idleNanos(turnNanos, nanoClock.getAsLong()));
    return Math.clamp(Math.min(idle, sweep.idleNanos(turnNanos)), 0, MAX_WAIT_NANOS);
  }

  /**
   * Claims tasks, if any may be due that fit into the room. A search needs no room, so that the
   * statistics show a backlog.
   *
   * @param call sends the claim
   * @return whether the ledger was asked
   */
  public boolean claim(ClaimRoom room, Function<NextClaim, NextClaim.Result> call) {
    long sentNanos = nanoClock.getAsLong();
    boolean search = sweep.isSearchDue(sentNanos);
    // Behind a backlog, a task gains nothing, and a large claim would keep the budgets locked.
    boolean behind = backlog.isReady(room, sentNanos);
    boolean admits = !search && !behind && hints.areFew() && room.tasks() > 0;
    long admitFrom = admits ? requestsFrom : 0;
    requestsFrom = 0;
    // Not both, which would break the order of locks.
    Prelude admission = admits && admitFrom == 0 && offer != null ? offer.take() : null;
    if (admission == null) {
      endOffer();
    }
    boolean hasWork = admitFrom != 0 || admission != null || hints.size() > 0 || behind;
    if (!search && (room.tasks() == 0 || !hasWork)) {
      return false;
    }
    DueHints.Batch batch =
        hints.take(Math.max(MIN_HINTED_TENANTS, room.tasks() / TASKS_PER_HINTED_TENANT));
    search |= batch.tenants().remove(Hint.UNKNOWN_TENANT) != null;
    NextClaim next =
        new NextClaim(
            queue,
            work,
            room,
            cursor,
            search,
            batch.hints().stream().map(Hint::task).toList(),
            batch.tenants(),
            backlog.takeEnded(),
            admitFrom,
            admission);
    NextClaim.Result result;
    try {
      result = call.apply(next);
    } catch (RuntimeException e) {
      // The lost answer may have had lanes that only a new search finds.
      cursor = null;
      sweep.searchNow();
      throw e;
    }
    sweep.claimed(search, result.progress().searchAgain());
    answered(batch, result, sentNanos);
    return true;
  }

  private void answered(DueHints.Batch batch, NextClaim.Result result, long sentNanos) {
    cursor = result.progress().cursor();
    backlog.replace(result.backlog(), sentNanos, nanoClock.getAsLong());
    Set<Long> unseen = new HashSet<>();
    for (ClaimAnswer answer : result.answers()) {
      if (answer instanceof ClaimAnswer.Claimed claimed) {
        hints.claimed(claimed.lease());
        claimedKinds.add(claimed.lease().kind());
      } else if (answer instanceof ClaimAnswer.NotVisible early) {
        unseen.add(early.task());
      }
    }
    for (Hint hint : batch.hints()) {
      if (hint.checks() > 0 && unseen.contains(hint.task())) {
        askAgain(hint, batch.tenants().get(hint.tenant()));
      }
    }
    if (result.progress().readUntil().isBefore(reached)) {
      LOG.debug("queue {}: the database's clock is behind; loading all timers again", queue);
      onEarly.run();
      reached = Instant.EPOCH;
      clock.reset();
      reload();
    }
  }

  /**
   * Repeats a hint whose task was not visible yet. If its tenant had more hints from {@code since}
   * on, their tasks may not have been visible either.
   */
  private void askAgain(Hint hint, @Nullable Instant since) {
    Instant at = now().plusMillis(1L << (Hint.STREAMED - hint.checks()));
    timers.add(
        new Hint(hint.task(), hint.tenant(), hint.slot(), hint.dueAt(), hint.checks() - 1), at);
    if (since != null) {
      timers.add(new Hint(Hint.ANY, hint.tenant(), hint.slot(), since), at);
    }
  }
}
