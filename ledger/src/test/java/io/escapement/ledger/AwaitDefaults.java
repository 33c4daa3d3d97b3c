package io.escapement.ledger;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.Extension;

/**
 * Configures Awaitility before the first test. JUnit loads it as a service in every module that
 * depends on the ledger's test jar. The timeout of a whole test is {@code test.timeout} in the root
 * pom.
 */
public final class AwaitDefaults implements Extension {

  /** How long a test waits for something that must happen. Use it for futures and latches too. */
  public static final Duration TIMEOUT =
      Boolean.getBoolean("chaos") ? Duration.ofMinutes(30) : Duration.ofMinutes(2);

  private static final ThreadLocal<Long> LAST_PAUSE_NANOS = new ThreadLocal<>();

  public AwaitDefaults() {
    Awaitility.setDefaultTimeout(TIMEOUT);
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    Awaitility.setDefaultPollInterval(AwaitDefaults::pause);
    // The handler is JVM-wide: a thread of one test would fail the await of another.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }

  private static Duration pause(int polls, Duration previous) {
    long now = System.nanoTime();
    Long last = LAST_PAUSE_NANOS.get();
    LAST_PAUSE_NANOS.set(now);
    boolean first = polls <= 1 || last == null;
    return pauseAfter(polls, first ? Duration.ZERO : Duration.ofNanos(now - last).minus(previous));
  }

  /** A long wait polls less often, and a slow condition leaves the CPU to what it waits for. */
  static Duration pauseAfter(int polls, Duration condition) {
    long millis = Math.max(Math.min(10L * polls, 100), 2 * condition.toMillis());
    return Duration.ofMillis(Math.min(millis, 1_000));
  }
}
