package io.escapement.relay;

import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.RecordChangeEvent;
import io.escapement.ledger.outbox.OutboxEntry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Sends streamed transactions to the sink and acknowledges them to PostgreSQL.
 *
 * <p>Skips transactions that are already in Kafka, keeps the rows of a database transaction within
 * one Kafka transaction, and acknowledges only after the Kafka commit.
 *
 * <p>The engine's thread only queues transactions; another thread sends them. So everything that
 * was committed in the database during a Kafka commit, the pause of {@link CommitPace} or {@link
 * Backlog#awaitBatch} goes into the next Kafka transaction.
 *
 * <p>{@link #handleBatch} and {@link #acknowledge} run on the engine's thread, and {@link #runOnce}
 * on the sender's. A failure is reported at once, and thrown to the engine with its next batch.
 * What was not committed is streamed again.
 */
final class Forwarder implements DebeziumEngine.ChangeConsumer<RecordChangeEvent<SourceRecord>> {

  /**
   * Acknowledgements may be late, because the position in Kafka is exact without them. Each one
   * blocks until the thread that reads the log receives data, and so delays the next hints.
   */
  private static final long ACKNOWLEDGE_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final TransactionAssembler assembler = new TransactionAssembler();
  private final LongSupplier nanoClock;
  private final RelaySink sink;
  private final int transactionEvents;
  private final RelayCounters counters;
  private final Consumer<RuntimeException> failed;
  private final Runnable firstCheck;
  private final Backlog backlog;
  private final Thread sender;
  private final AtomicReference<@Nullable RecordChangeEvent<SourceRecord>> committed =
      new AtomicReference<>();
  private final AtomicReference<@Nullable RuntimeException> failure = new AtomicReference<>();

  private volatile RelayPosition position;
  private volatile boolean stopped;

  private boolean checked;
  private long nextAcknowledgeNanos;
  private DebeziumEngine.@Nullable RecordCommitter<RecordChangeEvent<SourceRecord>> committer;

  private @Nullable OutboxTransaction lastAppended;
  private RelayPosition appended;
  private int appendedEvents;

  /**
   * A forwarder for one run of the engine.
   *
   * @param position everything up to here is in Kafka
   * @param failed receives a failure before the engine does
   * @param firstCheck runs after the stream has begun and before anything is sent; throws if the
   *     stream does not continue at the position
   */
  Forwarder(
      RelaySink sink,
      RelayPosition position,
      RelayTuning tuning,
      RelayCounters counters,
      Consumer<RuntimeException> failed,
      Runnable firstCheck,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.nextAcknowledgeNanos = nanoClock.getAsLong();
    this.sink = sink;
    this.position = position;
    this.appended = position;
    this.transactionEvents = tuning.transactionEvents();
    this.backlog = new Backlog(tuning.queueBytes(), nanoClock);
    this.counters = counters;
    this.failed = failed;
    this.firstCheck = firstCheck;
    this.sender = new Thread(this::send, "escapement-relay-send");
    sender.setDaemon(true);
  }

  void start() {
    sender.start();
  }

  RelayPosition position() {
    return position;
  }

  /** Stops sending; waits for the Kafka transaction that is being sent. */
  void stop(Duration atMost) {
    stopped = true;
    backlog.close();
    if (sender.getState() == Thread.State.NEW) {
      return;
    }
    try {
      if (!sender.join(atMost)) {
        sender.interrupt();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void handleBatch(
      List<RecordChangeEvent<SourceRecord>> records,
      DebeziumEngine.RecordCommitter<RecordChangeEvent<SourceRecord>> batchCommitter)
      throws InterruptedException {
    try {
      RuntimeException earlier = failure.get();
      if (earlier != null) {
        throw earlier;
      }
      committer = batchCommitter;
      queue(records);
    } catch (RuntimeException e) {
      fail(e);
      throw e;
    }
    batchCommitter.markBatchFinished();
  }

  private void queue(List<RecordChangeEvent<SourceRecord>> records) throws InterruptedException {
    if (!checked) {
      firstCheck.run();
      checked = true;
    }
    for (RecordChangeEvent<SourceRecord> record : records) {
      Optional<OutboxTransaction> ended = assembler.add(record);
      if (ended.isPresent() && !queue(ended.get())) {
        return;
      }
    }
  }

  /** Waits for room; returns false if the forwarder has stopped. */
  boolean queue(OutboxTransaction transaction) throws InterruptedException {
    counters.streamed(transaction.commit());
    // At once, so that dispatchers don't wait for the Kafka transaction before this one.
    transaction.rows().forEach(row -> sink.hint(row, false));
    return backlog.put(transaction);
  }

  /**
   * Acknowledges what is committed. The engine calls this after every read of the stream, even if
   * nothing was read, and then confirms the position to PostgreSQL.
   *
   * @return whether there was something to acknowledge
   */
  boolean acknowledge() {
    var current = committer;
    if (current == null || nanoClock.getAsLong() - nextAcknowledgeNanos < 0) {
      return false;
    }
    RecordChangeEvent<SourceRecord> last = committed.getAndSet(null);
    if (last == null) {
      return false;
    }
    nextAcknowledgeNanos = nanoClock.getAsLong() + ACKNOWLEDGE_INTERVAL_NANOS;
    try {
      current.markProcessed(last);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void send() {
    try {
      while (backlog.awaitBatch()) {
        long start = nanoClock.getAsLong();
        if (!runOnce()) {
          return;
        }
        TimeUnit.NANOSECONDS.sleep(CommitPace.pauseNanos(nanoClock.getAsLong() - start));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  /** Waits for queued transactions and sends them; returns false if the forwarder has stopped. */
  boolean runOnce() throws InterruptedException {
    List<OutboxTransaction> transactions = backlog.take();
    if (transactions.isEmpty() || stopped) {
      return false;
    }
    transactions.forEach(this::append);
    commit();
    return true;
  }

  private void fail(RuntimeException e) {
    if (failure.compareAndSet(null, e)) {
      backlog.close();
      failed.accept(e);
    }
  }

  private void append(OutboxTransaction transaction) {
    if (appended.covers(transaction.commit())) {
      return;
    }
    for (OutboxEntry row : transaction.rows()) {
      appendedEvents += sink.append(row, false);
    }
    lastAppended = transaction;
    appended = appended.at(transaction.commit(), transaction.rows());
    if (appendedEvents >= transactionEvents) {
      commit();
    }
  }

  private void commit() {
    OutboxTransaction last = lastAppended;
    if (last == null) {
      return;
    }
    sink.commit(appended);
    position = appended;
    committed.set(last.end());
    counters.committed(appendedEvents);
    counters.setPosition(appended);
    counters.relayed(appended.lsn());
    lastAppended = null;
    appendedEvents = 0;
  }
}
