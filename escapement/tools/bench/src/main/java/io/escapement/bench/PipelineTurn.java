package io.escapement.bench;

import io.escapement.bench.PipelineLoad.Paced;
import io.escapement.bench.sql.PipelineTables.JobTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/** Measures one side of the pipeline's benchmark once. Not thread-safe. */
final class PipelineTurn {

  private final BenchRun run;
  private final Figures figures;
  private final PipelineSide side;
  private final BenchInstance instance;
  private final PipelineLoad load;
  private final Map<String, Double> compared = new LinkedHashMap<>();

  PipelineTurn(
      BenchRun run, Figures figures, PipelineSide side, BenchInstance instance, PipelineLoad load) {
    this.run = run;
    this.figures = figures;
    this.side = side;
    this.instance = instance;
    this.load = load;
  }

  /** The figures that are compared between the sides, by their names. */
  Map<String, Double> results() {
    return compared;
  }

  void measureTopRate(int jobs) {
    long wal = load.tables().walBytes();
    CpuMeter cpu = instance.cpuMeter("Kafka");
    add("tasks_per_s", run.printRate(side.toString(), load.flood(jobs)), "tasks/s");
    addCpu("full_load", cpu.millisPerTask(jobs));
    add("wal_per_task", (double) (load.tables().walBytes() - wal) / jobs, "bytes");
  }

  void measureAt(int rate, int jobs) {
    run.print("  %s at %d a second", side, rate);
    BrokerRequests requests = new BrokerRequests();
    CpuMeter cpu = instance.cpuMeter("Kafka");
    Paced paced = load.pace(rate, jobs);
    addCpu(Integer.toString(rate), cpu.millisPerTask(jobs));
    addRequests(rate, requests.perTask(jobs));
    List<JobTimes> times = load.times(paced.first(), paced.first() + jobs);
    Function<JobTimes, Instant> sent = one -> paced.sent(one.job());
    Function<JobTimes, Instant> outcome = one -> load.outcomeAt(one.job());
    addLatency("row", rate, between(times, sent, JobTimes::written));
    addLatency("outcome", rate, between(times, sent, outcome));
    if (side.isThisVersion()) {
      run.print(
          "    medians: %.1f ms until decided, %.1f claimed, %.1f row, %.1f completed, %.1f outcome",
          Latencies.millis(between(times, sent, JobTimes::decided), 50),
          Latencies.millis(between(times, JobTimes::decided, JobTimes::claimed), 50),
          Latencies.millis(between(times, JobTimes::claimed, JobTimes::written), 50),
          Latencies.millis(between(times, JobTimes::written, JobTimes::completed), 50),
          Latencies.millis(between(times, JobTimes::completed, outcome), 50));
    }
  }

  static Histogram between(
      List<JobTimes> times,
      Function<JobTimes, ? extends @Nullable Instant> from,
      Function<JobTimes, ? extends @Nullable Instant> to) {
    Histogram nanos = new Histogram(3);
    for (JobTimes one : times) {
      Instant start = Objects.requireNonNull(from.apply(one));
      Instant end = Objects.requireNonNull(to.apply(one));
      nanos.recordValue(Math.max(0, Duration.between(start, end).toNanos()));
    }
    return nanos;
  }

  private void addLatency(String until, int rate, Histogram nanos) {
    double p50 = Latencies.millis(nanos, 50);
    double p99 = Latencies.millis(nanos, 99);
    add(until + "_p50_at_" + rate, p50, "ms");
    add(until + "_p99_at_" + rate, p99, "ms");
    run.print("    sent to %s: p50 %.1f ms, p99 %.1f ms", until, p50, p99);
  }

  private void addCpu(String rate, Map<String, Double> millis) {
    add("cpu_per_task_at_" + rate, CpuMeter.total(millis), "ms");
    millis.forEach(
        (name, one) -> figures.add(side + ": " + name, "cpu_per_task_at_" + rate, one, "ms"));
    run.print("    CPU ms for each task: %s", CpuMeter.describe(millis));
  }

  private void addRequests(int rate, Map<String, Double> requests) {
    if (!requests.isEmpty()) {
      add("broker_requests_at_" + rate, CpuMeter.total(requests), "per task");
      run.print("    broker requests for each task: %s", CpuMeter.describe(requests));
    }
  }

  private void add(String metric, double value, String unit) {
    figures.add(side.toString(), metric, value, unit);
    compared.put(metric, value);
  }
}
