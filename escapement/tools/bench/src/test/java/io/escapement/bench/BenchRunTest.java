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

  @Test
  void aDeadWorkerEndsTheWaitAlthoughTheCountGrows() {
    assertThatThrownBy(() -> awaitFive(jobs::incrementAndGet, new DeadWorker("relay", null)))
        .hasMessage("relay has ended");
  }

  private record DeadWorker(String name, ProcessHandle handle) implements Worker {
    @Override
    public void requireAlive() {
      throw new IllegalStateException(name + " has ended");
    }

    @Override
    public void close() {}
  }

  private static long awaitFive(LongSupplier count, Worker... alive) throws IOException {
    try (BenchRun run = BenchRun.onConfiguredServers(null, () -> false, line -> {})) {
      return run.awaitCount("5 jobs", Duration.ZERO, List.of(alive), count, 5);
    }
  }
}
