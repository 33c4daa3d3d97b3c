package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;

class PublishingTest {
  private final GenericApplicationContext context = new GenericApplicationContext();

  @Test
  void anApplicationThatRunsTheServerServesKafkaChannels() {
    ApplicationTasks tasks = new ApplicationTasks(context);
    assertThat(tasks.publishes()).isFalse();
    TestPropertyValues.of("escapement.server.enabled=true").applyTo(context);
    assertThat(tasks.publishes()).isTrue();
  }

  @Test
  void aFactorysSerializerObjectsComeBeforeItsSettings() {
    LongSerializer values = new LongSerializer();
    Map<String, Object> settings =
        Map.of(
            "key.serializer", StringSerializer.class, "value.serializer", StringSerializer.class);
    context
        .getBeanFactory()
        .registerSingleton("factory", new DefaultKafkaProducerFactory<>(settings, null, values));
    context.refresh();
    ApplicationSerializers<String, Long> found = ApplicationSerializers.of(context);
    assertThat(found.keys()).isInstanceOf(StringSerializer.class);
    assertThat(found.values()).isSameAs(values);
  }
}
