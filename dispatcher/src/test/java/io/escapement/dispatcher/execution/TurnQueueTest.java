package io.escapement.dispatcher.execution;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TurnQueueTest {

  private final Set<Thread> all = ConcurrentHashMap.newKeySet();

  @AutoClose
  private final ThreadPoolExecutor threads =
      new ThreadPoolExecutor(
          4,
          4,
          0,
          TimeUnit.SECONDS,
          new TurnQueue(),
          body -> {
            Thread thread = new Thread(body);
            all.add(thread);
            return thread;
          });

  @Test
  void jobsThatDoNotOverlapRunOnOneThread() throws Exception {
    threads.prestartAllCoreThreads();
    Set<Thread> used = ConcurrentHashMap.newKeySet();
    for (int job = 1; job <= 8; job++) {
      awaitIdle();
      used.add(threads.submit(Thread::currentThread).get());
    }
    assertThat(used).hasSize(1);
  }

  /** Resizing interrupts the idle threads. */
  @Test
  void noJobIsLostWhileIdleThreadsAreInterrupted() throws InterruptedException {
    AtomicInteger runs = new AtomicInteger();
    for (int job = 0; job < 2_000; job++) {
      CountDownLatch ran = new CountDownLatch(1);
      threads.setCorePoolSize(job % 2 == 0 ? 1 : 4);
      threads.execute(
          () -> {
            runs.incrementAndGet();
            ran.countDown();
          });
      assertThat(ran.await(1, TimeUnit.MINUTES)).isTrue();
    }
    assertThat(runs).hasValue(2_000);
  }

  private void awaitIdle() {
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(
            () ->
                threads.getActiveCount() == 0
                    && all.stream().allMatch(one -> one.getState() == Thread.State.WAITING));
  }
}
