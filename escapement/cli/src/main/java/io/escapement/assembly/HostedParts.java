package io.escapement.assembly;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.kafka.KafkaMode;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Role;
import io.escapement.ledger.Texts;
import io.escapement.ledger.wake.WakeUps;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ingest and, with Kafka, the relay inside an application. The starter calls it across class
 * loaders, so it has only the JDK's types and {@link WakeUps}. Where {@code escapement server}
 * would exit, a part is started again.
 */
public final class HostedParts implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(HostedParts.class);
  private static final long CHECK_MILLIS = 500;
  private static final long RETRY_MILLIS = 5_000;

  private final Map<String, String> settings;
  private final Map<String, String> states;
  private final CompletableFuture<?> stop;
  private final WakeUps wakeUps;

  /**
   * Starts nothing yet.
   *
   * @param states receives for each part STARTING, FAILED or its own state, and then its troubles
   */
  public HostedParts(
      Map<String, String> settings,
      Map<String, String> states,
      CompletableFuture<?> stop,
      WakeUps wakeUps) {
    this.wakeUps = wakeUps;
    this.settings = settings;
    this.states = states;
    this.stop = stop;
    states.putAll(Map.of("ingest", "STARTING", "relay", "STARTING"));
  }

  /** Returns when both have stopped, the relay last. Neither waits for the other to start. */
  @Override
  public void run() {
    CompletableFuture<Void> ingestEnded = new CompletableFuture<>();
    CompletableFuture<Void> relay =
        CompletableFuture.runAsync(
            () -> keepRunning("relay", Role.RELAY, Assembly::startRelay, ingestEnded),
            Thread.ofPlatform().name("escapement-server-relay")::start);
    try {
      keepRunning("ingest", Role.INGEST, Assembly::startIngest, stop);
    } finally {
      ingestEnded.complete(null);
      relay.join();
    }
  }

  private void keepRunning(
      String name, Role role, Function<Assembly, Part> start, CompletableFuture<?> end) {
    Consumer<String> waits = cause -> trouble(name, ProcessReport.WAITING, cause);
    do {
      try {
        // DriverManager looks for drivers only once, and has found the application's.
        Class.forName("org.postgresql.Driver");
        Config config = Config.of(settings);
        WaitingStart waiting = new WaitingStart(new Assembly(config, wakeUps), name, role, stop);
        if (role == Role.RELAY
            && (KafkaMode.isOff(config)
                || waiting.resolveMode(waits).filter(KafkaMode::isOff).isPresent())) {
          states.remove(name);
          return;
        }
        waiting.run(start, waits).ifPresent(part -> watch(part, end));
      } catch (ClassNotFoundException | RuntimeException | Error e) {
        LOG.debug("{} failed", name, e);
        String cause = Texts.oneLine(e);
        boolean notSetUp =
            !cause.contains(Key.KAFKA_ENABLED.key())
                && (cause.contains("as an administrator") || cause.contains("escapement migrate"));
        trouble(
            name,
            "FAILED",
            notSetUp ? cause + "; or run: escapement setup APPLICATION --with-server" : cause);
      }
    } while (!await(stop, RETRY_MILLIS));
  }

  private void watch(Part part, CompletableFuture<?> end) {
    try (part) {
      LOG.info("{} runs in this application", part.name());
      do {
        Optional<String> failure = part.failures().get();
        if (failure.isPresent()) {
          throw new CommandFailure(failure.get());
        }
        ProcessReport report = part.report();
        states.put(
            part.name(),
            report.state()
                + (report.troubles().isEmpty() ? "" : ": " + String.join("; ", report.troubles())));
      } while (!await(end, CHECK_MILLIS));
    }
  }

  private void trouble(String part, String state, String cause) {
    String line = state + ": " + cause;
    if (!line.equals(states.put(part, line))) {
      LOG.warn("{} does not run, and is tried again: {}", part, cause);
    }
  }

  private static boolean await(CompletableFuture<?> end, long millis) {
    try {
      end.get(millis, TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException | InterruptedException e) {
      // Only the future ends the parts.
      LOG.trace("the wait has ended", e);
    }
    return end.isDone();
  }
}
