package io.escapement.test;

import static io.escapement.test.ReplacedServersTest.BROKERS;
import static io.escapement.test.ReplacedServersTest.IN_CODE;
import static io.escapement.test.ReplacedServersTest.KIT;
import static io.escapement.test.ReplacedServersTest.REAL;
import static io.escapement.test.ReplacedServersTest.answering;
import static io.escapement.test.ReplacedServersTest.application;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.MockProducer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.ProducerFactory;

/** Kafka factories that an application implements itself. Only one method is required of them. */
class CustomFactoriesTest {

  private final Logger logger = Logger.getLogger(KafkaRedirect.class.getName());
  private final List<String> warnings = new CopyOnWriteArrayList<>();

  @BeforeEach
  void collectWarnings() {
    logger.setFilter(line -> warnings.add(line.getMessage()));
  }

  @AfterEach
  void stopCollecting() {
    logger.setFilter(null);
  }

  @TestConfiguration
  static class MockOfTheTest {
    @Bean
    ProducerFactory<Object, Object> mock() {
      return MockProducer::new;
    }
  }

  static Stream<ProducerFactory<?, ?>> fixed() {
    Map<String, Object> settings = IN_CODE;
    ProducerFactory<?, ?> hiding = () -> new KafkaProducer<>(settings);
    return Stream.of(answering(ProducerFactory.class, IN_CODE), hiding);
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("fixed")
  void oneThatCannotBeChangedFailsTheStart(ProducerFactory<?, ?> factory) {
    with(factory)
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .rootCause()
                    .hasMessageContainingAll("'custom'", REAL, "spring.kafka.bootstrap-servers"));
  }

  @Test
  void theFactoryInsideAWrapperGetsTheKitsBroker() {
    ProducerFactory<Object, Object> inner = new DefaultKafkaProducerFactory<>(IN_CODE);
    with(() -> inner.createProducer("shop-")).run(context -> assertThat(context).hasNotFailed());
    assertThat(inner.getConfigurationProperties()).isEqualTo(Map.of(BROKERS, KIT));
    assertThat(warnings).isEmpty();
  }

  @Test
  void oneWhoseBrokersCannotBeFoundIsWarnedOfUnlessTheTestHasMadeIt() {
    application(Map.of())
        .withUserConfiguration(MockOfTheTest.class)
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(warnings).isEmpty();

    with(() -> new KafkaProducer<>(IN_CODE)).run(context -> assertThat(context).hasNotFailed());
    assertThat(warnings).singleElement().asString().contains("'custom' does not tell its brokers");
  }

  @Test
  void springsOwnFactoryWithoutSettingsIsNotWarnedOf() {
    with(new DefaultKafkaProducerFactory<>(Map.of()))
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(warnings).isEmpty();
  }

  /** Unlike a producer's factory, it throws when it is asked for its settings. */
  @Test
  void theConsumerFactoryInsideAWrapperGetsTheKitsBroker() {
    ConsumerFactory<Object, Object> inner = new DefaultKafkaConsumerFactory<>(IN_CODE);
    application(Map.of())
        .withBean(ConsumerFactory.class, () -> new Wrapper(inner))
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(inner.getConfigurationProperties()).isEqualTo(Map.of(BROKERS, KIT));
  }

  @Test
  void fieldsThatCannotBeReadOrAreOtherMapsAreSkipped() {
    Map<Integer, MockProducer<Object, Object>> byShard =
        new TreeMap<>(Map.of(1, new MockProducer<>()));
    with(() -> byShard.get(1)).run(context -> assertThat(context).hasNotFailed());
    ProducerFactory<Object, Object> mock = MockProducer::new;
    with((ProducerFactory<?, ?>) new ProxyFactory(mock).getProxy())
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(warnings).hasSize(2);
  }

  private record Wrapper(ConsumerFactory<Object, Object> inner)
      implements ConsumerFactory<Object, Object> {
    @Override
    public Consumer<Object, Object> createConsumer(
        String group, String prefix, String suffix, Properties properties) {
      return inner.createConsumer(group, prefix, suffix, properties);
    }

    @Override
    public boolean isAutoCommit() {
      return false;
    }
  }

  private static ApplicationContextRunner with(ProducerFactory<?, ?> factory) {
    return application(Map.of()).withBean("custom", ProducerFactory.class, () -> factory);
  }
}
