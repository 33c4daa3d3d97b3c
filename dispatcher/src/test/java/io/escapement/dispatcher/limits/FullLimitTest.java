package io.escapement.dispatcher.limits;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FullLimitTest {

  private final FullLimit limit = new FullLimit();

  @Test
  void offersGrowWhileThereIsRoomAndFallToAFewWhenThereIsNone() {
    assertThat(IntStream.range(0, 4).map(i -> claim(0, 1_000))).containsExactly(4, 8, 16, 32);
    assertThat(IntStream.range(0, 6).map(i -> claim(10L * i, 0)))
        .containsExactly(64, 32, 16, 8, 4, 4);
  }

  @Test
  void nothingIsOfferedBeforeTheRetryUnlessAPlaceIsFreed() {
    claim(0, 0);
    assertThat(claim(9, 0)).isZero();
    limit.placeFreed(9);
    assertThat(claim(9, 1)).isEqualTo(5);
  }

  /** Returns how many tasks were offered. Refused ones are to come back 10 nanoseconds later. */
  private int claim(long nowNanos, int room) {
    int offered = 0;
    for (; limit.takesOffer(nowNanos); offered++) {
      limit.offered(1);
    }
    for (int i = room; i < offered; i++) {
      limit.refused(nowNanos + 10);
    }
    limit.claimEnded();
    return offered;
  }
}
