package io.escapement.dispatcher.kafka;

import io.escapement.errors.KafkaErrors;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Creates the clients of the Kafka channels. Thread-safe. */
final class KafkaClients implements AutoCloseable {
  /**
   * The timeout of any request. It exceeds the nine seconds that Kafka needs to replace a dead
   * broker.
   */
  static final Duration TIMEOUT = Duration.ofSeconds(15);

  /** A producer's calls return after this time, so that a deleted topic is noticed. */
  static final Duration MAX_BLOCK = Duration.ofMillis(500);

  private static final int TRANSACTION_MILLIS = 20_000;
  private static final int REQUEST_MILLIS = 5_000;
  private static final int MAX_REQUEST_BYTES = 16 << 20;

  private final Map<String, String> settings;
  private @Nullable Admin admin;

  KafkaClients(Map<String, String> settings) {
    this.settings = settings;
  }

  /** Created late, because that fails while the brokers' names can't be resolved. */
  synchronized Admin admin() {
    if (admin == null) {
      Map<String, Object> properties = common();
      properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) TIMEOUT.toMillis());
      admin = Admin.create(properties);
    }
    return admin;
  }

  Producer<byte[], byte[]> producer(String transactionalId, int batchBytes) {
    Map<String, Object> properties = common();
    properties.keySet().removeIf(name -> name.startsWith("partitioner."));
    // The broker asks for a retry while it is still finishing the previous transaction.
    properties.putIfAbsent(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 5);
    properties.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
    properties.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, TRANSACTION_MILLIS);
    properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, TRANSACTION_MILLIS);
    properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    properties.put(ProducerConfig.ACKS_CONFIG, "all");
    properties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, MAX_BLOCK.toMillis());
    // The commit flushes the buffer, so lingering adds no delay. It saves requests, and each
    // request with a new partition costs the broker a write.
    properties.put(ProducerConfig.LINGER_MS_CONFIG, 100);
    properties.put(ProducerConfig.BATCH_SIZE_CONFIG, batchBytes);
    properties.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES);
    properties.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 4L * MAX_REQUEST_BYTES);
    // Every consumer can read uncompressed records, and their size is known in advance.
    properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
    return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
  }

  /** Ends the open transactions of some producers, and keeps these from beginning others. */
  void fence(List<String> transactionalIds) {
    // Within one call, the admin client fences them in turn, with a growing backoff between them.
    var fences = transactionalIds.stream().map(id -> admin().fenceProducers(List.of(id))).toList();
    fences.forEach(fence -> KafkaErrors.await(fence.all()));
  }

  /** Reads committed records, without a group. */
  KafkaConsumer<byte[], byte[]> consumer() {
    Map<String, Object> properties = common();
    properties.keySet().removeIf(name -> name.startsWith("group."));
    properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    properties.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    properties.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "none");
    properties.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    properties.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 50);
    return new KafkaConsumer<>(
        properties, new ByteArrayDeserializer(), new ByteArrayDeserializer());
  }

  private Map<String, Object> common() {
    Map<String, Object> properties = new HashMap<>(settings);
    properties.computeIfPresent(
        AdminClientConfig.CLIENT_ID_CONFIG, (name, id) -> id + "-publisher");
    properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST_MILLIS);
    return properties;
  }

  @Override
  public synchronized void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
  }
}
