package io.escapement.bench;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.EmbeddedStack;
import io.escapement.kafka.KafkaMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The servers and the output of a benchmark. Its waiting methods throw a {@link CommandFailure}
 * when the user stops the benchmark. Not thread-safe.
 */
final class BenchRun implements AutoCloseable {

  /** How long a step may take before the benchmark fails. */
  static final Duration LIMIT = Duration.ofMinutes(10);

  private static final Duration POLL = Duration.ofMillis(20);

  private final Config config;
  private final Path scratch;
  private final @Nullable EmbeddedStack stack;
  private final BooleanSupplier stopped;
  private final Consumer<String> output;
  private final String id =
      Long.toString(ThreadLocalRandom.current().nextLong(1L << 40), Character.MAX_RADIX);
  private int instances;

  private BenchRun(
      Config config,
      Path scratch,
      @Nullable EmbeddedStack stack,
      BooleanSupplier stopped,
      Consumer<String> output) {
    this.config = config;
    this.scratch = scratch;
    this.stack = stack;
    this.stopped = stopped;
    this.output = output;
  }

  static BenchRun onConfiguredServers(
      Config config, BooleanSupplier stopped, Consumer<String> output) throws IOException {
    return new BenchRun(config, newScratch(), null, stopped, output);
  }

  /** Keeps the servers' data in a temporary directory if none is given. */
  static BenchRun onEmbeddedServers(
      Config config, @Nullable Path directory, BooleanSupplier stopped, Consumer<String> output)
      throws IOException {
    Path scratch = newScratch();
    Path data = directory == null ? scratch.resolve("data") : directory;
    EmbeddedStack.Config servers =
        new EmbeddedStack.Config(
            data.toAbsolutePath().normalize(), "escapement", 0, 0, directory == null);
    boolean kafka = !KafkaMode.isOff(config);
    EmbeddedStack stack =
        EmbeddedStack.start(
            kafka ? servers : servers.withoutBroker(),
            Map.of("shared_preload_libraries", "pg_stat_statements"));
    Config own =
        config.withServers(
            stack.jdbcUrl(),
            EmbeddedDatabase.USER,
            kafka ? stack.bootstrapServers() : config.text(Key.KAFKA_BOOTSTRAP_SERVERS));
    return new BenchRun(own, scratch, stack, stopped, output);
  }

  private static Path newScratch() throws IOException {
    return Files.createTempDirectory("escapement-bench");
  }

  /** Creates a ledger and topics for one case; the settings override the user's. */
  BenchInstance instance(Map<Key, String> settings) {
    return instance(settings, own -> new Assembly(own).migrate());
  }

  /** The same, with the schema that {@code migrate} creates. */
  BenchInstance instance(Map<Key, String> settings, Consumer<Config> migrate) {
    requireWanted();
    instances++;
    String name = "escapement_bench_" + id + "_" + instances;
    Config own = config.with(Key.TOPICS_PREFIX, name).with(Key.RELAY_SLOT, name);
    for (Map.Entry<Key, String> setting : settings.entrySet()) {
      own = own.with(setting.getKey(), setting.getValue());
    }
    return BenchInstance.create(own, name, migrate, scratch, this);
  }

  boolean usesKafka() {
    return !KafkaMode.isOff(config);
  }

  /** A directory that is deleted at the end. */
  Path scratch() {
    return scratch;
  }

  @SuppressWarnings("AnnotateFormatMethod")
  void print(String format, Object... values) {
    output.accept(String.format(Locale.ROOT, format, values));
  }

  /** Returns the rate. */
  double printRate(String name, double perSecond) {
    print("  %s: %.0f tasks/s", name, perSecond);
    return perSecond;
  }

  /** Fails if one of the processes ends before the condition is true. */
  void await(String what, Duration limit, List<? extends Worker> alive, BooleanSupplier condition) {
    long start = System.nanoTime();
    while (!condition.getAsBoolean()) {
      requireWanted();
      alive.forEach(Worker::requireAlive);
      if (System.nanoTime() - start > limit.toNanos()) {
        throw new CommandFailure(
            "the benchmark stopped after waiting " + limit.toSeconds() + " s for " + what);
      }
      sleepUntil(System.nanoTime() + POLL.toNanos());
    }
  }

  /** Returns the count once it has reached the total. The limit starts again whenever it grows. */
  long awaitCount(
      String what, Duration limit, List<? extends Worker> alive, LongSupplier count, long total) {
    long[] reached = {count.getAsLong()};
    while (reached[0] < total) {
      long before = reached[0];
      sleep(POLL);
      alive.forEach(Worker::requireAlive);
      await(
          what + ", stuck at " + before,
          limit,
          alive,
          () -> {
            reached[0] = count.getAsLong();
            return reached[0] > before;
          });
    }
    return reached[0];
  }

  void sleep(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    while (System.nanoTime() < end) {
      requireWanted();
      sleepUntil(Math.min(end, System.nanoTime() + POLL.toNanos()));
    }
  }

  /**
   * Runs steps on a fixed schedule. Late steps are not skipped, so a stall shows in all latencies
   * that it causes.
   *
   * @return {@link System#nanoTime} of the first step
   */
  long pace(int perSecond, int steps, IntConsumer step) {
    long start = System.nanoTime();
    for (int i = 0; i < steps; i++) {
      requireWanted();
      sleepUntil(start + i * periodNanos(perSecond));
      step.accept(i);
    }
    return start;
  }

  static long periodNanos(int perSecond) {
    return Duration.ofSeconds(1).toNanos() / perSecond;
  }

  private static void sleepUntil(long nanos) {
    for (long left = nanos - System.nanoTime(); left > 0; left = nanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /** Throws if the user has stopped the benchmark. */
  void requireWanted() {
    if (stopped.getAsBoolean()) {
      throw new CommandFailure("the benchmark was stopped before its end");
    }
  }

  @Override
  public void close() throws IOException {
    try {
      if (stack != null) {
        stack.close();
      }
    } finally {
      Utils.delete(scratch.toFile());
    }
  }
}
