package io.escapement.test.shop;

import static io.escapement.tasks.TaskOptions.id;

import io.escapement.spring.OnTask;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** An application whose handlers record what they see. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
class Shop {

  /** Repeats itself an hour later. */
  @TaskKind("shop.tick")
  record Tick(int left) {}

  @TaskKind("shop.hang")
  record Hang() {}

  final List<Instant> ticks = new CopyOnWriteArrayList<>();
  final AtomicInteger hanging = new AtomicInteger();

  private final Tasks tasks;
  private final ObjectProvider<Clock> clock;

  Shop(Tasks tasks, ObjectProvider<Clock> clock) {
    this.tasks = tasks;
    this.clock = clock;
  }

  @OnTask
  int tick(Tick task) {
    Instant now = clock.getIfAvailable(Clock::systemUTC).instant();
    ticks.add(now);
    if (task.left() > 0) {
      tasks.schedule(
          new Tick(task.left() - 1), id("left-" + task.left()).at(now.plus(Duration.ofHours(1))));
    }
    return task.left();
  }

  @OnTask
  void hang(Hang task) throws InterruptedException {
    // Holds locks on the ledger's tables.
    tasks.schedule(new Tick(0));
    hanging.incrementAndGet();
    try {
      new CountDownLatch(1).await();
    } finally {
      hanging.decrementAndGet();
    }
  }
}
