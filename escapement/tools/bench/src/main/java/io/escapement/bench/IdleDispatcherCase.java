package io.escapement.bench;

import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.UsageMeter;
import io.escapement.bench.sql.UsageMeter.Usage;
import io.escapement.config.Key;
import io.escapement.ledger.Role;
import java.time.Duration;
import java.util.Map;

/**
 * Measures the database load and the CPU time of a dispatcher while no task is due.
 *
 * @param waiting tasks that are due tomorrow
 * @param rest the pause before the measurement
 */
record IdleDispatcherCase(
    BenchRun run,
    Figures figures,
    int waiting,
    Duration rest,
    int seconds,
    int tenants,
    int valueBytes) {

  void measure(String name, Map<Key, String> settings) {
    try (BenchInstance instance = run.instance(settings);
        UsageMeter meter = instance.database().usage(Role.DISPATCHER)) {
      instance.setUp(tenants);
      BareLoop.Shape shape = instance.shape(BenchHandler.KIND, tenants, valueBytes);
      instance.database().loadWaiting(shape, waiting, Duration.ofDays(1), Duration.ZERO);
      BenchProcess dispatcher = instance.startWarmDispatcher(shape);
      // After this and the pause, autovacuum has no work, and no session has unreported statistics.
      instance.database().vacuum();
      run.sleep(rest);
      Usage before = meter.read();
      double percent = dispatcher.corePercent(run, Duration.ofSeconds(seconds));
      Usage after = meter.read();
      double statements = after.statements() - before.statements();
      double buffers = after.buffers() - before.buffers();
      figures.add(name, "statements_per_s", statements / seconds, "statements/s");
      figures.add(name, "buffers_per_s", buffers / seconds, "buffers/s");
      figures.add(name, "core_percent", percent, "% of a core");
      run.print(
          "  %s: %.0f statements, %.0f buffers, %.1f %% of a core",
          name, statements, buffers, percent);
    }
  }
}
