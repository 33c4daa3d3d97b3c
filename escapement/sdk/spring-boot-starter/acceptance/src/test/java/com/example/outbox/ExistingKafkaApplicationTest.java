package com.example.outbox;

import static com.example.Servers.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.tasks.Publisher;
import io.escapement.test.EscapementTest;
import io.escapement.test.TestEscapement;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;

/**
 * A socket stands for the application's real servers. The test kit's own tests have the details.
 */
@Tag("long")
@Tag("both-boots")
@EscapementTest(
    classes = ExistingKafkaApplicationTest.Invoices.class,
    properties = {
      "spring.application.name=invoices",
      "spring.flyway.enabled=false",
      "spring.data.jpa.repositories.enabled=false"
    })
@ContextConfiguration(initializers = ExistingKafkaApplicationTest.Production.class)
class ExistingKafkaApplicationTest {

  private static final String TOPIC = "invoices.sent";

  private static ServerSocketChannel real;

  /** Has a higher precedence than a properties file, as the settings from a secret store may. */
  static class Production implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
      String address = realAddress();
      String login = "org.apache.kafka.common.security.plain.PlainLoginModule required;";
      Map<String, Object> properties =
          Map.of(
              "invoices.cluster", address,
              "spring.kafka.bootstrap-servers", address,
              "spring.kafka.consumer.bootstrap-servers", address,
              "spring.kafka.security.protocol", "SASL_SSL",
              "spring.kafka.properties.sasl.jaas.config", login,
              "spring.kafka.producer.ssl.bundle", "only-in-production",
              "spring.kafka.consumer.ssl.trust-store-location", "classpath:missing.jks",
              "escapement.kafka.bootstrap-servers", address,
              "escapement.kafka.security.protocol", "SASL_SSL",
              "escapement.kafka.sasl.jaas.config", login);
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("vault", properties));
    }
  }

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
      })
  static class Invoices {
    final List<String> received = new CopyOnWriteArrayList<>();
    @Autowired Publisher<String, String> publisher;

    @Bean
    static ConcurrentKafkaListenerContainerFactory<String, String> inCode(
        @Value("${invoices.cluster}") String cluster) {
      var containers = new ConcurrentKafkaListenerContainerFactory<String, String>();
      containers.setConsumerFactory(
          new DefaultKafkaConsumerFactory<>(
              Map.of("bootstrap.servers", cluster, "security.protocol", "SSL"),
              new StringDeserializer(),
              new StringDeserializer()));
      return containers;
    }

    @KafkaListener(topics = TOPIC, groupId = "invoices")
    void byDefault(String value) throws InterruptedException {
      Thread.sleep(value.equals("slow") ? 500 : 0);
      received.add("default " + value);
    }

    @KafkaListener(topics = TOPIC, groupId = "invoices-code", containerFactory = "inCode")
    void withAFactoryInCode(String value) {
      received.add("code " + value);
    }

    @KafkaListener(
        topics = TOPIC,
        groupId = "invoices-own",
        properties = "bootstrap.servers=${invoices.cluster}")
    void withItsOwnBrokers(String value) {
      received.add("own " + value);
    }
  }

  @BeforeAll
  static void listen() throws IOException {
    real = ServerSocketChannel.open();
    real.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).configureBlocking(false);
  }

  @AfterAll
  static void nothingHasConnected() throws IOException {
    try (ServerSocketChannel socket = real) {
      assertThat(socket.accept()).isNull();
      // The negative control.
      try (Admin _ = Admin.create(Map.of("bootstrap.servers", realAddress()));
          SocketChannel connection = await().until(socket::accept, one -> one != null)) {
        assertThat(connection.isConnected()).isTrue();
      }
    }
  }

  @Test
  void allListenersGetWhatIsPublishedOrSent(
      @Autowired Invoices invoices,
      @Autowired KafkaTemplate<String, String> template,
      @Autowired TestEscapement escapement) {
    invoices.publisher.publish(new ProducerRecord<>(TOPIC, "published"));
    template.send(TOPIC, "sent").join();
    template.send("invoices.unread", "sent").join();

    awaitAll(invoices, "published");
    awaitAll(invoices, "sent");

    invoices.publisher.publish(new ProducerRecord<>(TOPIC, "slow"));
    escapement.advance(Duration.ZERO);
    assertThat(invoices.received).contains("default slow", "code slow", "own slow");
  }

  /** Its listeners are in the same groups, and the topic has one partition. */
  @Nested
  @TestPropertySource(properties = "invoices.second=true")
  class AnotherContext {
    @Test
    void getsTheRecordsOfItsTests(@Autowired Invoices invoices) {
      invoices.publisher.publish(new ProducerRecord<>(TOPIC, "second"));
      awaitAll(invoices, "second");
    }
  }

  private static void awaitAll(Invoices invoices, String value) {
    await()
        .untilAsserted(
            () ->
                assertThat(invoices.received)
                    .contains("default " + value, "code " + value, "own " + value));
  }

  private static String realAddress() {
    return "127.0.0.1:" + real.socket().getLocalPort();
  }
}
