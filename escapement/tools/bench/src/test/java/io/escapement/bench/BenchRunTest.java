package io.escapement.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class BenchRunTest {

  private final AtomicLong jobs = new AtomicLong();

  @Test
  void waitsBeyondTheLimitWhileACountGrows() throws IOException {
    assertThat(awaitFive(() -> jobs.addAndGet(2))).isEqualTo(6);
  }

  @Test
  void reportsWhereACountStopped() {
    assertThatThrownBy(() -> awaitFive(() -> Math.min(3, jobs.incrementAndGet())))
        .hasMessageEndingWith("for 5 jobs, stuck at 3");
  }

  private static long awaitFive(LongSupplier count) throws IOException {
    try (BenchRun run = BenchRun.onConfiguredServers(null, () -> false, line -> {})) {
      return run.awaitCount("5 jobs", Duration.ZERO, List.of(), count, 5);
    }
  }
}
