package com.example.outbox;

import static com.example.Servers.admin;
import static com.example.Servers.await;
import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.Publisher;
import io.escapement.tasks.TaskConflictException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/** An application without handlers publishes, and Spring Kafka reads. */
@Tag("long")
class PublisherKafkaTest {
  private static final String TOPIC = "outbox.paid";

  record Paid(int order) {}

  @EnableAutoConfiguration
  static class Outbox {
    final List<String> received = new CopyOnWriteArrayList<>();
    @Autowired Publisher<String, Paid> publisher;
    @Autowired TransactionTemplate transactions;

    @Bean
    static NewTopic topic() {
      return new NewTopic(TOPIC, 1, (short) 1);
    }

    /** The deserializer needs the serializer's header with the type. */
    @KafkaListener(topics = TOPIC, groupId = "outbox")
    void receive(ConsumerRecord<String, Paid> record) {
      received.add(record.key() + record.value().order());
    }
  }

  @Test
  void recordsFollowTheTransactionAndUseTheApplicationsSerializers() {
    admin
        .sql(
            """
        do $$ begin
          perform escapement.setup_application('outbox', 'outbox');
          perform escapement.define_kafka_channel('events', '{outbox.*}', 'events');
          perform escapement.grant_kind('outbox', 'events');
        end $$""")
        .update();
    String json = "org.springframework.kafka.support.serializer.JacksonJson";
    if (!ClassUtils.isPresent(json + "Serializer", null)) {
      json = json.replace("Jackson", "");
    }
    List<Thread> keptAlive = keepAliveThreads();
    try (ConfigurableApplicationContext context =
        Servers.application(Outbox.class)
            .run(
                "--spring.application.name=outbox",
                "--spring.datasource.username=outbox",
                "--spring.datasource.password=outbox",
                "--spring.flyway.enabled=false",
                "--spring.kafka.producer.value-serializer=" + json + "Serializer",
                "--spring.kafka.consumer.value-deserializer=" + json + "Deserializer",
                "--spring.kafka.consumer.auto-offset-reset=earliest",
                "--spring.kafka.consumer.isolation-level=read_committed",
                "--spring.kafka.consumer.properties.spring.json.trusted.packages=com.example.outbox")) {
      assertThat(keptAlive)
          .as("a job that only publishes can exit")
          .containsAll(keepAliveThreads());
      Outbox outbox = context.getBean(Outbox.class);
      Publisher<String, Paid> events = outbox.publisher.channel("events");
      outbox.transactions.executeWithoutResult(
          transaction -> {
            events.publish(paid(0));
            transaction.setRollbackOnly();
          });
      outbox.transactions.executeWithoutResult(
          transaction -> {
            assertThat(events.publish(paid(1), id("a"))).isTrue();
            assertThat(events.publish(paid(1), id("a"))).isFalse();
            assertThatThrownBy(() -> events.publish(paid(0), id("a")))
                .isInstanceOf(TaskConflictException.class);
            events.publish(paid(0), id("b"));
            assertThat(events.cancel("b")).isEqualTo(Cancellation.CANCELLED);
            events.publish(paid(2));
            events.replace(paid(0), id("c"));
            events.replace(paid(3), id("c").in(Duration.ofMillis(200)));
          });
      await().until(() -> outbox.received.contains("k3"));
      assertThat(outbox.received).containsExactly("k1", "k2", "k3");
      assertThatThrownBy(() -> outbox.publisher.publish(paid(0)))
          .hasMessageContaining("escapement setup APPLICATION --topic");
      assertThatThrownBy(() -> events.channel("none").publish(paid(0)))
          .hasMessageContaining("define_kafka_channel");
    }
  }

  private static List<Thread> keepAliveThreads() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(one -> one.getName().equals("escapement-keep-alive"))
        .toList();
  }

  private static ProducerRecord<String, Paid> paid(int order) {
    return new ProducerRecord<>(TOPIC, "k", new Paid(order));
  }
}
