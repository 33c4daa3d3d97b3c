package io.escapement.client;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A record of the pressure topic.
 *
 * @param nearlyFull whether the level is FULL; there may still be room
 * @param pause between two requests
 */
record PressureReport(
    boolean nearlyFull,
    Duration pause,
    long usedTasks,
    long maxTasks,
    long usedBytes,
    long maxBytes) {

  /** Stands for a budget without a recent report. */
  static final PressureReport UNUSED =
      new PressureReport(false, Duration.ZERO, 0, Long.MAX_VALUE, 0, Long.MAX_VALUE);

  /** Null if a field is missing. */
  static @Nullable PressureReport read(Map<?, ?> json) {
    return json.get("waitMs") instanceof Long wait
            && json.get("usedTasks") instanceof Number usedTasks
            && json.get("maxTasks") instanceof Number maxTasks
            && json.get("usedBytes") instanceof Number usedBytes
            && json.get("maxBytes") instanceof Number maxBytes
        ? new PressureReport(
            "FULL".equals(json.get("level")),
            Duration.ofMillis(wait),
            usedTasks.longValue(),
            maxTasks.longValue(),
            usedBytes.longValue(),
            maxBytes.longValue())
        : null;
  }

  boolean hasRoom() {
    return hasMoreRoomThan(UNUSED);
  }

  /** Whether more is free in this budget than is used in the other. */
  boolean hasMoreRoomThan(PressureReport other) {
    return maxTasks - usedTasks > other.usedTasks && maxBytes - usedBytes > other.usedBytes;
  }
}
