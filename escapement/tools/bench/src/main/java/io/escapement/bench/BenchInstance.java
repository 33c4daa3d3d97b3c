package io.escapement.bench;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.BenchSql;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.operations.OperatorLedger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/** A ledger and topics for one case of a benchmark, deleted after it. Not thread-safe. */
final class BenchInstance implements AutoCloseable {

  static final String SOURCE = "/bench";

  private static final String REASON = "benchmark";
  private static final long MAX_TASKS = 1_000_000_000;
  private static final long MAX_BYTES = 1L << 50;

  /** Enough for all slots. */
  private static final int WARM_UP_TASKS = 2_000;

  private static final Duration DRAIN_LIMIT = Duration.ofMinutes(10);

  private final Config config;
  private final BenchDatabase database;
  private final BenchTopics topics;
  private final Path scratch;
  private final BenchRun run;
  private final boolean ownsDatabase;

  private BenchInstance(
      Config config, BenchDatabase database, Path scratch, BenchRun run, boolean ownsDatabase) {
    this.config = config;
    this.database = database;
    this.scratch = scratch;
    this.run = run;
    this.ownsDatabase = ownsDatabase;
    assembly().createTopics(List.of());
    this.topics =
        new BenchTopics(config.kafkaClient(), names(), config.number(Key.TOPICS_PARTITIONS));
  }

  static BenchInstance create(Config config, String name, Path scratch, BenchRun run) {
    BenchDatabase database =
        new BenchDatabase(
            LedgerConfig.of(
                config.text(Key.LEDGER_URL),
                config.text(Key.LEDGER_USER),
                config.text(Key.LEDGER_PASSWORD)),
            name);
    try {
      Config own = config.with(Key.LEDGER_URL, database.config().url());
      new Assembly(own).migrate();
      return new BenchInstance(own, database, scratch, run, true);
    } catch (RuntimeException e) {
      database.close();
      throw e;
    }
  }

  /** Uses the same ledger with new topics, and so with new positions and consumer groups. */
  BenchInstance withNewTopics(long number) {
    String prefix = config.text(Key.TOPICS_PREFIX) + "_" + number;
    return new BenchInstance(config.with(Key.TOPICS_PREFIX, prefix), database, scratch, run, false);
  }

  Config config() {
    return config;
  }

  BenchDatabase database() {
    return database;
  }

  BenchTopics topics() {
    return topics;
  }

  Assembly assembly() {
    return new Assembly(config);
  }

  TopicNames names() {
    return assembly().config().topics();
  }

  /** Creates the kinds, and tenants with equal weights and unlimited budgets. */
  void setUp(int tenants) {
    try (OperatorLedger operator = new OperatorLedger(assembly().config().ledger())) {
      for (String kind :
          List.of(
              BenchHandler.KIND,
              SlowBenchHandler.KIND,
              TransactionalBenchHandler.KIND,
              TransactionalBenchHandler.Shared.KIND,
              TransactionalBenchHandler.Batch.KIND)) {
        operator.run("select escapement.define_kind(?, p_reason => ?)", kind, REASON);
      }
      for (int k = 0; k < NumberedBenchHandler.KINDS; k++) {
        operator.run(
            "select escapement.define_kind(?, p_reason => ?)",
            NumberedBenchHandler.PREFIX + k,
            REASON);
      }
      operator.run("select escapement.set_limits(?, ?, ?)", MAX_TASKS, MAX_BYTES, REASON);
      for (int t = 0; t < tenants; t++) {
        operator.run(
            "select escapement.set_tenant(?, ?, ?, 1, ?)", tenant(t), MAX_TASKS, MAX_BYTES, REASON);
      }
    }
  }

  static String tenant(int number) {
    return "tenant-" + number;
  }

  BareLoop.Shape shape(String kind, int tenants, int valueBytes) {
    int partitions = config.number(Key.TOPICS_PARTITIONS);
    return new BareLoop.Shape(SOURCE, kind, tenants, valueBytes, names().requests(), partitions);
  }

  /**
   * Waits until a dispatcher has completed enough tasks.
   *
   * @param atMost tasks that may be left
   * @param progress gets the number of outstanding tasks at each check
   */
  void awaitOutstanding(long atMost, BenchProcess dispatcher, LongConsumer progress) {
    run.await(
        "all but " + atMost + " tasks to be completed",
        DRAIN_LIMIT,
        List.of(dispatcher),
        () -> {
          long left = database.outstanding("");
          progress.accept(left);
          return left <= atMost;
        });
  }

  /** Waits until the dispatcher has completed tasks of every slot. */
  BenchProcess startWarmDispatcher(BareLoop.Shape shape) {
    long others = database.outstanding("");
    database.loadWaiting(shape, WARM_UP_TASKS, Duration.ZERO, Duration.ZERO);
    BenchProcess dispatcher = start("dispatch");
    try {
      awaitOutstanding(others, dispatcher, left -> {});
      return dispatcher;
    } catch (RuntimeException e) {
      dispatcher.close();
      throw e;
    }
  }

  /**
   * Measures how late tasks that were due since a moment were claimed. Fails if one is not done or
   * was claimed too early.
   */
  ClaimLateness lateness(Instant dueFrom, int tasks) {
    ClaimLateness found = database.lateness(dueFrom, database.clock());
    if (found.tasks() != tasks) {
      throw new CommandFailure("only " + found.tasks() + " of " + tasks + " tasks are done");
    }
    if (found.minMillis() < 0) {
      throw new CommandFailure(
          "a task was claimed " + -found.minMillis() + " ms before it was due");
    }
    return found;
  }

  /** Waits until the relay has sent a hint, for a task that does not exist. */
  BenchProcess startLeadingRelay() {
    BenchProcess relay = start("relay");
    try (BenchSql writer = database.connect()) {
      run.await(
          "the relay to lead",
          DRAIN_LIMIT,
          List.of(relay),
          () -> {
            writer.update("outbox", OutboxRows.hints(0, 1));
            return topics.ends(List.of(names().dispatch("default"))) > 0;
          });
      return relay;
    } catch (RuntimeException e) {
      relay.close();
      throw e;
    }
  }

  BenchProcess start(String command) {
    return start(command, config, Map.of());
  }

  /** With other settings and additional environment variables. */
  BenchProcess start(String command, Config settings, Map<String, String> variables) {
    return BenchProcess.start(command, settings, variables, scratch, run);
  }

  @Override
  public void close() {
    try {
      topics.close();
    } finally {
      if (ownsDatabase) {
        database.close();
      }
    }
  }
}
