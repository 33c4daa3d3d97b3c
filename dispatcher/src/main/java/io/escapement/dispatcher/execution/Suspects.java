package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.limits.Throttle;
import io.escapement.dispatcher.limits.Throttle.Permit;
import io.escapement.ledger.dispatch.ClaimAnswer.Suspect;
import io.escapement.ledger.dispatch.Route;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The due tasks of one queue whose last lease was lost. One of them may have killed its process, so
 * they run one at a time, in {@link SuspectTurns turns} with other tasks. Those with the fewest
 * lost leases go first, so that harmless tasks are done before the next crash.
 *
 * <p>If there are many suspects, they run in about {@link #GROUPS} groups instead, and another
 * crash narrows the suspects down to one group. A task that would be given up or parked after
 * another lost lease always runs alone.
 *
 * <p>Beyond {@link #LIMIT} suspects, the sweep finds the others again. Confined to the driver's
 * thread.
 */
final class Suspects {

  /** Suspects of different ranks don't start together. */
  record Rank(int lostLeases, boolean lastChance) {

    /**
     * Whether the cause was probably an unrelated crash. A slow suspect of such a rank does not
     * delay the next one.
     */
    boolean isMild() {
      return lostLeases == 1 && !lastChance;
    }
  }

  /** Suspects to claim now. Their room in flight is reserved. */
  record Choice(Rank rank, Set<Long> tasks) {}

  /** The suspects of one rank. */
  private static final class Waiting {
    final Map<Route, Deque<Long>> byRoute = new LinkedHashMap<>();

    /** Including those that have started. */
    int total;

    long lastUsedNanos;
  }

  private static final int GROUPS = 16;
  private static final int LIMIT = 10_000;

  /** Suspects that appear after a pause of this length are attributed to a new crash. */
  private static final long SAME_CRASH_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final SuspectTurns turns;
  private final Throttle throttle;
  private final InFlightTasks inFlight;
  private final Set<Long> ids = new HashSet<>();
  private final Map<Rank, Waiting> ranks =
      new TreeMap<>(Comparator.comparingInt(Rank::lostLeases).thenComparing(Rank::lastChance));

  Suspects(SuspectTurns turns, Throttle throttle, InFlightTasks inFlight) {
    this.turns = turns;
    this.throttle = throttle;
    this.inFlight = inFlight;
  }

  int size() {
    return ids.size();
  }

  /** Returns whether it is new. Each search can report a suspect again. */
  boolean add(Suspect suspect, long nowNanos) {
    if (ids.size() >= LIMIT || !ids.add(suspect.task())) {
      return false;
    }
    ranks
        .values()
        .removeIf(old -> old.byRoute.isEmpty() && nowNanos - old.lastUsedNanos > SAME_CRASH_NANOS);
    Waiting waiting =
        ranks.computeIfAbsent(
            new Rank(suspect.lostLeases(), suspect.lastChance()), rank -> new Waiting());
    waiting
        .byRoute
        .computeIfAbsent(suspect.route(), route -> new ArrayDeque<>())
        .add(suspect.task());
    waiting.total++;
    return true;
  }

  boolean isIdle() {
    return ids.isEmpty() && !turns.isHeldBy(inFlight);
  }

  /** For how long the driver may wait. */
  long idleNanos() {
    return isIdle() ? Long.MAX_VALUE : POLL_NANOS;
  }

  /**
   * Begins a turn if a suspect could start. One that waits for a limit or an outage must not keep
   * other tasks waiting.
   *
   * @param handlers how many more handlers can start
   */
  void beginTurn(int handlers, long nowNanos) {
    if (ids.isEmpty() || !turns.mayBegin(nowNanos) || !inFlight.hasRoom()) {
      return;
    }
    for (Map.Entry<Rank, Waiting> entry : ranks.entrySet()) {
      if (vacancies(entry.getKey(), entry.getValue(), nowNanos) <= 0) {
        continue;
      }
      for (Route route : entry.getValue().byRoute.keySet()) {
        Permit permit = tryAcquire(route, handlers, nowNanos);
        if (permit != null) {
          permit.cancel();
          turns.tryBegin(inFlight, nowNanos);
          return;
        }
      }
    }
  }

  /** Chooses suspects if it is their turn, and ends the turn when it is over. */
  @Nullable Choice choose(int handlers, int most, long nowNanos) {
    if (!turns.isHeldBy(inFlight) || turns.isDraining(nowNanos)) {
      return null;
    }
    if (turns.startsMore(nowNanos)) {
      for (Map.Entry<Rank, Waiting> entry : ranks.entrySet()) {
        int vacancies = Math.min(most, vacancies(entry.getKey(), entry.getValue(), nowNanos));
        int room = inFlight.reserve(vacancies);
        Map<Long, Permit> tasks = take(entry.getValue(), room, handlers, nowNanos);
        inFlight.unreserve(room - tasks.size());
        if (!tasks.isEmpty()) {
          // The permits only counted the room. A task gets its real permit when it is claimed.
          tasks.values().forEach(Permit::cancel);
          return new Choice(entry.getKey(), tasks.keySet());
        }
      }
    }
    turns.tryEnd(inFlight, nowNanos);
    return null;
  }

  private int vacancies(Rank rank, Waiting waiting, long nowNanos) {
    return turns.vacancies(
        rank, rank.lastChance() ? 1 : Math.ceilDiv(waiting.total, GROUPS), nowNanos);
  }

  private Map<Long, Permit> take(Waiting waiting, int most, int handlers, long nowNanos) {
    Map<Long, Permit> taken = new LinkedHashMap<>();
    int freeHandlers = handlers;
    for (Map.Entry<Route, Deque<Long>> route : waiting.byRoute.entrySet()) {
      while (taken.size() < most && !route.getValue().isEmpty()) {
        Permit permit = tryAcquire(route.getKey(), freeHandlers, nowNanos);
        if (permit == null) {
          break;
        }
        freeHandlers -= throttle.isExternal(route.getKey().channel()) ? 0 : 1;
        Long task = route.getValue().remove();
        ids.remove(task);
        taken.put(task, permit);
        waiting.lastUsedNanos = nowNanos;
      }
    }
    waiting.byRoute.values().removeIf(Deque::isEmpty);
    return taken;
  }

  private @Nullable Permit tryAcquire(Route route, int handlers, long nowNanos) {
    return handlers > 0 || throttle.isExternal(route.channel())
        ? throttle.tryAcquire(route, nowNanos)
        : null;
  }
}
