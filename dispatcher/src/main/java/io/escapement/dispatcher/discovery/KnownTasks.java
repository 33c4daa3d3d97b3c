package io.escapement.dispatcher.discovery;

import io.escapement.wheel.TimerHandler;
import io.escapement.wheel.TimerWheel;
import io.escapement.wheel.WheelGeometry;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The tasks of a queue that this process knows. Their number is bounded, and a tenant's tasks may
 * be no more than the room that is left: one backlog takes half of the room, two take a third each
 * (dynamic thresholds, Choudhury and Hahne, IEEE/ACM Transactions on Networking 1998). Confined to
 * the driver's thread.
 */
public final class KnownTasks {

  enum Phase {
    /** A timer waits for the due time. */
    TIMER,
    /** A timer waits for the end of another process's lease. */
    LEASE_TIMER,
    /** Due, and waiting to be claimed. */
    READY,
    /** Claimed by this process, or chosen for its next claim. */
    IN_FLIGHT
  }

  /** What is known of one task. */
  public static final class KnownTask {
    public final long id;
    public final String tenant;
    final int slot;
    Phase phase;
    long wakeNanos;
    long timer;
    int attempt;
    int retries;
    boolean later;

    private KnownTask(long id, String tenant, int slot, Phase phase, long wakeNanos, long timer) {
      this.id = id;
      this.tenant = tenant;
      this.slot = slot;
      this.phase = phase;
      this.wakeNanos = wakeNanos;
      this.timer = timer;
    }
  }

  /** Cancelling it has no effect. */
  private static final long NO_TIMER = -1;

  private static final int MIN_QUOTA = 16;

  /** Together a quarter of a second. */
  private static final int MAX_RETRIES = 8;

  private static final long FIRST_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final int limit;
  private final TimerWheel wheel;
  private final Map<Long, KnownTask> tasks = new HashMap<>();
  private final Map<String, Integer> countByTenant = new HashMap<>();

  /** Those that were not due when their timers were set. */
  private int countLater;

  KnownTasks(int limit, long startNanos) {
    this.limit = limit;
    this.wheel = new TimerWheel(WheelGeometry.DEFAULT, limit, startNanos);
  }

  int timers() {
    return wheel.size();
  }

  int room() {
    return limit - tasks.size();
  }

  @Nullable KnownTask get(long task) {
    return tasks.get(task);
  }

  /**
   * Sets a timer for a task, or moves the one it has to an earlier time.
   *
   * @param lease whether the timer is for the end of a lease
   * @param later whether the task is not due yet; such tasks get at most half of the room
   * @return false if there is no room, so that the ledger must be asked again later
   */
  boolean arm(long id, String tenant, int slot, long wakeNanos, boolean lease, boolean later) {
    KnownTask known = tasks.get(id);
    Phase phase = lease ? Phase.LEASE_TIMER : Phase.TIMER;
    if (known != null) {
      boolean hasTimer = known.phase == Phase.TIMER || known.phase == Phase.LEASE_TIMER;
      if (!hasTimer || (known.phase == phase && known.wakeNanos <= wakeNanos)) {
        return true;
      }
      forget(id);
    } else if (room() <= 0
        || (later && countLater >= Math.max(1, limit / 2))
        || isAtQuota(tenant)) {
      return false;
    }
    long timer = wheel.schedule(wakeNanos, id);
    if (timer == TimerWheel.FULL || timer == TimerWheel.BEYOND_HORIZON) {
      return false;
    }
    KnownTask armed = new KnownTask(id, tenant, slot, phase, wakeNanos, timer);
    tasks.put(id, armed);
    countByTenant.merge(tenant, 1, Integer::sum);
    setLater(armed, later);
    return true;
  }

  private void setLater(KnownTask task, boolean later) {
    if (task.later != later) {
      task.later = later;
      countLater += later ? 1 : -1;
    }
  }

  private boolean isAtQuota(String tenant) {
    return countByTenant.getOrDefault(tenant, 0) >= Math.max(MIN_QUOTA, room());
  }

  /** The task's timer has fired. */
  void ready(KnownTask task) {
    task.phase = Phase.READY;
    task.timer = NO_TIMER;
    setLater(task, false);
  }

  /** Sets a timer for a moment later, each time longer; forgets the task after some times. */
  void retry(KnownTask task, long nowNanos) {
    long pause = FIRST_RETRY_NANOS << task.retries++;
    long timer =
        task.retries > MAX_RETRIES ? TimerWheel.FULL : wheel.schedule(nowNanos + pause, task.id);
    if (timer == TimerWheel.FULL) {
      forget(task.id);
    } else {
      task.phase = Phase.TIMER;
      task.timer = timer;
    }
  }

  void claimed(KnownTask task, int attempt) {
    wheel.cancel(task.timer);
    task.phase = Phase.IN_FLIGHT;
    task.timer = NO_TIMER;
    setLater(task, false);
    task.attempt = attempt;
  }

  void forget(long id) {
    KnownTask known = tasks.remove(id);
    if (known != null) {
      drop(known);
    }
  }

  /** Forgets the tasks of all other slots, except those in flight. */
  void keepOnly(Set<Integer> slots) {
    tasks
        .values()
        .removeIf(
            known -> {
              boolean forgotten = !slots.contains(known.slot) && known.phase != Phase.IN_FLIGHT;
              if (forgotten) {
                drop(known);
              }
              return forgotten;
            });
  }

  private void drop(KnownTask removed) {
    wheel.cancel(removed.timer);
    setLater(removed, false);
    countByTenant.computeIfPresent(
        removed.tenant, (tenant, count) -> count == 1 ? null : count - 1);
  }

  /** Returns a copy with only the tasks in flight, and a wheel that starts at another time. */
  KnownTasks onlyInFlight(long startNanos) {
    KnownTasks copy = new KnownTasks(limit, startNanos);
    tasks.forEach(
        (id, known) -> {
          if (known.phase == Phase.IN_FLIGHT) {
            copy.tasks.put(id, known);
            copy.countByTenant.merge(known.tenant, 1, Integer::sum);
          }
        });
    return copy;
  }

  /** Fires at most {@code most} due timers; returns how many. */
  int advance(long nowNanos, int most, TimerHandler handler) {
    return wheel.advance(nowNanos, most, handler);
  }

  /** No timer fires before this time; {@link Long#MAX_VALUE} if there is none. */
  long nextWakeNanos() {
    return wheel.nextExpiryLowerBound();
  }
}
