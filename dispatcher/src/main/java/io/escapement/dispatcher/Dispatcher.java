package io.escapement.dispatcher;

import io.escapement.dispatcher.discovery.HintSource;
import io.escapement.dispatcher.discovery.KafkaHints;
import io.escapement.dispatcher.discovery.TaskFinder.Sizes;
import io.escapement.dispatcher.discovery.WakeUpHints;
import io.escapement.dispatcher.execution.ChannelCalls;
import io.escapement.dispatcher.execution.Completer;
import io.escapement.dispatcher.execution.Counters;
import io.escapement.dispatcher.execution.Finisher;
import io.escapement.dispatcher.execution.HandlerPool;
import io.escapement.dispatcher.execution.Interceptors;
import io.escapement.dispatcher.execution.QueueDriver;
import io.escapement.dispatcher.execution.Renewer;
import io.escapement.dispatcher.execution.SuspectTurns;
import io.escapement.dispatcher.kafka.KafkaChannels;
import io.escapement.dispatcher.limits.Breakers;
import io.escapement.dispatcher.limits.Throttle;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.Contract;
import io.escapement.ledger.DueTasks;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.operations.ProcessReporter;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import java.lang.management.ManagementFactory;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds due tasks, runs their handlers or makes their calls, and records the results. Dispatchers
 * that serve the same queue share its slots. Failures are retried and shown in the statistics; none
 * ends the dispatcher.
 */
public final class Dispatcher implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Dispatcher.class);
  private static final Duration AFTER_INTERRUPT = Duration.ofSeconds(2);
  private static final double NANOS_PER_MILLI = 1e6;

  /** The thread of the loops that never call the ledger. */
  private static final String WATCHES = "escapement-watches";

  /** The thread of the loops for which no task waits. */
  private static final String CHORES = "escapement-chores";

  /** These consecutive failures and the pauses between them take at least six seconds. */
  private static final int FAILURES_UNTIL_BROKEN = 8;

  private final DispatcherConfig config;
  private final LongSupplier nanoClock;
  private final DispatchLedger ledger;
  private final Channels channels;
  private final Meters meters;
  private final Counters counters;
  private final Loops loops;
  private final Condition condition;
  private final Breakers breakers;
  private final Completer completer;
  private final ChannelCalls calls;
  private final KafkaChannels kafka;
  private final Set<String> servedChannels = new ConcurrentSkipListSet<>();
  private final HandlerPool pool;
  private final Renewer renewer;
  private final UnservedWatch unserved;
  private final Throttle throttle;
  private final DispatcherOptions options;
  private final List<String> queues;
  private final QueueDrivers queueDrivers;
  private final List<QueueDriver> drivers;
  private final HintSource hints;
  private final List<Loop> workLoops = new ArrayList<>();
  private final WorkFilter work;
  private final Loop reporter;
  private volatile boolean stopping;

  private Dispatcher(
      DispatcherConfig config,
      DispatchLedger ledger,
      Handlers handlers,
      Channels channels,
      DispatcherOptions options,
      List<ChannelDefinition> definitions,
      HintSource hints,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.config = config;
    this.ledger = ledger;
    this.channels = channels;
    this.hints = hints;
    this.options = options;
    this.queues = new CopyOnWriteArrayList<>(config.queues());
    // Short, because every lease and attempt stores it.
    String process =
        "%s/%016x"
            .formatted(
                ManagementFactory.getRuntimeMXBean().getName(), new SecureRandom().nextLong());
    this.kafka =
        new KafkaChannels(
            config.kafka(), config.topics(), ledger, process, this::promoted, nanoClock);
    // Query the ledger before registering meters, so that a failure leaves none registered.
    boolean publishes = discoverKafkaChannels();
    Set<String> transactionalChannels =
        definitions.stream()
            .filter(channel -> channel.contract() == Contract.TRANSACTIONAL)
            .map(ChannelDefinition::name)
            .collect(Collectors.toSet());
    servedChannels.addAll(transactionalChannels);
    servedChannels.addAll(channels.names());
    this.work = new WorkFilter(handlers.kinds(), servedChannels);
    this.unserved = new UnservedWatch(ledger, queues, work);
    unserved.checkDefinitions(
        options.renamed().keySet(),
        transactionalChannels,
        name -> channels.names().contains(name) || kafka.names().contains(name));
    this.meters = new Meters(ledger.meterRegistry());
    this.counters = new Counters(meters);
    this.loops = new Loops(nanoClock);
    GrantWatch grants =
        new GrantWatch(
            ledger,
            config.ledger().user(),
            handlers.kinds(),
            options.renamed().keySet(),
            channels.names());
    this.condition = new Condition(ledger, loops, hints, grants, counters, nanoClock);
    this.breakers = new Breakers(config.outages(), nanoClock);
    Finisher finisher = new Finisher(ledger, config.sweep(), this::promoted, nanoClock);
    this.completer = new Completer(ledger, counters, finisher, config.completionBatch(), nanoClock);
    Interceptors interceptors = new Interceptors(options.interceptors());
    this.calls =
        new ChannelCalls(
            channels::get, interceptors, breakers, ledger, completer, counters, nanoClock);
    this.pool =
        new HandlerPool(
            handlers::forKind,
            interceptors,
            ledger,
            completer,
            counters,
            config.threads(),
            nanoClock);
    this.renewer = new Renewer(ledger, pool, counters, nanoClock);
    this.throttle =
        new Throttle(config.limits(), channels.names(), breakers, nanoClock.getAsLong(), nanoClock);
    QueueDriver.Shared shared =
        new QueueDriver.Shared(
            ledger,
            work,
            throttle,
            pool,
            calls,
            kafka,
            renewer,
            completer,
            new SuspectTurns(),
            counters);
    this.queueDrivers = new QueueDrivers(config, process, shared, hints, loops, meters, nanoClock);
    this.drivers = queueDrivers.all();
    limitChannels();
    if (publishes) {
      serveKafkaChannels();
    }
    startLoops(grants, finisher);
    this.reporter = ProcessReporter.start(loops, ledger, "dispatcher", this::report);
    DispatcherMeters.register(meters, this::stats, counters);
    DispatcherMeters.registerOutages(meters, breakers, channels.names());
    DispatcherMeters.registerThreads(meters, pool, config.threads());
  }

  /**
   * Connects and starts. Each queue's dispatch topic must exist; a missing one only shows as a
   * failing loop.
   *
   * @param channels closed with the dispatcher
   * @throws io.escapement.ledger.LedgerUnavailableException if the ledger can't be used
   * @throws DispatcherException if a channel can't keep its contract
   */
  public static Dispatcher start(DispatcherConfig config, Handlers handlers, Channels channels) {
    return start(config, handlers, channels, Metrics.globalRegistry);
  }

  /** Starts a dispatcher whose meters are in this registry instead of Micrometer's global one. */
  public static Dispatcher start(
      DispatcherConfig config, Handlers handlers, Channels channels, MeterRegistry registry) {
    LongSupplier nanoClock = System::nanoTime;
    DispatchLedger ledger = new DispatchLedger(config.ledger(), registry);
    HintSource hints =
        new WakeUpHints(
            new KafkaHints(config.kafka(), config.topics(), ledger, null, nanoClock),
            new ProcessWakeUps(config.ledger()));
    return start(config, ledger, handlers, channels, DispatcherOptions.NONE, hints, nanoClock);
  }

  static Dispatcher start(
      DispatcherConfig config,
      DispatchLedger ledger,
      Handlers handlers,
      Channels channels,
      DispatcherOptions options,
      HintSource hints,
      LongSupplier nanoClock) {
    try {
      List<ChannelDefinition> definitions = ledger.channels();
      channels.requireContracts(definitions);
      return new Dispatcher(
          config,
          ledger,
          handlers.withFormerNames(options.renamed()),
          channels,
          options,
          definitions,
          hints,
          nanoClock);
    } catch (RuntimeException e) {
      ledger.close();
      throw e;
    }
  }

  private void startLoops(GrantWatch grants, Finisher finisher) {
    workLoops.add(loops.repeat(Condition.COMPLETER, Duration.ZERO, completer::runOnce));
    workLoops.add(loops.start("escapement-finisher", finisher));
    workLoops.add(loops.repeat("escapement-renewer", Duration.ZERO, renewer::runOnce));
    share(WATCHES, Duration.ZERO, "escapement-leases", renewer::stopExpired);
    share(WATCHES, Duration.ZERO, "escapement-transactions", ledger.transactions()::watch);
    share(CHORES, Duration.ZERO, "escapement-grants", grants::runOnce);
    share(CHORES, Duration.ZERO, "escapement-unserved", unserved::runOnce);
    share(CHORES, Duration.ZERO, "escapement-deltas", this::applyDeltas);
    share(CHORES, Duration.ZERO, "escapement-forgetter", new Forgetter(ledger, nanoClock)::runOnce);
    share(CHORES, config.sweep(), "escapement-discovery", this::discover);
    queueDrivers.add(config.queues());
  }

  private void share(String thread, Duration delay, String name, Loop.Body body) {
    workLoops.add(loops.startOn(thread, delay, name, body));
  }

  private Duration applyDeltas() {
    ledger.applyDeltas();
    return config.sweep();
  }

  /** Picks up the queues of moved kinds, and Kafka channels that were defined since the start. */
  private Duration discover() {
    List<String> further =
        options.followedQueues().get().stream()
            .distinct()
            .filter(queue -> !queues.contains(queue))
            .toList();
    if (!further.isEmpty()) {
      LOG.info("also serving the queues {}", further);
      queues.addAll(further);
      ledger.resize(Math.max(config.ledger().poolSize(), config.connectionsFor(queues.size())));
      limitChannels();
      queueDrivers.add(further);
    }
    if (discoverKafkaChannels()) {
      serveKafkaChannels();
      drivers.forEach(driver -> driver.mailbox().reload());
    }
    return config.sweep();
  }

  private boolean discoverKafkaChannels() {
    return options.withKafka() && kafka.discover(queues);
  }

  private void serveKafkaChannels() {
    kafka.start(loops);
    limitChannels();
    servedChannels.addAll(kafka.names());
  }

  /** Default limits depend on the numbers of queues and channels, which can both grow. */
  private void limitChannels() {
    Set<String> external = channels.names();
    external.forEach(
        name -> throttle.serve(name, config.callLimit(name, external.size(), queues.size())));
    Set<String> ofKafka = kafka.names();
    ofKafka.forEach(
        name -> throttle.serve(name, config.kafkaLimit(name, ofKafka.size(), queues.size())));
  }

  private void promoted(String queue, List<Horizon.Entry> tasks) {
    drivers.stream()
        .filter(driver -> driver.queue().equals(queue))
        .forEach(driver -> driver.mailbox().promoted(tasks));
  }

  /**
   * Takes tasks that this process has admitted.
   *
   * @deprecated ingest wakes dispatchers by itself
   */
  @Deprecated
  public DueTasks localHints() {
    return new LocalHints(
        drivers, Objects.requireNonNull(work.kinds()), channels.names(), kafka.names());
  }

  public DispatcherStats stats() {
    List<Sizes> sizes = drivers.stream().map(QueueDriver::sizes).toList();
    long clockError = sizes.stream().mapToLong(Sizes::clockErrorNanos).max().orElse(0);
    return new DispatcherStats(
        state(),
        sum(sizes, Sizes::slots),
        sum(sizes, Sizes::timers),
        sum(sizes, Sizes::ready),
        sum(sizes, Sizes::throttled),
        inFlight(),
        counters.claimed.sum(),
        counters.done.sum(),
        counters.retried.sum(),
        counters.ended.sum(),
        counters.late.sum(),
        counters.notDue.sum(),
        counters.leasesLost.sum(),
        pool.stuck(),
        calls.overdue(),
        breakers.open(),
        clockError / NANOS_PER_MILLI,
        unserved.unserved(),
        condition.troubles());
  }

  /**
   * Whether a loop has failed in every turn for several seconds. The loop is still retried, and
   * {@link DispatcherStats#troubles} has its error.
   */
  public boolean hasBrokenLoop() {
    return Stream.of(queueDrivers.loops(), hints.loops(), workLoops)
        .flatMap(Collection::stream)
        .anyMatch(loop -> loop.failuresInRow() >= FAILURES_UNTIL_BROKEN);
  }

  /** The status of this process, for the ledger and for monitoring. */
  public ProcessReport report() {
    return new ProcessReport(
        state(),
        sum(drivers, driver -> driver.sizes().slots()),
        List.copyOf(queues),
        List.copyOf(Objects.requireNonNull(work.kinds())),
        List.copyOf(Objects.requireNonNull(work.channels())),
        Stream.concat(
                condition.troubles().entrySet().stream()
                    .map(failure -> failure.getKey() + ": " + failure.getValue()),
                kafka.problems().stream())
            .toList(),
        reachedLimits(),
        breakers.open(),
        List.of());
  }

  /** The settings that keep due tasks waiting. */
  private List<String> reachedLimits() {
    List<String> reached = new ArrayList<>();
    if (drivers.stream().anyMatch(driver -> driver.sizes().ready() > 0)) {
      if (pool.isFull()) {
        reached.add("dispatcher.threads");
      }
      if (inFlight() >= config.concurrency()) {
        reached.add("dispatcher.concurrency");
      }
    }
    if (drivers.stream().anyMatch(driver -> driver.sizes().throttled() > 0)) {
      reached.addAll(throttle.full());
    }
    return reached;
  }

  private String state() {
    return stopping ? "STOPPING" : condition.state();
  }

  private static <T> int sum(List<T> all, ToIntFunction<T> number) {
    return all.stream().mapToInt(number).sum();
  }

  private int inFlight() {
    return sum(drivers, driver -> driver.inFlight().size());
  }

  /**
   * Claims nothing more, hands back tasks that have not started, waits for the others, interrupts
   * them after the drain limit, and leaves the consumer group. Leases are renewed until then.
   */
  @Override
  public void close() {
    stopping = true;
    queueDrivers.stopClaiming();
    close(queueDrivers.loops());
    if (!ledger.isUnreachable()) {
      drivers.forEach(Dispatcher::recoverLostClaim);
    }
    pool.releaseWaiting();
    try {
      if (!awaitDrained(config.drainLimit())) {
        LOG.warn(
            "{} tasks still run after {}, the drain limit; interrupting them",
            inFlight(),
            config.drainLimit());
        kafka.close();
        calls.stop(AFTER_INTERRUPT);
        if (!pool.stop(AFTER_INTERRUPT)) {
          drivers.forEach(driver -> pool.releaseRunning(driver.inFlight()));
        }
        awaitDrained(AFTER_INTERRUPT);
      }
      calls.stop(AFTER_INTERRUPT);
      pool.stop(AFTER_INTERRUPT);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    kafka.close();
    hints.close();
    close(workLoops);
    reporter.close();
    meters.close();
    channels.close();
    ledger.close();
  }

  private void close(Collection<Loop> group) {
    // Interrupt the loops if the database is unreachable, because they wait for a connection.
    group.forEach(ledger.isUnreachable() ? Loop::stopNow : Loop::stop);
    group.forEach(Loop::close);
  }

  private static void recoverLostClaim(QueueDriver driver) {
    try {
      driver.recoverLostClaim();
    } catch (LedgerException e) {
      LOG.warn(
          "queue {}: tasks of the last claim are retried when their leases end: {}",
          driver.queue(),
          e.getMessage());
    }
  }

  private boolean awaitDrained(Duration atMost) throws InterruptedException {
    long end = System.nanoTime() + atMost.toNanos();
    for (QueueDriver driver : drivers) {
      Duration left = Duration.ofNanos(Math.max(0, end - System.nanoTime()));
      if (!driver.inFlight().awaitEmpty(left)) {
        return false;
      }
    }
    return true;
  }
}
