package io.escapement.bench;

import io.escapement.bench.sql.BenchSql;
import io.escapement.config.Key.Group;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Measures only the relay: the outbox rows are written directly, without tasks. */
@Command(
    name = "relay",
    description = {
      "Measures the relay. Select what with --case:",
      "  relaying  latency, idle CPU, throughput, and takeover after kill -9",
      "  outbox    disk size of the outbox, also while vacuum is blocked"
    })
final class RelayBench extends BenchCommand {

  enum Case {
    relaying,
    outbox
  }

  private static final int HINTS_PER_ROW = 4;
  private static final int EVENTS_PER_ROW = 500;
  private static final double MEGABYTE = 1 << 20;
  private static final Duration CALM = Duration.ofSeconds(3);

  @Option(
      names = "--case",
      paramLabel = "CASE",
      defaultValue = "relaying",
      description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}")
  private Case measured = Case.relaying;

  private final Amount rate = amount("--rate", 200, 200, "Outbox rows written per second.");
  private final Amount seconds =
      amount("--seconds", 30, 2, "Seconds for which latencies are measured.");
  private final Amount idleSeconds =
      amount("--idle-seconds", 20, 1, "Seconds for which the idle relay is measured.");
  private final Amount events =
      amount("--events", 3_000_000, 50_000, "Events to relay at full load, 500 per row.");
  private final Amount rowEvents =
      amount("--row-events", 20, 20, "Events per row (outbox).").atLeast(2);
  private final Amount steadySeconds =
      amount("--steady-seconds", 180, 3, "Seconds before vacuum is blocked (outbox).");
  private final Amount heldSeconds =
      amount(
          "--held-seconds",
          120,
          2,
          "Seconds for which vacuum is blocked, and measured afterwards (outbox).");

  private long outboxRecords;

  RelayBench() {
    super(Group.LEDGER, Group.KAFKA, Group.RELAY);
  }

  @Override
  Figures measure(BenchRun run) {
    Figures figures = new Figures(measured == Case.outbox ? "outbox" : "relay");
    if (measured == Case.outbox) {
      measureOutbox(run, figures);
    } else {
      repeat(
          run,
          () -> {
            measureLatencyIdleAndTakeover(run, figures);
            measureFullLoad(run, figures);
          });
    }
    return figures;
  }

  private void measureLatencyIdleAndTakeover(BenchRun run, Figures figures) {
    // After 40 seconds, the JVM has compiled the relay's code.
    int from = rate.value() * sized(40, 1);
    int to = from + rate.value() * seconds.value();
    Latencies latencies = new Latencies(to);
    AtomicLong lastTask = new AtomicLong(-1);
    try (BenchInstance instance = run.instance(Map.of());
        CommittedReader hints =
            CommittedReader.follow(
                instance,
                instance.names().dispatch("default"),
                (hint, nanos) -> {
                  long task = Long.parseLong(new String(hint.key(), StandardCharsets.UTF_8));
                  lastTask.accumulateAndGet(task, Math::max);
                  // The last hint of a transaction counts.
                  latencies.arrived((int) Math.min(task / HINTS_PER_ROW, Integer.MAX_VALUE), nanos);
                });
        BenchSql writer = instance.database().connect();
        BenchProcess leader = instance.start("relay")) {
      awaitRelayed(run, writer, lastTask, leader, (long) to * HINTS_PER_ROW);
      run.pace(
          rate.value(),
          to,
          i -> {
            String row = OutboxRows.hints((long) i * HINTS_PER_ROW, HINTS_PER_ROW);
            // Before the statement, so that the commit is included.
            latencies.started(i, System.nanoTime());
            writer.update("outbox", row);
          });
      run.await(
          "all hints",
          BenchRun.LIMIT,
          List.of(leader),
          () -> hints.count() > 0 && latencies.allArrived(from, to));
      latencies.report(run, figures, rate.value() + " transactions a second", from, to);

      run.sleep(CALM);
      double percent = leader.corePercent(run, Duration.ofSeconds(idleSeconds.value()));
      figures.add("idle", "idle_core_percent", percent, "% of a core");
      run.print("  %.1f %% of a core when idle", percent);

      measureTakeover(run, figures, instance, writer, lastTask, leader, (to + 1L) * HINTS_PER_ROW);
    }
  }

  /** Writes hints until one arrives, because a new relay may not be the leader yet. */
  private static void awaitRelayed(
      BenchRun run, BenchSql writer, AtomicLong lastTask, BenchProcess relay, long task) {
    run.await(
        "the relay to lead",
        BenchRun.LIMIT,
        List.of(relay),
        () -> {
          writer.update("outbox", OutboxRows.hints(task, 1));
          return lastTask.get() >= task;
        });
  }

  private static void measureTakeover(
      BenchRun run,
      Figures figures,
      BenchInstance instance,
      BenchSql writer,
      AtomicLong lastTask,
      BenchProcess leader,
      long task) {
    try (BenchProcess standby = instance.start("relay")) {
      run.sleep(CALM);
      awaitRelayed(run, writer, lastTask, leader, task);
      leader.kill();
      long killed = System.nanoTime();
      writer.update("outbox", OutboxRows.hints(task + 1, 1));
      run.await(
          "the standby to take over",
          BenchRun.LIMIT,
          List.of(standby),
          () -> lastTask.get() > task);
      double millis = (System.nanoTime() - killed) / 1e6;
      figures.add("kill -9 of the leader", "takeover_ms", millis, "ms");
      run.print("  %.0f ms until a standby relays", millis);
    }
  }

  private void measureFullLoad(BenchRun run, Figures figures) {
    try (BenchInstance instance = run.instance(Map.of());
        BenchSql writer = instance.database().connect()) {
      List<String> topics =
          List.of(instance.names().receipts(), instance.names().dispatch("default"));
      // The first relay creates the replication slot, which keeps the next rows for the second one.
      instance.startLeadingRelay().close();
      int rows = Math.ceilDiv(events.value(), EVENTS_PER_ROW);
      int records = EVENTS_PER_ROW / 2;
      for (long row = 0; row < rows; row++) {
        run.requireWanted();
        writer.update(
            "outbox", OutboxRows.admitted(instance.names().requests(), 1 + row * records, records));
      }
      instance.database().vacuum();
      long before = instance.topics().ends(topics);
      try (BenchProcess relay = instance.start("relay")) {
        long all = (long) rows * EVENTS_PER_ROW;
        double perSecond = follow(run, relay, () -> instance.topics().ends(topics) - before, all);
        figures.add("full load", "events_per_s", perSecond, "events/s");
        run.print("  %.0f events/s at full load", perSecond);
      }
    }
  }

  private static double follow(BenchRun run, BenchProcess relay, LongSupplier sent, long events) {
    Throughput throughput = new Throughput();
    long[] last = {0, System.nanoTime()};
    run.await(
        "the relay to send everything",
        BenchRun.LIMIT,
        List.of(relay),
        () -> {
          long done = sent.getAsLong();
          throughput.note(done);
          if (done != last[0]) {
            last[0] = done;
            last[1] = System.nanoTime();
          }
          return done >= events && System.nanoTime() - last[1] > CALM.toNanos();
        });
    // Without the commit markers, which are spread evenly.
    return throughput.perSecond(last[0]) * events / last[0];
  }

  /** Ignores {@code --repeats}, because it takes long. */
  private void measureOutbox(BenchRun run, Figures figures) {
    try (BenchInstance instance = run.instance(Map.of());
        BenchSql writer = instance.database().connect();
        BenchProcess relay = instance.start("relay")) {
      writeRows(run, figures, instance, writer, relay, "steady", steadySeconds.value());
      try (BenchSql snapshot = instance.database().oldSnapshot()) {
        writeRows(run, figures, instance, writer, relay, "vacuum held back", heldSeconds.value());
        // Fails if the server has ended the transaction.
        snapshot.number("old_snapshot");
      }
      writeRows(run, figures, instance, writer, relay, "after", heldSeconds.value());
    }
  }

  private void writeRows(
      BenchRun run,
      Figures figures,
      BenchInstance instance,
      BenchSql writer,
      BenchProcess relay,
      String name,
      int duration) {
    int records = rowEvents.value() / 2;
    long[] largestAndLast = {0, 0};
    run.pace(
        rate.value(),
        duration * rate.value(),
        i -> {
          writer.update(
              "outbox", OutboxRows.admitted(instance.names().requests(), outboxRecords, records));
          outboxRecords += records;
          if (i % rate.value() == rate.value() - 1) {
            relay.requireAlive();
            largestAndLast[1] = instance.database().outboxBytes();
            largestAndLast[0] = Math.max(largestAndLast[0], largestAndLast[1]);
          }
        });
    double largest = largestAndLast[0] / MEGABYTE;
    double last = largestAndLast[1] / MEGABYTE;
    figures.add(name, "largest_mb", largest, "MiB");
    figures.add(name, "last_mb", last, "MiB");
    run.print("  %s: at most %.1f MiB, %.1f at the end", name, largest, last);
  }
}
