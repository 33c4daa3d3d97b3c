package io.escapement.dispatcher.kafka;

import io.escapement.errors.KafkaErrors;
import io.escapement.ledger.TopicNames;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;

/**
 * The topic that says which attempts have published their records. Each transaction adds one entry,
 * which lists its attempts. Thread-safe.
 */
final class CommitLog {
  /** With the time of its claim, because task ids and attempt numbers repeat after a restore. */
  record AttemptId(long task, Instant claimedAt) {}

  /**
   * The result of a search.
   *
   * @param keptFor the log's retention: an older attempt may be missing because its entry was
   *     deleted. Null if no entry was deleted
   */
  record Committed(Set<AttemptId> attempts, @Nullable Duration keptFor) {}

  /** How far the clocks of Kafka and PostgreSQL may differ. */
  private static final Duration CLOCK_SLACK = Duration.ofHours(1);

  /** For the headers of the record and its batch. */
  private static final int ENTRY_OVERHEAD_BYTES = 256;

  private static final Duration POLL = Duration.ofMillis(50);

  private final KafkaClients clients;
  private final TopicPartition partition;
  private final LongSupplier nanoClock;

  CommitLog(KafkaClients clients, TopicNames topics, LongSupplier nanoClock) {
    this.clients = clients;
    this.partition = new TopicPartition(topics.published(), 0);
    this.nanoClock = nanoClock;
  }

  /** How many attempts fit into one entry. */
  int maxAttempts() {
    return Math.max(1, (clients.maxRequestBytes() - ENTRY_OVERHEAD_BYTES) / (2 * Long.BYTES));
  }

  /**
   * The entry's timestamp is that of its latest claim, so a search that starts at the time of any
   * of its claims finds it.
   */
  @SuppressWarnings("NullAway") // No key, so a compacted topic refuses the entry.
  ProducerRecord<byte[], byte[]> entry(Collection<AttemptId> attempts) {
    ByteBuffer value = ByteBuffer.allocate(attempts.size() * 2 * Long.BYTES);
    long latest = 0;
    for (AttemptId attempt : attempts) {
      value.putLong(attempt.task());
      value.putLong(ChronoUnit.MICROS.between(Instant.EPOCH, attempt.claimedAt()));
      latest = Math.max(latest, attempt.claimedAt().toEpochMilli());
    }
    return new ProducerRecord<>(
        partition.topic(), partition.partition(), latest, null, value.array());
  }

  /** Which of some attempts have committed. The answer is final if their producers are fenced. */
  Committed search(Set<AttemptId> attempts) {
    ConfigResource topic = TargetTopics.resource(partition.topic());
    Map<String, String> settings =
        TargetTopics.settings(clients.admin().describeConfigs(List.of(topic)).values().get(topic));
    Instant first =
        attempts.stream().map(AttemptId::claimedAt).min(Instant::compareTo).orElseThrow();
    if (!"CreateTime".equals(settings.get("message.timestamp.type"))) {
      first = first.minus(CLOCK_SLACK);
    }
    // The admin client's end offset includes open transactions. The entry may follow one of them.
    long end = offset(OffsetSpec.latest());
    long start = offset(OffsetSpec.forTimestamp(first.toEpochMilli()));
    Set<AttemptId> found = start < 0 ? Set.of() : read(attempts, start, end);
    return new Committed(found, offset(OffsetSpec.earliest()) == 0 ? null : retention(settings));
  }

  private static Duration retention(Map<String, String> settings) {
    long millis = Long.parseLong(settings.getOrDefault("retention.ms", "0"));
    if (!"-1".equals(settings.get("retention.bytes"))) {
      return Duration.ZERO;
    }
    return Duration.ofMillis(millis < 0 ? Long.MAX_VALUE : millis).minus(CLOCK_SLACK);
  }

  private long offset(OffsetSpec which) {
    return KafkaErrors.await(
            clients.admin().listOffsets(Map.of(partition, which)).partitionResult(partition))
        .offset();
  }

  private Set<AttemptId> read(Set<AttemptId> wanted, long start, long end) {
    Set<AttemptId> found = new HashSet<>();
    try (KafkaConsumer<byte[], byte[]> consumer = clients.consumer()) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, start);
      long position = start;
      long movedNanos = nanoClock.getAsLong();
      while (position < end && found.size() < wanted.size()) {
        for (ConsumerRecord<byte[], byte[]> entry : consumer.poll(POLL)) {
          ByteBuffer value = ByteBuffer.wrap(entry.value() == null ? new byte[0] : entry.value());
          while (value.remaining() >= 2 * Long.BYTES) {
            AttemptId attempt =
                new AttemptId(
                    value.getLong(), Instant.EPOCH.plus(value.getLong(), ChronoUnit.MICROS));
            if (wanted.contains(attempt)) {
              found.add(attempt);
            }
          }
        }
        long next = consumer.position(partition, clients.timeout());
        if (next > position) {
          position = next;
          movedNanos = nanoClock.getAsLong();
        } else if (nanoClock.getAsLong() - movedNanos > clients.timeout().toNanos()) {
          throw new KafkaException(
              "%s can't be read beyond offset %d; a transaction may be open there"
                  .formatted(partition, position));
        }
      }
    }
    return found;
  }
}
