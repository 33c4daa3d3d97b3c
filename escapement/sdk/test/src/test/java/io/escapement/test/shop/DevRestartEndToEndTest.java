package io.escapement.test.shop;

import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.OnlyWithChaos;
import io.escapement.tasks.Publisher;
import io.escapement.tasks.Tasks;
import io.escapement.test.shop.Shop.Tick;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;

@Tag("long")
class DevRestartEndToEndTest {

  private static final String BROKERS = "spring.kafka.bootstrap-servers";

  /** No script allows its topic, and no bean creates it. */
  static class Outbox {
    static final String TOPIC = "shop.paid";

    @Autowired Publisher<String, String> publisher;
    volatile String received;

    @KafkaListener(topics = TOPIC, groupId = "shop", properties = "auto.offset.reset=earliest")
    void receive(String value) {
      received = value;
    }
  }

  @Test
  void aNewContextKeepsTheServersWhichSurviveCtrlCAndEndWithTheJvm(@TempDir Path data) {
    List<ProcessHandle> children;
    try (JavaProcess application =
        JavaProcess.of(
                DevRestartEndToEndTest.class,
                "--spring.application.name=shop",
                "--escapement.dev.enabled=true",
                "--escapement.dev.directory=" + data)
            .start()) {
      application.awaitLine("scheduled"::equals);
      children = ProcessHandle.of(application.pid()).orElseThrow().children().toList();
      assertThat(children).hasSize(1);
      JavaProcess.signal("INT", children.getFirst().pid());
      application.send("restart");
      application.awaitLine("done"::equals);
      assertThat(application.output())
          .containsOnlyOnce("Starting PostgreSQL")
          .as("the ports of up stay free")
          .doesNotContain(":15432/", "127.0.0.1:19092");
      assertThat(application.awaitExit()).isZero();
    }
    await().until(() -> !children.getFirst().isAlive());
    assertThat(data.resolve("postgres/postmaster.pid")).doesNotExist();
  }

  @Test
  @OnlyWithChaos
  void theServersStartWithoutABrokerAndGetOneWhenThePropertyChanges(@TempDir Path data) {
    try (JavaProcess application =
        JavaProcess.of(
                AddsKafka.class,
                "--spring.application.name=shop",
                "--escapement.dev.enabled=true",
                "--escapement.dev.directory=" + data)
            .start()) {
      application.awaitLine("ran"::equals);
      assertThat(data.resolve("kafka")).doesNotExist();
      application.send("restart");
      application.awaitLine("published"::equals);
      assertThat(application.awaitExit()).isZero();
    }
    await().until(() -> Files.notExists(data.resolve("postgres/postmaster.pid")));
  }

  public static final class AddsKafka {
    private AddsKafka() {}

    public static void main(String[] arguments) throws Exception {
      System.setProperty("escapement.kafka.enabled", "false");
      try (ConfigurableApplicationContext first = SpringApplication.run(Shop.class, arguments)) {
        first.getBean(Tasks.class).schedule(new Tick(0));
        await().atMost(JavaProcess.LIMIT).until(() -> first.getBean(Shop.class).ticks.size() == 1);
      }
      System.out.println("ran");
      System.in.read();
      System.setProperty("escapement.kafka.enabled", "true");
      try (ConfigurableApplicationContext second =
          SpringApplication.run(new Class<?>[] {Shop.class, Outbox.class}, arguments)) {
        Outbox outbox = second.getBean(Outbox.class);
        outbox.publisher.publish(new ProducerRecord<>(Outbox.TOPIC, "paid"));
        await().atMost(JavaProcess.LIMIT).until(() -> "paid".equals(outbox.received));
      }
      System.out.println("published");
    }
  }

  /** Restarts as Spring's developer tools do: libraries stay loaded. */
  public static void main(String[] arguments) throws Exception {
    try (ConfigurableApplicationContext first =
        SpringApplication.run(new Class<?>[] {Shop.class, Outbox.class}, arguments)) {
      Outbox outbox = first.getBean(Outbox.class);
      outbox.publisher.publish(new ProducerRecord<>(Outbox.TOPIC, "paid"));
      await().atMost(JavaProcess.LIMIT).until(() -> "paid".equals(outbox.received));
      first.getBean(Tasks.class).schedule(new Tick(0), id(1).in(Duration.ofMinutes(30)));
      assertThat(first.getEnvironment().getProperty(BROKERS))
          .isEqualTo(first.getEnvironment().getProperty("escapement.kafka.bootstrap-servers"));
    }
    System.setProperty(BROKERS, "its own");
    System.out.println("scheduled");
    System.in.read();
    try (ConfigurableApplicationContext second = SpringApplication.run(Shop.class, arguments)) {
      assertThat(second.getEnvironment().getProperty(BROKERS)).isEqualTo("its own");
      second.getBean(Tasks.class).reschedule(Tick.class, 1, Duration.ZERO);
      await().atMost(JavaProcess.LIMIT).until(() -> second.getBean(Shop.class).ticks.size() == 1);
    }
    System.out.println("done");
  }
}
