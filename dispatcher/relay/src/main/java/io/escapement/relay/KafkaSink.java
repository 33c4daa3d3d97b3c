package io.escapement.relay;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.relay.recovery.LogReader;
import io.escapement.relay.recovery.Recovery;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.kafka.KafkaClientMetrics;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The relay's transactional producer.
 *
 * <p>Opening it fences earlier relays of the same slot and aborts their open transactions. Only
 * then is the position read, so no other relay can change it afterwards.
 *
 * <p>Records with the same key keep their order. Not thread-safe, except for {@link #close}. Fails
 * with a {@link RelayFailedException} that names the record or the setting.
 */
final class KafkaSink implements RelaySink {

  private static final Logger LOG = LoggerFactory.getLogger(KafkaSink.class);

  private final RelayConfig config;
  private final KafkaProducer<byte[], byte[]> producer;

  /** For dispatch hints and the plan of a recovery. */
  private final KafkaProducer<byte[], byte[]> nonTransactional;

  private final HintSender hints;
  private final EventEncoder encoder;
  private final Refusals refusals;
  private final Recovery recovery;
  private final AtomicReference<@Nullable RelayFailedException> refused = new AtomicReference<>();

  private Optional<RelayPosition> position = Optional.empty();
  private Instant shortIdsBefore = Instant.EPOCH;
  private boolean recovering;
  private volatile boolean timedOut;
  private volatile boolean open;
  private volatile boolean closed;
  private final Meters meters;

  private KafkaSink(
      RelayConfig config,
      UUID ledgerId,
      Duration transactionTimeout,
      Refusals refusals,
      MeterRegistry registry) {
    this.config = config;
    this.refusals = refusals;
    this.meters = new Meters(registry);
    this.producer = new KafkaProducer<>(ProducerSettings.forEvents(config, transactionTimeout));
    this.nonTransactional = new KafkaProducer<>(ProducerSettings.forHints(config));
    meters.bind(() -> new KafkaClientMetrics(producer), KafkaClientMetrics::close);
    meters.bind(() -> new KafkaClientMetrics(nonTransactional), KafkaClientMetrics::close);
    this.encoder = new EventEncoder(config.topics(), ledgerId, topic -> 0);
    encoder.withholdResultsOf(
        record -> RecordSizes.size(record) >= refusals.sizeLimit(record.topic()));
    this.hints =
        new HintSender(
            config,
            ledgerId,
            nonTransactional,
            refusals,
            failure -> refused.compareAndSet(null, failure));
    TopicNames topics = config.topics();
    this.recovery =
        new Recovery(
            config.kafka(),
            config.tuning().answerTimeout(),
            new Recovery.Scope(
                config.transactionalId(),
                config.slot(),
                new TopicPartition(topics.relayPosition(), PositionReader.PARTITION),
                List.of(
                    topics.receipts(), topics.outcomes(), topics.budgets(), topics.deadLetters()),
                encoder::isOwn));
  }

  /**
   * Fences earlier relays, looks for lost markers and reads the position.
   *
   * @param transactionTimeout after which Kafka aborts the transaction of a relay that is gone
   */
  static KafkaSink open(
      RelayConfig config,
      UUID ledgerId,
      Duration transactionTimeout,
      Refusals refusals,
      MeterRegistry registry) {
    KafkaSink sink;
    try {
      sink = new KafkaSink(config, ledgerId, transactionTimeout, refusals, registry);
    } catch (KafkaException e) {
      throw KafkaFailures.connecting(config, e);
    }
    try (LogReader log = config.openLogReader()) {
      sink.producer.initTransactions();
      if (!log.exists(config.topics().relayPosition())) {
        throw new RelayFailedException(KafkaFailures.missing(config.topics().relayPosition()));
      }
      sink.recovery.inspect(log);
      PositionReader positions = new PositionReader(config);
      if (!sink.needsRecovery()) {
        sink.position = positions.read(log);
      }
      sink.shortIdsBefore = positions.shortIdsBefore(log);
      sink.encoder.useShortIdsBefore(sink.shortIdsBefore);
      sink.hints.useShortIdsBefore(sink.shortIdsBefore);
      return sink;
    } catch (KafkaException e) {
      sink.close();
      throw KafkaFailures.connecting(config, e);
    } catch (RuntimeException e) {
      sink.close();
      throw e;
    }
  }

  @Override
  public Optional<RelayPosition> position() {
    return position;
  }

  @Override
  public boolean needsRecovery() {
    return recovery.isNeeded();
  }

  @Override
  public void recover() {
    recovering = true;
    try {
      recovery.repair(new RecoveryWriter());
    } catch (KafkaException e) {
      throw failure("recovering from a lost transaction marker", "Read and Write", e);
    }
  }

  private final class RecoveryWriter implements Recovery.Writer {
    private long copies;

    @Override
    public void store(ProducerRecord<byte[], byte[]> record) {
      try {
        nonTransactional.send(record).get();
      } catch (ExecutionException e) {
        throw KafkaFailures.refused(config, RecordSizes.describe(record), record.topic(), e);
      } catch (InterruptedException e) {
        throw new InterruptException(e);
      }
    }

    @Override
    public void repeat(ConsumerRecord<byte[], byte[]> event) {
      begin();
      send(encoder.repeat(event));
      if (++copies % config.tuning().transactionEvents() == 0) {
        commit();
      }
    }

    @Override
    public void commit() {
      KafkaSink.this.commit();
    }
  }

  @Override
  public Optional<String> watchTransactions(long nowNanos) {
    try {
      return recovery.watch(nowNanos);
    } catch (KafkaException e) {
      // KafkaProbe reports that Kafka is away.
      LOG.debug("could not look for open transactions", e);
      return Optional.empty();
    }
  }

  @Override
  public void hint(OutboxEntry row, boolean repeated) {
    requireUsable();
    try {
      hints.sendHints(row, repeated);
    } catch (KafkaException e) {
      throw failure("sending hints of outbox row " + row.id(), e);
    }
  }

  @Override
  public int append(OutboxEntry row, boolean repeated) {
    begin();
    try {
      return encoder.encode(row, false, repeated, this::send);
    } catch (KafkaException e) {
      throw failure("sending outbox row " + row.id(), e);
    }
  }

  @Override
  public void appendReload(String queue) {
    requireUsable();
    String topic = config.topics().dispatch(queue);
    try {
      hints.sendReloads(topic);
    } catch (KafkaException e) {
      throw failure("telling dispatchers to reload", e);
    }
  }

  @Override
  public void commit() {
    requireUsable();
    try {
      // The position must not be ahead of the hints.
      nonTransactional.flush();
      requireAccepted();
      if (open) {
        producer.commitTransaction();
        open = false;
        recovery.tracker().committed();
      }
    } catch (KafkaException e) {
      throw failure("committing a transaction", e);
    }
    requireAccepted();
    hints.committed();
  }

  @Override
  public void commit(RelayPosition relayed) {
    begin();
    try {
      send(
          new ProducerRecord<>(
              config.topics().relayPosition(),
              PositionReader.PARTITION,
              config.slot().getBytes(UTF_8),
              relayed.toJson(),
              List.of(recovery.tracker().header(), PositionReader.shortIdsHeader(shortIdsBefore))));
    } catch (KafkaException e) {
      throw failure("sending the position", e);
    }
    commit();
  }

  private void begin() {
    requireUsable();
    if (needsRecovery() && !recovering) {
      throw new RelayFailedException("Kafka has lost a transaction marker; the next term recovers");
    }
    if (!open) {
      try {
        producer.beginTransaction();
        open = true;
      } catch (KafkaException e) {
        throw failure("beginning a transaction", e);
      }
    }
  }

  /** Sends a record. If Kafka refuses it, the commit fails at the latest. */
  private void send(ProducerRecord<byte[], byte[]> event) {
    // Otherwise every record for a missing topic would block for its own timeout.
    requireAccepted();
    ProducerRecord<byte[], byte[]> record = fitting(event);
    recovery.tracker().sent(record.topic());
    var _ =
        producer.send(
            record,
            (metadata, error) -> {
              if (error == null) {
                recovery.tracker().stored(metadata);
              } else if (refused.get() == null) {
                RelayFailedException failure =
                    KafkaFailures.refused(
                        config, RecordSizes.describe(record), record.topic(), error);
                remember(record, error);
                timedOut = KafkaErrors.isTimeout(error);
                refused.set(failure);
              }
            });
  }

  /** Lets the next term shrink a record that is too large, instead of failing on it again. */
  private void remember(ProducerRecord<byte[], byte[]> record, Exception error) {
    if (KafkaErrors.isTooLarge(error)) {
      refusals.tooLarge(record.topic(), RecordSizes.size(record));
    }
  }

  private ProducerRecord<byte[], byte[]> fitting(ProducerRecord<byte[], byte[]> record) {
    return record.topic().equals(config.topics().deadLetters())
        ? RecordSizes.fitDeadLetter(record, refusals.sizeLimit(record.topic()))
        : record;
  }

  private RelayFailedException failure(String action, KafkaException e) {
    return failure(action, "Write", e);
  }

  private RelayFailedException failure(String action, String operation, KafkaException e) {
    RelayFailedException first = refused.get();
    return first != null ? first : KafkaFailures.failed(config, action, operation, e);
  }

  private void requireAccepted() {
    RelayFailedException failure = refused.get();
    if (failure != null) {
      throw failure;
    }
  }

  /** The sender may outlive its term, and must not commit part of a batch. */
  private void requireUsable() {
    if (closed) {
      throw new RelayFailedException("the term ended during a transaction");
    }
  }

  @Override
  public void close() {
    closed = true;
    // After a timeout, the abort would wait as long again. The next term's producer aborts too.
    if (open && !timedOut) {
      open = false;
      try {
        producer.abortTransaction();
      } catch (KafkaException | IllegalStateException e) {
        LOG.debug(
            "the open transaction could not be aborted; Kafka aborts it after its timeout", e);
      }
    }
    meters.close();
    recovery.close();
    producer.close(Duration.ofSeconds(1));
    nonTransactional.close(Duration.ofSeconds(1));
  }
}
