package io.escapement.dispatcher.kafka;

import io.escapement.errors.KafkaErrors;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.SupportedVersionRange;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** Creates the clients of the Kafka channels. Thread-safe. */
final class KafkaClients implements AutoCloseable {
  /** More than the nine seconds that Kafka needs to replace a dead broker. */
  private static final Duration FAILOVER = Duration.ofSeconds(10);

  /** A producer's calls return after this time, so that a deleted topic is noticed. */
  static final Duration MAX_BLOCK = Duration.ofMillis(500);

  /** The publisher gives up a transaction so long before Kafka would. */
  private static final Duration TRANSACTION_MARGIN = Duration.ofSeconds(5);

  private static final String INTERCEPTORS = ProducerConfig.INTERCEPTOR_CLASSES_CONFIG;
  private static final int REQUEST_MILLIS = 5_000;
  private static final int MAX_REQUEST_BYTES = 16 << 20;
  private static final int METADATA_VERSION_3_7 = 15;

  private final Map<String, String> settings;
  private final int requestMillis;
  private final int maxRequestBytes;
  private @Nullable Admin admin;

  KafkaClients(Map<String, String> settings) {
    this.settings = settings;
    this.requestMillis = number(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, REQUEST_MILLIS);
    this.maxRequestBytes =
        Math.min(
            number(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES), MAX_REQUEST_BYTES);
  }

  /** Never fails, because a dispatcher without a Kafka channel creates this class too. */
  private int number(String name, int fallback) {
    String text = settings.getOrDefault(name, "").strip();
    return text.matches("\\d{1,9}") ? Integer.parseInt(text) : fallback;
  }

  /** The timeout of any call, with its retries: one request may wait in vain for a dead broker. */
  Duration timeout() {
    return FAILOVER.plusMillis(Math.max(requestMillis, REQUEST_MILLIS));
  }

  int maxRequestBytes() {
    return maxRequestBytes;
  }

  String bootstrapServers() {
    return settings.getOrDefault(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, "");
  }

  /** Created late, because that fails while the brokers' names can't be resolved. */
  synchronized Admin admin() {
    if (admin == null) {
      Map<String, Object> properties = common();
      properties.put(AdminClientConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, (int) timeout().toMillis());
      admin = Admin.create(properties);
    }
    return admin;
  }

  Producer<byte[], byte[]> producer(String transactionalId, int batchBytes) {
    int transactionMillis = (int) timeout().plus(TRANSACTION_MARGIN).toMillis();
    Map<String, Object> properties = common();
    // The dispatcher's consumers need the same setting, and a producer would fail on theirs.
    properties.computeIfPresent(INTERCEPTORS, (name, all) -> forProducers(all.toString()));
    properties.keySet().removeIf(name -> name.startsWith("partitioner."));
    // The broker asks for a retry while it is still finishing the previous transaction.
    properties.putIfAbsent(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 5);
    properties.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, transactionalId);
    properties.put(ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, transactionMillis);
    properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, transactionMillis);
    properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    properties.put(ProducerConfig.ACKS_CONFIG, "all");
    properties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, MAX_BLOCK.toMillis());
    // The commit flushes the buffer, so lingering adds no delay. It saves requests, and each
    // request with a new partition costs the broker a write.
    properties.put(ProducerConfig.LINGER_MS_CONFIG, 100);
    properties.put(ProducerConfig.BATCH_SIZE_CONFIG, Math.min(batchBytes, maxRequestBytes));
    properties.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, maxRequestBytes);
    properties.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 4L * MAX_REQUEST_BYTES);
    // Every consumer can read uncompressed records, and their size is known in advance.
    properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "none");
    return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private static List<String> forProducers(String interceptors) {
    return Stream.of(interceptors.split(","))
        .map(String::strip)
        .filter(name -> !name.isEmpty())
        .filter(
            name ->
                ConfigDef.parseType(INTERCEPTORS, name, ConfigDef.Type.CLASS)
                        instanceof Class<?> type
                    && ProducerInterceptor.class.isAssignableFrom(type))
        .toList();
  }

  /**
   * Whether a broker is known to be Apache Kafka 3.7 or newer. Only these accept records if {@code
   * min.insync.replicas} exceeds the number of replicas.
   */
  boolean capsMinInsyncReplicas() {
    try {
      SupportedVersionRange levels =
          KafkaErrors.await(admin().describeFeatures().featureMetadata())
              .supportedFeatures()
              .get("metadata.version");
      return levels != null && levels.maxVersion() >= METADATA_VERSION_3_7;
    } catch (UnsupportedVersionException e) {
      return false;
    }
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
    properties.put(AdminClientConfig.REQUEST_TIMEOUT_MS_CONFIG, requestMillis);
    return properties;
  }

  @Override
  public synchronized void close() {
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
  }
}
