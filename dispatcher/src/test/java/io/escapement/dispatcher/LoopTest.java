package io.escapement.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LoopTest {

  private final TestClock clock = TestClock.manual();
  private final Map<String, String> failures = new HashMap<>();
  private final Loop loop = new Loop("loop", failures, this::body, () -> {}, () -> {}, clock);
  private boolean failing = true;

  @Test
  void aFailureIsRetriedLaterEachTimeAndReportedForTenSeconds() throws InterruptedException {
    assertThat(loop.runOnce()).isEqualTo(50);
    assertThat(loop.runOnce()).isEqualTo(100);
    failing = false;
    clock.advance(Duration.ofMillis(9_999));
    assertThat(loop.runOnce()).isEqualTo(10_000);
    assertThat(failures).containsOnlyKeys("loop");
    clock.advance(Duration.ofMillis(1));
    assertThat(loop.runOnce()).isEqualTo(60_000);
    assertThat(failures).isEmpty();
  }

  @Test
  void aLoopIsBrokenFromEightFailuresInARowUntilItSucceeds() throws InterruptedException {
    for (int i = 0; i < 8; i++) {
      assertThat(loop.isBroken()).isFalse();
      loop.runOnce();
    }
    assertThat(loop.isBroken()).isTrue();
    failing = false;
    loop.runOnce();
    assertThat(loop.isBroken()).isFalse();
  }

  private Duration body() {
    if (failing) {
      throw new IllegalStateException("for the test");
    }
    return Duration.ofMinutes(1);
  }
}
