package io.escapement.assembly;

import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaMode;
import io.escapement.ledger.ConnectionFailures;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Role;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.ProcessReporter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a part as soon as its servers answer. Any failure other than a server that is away is
 * thrown, as without waiting.
 *
 * <p>The servers are probed on a thread that can be abandoned, so that a request to stop does not
 * wait for a connection's timeout. The start itself is never interrupted.
 */
public final class WaitingStart {

  private static final Logger LOG = LoggerFactory.getLogger(WaitingStart.class);
  private static final long PAUSE_SECONDS = 1;

  private static final Executor PROBES =
      probe -> Thread.ofPlatform().daemon().name("escapement-start").start(probe);

  private final Assembly assembly;
  private final Config config;
  private final String part;
  private final @Nullable Role role;
  private final CompletableFuture<?> stop;

  /** Stops what runs while Kafka is away. */
  private @Nullable Runnable stopMeanwhile;

  /**
   * Creates the start of one part.
   *
   * @param part its name in the ledger
   * @param role the part's role in the ledger; null if it needs no database
   * @param stop ends the waiting
   */
  public WaitingStart(
      Assembly assembly, String part, @Nullable Role role, CompletableFuture<?> stop) {
    this.part = part;
    this.assembly = assembly;
    this.config = assembly.config();
    this.role = role;
    this.stop = stop;
  }

  /**
   * Returns the running part; empty after a request to stop.
   *
   * @param waiting gets the cause whenever it changes
   */
  public Optional<Part> run(Function<Assembly, Part> start, Consumer<String> waiting) {
    try {
      return retry(() -> probe(this::connect).map(_ -> start.apply(assembly)), waiting);
    } finally {
      if (stopMeanwhile != null) {
        stopMeanwhile.run();
      }
    }
  }

  /**
   * Returns the settings with the ledger's mode, as soon as that can be read; empty after a request
   * to stop.
   */
  public Optional<Config> resolveMode(Consumer<String> waiting) {
    return retry(() -> probe(this::readMode), waiting);
  }

  private <T> Optional<T> retry(Supplier<Optional<T>> attempt, Consumer<String> waiting) {
    String reported = "";
    while (!stop.isDone()) {
      try {
        return attempt.get();
      } catch (RuntimeException e) {
        if (!ConnectionFailures.isOutage(e) && !Cluster.isOutage(e)) {
          throw e;
        }
        if (!ConnectionFailures.isOutage(e)) {
          startMeanwhile();
        }
        String cause = Texts.oneLine(e);
        if (!cause.equals(reported)) {
          waiting.accept(cause);
          reported = cause;
        }
      }
      Executor later = CompletableFuture.delayedExecutor(PAUSE_SECONDS, TimeUnit.SECONDS);
      CompletableFuture.anyOf(stop, CompletableFuture.runAsync(() -> {}, later)).join();
    }
    return Optional.empty();
  }

  /** Ingest runs the jobs that need only the ledger. */
  private void startMeanwhile() {
    if (role == null || stopMeanwhile != null) {
      return;
    }
    try {
      stopMeanwhile = role == Role.INGEST ? assembly.startWaitingIngest()::close : report(role);
    } catch (RuntimeException e) {
      if (!(e instanceof LedgerUnavailableException) && !ConnectionFailures.isOutage(e)) {
        throw e;
      }
      LOG.debug("the next probe finds this too", e);
    }
  }

  /** Otherwise {@code status} would advise to start the part. */
  private Runnable report(Role as) {
    Ledger ledger = new Ledger(config.ledger().withPoolSize(1), as, new SimpleMeterRegistry());
    ProcessReport report =
        ProcessReport.of(ProcessReport.WAITING, 0, List.of(ProcessReport.KAFKA_AWAY));
    Loop reporter = ProcessReporter.start(new Loops(System::nanoTime), ledger, part, () -> report);
    return () -> {
      reporter.close();
      ledger.close();
    };
  }

  /** Empty after a request to stop. */
  private Optional<Config> probe(Supplier<Config> call) {
    CompletableFuture<Config> answer = CompletableFuture.supplyAsync(call, PROBES);
    try {
      CompletableFuture.anyOf(stop, answer).join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
    return stop.isDone() ? Optional.empty() : Optional.of(answer.join());
  }

  private Config readMode() {
    return role == null ? config : KafkaMode.resolve(config, role);
  }

  private Config connect() {
    Config resolved = readMode();
    // A dispatcher runs tasks while Kafka is away.
    if (role != Role.DISPATCHER && !KafkaMode.isOff(resolved)) {
      Cluster.connect(config).close();
    }
    return resolved;
  }
}
