package io.escapement.config;

import io.escapement.ledger.Suggestion;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.JaasContext;

/** Properties of Kafka's clients, written with the prefix {@code kafka.}. */
final class KafkaClientSettings {

  static final String PREFIX = "kafka.";

  /** Properties that Escapement sets itself, because its guarantees depend on them. */
  private static final Set<String> FIXED =
      Set.of(
          "acks",
          "allow.auto.create.topics",
          "auto.offset.reset",
          "enable.auto.commit",
          "enable.idempotence",
          "group.id",
          "group.instance.id",
          "isolation.level",
          "key.deserializer",
          "key.serializer",
          "max.in.flight.requests.per.connection",
          "partitioner.class",
          "transactional.id",
          "value.deserializer",
          "value.serializer");

  private static final SortedSet<String> NAMES = knownNames();

  private KafkaClientSettings() {}

  /** Throws a {@link ConfigException} if the property is unknown or can't be set. */
  static void check(Setting setting) {
    String property = setting.key().substring(PREFIX.length());
    if (property.equals("bootstrap.servers")) {
      throw new ConfigException(
          setting + " is not a setting; write " + Key.KAFKA_BOOTSTRAP_SERVERS.key());
    }
    if (FIXED.contains(property)) {
      throw new ConfigException(
          setting + " can't be changed, because Escapement's guarantees depend on it; remove it");
    }
    if (!NAMES.contains(setting.key()) && !property.startsWith("config.providers")) {
      Set<String> known = new TreeSet<>(NAMES);
      known.addAll(Key.keys());
      throw new ConfigException(
          "unknown setting %s: neither Escapement nor Kafka's clients have it%s"
              .formatted(setting, Suggestion.didYouMean(setting.key(), known)));
    }
  }

  /** Refuses a malformed JAAS line. Kafka's own message would quote parts of the password. */
  @SuppressWarnings("UnusedException")
  static void checkLogin(Map<String, Setting> kafka) {
    Setting protocol = kafka.get(PREFIX + "security.protocol");
    Setting jaas = kafka.get(PREFIX + SaslConfigs.SASL_JAAS_CONFIG);
    if (protocol == null
        || jaas == null
        // Kafka asks a config provider for it.
        || jaas.value().startsWith("${")
        || !protocol.value().toUpperCase(Locale.ROOT).contains("SASL")) {
      return;
    }
    try {
      JaasContext.loadClientContext(
          Map.of(SaslConfigs.SASL_JAAS_CONFIG, new Password(jaas.value().strip())));
    } catch (IllegalArgumentException | KafkaException e) {
      throw new ConfigException(
          jaas
              + " is not valid; write one permitted login module, like: MODULE required"
              + " username=\"…\" password=\"…\";");
    }
  }

  /** All client properties, with the prefix. */
  static SortedSet<String> names() {
    return NAMES;
  }

  static boolean isSecret(String key) {
    String lower = key.toLowerCase(Locale.ROOT);
    return lower.contains("password")
        || lower.contains("jaas")
        || lower.contains(".param.")
        || lower.contains("secret")
        || lower.contains("ssl.keystore.key")
        || lower.contains("private.key");
  }

  private static SortedSet<String> knownNames() {
    Set<String> properties = new TreeSet<>(ProducerConfig.configNames());
    properties.addAll(ConsumerConfig.configNames());
    properties.addAll(AdminClientConfig.configNames());
    properties.remove("bootstrap.servers");
    SortedSet<String> names = new TreeSet<>();
    properties.forEach(property -> names.add(PREFIX + property));
    return names;
  }
}
