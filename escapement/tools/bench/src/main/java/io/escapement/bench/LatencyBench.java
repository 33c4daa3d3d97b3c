package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.config.Key.Group;
import io.escapement.ledger.LedgerConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "latency",
    description = {
      "From an application's commit to the handler, and from the handler's end to the caller that"
          + " waits for its result, compared with graphile-worker.",
      "Each side schedules in a transaction, and runs the handler in the same process. The sides"
          + " take turns; each turn has a new database and a warm-up. For Spring, it also counts"
          + " the threads and connections that Escapement adds."
    })
final class LatencyBench extends BenchCommand {

  private final Amount rate = amount("--rate", 20, 20, "Mean number of jobs per second.");
  private final Amount seconds = amount("--seconds", 15, 1, "Seconds that a turn measures.");
  private final Amount warmUpRate =
      amount("--warm-up-rate", 100, 20, "Jobs per second of a warm-up.");
  private final Amount compileSeconds =
      amount(
          "--compile-seconds",
          90,
          1,
          "Duration of the warm-up if a turn starts a JVM; otherwise it takes a sixth of this.");
  private final Amount results =
      amount("--results", 20, 2, "Jobs of about 300 ms whose results a turn waits for.").atLeast(0);

  @Option(
      names = "--idle",
      paramLabel = "TIME",
      converter = PipelineBench.Minutes.class,
      description = "In each turn, also measure the first job after this time, for example 1m.")
  private @Nullable Duration idle;

  @Option(
      names = "--sides",
      paramLabel = "SIDE",
      split = ",",
      description =
          "What is measured: with --peers graphile-worker, node and python; with --jpa spring (with"
              + " the embedded server) and spring-separate. node, python and spring-separate use"
              + " a separate server, without views and console. Default: all that are available")
  private List<String> sideNames = List.of();

  @Option(
      names = "--peers",
      paramLabel = "DIRECTORY",
      description =
          "Where graphile-worker and Escapement's libraries are installed, as docs/benchmarks.md says.")
  private @Nullable Path peers;

  @Option(
      names = "--jpa",
      paramLabel = "JAR",
      description =
          "The Spring Boot application. In the repository, build"
              + " escapement/tools/bench/jpa/target/bench-jpa.jar with: ./mvnw -Pfull -DskipTests package")
  private @Nullable Path jpa;

  private final Figures figures = new Figures("latency");

  LatencyBench() {
    super(Group.LEDGER, Group.KAFKA);
  }

  @Override
  boolean offersNoKafka() {
    return true;
  }

  @Override
  void checkOptions() {
    if (idle != null && !idle.isPositive()) {
      throw CommandFailure.usageError("--idle must be a positive time, for example 1m", null);
    }
    if (sides().isEmpty()) {
      throw CommandFailure.usageError(
          "no side is installed; give --peers or --jpa, prepared as docs/benchmarks.md says", null);
    }
    for (LatencySide side : sides()) {
      if (!side.isInstalled(peers, jpa)) {
        throw CommandFailure.usageError(
            "--sides: %s needs %s, prepared as docs/benchmarks.md says"
                .formatted(side, side.isSpring() ? "--jpa JAR" : "--peers DIRECTORY"),
            null);
      }
    }
  }

  private List<LatencySide> sides() {
    return sideNames.isEmpty()
        ? Arrays.stream(LatencySide.values()).filter(side -> side.isInstalled(peers, jpa)).toList()
        : sideNames.stream().map(LatencySide::named).distinct().toList();
  }

  @Override
  Figures measure(BenchRun run) {
    try (LatencyProcesses processes = new LatencyProcesses(run, peers, jpa)) {
      inTurns(run, sides(), side -> turn(run, side, processes), this::compare);
    }
    return figures;
  }

  /** Returns the milliseconds of each metric. */
  private Map<String, Double> turn(BenchRun run, LatencySide side, LatencyProcesses processes) {
    int warmUp = Math.ceilDiv(compileSeconds.value(), processes.isCold(side) ? 1 : 6);
    boolean waits = side != LatencySide.GRAPHILE_WORKER && results.value() > 0;
    try (BenchInstance instance = run.instance(Map.of())) {
      LedgerConfig login = instance.setUpApplication(side == LatencySide.SPRING);
      LatencyProgram program = processes.start(side, instance, login);
      LatencyTurn turn = new LatencyTurn(run, instance, program);
      var _ = turn.starts(1, 1);
      if (side.isSpring()) {
        // Before the warm-up, whose rate makes the pools grow.
        Footprint footprint = new Footprint(side, program, processes.ownThreads(), instance, login);
        run.sleep(Duration.ofSeconds(sized(5, 1)));
        add(run, "idle", footprint);
        var _ = turn.starts(rate.value(), rate.value() * sized(5, 1));
        add(run, "at_" + rate.value(), footprint);
      }
      if (waits) {
        turn.warmUpResults(Duration.ofSeconds(warmUp).dividedBy(6));
      }
      var _ = turn.starts(warmUpRate.value(), warmUpRate.value() * warmUp);
      var _ = turn.starts(rate.value(), rate.value() * sized(3, 1));

      Map<String, Double> millis = new LinkedHashMap<>();
      put(millis, "start", turn.starts(rate.value(), rate.value() * seconds.value()));
      if (waits) {
        put(millis, "result", turn.results(results.value()));
      }
      if (idle != null) {
        run.sleep(idle);
        millis.put("start_after_idle", Latencies.millis(turn.starts(1, 1), 100));
      }
      millis.forEach(
          (metric, value) -> {
            run.print("  %s, %s: %.2f ms", side, metric, value);
            figures.add(side.toString(), metric, value, "ms");
          });
      return millis;
    }
  }

  private record Footprint(
      LatencySide side,
      LatencyProgram program,
      long ownThreads,
      BenchInstance instance,
      LedgerConfig login) {}

  private void add(BenchRun run, String when, Footprint of) {
    long threads = of.program().threads() - of.ownThreads();
    long connections = of.instance().database().connectionsOutsideOfPool(of.login().user());
    run.print("  %s, %s: %d more threads, %d connections", of.side(), when, threads, connections);
    figures.add(of.side().toString(), "threads_" + when, (double) threads, "threads");
    figures.add(of.side().toString(), "connections_" + when, (double) connections, "connections");
  }

  private static void put(Map<String, Double> millis, String metric, Histogram nanos) {
    millis.put(metric + "_p50", Latencies.millis(nanos, 50));
    millis.put(metric + "_p90", Latencies.millis(nanos, 90));
  }

  private void compare(Map<LatencySide, Map<String, Double>> repeat) {
    Map<String, Double> peer = repeat.getOrDefault(LatencySide.GRAPHILE_WORKER, Map.of());
    for (LatencySide side : sides()) {
      if (side != LatencySide.GRAPHILE_WORKER) {
        Map<String, Double> own = repeat.getOrDefault(side, Map.of());
        peer.forEach(
            (metric, theirs) ->
                figures.add(
                    side + " to " + LatencySide.GRAPHILE_WORKER,
                    metric,
                    own.getOrDefault(metric, 0.0) / theirs,
                    "ratio"));
      }
    }
  }
}
