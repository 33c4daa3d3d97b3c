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

  public AwaitDefaults() {
    Awaitility.setDefaultTimeout(TIMEOUT);
    Awaitility.setDefaultPollDelay(Duration.ZERO);
    // Most conditions open a connection, so a long wait polls less often.
    Awaitility.setDefaultPollInterval(
        (polls, previous) -> Duration.ofMillis(Math.min(10L * polls, 100)));
    // The handler is JVM-wide: a thread of one test would fail the await of another.
    Awaitility.doNotCatchUncaughtExceptionsByDefault();
  }
}
