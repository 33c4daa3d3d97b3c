package io.escapement.dispatcher.limits;

import io.escapement.dispatcher.discovery.KnownTasks;
import io.escapement.dispatcher.discovery.KnownTasks.KnownTask;
import io.escapement.dispatcher.discovery.ReadySet;
import io.escapement.dispatcher.discovery.TaskCache;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.dispatcher.limits.Throttle.Permit;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Lane;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which due tasks of one queue are claimed now. A task needs a free handler, or a call that
 * its channel allows, and its kind and channel must be below their limits. The others wait here: by
 * lane for a limit, or together for a handler. Within each wait, tenants are served fairly. Tasks
 * that a limit over all dispatchers has refused wait in {@link LimitedLanes}.
 *
 * <p>The number of waiting tasks is bounded, with tenant quotas as in {@link KnownTasks}. When a
 * lane is full, the ledger is not asked for its tasks until most of it has been started, so that
 * its backlog leaves room for other lanes. A turn costs one statement, which reads the lanes of new
 * tasks; none if there are no limits of this process, no external channels and no limited lanes.
 * Confined to the driver's thread.
 */
public final class LaneGate {

  /** The tasks of a lane that wait for a limit. */
  private static final class WaitingLane {
    final ReadySet tasks;

    /** Whether the ledger is asked for tasks without this lane's kind. */
    boolean kindExcluded;

    /** Whether the ledger is asked for tasks without this lane's channel. */
    boolean channelExcluded;

    WaitingLane(Map<String, Integer> weights) {
      this.tasks = new ReadySet(weights);
    }
  }

  private static final int MIN_WAITING = 16;
  private static final int MAX_WAITING = 2_000;

  private final TaskFinder finder;
  private final TaskCache cache;
  private final Throttle throttle;
  private final LimitedLanes limited;
  private final DispatchLedger ledger;
  private final WorkFilter work;
  private final int waitingLimit;
  private final ReadySet waitingForHandler;
  private final Map<Lane, WaitingLane> waitingLanes = new HashMap<>();

  /** How many more handlers can start in this turn. */
  private int freeHandlers;

  /**
   * Creates a gate without waiting tasks.
   *
   * @param work what this process has handlers and channels for
   * @param waitingLimit the most tasks that wait for limits, divided evenly among the limits
   */
  public LaneGate(
      TaskFinder finder,
      Throttle throttle,
      LimitedLanes limited,
      DispatchLedger ledger,
      WorkFilter work,
      int waitingLimit) {
    this.finder = finder;
    this.cache = finder.cache();
    this.waitingForHandler = new ReadySet(cache.weights());
    this.throttle = throttle;
    this.limited = limited;
    this.ledger = ledger;
    this.work = work;
    int share = waitingLimit / Math.max(1, throttle.limits());
    this.waitingLimit = Math.clamp(share, MIN_WAITING, MAX_WAITING);
  }

  /** How many tasks wait for a limit. */
  public int waitingForLimit() {
    return waitingLanes.values().stream().mapToInt(lane -> lane.tasks.size()).sum()
        + limited.size();
  }

  public int waitingForHandler() {
    return waitingForHandler.size();
  }

  /** What to ask the ledger for: everything that this process can run, without full lanes. */
  public TaskFinder.Wanted wanted() {
    Set<String> excludedKinds = new HashSet<>();
    Set<String> channels = new HashSet<>(work.channels() == null ? Set.of() : work.channels());
    boolean fewerChannels = false;
    for (Map.Entry<Lane, WaitingLane> entry : waitingLanes.entrySet()) {
      if (entry.getValue().kindExcluded) {
        excludedKinds.add(entry.getKey().kind());
      }
      if (entry.getValue().channelExcluded) {
        fewerChannels |= channels.remove(entry.getKey().channel());
      }
    }
    return new TaskFinder.Wanted(
        fewerChannels ? new WorkFilter(work.kinds(), channels) : work,
        excludedKinds,
        limited.withBacklog());
  }

  /**
   * Chooses tasks to claim.
   *
   * @param room the most tasks to choose
   * @param handlers how many of them may need a handler
   * @param chosen receives the tasks with their permits, also before an exception
   * @return how many other tasks were considered and must wait
   */
  public int choose(int room, int handlers, Map<Long, Permit> chosen, long nowNanos) {
    if (throttle.isUnlimited() && limited.isEmpty() && waitingForHandler.size() == 0) {
      for (KnownTask task : take(cache::next, Math.min(room, handlers))) {
        chosen.put(task.id, throttle.unlimited());
      }
      return 0;
    }
    // Tasks that have waited for a limit get half of the free handlers and of the room first. The
    // others get the rest, so neither group can take all.
    freeHandlers = (handlers + 1) / 2;
    startWaiting((room + 1) / 2, chosen, nowNanos);
    freeHandlers += handlers / 2;
    int most = Math.min(freeHandlers, room - chosen.size());
    int held = startOrHold(take(() -> cache.next(waitingForHandler), most), chosen, nowNanos);
    held += startOrHold(take(cache::next, room - chosen.size()), chosen, nowNanos);
    startWaiting(room, chosen, nowNanos);
    return held;
  }

  /**
   * For how long no waiting task can start, unless a permit is released or a handler ends; {@link
   * Long#MAX_VALUE} if only that can start one.
   */
  public long idleNanos(long nowNanos) {
    long idle = limited.untilOffer(lane -> idleNanos(lane, nowNanos), nowNanos);
    for (Lane lane : waitingLanes.keySet()) {
      idle = Math.min(idle, idleNanos(lane, nowNanos));
    }
    return idle;
  }

  private long idleNanos(Lane lane, long nowNanos) {
    long next = needsHandler(lane) ? Long.MAX_VALUE : throttle.nextNanos(lane, nowNanos);
    return next == Long.MAX_VALUE ? next : Math.max(0, next - nowNanos);
  }

  /** Whether a lane's tasks can't start because no handler is free. */
  private boolean needsHandler(Lane lane) {
    return freeHandlers <= 0 && !throttle.isExternal(lane.channel());
  }

  /** Starts tasks that wait for limits, one of each lane in turn. */
  private void startWaiting(int room, Map<Long, Permit> chosen, long nowNanos) {
    LimitedLanes.Starter starter =
        (lane, tasks) -> chosen.size() < room ? startNext(lane, tasks, chosen, nowNanos) : null;
    limited.offer(starter, nowNanos);
    List<Map.Entry<Lane, WaitingLane>> open = new ArrayList<>(waitingLanes.entrySet());
    while (!open.isEmpty()) {
      open.removeIf(lane -> starter.startNext(lane.getKey(), lane.getValue().tasks) == null);
    }
    readmitEmptiedLanes();
  }

  /** Starts the next of a lane's tasks; null if there is none or it must wait. */
  private @Nullable KnownTask startNext(
      Lane lane, ReadySet tasks, Map<Long, Permit> chosen, long nowNanos) {
    if (tasks.size() == 0 || needsHandler(lane)) {
      return null;
    }
    Permit permit = throttle.tryAcquire(lane, nowNanos);
    if (permit == null) {
      return null;
    }
    KnownTask task = cache.next(tasks);
    if (task == null) {
      permit.cancel();
    } else {
      start(task, lane, permit, chosen);
    }
    return task;
  }

  private void start(KnownTask task, Lane lane, Permit permit, Map<Long, Permit> chosen) {
    if (!throttle.isExternal(lane.channel())) {
      freeHandlers--;
    }
    chosen.put(task.id, permit);
  }

  /** Asks the ledger again for the tasks of lanes that are down to a quarter of their limit. */
  private void readmitEmptiedLanes() {
    boolean readmitted = false;
    for (WaitingLane lane : waitingLanes.values()) {
      if ((lane.kindExcluded || lane.channelExcluded) && lane.tasks.size() <= waitingLimit / 4) {
        lane.kindExcluded = false;
        lane.channelExcluded = false;
        readmitted = true;
      }
    }
    waitingLanes.values().removeIf(lane -> lane.tasks.size() == 0);
    if (readmitted) {
      finder.reload();
    }
  }

  private static List<KnownTask> take(Supplier<@Nullable KnownTask> next, int most) {
    List<KnownTask> taken = new ArrayList<>();
    KnownTask task = most > 0 ? next.get() : null;
    while (task != null) {
      taken.add(task);
      task = taken.size() < most ? next.get() : null;
    }
    return taken;
  }

  /** Starts the tasks that may start; returns how many must wait. */
  private int startOrHold(List<KnownTask> tasks, Map<Long, Permit> chosen, long nowNanos) {
    if (tasks.isEmpty()) {
      return 0;
    }
    int before = chosen.size();
    Map<Long, Lane> lanes;
    try {
      lanes = ledger.discovery().lanesOf(tasks.stream().map(task -> task.id).toList());
    } catch (RuntimeException | Error e) {
      tasks.forEach(task -> cache.forget(task.id));
      cache.markIncomplete();
      throw e;
    }
    for (KnownTask task : tasks) {
      Lane lane = lanes.get(task.id);
      if (lane == null) {
        cache.notVisible(task.id);
      } else if (limited.waitsIn(task.tenant, lane)) {
        limited.hold(task, lane);
      } else if (needsHandler(lane)) {
        cache.hold(task, waitingForHandler);
      } else {
        Permit permit = waitingLanes.containsKey(lane) ? null : throttle.tryAcquire(lane, nowNanos);
        if (permit == null) {
          holdForLimit(task, lane, nowNanos);
        } else {
          start(task, lane, permit, chosen);
        }
      }
    }
    return tasks.size() - (chosen.size() - before);
  }

  /** Keeps a task here, or leaves it to the ledger if the lane is full. */
  private void holdForLimit(KnownTask task, Lane lane, long nowNanos) {
    WaitingLane waiting = waitingLanes.computeIfAbsent(lane, l -> new WaitingLane(cache.weights()));
    int room = waitingLimit - waitingForSameLimit(lane);
    if (room > 0 && waiting.tasks.size(task.tenant) < Math.max(MIN_WAITING / 2, room)) {
      cache.hold(task, waiting.tasks);
      return;
    }
    if (throttle.isHeldByKind(lane, nowNanos)) {
      waiting.kindExcluded = true;
    } else {
      waiting.channelExcluded = true;
    }
    cache.forget(task.id);
  }

  /** How many tasks wait for the same limit: the kind's if it has one, else the channel's. */
  private int waitingForSameLimit(Lane lane) {
    boolean byKind = throttle.limitsKind(lane.kind());
    int same = 0;
    for (Map.Entry<Lane, WaitingLane> entry : waitingLanes.entrySet()) {
      Lane other = entry.getKey();
      if (byKind ? other.kind().equals(lane.kind()) : other.channel().equals(lane.channel())) {
        same += entry.getValue().tasks.size();
      }
    }
    return same;
  }
}
