package io.escapement.spring;

import io.escapement.config.ConfigException;
import java.util.Map;
import java.util.Objects;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.Serializer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.context.ApplicationContext;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.util.ClassUtils;

/** The serializers with which the application's own producers write. */
record ApplicationSerializers<K, V>(Serializer<K> keys, Serializer<V> values) {
  /** Needs Spring Kafka. */
  @SuppressWarnings("unchecked") // As with a KafkaTemplate, the application chooses the types.
  static <K, V> ApplicationSerializers<K, V> of(ApplicationContext context) {
    ProducerFactory<K, V> factory = context.getBeanProvider(ProducerFactory.class).getIfUnique();
    if (factory == null) {
      throw new ConfigException(
          "Publisher uses the serializers of the application's ProducerFactory; define one,"
              + " or mark one of several as @Primary");
    }
    Map<String, Object> settings = factory.getConfigurationProperties();
    ClassLoader loader = context.getClassLoader();
    return new ApplicationSerializers<>(
        Objects.requireNonNullElseGet(
            factory.getKeySerializer(), () -> create(settings, true, loader)),
        Objects.requireNonNullElseGet(
            factory.getValueSerializer(), () -> create(settings, false, loader)));
  }

  @SuppressWarnings("unchecked")
  private static <T> Serializer<T> create(
      Map<String, Object> settings, boolean forKeys, @Nullable ClassLoader loader) {
    String name = forKeys ? "key.serializer" : "value.serializer";
    Class<?> type =
        switch (settings.get(name)) {
          case Class<?> given -> given;
          case String given -> ClassUtils.resolveClassName(given.strip(), loader);
          case null, default ->
              throw new ConfigException("the ProducerFactory has no " + name + "; set it");
        };
    Serializer<T> serializer = BeanUtils.instantiateClass(type, Serializer.class);
    // Resolves config providers, as a producer does.
    serializer.configure(new AbstractConfig(new ConfigDef(), settings, false).originals(), forKeys);
    return serializer;
  }
}
