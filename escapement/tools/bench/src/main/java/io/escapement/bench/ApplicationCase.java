package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.ApplicationDatabase;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.DbScheduler;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.LedgerConfig;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Measures how fast a {@link Side} runs due jobs that each insert a row into the same table.
 *
 * <p>Every side gets a new database, the same jobs, a login without special rights and a process of
 * its own. For Escapement, a task counts when the relay has sent its outcome, so the relay can't
 * leave its work for later.
 *
 * @param warmUp jobs before those that are measured
 * @param pgBoss the directory where it is installed
 * @param jpa the jar of the module bench/jpa
 */
record ApplicationCase(
    BenchRun run,
    int warmUp,
    int measured,
    int tenants,
    int valueBytes,
    Tuning tuning,
    @Nullable Path pgBoss,
    @Nullable Path jpa) {

  /**
   * Settings that are not the dispatcher's.
   *
   * @param shared tasks in a shared transaction
   * @param batch jobs in a batch, for Escapement and pg-boss
   * @param peerThreads threads and connections of db-scheduler
   */
  record Tuning(int shared, int batch, int peerThreads) {}

  /**
   * What was measured.
   *
   * @param relayLagMillis by how much waiting for the relay lengthened the measured time
   * @param cpuMillis for each job, by process
   * @param compilerMillis the part of it that JIT compilers took
   */
  record Result(
      double perSecond,
      long relayLagMillis,
      Map<String, Double> cpuMillis,
      Optional<Double> compilerMillis) {}

  /** The time is that of this machine's wall clock, like the timestamps of the relay's records. */
  private record Progress(long jobs, long epochMillis) {}

  /** The last jobs are not measured, because threads run out of work. */
  private static final double MEASURED_SHARE = 0.95;

  private int all() {
    return warmUp + measured;
  }

  /** A relay for all turns. It runs few transactions, so its code takes minutes to be compiled. */
  WarmProcess relay() {
    return new WarmProcess("relay", JavaProcess.of(BenchProcess.Repeated.class, "relay"), run);
  }

  Result measure(Side side) {
    try (WarmProcess relay = relay()) {
      return measure(side, relay);
    }
  }

  Result measure(Side side, WarmProcess relay) {
    try (BenchInstance instance = run.instance(Map.of())) {
      ApplicationDatabase application = instance.database().application(valueBytes);
      load(side, instance, application);
      instance.database().settle();
      if (side.isEscapement()) {
        instance.own(relay.start(instance.config().values()));
        instance.awaitLeadingRelay();
      }
      start(side, instance, application.login());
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
    } else if (side == Side.PG_BOSS) {
      PgBoss.load(run, Objects.requireNonNull(pgBoss), application.login(), all(), valueBytes);
    } else {
      application.loadDbScheduler(all());
    }
  }

  private void start(Side side, BenchInstance instance, LedgerConfig login) {
    Config config =
        instance
            .config()
            .with(Key.LEDGER_USER, login.user())
            .with(Key.LEDGER_PASSWORD, login.password());
    switch (side) {
      case SINGLE, SHARED, BATCH ->
          instance.start(
              "dispatch",
              config,
              Map.of(
                  TransactionalBenchHandler.SIZE_VARIABLE,
                  "" + (side == Side.BATCH ? tuning.batch() : tuning.shared())));
      case DB_SCHEDULER ->
          instance.own(
              BenchProcess.start(
                  side.toString(),
                  JavaProcess.of(
                      DbScheduler.class, login.url(), login.user(), tuning.peerThreads()),
                  Map.of(DbScheduler.PASSWORD_VARIABLE, login.password()),
                  run));
      case PG_BOSS ->
          instance.own(PgBoss.work(Objects.requireNonNull(pgBoss), login, tuning.batch()));
      case JPA, JPA_SINGLE, DB_SCHEDULER_JPA -> instance.own(startJpa(side, config));
    }
  }

  private Worker startJpa(Side side, Config config) {
    Map<String, String> variables = new HashMap<>();
    variables.put(
        "SPRING_PROFILES_ACTIVE", side == Side.JPA_SINGLE ? "jpa,single" : side.toString());
    variables.put("SPRING_DATASOURCE_URL", config.text(Key.LEDGER_URL));
    variables.put("SPRING_DATASOURCE_USERNAME", config.text(Key.LEDGER_USER));
    variables.put("SPRING_DATASOURCE_PASSWORD", config.text(Key.LEDGER_PASSWORD));
    variables.put("BENCH_PEER_THREADS", "" + tuning.peerThreads());
    variables.put("BENCH_KAFKA", config.text(Key.KAFKA_BOOTSTRAP_SERVERS));
    variables.put("BENCH_TOPICS", config.text(Key.TOPICS_PREFIX));
    variables.put("BENCH_THREADS", "" + config.number(Key.DISPATCHER_THREADS));
    variables.put("BENCH_POOL", "" + config.number(Key.LEDGER_POOL));
    return BenchProcess.start(
        side.toString(), JavaProcess.ofJar(Objects.requireNonNull(jpa)), variables, run);
  }

  private Result measure(Side side, BenchInstance instance, ApplicationDatabase application) {
    BenchDatabase database = instance.database();
    Progress start = await(instance, database::effectsBegun, Math.max(1, warmUp));
    CpuMeter cpu = instance.cpuMeter("Kafka");
    Progress end =
        await(instance, database::effectsBegun, warmUp + (long) (measured * MEASURED_SHARE));
    // With very few jobs, both counts can be the same.
    long jobs = Math.max(1, end.jobs() - start.jobs());
    Map<String, Double> cpuMillis = cpu.millisPerTask(jobs);
    Optional<Double> compilerMillis = cpu.compilerMillisPerTask(jobs);

    await(instance, database::effectsBegun, all());
    await(instance, application::effects, all());
    long lagMillis =
        side.isEscapement() ? Math.max(0, relayedAt(instance, end) - end.epochMillis()) : 0;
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
