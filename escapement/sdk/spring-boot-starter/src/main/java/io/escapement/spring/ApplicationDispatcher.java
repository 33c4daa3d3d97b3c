package io.escapement.spring;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.boot.ClientLogs;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.DispatcherStats;
import io.escapement.ledger.Texts;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.startup.DispatcherStart;
import io.escapement.tasks.DeclaredKind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Starts a dispatcher when the application has started, and stops it first. Invalid settings end
 * the application. If the ledger or a topic can't be used, the application runs without the
 * dispatcher, which is tried again.
 */
public final class ApplicationDispatcher implements SmartLifecycle {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationDispatcher.class);
  private static final Duration RETRY = Duration.ofSeconds(5);

  private final Config config;
  private final ApplicationTasks tasks;
  private final List<TaskHandler> handlers;
  private final Supplier<List<Channel>> channels;
  private volatile @Nullable Dispatcher dispatcher;
  private volatile @Nullable String failure;
  private @Nullable Thread retries;
  private @Nullable Thread keepAlive;
  private volatile boolean running;
  private volatile boolean draining;

  /**
   * Creates a dispatcher that does nothing if there are neither handlers nor channels.
   *
   * @param channels called for each start
   */
  ApplicationDispatcher(
      Config config,
      ApplicationTasks tasks,
      List<TaskHandler> handlers,
      Supplier<List<Channel>> channels) {
    this.config = config;
    this.tasks = tasks;
    this.handlers = handlers;
    this.channels = channels;
  }

  @Override
  public void start() {
    List<Channel> first = channels.get();
    running = true;
    if (!hasOwnWork(first) && !tasks.publishes()) {
      return;
    }
    Config fitted = tasks.withThreads(config).with(Key.START_WAIT, "true");
    try {
      start(fitted, first);
      if (dispatcher == null) {
        return;
      }
    } catch (ConfigException e) {
      throw e;
    } catch (RuntimeException | Error e) {
      failed(e);
      retries = Thread.ofPlatform().daemon().name("escapement-start").start(() -> retry(fitted));
    }
    // The embedded server has such a thread too.
    if (hasOwnWork(first) && !tasks.hostsServer()) {
      keepAlive =
          Thread.ofPlatform().daemon(false).name("escapement-keep-alive").start(this::sleep);
    }
  }

  /** The dispatcher's threads don't keep the JVM from ending, and there may be no web server. */
  private void sleep() {
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException stopped) {
      LOG.debug("the application stops");
    }
  }

  private boolean hasOwnWork(List<Channel> with) {
    return !handlers.isEmpty() || !tasks.handlers().isEmpty() || !with.isEmpty() || hasDirectory();
  }

  private boolean hasDirectory() {
    return !config.text(Key.DISPATCHER_CHANNELS).isEmpty();
  }

  /**
   * The application is already running, so failures only show in the log and in the health check.
   */
  private void retry(Config fitted) {
    while (running) {
      try {
        Thread.sleep(RETRY);
        start(fitted, channels.get());
        return;
      } catch (InterruptedException stopped) {
        return;
      } catch (RuntimeException | Error e) {
        failed(e);
      }
    }
  }

  private void start(Config fitted, List<Channel> with) {
    if (!hasOwnWork(with) && !ClientLogs.quietly(() -> DispatcherStart.mayPublish(fitted))) {
      failure = null;
      return;
    }
    List<TaskHandler> all = Stream.concat(handlers.stream(), tasks.handlers().stream()).toList();
    List<DeclaredKind<?>> kinds =
        tasks.kindsOn(
            name -> hasDirectory() || with.stream().map(Channel::name).anyMatch(name::equals));
    dispatcher =
        ClientLogs.quietly(
            () ->
                tasks
                    .tracing()
                    .during(
                        () ->
                            DispatcherStart.run(
                                fitted,
                                all,
                                with,
                                kinds,
                                tasks.interceptors(),
                                tasks.publishes(),
                                tasks.wakeUps().ofProcess(),
                                this::prepare)));
    failure = null;
  }

  private void prepare(DispatchLedger ledger) {
    if (!tasks.handlers().isEmpty()) {
      tasks.database().requireLedger(ledger.settings().ledgerId());
    }
    tasks.channels().declareForDispatcher(ledger);
  }

  private void failed(Throwable e) {
    if (running) {
      // The message of a NoSuchMethodError is only a signature.
      failure = e instanceof Error || e.getMessage() == null ? Texts.oneLine(e) : e.getMessage();
      LOG.error("no tasks are run, trying again in {} s: {}", RETRY.toSeconds(), failure);
    }
  }

  /** Lets handlers finish while the web server's requests do. {@link #stop} waits for them. */
  void beginStop() {
    if (running) {
      Thread.ofPlatform().name("escapement-stop").start(this::drain);
    }
  }

  /** Stops just after the web server's graceful shutdown, and before the executors. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1025;
  }

  @Override
  public void stop() {
    drain();
  }

  private synchronized void drain() {
    draining = true;
    running = false;
    Thread retrying = retries;
    if (retrying != null) {
      retrying.interrupt();
      try {
        retrying.join();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      retries = null;
    }
    Dispatcher started = dispatcher;
    dispatcher = null;
    if (started != null) {
      started.close();
    }
    if (keepAlive != null) {
      keepAlive.interrupt();
      keepAlive = null;
    }
    draining = false;
  }

  @Override
  public boolean isRunning() {
    return running || draining;
  }

  /** Empty while it does not run. */
  public Optional<DispatcherStats> stats() {
    return Optional.ofNullable(dispatcher).map(Dispatcher::stats);
  }

  /** Whether it has started, but a loop keeps failing or an OnTask method may not get its tasks. */
  boolean isBroken() {
    Dispatcher started = dispatcher;
    if (started == null) {
      return false;
    }
    String denied = started.stats().troubles().getOrDefault("not_granted", "");
    List<String> words = List.of(denied.split("[\\[\\], ]"));
    return started.hasBrokenLoop()
        || tasks.handlers().stream().map(TaskHandler::kind).anyMatch(words::contains);
  }

  /** Why it could not start; empty if it could, or has nothing to run. */
  public Optional<String> failure() {
    return Optional.ofNullable(failure);
  }
}
