package io.escapement.listener;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.Deserializer;
import org.springframework.core.log.LogAccessor;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.kafka.support.serializer.DeserializationException;
import org.springframework.kafka.support.serializer.SerializationUtils;

/** The deserializers that one more consumer of a listener would get. */
final class ListenerDeserializers {

  private static final LogAccessor LOG = new LogAccessor(ListenerDeserializers.class);

  /** A factory's instances may be shared with its consumers, so only these are closed. */
  private final List<Deserializer<?>> created = new ArrayList<>();

  private final Deserializer<?> keys;
  private final Deserializer<?> values;

  ListenerDeserializers(Listener listener) {
    keys = open(listener, true);
    values = open(listener, false);
  }

  private Deserializer<?> open(Listener listener, boolean isKey) {
    ConsumerFactory<?, ?> factory = listener.factory();
    Deserializer<?> given = isKey ? factory.getKeyDeserializer() : factory.getValueDeserializer();
    if (given != null) {
      if (Objects.equals(Listener.field(factory, "configureDeserializers"), true)) {
        given.configure(listener.consumerSettings(), isKey);
      }
      return given;
    }
    // AbstractConfig resolves config providers, and loads the class as a consumer does.
    String name = isKey ? "key.deserializer" : "value.deserializer";
    AbstractConfig config =
        new AbstractConfig(
            new ConfigDef().define(name, ConfigDef.Type.CLASS, ConfigDef.Importance.HIGH, ""),
            listener.consumerSettings(),
            false);
    Deserializer<?> own = config.getConfiguredInstance(name, Deserializer.class);
    own.configure(config.originals(), isKey);
    created.add(own);
    return own;
  }

  /**
   * Rethrows an exception that an {@code ErrorHandlingDeserializer} has caught, so that the record
   * is not mistaken for a tombstone.
   */
  synchronized ConsumerRecord<Object, Object> read(FailedRecord failed) {
    ConsumerRecord<Object, Object> record = failed.deserialize(keys, values);
    if (record.key() == null) {
      rethrow(record, KafkaUtils.KEY_DESERIALIZER_EXCEPTION_HEADER);
    }
    if (record.value() == null) {
      rethrow(record, KafkaUtils.VALUE_DESERIALIZER_EXCEPTION_HEADER);
    }
    return record;
  }

  private static void rethrow(ConsumerRecord<?, ?> record, String header) {
    DeserializationException caught =
        SerializationUtils.getExceptionFromHeader(record, header, LOG);
    if (caught != null) {
      throw caught;
    }
  }

  void close() {
    created.forEach(Deserializer::close);
  }
}
