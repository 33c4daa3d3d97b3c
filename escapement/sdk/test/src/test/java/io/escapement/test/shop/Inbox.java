package io.escapement.test.shop;

import io.escapement.spring.ListenerRetries;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.admin.NewTopic;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties.AckMode;

/** A listener that is slower than a test, and never commits an offset. */
class Inbox {

  static final String TOPIC = "shop.inbox";

  final List<String> received = new CopyOnWriteArrayList<>();
  final Semaphore gate = new Semaphore(0);

  @Bean
  static CommonErrorHandler retries() {
    return ListenerRetries.errorHandler(1, Duration.ofMinutes(20), Duration.ofMinutes(20));
  }

  @Bean
  static ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>>
      manual() {
    return container -> container.getContainerProperties().setAckMode(AckMode.MANUAL);
  }

  @KafkaListener(
      id = "inbox",
      topics = {TOPIC, "shop.missing"},
      properties = "allow.auto.create.topics=false")
  void receive(String value) throws InterruptedException {
    if (value.equals("blocks")) {
      gate.acquire();
    }
    Thread.sleep(200);
    received.add(value);
    if (value.startsWith("bad")) {
      throw new IllegalStateException("can't read " + value);
    }
  }

  @Bean
  static NewTopic inboxTopic() {
    return new NewTopic(TOPIC, 1, (short) 1);
  }
}
