package com.example.orders;

import io.escapement.api.TaskInterceptor;
import io.escapement.spring.ListenerRetries;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ContainerCustomizer;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties.AckMode;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.backoff.FixedBackOff;

/** An application that knows only Spring Kafka, except for one bean. */
@EnableAutoConfiguration(
    excludeName = {
      "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
      "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
    })
class OrderService {

  public record Order(int number) {}

  record Delivery(String group, ConsumerRecord<String, ?> record, long nanos) {}

  private static final class Interceptor implements RecordInterceptor<Object, Object> {
    @Override
    public ConsumerRecord<Object, Object> intercept(
        ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer) {
      record.headers().add("intercepted", null);
      return record;
    }

    /** Throws in a retry, which has no consumer. */
    @Override
    public void success(ConsumerRecord<Object, Object> record, Consumer<Object, Object> consumer) {
      consumer.groupMetadata();
    }
  }

  static final Duration BACKOFF = Duration.ofMillis(200);
  static final List<Delivery> deliveries = new CopyOnWriteArrayList<>();

  /** How often the listener still fails, by the record's header {@code test}. */
  static final Map<String, Integer> failures = new ConcurrentHashMap<>();

  private final JdbcClient jdbc;

  OrderService(JdbcClient jdbc) {
    this.jdbc = jdbc;
  }

  /** No retry would succeed if it applied to them. */
  @Bean
  static TaskInterceptor refusingAllTasks() {
    return (task, attempt) -> {
      throw new IllegalStateException("unknown tenant " + task.tenant());
    };
  }

  @Bean
  static CommonErrorHandler retries() {
    return ListenerRetries.errorHandler(2, BACKOFF, BACKOFF);
  }

  @Bean
  static ContainerCustomizer<Object, Object, ConcurrentMessageListenerContainer<Object, Object>>
      containers() {
    return container -> {
      container.setRecordInterceptor(new Interceptor());
      if (container.getListenerId().equals("manual")) {
        container.getContainerProperties().setAckMode(AckMode.MANUAL_IMMEDIATE);
      } else if (container.getListenerId().equals("control")) {
        container.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(0, 0)));
      }
    };
  }

  @Transactional
  @KafkaListener(topics = "orders", groupId = "orders")
  void ship(ConsumerRecord<String, Order> record) {
    jdbc.sql("insert into shipment values (?)").param(test(record)).update();
    receive(record);
  }

  @KafkaListener(topics = "orders", groupId = "audit")
  void audit(ConsumerRecord<String, Order> record) {
    deliveries.add(new Delivery("audit", record, System.nanoTime()));
  }

  @KafkaListener(id = "manual", topics = "manual")
  void manual(ConsumerRecord<String, Order> record, Acknowledgment ack, Consumer<?, ?> consumer) {
    receive(record);
    switch (String.valueOf(record.key())) {
      case "nack" -> ack.nack(Duration.ZERO);
      case "Consumer" -> consumer.commitSync();
      default -> ack.acknowledge();
    }
  }

  @KafkaListener(id = "control", topics = "control")
  void control(ConsumerRecord<String, Order> record) {
    receive(record);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The declared type hides it on purpose.
  @KafkaListener(id = "future", topics = "future")
  Object future(ConsumerRecord<String, Order> record) {
    try {
      receive(record);
      return CompletableFuture.completedFuture(null);
    } catch (IllegalStateException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static void receive(ConsumerRecord<String, ?> record) {
    boolean fails = failures.merge(test(record), -1, Integer::sum) >= 0;
    deliveries.add(new Delivery(KafkaUtils.getConsumerGroupId(), record, System.nanoTime()));
    if (fails) {
      throw new IllegalStateException("the warehouse is closed");
    }
  }

  static String test(ConsumerRecord<?, ?> record) {
    return new String(record.headers().lastHeader("test").value(), StandardCharsets.UTF_8);
  }
}
