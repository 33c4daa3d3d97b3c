package io.escapement.dispatcher.discovery;

import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;

/**
 * Where a recurring scan begins. While an old transaction blocks vacuum, a full scan passes the
 * index entries of all tasks that have ended since. So full scans become rare when they are slow,
 * and the others begin shortly before the last one, or at the oldest task that it found. Not
 * thread-safe.
 */
final class LookBack {

  /** A task whose transaction takes longer, and whose hint is lost, waits for a full scan. */
  private static final Duration LONGEST_TRANSACTION = Duration.ofSeconds(15);

  /** For each such time that a full scan takes, the next one is a sweep later. */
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

  /**
   * A scan has succeeded, which began at the given times of the database and of this process.
   *
   * @param oldest the due time of the oldest task that it found; {@code began} if there was none
   */
  void scanned(Instant began, Instant oldest, long beganNanos, long tookNanos) {
    if (recent.equals(OffsetDateTime.MIN)) {
      fullNanos = beganNanos;
      costNanos = tookNanos;
    }
    Instant open = began.minus(LONGEST_TRANSACTION);
    recent = (oldest.isBefore(open) ? oldest : open).atOffset(ZoneOffset.UTC);
  }
}
