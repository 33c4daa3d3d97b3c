package io.escapement.relay;

import io.debezium.embedded.Connect;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.RecordChangeEvent;
import io.debezium.engine.format.ChangeEventFormat;
import io.debezium.engine.spi.OffsetCommitPolicy;
import io.escapement.ledger.DatabaseAddress;
import io.escapement.ledger.LedgerConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Debezium's engine, configured to stream the outbox. It is started once, and can be closed at any
 * moment within a time limit.
 *
 * <p>The consumer is called on one of the engine's threads. Not thread-safe otherwise.
 */
final class OutboxStream implements AutoCloseable {

  /** Debezium's name for the source; used only inside this process. */
  private static final String SOURCE = "escapement";

  static final String OUTBOX_TOPIC = SOURCE + ".escapement.outbox";
  static final String TRANSACTION_TOPIC = SOURCE + ".transaction";

  private static final Logger LOG = LoggerFactory.getLogger(OutboxStream.class);
  private static final Duration SLOT_RETRY = Duration.ofMillis(200);
  private static final Duration STATUS_INTERVAL = Duration.ofSeconds(3);

  /** The engine loads all types of the database, and each table has two. */
  private static final Duration START_LIMIT = Duration.ofMinutes(15);

  private final DebeziumEngine<RecordChangeEvent<SourceRecord>> engine;
  private final Consumer<RuntimeException> ended;
  private final CountDownLatch polling = new CountDownLatch(1);
  private final CountDownLatch finished = new CountDownLatch(1);
  private final StreamConnections connections;
  private final Thread thread;
  private final Duration closeTimeout;

  /**
   * An engine that is not started yet.
   *
   * @param server the one that the leader's session is connected to
   * @param acknowledge marks records as processed, if there are any to mark; called on the
   *     consumer's thread after every read of the stream, even if nothing was read
   * @param ended receives the cause when the engine has stopped, also after {@link #close}
   */
  OutboxStream(
      RelayConfig config,
      LedgerConfig server,
      DebeziumEngine.ChangeConsumer<RecordChangeEvent<SourceRecord>> consumer,
      BooleanSupplier acknowledge,
      Consumer<RuntimeException> ended) {
    this.closeTimeout = config.tuning().closeTimeout();
    this.ended = ended;
    this.connections = new StreamConnections(server);
    this.engine =
        DebeziumEngine.create(ChangeEventFormat.of(Connect.class))
            .using(settings(config, DatabaseAddress.of(server), connections))
            .using((OffsetCommitPolicy) (marked, since) -> acknowledge.getAsBoolean())
            .using((DebeziumEngine.CompletionCallback) this::completed)
            .using(
                new DebeziumEngine.ConnectorCallback() {
                  @Override
                  public void pollingStarted() {
                    polling.countDown();
                  }
                })
            .notifying(consumer)
            .build();
    this.thread = new Thread(engine, "escapement-relay-stream");
    thread.setDaemon(true);
  }

  static Properties settings(
      RelayConfig config, DatabaseAddress server, StreamConnections connections) {
    Properties p = new Properties();
    p.setProperty("driver." + StreamConnections.PROPERTY, connections.name());
    connectionSettings(config, server, p);
    slotSettings(config, p);
    engineSettings(config, p);
    return p;
  }

  private static void connectionSettings(
      RelayConfig config, DatabaseAddress address, Properties p) {
    p.setProperty("connector.class", DrainingConnector.class.getName());
    p.setProperty("database.connection.factory.class", StreamConnections.Opener.class.getName());
    // Required, but only logged. Debezium refuses some hosts that the driver accepts.
    p.setProperty("database.hostname", "host-of-ledger-url");
    p.setProperty("database.port", Integer.toString(address.port()));
    p.setProperty("database.dbname", address.database());
    p.setProperty("database.user", config.ledger().user());
    p.setProperty("topic.prefix", SOURCE);
    // Part of the names of its JMX beans. While a name is taken, Debezium waits instead of
    // streaming.
    p.setProperty("custom.metric.tags", "slot=" + config.slot());
    p.setProperty("table.include.list", "escapement.outbox");
    p.setProperty("message.prefix.exclude.list", ".*");
  }

  private static void slotSettings(RelayConfig config, Properties p) {
    p.setProperty("plugin.name", "pgoutput");
    p.setProperty("publication.name", "escapement_outbox");
    p.setProperty("publication.autocreate.mode", "disabled");
    p.setProperty("slot.name", config.slot());
    p.setProperty("slot.drop.on.stop", "false");
    p.setProperty("slot.retry.delay.ms", millis(SLOT_RETRY));
    p.setProperty(
        "slot.max.retries", Long.toString(config.tuning().answerTimeout().dividedBy(SLOT_RETRY)));
    p.setProperty("snapshot.mode", "no_data");
    p.setProperty("provide.transaction.metadata", "true");
    // Confirms only what was acknowledged. The other mode also confirms keepalives, by the log
    // position of the last message. For a row of an early, long transaction that position is far
    // back, so commits that are not acknowledged could be confirmed, and lost by a crash.
    // Heartbeats move idle slots instead.
    p.setProperty("lsn.flush.mode", "connector");
    p.setProperty("status.update.interval.ms", millis(STATUS_INTERVAL));
    // Turns off Debezium's warning that the offset has not moved, which is normal while the
    // database is idle. SlotMonitor detects a stuck stream instead.
    p.setProperty("internal.offset.activity.monitor.interval.ms", "0");
  }

  private static void engineSettings(RelayConfig config, Properties p) {
    RelayTuning tuning = config.tuning();
    p.setProperty("name", config.transactionalId());
    p.setProperty("offset.storage", "org.apache.kafka.connect.storage.MemoryOffsetBackingStore");
    // An engine that restarts itself would silently create a dropped slot again, at the end of the
    // log.
    p.setProperty("errors.max.retries", "0");
    p.setProperty("event.processing.failure.handling.mode", "fail");
    // By default, a value that can't be converted is left out with a warning.
    p.setProperty("event.converting.failure.handling.mode", "fail");
    p.setProperty("poll.interval.ms", millis(tuning.pollInterval()));
    // The engine waits for a full batch or for the poll interval, so a batch of one record never
    // waits. DrainingConnector adds the records that have arrived.
    p.setProperty("max.batch.size", "1");
    p.setProperty("max.queue.size", Integer.toString(tuning.queueRecords()));
    p.setProperty("max.queue.size.in.bytes", Long.toString(tuning.queueBytes()));
    p.setProperty("statistics.metrics.enabled", "false");
    p.setProperty("record.processing.threads", "1");
    p.setProperty("executor.shutdown.timeout.ms", millis(tuning.closeTimeout().dividedBy(2)));
    p.setProperty("internal.task.management.timeout.ms", millis(START_LIMIT));
  }

  private static String millis(Duration duration) {
    return Long.toString(duration.toMillis());
  }

  void start() {
    connections.open();
    thread.start();
  }

  /** Keeps {@link #close} from waiting for a server that may be silent. */
  void disconnect() {
    connections.close();
  }

  private void completed(boolean success, @Nullable String message, @Nullable Throwable error) {
    String reason = success ? "the engine stopped" : reason(message, error);
    finished.countDown();
    polling.countDown();
    ended.accept(new RelayFailedException("streaming from PostgreSQL failed: " + reason, error));
  }

  /** The innermost message comes from PostgreSQL or from the consumer. */
  private static String reason(@Nullable String message, @Nullable Throwable error) {
    String reason = message == null ? "no reason given" : message;
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause.getMessage() != null) {
        reason = cause.getMessage();
      }
    }
    return reason.lines().findFirst().orElse("").strip();
  }

  @Override
  public void close() {
    if (thread.getState() == Thread.State.NEW) {
      return;
    }
    long deadlineNanos = System.nanoTime() + closeTimeout.toNanos();
    // The engine would wait as long for its stop as for its start.
    Thread.ofPlatform().daemon().name("escapement-relay-stream-stop").start(this::closeEngine);
    awaitEnd(deadlineNanos - closeTimeout.toNanos() / 2);
    disconnect();
    awaitEnd(deadlineNanos);
    if (finished.getCount() > 0) {
      LOG.warn("the stream did not stop within {}; interrupting its thread", closeTimeout);
      thread.interrupt();
    }
  }

  private void closeEngine() {
    try {
      // An engine that is closed while its tasks start leaks what they open.
      polling.await();
      engine.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException e) {
      LOG.debug("the engine is already stopping", e);
    } catch (RejectedExecutionException e) {
      LOG.debug("the engine was closed during a batch", e);
    } catch (IOException e) {
      LOG.warn("the engine did not close cleanly", e);
    }
  }

  private void awaitEnd(long deadlineNanos) {
    try {
      if (!finished.await(Math.max(0, deadlineNanos - System.nanoTime()), TimeUnit.NANOSECONDS)) {
        LOG.trace("the engine is slow to start or stop");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
