package io.escapement.e2e.clients;

import io.escapement.e2e.clients.OtherClient.Seen;
import io.escapement.e2e.clients.OtherClient.Subscription;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;

/** Listener containers of Spring Kafka. */
final class SpringListeners implements Subscription {

  private final String brokers;
  private final List<KafkaMessageListenerContainer<?, ?>> containers = new ArrayList<>();
  private final List<Seen> seen = new CopyOnWriteArrayList<>();

  SpringListeners(String brokers) {
    this.brokers = brokers;
  }

  <V> SpringListeners listen(
      List<String> topics,
      Deserializer<V> values,
      Function<ConsumerRecord<String, V>, Seen> conversion) {
    ContainerProperties properties = new ContainerProperties(topics.toArray(String[]::new));
    MessageListener<String, V> listener = record -> seen.add(conversion.apply(record));
    properties.setMessageListener(listener);
    var container =
        new KafkaMessageListenerContainer<>(
            new DefaultKafkaConsumerFactory<>(
                Records.consumerSettings(brokers), new StringDeserializer(), values),
            properties);
    container.setCommonErrorHandler(new CommonContainerStoppingErrorHandler());
    containers.add(container);
    container.start();
    return this;
  }

  @Override
  public List<Seen> seen() {
    if (!containers.stream().allMatch(KafkaMessageListenerContainer::isRunning)) {
      throw new IllegalStateException("a listener has failed; see the log");
    }
    return seen;
  }

  @Override
  public void close() {
    containers.forEach(KafkaMessageListenerContainer::stop);
  }
}
