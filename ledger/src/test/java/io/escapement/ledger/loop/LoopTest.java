package io.escapement.ledger.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.TestClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class LoopTest {

  private static final Duration HOUR = Duration.ofHours(1);

  private final TestClock clock = TestClock.manual();
  private final Loops loops = new Loops(clock);
  private final List<Thread> turns = new CopyOnWriteArrayList<>();
  private final Loop unstarted = new Loop("loop", new LoopThread("loop"), this::body, clock);
  private boolean failing = true;

  @Test
  void aFailureIsRetriedLaterEachTimeAndReportedForTenSeconds() throws InterruptedException {
    for (long millis : new long[] {50, 100, 200, 400, 800, 1_600, 3_200, 5_000, 5_000}) {
      assertThat(unstarted.runOnce()).contains(Duration.ofMillis(millis));
    }
    assertThat(unstarted.failuresInRow()).isEqualTo(9);
    failing = false;
    assertThat(unstarted.runOnce()).contains(HOUR);
    assertThat(unstarted.failuresInRow()).isZero();
    clock.advance(Duration.ofMillis(9_999));
    assertThat(unstarted.failure()).contains("StackOverflowError: for the test");
    clock.advance(Duration.ofMillis(1));
    assertThat(unstarted.failure()).isEmpty();
  }

  @Test
  void loopsThatRunOneAtATimeWaitForEachOtherButNotForEver() throws InterruptedException {
    for (Duration longestWait : List.of(HOUR, Duration.ofMillis(1))) {
      Loops taking = Loops.oneAtATime(clock, longestWait);
      Semaphore blocked = new Semaphore(0);
      AtomicInteger turns = new AtomicInteger();
      try (Loop _ = taking.repeat("blocked", HOUR, blocked::acquire)) {
        await().until(blocked::hasQueuedThreads);
        try (Loop _ = taking.repeat("waits for its turn", HOUR, turns::incrementAndGet)) {
          await()
              .until(
                  () ->
                      Thread.getAllStackTraces().keySet().stream()
                          .anyMatch(
                              one ->
                                  one.getName().equals("waits for its turn")
                                      && one.getState() == Thread.State.TIMED_WAITING));
          await().until(() -> turns.get() == (longestWait.equals(HOUR) ? 0 : 1));
          blocked.release();
          await().until(() -> turns.get() == 1);
        }
      }
    }
  }

  @Test
  void noLoopWaitsForATurnThatHasBeenBlockedForLong() {
    Loops taking = Loops.oneAtATime(clock, HOUR);
    Semaphore blocked = new Semaphore(0);
    try (Loop _ = taking.repeat("blocked", HOUR, blocked::acquire)) {
      await().until(blocked::hasQueuedThreads);
      clock.advance(HOUR);
      try (Loop _ = taking.repeat("other", HOUR, () -> turns.add(Thread.currentThread()))) {
        await().until(() -> turns.size() == 1);
        blocked.release();
      }
    }
  }

  @Test
  void aFailureIsReportedUntilATurnSucceeds() throws InterruptedException {
    unstarted.runOnce();
    clock.advance(HOUR);
    assertThat(unstarted.failure()).isPresent();
  }

  @Test
  void aPauseEndsOnRequestAndCloseLeavesNoThread() {
    try (Loop loop = loops.repeat("loop", HOUR, () -> turns.add(Thread.currentThread()))) {
      await().until(() -> turns.size() == 1);
      loop.runSoon();
      await().until(() -> turns.size() == 2);
    }
    assertThat(turns).hasSize(2).noneMatch(Thread::isAlive);
  }

  @Test
  void aLoopThatAStrangerInterruptsFinishesAndSaysSo() {
    CountDownLatch finished = new CountDownLatch(2);
    loops.start(
        "loop",
        new Loop.Body() {
          @Override
          public Duration runOnce() {
            Thread.currentThread().interrupt();
            return HOUR;
          }

          @Override
          public Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
            finished.countDown();
            return Optional.empty();
          }

          @Override
          public void finish() {
            finished.countDown();
          }
        });
    await().until(() -> finished.getCount() == 0);
    assertThat(loops.troubles()).containsExactly("loop: java.lang.InterruptedException");
  }

  @Test
  void theInterruptOfAStopIsNoTrouble() {
    Loop loop =
        loops.start(
            "loop",
            () -> {
              turns.add(Thread.currentThread());
              new CountDownLatch(1).await();
              return HOUR;
            });
    await().until(() -> turns.size() == 1);
    loop.stopNow();
    assertThat(loop.awaitEnd(HOUR)).isTrue();
    assertThat(loops.troubles()).isEmpty();
  }

  @Test
  void loopsOfOneThreadTakeTurnsAndOneEndsWithoutTheOther() {
    CountDownLatch blocked = new CountDownLatch(1);
    Loop busy =
        loops.startOn(
            "shared",
            Duration.ZERO,
            "busy",
            () -> {
              turns.add(Thread.currentThread());
              return blocked.getCount() == 0 ? HOUR : Duration.ZERO;
            });
    await().until(() -> !turns.isEmpty());
    Loop blocking =
        loops.startOn(
            "shared",
            Duration.ZERO,
            "blocking",
            () -> {
              turns.add(Thread.currentThread());
              blocked.countDown();
              new CountDownLatch(1).await();
              return HOUR;
            });
    await().until(() -> blocked.getCount() == 0);

    int before = turns.size();
    blocking.stopNow();
    await().until(() -> turns.size() > before);
    busy.close();

    assertThat(loops.troubles()).isEmpty();
    assertThat(turns).allMatch(turns.getFirst()::equals).noneMatch(Thread::isAlive);
  }

  private Duration body() {
    if (failing) {
      throw new StackOverflowError("for the test");
    }
    return HOUR;
  }
}
