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
    long maxBytes,
    long reservedTasks,
    long reservedBytes) {

  /** Stands for a budget without a recent report. */
  static final PressureReport UNUSED =
      new PressureReport(false, Duration.ZERO, 0, Long.MAX_VALUE, 0, Long.MAX_VALUE, 0, 0);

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
            maxBytes.longValue(),
            json.get("reservedTasks") instanceof Number tasks ? tasks.longValue() : 0,
            json.get("reservedBytes") instanceof Number bytes ? bytes.longValue() : 0)
        : null;
  }

  boolean hasRoom() {
    return spares(UNUSED);
  }

  /**
   * Whether this report of the whole ledger exempts a tenant from its pause. In tasks and in bytes,
   * the tenant must be within its reservation, or use less than is free.
   */
  boolean spares(PressureReport tenant) {
    return tenant.usedTasks < Math.max(tenant.reservedTasks, maxTasks - usedTasks)
        && tenant.usedBytes < Math.max(tenant.reservedBytes, maxBytes - usedBytes);
  }
}
