package io.escapement.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.config.ConfigException;
import io.escapement.dispatcher.BundledJson;
import io.escapement.spring.ListenerRetries;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** No container is started. */
class ListenersTest {

  private final CommonErrorHandler handler = ListenerRetries.errorHandler();
  private final GenericApplicationContext context = new GenericApplicationContext();
  private final Listeners listeners = new Listeners(context);
  private int generatedIds;

  @BeforeEach
  void refresh() {
    context.refresh();
  }

  @Test
  void aStoredRecordFindsItsListenerWhateverIdSpringGenerates() throws Exception {
    add("audit", "orders");
    add("shop", "returns");
    MessageListenerContainer expected = add("shop", "orders");
    FailedRecord stored =
        BundledJson.read(
            """
        {"listener": {"id": null, "group": "shop"}, "topic": "orders", "partition": 0, "offset": 7,
         "timestamp": 1, "timestampType": "CREATE_TIME", "key": "base64:AA==", "value": "text:17",
         "headers": [{"name": "empty", "value": null}]}"""
                .getBytes(StandardCharsets.UTF_8),
            FailedRecord.class);

    Listener found = listeners.require(stored.listener(), stored.topic(), stored.partition());

    assertThat(found.container()).isSameAs(expected);
    assertThat(listeners.deserializers(found).read(stored))
        .returns("\0", ConsumerRecord::key)
        .returns("17", ConsumerRecord::value);
    assertThatThrownBy(() -> listeners.require(stored.listener(), "invoices", 0))
        .hasMessageContaining("lacks the listener of the group 'shop' for the topic invoices");
  }

  @Test
  void twoListenersOfOneGroupAndTopicNeedIds() {
    add("shop", "orders");
    ConcurrentMessageListenerContainer<?, ?> second = add("shop", "orders");
    assertThatThrownBy(() -> listeners.requireSupported(handler))
        .hasMessageEndingWith("give each its own id");
    second.setBeanName("second");
    listeners.requireSupported(handler);
  }

  @Test
  void aListenerWithTheSameIdInAnotherGroupGetsNoRetry() {
    ConcurrentMessageListenerContainer<?, ?> container = add("cache-a", "orders");
    container.setBeanName("cache");
    ListenerName name = ListenerName.of(container);
    assertThat(listeners.require(name, "orders", 0).container()).isSameAs(container);
    container.getContainerProperties().setGroupId("cache-b");
    assertThatThrownBy(() -> listeners.require(name, "orders", 0))
        .hasMessageContaining("lacks the listener 'cache' of the group 'cache-a'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"batches", "transaction", "asynchronous", "fixTxOffsets", "enable.auto.commit"})
  void anUnsupportedListenerNeedsAnotherErrorHandler(String feature) {
    ConcurrentMessageListenerContainer<?, ?> container = add("shop", "orders");
    ContainerProperties properties = container.getContainerProperties();
    switch (feature) {
      case "batches" -> properties.setMessageListener((BatchMessageListener<?, ?>) records -> {});
      case "transaction" ->
          properties.setKafkaAwareTransactionManager(
              new KafkaTransactionManager<>(
                  new DefaultKafkaProducerFactory<>(Map.of("transactional.id", "shop"))));
      case "asynchronous" -> properties.setAsyncAcks(true);
      case "fixTxOffsets" -> properties.setFixTxOffsets(true);
      default -> properties.getKafkaConsumerProperties().setProperty(feature, "true");
    }
    assertThatThrownBy(() -> listeners.requireSupported(handler))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("'shop'", feature, "another error handler");
    container.setCommonErrorHandler(new DefaultErrorHandler());
    listeners.requireSupported(handler);
  }

  private ConcurrentMessageListenerContainer<?, ?> add(String group, String topic) {
    ContainerProperties properties = new ContainerProperties(topic);
    properties.setGroupId(group);
    properties.setMessageListener((MessageListener<?, ?>) record -> {});
    ConcurrentMessageListenerContainer<String, String> container =
        new ConcurrentMessageListenerContainer<>(
            new DefaultKafkaConsumerFactory<>(
                Map.of(), new StringDeserializer(), new StringDeserializer()),
            properties);
    container.setBeanName(
        "org.springframework.kafka.KafkaListenerEndpointContainer#" + generatedIds++);
    container.setCommonErrorHandler(handler);
    context.getBeanFactory().registerSingleton(container.getListenerId(), container);
    return container;
  }
}
