package io.escapement.relay;

import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.relay.recovery.LogReader;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * Sends dispatch hints with a producer that has no transactions. Dispatchers may get a hint twice,
 * or before the decision can be read. So hints don't wait for a commit, and each commit involves
 * fewer partitions.
 *
 * <p>If a topic refuses hints, they are left out for a while; see {@link Refusals}. Hints may be
 * sent by another thread than the one that commits.
 */
final class HintSender {

  private final RelayConfig config;
  private final KafkaProducer<byte[], byte[]> producer;
  private final EventEncoder encoder;
  private final Refusals refusals;
  private final Consumer<RelayFailedException> failed;

  /** The partition counts of the dispatch topics since the last commit; 0 if hints are left out. */
  private final Map<String, Integer> partitions = new ConcurrentHashMap<>();

  private final Set<String> existing = ConcurrentHashMap.newKeySet();

  /** {@code failed} gets the errors that must fail the next commit, on the producer's thread. */
  HintSender(
      RelayConfig config,
      UUID ledgerId,
      KafkaProducer<byte[], byte[]> producer,
      Refusals refusals,
      Consumer<RelayFailedException> failed) {
    this.config = config;
    this.producer = producer;
    this.refusals = refusals;
    this.failed = failed;
    this.encoder = new EventEncoder(config.topics(), ledgerId, this::partitionsForHint);
  }

  void useShortIdsBefore(Instant time) {
    encoder.useShortIdsBefore(time);
  }

  void sendHints(OutboxEntry row, boolean repeated) {
    encoder.encode(row, true, repeated, this::send);
  }

  void sendReloads(String topic) {
    sendReloads(topic, partitionsOf(topic));
  }

  private void sendReloads(String topic, int count) {
    for (int partition = 0; partition < count; partition++) {
      send(encoder.reload(topic, partition));
    }
  }

  private void send(ProducerRecord<byte[], byte[]> hint) {
    var _ =
        producer.send(
            hint,
            (metadata, error) -> {
              if (error == null) {
                return;
              }
              RelayFailedException failure =
                  KafkaFailures.refused(config, RecordSizes.describe(hint), hint.topic(), error);
              if (!KafkaFailures.concernsOneTopic(error)) {
                failed.accept(failure);
                return;
              }
              refusals.skippedHint();
              refusals.refuse(hint.topic(), String.valueOf(failure.getMessage()));
              partitions.put(hint.topic(), 0);
              existing.remove(hint.topic());
            });
  }

  /** To be called after each commit, when all hints before it were flushed without an error. */
  void committed() {
    partitions.forEach(
        (topic, count) -> {
          if (count > 0) {
            refusals.accepted(topic);
          }
        });
    partitions.clear();
  }

  private int partitionsForHint(String topic) {
    int count = partitionsOf(topic);
    if (count == 0) {
      refusals.skippedHint();
    }
    return count;
  }

  /**
   * The number of partitions of a dispatch topic, queried once per transaction because it can grow;
   * 0 if its hints have to be left out.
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
        return producer.partitionsFor(topic).size();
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
}
