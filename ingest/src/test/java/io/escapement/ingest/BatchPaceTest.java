package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class BatchPaceTest {

  private final AtomicLong clock = new AtomicLong();
  private final BatchPace pace = new BatchPace(500, clock::get);

  @Test
  void recordsThatTheLedgerDecidesAtEaseDoNotWait() throws Exception {
    decide(pace, 1, Duration.ofMillis(1));
    clock.addAndGet(Duration.ofNanos(500_000).toNanos());

    assertThat(pace.pauseNanos()).isZero();
  }

  @Test
  void smallBatchesAreHalfTheirDurationApart() throws Exception {
    decide(pace, 1, Duration.ofMillis(4));

    assertThat(Duration.ofNanos(pace.pauseNanos()))
        .isCloseTo(Duration.ofMillis(2), Duration.ofNanos(50_000));
  }

  @Test
  void aSlowLedgerGetsItsNextBatchAtOnce() throws Exception {
    decide(pace, 1, Duration.ofMillis(20));

    assertThat(pace.pauseNanos()).isZero();
  }

  @Test
  void nothingWaitsAfterALargeBatchOrACommand() throws Exception {
    decide(pace, 250, Duration.ofMillis(4));
    assertThat(pace.pauseNanos()).isZero();

    BatchPace commands = new BatchPace(1, clock::get);
    decide(commands, 1, Duration.ofMillis(4));
    assertThat(commands.pauseNanos()).isZero();
  }

  /** Often enough for the average to settle. */
  private void decide(BatchPace of, int records, Duration time) throws Exception {
    for (int i = 0; i < 200; i++) {
      of.submitted(records, () -> clock.addAndGet(time.toNanos())).call();
    }
  }
}
