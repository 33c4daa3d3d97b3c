package io.escapement.dispatcher.discovery;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/**
 * Chooses where a recurring scan begins. While an old transaction blocks vacuum, a full scan reads
 * the index entries of all tasks that have ended since. So the slower full scans are, the less
 * often they run. The other scans begin shortly before the time of the previous scan. Not
 * thread-safe.
 */
final class LookBack {

  /** If a transaction locks a task for longer than this, only a full scan finds the task. */
  private static final Duration LONGEST_TRANSACTION = Duration.ofSeconds(15);

  /** Full scans are one sweep interval apart for every 15 ms that the last one took. */
  private static final long COST_PER_SWEEP_NANOS = Duration.ofMillis(15).toNanos();

  private static final long LONGEST_PAUSE_NANOS = Duration.ofMinutes(10).toNanos();

  private final long sweepNanos;
  private OffsetDateTime recent = OffsetDateTime.MIN;
  private long fullNanos;
  private long costNanos;

  LookBack(Duration sweep) {
    this.sweepNanos = sweep.toNanos();
  }

  /** The next scan is a full one. */
  void rewind() {
    recent = OffsetDateTime.MIN;
  }

  OffsetDateTime from(long nowNanos) {
    long sweeps = Math.max(1, costNanos / COST_PER_SWEEP_NANOS);
    if (nowNanos - fullNanos >= Math.min(LONGEST_PAUSE_NANOS, sweeps * sweepNanos)) {
      rewind();
    }
    return recent;
  }

  /** A scan has succeeded, which began at the given times of the database and of this process. */
  void scanned(Instant began, long beganNanos, long tookNanos) {
    if (recent.equals(OffsetDateTime.MIN)) {
      fullNanos = beganNanos;
      costNanos = tookNanos;
    }
    recent = began.minus(LONGEST_TRANSACTION).atOffset(ZoneOffset.UTC);
  }
}
