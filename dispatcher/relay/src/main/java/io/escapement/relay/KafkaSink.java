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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.utils.Utils;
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

  /**
   * Dispatch hints need no transaction: dispatchers may get one twice, or before the decision can
   * be read. So they don't wait for a commit, and each commit concerns fewer partitions.
   */
  private final KafkaProducer<byte[], byte[]> hints;

  private final EventEncoder encoder;

  /** Of its own, because hints are sent by another thread. */
  private final EventEncoder hintEncoder;

  private final Refusals refusals;
  private final Recovery recovery;
  private final AtomicReference<@Nullable RelayFailedException> refused = new AtomicReference<>();

  /** The partitions of the dispatch topics in this transaction; 0 if hints are left out. */
  private final Map<String, Integer> partitions = new ConcurrentHashMap<>();

  private final Set<String> existing = ConcurrentHashMap.newKeySet();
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
    this.hints = new KafkaProducer<>(ProducerSettings.forHints(config));
    meters.bind(() -> new KafkaClientMetrics(producer), KafkaClientMetrics::close);
    meters.bind(() -> new KafkaClientMetrics(hints), KafkaClientMetrics::close);
    this.encoder = new EventEncoder(config.topics(), ledgerId, topic -> 0);
    encoder.withholdResultsOf(record -> size(record) >= refusals.sizeLimit(record.topic()));
    this.hintEncoder = new EventEncoder(config.topics(), ledgerId, this::partitionsForHint);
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
      sink.hintEncoder.useShortIdsBefore(sink.shortIdsBefore);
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
        hints.send(record).get();
      } catch (ExecutionException e) {
        throw KafkaFailures.refused(config, describe(record), record.topic(), e);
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
      hintEncoder.encode(row, true, repeated, this::sendHint);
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
      sendReloads(topic, partitionsOf(topic));
    } catch (KafkaException e) {
      throw failure("telling dispatchers to reload", e);
    }
  }

  private void sendReloads(String topic, int count) {
    for (int partition = 0; partition < count; partition++) {
      sendHint(hintEncoder.reload(topic, partition));
    }
  }

  /**
   * If the topic refuses it, its hints are left out for a while. Another error fails the commit.
   */
  private void sendHint(ProducerRecord<byte[], byte[]> hint) {
    var unused =
        hints.send(
            hint,
            (metadata, error) -> {
              if (error == null) {
                return;
              }
              RelayFailedException failure =
                  KafkaFailures.refused(config, describe(hint), hint.topic(), error);
              if (!KafkaFailures.concernsOneTopic(error)) {
                refused.compareAndSet(null, failure);
                return;
              }
              refusals.skippedHint();
              refusals.refuse(hint.topic(), String.valueOf(failure.getMessage()));
              partitions.put(hint.topic(), 0);
              existing.remove(hint.topic());
            });
  }

  @Override
  public void commit() {
    requireUsable();
    try {
      // The position must not be ahead of them.
      hints.flush();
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
    partitions.forEach(
        (topic, count) -> {
          if (count > 0) {
            refusals.accepted(topic);
          }
        });
    partitions.clear();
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
    var unused =
        producer.send(
            record,
            (metadata, error) -> {
              if (error == null) {
                recovery.tracker().stored(metadata);
              } else if (refused.get() == null) {
                RelayFailedException failure =
                    KafkaFailures.refused(config, describe(record), record.topic(), error);
                remember(record, error);
                timedOut = KafkaErrors.isTimeout(error);
                refused.set(failure);
              }
            });
  }

  /** Keeps the next term from failing for the same reason, if the record can be done without. */
  private void remember(ProducerRecord<byte[], byte[]> record, Exception error) {
    if (KafkaErrors.isTooLarge(error)) {
      refusals.tooLarge(record.topic(), size(record));
    }
  }

  private int partitionsForHint(String topic) {
    int count = partitionsOf(topic);
    if (count == 0) {
      refusals.skippedHint();
    }
    return count;
  }

  /**
   * The number of partitions of a dispatch topic, queried once a transaction because it can grow; 0
   * if its hints have to be left out.
   */
  private int partitionsOf(String topic) {
    Integer known = partitions.get(topic);
    if (known != null) {
      return known;
    }
    int count = refusals.isPaused(topic) ? 0 : countPartitions(topic);
    partitions.put(topic, count);
    if (refusals.hasGap(topic)) {
      sendReloads(topic, count);
    }
    return count;
  }

  private int countPartitions(String topic) {
    try {
      // The producer would wait for a missing topic.
      if (existing.contains(topic) || exists(topic)) {
        existing.add(topic);
        return hints.partitionsFor(topic).size();
      }
      refusals.refuse(topic, KafkaFailures.missing(topic));
    } catch (TimeoutException | AuthorizationException e) {
      refusals.refuse(topic, KafkaFailures.reason(config, "asking for its partitions", "Write", e));
    }
    return 0;
  }

  private boolean exists(String topic) {
    try (LogReader log = config.openLogReader()) {
      return log.exists(topic);
    }
  }

  /** A dead letter that is too large loses its value and, if need be, its own key and headers. */
  private ProducerRecord<byte[], byte[]> fitting(ProducerRecord<byte[], byte[]> record) {
    int limit = refusals.sizeLimit(record.topic());
    if (size(record) < limit || !record.topic().equals(config.topics().deadLetters())) {
      return record;
    }
    ProducerRecord<byte[], byte[]> withheld =
        new ProducerRecord<>(record.topic(), null, record.key(), null, record.headers());
    withheld.headers().add(EventEncoder.WITHHELD, "true".getBytes(UTF_8));
    if (size(withheld) < limit) {
      return withheld;
    }
    List<Header> own = new ArrayList<>(List.of(withheld.headers().toArray()));
    own.removeIf(header -> !header.key().startsWith("escapement_"));
    return new ProducerRecord<>(record.topic(), null, null, null, null, own);
  }

  private static int size(ProducerRecord<byte[], byte[]> record) {
    int size = length(record.key()) + length(record.value());
    for (Header header : record.headers()) {
      size += header.key().length() + length(header.value());
    }
    return size;
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  private static String describe(ProducerRecord<byte[], byte[]> record) {
    Header id = record.headers().lastHeader("ce_id");
    return (id == null ? "a record" : "event " + Utils.utf8(id.value()))
        + " of "
        + size(record)
        + " bytes for topic '"
        + record.topic()
        + "'";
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
    hints.close(Duration.ofSeconds(1));
  }
}
