package io.escapement.views;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import org.jspecify.annotations.Nullable;

/**
 * How full a budget is, and how long each producer should wait between two requests for it.
 *
 * <p>The wait is set by feedback control, because the number of producers is unknown. It is
 * adjusted until tasks arrive as fast as they end, with the budget about two thirds full. The
 * budget then never runs empty while there is work, and has room for the requests that arrive
 * before producers learn of a change.
 *
 * <p>Tasks that are due much later can keep a budget above that target, and no wait would lower it.
 * So producers may always send fast enough to use the free room within a few seconds. While the
 * fill level is steady, the rate at which tasks end is added to that allowance.
 *
 * @param at when the ledger reported the budget, in milliseconds since the epoch
 */
record Pressure(Level level, long waitMs, @JsonUnwrapped Budget budget, long at) {

  /** With hysteresis, so that a budget near a threshold does not alternate. */
  enum Level {
    OPEN,
    FILLING,
    FULL
  }

  private static final double FILLING_FROM = 0.5;
  private static final double OPEN_BELOW = 0.4;
  private static final double FULL_FROM = 0.9;
  private static final double FULL_UNTIL = 0.8;

  private static final double TARGET = 0.7;

  /** The time in which a difference from the target is to be corrected. */
  private static final double CORRECTION_SECONDS = 5;

  /**
   * The free room must exceed the tasks that end in this time. A full budget is steady too, and its
   * report can show the tasks that ended in the last second as free room.
   */
  private static final double LEAST_ROOM_SECONDS = 1.1;

  private static final double FIRST_WAIT_MS = 50;
  private static final double LONGEST_WAIT_MS = 60_000;

  /** Shorter waits are rounded down to 0. */
  private static final double SHORTEST_WAIT_MS = 10;

  /** The wait grows by at most this factor with each report, because the drain rate is noisy. */
  private static final double LARGEST_FACTOR = 4;

  /** The wait shrinks by at most this factor in a second. */
  private static final double SMALLEST_FACTOR = 0.5;

  /** Below this, a budget counts as not draining. */
  private static final double STALLED_PER_SECOND = 0.1;

  static Pressure next(@Nullable Pressure before, Budget budget, long at) {
    Level level = level(before == null ? Level.OPEN : before.level, budget.fill());
    return new Pressure(level, wait(before, level, budget, at), budget, at);
  }

  private static Level level(Level before, double fill) {
    if (fill >= (before == Level.FULL ? FULL_UNTIL : FULL_FROM)) {
      return Level.FULL;
    }
    return fill >= (before == Level.OPEN ? FILLING_FROM : OPEN_BELOW) ? Level.FILLING : Level.OPEN;
  }

  private static long wait(@Nullable Pressure before, Level level, Budget budget, long at) {
    if (budget.usedTasks() == 0) {
      return 0;
    }
    if (before == null) {
      return level == Level.FULL ? (long) FIRST_WAIT_MS : 0;
    }
    double fill = budget.fill();
    double seconds = Math.max(at - before.at, 500) / 1_000.0;
    // All rates are parts of the budget per second.
    double drained = budget.drainPerSecond() * fill / budget.usedTasks();
    double growth = (fill - before.budget.fill()) / seconds;
    double arrived = Math.max(0, growth + drained);
    double wanted = Math.max(drained + (TARGET - fill) / CORRECTION_SECONDS, drained / 10);
    double room = 1 - fill;
    // A backlog of due tasks would fall to the target, or grow if more is admitted. A steady level
    // above the target indicates tasks that are due later.
    boolean steady = Math.abs(growth) < Math.min(room / 2, (fill - TARGET) / CORRECTION_SECONDS);
    double reused = steady && room > drained * LEAST_ROOM_SECONDS ? drained : 0;
    wanted = Math.max(wanted, reused + room / CORRECTION_SECONDS);
    double wait = before.waitMs;
    if (fill < before.budget.fill() && before.budget.drainPerSecond() < STALLED_PER_SECOND) {
      // A stalled budget has begun to drain, so drop the long wait that built up during the stall.
      wait = Math.min(wait, FIRST_WAIT_MS);
    }
    if (level != Level.OPEN && arrived >= wanted) {
      wait = Math.max(wait, FIRST_WAIT_MS);
    }
    double factor = wanted <= 0 ? LARGEST_FACTOR : arrived / wanted;
    wait *= Math.clamp(factor, Math.pow(SMALLEST_FACTOR, Math.max(1, seconds)), LARGEST_FACTOR);
    return wait < SHORTEST_WAIT_MS ? 0 : (long) Math.min(wait, LONGEST_WAIT_MS);
  }
}
