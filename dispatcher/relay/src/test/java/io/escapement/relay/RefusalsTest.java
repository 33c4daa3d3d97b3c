package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.TestClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RefusalsTest {

  private final TestClock clock = TestClock.manual();
  private final Refusals refusals = new Refusals(clock);

  @Test
  void thePauseOfATopicDoublesUpToFiveMinutes() {
    for (int seconds : List.of(5, 10, 20, 40, 80, 160, 300, 300)) {
      refusals.refuse("topic", "it is missing");
      clock.advance(Duration.ofSeconds(seconds - 1));
      assertThat(refusals.isPaused("topic")).isTrue();
      clock.advance(Duration.ofSeconds(1));
      assertThat(refusals.isPaused("topic")).isFalse();
    }
  }

  @Test
  void largeRecordsAreTriedAgainAfterFiveMinutes() {
    refusals.tooLarge("topic", 1_000);
    clock.advance(Duration.ofMinutes(5));
    assertThat(refusals.sizeLimit("topic")).isEqualTo(900);
    assertThat(refusals.sizeLimit("other")).isEqualTo(Integer.MAX_VALUE);
    clock.advance(Duration.ofMillis(1));
    assertThat(refusals.sizeLimit("topic")).isEqualTo(Integer.MAX_VALUE);
  }
}
