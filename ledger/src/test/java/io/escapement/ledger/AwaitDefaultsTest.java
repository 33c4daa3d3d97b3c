package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AwaitDefaultsTest {

  @Test
  void anAwaitHasTheSharedTimeout() {
    AtomicLong timeoutMillis = new AtomicLong();
    await()
        .conditionEvaluationListener(
            poll -> timeoutMillis.set(poll.getElapsedTimeInMS() + poll.getRemainingTimeInMS()))
        .until(() -> true);
    assertThat(timeoutMillis).hasValue(AwaitDefaults.TIMEOUT.toMillis());
  }

  @Test
  void anAwaitDoesNotCatchTheExceptionsOfOtherThreads() {
    Thread.UncaughtExceptionHandler before = Thread.getDefaultUncaughtExceptionHandler();
    await().until(() -> Objects.equals(Thread.getDefaultUncaughtExceptionHandler(), before));
  }

  @Test
  void aSlowConditionIsPolledLessOften() {
    assertThat(AwaitDefaults.pauseAfter(1, Duration.ZERO)).hasMillis(10);
    assertThat(AwaitDefaults.pauseAfter(50, Duration.ofMillis(5))).hasMillis(100);
    assertThat(AwaitDefaults.pauseAfter(2, Duration.ofMillis(200))).hasMillis(400);
    assertThat(AwaitDefaults.pauseAfter(2, Duration.ofSeconds(9))).hasSeconds(1);
  }
}
