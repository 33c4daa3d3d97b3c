package io.escapement.bench;

import io.escapement.bench.sql.BenchDatabase;
import java.time.Duration;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Measures how fast a dispatcher drains the beginning of a backlog that belongs to some number of
 * tenants.
 *
 * @param backlog due tasks, each of a tenant and a kind chosen by its hash
 * @param warmUp tasks that are completed before the measurement
 * @param measured tasks that are completed during it
 */
record TenantsCase(BenchRun run, int backlog, int kinds, int warmUp, int measured, int valueBytes) {

  /** Counting what is left costs more with many tenants, so it is done rarely. */
  private static final Duration COUNT_INTERVAL = Duration.ofMillis(250);

  double perSecond(int tenants) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(0);
      BenchDatabase database = instance.database();
      database.loadBacklog(
          instance.shape(NumberedBenchHandler.PREFIX, tenants, valueBytes), kinds, backlog);
      database.vacuum();
      int all = warmUp + measured;
      instance.start("dispatch");
      LongSupplier done =
          () -> {
            run.sleep(COUNT_INTERVAL);
            return backlog - database.outstanding("");
          };
      return instance.follow(all + " tasks to be completed", done, all).perSecond(warmUp, all);
    }
  }
}
