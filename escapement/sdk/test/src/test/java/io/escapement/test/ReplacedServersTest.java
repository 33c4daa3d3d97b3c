package io.escapement.test;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.jdbc.JdbcConnectionDetails;
import org.springframework.boot.autoconfigure.kafka.KafkaAutoConfiguration;
import org.springframework.boot.autoconfigure.kafka.KafkaConnectionDetails;
import org.springframework.boot.autoconfigure.kafka.KafkaProperties;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.kafka.config.KafkaStreamsConfiguration;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.core.ProducerFactory;
import org.springframework.kafka.core.RoutingKafkaTemplate;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.KafkaMessageListenerContainer;
import org.springframework.kafka.requestreply.ReplyingKafkaTemplate;

/** No client is created, so the addresses are only texts. */
class ReplacedServersTest {

  static final String REAL = "real.invalid:1";
  static final String KIT = "kit.invalid:2";
  private static final String OWN = "own.invalid:3";
  static final String BROKERS = "bootstrap.servers";
  private static final String PROTOCOL = "security.protocol";
  static final Map<String, Object> IN_CODE =
      Map.of(BROKERS, REAL, PROTOCOL, "SASL_SSL", "sasl.jaas.config", "secret");
  private static final Map<String, Object> SECURE =
      Map.of("spring.kafka." + PROTOCOL, "SSL", "spring.kafka.bootstrap-servers", REAL);

  static class BeansInCode {
    @Bean
    KafkaAdmin admin() {
      return new KafkaAdmin(IN_CODE);
    }

    @Bean
    ConsumerFactory<?, ?> consumers() {
      DefaultKafkaConsumerFactory<?, ?> factory = new DefaultKafkaConsumerFactory<>(IN_CODE);
      factory.setBootstrapServersSupplier(() -> REAL);
      return factory;
    }

    @Bean
    KafkaTemplate<?, ?> template() {
      return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(IN_CODE));
    }

    @Bean
    KafkaStreamsConfiguration streams() {
      return new KafkaStreamsConfiguration(IN_CODE);
    }
  }

  static class Details {
    @Bean
    KafkaConnectionDetails kafka() {
      return () -> List.of(REAL);
    }

    @Bean
    JdbcConnectionDetails database() {
      return answering(JdbcConnectionDetails.class, "jdbc:production");
    }
  }

  @TestConfiguration
  static class DetailsOfTheTest {
    @Bean
    KafkaConnectionDetails container() {
      return () -> List.of(OWN);
    }
  }

  @TestConfiguration
  static class AdminOfTheTest {
    @Bean
    KafkaAdmin own() {
      return new KafkaAdmin(Map.of(BROKERS, OWN));
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "spring.kafka.bootstrap-servers[0]",
        "spring.kafka.bootstrapServers",
        "spring.kafka.consumer.bootstrap-servers",
        "spring.kafka.producer.bootstrap-servers[0]",
        "spring.kafka.streams.bootstrap-servers",
        "spring.kafka.properties[bootstrap.servers]",
        "spring.kafka.admin.properties.bootstrap.servers",
        "SPRING_KAFKA_BOOTSTRAP_SERVERS",
        "SPRING_KAFKA_CONSUMER_BOOTSTRAP_SERVERS",
        "SPRING_KAFKA_PRODUCER_BOOTSTRAPSERVERS"
      })
  void springBootsPropertiesLeadToTheKitsBroker(String name) {
    Map<String, Object> real = Map.of(name, REAL);
    PropertySource<?> source =
        name.startsWith("SPRING")
            ? new SystemEnvironmentPropertySource("real-systemEnvironment", real)
            : new MapPropertySource("real", real);
    // The negative control.
    plain(source).run(context -> assertThat(bound(context)).contains(REAL));
    replaced(plain(source), true).run(context -> assertThat(bound(context)).containsOnly(KIT));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "spring.cloud.stream.kafka.binder.brokers",
        "spring.cloud.stream.binders.a.environment.spring.cloud.stream.kafka.binder.brokers",
        "shop.bootstrapServers"
      })
  void soDoThoseOfOthers(String name) {
    application(Map.of(name, REAL))
        .run(context -> assertThat(context.getEnvironment().getProperty(name)).isEqualTo(KIT));
  }

  @Test
  void beansThatAreMadeInCodeGetTheBrokerWithoutTheRealLogin() {
    application(Map.of())
        .withUserConfiguration(BeansInCode.class)
        .run(
            context -> {
              assertThat(clients(context)).containsOnly(Map.of(BROKERS, KIT));
              assertThat(context.getBean(KafkaStreamsConfiguration.class).asProperties())
                  .isEqualTo(Map.of(BROKERS, KIT));
            });
  }

  @Test
  void soDoTheFactoriesInsideRoutingAndReplyingTemplates() {
    ProducerFactory<Object, Object> routed = new DefaultKafkaProducerFactory<>(IN_CODE);
    ConsumerFactory<Object, Object> replies = new DefaultKafkaConsumerFactory<>(IN_CODE);
    ReplyingKafkaTemplate<?, ?, ?> replying =
        new ReplyingKafkaTemplate<>(
            new DefaultKafkaProducerFactory<>(IN_CODE),
            new KafkaMessageListenerContainer<>(replies, new ContainerProperties("replies")));
    replying.setAutoStartup(false);
    application(Map.of())
        .withBean(
            RoutingKafkaTemplate.class,
            () -> new RoutingKafkaTemplate(Map.of(Pattern.compile(".*"), routed)))
        .withBean(ReplyingKafkaTemplate.class, () -> replying)
        .run(
            context -> {
              assertThat(context).hasNotFailed();
              assertThat(
                      List.of(
                          routed.getConfigurationProperties(),
                          replies.getConfigurationProperties()))
                  .containsOnly(Map.of(BROKERS, KIT));
            });
  }

  @Test
  void theApplicationsConnectionDetailsGiveWay() {
    application(Map.of())
        .withPropertyValues("spring.datasource.url=jdbc:kit")
        .withUserConfiguration(Details.class)
        .run(
            context -> {
              assertThat(context.getBean(JdbcConnectionDetails.class).getJdbcUrl())
                  .isEqualTo("jdbc:kit");
              assertThat(context.getBean(KafkaConnectionDetails.class).getBootstrapServers())
                  .containsExactly(KIT);
              assertThat(brokers(context)).containsOnly(KIT);
            });
  }

  @Test
  void aBrokerThatTheTestNamesStaysWithItsSecurity() {
    Map<String, Object> real = new HashMap<>(SECURE);
    real.put("spring.kafka.consumer.bootstrap-servers", REAL);
    application(real)
        .withPropertyValues("spring.kafka.bootstrap-servers=" + OWN)
        .run(
            context -> {
              assertThat(brokers(context)).containsOnly(OWN);
              assertThat(clients(context)).allMatch(one -> "SSL".equals(one.get(PROTOCOL)));
            });
  }

  /** As a DynamicPropertyRegistrar does. */
  @Test
  void soDoesOneThatItNamesLateOrInAPropertyOfTheApplication() {
    Map<String, Object> dynamic = new HashMap<>();
    application(SECURE)
        .withInitializer(
            context -> {
              context
                  .getEnvironment()
                  .getPropertySources()
                  .addFirst(new MapPropertySource("Dynamic Test Properties", dynamic));
              context.addBeanFactoryPostProcessor(
                  beans ->
                      dynamic.putAll(
                          Map.of("spring.kafka.bootstrap-servers", OWN, "shop.cluster", REAL)));
            })
        .withBean(KafkaAdmin.class, () -> new KafkaAdmin(IN_CODE))
        .run(context -> assertThat(brokers(context)).containsExactly(REAL, OWN, OWN));
  }

  @Test
  void soDoThoseOfEmbeddedKafkaAndOfATestConfiguration() {
    application(SECURE)
        .withBean("embeddedKafka", Object.class, Object::new)
        .withSystemProperties("spring.embedded.kafka.brokers=" + OWN)
        .run(context -> assertThat(brokers(context)).containsOnly(OWN));
    application(SECURE)
        .withUserConfiguration(Details.class, DetailsOfTheTest.class)
        .run(context -> assertThat(brokers(context)).containsOnly(OWN));
    application(SECURE)
        .withUserConfiguration(AdminOfTheTest.class)
        .run(context -> assertThat(brokers(context)).containsExactly(OWN, KIT, KIT));
  }

  @Test
  void theSecuritySettingsStayOnlyIfAGivenBrokerNeedsThem() {
    String registry = "spring.kafka.properties.schema.registry.ssl.key.password";
    application(Map.of("spring.kafka." + PROTOCOL, "SSL", registry, "secret"))
        .run(
            context -> {
              assertThat(context.getBean(KafkaProperties.class).getSecurity().getProtocol())
                  .isEqualTo("PLAINTEXT");
              assertThat(context.getEnvironment().getProperty(registry)).isEqualTo("secret");
            });
    replaced(plain(new MapPropertySource("real", SECURE)), false)
        .run(
            context -> {
              assertThat(brokers(context)).containsOnly(KIT);
              assertThat(clients(context)).allMatch(one -> "SSL".equals(one.get(PROTOCOL)));
            });
  }

  static ApplicationContextRunner application(Map<String, Object> properties) {
    return replaced(plain(new MapPropertySource("real", properties)), true);
  }

  private static ApplicationContextRunner plain(PropertySource<?> real) {
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(KafkaAutoConfiguration.class))
        .withInitializer(context -> context.getEnvironment().getPropertySources().addLast(real));
  }

  private static ApplicationContextRunner replaced(
      ApplicationContextRunner runner, boolean plaintext) {
    return runner.withInitializer(
        context ->
            context.addBeanFactoryPostProcessor(
                beans ->
                    ServersCustomizer.replaceConnections(
                        beans, new BrokerProperties(context.getEnvironment(), KIT, plaintext))));
  }

  /** What code gets that makes its own clients from Spring Boot's properties. */
  private static List<String> bound(ApplicationContext context) {
    KafkaProperties kafka = context.getBean(KafkaProperties.class);
    return brokers(
        List.of(
            kafka.buildAdminProperties(null),
            kafka.buildConsumerProperties(null),
            kafka.buildProducerProperties(null),
            kafka.buildStreamsProperties(null)));
  }

  private static List<Map<?, ?>> clients(ApplicationContext context) {
    return Stream.<Map<?, ?>>of(
            context.getBean(KafkaAdmin.class).getConfigurationProperties(),
            context.getBean(ConsumerFactory.class).getConfigurationProperties(),
            context.getBean(KafkaTemplate.class).getProducerFactory().getConfigurationProperties())
        .toList();
  }

  private static List<String> brokers(ApplicationContext context) {
    return brokers(clients(context));
  }

  private static List<String> brokers(List<Map<?, ?>> clients) {
    return clients.stream()
        .flatMap(one -> BrokerProperties.addresses(one.get(BROKERS)).stream())
        .toList();
  }

  /** Its getters all give one answer, and it ignores all other calls. */
  static <T> T answering(Class<T> type, Object answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> method.getName().startsWith("get") ? answer : null));
  }
}
