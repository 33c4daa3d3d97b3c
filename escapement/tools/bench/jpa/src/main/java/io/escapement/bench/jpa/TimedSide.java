package io.escapement.bench.jpa;

import static io.escapement.tasks.TaskOptions.id;

import io.escapement.spring.OnTask;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The application of bench latency. Its {@code LatencyProgram} describes the commands. */
@Component
@Profile("latency")
class TimedSide {

  @TaskKind("bench.latency")
  record Timed(int job, int millis) {}

  private final Map<Integer, Long> sinceNanos = new ConcurrentHashMap<>();
  private final BlockingQueue<String> micros = new LinkedBlockingQueue<>();
  private final Tasks tasks;
  private final TransactionTemplate transaction;

  TimedSide(Tasks tasks, TransactionTemplate transaction) {
    this.tasks = tasks;
    this.transaction = transaction;
  }

  @OnTask
  void handle(Timed task) throws InterruptedException {
    if (task.millis() == 0) {
      measure(task.job());
    } else {
      Thread.sleep(task.millis());
      sinceNanos.put(task.job(), System.nanoTime());
    }
  }

  void execute(String command) throws InterruptedException, TimeoutException {
    String[] words = command.split(" ", -1);
    switch (words[0]) {
      case "report" -> {
        List<String> all = new ArrayList<>(List.of("measured:"));
        micros.drainTo(all);
        System.out.println(String.join(" ", all));
      }
      case "threads" ->
          System.out.println("measured: " + ManagementFactory.getThreadMXBean().getThreadCount());
      default -> run(new Timed(Integer.parseInt(words[1]), Integer.parseInt(words[2])));
    }
  }

  private void run(Timed task) throws InterruptedException, TimeoutException {
    transaction.executeWithoutResult(status -> {
      tasks.schedule(task, id(task.job()));
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
              sinceNanos.put(task.job(), System.nanoTime());
            }
          });
    });
    if (task.millis() > 0) {
      var _ = tasks.awaitResult(Timed.class, task.job(), String.class, Duration.ofMinutes(1));
      measure(task.job());
    }
  }

  private void measure(int job) {
    long nanos = System.nanoTime() - Objects.requireNonNull(sinceNanos.remove(job));
    micros.add(Long.toString(nanos / 1_000));
  }
}
