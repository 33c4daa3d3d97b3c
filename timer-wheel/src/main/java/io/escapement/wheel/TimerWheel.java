package io.escapement.wheel;

import java.util.Objects;

/**
 * A hierarchical timing wheel for millions of timers.
 *
 * <p>{@link #schedule} takes a deadline and a {@code long} payload and returns a handle for {@link
 * #cancel}. {@link #advance} fires the timers that are due. The algorithm is scheme 7 of Varghese
 * and Lauck, <i>Hashed and Hierarchical Timing Wheels</i> (SOSP 1987; IEEE/ACM Transactions on
 * Networking 5(6), 1997), with a bit set of the slots in use, so that time can jump without a step
 * for every tick.
 *
 * <p><b>Time.</b> All times are nanoseconds from an origin that the caller chooses, for example
 * those of {@link System#nanoTime()}. They may be negative and must not wrap around. {@link
 * Long#MAX_VALUE} means never and is always beyond the horizon. The wheel reads no clock: its time
 * is the latest that was passed to {@link #advance}.
 *
 * <p><b>Accuracy.</b> A timer never fires before its deadline. It fires in the first advance that
 * reaches the end of its tick, so at most one tick late, however far time jumps. A timer scheduled
 * at or before the wheel's time fires in the next advance.
 *
 * <p><b>Cost.</b> Schedule, cancel and fire take constant time. Each timer moves at most once per
 * level above the lowest. An advance with nothing due is two comparisons. Memory is allocated only
 * when more timers wait than ever before, and is not released. A timer takes 20 bytes, up to half
 * as much again after the arrays have grown, plus up to 512 bytes for each slot in use. The records
 * of cancelled timers are removed later, which at worst doubles the memory.
 *
 * <p><b>Order.</b> Timers fire in the order of their ticks, and in no particular order within a
 * tick. Timers that were due when they were scheduled come first.
 *
 * <p><b>Threads.</b> Not thread-safe: one thread owns the wheel. Others use a {@link TimerHandoff}.
 *
 * <p><b>Failure.</b> Expected outcomes are return values: {@link #BEYOND_HORIZON}, {@link #FULL},
 * false from {@link #cancel}. An exception from a handler ends the advance; its timer has fired,
 * and the others fire in the next advance.
 */
public final class TimerWheel {
  /** Returned by {@link #schedule}: too far ahead; schedule it again closer to its deadline. */
  public static final long BEYOND_HORIZON = -1;

  /** Returned by {@link #schedule}: the wheel holds {@code maxTimers} timers. */
  public static final long FULL = -2;

  /** Upper limit for {@code maxTimers}. */
  public static final int MAX_TIMERS = 1 << 27;

  /** Returned by {@link #nextExpiryLowerBound()} when the wheel is empty. */
  public static final long NEVER = Long.MAX_VALUE;

  /** Up to this many records of cancelled timers are not worth a sweep. */
  private static final int DEAD_ALLOWANCE = 1024;

  private static final long ALREADY_DUE = Long.MIN_VALUE;

  private final Ticks ticks;
  private final long spanTicks;
  private final int maxTimers;
  private final Handles handles;
  private final Levels levels;

  /** Everything due up to this time has fired. */
  private long clockNanos;

  /** The end of the hand's tick. The hand may lag behind the clock while nothing is due. */
  private long handEndNanos;

  /**
   * No slot has to be emptied before this time. During an advance or a visit it is the earliest
   * possible time, so that a nested advance reaches the check that rejects it.
   */
  private long nextEventNanos = NEVER;

  /** Set by a cancellation: the next event may be later than {@link #nextEventNanos}. */
  private boolean nextEventStale;

  private boolean turning;
  private boolean visiting;

  /**
   * Creates an empty wheel.
   *
   * @param maxTimers how many timers may be pending at once, from 1 to {@link #MAX_TIMERS}; memory
   *     grows with use, not with this
   * @param startNanos the wheel's initial time
   * @throws IllegalArgumentException if {@code maxTimers} is out of bounds
   */
  public TimerWheel(WheelGeometry geometry, int maxTimers, long startNanos) {
    this(geometry, maxTimers, startNanos, DEAD_ALLOWANCE, Handles.LAST_GENERATION);
  }

  TimerWheel(
      WheelGeometry geometry,
      int maxTimers,
      long startNanos,
      int deadAllowance,
      int lastGeneration) {
    if (maxTimers < 1 || maxTimers > MAX_TIMERS) {
      throw new IllegalArgumentException(
          "maxTimers must be from 1 to " + MAX_TIMERS + ", not " + maxTimers);
    }
    this.maxTimers = maxTimers;
    ticks = new Ticks(geometry.tickNanos());
    spanTicks = geometry.spanTicks();
    handles = new Handles(lastGeneration);
    levels = new Levels(geometry, ticks, handles, deadAllowance, ticks.atOrBefore(startNanos));
    clockNanos = startNanos;
    handEndNanos = ticks.endNanos(levels.hand());
  }

  /**
   * Schedules a timer. Constant time.
   *
   * @return a positive handle, or {@link #BEYOND_HORIZON} or {@link #FULL} (both negative) if
   *     nothing was scheduled
   */
  public long schedule(long deadlineNanos, long payload) {
    if (clockNanos >= handEndNanos) {
      moveHandToClock();
    }
    long hand = levels.hand();
    long tick = ticks.atOrAfter(deadlineNanos);
    boolean due = tick <= hand;
    if (!due && (tick > ticks.last() || Long.compareUnsigned(tick - hand, spanTicks) >= 0)) {
      return BEYOND_HORIZON;
    }
    if (handles.live() == maxTimers) {
      return FULL;
    }
    if (due) {
      nextEventNanos = ALREADY_DUE;
      return levels.addArrival(payload);
    }
    int level = levels.level(tick);
    nextEventNanos = Math.min(nextEventNanos, ticks.startNanos(levels.event(tick, level)));
    return levels.add(tick, level, payload);
  }

  /**
   * Cancels a timer. Constant time.
   *
   * @param handle returned by {@link #schedule}; any other value is harmless
   * @return false if the timer has fired, was cancelled or cleared before, or never existed
   */
  public boolean cancel(long handle) {
    if (!handles.kill(handle)) {
      return false;
    }
    nextEventStale = true;
    if (!visiting) {
      levels.sweep();
    }
    return true;
  }

  /**
   * Moves the wheel's time forward and fires the timers that are due, at most {@code limit} of
   * them. If the limit is reached, the wheel's time stays at the tick of the last timer, and the
   * next advance continues from there. A time before the wheel's has no effect.
   *
   * <p>The handler may call any method but this one. A timer that it schedules at or before the
   * firing tick fires in the next advance; one that it schedules later, up to {@code nowNanos},
   * fires in this one.
   *
   * @return how many fired; if fewer than {@code limit}, no due timer is left
   * @throws IllegalArgumentException if {@code limit} is less than 1
   * @throws IllegalStateException if called by a handler or visitor
   */
  public int advance(long nowNanos, int limit, TimerHandler handler) {
    if (limit < 1) {
      throw new IllegalArgumentException("limit must be at least 1, not " + limit);
    }
    if (nowNanos < nextEventNanos) {
      clockNanos = Math.max(clockNanos, nowNanos);
      return 0;
    }
    if (turning || visiting) {
      throw new IllegalStateException("a handler or visitor must not advance the wheel");
    }
    return turn(nowNanos, limit, Objects.requireNonNull(handler, "handler"));
  }

  /**
   * Returns a time before which no advance fires anything: a driver may sleep until then, unless a
   * timer is scheduled meanwhile. If the next timer is on level 0, this is exactly when it fires.
   * Otherwise it is when the timer moves to a lower level; an advance to that time yields a later
   * bound. Takes one comparison, or a search if timers were cancelled since the last call.
   *
   * @return {@link #NEVER} if the wheel is empty; the wheel's time if a timer is already due. The
   *     value may be too early during an advance or a visit
   */
  public long nextExpiryLowerBound() {
    if (nextEventStale && !turning && !visiting) {
      noteNextEvent();
    }
    return Math.max(nextEventNanos, clockNanos);
  }

  /** The number of pending timers. */
  public int size() {
    return handles.live();
  }

  /**
   * Cancels all timers. The time taken grows with the largest number of timers that the wheel has
   * held. Memory is not released.
   *
   * @throws IllegalStateException if called by a visitor
   */
  public void clear() {
    if (visiting) {
      throw new IllegalStateException("a visitor must not clear the wheel");
    }
    levels.clear();
    nextEventNanos = turning ? ALREADY_DUE : NEVER;
  }

  /**
   * Visits the pending timers in no particular order. The visitor may schedule and cancel, but
   * neither advance nor clear. A timer that is added or removed during the visit is visited at most
   * once. The time taken grows with the largest number of timers that the wheel has held.
   */
  public void forEach(TimerHandler visitor) {
    boolean nested = visiting;
    visiting = true;
    nextEventNanos = ALREADY_DUE;
    try {
      levels.forEach(visitor);
    } finally {
      visiting = nested;
      if (!visiting && !turning) {
        noteNextEvent();
      }
    }
  }

  /** How many times a timer has moved to a lower level, which is the cost of the hierarchy. */
  public long moves() {
    return levels.moves();
  }

  /** The size of the arrays, without their headers. */
  long heapBytes() {
    return handles.heapBytes() + levels.heapBytes();
  }

  /** Records of cancelled timers that have not been dropped. */
  int dead() {
    return handles.dead();
  }

  private int turn(long nowNanos, int limit, TimerHandler handler) {
    if (clockNanos >= handEndNanos) {
      moveHandToClock();
    }
    long target = ticks.atOrBefore(nowNanos);
    if (target < levels.hand()) {
      return 0;
    }
    turning = true;
    nextEventNanos = ALREADY_DUE;
    boolean complete = false;
    try {
      levels.admitArrivals();
      int fired = levels.fire(limit, handler);
      while (fired < limit) {
        long event = levels.nextEvent();
        if (event > target || event == Levels.NEVER) {
          levels.moveHand(target);
          clockNanos = Math.max(clockNanos, nowNanos);
          noteEvent(event);
          complete = true;
          break;
        }
        levels.enter(event);
        fired += levels.fire(limit - fired, handler);
      }
      return fired;
    } finally {
      turning = false;
      handEndNanos = ticks.endNanos(levels.hand());
      if (!complete) {
        clockNanos = Math.max(clockNanos, ticks.startNanos(levels.hand()));
        noteNextEvent();
      }
    }
  }

  private void noteNextEvent() {
    if (levels.hasDue()) {
      nextEventNanos = ALREADY_DUE;
      nextEventStale = false;
    } else {
      noteEvent(levels.nextEvent());
    }
  }

  private void noteEvent(long tick) {
    if (levels.hasArrivals()) {
      nextEventNanos = ALREADY_DUE;
    } else {
      nextEventNanos = tick == Levels.NEVER ? NEVER : ticks.startNanos(tick);
    }
    nextEventStale = false;
  }

  private void moveHandToClock() {
    levels.moveHand(Math.max(levels.hand(), ticks.atOrBefore(clockNanos)));
    handEndNanos = ticks.endNanos(levels.hand());
  }
}
