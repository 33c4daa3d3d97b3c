package io.escapement.dispatcher.limits;

import io.escapement.dispatcher.discovery.KnownTasks.KnownTask;
import io.escapement.dispatcher.discovery.LaneReader;
import io.escapement.dispatcher.discovery.ReadySet;
import io.escapement.dispatcher.discovery.TaskCache;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimAnswer.Limited;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.Lane;
import io.escapement.ledger.dispatch.TenantLane;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The tasks of one queue that wait for a limit over all dispatchers. The ledger enforces such
 * limits, and this process knows only what it has refused. Refused tasks wait by kind and channel,
 * and by tenant too if the limit is the tenant's. When the ledger has said to ask again, or a task
 * of the limit ends here, a few are offered to the next claim, from each lane in turn.
 *
 * <p>A lane holds a bounded number of tasks. If it has more, the finder leaves it out, and it reads
 * its next tasks by itself until the backlog is gone. Confined to the driver's thread.
 */
public final class LimitedLanes {

  /** Puts the next of some tasks into the claim; returns null if none can start. */
  interface Starter {
    @Nullable KnownTask startNext(Lane lane, ReadySet tasks);
  }

  private static final class LimitedLane {
    final TenantLane name;
    final ReadySet tasks;

    /** The one that has last refused a task of this lane. */
    FullLimit limit;

    /** Not null while the ledger has more tasks, which the finder leaves out. */
    @Nullable LaneReader backlog;

    /** It reads more when it has no more than this. */
    int lowMark;

    long earliestReadNanos;
    long latestReadNanos;

    LimitedLane(TenantLane name, FullLimit limit, Map<String, Integer> weights) {
      this.name = name;
      this.limit = limit;
      this.tasks = new ReadySet(weights);
    }
  }

  /** One tenant takes half of it. */
  private static final int MAX_PER_LANE = 1_000;

  /** Even if other lanes have taken all the room. */
  private static final int MIN_PER_TENANT = 8;

  private static final int MIN_PER_LANE = 2 * MIN_PER_TENANT;

  /** When all lanes hold so many times the capacity, that of a tenant gets only a single task. */
  private static final int CROWDED = 3;

  private static final long READ_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final long EMPTY_READ_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final TaskFinder finder;
  private final TaskCache cache;
  private final int capacity;
  private final long sweepNanos;
  private final LongSupplier nanoClock;

  /** The lane whose task was claimed last comes last. */
  private final LinkedHashMap<TenantLane, LimitedLane> lanes = new LinkedHashMap<>();

  private final Map<FullLimit.Name, FullLimit> limits = new HashMap<>();

  /** The tasks that were offered to the current claim, and their lanes. */
  private final Map<Long, LimitedLane> offered = new HashMap<>();

  private long turn;

  public LimitedLanes(TaskFinder finder, TaskFinder.Settings settings, LongSupplier nanoClock) {
    this.finder = finder;
    this.cache = finder.cache();
    this.capacity = settings.knownLimit() / 8;
    this.sweepNanos = settings.sweep().toNanos();
    this.nanoClock = nanoClock;
  }

  boolean isEmpty() {
    return lanes.isEmpty();
  }

  int size() {
    int size = 0;
    for (LimitedLane lane : lanes.values()) {
      size += lane.tasks.size();
    }
    return size;
  }

  /** The lanes that the finder must leave out. */
  Set<TenantLane> withBacklog() {
    return lanes.values().stream()
        .filter(lane -> lane.backlog != null)
        .map(lane -> lane.name)
        .collect(Collectors.toSet());
  }

  /** Whether a due task must wait behind others. */
  boolean waitsIn(String tenant, Lane route) {
    return !lanes.isEmpty() && laneOf(tenant, route) != null;
  }

  /**
   * Offers tasks to the limits that may have room, one of each lane in turn. The limit that was
   * asked longest ago comes first, so that those that stay full can't fill every claim.
   */
  void offer(Starter starter, long nowNanos) {
    List<LimitedLane> open = new ArrayList<>(lanes.values());
    open.removeIf(lane -> !lane.limit.takesOffer(nowNanos));
    open.sort(Comparator.comparingLong(lane -> lane.limit.lastTurn()));
    while (!open.isEmpty()) {
      open.removeIf(lane -> !offerNext(lane, starter, nowNanos));
    }
  }

  private boolean offerNext(LimitedLane lane, Starter starter, long nowNanos) {
    KnownTask task =
        lane.limit.takesOffer(nowNanos) ? starter.startNext(lane.name.lane(), lane.tasks) : null;
    if (task != null) {
      lane.limit.offered(turn);
      offered.put(task.id, lane);
    }
    return task != null;
  }

  /** Keeps the tasks that limits have refused. The answers are in the order of the claim. */
  public void answered(List<ClaimAnswer> answers, long sentNanos) {
    for (ClaimAnswer answer : answers.reversed()) {
      if (answer instanceof Limited refusal) {
        refused(refusal, sentNanos);
      }
    }
    if (!offered.isEmpty()) {
      for (ClaimAnswer answer : answers) {
        LimitedLane lane = offered.get(answer.task());
        if (lane != null && answer instanceof ClaimAnswer.Claimed) {
          lanes.putLast(lane.name, lane);
        }
      }
    }
  }

  private void refused(Limited refusal, long sentNanos) {
    KnownTask task = cache.get(refusal.task());
    if (task == null) {
      return;
    }
    FullLimit limit =
        limits.computeIfAbsent(
            FullLimit.Name.of(refusal.scope(), task.tenant, refusal.lane()), n -> new FullLimit());
    // The next claim takes as long to reach the limit as this one. A slow one still leaves a pause.
    long pause = Math.min(refusal.retry().toNanos(), sweepNanos);
    long now = nanoClock.getAsLong();
    limit.refused(now + Math.max(pause - (now - sentNanos), pause / 2));

    boolean byTenant = refusal.scope() == Limited.Scope.TENANT;
    TenantLane name = new TenantLane(byTenant ? task.tenant : null, refusal.lane());
    LimitedLane lane = byTenant ? lanes.get(name) : laneOf(task.tenant, refusal.lane());
    if (lane == null) {
      lane = new LimitedLane(name, limit, cache.weights());
      lanes.put(name, lane);
    }
    lane.limit = limit;
    if (lane.equals(offered.get(task.id))) {
      cache.putBack(task, lane.tasks);
    } else {
      hold(task, lane);
    }
  }

  /** An attempt of this queue has ended, so its limits have room. */
  public void ended(ClaimedTask attempt) {
    if (limits.isEmpty()) {
      return;
    }
    Lane lane = new Lane(attempt.kind(), attempt.channel());
    for (Limited.Scope scope : Limited.Scope.values()) {
      FullLimit limit = limits.get(FullLimit.Name.of(scope, attempt.tenant(), lane));
      if (limit != null) {
        limit.placeFreed(nanoClock.getAsLong());
      }
    }
  }

  /**
   * Begins a turn of the driver: drops empty lanes, and reads more tasks for one that needs them.
   * Returns how many lanes it has read for.
   */
  public int runOnce() {
    if (lanes.isEmpty()) {
      return 0;
    }
    turn++;
    offered.clear();
    lanes.values().removeIf(lane -> lane.tasks.size() == 0 && lane.backlog == null);
    limits
        .values()
        .retainAll(lanes.values().stream().map(l -> l.limit).collect(Collectors.toSet()));
    limits.values().forEach(FullLimit::claimEnded);
    long now = nanoClock.getAsLong();
    for (LimitedLane lane : lanes.values()) {
      if (untilRead(lane, now) <= 0) {
        read(lane, now);
        return 1;
      }
    }
    return 0;
  }

  /** For how long no lane needs more tasks. */
  public long idleNanos() {
    long now = nanoClock.getAsLong();
    long idle = Long.MAX_VALUE;
    for (LimitedLane lane : lanes.values()) {
      idle = Math.min(idle, untilRead(lane, now));
    }
    return idle;
  }

  /**
   * For how long no task can be offered.
   *
   * @param local for how long this process can start no task of a lane
   */
  long untilOffer(ToLongFunction<Lane> local, long nowNanos) {
    long idle = Long.MAX_VALUE;
    for (LimitedLane lane : lanes.values()) {
      if (lane.tasks.size() > 0) {
        long untilRetry = lane.limit.retryNanos() - nowNanos;
        idle = Math.min(idle, Math.max(untilRetry, local.applyAsLong(lane.name.lane())));
      }
    }
    return idle;
  }

  /** A lane of all tenants also reads once a sweep, so that one's backlog does not hide another. */
  private static long untilRead(LimitedLane lane, long nowNanos) {
    if (lane.backlog == null) {
      return Long.MAX_VALUE;
    } else if (lane.tasks.size() <= lane.lowMark) {
      return lane.earliestReadNanos - nowNanos;
    }
    return lane.name.tenant() == null ? lane.latestReadNanos - nowNanos : Long.MAX_VALUE;
  }

  private void read(LimitedLane lane, long nowNanos) {
    // Set first, in case the ledger fails.
    lane.earliestReadNanos = nowNanos + Math.min(EMPTY_READ_PAUSE_NANOS, sweepNanos);
    lane.latestReadNanos = nowNanos + sweepNanos;
    int before = lane.tasks.size();
    Set<TenantLane> tenants =
        lane.name.tenant() != null
            ? Set.of()
            : withBacklog().stream().filter(l -> l.tenant() != null).collect(Collectors.toSet());
    LaneReader.Page page =
        Objects.requireNonNull(lane.backlog)
            .read(tenants, Math.max(MIN_PER_LANE, (before + room(lane, size())) / 2));
    boolean more = page.more();
    for (Horizon.Entry entry : page.tasks()) {
      KnownTask task = cache.takeIfNew(entry);
      if (task != null && hasRoom(lane, task.tenant)) {
        cache.hold(task, lane.tasks);
      } else if (task != null) {
        cache.forget(task.id);
        more = true;
      }
    }
    lane.lowMark = lane.tasks.size() / 4;
    if (lane.tasks.size() > before) {
      lane.earliestReadNanos = nowNanos + READ_PAUSE_NANOS;
    }
    if (!more) {
      lane.backlog = null;
      finder.reload();
    }
  }

  private @Nullable LimitedLane laneOf(String tenant, Lane route) {
    LimitedLane own = lanes.get(new TenantLane(tenant, route));
    return own != null ? own : lanes.get(new TenantLane(null, route));
  }

  /** For a task that {@link #waitsIn} a lane. */
  void hold(KnownTask task, Lane route) {
    hold(task, Objects.requireNonNull(laneOf(task.tenant, route)));
  }

  /**
   * Keeps a task, or leaves it to the ledger. If older tasks are there already, it must not pass
   * them; only a tenant with next to nothing in a shared lane gets in.
   */
  private void hold(KnownTask task, LimitedLane lane) {
    boolean mayPass =
        lane.backlog == null
            || (lane.name.tenant() == null && lane.tasks.size(task.tenant) < MIN_PER_TENANT);
    if (mayPass && hasRoom(lane, task.tenant)) {
      cache.hold(task, lane.tasks);
      return;
    }
    cache.forget(task.id);
    if (lane.backlog == null) {
      lane.backlog = finder.readerOf(lane.name);
      lane.lowMark = lane.tasks.size() / 4;
      lane.earliestReadNanos = nanoClock.getAsLong();
      lane.latestReadNanos = lane.earliestReadNanos + sweepNanos;
    }
  }

  private boolean hasRoom(LimitedLane lane, String tenant) {
    int held = size();
    if (lane.name.tenant() != null && held >= CROWDED * capacity) {
      return lane.tasks.size() == 0;
    }
    int room = room(lane, held);
    return (room > 0 || lane.tasks.size() < MIN_PER_LANE)
        && lane.tasks.size(tenant) < Math.max(MIN_PER_TENANT, room);
  }

  private int room(LimitedLane lane, int held) {
    return Math.min(MAX_PER_LANE - lane.tasks.size(), capacity - held);
  }
}
