package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.ApplicationDatabase;
import io.escapement.bench.sql.PipelineTables;
import io.escapement.bench.sql.PipelineTables.JobTimes;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntConsumer;
import org.HdrHistogram.Histogram;

/**
 * Sends jobs to one side of the pipeline's benchmark and reads their outcomes. Jobs are numbered
 * from 1. Not thread-safe.
 */
final class PipelineLoad implements AutoCloseable {

  /** Jobs that were sent at a constant rate; the start is by the database's clock. */
  record Paced(int first, int jobs, int perSecond, Instant start) {

    /** The planned time, so that delays of the producer count too. */
    Instant sent(int job) {
      return start.plusNanos((job - first) * BenchRun.periodNanos(perSecond));
    }
  }

  private static final int BULK_LINGER_MILLIS = 5;
  private static final int WHILE_COMPILING_PER_SECOND = 60;
  private static final Duration WARM_UP_STEP = Duration.ofSeconds(5);
  private static final double BUSY_COMPILERS = 0.4;

  private final BenchRun run;
  private final BenchInstance instance;
  private final ApplicationDatabase application;
  private final PipelineTables tables;
  private final CommittedReader outcomes;
  private final RequestProducer bulk;
  private final RequestProducer single;

  /** The {@link System#nanoTime} of the outcomes, only for jobs that have an entry. */
  private final Map<Integer, Long> arrivals = new ConcurrentHashMap<>();

  private final Instant clock;
  private final long clockNanos;
  private int sent;

  /** Creates the application's tables and the kind. */
  PipelineLoad(BenchRun run, BenchInstance instance, int tenants, int valueBytes) {
    this.run = run;
    this.instance = instance;
    this.application = instance.database().application(valueBytes);
    this.tables = instance.database().pipeline();
    tables.define(PipelineHandler.KIND, tenants);
    Instant best = Instant.EPOCH;
    long bestNanos = 0;
    long shortest = Long.MAX_VALUE;
    for (int i = 0; i < 100; i++) {
      long before = System.nanoTime();
      Instant read = instance.database().clock();
      long took = System.nanoTime() - before;
      if (took < shortest) {
        shortest = took;
        best = read;
        bestNanos = before + took / 2;
      }
    }
    this.clock = best;
    this.clockNanos = bestNanos;
    this.bulk = new RequestProducer(instance, tenants, valueBytes, BULK_LINGER_MILLIS);
    this.single = new RequestProducer(instance, tenants, valueBytes, 0);
    this.outcomes =
        CommittedReader.follow(
            instance,
            instance.names().outcomes(),
            (outcome, nanos) -> arrivals.replace(job(outcome.key()), nanos));
  }

  /** Escapement's keys begin with the source. */
  private static int job(byte[] key) {
    String text = new String(key, UTF_8);
    return Integer.parseInt(text.substring(text.indexOf('|') + 1));
  }

  PipelineTables tables() {
    return tables;
  }

  /**
   * Sends jobs at once, and then at the given rate for the whole time. Idle JIT compilers are no
   * reason to end early: they wait until a method has been called often enough. While they are
   * busy, the rate is lower, so that they get CPU time.
   */
  void warmUp(List<WarmProcess> processes, int atOnce, int perSecond, Duration time) {
    flood(atOnce);
    long start = System.nanoTime();
    long stepSeconds = Math.min(WARM_UP_STEP.toSeconds(), time.toSeconds());
    double busy = 0;
    do {
      long stepStart = System.nanoTime();
      long compiled = compiledMillis(processes);
      int rate =
          busy > BUSY_COMPILERS ? Math.min(perSecond, WHILE_COMPILING_PER_SECOND) : perSecond;
      pace(rate, Math.toIntExact(rate * stepSeconds));
      busy = (compiledMillis(processes) - compiled) * 1e6 / (System.nanoTime() - stepStart);
    } while (System.nanoTime() - start < time.toNanos());
    run.print(
        "  after %.0f s of warm-up, the compilers are busy on %.2f cores",
        (System.nanoTime() - start) / 1e9, busy);
    instance.database().vacuum();
  }

  private static long compiledMillis(List<WarmProcess> processes) {
    return ManagementFactory.getCompilationMXBean().getTotalCompilationTime()
        + processes.stream().mapToLong(WarmProcess::compiledMillis).sum();
  }

  /** Sends jobs at once; returns the jobs per second until the last outcome can be read. */
  double flood(int jobs) {
    long start = System.nanoTime();
    for (int i = 0; i < jobs; i++) {
      bulk.send(Integer.toString(++sent), PipelineHandler.KIND);
    }
    awaitOutcomes(bulk);
    return jobs * 1e9 / (System.nanoTime() - start);
  }

  /** Sends each job at once at its time, and waits for the outcomes, whose times are recorded. */
  Paced pace(int perSecond, int jobs) {
    return pace(single, perSecond, jobs, job -> arrivals.put(job, 0L));
  }

  /** For high rates: the producer sends batches, and the outcomes' times are not recorded. */
  Paced paceInBatches(int perSecond, int jobs) {
    return pace(bulk, perSecond, jobs, job -> {});
  }

  private Paced pace(RequestProducer producer, int perSecond, int jobs, IntConsumer before) {
    int first = sent + 1;
    long start =
        run.pace(
            perSecond,
            jobs,
            i -> {
              before.accept(++sent);
              producer.send(Integer.toString(sent), PipelineHandler.KIND);
            });
    awaitOutcomes(producer);
    return new Paced(first, jobs, perSecond, byDatabase(start));
  }

  /** Lets {@code commit} schedule jobs; returns the times from its return to their rows. */
  Histogram schedule(int perSecond, int jobs, IntConsumer commit) {
    int first = sent + 1;
    Instant[] committed = new Instant[jobs];
    run.pace(
        perSecond,
        jobs,
        i -> {
          commit.accept(++sent);
          committed[sent - first] = byDatabase(System.nanoTime());
        });
    instance.await("one row for each job", () -> application.hasOneEffectForEach(sent));
    return PipelineTurn.between(
        times(first, sent + 1), one -> committed[one.job() - first], JobTimes::written);
  }

  private void awaitOutcomes(RequestProducer producer) {
    producer.finish();
    instance.await(sent + " outcomes", () -> outcomes.count() >= sent);
  }

  List<JobTimes> times(int from, int to) {
    return tables.times(BenchInstance.SOURCE, from, to);
  }

  /** When the outcome of a job of {@link #pace} could be read. */
  Instant outcomeAt(int job) {
    return byDatabase(arrivals.getOrDefault(job, 0L));
  }

  private Instant byDatabase(long nanos) {
    return clock.plus(Duration.ofNanos(nanos - clockNanos));
  }

  /** Fails unless each job has one row and one outcome. */
  void requireEachOnce(PipelineSide side) {
    if (outcomes.count() != sent || !application.hasOneEffectForEach(sent)) {
      throw new CommandFailure(
          "%s did not do each of %d jobs exactly once: there are %d rows and %d outcomes"
              .formatted(side, sent, application.effects(), outcomes.count()));
    }
  }

  @Override
  public void close() {
    try (bulk;
        single) {
      outcomes.close();
    }
  }
}
