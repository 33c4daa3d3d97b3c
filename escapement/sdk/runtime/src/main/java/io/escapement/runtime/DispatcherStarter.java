package io.escapement.runtime;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.api.TaskInterceptor;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.startup.DispatcherStart;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.TypedHandler;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Starts a dispatcher from the settings of {@code docs/reference/configuration.md}. */
public final class DispatcherStarter {

  private static final Logger LOG = LoggerFactory.getLogger(DispatcherStarter.class);

  private DispatcherStarter() {}

  /**
   * Checks settings, topics and schema, and starts. Once started, the dispatcher retries failures
   * of the servers. Close it to stop.
   *
   * <p>The kinds of {@link TypedHandler}s are declared first, with their limits and schedules, and
   * the dispatch topics of their queues are created. Unless {@code dispatcher.queues} is set, these
   * queues are served, and any to which the kinds are moved later.
   *
   * @param channels used in addition to the HTTP channels of {@code dispatcher.channels}; closed
   *     with the dispatcher
   * @throws ConfigException if settings or a schedule are invalid, or contradict each other
   * @throws DispatcherException if the ledger or its topics can't be used, with one line for each
   *     problem
   * @throws io.escapement.kafka.KafkaUnavailableException if a topic is missing, or if no broker
   *     answers and {@code start.wait} is false
   * @throws io.escapement.ledger.LedgerUnavailableException if the ledger can't be reached
   */
  public static Dispatcher start(
      Config config,
      Collection<? extends TaskHandler> handlers,
      Collection<? extends Channel> channels) {
    return start(config, handlers, channels, List.of());
  }

  /**
   * Starts like the other {@code start}, and declares further kinds.
   *
   * @param kinds those that this process runs without a handler, through a channel
   */
  public static Dispatcher start(
      Config config,
      Collection<? extends TaskHandler> handlers,
      Collection<? extends Channel> channels,
      Collection<? extends DeclaredKind<?>> kinds) {
    return start(config, handlers, channels, kinds, List.of());
  }

  /**
   * Starts like the other {@code start}, and wraps each attempt of the handlers and channels.
   *
   * @param interceptors the first is the outermost
   */
  public static Dispatcher start(
      Config config,
      Collection<? extends TaskHandler> handlers,
      Collection<? extends Channel> channels,
      Collection<? extends DeclaredKind<?>> kinds,
      List<? extends TaskInterceptor> interceptors) {
    // Kinds that are declared in code are scheduled through the database. That succeeds without
    // ingest and the relay, so nothing else would show that they are missing.
    boolean inCode = !kinds.isEmpty() || handlers.stream().anyMatch(TypedHandler.class::isInstance);
    return DispatcherStart.run(
        config,
        handlers,
        channels,
        kinds,
        List.copyOf(interceptors),
        false,
        new ProcessWakeUps(config.directLedger()),
        ledger -> {
          if (inCode) {
            ledger.missingParts().ifPresent(LOG::warn);
          }
        });
  }
}
