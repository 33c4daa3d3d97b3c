package io.escapement.bench;

import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.BenchSql;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares ingest with a bare JDBC loop. After a warm-up, a lock in the database blocks the ingest
 * processes until the measured records are in Kafka. So they don't compete with the producer, and
 * two processes start at the same time.
 */
@Command(
    name = "ingest",
    description = {
      "Accepted tasks per second with one and with two ingest processes, compared with a JDBC loop"
          + " that writes the same rows in the same batches, but reads no records and checks nothing."
    })
final class IngestBench extends BenchCommand {

  private static final String BARE = "bare";
  private static final String WITH_HISTORY = ", history";

  /** Greater than the event ids of any history. */
  private static final long FIRST_EVENT = 500_000_000_000L;

  private final Amount records = amount("--records", 200_000, 5_000, "Records measured per case.");
  private final Amount warmUp = amount("--warm-up", 100_000, 1_000, "Records of the warm-up.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  @Option(
      names = "--history",
      paramLabel = "N",
      defaultValue = "0",
      description =
          "Also measure in a ledger with this number of old tasks; history_ratio compares it with an"
              + " empty one. Default: ${DEFAULT-VALUE}")
  private long history;

  @Option(
      names = "--random-ids",
      description =
          "Use random event ids, which are spread over the whole index like UUIDs. Default:"
              + " increasing ids.")
  private boolean randomIds;

  private final Figures figures = new Figures("ingest");
  private long seed;

  /** 0 processes stands for the JDBC loop. */
  private record Case(String name, int processes, boolean withHistory) {}

  IngestBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST);
  }

  @Override
  Figures measure(BenchRun run) {
    List<Case> cases =
        new ArrayList<>(
            List.of(
                new Case(BARE, 0, false),
                new Case("one process", 1, false),
                new Case("two processes", 2, false)));
    if (history == 0) {
      measure(run, cases, null);
      return figures;
    }
    cases.add(new Case(BARE + WITH_HISTORY, 0, true));
    cases.add(new Case("one process" + WITH_HISTORY, 1, true));
    try (BenchInstance old = instance(run)) {
      run.print("creating %d old tasks", history);
      old.database()
          .loadHistory(
              shape(old),
              randomIds,
              history,
              loaded -> {
                run.requireWanted();
                run.print("  %d", loaded);
              });
      measure(run, cases, old);
    }
    return figures;
  }

  private void measure(BenchRun run, List<Case> cases, @Nullable BenchInstance old) {
    inTurns(run, cases, one -> run.printRate(one.name(), measure(run, one, old)), this::report);
  }

  private void report(Map<Case, Double> results) {
    Map<String, Double> rates = new HashMap<>();
    results.forEach((one, rate) -> rates.put(one.name(), rate));
    for (Case one : results.keySet().stream().sorted(Comparator.comparing(Case::name)).toList()) {
      double rate = rates.getOrDefault(one.name(), 0.0);
      figures.add(one.name(), "tasks_per_s", rate, "tasks/s");
      double bare = rates.getOrDefault(one.withHistory() ? BARE + WITH_HISTORY : BARE, 0.0);
      figures.add(one.name(), "ratio_to_bare", rate / bare, "ratio");
      if (one.withHistory()) {
        double empty = rates.getOrDefault(one.name().replace(WITH_HISTORY, ""), 0.0);
        figures.add(one.name(), "history_ratio", rate / empty, "ratio");
      }
    }
  }

  private BenchInstance instance(BenchRun run) {
    BenchInstance instance = run.instance(Map.of());
    instance.setUp(tenants.value());
    return instance;
  }

  private BareLoop.Shape shape(BenchInstance instance) {
    return instance.shape(BenchHandler.KIND, tenants.value(), payload.value());
  }

  private double measure(BenchRun run, Case one, @Nullable BenchInstance old) {
    seed++;
    Supplier<String> ids = eventIds();
    try (BenchInstance instance =
        one.withHistory() && old != null ? old.withNewTopics(seed) : instance(run)) {
      return one.processes() == 0
          ? bare(run, instance, ids)
          : ingest(instance, one.processes(), ids);
    }
  }

  private Supplier<String> eventIds() {
    SplittableRandom random = new SplittableRandom(seed);
    long[] next = {FIRST_EVENT + seed * 1_000_000_000L};
    return () ->
        randomIds
            ? String.format(Locale.ROOT, "%016x%016x", random.nextLong(), random.nextLong())
            : Long.toString(next[0]++);
  }

  private double bare(BenchRun run, BenchInstance instance, Supplier<String> ids) {
    int batch = instance.config().number(Key.INGEST_BATCH);
    try (BareLoop loop = instance.database().bareLoop(shape(instance), seed << 40)) {
      for (int done = 0; done < warmUp.value(); done += batch) {
        loop.commit(ids, batch);
      }
      instance.database().vacuum();
      Throughput throughput = new Throughput();
      for (int done = 0; done < records.value(); ) {
        run.requireWanted();
        int size = Math.min(batch, records.value() - done);
        loop.commit(ids, size);
        done += size;
        throughput.note(done);
      }
      return throughput.perSecond(records.value());
    }
  }

  private double ingest(BenchInstance instance, int processes, Supplier<String> ids) {

    String topic = instance.names().requests();
    try (RequestProducer producer =
        new RequestProducer(instance, tenants.value(), payload.value(), 5)) {
      for (int p = 0; p < processes; p++) {
        instance.start("ingest");
      }
      instance.await(
          "the ingest processes to share the partitions",
          () -> instance.topics().areDividedAmong(processes));
      producer.send(warmUp.value(), i -> ids.get());
      producer.finish();
      instance.await("the warm-up", () -> instance.database().decided(topic) >= warmUp.value());
      instance.database().vacuum();
      try (BenchSql gate = instance.database().closeGate()) {
        producer.send(records.value(), i -> ids.get());
        producer.finish();
        instance.await(
            "the ingest processes to wait for the lock",
            () -> gate.number("gate_waiting") >= processes);
      }
      LongSupplier done = () -> instance.database().decided(topic) - warmUp.value();
      return instance
          .follow("all records to be decided", done, records.value())
          .perSecond(records.value());
    }
  }
}
