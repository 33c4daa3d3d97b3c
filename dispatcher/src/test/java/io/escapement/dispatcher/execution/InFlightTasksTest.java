package io.escapement.dispatcher.execution;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class InFlightTasksTest {

  @Test
  void aSmallerLimitHoldsForFurtherClaimsAndAStopStillWaitsForAll() throws InterruptedException {
    InFlightTasks tasks = new InFlightTasks(10);
    assertThat(tasks.reserve(7)).isEqualTo(7);
    tasks.shrink(5);
    assertThat(tasks.hasRoom()).isFalse();
    assertThat(tasks.reserve(1)).isZero();
    tasks.unreserve(4);
    assertThat(tasks.reserve(10)).isEqualTo(2);
    assertThat(tasks.awaitEmpty(Duration.ZERO)).isFalse();
    tasks.unreserve(5);
    assertThat(tasks.awaitEmpty(Duration.ZERO)).isTrue();
  }
}
