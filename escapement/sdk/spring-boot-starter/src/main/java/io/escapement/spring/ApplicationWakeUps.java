package io.escapement.spring;

import io.escapement.config.Config;
import io.escapement.ledger.Sql;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.ledger.wake.WakeUpSender;
import io.escapement.ledger.wake.WakeUps;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * The wake-ups of an application. Spring sees each commit, so they are sent after it and never in
 * the transaction. Threads and the listening connection start when they are first needed.
 */
final class ApplicationWakeUps {
  /** Holds no entity, unlike the application's own callbacks. */
  record AfterCommit(ApplicationWakeUps wakeUps, String lines)
      implements TransactionSynchronization {
    @Override
    public void afterCommit() {
      wakeUps.committed(lines);
    }
  }

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationWakeUps.class);

  private final SingletonSupplier<WakeUps> process;
  private final WakeUpSender.ConnectionSource connections;
  private final BiFunction<String, Loop.Body, Loop> starter;
  private @Nullable WakeUpSender sender;
  private @Nullable Loop sending;
  private @Nullable Runnable stopListening;
  private boolean stopped;

  ApplicationWakeUps(
      Supplier<Config> config,
      WakeUpSender.ConnectionSource connections,
      BiFunction<String, Loop.Body, Loop> starter) {
    this.starter = starter;
    this.process = SingletonSupplier.of(() -> new ProcessWakeUps(config.get().directLedger()));
    this.connections = connections;
  }

  /** Shared with the dispatcher and the embedded server. */
  WakeUps ofProcess() {
    return process.obtain();
  }

  /** Runs calls on a connection, and passes their wake-ups on when it has committed. */
  <R> R afterCommitOf(Connection connection, Supplier<R> calls) throws SQLException {
    if (connection.getAutoCommit()) {
      return Sql.takingWakeUps(this::committed, calls);
    } else if (TransactionSynchronizationManager.isSynchronizationActive()) {
      return Sql.takingWakeUps(
          lines ->
              TransactionSynchronizationManager.registerSynchronization(
                  new AfterCommit(this, lines)),
          calls);
    }
    return calls.get();
  }

  /** An exception would make the caller think that its transaction has failed. */
  private void committed(String lines) {
    try {
      passOn(lines);
    } catch (RuntimeException e) {
      LOG.debug("wake-ups were dropped", e);
    }
  }

  private synchronized void passOn(String lines) {
    if (sender == null) {
      sender = new WakeUpSender(ofProcess(), connections);
    }
    sender.committed(lines);
    if (sending != null) {
      sending.runSoon();
    } else if (!stopped) {
      sending = starter.apply("escapement-wake-ups", sender);
    }
  }

  /** Listens from now on, for callers that wait for results. */
  synchronized void listen() {
    if (stopListening == null && !stopped) {
      stopListening = ofProcess().subscribe((line, own) -> false);
    }
  }

  synchronized void start() {
    stopped = false;
  }

  synchronized void stop() {
    stopped = true;
    if (sending != null) {
      sending.stop();
      sending = null;
    }
    if (stopListening != null) {
      stopListening.run();
      stopListening = null;
    }
  }
}
