package io.escapement.test;

import io.escapement.dev.ApplicationLogin;
import io.escapement.tasks.TimeShift;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Clock;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.ClassUtils;

/** Points a test's context at the servers. Tests with equal values share a context. */
record ServersCustomizer(List<String> scripts, List<String> stubChannels)
    implements ContextCustomizer {

  static final String SOURCE = "escapementTest";
  static final String SERVERS = "escapementTestServers";

  static final boolean HAS_KAFKA =
      ClassUtils.isPresent(
          "org.springframework.kafka.core.KafkaAdmin", ServersCustomizer.class.getClassLoader());

  /** Tests should not wait long for expiry, the end of a pause, or a handler that hangs. */
  private static final Map<String, Object> DEFAULTS =
      Map.of("escapement.dispatcher.sweep", "250ms", "escapement.dispatcher.drain-limit", "1s");

  @Override
  public void customizeContext(
      ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
    List<String> sql = scripts.stream().map(Servers::script).toList();
    ConfigurableEnvironment environment = context.getEnvironment();
    Servers servers = Servers.of(ApplicationLogin.wantsKafka(environment).orElse(true));
    servers.makeCurrent();
    context.getBeanFactory().registerSingleton(SERVERS, servers);
    // Roles belong to the whole server, where the application's real login may exist.
    String prefix =
        servers.choice().source() == ServerChoice.Source.GIVEN
            ? servers.up().topicsPrefix() + "_"
            : "";
    ApplicationLogin login = new ApplicationLogin(environment, prefix);
    Map<String, Object> properties =
        new HashMap<>(
            login.setUp(servers.up(), servers.choice().user(), servers.choice().password()));
    sql.forEach(servers::executeOnce);
    servers.execute(ApplicationLogin.ALLOW_TOPICS);
    for (String channel : stubChannels) {
      properties.put(
          "escapement.channels." + channel + ".url",
          TestEscapement.INSTANCE.provider().messages().toString());
    }
    environment.getPropertySources().addFirst(new MapPropertySource(SOURCE, properties));
    environment
        .getPropertySources()
        .addLast(new MapPropertySource("escapementTestDefaults", DEFAULTS));
    context.getBeanFactory().registerSingleton("testEscapement", TestEscapement.INSTANCE);
    context.getBeanFactory().registerSingleton("escapementTimeShift", (TimeShift) TestClock::ahead);
    context.addBeanFactoryPostProcessor(ServersCustomizer::replaceClocks);
    // In a post-processor, because the files of @PropertySource are loaded only then.
    context.addBeanFactoryPostProcessor(
        beans -> {
          properties.putAll(login.properties(servers.up()));
          environment
              .getPropertySources()
              .replace(SOURCE, new MapPropertySource(SOURCE, properties));
          replaceConnections(
              beans,
              new BrokerProperties(environment, broker(servers), servers.choice().isPlaintext()));
        });
  }

  /** Without a broker, the application's clients must still not reach its real ones. */
  private static String broker(Servers servers) {
    if (servers.up().hasKafka()) {
      return servers.up().bootstrapServers();
    }
    try (ServerSocket unused = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      return "127.0.0.1:" + unused.getLocalPort();
    } catch (IOException e) {
      throw new UncheckedIOException("no port is free", e);
    }
  }

  /** Overrides the brokers in the properties, and the servers in the application's beans. */
  static void replaceConnections(ConfigurableListableBeanFactory beans, BrokerProperties brokers) {
    // The bean of @EmbeddedKafka.
    brokers.override(beans.containsBean("embeddedKafka"));
    ConnectionBeans connections = new ConnectionBeans(beans, brokers.environment());
    connections.override();
    if (HAS_KAFKA) {
      KafkaRedirect redirect = new KafkaRedirect(brokers, connections);
      beans.addBeanPostProcessor(redirect);
      beans.registerSingleton("escapementTestListeners", new ListenerContainers(beans, redirect));
    }
  }

  /**
   * Replaces the application's clocks, and keeps their bean names and zones. A bean whose type is a
   * subclass of Clock can't be replaced, so it only stops being primary.
   */
  private static void replaceClocks(ConfigurableListableBeanFactory beans) {
    Set<String> replaced = new HashSet<>();
    for (String name : beans.getBeanNamesForType(Clock.class, true, false)) {
      if (Clock.class.equals(beans.getType(name, false))) {
        replaced.add(name);
      } else if (beans.containsBeanDefinition(name)) {
        beans.getBeanDefinition(name).setPrimary(false);
      }
    }
    if (replaced.isEmpty()) {
      RootBeanDefinition clock =
          new RootBeanDefinition(Clock.class, () -> new TestClock(ZoneId.systemDefault()));
      clock.setPrimary(true);
      ((BeanDefinitionRegistry) beans).registerBeanDefinition("escapementTestClock", clock);
    }
    beans.addBeanPostProcessor(
        new BeanPostProcessor() {
          @Override
          public Object postProcessAfterInitialization(Object bean, String name) {
            return bean instanceof Clock own && replaced.contains(name)
                ? new TestClock(own.getZone())
                : bean;
          }
        });
  }
}
