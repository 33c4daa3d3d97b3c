package io.escapement.spring;

import io.escapement.boot.ApplicationServer;
import io.escapement.config.Config;
import io.escapement.ledger.Connections;
import io.escapement.ledger.application.MissingParts;
import io.escapement.ledger.loop.Loop;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/** Warns an application that schedules or runs tasks if no process runs ingest or the relay. */
final class ServerWatch implements SmartLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(ServerWatch.class);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** A missing server is reported only after a second check, because it may still be starting. */
  private static final Duration RECHECK = Duration.ofSeconds(5);

  /** After an outage of the database, a server takes this long to report again. */
  private static final Duration NEXT_REPORT = Duration.ofSeconds(15);

  private final Config config;
  private final ApplicationTasks tasks;
  private final @Nullable ApplicationDispatcher dispatcher;
  private final @Nullable ApplicationServer server;
  private volatile @Nullable Loop loop;
  private volatile Optional<String> trouble = Optional.empty();
  private boolean suspected;
  private boolean worked;

  ServerWatch(
      Config config,
      ApplicationTasks tasks,
      @Nullable ApplicationDispatcher dispatcher,
      @Nullable ApplicationServer server) {
    this.config = config;
    this.tasks = tasks;
    this.dispatcher = dispatcher;
    this.server = server;
  }

  Optional<String> trouble() {
    return trouble;
  }

  private Duration runOnce() {
    boolean dispatches = dispatcher != null && dispatcher.stats().isPresent();
    if (!(dispatches || tasks.isUsed()) || (server != null && server.isStarting())) {
      return RECHECK;
    }
    try (Connection connection =
        tasks.isUsed() ? tasks.database().withAutoCommit() : Connections.connect(config.ledger())) {
      String otherFix =
          server == null
              ? ", or add escapement-server and set " + ApplicationServer.ENABLED + "=true"
              : ", and this application's log";
      report(MissingParts.find(connection).map(line -> line + otherFix));
    } catch (SQLException | RuntimeException e) {
      LOG.debug("the calls and the dispatcher report this themselves", e);
      suspected = trouble.isPresent();
    }
    if (suspected) {
      return worked && trouble.isEmpty() ? NEXT_REPORT : RECHECK;
    }
    return INTERVAL;
  }

  private void report(Optional<String> found) {
    if (suspected && !found.equals(trouble)) {
      found.ifPresentOrElse(LOG::warn, () -> LOG.info("the server is working"));
      trouble = found;
    }
    suspected = found.isPresent();
    worked |= !suspected;
  }

  @Override
  public void start() {
    loop = tasks.startLoop("escapement-server-watch", this::runOnce);
  }

  @Override
  public void stop() {
    Optional.ofNullable(loop).ifPresent(Loop::stopNow);
    loop = null;
  }

  @Override
  public boolean isRunning() {
    return loop != null;
  }
}
