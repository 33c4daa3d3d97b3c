package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BenchSql;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Key.Group;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

@Command(
    name = "pipeline",
    description = {
      "From the requests topic over a row of the application to the outcomes topic: tasks per"
          + " second, latencies from the planned time of sending, CPU time without the load"
          + " generator's, and the requests to an embedded broker.",
      "The sides take turns. Each turn has a new database, new topics and a warm-up, and fails"
          + " unless each task has exactly one row and one outcome.",
      "With --soak or --hold-snapshot, only whether Escapement slows down over time."
    })
final class PipelineBench extends BenchCommand {

  private static final int HELD_PER_SECOND = 500;
  private static final List<PipelineSide> IDLE_SIDES =
      List.of(PipelineSide.SERVER, PipelineSide.RELEASED);

  private final Amount tasks =
      amount("--tasks", 40_000, 500, "Tasks for measuring the throughput.");
  private final Amount warmUp =
      amount("--warm-up", 20_000, 100, "Tasks that a warm-up sends at once.");
  private final Amount compileSeconds =
      amount(
          "--compile-seconds",
          180,
          1,
          "A warm-up goes on for this time at --rate, or slower while the JIT compilers are busy; after a side's first turn, for a sixth of it.");
  private final Amount rate =
      amount("--rate", 200, 200, "Tasks per second for measuring latencies.");
  private final Amount lowRate = amount("--low-rate", 20, 20, "A second rate for the same.");
  private final Amount seconds =
      amount("--seconds", 10, 1, "Seconds for which latencies are measured at each rate.");
  private final Amount peerThreads = amount("--peer-threads", 32, 4, "Threads of db-scheduler.");
  private final Amount timers =
      amount("--timers", 10_000_000, 1_000, "Future timers in the ledger (--soak).");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  @Option(
      names = "--sides",
      paramLabel = "SIDE",
      split = ",",
      description =
          "Measure only these: server (one process, without views and console), single (the same"
              + " with a transaction for each task), separate (a process"
              + " for each part), alternative (a Kafka consumer and db-scheduler), floor (a consumer"
              + " that writes the rows itself), released. Default: all; with --soak, server.")
  private @Nullable List<PipelineSide> sides;

  @Option(
      names = "--released",
      paramLabel = "DIRECTORY",
      description = "The unpacked distribution of 6ea6960 or later, for the side released.")
  private @Nullable Path released;

  @Option(
      names = "--soak",
      paramLabel = "TIME",
      converter = Minutes.class,
      description =
          "Run once at half the top rate for this time, for example 30m, beside future timers and"
              + " while retention deletes. Compares the end with the middle: in 30m, the last five minutes with minutes 10 to 15.")
  private @Nullable Duration soak;

  @Option(
      names = "--hold-snapshot",
      paramLabel = "TIME",
      converter = Minutes.class,
      description =
          "Keep a transaction open that has enqueued a request, for this time, for example 10m, so"
              + " that vacuum can't remove anything, and measure each minute at 500 tasks per"
              + " second.")
  private @Nullable Duration held;

  @Option(
      names = "--idle",
      paramLabel = "TIME",
      converter = Minutes.class,
      description =
          "Measure only what the command server uses for this time without requests, for example"
              + " 1m, after a warm-up and a rest. Includes views and the console.")
  private @Nullable Duration idle;

  @Option(
      names = "--scheduled",
      description =
          "Measure only the time from a commit that schedules a job in the database to the job's"
              + " row, at --low-rate. It leaves out the side alternative; bench latency compares with other software.")
  private boolean scheduled;

  private final Figures figures = new Figures("pipeline");
  private final Set<PipelineSide> warmed = EnumSet.noneOf(PipelineSide.class);

  /** Reads times like 10m. */
  static final class Minutes implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return Duration.parse("PT" + text);
    }
  }

  PipelineBench() {
    super(Group.LEDGER, Group.KAFKA, Group.INGEST, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  void checkOptions() {
    if (soak != null && held != null) {
      throw CommandFailure.usageError("--soak and --hold-snapshot exclude each other", null);
    }
    if ((idle != null || scheduled)
        && (soak != null || held != null || (idle != null && scheduled))) {
      throw CommandFailure.usageError(
          "use only one of --idle, --scheduled, --soak and --hold-snapshot", null);
    }
    if (idle != null && !idle.isPositive()) {
      throw CommandFailure.usageError("--idle must be a positive time, for example 1m", null);
    }
    if (idle != null && !IDLE_SIDES.containsAll(sides())) {
      throw CommandFailure.usageError("--idle measures only the sides server and released", null);
    }
    if (scheduled && sides().contains(PipelineSide.FLOOR)) {
      throw CommandFailure.usageError("--scheduled can't measure the side floor", null);
    }
    if (soak != null && !soak.isPositive()) {
      throw CommandFailure.usageError("--soak must be a positive time, for example 30m", null);
    }
    if (soak != null && !sides().stream().allMatch(PipelineSide::isThisVersion)) {
      throw CommandFailure.usageError(
          "--soak measures only the sides server, single and separate", null);
    }
    if (released != null || sides().contains(PipelineSide.RELEASED)) {
      var _ = releasedVersion();
    }
  }

  private List<PipelineSide> sides() {
    if (sides != null) {
      return sides.stream().distinct().toList();
    }
    return soak != null
        ? List.of(PipelineSide.SERVER)
        : Arrays.stream(PipelineSide.values())
            .filter(side -> side != PipelineSide.RELEASED || released != null)
            .filter(side -> idle == null || IDLE_SIDES.contains(side))
            .filter(side -> !scheduled || side != PipelineSide.FLOOR)
            .toList();
  }

  private ReleasedVersion releasedVersion() {
    if (released == null) {
      throw CommandFailure.usageError("the side released needs --released DIRECTORY", null);
    }
    return new ReleasedVersion(released);
  }

  @Override
  Figures measure(BenchRun run) {
    if (held != null) {
      repeat(
          run,
          () -> {
            try (BenchInstance instance = run.instance(Map.of())) {
              measureHeld(run, instance, Objects.requireNonNull(held));
            }
          });
      return figures;
    }
    try (PipelineProcesses processes =
        new PipelineProcesses(
            run, peerThreads.value(), released == null ? null : releasedVersion())) {
      if (idle != null) {
        inTurns(run, sides(), side -> idleTurn(run, side, processes), this::compare);
      } else if (scheduled) {
        List<PipelineSide> own =
            sides().stream().filter(side -> side != PipelineSide.ALTERNATIVE).toList();
        run.print("measuring only Escapement; bench latency compares it with other software");
        inTurns(run, own, side -> scheduledTurn(run, side, processes), this::compare);
      } else if (soak == null) {
        inTurns(run, sides(), side -> turn(run, side, processes), this::compare);
      } else {
        for (PipelineSide side : sides()) {
          soak(run, side, processes, soak);
        }
      }
    }
    return figures;
  }

  private Map<String, Double> turn(BenchRun run, PipelineSide side, PipelineProcesses processes) {
    try (BenchInstance instance = processes.instance(side);
        PipelineLoad load = new PipelineLoad(run, instance, tenants.value(), payload.value())) {
      // Without shared transactions, a released version would need minutes for the full-load
      // phases.
      boolean flooded = side != PipelineSide.RELEASED;
      Duration time = nextWarmUpTime(side);
      load.warmUp(
          processes.start(side, instance), flooded ? warmUp.value() : 0, rate.value(), time);
      PipelineTurn turn = new PipelineTurn(run, figures, side, instance, load);
      Stream.of(rate.value(), lowRate.value())
          .distinct()
          .forEach(one -> turn.measureAt(one, one * seconds.value()));
      if (flooded) {
        turn.measureTopRate(tasks.value());
      }
      load.requireEachOnce(side);
      return turn.results();
    }
  }

  private Map<String, Double> idleTurn(BenchRun run, PipelineSide side, PipelineProcesses all) {
    try (BenchInstance instance = all.instance(side)) {
      try (PipelineLoad load = new PipelineLoad(run, instance, tenants.value(), payload.value())) {
        Duration time = nextWarmUpTime(side);
        load.warmUp(all.startWhole(side, instance), 0, lowRate.value(), time);
        load.requireEachOnce(side);
      }
      Duration rest = Duration.ofSeconds(sized(135, 1));
      return new IdleCase(run, figures, rest, Objects.requireNonNull(idle)).measure(side, instance);
    }
  }

  private Map<String, Double> scheduledTurn(
      BenchRun run, PipelineSide side, PipelineProcesses all) {
    ScheduledCase turn =
        new ScheduledCase(run, figures, lowRate.value(), Duration.ofSeconds(seconds.value()));
    Duration time = nextWarmUpTime(side);
    try (BenchInstance instance = all.instance(side);
        PipelineLoad load = new PipelineLoad(run, instance, tenants.value(), payload.value())) {
      all.start(side, instance);
      return turn.measure(side, load, tenants.value(), payload.value(), time);
    }
  }

  private Duration nextWarmUpTime(PipelineSide side) {
    return warmed.add(side)
        ? warmUpTime()
        : Duration.ofSeconds(Math.ceilDiv(compileSeconds.value(), 6));
  }

  private Duration warmUpTime() {
    return Duration.ofSeconds(compileSeconds.value());
  }

  /** Divides the figures of this version by those of each other side in the same repeat. */
  private void compare(Map<PipelineSide, Map<String, Double>> results) {
    for (PipelineSide own : sides()) {
      for (PipelineSide other : sides()) {
        if (own.isThisVersion() && !other.isThisVersion()) {
          Map<String, Double> ours = results.getOrDefault(own, Map.of());
          results
              .getOrDefault(other, Map.of())
              .forEach(
                  (metric, theirs) -> {
                    // A very short run can take less CPU time than the system counts.
                    if (theirs > 0) {
                      double ratio = Objects.requireNonNull(ours.get(metric)) / theirs;
                      figures.add(own + " to " + other, metric, ratio, "ratio");
                    }
                  });
        }
      }
    }
  }

  private void soak(BenchRun run, PipelineSide side, PipelineProcesses all, Duration time) {
    try (BenchInstance instance = run.instance(Map.of());
        PipelineLoad load = new PipelineLoad(run, instance, tenants.value(), payload.value())) {
      run.print("loading %d timers", timers.value());
      load.tables()
          .loadTimers(
              instance.shape(PipelineHandler.KIND, tenants.value(), payload.value()),
              timers.value());
      instance.database().vacuum();
      long timersBytes = load.tables().ledgerBytes();
      List<WarmProcess> processes = all.start(side, instance);
      load.warmUp(processes, warmUp.value(), rate.value(), warmUpTime());
      new SoakCase(run, figures, side, instance, load, processes, time, sized(30, 6))
          .measure(tasks.value(), timersBytes);
    }
  }

  private void measureHeld(BenchRun run, BenchInstance instance, Duration time) {
    instance.setUp(tenants.value());
    instance.startAllParts(isQuick());
    int minutes = Math.max(1, Math.toIntExact(time.toMinutes()));
    int perMinute = HELD_PER_SECOND * sized(60, 1);
    try (CommittedReader outcomes =
            CommittedReader.follow(instance, instance.names().outcomes(), (outcome, nanos) -> {});
        RequestProducer producer =
            new RequestProducer(instance, tenants.value(), payload.value(), 0);
        BenchSql snapshot = instance.database().oldSnapshot()) {
      snapshot.number("enqueue");
      int warm = HELD_PER_SECOND * warmUpSeconds();
      run.pace(HELD_PER_SECOND, warm, i -> producer.send("warm-" + i));
      instance.await("the warm-up", () -> outcomes.count() >= warm);
      double first = 0;
      for (int minute = 1; minute <= minutes; minute++) {
        String prefix = "held-" + minute + "-";
        Instant start = instance.database().clock();
        run.pace(HELD_PER_SECOND, perMinute, i -> producer.send(prefix + i));
        ClaimLateness late = instance.database().lateness(start, instance.database().clock());
        String name = "minute " + minute;
        run.print("  %s: p50 %.1f ms, p99 %.1f ms", name, late.p50Millis(), late.p99Millis());
        figures.add(name, "p50_ms", late.p50Millis(), "ms");
        figures.add(name, "p99_ms", late.p99Millis(), "ms");
        first = minute == 1 ? late.p99Millis() : first;
        if (minute == minutes) {
          figures.add("last minute, of the first", "p99_ratio", late.p99Millis() / first, "ratio");
        }
      }
      producer.finish();
      snapshot.number("old_snapshot");
    }
  }
}
