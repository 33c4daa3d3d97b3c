package io.escapement.bench;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.BenchSql;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.ledger.ApplicationSetup;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.operations.OperatorLedger;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The ledger, topics and processes of one case; closing removes them. Not thread-safe. */
final class BenchInstance implements AutoCloseable {

  static final String SOURCE = "/bench";

  static final List<String> PARTS = List.of("relay", "dispatch", "ingest");

  private static final String APPLICATION = "bench";
  private static final String REASON = "benchmark";
  private static final long MAX_TASKS = 1_000_000_000;
  private static final long MAX_BYTES = 1L << 50;

  /** Enough for all slots. */
  private static final int WARM_UP_TASKS = 2_000;

  private final Config config;
  private final BenchDatabase database;
  private final @Nullable BenchTopics topics;
  private final Path scratch;
  private final BenchRun run;
  private final boolean ownsDatabase;
  private final List<Worker> workers = new ArrayList<>();

  private BenchInstance(
      Config config, BenchDatabase database, Path scratch, BenchRun run, boolean ownsDatabase) {
    this.config = config;
    this.database = database;
    this.scratch = scratch;
    this.run = run;
    this.ownsDatabase = ownsDatabase;
    assembly().createTopics(List.of());
    this.topics = run.usesKafka() ? new BenchTopics(config) : null;
  }

  static BenchInstance create(
      Config config, String name, Consumer<Config> migrate, Path scratch, BenchRun run) {
    BenchDatabase database =
        new BenchDatabase(
            LedgerConfig.of(
                config.text(Key.LEDGER_URL),
                config.text(Key.LEDGER_USER),
                config.text(Key.LEDGER_PASSWORD)),
            name);
    try {
      Config own = config.with(Key.LEDGER_URL, database.config().url());
      migrate.accept(own);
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
    return Objects.requireNonNull(topics, "this run has no Kafka");
  }

  Assembly assembly() {
    return new Assembly(config);
  }

  TopicNames names() {
    return config.topics();
  }

  /** Creates the kinds, and tenants with equal weights and unlimited budgets. */
  void setUp(int tenants) {
    try (OperatorLedger operator = new OperatorLedger(config.ledger())) {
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

  /** Does what {@code escapement setup bench} does, and returns the login. */
  LedgerConfig setUpApplication(boolean withServer) {
    LedgerConfig login =
        LedgerConfig.of(
            database.config().url(), database.applicationLogin(), UUID.randomUUID().toString());
    new ApplicationSetup(APPLICATION, login.user(), withServer)
        .run(config.directLedger(), config.text(Key.RELAY_SLOT), login.password());
    database.allowSchemas();
    if (topics != null) {
      topics.create(names().dispatch(APPLICATION));
    }
    return login;
  }

  /** Calls a function as an operator. */
  void operate(String query, Object... arguments) {
    try (OperatorLedger operator = new OperatorLedger(config.ledger())) {
      operator.run(query, arguments);
    }
  }

  /** Fails if the ledger violates an invariant. */
  void requireConsistent() {
    List<String> violations = database.violations();
    if (!violations.isEmpty()) {
      throw new CommandFailure("the audit failed: " + violations.getFirst());
    }
  }

  static String tenant(int number) {
    return "tenant-" + number;
  }

  BareLoop.Shape shape(String kind, int tenants, int valueBytes) {
    int partitions = config.number(Key.TOPICS_PARTITIONS);
    return new BareLoop.Shape(SOURCE, kind, tenants, valueBytes, names().requests(), partitions);
  }

  /** Fails if one of the processes ends before the condition is true. */
  void await(String what, BooleanSupplier condition) {
    run.await(what, BenchRun.LIMIT, workers, condition);
  }

  /** Returns the count once it has reached the total. Fails if it stops growing. */
  long awaitCount(String what, LongSupplier count, long total) {
    return run.awaitCount(what, BenchRun.LIMIT, workers, count, total);
  }

  /** Waits until a count has reached its total, and records its progress. */
  Throughput follow(String what, LongSupplier count, long total) {
    Throughput throughput = new Throughput();
    awaitCount(
        what,
        () -> {
          long done = count.getAsLong();
          throughput.note(done);
          return done;
        },
        total);
    return throughput;
  }

  void awaitOutstanding(long atMost) {
    await("all but " + atMost + " tasks to be completed", () -> database.outstanding("") <= atMost);
  }

  /** Waits until the dispatcher has completed tasks of every slot. */
  BenchProcess startWarmDispatcher(BareLoop.Shape shape) {
    long others = database.outstanding("");
    database.loadWaiting(shape, WARM_UP_TASKS, Duration.ZERO, Duration.ZERO);
    BenchProcess dispatcher = start("dispatch");
    awaitOutstanding(others);
    return dispatcher;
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

  BenchProcess startLeadingRelay() {
    BenchProcess relay = start("relay");
    awaitLeadingRelay();
    return relay;
  }

  /** Waits until the relay has sent a hint, for a task that does not exist. */
  void awaitLeadingRelay() {
    try (BenchSql writer = database.connect()) {
      await(
          "the relay to lead",
          () -> {
            writer.update("outbox", OutboxRows.hints(0, 1));
            return topics().ends(List.of(names().dispatch("default"))) > 0;
          });
    }
  }

  /** Starts the relay, a dispatcher and ingest, combined in one process or in one each. */
  void startAllParts(boolean combined) {
    if (combined) {
      start("server --without=views,console");
    } else {
      PARTS.forEach(this::start);
    }
  }

  BenchProcess start(String command) {
    return own(BenchProcess.start(command, config, scratch, run));
  }

  /** Watches a process while waiting, and stops it at the end. */
  <W extends Worker> W own(W worker) {
    workers.add(worker);
    return worker;
  }

  CpuMeter cpuMeter(String ownName) {
    return new CpuMeter(workers, ownName);
  }

  @Override
  public void close() {
    try (topics) {
      workers.reversed().forEach(Worker::close);
    } finally {
      if (ownsDatabase) {
        database.close();
      }
    }
  }
}
