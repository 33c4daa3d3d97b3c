package io.escapement.bench;

import java.time.Duration;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Measures how fast a dispatcher, or a JDBC loop, completes a backlog of due tasks.
 *
 * @param all tasks, with those of the warm-up
 */
record ThroughputCase(BenchRun run, int warmUp, int all, int tenants, int valueBytes) {

  private static final int BARE_BATCH = 500;

  /** The tasks became due during this time. */
  private static final Duration OVERDUE = Duration.ofMinutes(1);

  double dispatcherPerSecond() {
    return withDueTasks(this::dispatcher);
  }

  double bareLoopPerSecond() {
    return withDueTasks(this::bareLoop);
  }

  private double withDueTasks(ToDoubleFunction<BenchInstance> measurement) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants);
      instance
          .database()
          .loadWaiting(
              instance.shape(BenchHandler.KIND, tenants, valueBytes),
              all,
              OVERDUE.negated(),
              OVERDUE.dividedBy(all));
      instance.database().vacuum();
      return measurement.applyAsDouble(instance);
    }
  }

  private double dispatcher(BenchInstance instance) {
    instance.start("dispatch");
    return instance
        .follow("all tasks to be completed", () -> all - instance.database().outstanding(""), all)
        .perSecond(warmUp, all);
  }

  private double bareLoop(BenchInstance instance) {
    Throughput throughput = new Throughput();
    for (long done = 0; done < all; ) {
      run.requireWanted();
      int ended = instance.database().drainBare(BARE_BATCH);
      if (ended == 0) {
        throw new IllegalStateException("only " + done + " of the tasks were due");
      }
      done += ended;
      throughput.note(done);
    }
    return throughput.perSecond(warmUp, all);
  }
}
