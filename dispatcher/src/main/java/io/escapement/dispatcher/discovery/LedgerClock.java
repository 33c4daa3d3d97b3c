package io.escapement.dispatcher.discovery;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * An estimate of the database's clock between round trips. It is never ahead, so timers never fire
 * early.
 *
 * <p>The database reads its clock some time between the sending of a statement and the arrival of
 * the answer. This clock assumes the arrival, so it is behind by at most the shortest recent round
 * trip. A reading that contradicts the earlier ones comes from another server, as after a failover,
 * and replaces them. Not thread-safe. The host's wall clock is not used.
 */
final class LedgerClock {

  /** How many recent readings are kept. */
  private static final int READINGS = 8;

  /** Clocks that are being adjusted run faster or slower by up to one part in this many. */
  private static final long DRIFT_DIVISOR = 1_000;

  private static final long SLACK_NANOS = 1_000_000;

  private record Reading(long offsetNanos, long roundTripNanos, long arrivedNanos) {

    /** Whether the ranges of the possible offsets don't overlap, even if the clocks drift. */
    boolean contradicts(Reading earlier) {
      long slack = SLACK_NANOS + (arrivedNanos - earlier.arrivedNanos) / DRIFT_DIVISOR;
      return offsetNanos > earlier.offsetNanos + earlier.roundTripNanos + slack
          || offsetNanos + roundTripNanos < earlier.offsetNanos - slack;
    }
  }

  private final Deque<Reading> recent = new ArrayDeque<>(READINGS);

  /** The recent reading with the shortest round trip. */
  private @Nullable Reading best;

  /**
   * Adds a reading.
   *
   * @param sentNanos the monotonic clock before the statement was sent
   * @param arrivedNanos the monotonic clock after its answer
   */
  void read(Instant database, long sentNanos, long arrivedNanos) {
    Reading reading =
        new Reading(epochNanos(database) - arrivedNanos, arrivedNanos - sentNanos, arrivedNanos);
    if (best != null && reading.contradicts(best)) {
      recent.clear();
    }
    if (recent.size() == READINGS) {
      recent.removeFirst();
    }
    recent.addLast(reading);
    best = Collections.min(recent, Comparator.comparingLong(Reading::roundTripNanos));
  }

  void reset() {
    recent.clear();
    best = null;
  }

  boolean isSet() {
    return best != null;
  }

  /** The earliest time that the database's clock can show, in nanoseconds since the epoch. */
  long nanosAt(long monotonicNanos) {
    if (best == null) {
      throw new IllegalStateException("the database's clock has not been read yet");
    }
    return best.offsetNanos + monotonicNanos;
  }

  Instant at(long monotonicNanos) {
    return instant(nanosAt(monotonicNanos));
  }

  /** How far behind the database's clock this one may be; 0 before the first reading. */
  long errorNanos() {
    return best == null ? 0 : best.roundTripNanos;
  }

  static long epochNanos(Instant instant) {
    return Math.addExact(
        Math.multiplyExact(instant.getEpochSecond(), 1_000_000_000L), instant.getNano());
  }

  static Instant instant(long epochNanos) {
    return Instant.ofEpochSecond(
        Math.floorDiv(epochNanos, 1_000_000_000L), Math.floorMod(epochNanos, 1_000_000_000L));
  }
}
