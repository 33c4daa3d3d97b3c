package io.escapement.doctor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Finds properties that Kafka's consumers or producers refuse. The relay and the dispatcher create
 * theirs in the background, so they would start and then fail for ever.
 */
final class ClientRefusals {

  private static final String INTERCEPTORS = "interceptor.classes";
  private static final String REFUSED = "Kafka's %s refuse a setting: %s; correct or remove it";

  /** The default of ingest and of the dispatcher. */
  private static final int SESSION_MILLIS = 10_000;

  /** The producers of a Kafka channel replace these, or leave out what they can't use. */
  private static final Set<String> REPLACED_BY_CHANNELS =
      Set.of(
          INTERCEPTORS,
          "batch.size",
          "buffer.memory",
          "compression.type",
          "delivery.timeout.ms",
          "linger.ms",
          "max.block.ms",
          "max.request.size",
          "transaction.timeout.ms");

  private ClientRefusals() {}

  /** What keeps a dispatcher from publishing, once a Kafka channel is defined. */
  static List<Finding> checkPublishing(Map<String, String> client) {
    Map<String, Object> properties = complete(client);
    properties
        .keySet()
        .removeIf(name -> REPLACED_BY_CHANNELS.contains(name) || name.startsWith("partitioner."));
    Findings found = new Findings().about("kafka.*", AffectedPart.DISPATCHER);
    try {
      checkProducer(properties);
    } catch (KafkaException e) {
      found.error(REFUSED, "producers", String.valueOf(e.getMessage()));
    }
    return found.all();
  }

  private static Map<String, Object> complete(Map<String, String> client) {
    Map<String, Object> properties = new HashMap<>(client);
    properties.putIfAbsent("bootstrap.servers", "unused:1");
    for (String half : List.of("key", "value")) {
      properties.put(half + ".serializer", ByteArraySerializer.class);
      properties.put(half + ".deserializer", ByteArrayDeserializer.class);
    }
    return properties;
  }

  static void check(Map<String, String> client, Findings found) {
    Map<String, Object> properties = complete(client);
    try {
      checkConsumer(properties, found);
    } catch (KafkaException e) {
      found
          .about("kafka.*", AffectedPart.INGEST, AffectedPart.RELAY, AffectedPart.DISPATCHER)
          .error(REFUSED, "consumers", String.valueOf(e.getMessage()));
    }
    try {
      checkProducer(properties);
    } catch (KafkaException e) {
      found
          .about("kafka.*", AffectedPart.RELAY, AffectedPart.VIEWS)
          .error(REFUSED, "producers", String.valueOf(e.getMessage()));
    }
  }

  private static void checkConsumer(Map<String, Object> properties, Findings found) {
    // Only a subclass can call the constructor that does not log all values.
    ConsumerConfig consumer = new ConsumerConfig(properties, false) {};
    requireInterceptors(consumer, ConsumerInterceptor.class);
    String session = ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG;
    int sessionMillis = properties.containsKey(session) ? consumer.getInt(session) : SESSION_MILLIS;
    int heartbeatMillis = consumer.getInt(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG);
    if (heartbeatMillis >= sessionMillis) {
      found
          .about("kafka.heartbeat.interval.ms", AffectedPart.INGEST, AffectedPart.DISPATCHER)
          .error(
              "%s is not less than kafka.%s (%s); change one of them",
              heartbeatMillis, session, sessionMillis);
    }
  }

  private static void checkProducer(Map<String, Object> properties) {
    AbstractConfig producer = new AbstractConfig(ProducerConfig.configDef(), properties, false);
    requireInterceptors(producer, ProducerInterceptor.class);
    if (producer.getInt(ProducerConfig.RETRIES_CONFIG) == 0) {
      throw new ConfigException(ProducerConfig.RETRIES_CONFIG, 0, "transactions need retries");
    }
  }

  private static void requireInterceptors(AbstractConfig config, Class<?> kind) {
    for (String name : config.getList(INTERCEPTORS)) {
      if (ConfigDef.parseType(INTERCEPTORS, name, ConfigDef.Type.CLASS) instanceof Class<?> type
          && !kind.isAssignableFrom(type)) {
        throw new ConfigException(INTERCEPTORS, name, "it is no " + kind.getSimpleName());
      }
    }
  }
}
