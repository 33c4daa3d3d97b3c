package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.bench.sql.BenchSql;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Key.Group;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

@Command(
    name = "pipeline",
    description = {
      "Tasks per second from the requests topic to the outcomes topic, and the latency at a constant"
          + " rate, from the planned time of sending. Also prints the stages of a task and the"
          + " CPU time of each part.",
      "With --hold-snapshot, only how late tasks are claimed while an old transaction stays open."
    })
final class PipelineBench extends BenchCommand {

  private static final int LINGER_BULK_MILLIS = 5;
  private static final int HELD_PER_SECOND = 500;
  private static final String NUMBERED = BenchInstance.SOURCE + "|n";

  private final Amount tasks =
      amount("--tasks", 50_000, 500, "Tasks for measuring the throughput.");
  private final Amount warmUp = amount("--warm-up", 20_000, 100, "Tasks of the warm-up.");
  private final Amount rate =
      amount("--rate", 200, 200, "Tasks per second for measuring latencies.");
  private final Amount seconds =
      amount("--seconds", 30, 2, "Seconds for which latencies are measured.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  @Option(
      names = "--hold-snapshot",
      paramLabel = "TIME",
      converter = Minutes.class,
      description =
          "Keep a transaction open that has enqueued a request, for this time, for example 10m, so"
              + " that vacuum can't remove anything, and measure each minute at 500 tasks per"
              + " second.")
  private @Nullable Duration held;

  private final Figures figures = new Figures("pipeline");

  private static final List<String> STAGES =
      List.of(
          "produced, until ingest takes it",
          "until its dispatch hint can be read",
          "until it is claimed",
          "until it is finished",
          "until its outcome can be read");

  /** Reads times like 10m. */
  static final class Minutes implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Duration.parse("PT" + text);
    }
  }

  PipelineBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  Figures measure(BenchRun run) {
    repeat(run, () -> measureOnce(run));
    return figures;
  }

  private void measureOnce(BenchRun run) {
    Latencies latencies = new Latencies(rate.value() * (warmUpSeconds() + seconds.value()));
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      try (CommittedReader outcomes =
          CommittedReader.follow(
              instance,
              instance.names().outcomes(),
              (outcome, nanos) -> latencies.arrived(number(outcome.key()), nanos))) {
        instance.startAllParts(isQuick() && held != null);
        if (held != null) {
          measureHeld(run, instance, outcomes, held);
        } else {
          measureRate(run, instance, outcomes);
          measureLatencies(run, instance, latencies);
        }
      }
    }
  }

  private void measureRate(BenchRun run, BenchInstance instance, CommittedReader outcomes) {
    try (RequestProducer producer =
        new RequestProducer(instance, tenants.value(), payload.value(), LINGER_BULK_MILLIS)) {
      producer.send(warmUp.value(), i -> "warm-" + i);
      instance.await("the warm-up", () -> outcomes.count() >= warmUp.value());
      instance.database().settle();
      CpuMeter cpu = instance.cpuMeter("Kafka and producer");
      long start = System.nanoTime();
      producer.send(tasks.value(), i -> "task-" + i);
      producer.finish();
      long all = warmUp.value() + (long) tasks.value();
      instance.await(all + " outcomes", () -> outcomes.count() >= all);
      double perSecond = tasks.value() * 1e9 / (System.nanoTime() - start);
      figures.add("immediate tasks", "tasks_per_s", perSecond, "tasks/s");
      run.print("  %.0f tasks/s from topic to outcome", perSecond);
      reportCpu(run, "cpu_ms_per_task_at_full_load", cpu.millisPerTask(tasks.value()));
    }
  }

  private void measureHeld(
      BenchRun run, BenchInstance instance, CommittedReader outcomes, Duration time) {
    int minutes = Math.max(1, Math.toIntExact(time.toMinutes()));
    int perMinute = HELD_PER_SECOND * sized(60, 1);
    try (RequestProducer producer =
            new RequestProducer(instance, tenants.value(), payload.value(), 0);
        BenchSql snapshot = instance.database().oldSnapshot()) {
      snapshot.number("enqueue");
      int warm = HELD_PER_SECOND * warmUpSeconds();
      run.pace(HELD_PER_SECOND, warm, i -> producer.send("warm-" + i));
      instance.await("the warm-up", () -> outcomes.count() >= warm);
      double first = 0;
      for (int minute = 1; minute <= minutes; minute++) {
        String prefix = "held-" + minute + "-";
        Instant start = instance.database().clock();
        run.pace(HELD_PER_SECOND, perMinute, i -> producer.send(prefix + i));
        ClaimLateness late = instance.database().lateness(start, instance.database().clock());
        String name = "minute " + minute;
        run.print("  %s: p50 %.1f ms, p99 %.1f ms", name, late.p50Millis(), late.p99Millis());
        figures.add(name, "p50_ms", late.p50Millis(), "ms");
        figures.add(name, "p99_ms", late.p99Millis(), "ms");
        first = minute == 1 ? late.p99Millis() : first;
        if (minute == minutes) {
          figures.add("last minute, of the first", "p99_ratio", late.p99Millis() / first, "ratio");
        }
      }
      producer.finish();
      snapshot.number("old_snapshot");
    }
  }

  private void measureLatencies(BenchRun run, BenchInstance instance, Latencies latencies) {
    instance.database().settle();
    int from = rate.value() * warmUpSeconds();
    int to = from + rate.value() * seconds.value();
    Map<String, Long> hinted = new ConcurrentHashMap<>();
    try (RequestProducer producer =
            new RequestProducer(instance, tenants.value(), payload.value(), 0);
        CommittedReader hints =
            CommittedReader.follow(
                instance,
                instance.names().dispatch("default"),
                (hint, nanos) -> hinted.put(new String(hint.key(), UTF_8), nanos))) {
      instance.await("earlier hints", () -> hints.count() >= warmUp.value() + tasks.value());
      AtomicReference<CpuMeter> cpu = new AtomicReference<>();
      long start =
          run.pace(
              rate.value(),
              to,
              i -> {
                if (i == from) {
                  cpu.set(instance.cpuMeter("Kafka and producer"));
                }
                producer.send("n" + i);
              });
      producer.finish();
      for (int i = 0; i < to; i++) {
        // The planned time, so that delays of the producer are included.
        latencies.started(i, start + i * BenchRun.periodNanos(rate.value()));
      }
      instance.await("all outcomes", () -> latencies.allArrived(from, to));
      reportCpu(run, "cpu_ms_per_task", Objects.requireNonNull(cpu.get()).millisPerTask(to - from));
    }
    reportStages(run, instance, latencies, hinted, from);
    latencies.report(run, figures, rate.value() + " a second", from, to);
  }

  private void reportCpu(BenchRun run, String figure, Map<String, Double> millis) {
    millis.forEach(
        (name, value) -> {
          figures.add(name, figure, value, "ms");
          run.print("  %.3f ms of processor time for each task: %s", value, name);
        });
  }

  /** Splits each task's way at the times that the ledger has stored. */
  private void reportStages(
      BenchRun run,
      BenchInstance instance,
      Latencies latencies,
      Map<String, Long> hinted,
      int from) {
    long before = System.nanoTime();
    Instant clock = instance.database().clock();
    // What System.nanoTime() was at the beginning of 1970 by the database's clock.
    long epoch =
        before / 2
            + System.nanoTime() / 2
            - TimeUnit.MICROSECONDS.toNanos(ChronoUnit.MICROS.between(Instant.EPOCH, clock));
    Histogram[] stages = new Histogram[STAGES.size()];
    Arrays.setAll(stages, i -> new Histogram(3));
    List<Long> times = instance.database().stages();
    for (int row = 0; row < times.size(); row += 5) {
      int number = times.get(row).intValue();
      if (number < from) {
        continue;
      }
      long[] moments = {
        latencies.startedAt(number),
        epoch + times.get(row + 2) * 1_000,
        hinted.getOrDefault(Long.toString(times.get(row + 1)), 0L),
        epoch + times.get(row + 3) * 1_000,
        epoch + times.get(row + 4) * 1_000,
        latencies.arrivedAt(number)
      };
      for (int i = 0; i < stages.length; i++) {
        stages[i].recordValue(Math.max(0, moments[i + 1] - moments[i]));
      }
    }
    for (int i = 0; i < stages.length; i++) {
      Latencies.report(run, figures, STAGES.get(i), stages[i]);
    }
  }

  /** Returns -1 for events whose latency is not measured. */
  private static int number(byte[] key) {
    String text = new String(key, UTF_8);
    return text.startsWith(NUMBERED) ? Integer.parseInt(text.substring(NUMBERED.length())) : -1;
  }
}
