package io.escapement.api;

import java.time.Duration;

/**
 * Thrown by a handler to run its task again later, without using a try. The handler's writes are
 * rolled back. It may be the cause of another exception.
 *
 * <p>An {@code @OnSend} method may throw it only if its call was certainly not accepted. From a
 * {@link Channel}, it counts like any other exception.
 */
public final class Snooze extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private static final Duration LONGEST = Duration.ofDays(7);

  private final Duration delay;

  /**
   * Asks for another attempt after a delay.
   *
   * @throws IllegalArgumentException if the delay is negative or longer than seven days
   */
  public Snooze(Duration delay) {
    super("snoozed for " + delay, null, false, false);
    if (delay.isNegative() || delay.compareTo(LONGEST) > 0) {
      throw new IllegalArgumentException(
          "a snooze lasts from 0 to 7 days, not " + delay + "; schedule a new task instead");
    }
    this.delay = delay;
  }

  public Duration delay() {
    return delay;
  }
}
