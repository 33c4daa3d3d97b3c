package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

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
}
