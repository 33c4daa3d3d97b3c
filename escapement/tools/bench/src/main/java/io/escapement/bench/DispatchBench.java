package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "dispatch",
    description = {
      "Measures one dispatcher process. Select what with --case:",
      "  throughput  completed tasks per second, compared with a JDBC loop that claims and"
          + " completes the same tasks without handlers, attempts and outcomes",
      "  transactional  completed tasks per second if each handler writes a table in the transaction"
          + " that completes its task; a tenth of the tasks",
      "  application  jobs per second if each inserts a row into a table of the application, for"
          + " each of --sides in turns, with the relay unless --no-kafka is given; prints the ratios to other software",
      "  tenants     completed tasks per second from a large backlog of many tenants, compared with"
          + " the same backlog of few; a repeat takes ten minutes",
      "  lateness    time from due time to claim, at 500 and 2,000 tasks per second; takes four"
          + " minutes, because the tasks must be due after dispatcher.horizon",
      "  fairness    lateness of one tenant's tasks while another has a backlog",
      "  idle        database load and CPU time when no tasks are due; with --given, the server"
          + " must load pg_stat_statements",
      "  discovery   lateness and idle load of the timing wheel and of polling"
    })
final class DispatchBench extends BenchCommand {

  enum Case {
    throughput,
    transactional,
    application,
    lateness,
    fairness,
    idle,
    discovery,
    tenants
  }

  private static final int MAX_PER_TRANSACTION = 5_000;

  /** The case {@code transactional} divides the tasks by this, because each takes much longer. */
  private static final int TRANSACTIONAL_SHARE = 10;

  @Option(
      names = "--case",
      paramLabel = "CASE",
      defaultValue = "throughput",
      description = "${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}")
  private Case measured = Case.throughput;

  private final Amount tasks =
      amount(
          "--tasks",
          100_000,
          2_000,
          "Due tasks (throughput, application) or tasks of the backlog (fairness).");
  private final Amount warmUp =
      amount(
              "--warm-up",
              100_000,
              2_000,
              "Tasks of the warm-up (throughput, application, tenants).")
          .atLeast(0);
  private final Amount compileSeconds =
      amount(
              "--compile-seconds",
              0,
              0,
              "For up to this time, a turn is repeated while JIT compilers take over 3 percent of its CPU time (application).")
          .atLeast(0);
  private final Amount seconds =
      amount("--seconds", 30, 2, "Seconds for which lateness is measured.");
  // With --quick still longer than dispatcher.sweep, so that there are statements to count.
  private final Amount idleSeconds =
      amount("--idle-seconds", 60, 7, "Seconds for which the idle dispatcher is measured.");
  private final Amount waiting =
      amount("--waiting", 10_000, 1_000, "Tasks due tomorrow (idle, discovery).");
  private final Amount rate = amount("--rate", 10, 10, "Measured tasks per second (fairness).");
  private final Amount discoveryRate =
      amount("--discovery-rate", 500, 500, "Due tasks per second (discovery).");
  private final Amount handlerMillis =
      amount("--handler-ms", 0, 0, "Handler time of a backlog task; 0: automatic (fairness).")
          .atLeast(0);
  private final Amount backlog = amount("--backlog", 2_000_000, 10_000, "Due tasks (tenants).");
  private final Amount drained =
      amount("--drained", 400_000, 6_000, "Tasks of the backlog that are measured (tenants).");
  private final Amount manyTenants =
      amount(
          "--many-tenants", 10_000, 500, "Number of tenants to compare with --tenants (tenants).");
  private final Amount kinds =
      amount("--kinds", 10, 10, "Number of kinds (tenants).").atMost(NumberedBenchHandler.KINDS);
  private final Amount shared =
      amount("--shared", 100, 100, "Maximum tasks per shared transaction (application).")
          .atMost(MAX_PER_TRANSACTION);
  private final Amount batch =
      amount("--batch", 500, 500, "Maximum batch size, also for pg-boss (application).")
          .atMost(MAX_PER_TRANSACTION);
  // db-scheduler is slower with half as many threads, and no faster with twice as many.
  private final Amount peerThreads =
      amount("--peer-threads", 32, 32, "Threads and connections of db-scheduler.");
  private final Amount concurrency =
      amount("--concurrency", 8, 8, "Transactions at once in Node.js and Python (application).");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  @Option(
      names = "--poll-every",
      paramLabel = "TIME",
      split = ",",
      defaultValue = "1s,100ms,10ms",
      description = "Polling intervals (discovery). Default: ${DEFAULT-VALUE}")
  private List<String> pollIntervals = List.of();

  @Mixin private SideOptions sideOptions = new SideOptions();

  DispatchBench() {
    super(Group.LEDGER, Group.KAFKA, Group.RELAY, Group.DISPATCHER);
  }

  @Override
  boolean offersNoKafka() {
    return true;
  }

  @Override
  boolean runsWithoutKafka() {
    return measured == Case.application;
  }

  @Override
  void checkOptions() {
    long needed = (long) warmUp.value() + drained.value();
    if (measured == Case.tenants && backlog.value() < needed) {
      throw CommandFailure.usageError(
          "--backlog is %d; it must be at least %d, the sum of --warm-up and --drained"
              .formatted(backlog.value(), needed),
          null);
    }
    sideOptions.check(measured == Case.application);
  }

  @Override
  Figures measure(BenchRun run) {
    Figures figures = new Figures(measured == Case.throughput ? "dispatch" : measured.name());
    switch (measured) {
      case throughput -> throughput(run, figures);
      case transactional -> repeat(run, () -> transactional(run, figures));
      case application -> application(run, figures);
      case tenants -> manyTenants(run, figures);
      case fairness -> fairness(run, figures);
      case lateness ->
          repeat(
              run,
              () -> {
                lateness(run, figures, "500/s", 500, Map.of());
                if (!isQuick()) {
                  lateness(run, figures, "2000/s", 2_000, Map.of());
                }
              });
      case idle -> repeat(run, () -> idle(run, figures, "idle", Map.of()));
      case discovery -> repeat(run, () -> discovery(run, figures));
    }
    return figures;
  }

  private void throughput(BenchRun run, Figures figures) {
    List<String> order = new ArrayList<>(List.of("floor", "wheel"));
    if (sideOptions.measuresPeers()) {
      order.add(MinimalLoop.NAME);
      Stream.of(Side.DB_SCHEDULER, Side.PG_BOSS)
          .filter(sideOptions::isAvailable)
          .forEach(side -> order.add(side.toString()));
    }
    inTurns(
        run,
        order,
        name -> run.printRate(name, perSecond(run, name)),
        rates -> reportRates(figures, rates, "wheel", "floor"));
  }

  private double perSecond(BenchRun run, String name) {
    int all = warmUp.value() + tasks.value();
    ThroughputCase one =
        new ThroughputCase(run, warmUp.value(), all, tenants.value(), payload.value());
    return switch (name) {
      case "floor" -> one.bareLoopPerSecond();
      case "wheel" -> one.dispatcherPerSecond();
      case MinimalLoop.NAME ->
          new MinimalLoop(run, warmUp.value(), all, payload.value()).perSecond();
      default -> applicationCase(run, 1).measure(Side.named(name)).perSecond();
    };
  }

  private static void reportRates(
      Figures figures, Map<String, Double> rates, String one, String other) {
    new TreeMap<>(rates).forEach((name, rate) -> figures.add(name, "tasks_per_s", rate, "tasks/s"));
    figures.addRatio(rates, one, other);
  }

  private void manyTenants(BenchRun run, Figures figures) {
    TenantsCase one =
        new TenantsCase(
            run, backlog.value(), kinds.value(), warmUp.value(), drained.value(), payload.value());
    inTurns(
        run,
        List.of("few", "many"),
        name -> {
          int count = name.equals("many") ? manyTenants.value() : tenants.value();
          return run.printRate(count + " tenants", one.perSecond(count));
        },
        rates -> reportRates(figures, rates, "many", "few"));
  }

  private void transactional(BenchRun run, Figures figures) {
    double perSecond = applicationCase(run, TRANSACTIONAL_SHARE).measure(Side.SINGLE).perSecond();
    figures.add("transactional", "tasks_per_s", perSecond, "tasks/s");
    run.print("  %.0f tasks/s", perSecond);
  }

  private ApplicationCase applicationCase(BenchRun run, int divisor) {
    return new ApplicationCase(
        run,
        warmUp.value() / divisor,
        Math.max(1, tasks.value() / divisor),
        tenants.value(),
        payload.value(),
        new ApplicationCase.Tuning(
            shared.value(), batch.value(), peerThreads.value(), concurrency.value()),
        sideOptions.peerDirectory(),
        sideOptions.jpaJar());
  }

  private void application(BenchRun run, Figures figures) {
    ApplicationCase one = applicationCase(run, 1);
    ApplicationReport report = new ApplicationReport(run, figures);
    Duration compileLimit = Duration.ofSeconds(compileSeconds.value());
    try (ApplicationProcesses processes = new ApplicationProcesses(one)) {
      inTurns(
          run,
          sideOptions.sides(),
          side ->
              report.add(
                  side,
                  ApplicationCase.onceCompiled(
                      compileLimit,
                      () -> one.measure(side, processes),
                      early -> report.discarded(side, early))),
          report::addRatios);
    }
  }

  private void lateness(
      BenchRun run, Figures figures, String name, int perSecond, Map<Key, String> settings) {
    LatenessCase one =
        new LatenessCase(
            run, isQuick(), warmUpSeconds(), seconds.value(), tenants.value(), payload.value());
    report(run, figures, name, one.measure(perSecond, settings));
  }

  private static void report(BenchRun run, Figures figures, String name, ClaimLateness found) {
    figures.add(name, found);
    run.print(
        "  %s: p50 %.1f ms, p99 %.1f ms, at most %.1f ms",
        name, found.p50Millis(), found.p99Millis(), found.maxMillis());
  }

  private void fairness(BenchRun run, Figures figures) {
    inTurns(
        run,
        List.of("beside", "alone"),
        name -> {
          FairnessCase one =
              new FairnessCase(
                  run,
                  name.equals("beside") ? tasks.value() : 0,
                  handlerMillis.value(),
                  rate.value(),
                  warmUpSeconds(),
                  seconds.value(),
                  payload.value());
          ClaimLateness found = one.measure();
          report(run, figures, name, found);
          return found.p99Millis();
        },
        p99 -> {
          double ratio = Figures.ratio(p99, "beside", "alone");
          figures.add("beside", "p99_ratio", ratio, "ratio");
          run.print("  p99 %.2f times that without backlog", ratio);
        });
  }

  private void idle(BenchRun run, Figures figures, String name, Map<Key, String> settings) {
    Duration rest = Duration.ofSeconds(sized(15, 1));
    new IdleDispatcherCase(
            run,
            figures,
            waiting.value(),
            rest,
            idleSeconds.value(),
            tenants.value(),
            payload.value())
        .measure(name, settings);
  }

  private void discovery(BenchRun run, Figures figures) {
    Map<String, Map<Key, String>> ways = new LinkedHashMap<>();
    ways.put("wheel", Map.of(Key.DISPATCHER_DISCOVERY, "wheel"));
    for (String interval : pollIntervals) {
      ways.put(
          "poll " + interval,
          Map.of(Key.DISPATCHER_DISCOVERY, "poll", Key.DISPATCHER_POLL_INTERVAL, interval));
    }
    ways.forEach(
        (name, settings) -> {
          lateness(run, figures, name, discoveryRate.value(), settings);
          idle(run, figures, name, settings);
        });
  }
}
