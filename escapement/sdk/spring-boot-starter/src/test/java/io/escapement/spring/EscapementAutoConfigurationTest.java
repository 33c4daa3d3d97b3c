package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.Call;
import io.escapement.api.Channel;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.SendResult;
import io.escapement.api.Task;
import io.escapement.client.ClientConfig;
import io.escapement.client.EscapementClient;
import io.escapement.client.Receipt;
import io.escapement.client.Request;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

class EscapementAutoConfigurationTest {

  private final ApplicationContextRunner application =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscapementAutoConfiguration.class));

  @Test
  void itUsesTheServersOfTheApplicationUnlessItHasItsOwn() {
    ApplicationContextRunner connected =
        application
            .withConfiguration(
                AutoConfigurations.of(
                    DataSourceAutoConfiguration.class, KafkaAutoConfiguration.class))
            .withPropertyValues(
                "spring.datasource.url=jdbc:postgresql://db/shop",
                "spring.datasource.username=shop",
                "spring.kafka.bootstrap-servers=one:1,two:2",
                "spring.kafka.security.protocol=SASL_SSL",
                "spring.kafka.properties.sasl.mechanism=PLAIN");
    connected.run(
        context -> {
          Config config = context.getBean(Config.class);
          assertThat(config.text(Key.LEDGER_URL)).isEqualTo("jdbc:postgresql://db/shop");
          assertThat(config.text(Key.LEDGER_USER)).isEqualTo("shop");
          assertThat(config.text(Key.KAFKA_BOOTSTRAP_SERVERS)).isEqualTo("one:1,two:2");
          assertThat(config.kafkaClient())
              .containsEntry("security.protocol", "SASL_SSL")
              .containsEntry("sasl.mechanism", "PLAIN");
        });
    application
        .withBean(JdbcConnectionDetails.class, OtherProduct::new)
        .run(
            context ->
                assertThat(context.getBean(Config.class).text(Key.LEDGER_URL))
                    .isEqualTo(Key.LEDGER_URL.defaultValue()));
    connected
        .withPropertyValues("escapement.ledger.url=jdbc:postgresql://ledger/escapement")
        .run(
            context -> {
              Config config = context.getBean(Config.class);
              assertThat(config.text(Key.LEDGER_URL))
                  .isEqualTo("jdbc:postgresql://ledger/escapement");
              // A login for another server is not sent there.
              assertThat(config.text(Key.LEDGER_USER)).isEqualTo(Key.LEDGER_USER.defaultValue());
            });
  }

  @Test
  void propertiesConfigureDispatcherAndClient() {
    application
        .withPropertyValues(
            "escapement.dispatcher.threads=3",
            // As environment variables name it.
            "escapement.ledger.connect.timeout=3s",
            // From Kubernetes, for a service named escapement-postgres.
            "escapement.postgres.service.host=10.0.0.1",
            "escapement.postgres.port.5432.tcp.addr=10.0.0.1",
            // As YAML has a list.
            "escapement.dispatcher.queues[0]=one",
            "escapement.dispatcher.queues[1]=two",
            "escapement.kafka.security.protocol=SSL",
            "escapement.topics.prefix=test",
            "escapement.client.tenant=acme")
        .run(
            context -> {
              Config config = context.getBean(Config.class);
              assertThat(config.number(Key.DISPATCHER_THREADS)).isEqualTo(3);
              assertThat(config.time(Key.LEDGER_CONNECT_TIMEOUT)).hasSeconds(3);
              assertThat(config.names(Key.DISPATCHER_QUEUES)).containsExactly("one", "two");
              ClientConfig client = context.getBean(ClientConfig.class);
              assertThat(client.tenant()).isEqualTo("acme");
              assertThat(client.prefix()).isEqualTo("test");
              assertThat(client.kafka()).containsEntry("security.protocol", "SSL");
            });
  }

  @Test
  void aWrongSettingEndsTheApplicationWithItsName() {
    application
        .withPropertyValues("escapement.dispatcher.thread=3")
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .hasRootCauseInstanceOf(ConfigException.class)
                    .rootCause()
                    .hasMessageContainingAll("dispatcher.thread", "dispatcher.threads"));
    application
        .withPropertyValues("escapement.channels.hotel.adress=http://hotel")
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .rootCause()
                    .hasMessageContainingAll("escapement.channels.hotel", "adress", "url"));
  }

  @Test
  void withoutServersTheApplicationRunsAndIsDownWhateverTheNextStartThrows() {
    AtomicReference<Runnable> fault = new AtomicReference<>(() -> {});
    application
        .withPropertyValues(
            "escapement.ledger.url=jdbc:postgresql://" + ClosedPort.ADDRESS + "/escapement",
            "escapement.kafka.bootstrap-servers=" + ClosedPort.ADDRESS,
            "escapement.kafka.timeout=1s")
        .withBean(EffectHandler.class, DoNothing::new)
        .withBean(Channel.class, () -> new FaultyChannel(fault))
        .run(
            context -> {
              assertThat(health(context)).contains("DOWN", ClosedPort.ADDRESS);
              fault.set(
                  () -> {
                    throw new ConfigException("a file is gone");
                  });
              await().until(() -> health(context).contains("DOWN {failure=a file is gone"));
            });
  }

  @Test
  void anErrorAtTheStartIsDownOnBothBoots() {
    Runnable oldLibrary =
        () -> {
          throw new NoSuchMethodError("getOrNoop");
        };
    application
        .withPropertyValues("escapement.kafka.bootstrap-servers=" + ClosedPort.ADDRESS)
        .withBean(Channel.class, () -> new FaultyChannel(new AtomicReference<>(oldLibrary)))
        .run(
            context -> {
              assertThat(health(context)).contains("DOWN", "NoSuchMethodError");
              assertThat(new DispatcherHealth.Boot3Health(context).health().toString())
                  .contains("DOWN", "NoSuchMethodError");
            });
  }

  private static String health(ApplicationContext context) {
    return String.valueOf(context.getBean(HealthIndicator.class).health());
  }

  @Test
  void theHealthIndicatorCanBeTurnedOff() {
    application
        .withPropertyValues("management.health.defaults.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(HealthIndicator.class));
  }

  @Test
  void theClientCanBeInjectedWithoutKafka() {
    application
        .withPropertyValues("escapement.kafka.bootstrap-servers=" + ClosedPort.ADDRESS)
        .withBean(
            ClientConfig.class,
            () -> ClientConfig.of(ClosedPort.ADDRESS).withDeadline(Duration.ofMillis(100)))
        .run(
            context ->
                assertThat(
                        context
                            .getBean(EscapementClient.class)
                            .submit(Request.of("work").id("1").data("{}")))
                    .succeedsWithin(Duration.ofSeconds(5))
                    .isInstanceOf(Receipt.Unsent.class));
  }

  /** As environment variables name its settings. */
  @Test
  void aChannelAloneIsRunAndKeepsTheApplicationAlive() {
    application
        .withPropertyValues(
            "escapement.kafka.bootstrap-servers=" + ClosedPort.ADDRESS,
            "escapement.kafka.timeout=1s",
            "escapement.channels.hotel.url=http://hotel/",
            "escapement.channels.hotel.refused[0]=429",
            "escapement.channels.hotel.refused[1]=503",
            "escapement.channels.hotel.key.header=Key")
        .run(
            context -> {
              assertThat(context).hasNotFailed();
              assertThat(keepsAlive()).isTrue();
            });
    await().until(() -> !keepsAlive());
  }

  private static boolean keepsAlive() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> !thread.isDaemon() && thread.getName().equals("escapement-keep-alive"));
  }

  @Test
  void theServersMissingDependencyIsNamed() {
    application
        .withPropertyValues("escapement.server.enabled=true")
        .run(
            context ->
                assertThat(context)
                    .getFailure()
                    .rootCause()
                    .hasMessageContaining("add the dependency io.escapement:escapement-server"));
  }

  @Test
  void withoutHandlersNothingIsStarted() {
    application.run(
        context -> {
          assertThat(context).hasNotFailed();
          assertThat(context.getBean(HealthIndicator.class).health())
              .satisfies(health -> assertThat(health.getStatus()).isEqualTo(Status.UP));
        });
  }

  private record OtherProduct() implements JdbcConnectionDetails {
    @Override
    public String getUsername() {
      return "sa";
    }

    @Override
    public String getPassword() {
      return "";
    }

    @Override
    public String getJdbcUrl() {
      return "jdbc:h2:mem:shop";
    }
  }

  private record DoNothing() implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) {
      return HandlerResult.done(null);
    }
  }

  /** Each start asks for its name. */
  private record FaultyChannel(AtomicReference<Runnable> fault) implements Channel {
    @Override
    public String name() {
      fault.get().run();
      return "faulty";
    }

    @Override
    public SendResult send(Call call) {
      return new SendResult.Accepted(null);
    }
  }
}
