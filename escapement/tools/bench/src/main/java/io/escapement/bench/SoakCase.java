package io.escapement.bench;

import io.escapement.bench.PipelineLoad.Paced;
import io.escapement.bench.sql.PipelineTables.JobTimes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * Runs the pipeline at half its top rate while retention deletes. In a run of 30 minutes, it
 * compares the last five minutes with minutes 10 to 15: the last and the third sixth.
 *
 * @param steps how often the figures are sampled; a multiple of six
 */
record SoakCase(
    BenchRun run,
    Figures figures,
    PipelineSide side,
    BenchInstance instance,
    PipelineLoad load,
    List<WarmProcess> processes,
    Duration time,
    int steps) {

  private static final double MEGABYTE = 1 << 20;

  /** Retention is already deleting when the third sixth begins. */
  private static final int KEPT_SHARE = 15;

  private record Step(Paced jobs, Map<String, Double> sizes) {}

  /** {@code loadedBytes} is the size of the tables with nothing but the timers. */
  void measure(int tasks, long loadedBytes) {
    int rate = (int) Math.max(1, run.printRate(side + ", top rate", load.flood(tasks)) / 2);
    figures.add(side.toString(), "tasks_per_s", rate, "tasks/s");
    load.tables().keepTasksFor(Duration.ofSeconds(Math.max(60, time.toSeconds() / KEPT_SHARE)));
    int jobs = (int) Math.max(1, rate * time.toMillis() / 1_000 / steps);
    List<Step> all = new ArrayList<>();
    for (int step = 1; step <= steps; step++) {
      CpuMeter cpu = instance.cpuMeter("Kafka");
      Paced paced = load.paceInBatches(rate, jobs);
      Map<String, Double> sizes = new LinkedHashMap<>();
      sizes.put("cpu_ms_per_task", CpuMeter.total(cpu.millisPerTask(jobs)));
      sizes.put("heap_mb", processes.stream().mapToLong(WarmProcess::liveHeap).sum() / MEGABYTE);
      long bytes = load.tables().ledgerBytes();
      sizes.put("tables_mb", bytes / MEGABYTE);
      sizes.put("tables_without_timers_mb", (bytes - loadedBytes) / MEGABYTE);
      sizes.put("ended_tasks", (double) load.tables().endedTasks());
      all.add(new Step(paced, sizes));
      run.print("  step %d of %d: %s", step, steps, CpuMeter.describe(sizes));
    }
    int sixth = steps / 6;
    Map<String, Double> middle = summary("third sixth", all.subList(2 * sixth, 3 * sixth));
    summary("last sixth", all.subList(5 * sixth, steps))
        .forEach((metric, last) -> addRatio(metric, last, middle.getOrDefault(metric, 0.0)));
    load.requireEachOnce(side);
  }

  private void addRatio(String metric, double last, double third) {
    if (third > 0) {
      figures.add(side + ", last to third", metric, last / third, "ratio");
    } else {
      run.print("  %s has no ratio: it was %.3f in the third sixth", metric, third);
    }
  }

  /**
   * The lateness of all jobs, and the means of the samples; printed in case the run fails later.
   */
  private Map<String, Double> summary(String name, List<Step> some) {
    Histogram late = new Histogram(3);
    Map<String, Double> values = new LinkedHashMap<>();
    for (Step step : some) {
      Paced jobs = step.jobs();
      List<JobTimes> times = load.times(jobs.first(), jobs.first() + jobs.jobs());
      late.add(PipelineTurn.between(times, one -> jobs.sent(one.job()), JobTimes::written));
      step.sizes()
          .forEach((metric, value) -> values.merge(metric, value / some.size(), Double::sum));
    }
    values.put("row_p50_ms", Latencies.millis(late, 50));
    values.put("row_p99_ms", Latencies.millis(late, 99));
    values.forEach((metric, value) -> figures.add(side + ", " + name, metric, value, unit(metric)));
    run.print("  %s: %s", name, CpuMeter.describe(values));
    return values;
  }

  private static String unit(String metric) {
    if (metric.endsWith("_mb")) {
      return "MB";
    }
    return metric.contains("_ms") ? "ms" : "tasks";
  }
}
