package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Key;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * Measures how late a tenant's tasks are claimed while another tenant with the same weight has a
 * backlog.
 *
 * @param backlog due tasks of the other tenant; 0 for none
 * @param handlerMillis time for each task of the backlog; 0: long enough for the backlog to last
 * @param perSecond rate of the measured tasks
 */
record FairnessCase(
    BenchRun run,
    int backlog,
    int handlerMillis,
    int perSecond,
    int warmUpSeconds,
    int seconds,
    int valueBytes) {

  private static final String BUSY = BenchInstance.tenant(0);
  private static final String MEASURED = BenchInstance.tenant(1);

  /** For starting the backlog and completing the last measured tasks. */
  private static final Duration SLACK = Duration.ofSeconds(5);

  ClaimLateness measure() {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(2);
      instance.start("relay");
      instance.startWarmDispatcher(instance.shape(BenchHandler.KIND, 1, valueBytes));
      try (TaskSender sender = new TaskSender(instance, MEASURED, valueBytes)) {
        if (backlog > 0) {
          loadBacklog(instance);
        }
        ClaimLateness found = measure(instance, sender);
        if (backlog > 0 && instance.database().outstanding(BUSY) == 0) {
          throw new CommandFailure(
              "the backlog ended before the measurement; increase --handler-ms");
        }
        return found;
      }
    }
  }

  private void loadBacklog(BenchInstance instance) {
    BenchDatabase database = instance.database();
    int millis = handlerMillis > 0 ? handlerMillis : lastingMillis(instance);
    database.loadWaiting(
        instance.shape(SlowBenchHandler.KIND, 1, millis), backlog, Duration.ZERO, Duration.ZERO);
    instance.await("the first tasks of the backlog", () -> database.outstanding(BUSY) < backlog);
  }

  /** Independent of the machine's speed, because the handlers sleep. */
  private int lastingMillis(BenchInstance instance) {
    Duration measured = Duration.ofSeconds(warmUpSeconds + (long) seconds);
    Duration lasting = measured.plus(measured.dividedBy(4)).plus(SLACK);
    int threads = instance.config().number(Key.DISPATCHER_THREADS);
    return Math.toIntExact(Math.ceilDiv(lasting.toMillis() * threads, (long) backlog));
  }

  private ClaimLateness measure(BenchInstance instance, TaskSender sender) {
    BenchDatabase database = instance.database();
    run.pace(perSecond, perSecond * warmUpSeconds, i -> sender.send());
    Instant from = database.clock();
    run.pace(perSecond, perSecond * seconds, i -> sender.send());
    instance.await("the measured tasks to be completed", () -> database.outstanding(MEASURED) == 0);

    return instance.lateness(from, perSecond * seconds);
  }
}
