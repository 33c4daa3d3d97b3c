package io.escapement.relay;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** The properties of the relay's two producers. */
final class ProducerSettings {

  private static final int MAX_REQUEST_BYTES = 16 << 20;

  private ProducerSettings() {}

  static Map<String, Object> forEvents(RelayConfig config, Duration transactionTimeout) {
    Map<String, Object> properties = common(config);
    properties.put(ProducerConfig.TRANSACTIONAL_ID_CONFIG, config.transactionalId());
    properties.put(
        ProducerConfig.TRANSACTION_TIMEOUT_CONFIG, Math.toIntExact(transactionTimeout.toMillis()));
    return properties;
  }

  static Map<String, Object> forHints(RelayConfig config) {
    Map<String, Object> properties = common(config);
    properties.put(ProducerConfig.LINGER_MS_CONFIG, 0);
    // Only Escapement reads what this producer sends, and lz4 is faster.
    properties.put(
        ProducerConfig.COMPRESSION_TYPE_CONFIG,
        config.kafka().getOrDefault(ProducerConfig.COMPRESSION_TYPE_CONFIG, "lz4"));
    return properties;
  }

  private static Map<String, Object> common(RelayConfig config) {
    Map<String, Object> properties = new HashMap<>();
    // The only codec that all clients have. Its fastest level does not apply to other codecs.
    properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
    properties.put(ProducerConfig.COMPRESSION_GZIP_LEVEL_CONFIG, 1);
    properties.put(ProducerConfig.BATCH_SIZE_CONFIG, 128 * 1024);
    properties.put(ProducerConfig.LINGER_MS_CONFIG, 2);
    // A broker that is still writing the markers of the last transaction makes the producer retry;
    // longer pauses would add to the latency. For an unreachable broker, reconnect.backoff.max.ms
    // applies.
    properties.put(ProducerConfig.RETRY_BACKOFF_MS_CONFIG, 5);
    properties.put(ProducerConfig.RETRY_BACKOFF_MAX_MS_CONFIG, 20);
    // Large enough that only the topic's limit applies.
    properties.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_REQUEST_BYTES);
    // A refused record must fail before the commit times out, so that the error names the record.
    // By default it still outlasts the nine seconds after which Kafka replaces a dead broker.
    long answerMillis = config.tuning().answerTimeout().toMillis();
    int recordMillis = Math.toIntExact(answerMillis * 5 / 6);
    properties.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, recordMillis);
    properties.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, Math.toIntExact(answerMillis / 3));
    properties.putAll(config.kafka());
    // The user's timeouts apply to all clients. A producer refuses a delivery timeout below this
    // sum.
    long leastMillis =
        millis(properties, ProducerConfig.LINGER_MS_CONFIG)
            + millis(properties, ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG);
    if (millis(properties, ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG) < leastMillis) {
      properties.put(
          ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG,
          (int) Math.min(leastMillis, Integer.MAX_VALUE));
    }
    properties.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, answerMillis);
    properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, true);
    properties.put(ProducerConfig.ACKS_CONFIG, "all");
    properties.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    properties.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    return properties;
  }

  private static long millis(Map<String, Object> properties, String name) {
    return Long.parseLong(String.valueOf(properties.get(name)).strip());
  }
}
