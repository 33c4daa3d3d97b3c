package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Key;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;

/** Measures how late a dispatcher claims tasks that become due at a constant rate. */
record LatenessCase(
    BenchRun run, boolean quick, int warmUpSeconds, int seconds, int tenants, int valueBytes) {

  /** Creating the tasks may take this long, plus their number divided by the rate below. */
  private static final Duration LOADING = Duration.ofSeconds(5);

  private static final int LOADED_PER_SECOND = 5_000;

  ClaimLateness measure(int perSecond, Map<Key, String> settings) {
    Map<Key, String> all = new EnumMap<>(Key.class);
    all.putAll(settings);
    if (quick) {
      // A short horizon, so that the first tasks are due soon.
      all.put(Key.DISPATCHER_SWEEP, "1s");
      all.put(Key.DISPATCHER_HORIZON, "2s");
    }
    try (BenchInstance instance = run.instance(all)) {
      instance.setUp(tenants);
      return measure(instance, perSecond);
    }
  }

  private ClaimLateness measure(BenchInstance instance, int perSecond) {
    BenchDatabase database = instance.database();
    Duration step = Duration.ofSeconds(1).dividedBy(perSecond);
    int warmUp = perSecond * warmUpSeconds;
    int all = warmUp + perSecond * seconds;
    BareLoop.Shape shape = instance.shape(BenchHandler.KIND, tenants, valueBytes);
    instance.startWarmDispatcher(shape);
    // There are no hints for these tasks: the dispatcher finds them when it next reads ahead.
    Duration horizon = instance.config().time(Key.DISPATCHER_HORIZON);
    Duration lead = horizon.plus(LOADING).plusSeconds(all / LOADED_PER_SECOND);
    Instant first = database.loadWaiting(shape, all, lead, step);
    if (database.clock().plus(horizon).isAfter(first)) {
      throw new CommandFailure(
          "creating "
              + all
              + " tasks took too long; use fewer seconds or a longer dispatcher.horizon");
    }
    database.vacuum();
    run.sleep(Duration.between(database.clock(), first.plus(step.multipliedBy(all))));
    instance.awaitOutstanding(0);
    return instance.lateness(first.plus(step.multipliedBy(warmUp)), all - warmUp);
  }
}
