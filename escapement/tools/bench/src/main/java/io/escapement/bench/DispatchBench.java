package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BareLoop;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.ClaimLateness;
import io.escapement.bench.sql.UsageMeter;
import io.escapement.bench.sql.UsageMeter.Usage;
import io.escapement.config.Key;
import io.escapement.config.Key.Group;
import io.escapement.ledger.Role;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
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
          + " each of --sides in turns, with the relay; prints the ratios to other software",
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

  private static final int BARE_BATCH = 500;
  private static final int MAX_PER_TRANSACTION = 5_000;

  /** Of the tasks, because these take so much longer. */
  private static final int TRANSACTIONAL_SHARE = 10;

  /** Upper limit for creating the tasks, plus the time by the rate below. */
  private static final Duration LOADING = Duration.ofSeconds(5);

  private static final int LOADED_PER_SECOND = 5_000;

  /** The tasks of {@code throughput} were due during this time. */
  private static final Duration OVERDUE = Duration.ofMinutes(1);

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
  // With half as many it is slower, and with twice as many not faster.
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

  @Option(
      names = "--peers",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "DIRECTORY",
      description =
          "Also measure a loop on minimal tables and db-scheduler (throughput). With a directory"
              + " also pg-boss (throughput, application), after: npm install --prefix DIRECTORY pg-boss@12 node@24")
  private @Nullable Path peers;

  @Option(
      names = "--jpa",
      paramLabel = "JAR",
      description =
          "Also measure a Spring Boot application with JPA (application). In the repository, build"
              + " escapement/tools/bench/jpa/target/bench-jpa.jar with: ./mvnw -Pfull -DskipTests package")
  private @Nullable Path jpa;

  @Option(
      names = "--sides",
      paramLabel = "SIDE",
      split = ",",
      description =
          "What is measured (application): single (a transaction for each task), shared (shared"
              + " transactions), batch (a batch handler), db-scheduler; with --peers pg-boss and pg-boss-single, and node, python and psycopg if they are installed there as docs/benchmarks.md says; with"
              + " --jpa also jpa (@OnTask, shared transactions), jpa-single and db-scheduler-jpa. Default: all"
              + " that are available")
  private List<String> sideNames = List.of();

  DispatchBench() {
    super(Group.LEDGER, Group.KAFKA, Group.RELAY, Group.DISPATCHER);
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
    Path pgBoss = pgBoss();
    if (pgBoss != null) {
      ScriptSide.requirePgBossIn(pgBoss);
    }
    if (jpa != null && !Files.isRegularFile(jpa)) {
      throw CommandFailure.usageError(
          "--jpa: " + jpa + " is not a file; build it: ./mvnw -Pfull -DskipTests package", null);
    }
    if (measured != Case.application && (jpa != null || !sideNames.isEmpty())) {
      throw CommandFailure.usageError("--sides and --jpa need --case application", null);
    }
    for (Side side : sides()) {
      if (!isAvailable(side)) {
        String option =
            side.usesJpa() ? "--jpa JAR" : "--peers DIRECTORY, prepared as docs/benchmarks.md says";
        throw CommandFailure.usageError("--sides: " + side + " needs " + option, null);
      }
    }
  }

  private @Nullable Path pgBoss() {
    return peers == null || peers.toString().isEmpty() ? null : peers;
  }

  private boolean isAvailable(Side side) {
    Path scripts = pgBoss();
    return side.isScript()
        ? scripts != null && ScriptSide.isInstalled(side, scripts)
        : !side.usesJpa() || jpa != null;
  }

  private List<Side> sides() {
    return sideNames.isEmpty()
        ? Arrays.stream(Side.values()).filter(this::isAvailable).toList()
        : sideNames.stream().map(Side::named).distinct().toList();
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

  private BareLoop.Shape shape(BenchInstance instance) {
    return instance.shape(BenchHandler.KIND, tenants.value(), payload.value());
  }

  private void throughput(BenchRun run, Figures figures) {
    List<String> order = new ArrayList<>(List.of("floor", "wheel"));
    if (peers != null) {
      order.add(MinimalLoop.NAME);
      Stream.of(Side.DB_SCHEDULER, Side.PG_BOSS)
          .filter(this::isAvailable)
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
    return switch (name) {
      case "floor" -> withDueTasks(run, all, instance -> bareLoop(run, instance, all));
      case "wheel" -> withDueTasks(run, all, instance -> dispatcher(instance, all));
      case MinimalLoop.NAME ->
          new MinimalLoop(run, warmUp.value(), all, payload.value()).perSecond();
      default -> applicationCase(run, 1).measure(Side.named(name)).perSecond();
    };
  }

  private double withDueTasks(BenchRun run, int all, ToDoubleFunction<BenchInstance> measurement) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      instance
          .database()
          .loadWaiting(shape(instance), all, OVERDUE.negated(), OVERDUE.dividedBy(all));
      instance.database().settle();
      return measurement.applyAsDouble(instance);
    }
  }

  private static void reportRates(
      Figures figures, Map<String, Double> rates, String one, String other) {
    new TreeMap<>(rates).forEach((name, rate) -> figures.add(name, "tasks_per_s", rate, "tasks/s"));
    figures.addRatio(rates, one, other);
  }

  private static <C> double ratio(Map<C, Double> values, C one, C other) {
    return values.getOrDefault(one, 0.0) / values.getOrDefault(other, 0.0);
  }

  private double bareLoop(BenchRun run, BenchInstance instance, int all) {
    Throughput throughput = new Throughput();
    for (long done = 0; done < all; ) {
      run.requireWanted();
      int ended = instance.database().drainBare(BARE_BATCH);
      if (ended == 0) {
        throw new IllegalStateException("only " + done + " of the tasks were due");
      }
      done += ended;
      throughput.note(done);
    }
    return throughput.perSecond(warmUp.value(), all);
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
        pgBoss(),
        jpa);
  }

  private void application(BenchRun run, Figures figures) {
    ApplicationCase one = applicationCase(run, 1);
    try (ApplicationProcesses processes = new ApplicationProcesses(one)) {
      inTurns(
          run,
          sides(),
          side ->
              report(
                  run,
                  figures,
                  side,
                  ApplicationCase.onceCompiled(
                      Duration.ofSeconds(compileSeconds.value()),
                      () -> one.measure(side, processes),
                      early ->
                          run.print(
                              "  %s: JIT compilers took %.0f %%; repeating the turn",
                              side, 100 * early.compilerShare()))),
          rates -> reportRatios(run, figures, rates));
    }
  }

  private static void reportRatios(BenchRun run, Figures figures, Map<Side, Double> rates) {
    for (Side side : Side.values()) {
      Side peer = side.peer().orElse(null);
      if (peer != null && rates.containsKey(side) && rates.containsKey(peer)) {
        double ratio = ratio(rates, side, peer);
        figures.add(side.toString(), "ratio_to_" + peer, ratio, "ratio");
        run.print("  %s: %.2f times %s", side, ratio, peer);
      }
    }
  }

  private static double report(
      BenchRun run, Figures figures, Side side, ApplicationCase.Result result) {
    figures.add(side.toString(), "tasks_per_s", result.perSecond(), "tasks/s");
    double cpuMillis = CpuMeter.total(result.cpuMillis());
    figures.add(side.toString(), "cpu_ms_per_task", cpuMillis, "ms");
    result
        .compilerMillis()
        .ifPresent(millis -> figures.add(side.toString(), "jit_ms_per_task", millis, "ms"));
    run.print(
        "  %s: %.0f tasks/s%s",
        side,
        result.perSecond(),
        side.isEscapement() ? ", with " + result.relayLagMillis() + " ms for the relay's lag" : "");
    result
        .cpuMillis()
        .forEach(
            (process, millis) ->
                run.print("    %.3f ms of CPU time for each task: %s", millis, process));
    return result.perSecond();
  }

  private double dispatcher(BenchInstance instance, int all) {
    instance.start("dispatch");
    return instance
        .follow("all tasks to be completed", () -> all - instance.database().outstanding(""), all)
        .perSecond(warmUp.value(), all);
  }

  private void lateness(
      BenchRun run, Figures figures, String name, int perSecond, Map<Key, String> settings) {
    Map<Key, String> all = new EnumMap<>(Key.class);
    all.putAll(settings);
    if (isQuick()) {
      // A short horizon, so that the first tasks are due soon.
      all.put(Key.DISPATCHER_SWEEP, "1s");
      all.put(Key.DISPATCHER_HORIZON, "2s");
    }
    try (BenchInstance instance = run.instance(all)) {
      instance.setUp(tenants.value());
      report(run, figures, name, lateness(run, instance, perSecond));
    }
  }

  private ClaimLateness lateness(BenchRun run, BenchInstance instance, int perSecond) {
    BenchDatabase database = instance.database();
    Duration step = Duration.ofSeconds(1).dividedBy(perSecond);
    int warmUp = perSecond * warmUpSeconds();
    int all = warmUp + perSecond * seconds.value();
    instance.startWarmDispatcher(shape(instance));
    // There are no hints for these tasks: the dispatcher finds them when it next reads ahead.
    Duration horizon = instance.config().time(Key.DISPATCHER_HORIZON);
    Duration lead = horizon.plus(LOADING).plusSeconds(all / LOADED_PER_SECOND);
    Instant first = database.loadWaiting(shape(instance), all, lead, step);
    if (database.clock().plus(horizon).isAfter(first)) {
      throw new CommandFailure(
          "creating "
              + all
              + " tasks took too long; use fewer seconds or a longer dispatcher.horizon");
    }
    database.settle();
    run.sleep(Duration.between(database.clock(), first.plus(step.multipliedBy(all))));
    instance.awaitOutstanding(0);
    return instance.lateness(first.plus(step.multipliedBy(warmUp)), all - warmUp);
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
          double ratio = ratio(p99, "beside", "alone");
          figures.add("beside", "p99_ratio", ratio, "ratio");
          run.print("  p99 %.2f times that without backlog", ratio);
        });
  }

  private void idle(BenchRun run, Figures figures, String name, Map<Key, String> settings) {
    try (BenchInstance instance = run.instance(settings);
        UsageMeter meter = instance.database().usage(Role.DISPATCHER)) {
      instance.setUp(tenants.value());
      instance
          .database()
          .loadWaiting(shape(instance), waiting.value(), Duration.ofDays(1), Duration.ZERO);
      BenchProcess dispatcher = instance.startWarmDispatcher(shape(instance));
      // Now no autovacuum is needed, and all sessions have reported their earlier statistics.
      instance.database().settle();
      run.sleep(Duration.ofSeconds(sized(15, 1)));
      Usage before = meter.read();
      double percent = dispatcher.corePercent(run, Duration.ofSeconds(idleSeconds.value()));
      Usage after = meter.read();
      double statements = after.statements() - before.statements();
      double buffers = after.buffers() - before.buffers();
      figures.add(name, "statements_per_s", statements / idleSeconds.value(), "statements/s");
      figures.add(name, "buffers_per_s", buffers / idleSeconds.value(), "buffers/s");
      figures.add(name, "core_percent", percent, "% of a core");
      run.print(
          "  %s: %.0f statements, %.0f buffers, %.1f %% of a core",
          name, statements, buffers, percent);
    }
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
