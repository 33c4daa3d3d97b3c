package io.escapement.relay;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Role;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.operations.LedgerFigures;
import io.escapement.ledger.operations.ProcessReporter;
import io.escapement.ledger.outbox.PrimaryFinder;
import io.escapement.ledger.outbox.RelayLedger;
import io.github.resilience4j.core.IntervalFunction;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends every committed outbox event to Kafka in commit order, exactly once for consumers that read
 * committed records. If the replication slot is lost, the rows that are still in the table are sent
 * again, marked as repeated.
 *
 * <p>Any number of relays may run: one leads, and another takes over within seconds. A failure is
 * shown in {@link #health} and retried after a growing pause; no event is skipped. Thread-safe.
 */
public final class Relay implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

  private final RelayConfig config;
  private final RelaySink.Factory sinks;
  private final LongSupplier nanoClock;
  private final boolean reportsBudgets;
  private final RelayCounters counters;
  private final PrimaryFinder servers;
  private final Loops loops;
  private final CountDownLatch closing = new CountDownLatch(1);
  private final IntervalFunction backoff;
  private volatile @Nullable LeaderTerm term;
  private volatile @Nullable RelayLedger session;
  private final MeterRegistry registry;
  private final Meters meters;
  private @Nullable Ledger reports;
  private @Nullable Loop reporter;
  private @Nullable Loop terms;
  private List<Loop> watches = List.of();

  public Relay(RelayConfig config) {
    this(config, Metrics.globalRegistry);
  }

  /** Creates a relay whose meters are in this registry instead of Micrometer's global one. */
  public Relay(RelayConfig config, MeterRegistry registry) {
    this(config, registry, UnaryOperator.identity(), System::nanoTime, true);
  }

  /**
   * Creates a relay with a wrapper for each Kafka sink, and another monotonic clock.
   *
   * @param reportsBudgets false: the relay adds no rows of its own to the outbox
   */
  Relay(
      RelayConfig config,
      MeterRegistry registry,
      UnaryOperator<RelaySink> wrapper,
      LongSupplier nanoClock,
      boolean reportsBudgets) {
    Refusals refusals = new Refusals(nanoClock);
    this.nanoClock = nanoClock;
    this.reportsBudgets = reportsBudgets;
    this.counters = new RelayCounters(config, refusals, nanoClock);
    this.servers = new PrimaryFinder(config.ledger());
    this.loops = new Loops(nanoClock);
    this.config = config;
    this.sinks =
        (ledgerId, timeout) ->
            wrapper.apply(KafkaSink.open(config, ledgerId, timeout, refusals, registry));
    this.registry = registry;
    this.meters = new Meters(registry);
    this.backoff =
        IntervalFunction.ofExponentialBackoff(
            config.tuning().minBackoff(), 2, config.tuning().maxBackoff());
  }

  /**
   * Checks the database and starts. Kafka is not checked: if a topic is missing, each term fails
   * and {@link #health} names the topic.
   *
   * @throws RelayFailedException with one line that names the setting and the fix
   */
  public void start() {
    LOG.info("{}", config);
    Ledger opened;
    try (RelayLedger first = openSession()) {
      first.identity();
      first.slot();
      // The relay's thread has its own session, which may hang. This pool has one connection for
      // the process report and one for the ledger's figures.
      opened = new Ledger(config.ledger().withPoolSize(2), Role.RELAY, registry);
    } catch (LedgerUnavailableException | LedgerException e) {
      throw new RelayFailedException(Texts.oneLine(e), e);
    }
    counters.setRole(RelayHealth.Role.STANDBY);
    reports = opened;
    reporter = ProcessReporter.start(loops, opened, "relay", this::report);
    LedgerFigures figures =
        new LedgerFigures(opened, () -> health().role() == RelayHealth.Role.LEADER);
    KafkaProbe probe = new KafkaProbe(config, counters);
    watches =
        List.of(
            loops.start("escapement-figures", figures),
            loops.startAfter(KafkaProbe.INTERVAL, "escapement-relay-probe", probe));
    counters.register(meters);
    terms = loops.start("escapement-relay", this::tryTerm);
  }

  public RelayHealth health() {
    return counters.health();
  }

  /** The state of this process, for the ledger and for monitoring. */
  public ProcessReport report() {
    return health().report(loops.troubles());
  }

  /** Stops; waits a limited time for the batch that is being sent. */
  @Override
  public void close() {
    watches.forEach(Loop::stopNow);
    if (terms != null) {
      stop(terms);
    }
    counters.setRole(RelayHealth.Role.STOPPED);
    if (reports != null && reporter != null) {
      reporter.close();
      reports.close();
    }
    meters.close();
  }

  private void stop(Loop loop) {
    loop.stop();
    closing.countDown();
    LeaderTerm current = term;
    if (current != null) {
      current.stop();
    }
    if (!loop.awaitEnd(config.tuning().closeTimeout())) {
      // The thread waits for PostgreSQL or Kafka.
      RelayLedger open = session;
      if (open != null) {
        open.close();
      }
      loop.stopNow();
      loop.close(config.tuning().closeTimeout());
    }
  }

  /** Only the counters know when the relay has recovered, so they get the failure of a term. */
  private Duration tryTerm() throws InterruptedException {
    Duration delay = config.tuning().minBackoff();
    try {
      runTerm();
    } catch (RuntimeException | Error e) {
      if (closing.getCount() > 0) {
        delay = Duration.ofMillis(backoff.apply(counters.failed(Texts.oneLine(e))));
        LOG.warn("{}; next try in {} ms", Texts.oneLine(e), delay.toMillis());
      }
      LOG.debug("stack trace of the failure", e);
    } finally {
      counters.setRole(RelayHealth.Role.STANDBY);
    }
    return delay;
  }

  private void runTerm() throws InterruptedException {
    try (RelayLedger opened = openSession()) {
      session = opened;
      boolean standsBy = false;
      while (!opened.tryLead()) {
        if (!standsBy) {
          LOG.info("standing by for slot '{}'", config.slot());
          counters.standBy();
          standsBy = true;
        }
        if (closing.await(config.tuning().watchInterval().toNanos(), TimeUnit.NANOSECONDS)) {
          return;
        }
      }
      LeaderTerm next = new LeaderTerm(config, opened, sinks, counters, nanoClock, reportsBudgets);
      term = next;
      if (closing.getCount() > 0) {
        counters.setRole(RelayHealth.Role.LEADER);
        LOG.info("leading slot '{}'", config.slot());
        next.run();
      }
    } finally {
      term = null;
      session = null;
    }
  }

  private RelayLedger openSession() {
    return new RelayLedger(servers, config.slot(), config.tuning().silenceLimit());
  }
}
