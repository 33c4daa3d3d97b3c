package io.escapement.bench;

import java.time.Duration;
import java.util.Map;
import java.util.function.IntConsumer;
import org.HdrHistogram.Histogram;

/** Measures the time from the commit that schedules a job in the database to the job's row. */
record ScheduledCase(BenchRun run, Figures figures, int perSecond, Duration time) {

  /** The side's processes must run already. Returns the figures that are compared. */
  Map<String, Double> measure(
      PipelineSide side, PipelineLoad load, int tenants, int valueBytes, Duration warmUp) {
    String data = "x".repeat(valueBytes);
    IntConsumer schedule =
        job ->
            load.tables()
                .schedule(
                    BenchInstance.SOURCE,
                    job,
                    PipelineHandler.KIND,
                    data,
                    BenchInstance.tenant(job % tenants));
    load.schedule(perSecond, jobsIn(warmUp), schedule);
    Histogram nanos = load.schedule(perSecond, jobsIn(time), schedule);
    double p50 = Latencies.millis(nanos, 50);
    double p99 = Latencies.millis(nanos, 99);
    run.print("  %s, commit to row: p50 %.1f ms, p99 %.1f ms", side, p50, p99);
    figures.add(side.toString(), "scheduled_p50", p50, "ms");
    figures.add(side.toString(), "scheduled_p99", p99, "ms");
    return Map.of("scheduled_p50", p50, "scheduled_p99", p99);
  }

  private int jobsIn(Duration duration) {
    return Math.toIntExact(perSecond * duration.toSeconds());
  }
}
