package io.escapement.relay;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitPaceTest {

  @ParameterizedTest
  @CsvSource({"1, 24", "22, 3", "24, 2", "200, 2"})
  void transactionsBegin25MillisecondsApartAndLeaveTimeForMarkers(long took, long pause) {
    assertThat(CommitPace.pauseNanos(MILLISECONDS.toNanos(took)))
        .isEqualTo(MILLISECONDS.toNanos(pause));
  }
}
