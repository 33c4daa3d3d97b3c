package io.escapement.wheel;

/**
 * The tick length, number of levels and slots per level of a {@link TimerWheel}.
 *
 * <p>A slot of level 0 is one tick wide; a slot of any other level is as wide as the whole level
 * below. All levels together span {@code slotsPerLevel} to the power of {@code levels} ticks; a
 * timer is accepted if its tick is less than that far ahead.
 *
 * <ul>
 *   <li>A longer tick makes timers less accurate and wakes the driver less often.
 *   <li>More slots mean fewer moves between levels; each slot takes four bytes and a bit.
 *   <li>More levels mean a longer horizon; a timer is moved at most {@code levels - 1} times.
 * </ul>
 *
 * <p>With a single slot, only timers that are already due are accepted.
 *
 * @param tickNanos the length of a tick in nanoseconds, at least 1; any length, not only powers of
 *     two
 * @param slotsPerLevel from 1 to {@link #MAX_SLOTS_PER_LEVEL}; powers of two are a little faster
 * @param levels at least 1; at most as many as keep the span within {@link #MAX_SPAN_TICKS}
 */
public record WheelGeometry(long tickNanos, int slotsPerLevel, int levels) {
  /** In wider levels, finding the next slot in use would dominate. */
  public static final int MAX_SLOTS_PER_LEVEL = 1 << 20;

  /** The maximum span, because a timer stores 32 bits of its tick: 49 days of milliseconds. */
  public static final long MAX_SPAN_TICKS = 1L << 32;

  private static final int MAX_LEVELS = 32;

  /** One millisecond, 3 levels of 256 slots: a horizon of four and a half hours. */
  public static final WheelGeometry DEFAULT = new WheelGeometry(1_000_000, 256, 3);

  /**
   * Checks the values.
   *
   * @throws IllegalArgumentException if a value or the span is out of bounds
   */
  public WheelGeometry {
    if (tickNanos < 1) {
      throw new IllegalArgumentException("tickNanos must be at least 1, not " + tickNanos);
    }
    if (slotsPerLevel < 1 || slotsPerLevel > MAX_SLOTS_PER_LEVEL) {
      throw new IllegalArgumentException(
          "slotsPerLevel must be from 1 to " + MAX_SLOTS_PER_LEVEL + ", not " + slotsPerLevel);
    }
    if (levels < 1 || levels > MAX_LEVELS) {
      throw new IllegalArgumentException(
          "levels must be from 1 to " + MAX_LEVELS + ", not " + levels);
    }
    if (Math.pow(slotsPerLevel, levels) > MAX_SPAN_TICKS) {
      throw new IllegalArgumentException(
          levels
              + " levels of "
              + slotsPerLevel
              + " slots span more than "
              + MAX_SPAN_TICKS
              + " ticks: take fewer of either, or a longer tick");
    }
  }

  /**
   * A timer {@code spanTicks() - 1} ticks ahead is accepted, one {@code spanTicks()} ahead is not.
   */
  public long spanTicks() {
    // Exact, because the result is an integer below 2^53.
    return (long) Math.pow(slotsPerLevel, levels);
  }

  /** The longest delay that is accepted at any time, capped at {@link Long#MAX_VALUE}. */
  public long horizonNanos() {
    long wholeTicks = spanTicks() - 1;
    return wholeTicks > Long.MAX_VALUE / tickNanos ? Long.MAX_VALUE : wholeTicks * tickNanos;
  }
}
