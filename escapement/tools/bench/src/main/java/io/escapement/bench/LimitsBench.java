package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.RunningPipeline.Round;
import io.escapement.bench.sql.BareLoop;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

@Command(
    name = "limits",
    description = {
      "How much of a limit several dispatchers use while a backlog waits, and the share of the"
          + " dispatcher with the fewest claims. Each of these cases is measured once:",
      "  long tasks, short tasks  a concurrency limit; a permit is in use only while a handler runs",
      "  rate                     a rate limit, with handlers that do nothing",
      "Then the tasks per second of an unlimited kind, from the requests topic to the outcomes"
          + " topic: beside a large backlog behind a full limit, and alone."
    })
final class LimitsBench extends BenchCommand {

  private enum Unlimited {
    alone,
    beside
  }

  private static final String RATED_KIND = NumberedBenchHandler.PREFIX + 0;

  /** A handler sleeps for each byte, and the size of a payload is limited. */
  private static final int MAX_TASK_MILLIS = 60_000;

  /** The handler time of a task behind the full limit. */
  private static final int HELD_MILLIS = 200;

  /** Each permit is used by at least this many tasks while a limit is measured. */
  private static final int MIN_TASKS_PER_PERMIT = 3;

  /** So that a small backlog lasts even if the machine stalls. */
  private static final int MIN_BACKLOG = 1_000;

  private final Amount dispatchers = amount("--dispatchers", 4, 2, "Dispatcher processes.");
  private final Amount concurrency = amount("--concurrency", 40, 2, "The concurrency limit.");
  private final Amount longMillis =
      amount("--long-ms", 5_000, 300, "Handler time of a long task.").atMost(MAX_TASK_MILLIS);
  private final Amount shortMillis =
      amount("--short-ms", 100, 100, "Handler time of a short task.").atMost(MAX_TASK_MILLIS);
  private final Amount rate = amount("--rate", 200, 20, "The rate limit, per second.");
  private final Amount seconds =
      amount(
          "--seconds",
          8,
          1,
          "Seconds for which a limit is measured; at least three times the handler time is used.");
  private final Amount tasks =
      amount("--tasks", 15_000, 100, "Tasks of the unlimited kind, also for the warm-up.");
  private final Amount backlog =
      amount("--backlog", 100_000, MIN_BACKLOG, "Tasks behind the full limit.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  private final Figures figures = new Figures("limits");

  LimitsBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  void checkOptions() {
    int partitions = config().number(Key.TOPICS_PARTITIONS);
    if (dispatchers.value() > partitions) {
      throw CommandFailure.usageError(
          "--dispatchers is %d; it must be at most topics.partitions, which is %d"
              .formatted(dispatchers.value(), partitions),
          null);
    }
  }

  @Override
  Figures measure(BenchRun run) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      try (RunningPipeline pipeline =
          new RunningPipeline(instance, dispatchers.value(), isQuick())) {
        new Measurement(run, instance, pipeline).all();
        instance.requireConsistent();
      }
    }
    return figures;
  }

  private final class Measurement {
    private final BenchRun run;
    private final BenchInstance instance;
    private final RunningPipeline pipeline;

    Measurement(BenchRun run, BenchInstance instance, RunningPipeline pipeline) {
      this.run = run;
      this.instance = instance;
      this.pipeline = pipeline;
    }

    void all() {
      run.print("warm-up");
      unlimitedPerSecond();
      rateLimit();
      concurrencyLimit("short tasks", shortMillis.value());
      concurrencyLimit("long tasks", longMillis.value());
      besideFullLimit();
    }

    private void rateLimit() {
      // The ledger's default.
      int burst = Math.ceilDiv(rate.value(), 10);
      instance.operate(
          "select escapement.set_dispatch_limit('kind', ?, p_rate => ?, p_burst => ?)",
          RATED_KIND,
          rate.value(),
          burst);
      Duration time = Duration.ofSeconds(seconds.value());
      saturate("rate", shape(RATED_KIND, payload.value()), rate.value(), time)
          .requireRate(rate.value(), burst);
    }

    private void concurrencyLimit(String name, int taskMillis) {
      limitSlowTasks(concurrency.value());
      long millis = Math.max(seconds.value() * 1_000L, (long) MIN_TASKS_PER_PERMIT * taskMillis);
      double allowed = concurrency.value() * 1e3 / taskMillis;
      saturate(name, shape(SlowBenchHandler.KIND, taskMillis), allowed, Duration.ofMillis(millis))
          .requireConcurrency(concurrency.value());
    }

    private void limitSlowTasks(int atOnce) {
      instance.operate(
          "select escapement.set_dispatch_limit('kind', ?, p_concurrency => ?)",
          SlowBenchHandler.KIND,
          atOnce);
    }

    /**
     * Measures a limited kind from its first outcome on. Each dispatcher's part of the backlog
     * could use the whole limit, so the others' shares are not given by the slots.
     *
     * @param allowed tasks per second that the limit allows
     */
    private AttemptLog saturate(String name, BareLoop.Shape shape, double allowed, Duration time) {
      int needed = (int) (allowed * time.toSeconds() * Math.max(2, dispatchers.value()));
      Round round = pipeline.send(shape, Math.max(MIN_BACKLOG, needed), 1, null);
      round.awaitOutcomes(1);
      Instant from = instance.database().clock();
      run.sleep(time);
      Instant until = instance.database().clock();
      HeldBacklog.remove(instance, shape.kind());
      instance.awaitOutstanding(0);

      AttemptLog attempts = round.attempts();
      double perSecond = attempts.completedPerSecond(from, until);
      double smallest = attempts.smallestShare(dispatchers.value(), from, until);
      figures.add(name, "share_of_limit", perSecond / allowed, "ratio");
      figures.add(name, "smallest_dispatcher_share", smallest, "ratio");
      run.print(
          "  %s: %.1f of %.1f tasks/s; the smallest share of a dispatcher is %.2f",
          name, perSecond, allowed, smallest);
      return attempts;
    }

    private void besideFullLimit() {
      limitSlowTasks(1);
      Instant start = instance.database().clock();
      BareLoop.Shape slow = shape(SlowBenchHandler.KIND, HELD_MILLIS);
      HeldBacklog held =
          new HeldBacklog(
              instance,
              slow.kind(),
              () ->
                  instance
                      .database()
                      .loadWaiting(slow, backlog.value(), Duration.ZERO, Duration.ZERO));
      inTurns(
          run,
          List.of(Unlimited.values()),
          side -> {
            held.prepareRound(side == Unlimited.beside);
            double perSecond = unlimitedPerSecond();
            figures.add(side.name(), "tasks_per_s", perSecond, "tasks/s");
            return run.printRate(side.name(), perSecond);
          },
          rates -> figures.addRatio(rates, Unlimited.beside, Unlimited.alone));
      new AttemptLog(instance.database().attempts(slow.kind(), start)).requireConcurrency(1);
    }

    private double unlimitedPerSecond() {
      return pipeline.perSecond(shape(BenchHandler.KIND, payload.value()), tasks.value(), 1, false);
    }

    private BareLoop.Shape shape(String kind, int valueBytes) {
      return instance.shape(kind, tenants.value(), valueBytes);
    }
  }
}
