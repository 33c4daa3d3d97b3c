package io.escapement.test;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.concurrent.atomic.AtomicLong;

/** The system's clock plus the time that the current test has advanced. */
final class TestClock extends Clock {

  private static final AtomicLong AHEAD_MILLIS = new AtomicLong();

  private final ZoneId zone;

  TestClock(ZoneId zone) {
    this.zone = zone;
  }

  static Duration ahead() {
    return Duration.ofMillis(AHEAD_MILLIS.get());
  }

  static void advance(long millis) {
    AHEAD_MILLIS.addAndGet(millis);
  }

  static void reset() {
    AHEAD_MILLIS.set(0);
  }

  @Override
  public Instant instant() {
    return Instant.now().plus(ahead());
  }

  @Override
  public ZoneId getZone() {
    return zone;
  }

  @Override
  public Clock withZone(ZoneId other) {
    return new TestClock(other);
  }
}
