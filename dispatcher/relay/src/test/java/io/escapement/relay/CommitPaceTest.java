package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommitPaceTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          one client that waits for each receipt |    2 |   5 |     5 | 10
          some clients                           |    5 |   5 |     5 | 25
          many clients                           | 1000 |   5 |     5 | 45
          the first event after a quiet time     | 1000 |   5 | 60000 | 10
          a relay that is behind                 | 1000 | 200 |   200 |  2
          """)
  void thePauseGrowsWithTheTrafficUnlessTheRelayIsBehind(
      String traffic, int transactions, long endMillis, long nowMillis, long pauseMillis) {
    CommitPace pace = new CommitPace();
    pace.committed(transactions, 0, nanos(endMillis));

    assertThat(pace.pauseNanos(nanos(nowMillis))).as(traffic).isEqualTo(nanos(pauseMillis));
  }

  private static long nanos(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }
}
