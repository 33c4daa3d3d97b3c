package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.ApplicationDatabase;
import io.escapement.bench.sql.BenchDatabase;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how fast a {@link Side} runs due jobs that each insert a row into the same table.
 *
 * <p>Every turn gets a new database, the same jobs and a login without special rights. For
 * Escapement, a task counts when the relay has sent its outcome, so the relay can't leave its work
 * for later. Without Kafka, it counts when it is finalized as DONE.
 *
 * @param warmUp jobs before those that are measured
 * @param peers the directory where the sides in Node.js and Python are installed
 * @param jpa the jar of the module bench/jpa
 */
record ApplicationCase(
    BenchRun run,
    int warmUp,
    int measured,
    int tenants,
    int valueBytes,
    Tuning tuning,
    @Nullable Path peers,
    @Nullable Path jpa) {

  /**
   * Settings that are not the dispatcher's.
   *
   * @param shared tasks in a shared transaction
   * @param batch jobs in a batch, for Escapement and pg-boss
   * @param peerThreads threads and connections of db-scheduler
   * @param concurrency transactions at once, for the sides in Node.js and Python
   */
  record Tuning(int shared, int batch, int peerThreads, int concurrency) {}

  /**
   * What was measured.
   *
   * @param lagMillis by how much waiting for the relay, or for finalization, lengthened the
   *     measured time
   * @param cpuMillis for each job, by process
   * @param compilerMillis the part of it that JIT compilers took
   */
  record Result(
      double perSecond,
      long lagMillis,
      Map<String, Double> cpuMillis,
      Optional<Double> compilerMillis) {

    /** 0 if the system does not tell. */
    double compilerShare() {
      return compilerMillis.orElse(0.0) / CpuMeter.total(cpuMillis);
    }
  }

  /** The time is that of this machine's wall clock, like the timestamps of the relay's records. */
  private record Progress(long jobs, long epochMillis) {}

  /** The last jobs are not measured, because threads run out of work. */
  private static final double MEASURED_SHARE = 0.95;

  /** JIT compilers never quite stop, because every turn has new connections and topics. */
  private static final double COMPILED_SHARE = 0.03;

  /**
   * Repeats a turn while the JIT compilers are busy in it. No repetition begins after the limit.
   * Returns the last result, and passes the others to {@code discarded}.
   */
  static Result onceCompiled(Duration limit, Supplier<Result> turn, Consumer<Result> discarded) {
    long startNanos = System.nanoTime();
    Result result = turn.get();
    while (result.compilerShare() > COMPILED_SHARE
        && System.nanoTime() - startNanos < limit.toNanos()) {
      discarded.accept(result);
      result = turn.get();
    }
    return result;
  }

  private int all() {
    return warmUp + measured;
  }

  Result measure(Side side) {
    try (ApplicationProcesses processes = new ApplicationProcesses(this)) {
      return measure(side, processes);
    }
  }

  Result measure(Side side, ApplicationProcesses processes) {
    try (BenchInstance instance = run.instance(Map.of())) {
      ApplicationDatabase application = instance.database().application(valueBytes);
      load(side, instance, application);
      instance.database().vacuum();
      processes.start(side, instance, application.login());
      return measure(side, instance, application);
    }
  }

  private void load(Side side, BenchInstance instance, ApplicationDatabase application) {
    if (side.isEscapement()) {
      instance.setUp(tenants);
      String kind =
          switch (side) {
            case SHARED -> TransactionalBenchHandler.Shared.KIND;
            case BATCH -> TransactionalBenchHandler.Batch.KIND;
            default -> TransactionalBenchHandler.KIND;
          };
      application.loadTasks(BenchInstance.SOURCE, kind, tenants, all());
    } else if (side.isScript()) {
      ScriptSide.load(
          run, side, Objects.requireNonNull(peers), application.login(), all(), valueBytes);
    } else {
      application.loadDbScheduler(all());
    }
  }

  private Result measure(Side side, BenchInstance instance, ApplicationDatabase application) {
    BenchDatabase database = instance.database();
    Progress start = await(instance, database::effectsBegun, Math.max(1, warmUp));
    CpuMeter cpu = instance.cpuMeter(run.usesKafka() ? "Kafka" : "benchmark");
    Progress end =
        await(instance, database::effectsBegun, warmUp + (long) (measured * MEASURED_SHARE));
    // With very few jobs, both counts can be the same.
    long jobs = Math.max(1, end.jobs() - start.jobs());
    Map<String, Double> cpuMillis = cpu.millisPerTask(jobs);
    Optional<Double> compilerMillis = cpu.compilerMillisPerTask(jobs);
    long countedAt = end.epochMillis();
    if (side.isEscapement() && !run.usesKafka()) {
      // A task leaves its budget when it is finalized.
      countedAt = await(instance, () -> all() - database.outstanding(""), end.jobs()).epochMillis();
    }

    await(instance, database::effectsBegun, all());
    await(instance, application::effects, all());
    if (side.isEscapement() && run.usesKafka()) {
      countedAt = relayedAt(instance, end);
    }
    long lagMillis = Math.max(0, countedAt - end.epochMillis());
    if (database.effectsBegun() != all() || !application.hasOneEffectForEach(all())) {
      throw new CommandFailure(
          "%s did not write exactly one row for each of %d jobs: %d were inserted, %d committed"
              .formatted(side, all(), database.effectsBegun(), application.effects()));
    }
    long millis = Math.max(1, end.epochMillis() + lagMillis - start.epochMillis());
    return new Result(jobs * 1e3 / millis, lagMillis, cpuMillis, compilerMillis);
  }

  private Progress await(BenchInstance instance, LongSupplier count, long jobs) {
    long counted = instance.awaitCount(jobs + " jobs", count, jobs);
    return new Progress(counted, System.currentTimeMillis());
  }

  /** When the relay had sent that many outcomes. They are read only now, which costs CPU time. */
  private long relayedAt(BenchInstance instance, Progress progress) {
    ConcurrentLinkedQueue<Long> timestamps = new ConcurrentLinkedQueue<>();
    try (CommittedReader outcomes =
        CommittedReader.follow(
            instance,
            instance.names().outcomes(),
            (record, nanos) -> timestamps.add(record.timestamp()))) {
      await(instance, outcomes::count, all());
    }
    return timestamps.stream().sorted().toList().get(Math.clamp(progress.jobs(), 1, all()) - 1);
  }
}
