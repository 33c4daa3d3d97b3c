package io.escapement.test;

import static io.escapement.test.KafkaBeans.configs;
import static io.escapement.test.KafkaBeans.field;
import static io.escapement.test.KafkaBeans.fieldValues;
import static io.escapement.test.KafkaBeans.hidesSettings;
import static io.escapement.test.KafkaBeans.settings;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.Producer;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.kafka.config.AbstractKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaStreamsConfiguration;
import org.springframework.kafka.config.StreamsBuilderFactoryBean;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaResourceFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.core.RoutingKafkaTemplate;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.requestreply.ReplyingKafkaTemplate;

/**
 * Points Spring Kafka's beans at the test's broker before they connect, wherever they have their
 * settings from. Brokers that the test itself names stay. Load it only if Spring Kafka is present.
 */
final class KafkaRedirect implements BeanPostProcessor {

  private static final System.Logger LOG = System.getLogger(KafkaRedirect.class.getName());
  private static final String BROKERS = "bootstrap.servers";
  private static final String RESET = "auto.offset.reset";
  private static final Pattern SECURITY =
      Pattern.compile("(security|sasl|ssl)\\..*|.*\\.SslBundle");

  private final BrokerProperties properties;
  private final ConnectionBeans connections;

  /** The addresses in the beans of a {@code @TestConfiguration}. */
  private final Set<String> ofTestBeans = ConcurrentHashMap.newKeySet();

  private final Set<Object> searched = ConcurrentHashMap.newKeySet();
  private final ConsumerPositions positions = new ConsumerPositions();
  private final Set<DefaultKafkaProducerFactory<?, ?>> producers = ConcurrentHashMap.newKeySet();

  KafkaRedirect(BrokerProperties properties, ConnectionBeans connections) {
    this.properties = properties;
    this.connections = connections;
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    redirect(bean, name);
    return bean;
  }

  /**
   * For a container that has not started, with its listener's own settings. A new group starts at
   * the first record, or it would miss what a test sends while it is still joining.
   */
  void prepare(AbstractMessageListenerContainer<?, ?> container) {
    String name = String.valueOf(container.getListenerId());
    redirect(container, name);
    Properties own = container.getContainerProperties().getKafkaConsumerProperties();
    Map<Object, Object> all = consumerSettings(container);
    if (properties.isEscapements(all.get(BROKERS)) && !all.containsKey(RESET)) {
      own.put(RESET, "earliest");
    }
  }

  ConsumerPositions positions() {
    return positions;
  }

  /** The settings with which a container reaches Escapement's broker; empty for another broker. */
  Map<String, Object> connection(AbstractMessageListenerContainer<?, ?> container) {
    Map<Object, Object> all = consumerSettings(container);
    Map<String, Object> connection = new HashMap<>();
    if (properties.isEscapements(all.get(BROKERS))) {
      all.forEach((key, value) -> connection.put(key.toString(), value));
      connection.keySet().removeIf(key -> !key.equals(BROKERS) && !SECURITY.matcher(key).matches());
    }
    return connection;
  }

  /** Sends what the shared producers for Escapement's broker still hold. Creates no producer. */
  void flush() {
    for (DefaultKafkaProducerFactory<?, ?> factory : producers) {
      if (field(factory, "producer") instanceof Producer<?, ?> producer) {
        producer.flush();
      }
    }
  }

  private static Map<Object, Object> consumerSettings(
      AbstractMessageListenerContainer<?, ?> container) {
    Properties own = container.getContainerProperties().getKafkaConsumerProperties();
    Map<Object, Object> all = new HashMap<>(settings(field(container, "consumerFactory")));
    own.stringPropertyNames().forEach(key -> all.put(key, own.getProperty(key)));
    all.putAll(own);
    return all;
  }

  @SuppressWarnings("unchecked") // It does not look at records.
  private void watch(Object factory) {
    if (factory instanceof DefaultKafkaProducerFactory<?, ?> one) {
      producers.add(one);
    } else if (factory instanceof DefaultKafkaConsumerFactory<?, ?> one
        && !one.getPostProcessors().contains(positions)) {
      ((DefaultKafkaConsumerFactory<Object, Object>) one).addPostProcessor(positions);
    }
  }

  /** Factories are often no beans, but parts of one. */
  private void redirect(@Nullable Object bean, String name) {
    switch (bean) {
      case ConsumerFactory<?, ?> factory ->
          redirectFactory(factory, name, factory::removeConfig, factory::updateConfigs);
      case ProducerFactory<?, ?> factory ->
          redirectFactory(factory, name, factory::removeConfig, factory::updateConfigs);
      case KafkaAdmin admin ->
          redirectFactory(
              admin, name, key -> configs(admin).remove(key), all -> configs(admin).putAll(all));
      case KafkaStreamsConfiguration streams -> redirectMap(configs(streams), name);
      case StreamsBuilderFactoryBean streams -> {
        Properties settings = streams.getStreamsConfiguration();
        if (settings != null) {
          redirectMap(settings, name);
          streams.setStreamsConfiguration(settings);
        }
      }
      // Its getProducerFactory throws.
      case RoutingKafkaTemplate template -> {
        if (field(template, "factoryMatchers") instanceof Map<?, ?> routes) {
          routes.values().forEach(factory -> redirect(factory, name));
        }
        redirect(template.getKafkaAdmin(), name);
      }
      case KafkaTemplate<?, ?> template -> {
        redirect(template.getProducerFactory(), name);
        redirect(template.getKafkaAdmin(), name);
        if (template instanceof ReplyingKafkaTemplate) {
          redirect(field(template, "replyContainer"), name);
        }
      }
      case AbstractKafkaListenerContainerFactory<?, ?, ?> containers ->
          redirect(containers.getConsumerFactory(), name);
      case AbstractMessageListenerContainer<?, ?> container -> {
        redirect(field(container, "consumerFactory"), name);
        redirect(container.getKafkaAdmin(), name);
        redirectMap(container.getContainerProperties().getKafkaConsumerProperties(), name);
      }
      case null, default -> {}
    }
  }

  private void redirectFactory(
      Object factory, String name, Consumer<String> remove, Consumer<Map<String, Object>> put) {
    if (hidesSettings(factory)) {
      redirectFields(factory, name);
      return;
    }
    if (isReal(settings(factory).get(BROKERS), name)
        && factory instanceof KafkaResourceFactory switchable) {
      // A supplier has precedence over the setting.
      String brokers = testBrokers();
      switchable.setBootstrapServersSupplier(() -> brokers);
    }
    change(settings(factory), name, remove, put);
    Object brokers = settings(factory).get(BROKERS);
    refuseIfReal(brokers, name);
    if (properties.isEscapements(brokers)) {
      watch(factory);
    }
  }

  /**
   * For a factory that hides its settings. Finding nothing in its fields is no failure, because it
   * may be a mock, or read a property that is replaced.
   */
  private void redirectFields(Object factory, String name) {
    if (!searched.add(factory)) {
      return;
    }
    boolean found = false;
    for (Object value : fieldValues(factory)) {
      if (value instanceof ProducerFactory || value instanceof ConsumerFactory) {
        redirect(value, name);
        found = true;
      } else if (value instanceof Map<?, ?> map
          && map.keySet().stream().anyMatch(BROKERS::equals)) {
        refuseIfReal(map.get(BROKERS), name);
        found = true;
      }
    }
    if (!found && !connections.isOfTheTest(name)) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the Kafka factory of the bean '%s' does not tell its brokers, and may connect to real ones; unless it is a mock, implement its getConfigurationProperties"
              .formatted(name));
    }
  }

  private void refuseIfReal(@Nullable Object brokers, String name) {
    if (isReal(brokers, name)) {
      throw new IllegalStateException(
          "the bean '%s' would connect to the Kafka at %s, and the test can't change that; take its brokers from %s"
              .formatted(name, brokers, BrokerProperties.BROKERS));
    }
  }

  private void redirectMap(Map<Object, Object> settings, String name) {
    change(settings, name, settings::remove, settings::putAll);
  }

  private void change(
      Map<?, ?> settings, String name, Consumer<String> remove, Consumer<Map<String, Object>> put) {
    Object brokers = settings.get(BROKERS);
    if (isReal(brokers, name)) {
      brokers = testBrokers();
      put.accept(Map.of(BROKERS, brokers));
    }
    if (properties.plaintext() && properties.isEscapements(brokers)) {
      List.copyOf(settings.keySet()).stream()
          .map(Object::toString)
          .filter(SECURITY.asMatchPredicate())
          .forEach(remove);
    }
  }

  private boolean isReal(@Nullable Object brokers, String bean) {
    if (brokers == null || properties.isEscapements(brokers)) {
      return false;
    }
    Set<String> addresses = BrokerProperties.addresses(brokers);
    if (connections.isOfTheTest(bean)) {
      ofTestBeans.addAll(addresses);
    }
    Set<String> usual = BrokerProperties.addresses(testBrokers());
    return !addresses.stream()
        .allMatch(
            one ->
                usual.contains(one)
                    || ofTestBeans.contains(one)
                    || properties.isNamedByTheTest(one));
  }

  private String testBrokers() {
    return String.join(",", BrokerProperties.addresses(connections.brokers()));
  }
}
