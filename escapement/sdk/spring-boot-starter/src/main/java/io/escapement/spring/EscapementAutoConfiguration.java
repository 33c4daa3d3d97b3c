package io.escapement.spring;

import io.escapement.api.Channel;
import io.escapement.api.TaskHandler;
import io.escapement.boot.ApplicationServer;
import io.escapement.boot.ClientLogs;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.config.Config;
import io.escapement.kafka.KafkaMode;
import io.escapement.tasks.Publisher;
import io.escapement.tasks.Schedules;
import io.escapement.tasks.Tasks;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionManager;

/**
 * Runs the {@link OnTask} methods and the {@link TaskHandler} and {@link Channel} beans of an
 * application, and provides {@link Tasks}, {@link Schedules}, a {@link Publisher} and an {@link
 * EscapementClient} if they are injected. {@code docs/reference/spring.md} lists the properties.
 */
@AutoConfiguration
public class EscapementAutoConfiguration {

  private static final String ENABLED = "escapement.dispatcher.enabled";
  private static final String HEALTH_ENABLED =
      "${management.health.escapement.enabled:${management.health.defaults.enabled:true}}";
  private static final String BOOT4_HEALTH =
      "org.springframework.boot.health.contributor.HealthIndicator";

  @Bean
  @ConditionalOnMissingBean
  Config escapementConfig(ApplicationContext context) {
    ClientLogs.install();
    return Properties.config(context);
  }

  @Bean
  ApplicationTasks escapementApplicationTasks(ConfigurableApplicationContext context) {
    return new ApplicationTasks(context);
  }

  @Bean
  @Lazy
  @ConditionalOnMissingBean
  Tasks escapementTasks(ApplicationTasks application) {
    return application.newTasks();
  }

  @Bean
  @Lazy
  @ConditionalOnMissingBean
  Schedules escapementSchedules(ApplicationTasks application) {
    return application.newSchedules();
  }

  @Bean
  @Lazy
  @ConditionalOnMissingBean(Publisher.class)
  Publisher<?, ?> escapementPublisher(ApplicationTasks application) {
    return application.newPublisher();
  }

  /** An application that needs other settings of the client defines this bean. */
  @Bean
  @ConditionalOnMissingBean
  ClientConfig escapementClientConfig(
      Config config, @Value("${escapement.client.tenant:default}") String tenant) {
    return ClientConfig.of(config.kafkaClient())
        .withPrefix(config.topics().prefix())
        .withTenant(tenant);
  }

  @Bean
  @Lazy
  @ConditionalOnMissingBean
  EscapementClient escapementClient(ClientConfig config, Config settings) {
    KafkaMode.require(settings, "EscapementClient");
    return ClientLogs.quietly(() -> EscapementClient.connectInBackground(config));
  }

  @Bean
  @ConditionalOnBooleanProperty(ApplicationServer.ENABLED)
  ApplicationServer escapementServer(Config config, ApplicationTasks tasks) {
    return new ApplicationServer(config, tasks.wakeUps().ofProcess());
  }

  @Bean
  @ConditionalOnBooleanProperty(name = ENABLED, matchIfMissing = true)
  ApplicationListener<ContextClosedEvent> escapementEarlyStop(
      ApplicationContext context, ApplicationDispatcher dispatcher) {
    return closed -> {
      // A parent also gets the events of its children.
      if (closed.getApplicationContext().equals(context)) {
        dispatcher.beginStop();
      }
    };
  }

  @Bean
  ServerWatch escapementServerWatch(
      Config config,
      ApplicationTasks tasks,
      ObjectProvider<ApplicationDispatcher> dispatcher,
      ObjectProvider<ApplicationServer> server) {
    return new ServerWatch(config, tasks, dispatcher.getIfAvailable(), server.getIfAvailable());
  }

  @Bean
  @ConditionalOnBooleanProperty(name = ENABLED, matchIfMissing = true)
  ApplicationDispatcher escapementDispatcher(
      Config config,
      ApplicationTasks tasks,
      ObjectProvider<TaskHandler> handlers,
      ObjectProvider<Channel> channels) {
    return new ApplicationDispatcher(
        config,
        tasks,
        handlers.orderedStream().toList(),
        () -> tasks.channels().open(config, channels.orderedStream().toList()));
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(ConfigurableTransactionManager.class)
  @ConditionalOnBooleanProperty(name = ENABLED, matchIfMissing = true)
  static class TransactionWarnings {
    /** The listener is not a bean, because Boot gives such beans only to its own managers. */
    @Bean
    SmartInitializingSingleton escapementTransactionWarnings(
        ObjectProvider<TaskHandler> handlers, ObjectProvider<TransactionManager> managers) {
      return () -> OutsideTransactionWarning.install(handlers.stream().toList(), managers);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = BOOT4_HEALTH)
  @ConditionalOnExpression(HEALTH_ENABLED)
  static class WithBoot4Health {
    @Bean
    DispatcherHealth.Boot4Health escapementHealthIndicator(ApplicationContext context) {
      return new DispatcherHealth.Boot4Health(context);
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
  @ConditionalOnMissingClass(BOOT4_HEALTH)
  @ConditionalOnExpression(HEALTH_ENABLED)
  static class WithBoot3Health {
    @Bean
    DispatcherHealth.Boot3Health escapementHealthIndicator(ApplicationContext context) {
      return new DispatcherHealth.Boot3Health(context);
    }
  }
}
