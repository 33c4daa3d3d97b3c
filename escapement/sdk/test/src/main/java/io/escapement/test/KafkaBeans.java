package io.escapement.test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaResourceFactory;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.util.ReflectionUtils;

/**
 * Reads the settings and parts of Spring Kafka's beans. Load it only if Spring Kafka is present.
 */
final class KafkaBeans {

  private KafkaBeans() {}

  /** Empty if it does not tell. */
  static Map<String, Object> settings(@Nullable Object factory) {
    try {
      return switch (factory) {
        case ConsumerFactory<?, ?> consumers -> consumers.getConfigurationProperties();
        case ProducerFactory<?, ?> producers -> producers.getConfigurationProperties();
        case KafkaAdmin admin -> admin.getConfigurationProperties();
        case null, default -> Map.of();
      };
    } catch (UnsupportedOperationException notImplemented) {
      return Map.of();
    }
  }

  /** Whether an application implements the factory itself, and does not tell its settings. */
  static boolean hidesSettings(Object factory) {
    return !(factory instanceof KafkaResourceFactory) && settings(factory).isEmpty();
  }

  @SuppressWarnings("unchecked") // Its keys are texts.
  static Map<Object, Object> configs(Object owner) {
    return (Map<Object, Object>) Objects.requireNonNull(field(owner, "configs"));
  }

  /** Spring has no getter or setter for it. */
  static @Nullable Object field(Object owner, String name) {
    return new DirectFieldAccessor(owner).getPropertyValue(name);
  }

  /** Those that can be read and are not null. Of a lambda, what it has captured. */
  static List<Object> fieldValues(Object owner) {
    List<Object> values = new ArrayList<>();
    ReflectionUtils.doWithFields(
        owner.getClass(),
        field -> {
          Object value = field.trySetAccessible() ? field.get(owner) : null;
          if (value != null) {
            values.add(value);
          }
        });
    return values;
  }
}
