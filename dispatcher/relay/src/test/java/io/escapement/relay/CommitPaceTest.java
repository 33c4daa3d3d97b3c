package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitPaceTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a quick broker, and an event during its commit |   2 |     1 |     2 |  9
          the same, and an event that has waited         |   2 |   -20 |     2 |  4
          a busy broker                                  |  10 |     5 |    10 | 20
          a very busy broker                             |  30 |     5 |    30 | 20
          the first event after a quiet time             |  30 | 60000 | 60000 | 10
          a relay that is behind                         | 200 |     5 |   200 |  2
          """)
  void thePauseGrowsWithTheDurationOfTransactionsUnlessTheRelayIsBehind(
      String traffic, long tookMillis, long oldestMillis, long nowMillis, double pauseMillis) {
    CommitPace pace = new CommitPace(0);
    for (int i = 0; i < 100; i++) {
      pace.committed(0, nanos(tookMillis));
    }

    assertThat(pace.pauseNanos(nanos(oldestMillis), nanos(nowMillis)) / 1e6)
        .as(traffic)
        .isCloseTo(pauseMillis, within(0.001));
  }

  private static long nanos(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }
}
