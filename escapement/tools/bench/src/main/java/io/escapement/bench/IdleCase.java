package io.escapement.bench;

import io.escapement.bench.sql.PipelineTables;
import io.escapement.bench.sql.UsageMeter;
import io.escapement.ledger.Role;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Measures what a side uses while no request arrives.
 *
 * @param rest waited for first, so that the outbox of the warm-up is pruned and vacuumed
 */
record IdleCase(BenchRun run, Figures figures, Duration rest, Duration time) {

  /** Returns the figures that are compared between the sides. */
  Map<String, Double> measure(PipelineSide side, BenchInstance instance) {
    PipelineTables tables = instance.database().pipeline();
    Map<String, Double> results = new LinkedHashMap<>();
    try (UsageMeter meter = instance.database().usage(Role.DISPATCHER)) {
      run.sleep(rest);
      long wal = tables.walBytes();
      long statements = meter.allStatements();
      CpuMeter cpu = instance.cpuMeter("Kafka");
      long start = System.nanoTime();
      run.sleep(time);
      double seconds = (System.nanoTime() - start) / 1e9;
      Map<String, Double> percent = cpu.millisPerTask(1);
      percent.replaceAll((name, millis) -> millis / seconds / 10);
      run.print("  %s, %% of a core: %s", side, CpuMeter.describe(percent));
      results.put("idle_core_percent", CpuMeter.total(percent));
      results.put("idle_statements_per_s", (meter.allStatements() - statements) / seconds);
      results.put("idle_wal_bytes_per_s", (tables.walBytes() - wal) / seconds);
      cpu.compilerMillisPerTask(1)
          .ifPresent(
              millis ->
                  figures.add(
                      side.toString(), "jit_core_percent", millis / seconds / 10, "% of a core"));
    }
    results.forEach(
        (metric, value) ->
            figures.add(
                side.toString(),
                metric,
                value,
                metric.endsWith("percent") ? "% of a core" : "1/s"));
    return results;
  }
}
