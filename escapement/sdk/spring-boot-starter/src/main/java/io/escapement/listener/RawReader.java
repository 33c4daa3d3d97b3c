package io.escapement.listener;

import io.escapement.boot.ClientLogs;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.kafka.KafkaException;

/**
 * Reads a record again, as bytes. An error handler sees only objects, and deserializers remove
 * headers. The reader has the listener's login, but no group. Not thread-safe.
 */
final class RawReader {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Consumer<byte[], byte[]> consumer;

  RawReader(Listener listener) {
    Map<String, Object> settings = listener.consumerSettings();
    settings.keySet().removeIf(name -> name.startsWith("group."));
    settings.remove("interceptor.classes");
    settings.put("client.id", "escapement-listener-retry-" + UUID.randomUUID());
    settings.put("enable.auto.commit", false);
    settings.put("allow.auto.create.topics", false);
    settings.put("auto.offset.reset", "none");
    // Fetch one batch at a time, with a short wait, because a seek waits for the previous fetch.
    settings.put("max.partition.fetch.bytes", 1);
    settings.put("fetch.min.bytes", 1);
    settings.put("fetch.max.wait.ms", 10);
    settings.put("max.poll.records", 1);
    consumer =
        ClientLogs.quietly(
            () ->
                new KafkaConsumer<>(
                    settings, new ByteArrayDeserializer(), new ByteArrayDeserializer()));
  }

  ConsumerRecord<byte[], byte[]> read(ConsumerRecord<?, ?> seen) {
    ConsumerRecords<byte[], byte[]> fetched;
    try {
      fetched = ClientLogs.quietly(() -> fetch(seen));
    } catch (OffsetOutOfRangeException e) {
      throw deleted();
    }
    if (fetched.isEmpty()) {
      throw new KafkaException(
          "Kafka did not return it within %d s; check the brokers".formatted(TIMEOUT.toSeconds()));
    }
    ConsumerRecord<byte[], byte[]> raw = fetched.iterator().next();
    // An interceptor's copy may have no timestamp.
    if (raw.offset() != seen.offset()
        || (seen.timestamp() != ConsumerRecord.NO_TIMESTAMP
            && raw.timestamp() != seen.timestamp())) {
      throw deleted();
    }
    return raw;
  }

  private ConsumerRecords<byte[], byte[]> fetch(ConsumerRecord<?, ?> seen) {
    TopicPartition partition = new TopicPartition(seen.topic(), seen.partition());
    consumer.assign(List.of(partition));
    consumer.seek(partition, seen.offset());
    return consumer.poll(TIMEOUT);
  }

  private static KafkaException deleted() {
    return new KafkaException(
        "Kafka has deleted it since its delivery; restart the listener to skip it");
  }

  void close() {
    ClientLogs.quietly(
        () -> {
          consumer.close();
          return true;
        });
  }
}
