package com.example.orders;

import static com.example.Servers.admin;
import static com.example.Servers.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers;
import com.example.orders.OrderService.Delivery;
import com.example.orders.OrderService.Order;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.ClassUtils;

/** Each topic has one partition, and a group of the same name. */
@Tag("long")
class ListenerRetriesKafkaTest {

  private static final String KIND = "orders.listener-retry";
  private static final String ORDER = "{\"number\": 17}";
  private static final int ALWAYS = Integer.MAX_VALUE;

  private static ConfigurableApplicationContext context;
  private static Admin kafka;

  private record Sent(String test, String topic, long offset) {
    List<Delivery> deliveries(String group) {
      return OrderService.deliveries.stream()
          .filter(one -> one.group().equals(group) && OrderService.test(one.record()).equals(test))
          .toList();
    }

    List<Delivery> awaitDeliveries(int count) {
      return await().until(() -> deliveries(topic), all -> all.size() >= count);
    }

    void failNext(int times) {
      OrderService.failures.put(test, times);
    }

    /** Selects from its tasks in one of the console's lists. */
    List<String> tasks(String list, String column) {
      return admin
          .sql(
              "select "
                  + column
                  + " from escapement.find_tasks(?, p_source => '/orders', p_id_prefix => ?) f join escapement.task t on t.id = any (f.tasks) order by t.id")
          .params(list, KIND + "/" + topic + "-0@" + offset + "/")
          .query(String.class)
          .list();
    }

    void awaitTasks(String... states) {
      await().untilAsserted(() -> assertThat(tasks("all", "t.state")).containsExactly(states));
    }

    String attempts() {
      return tasks("all", "(select array_agg(a) from escapement.attempt a where a.task_id = t.id)")
          .toString();
    }

    void retryInConsole() {
      assertThat(tasks("quarantined", "(escapement.retry(t.id, t.attempt)).result"))
          .containsExactly("REDRIVEN");
    }

    boolean isCommitted() throws Exception {
      OffsetAndMetadata committed =
          kafka
              .listConsumerGroupOffsets(topic)
              .partitionsToOffsetAndMetadata()
              .get()
              .get(new TopicPartition(topic, 0));
      return committed != null && committed.offset() > offset;
    }
  }

  @BeforeAll
  static void start() throws Exception {
    execute("perform escapement.setup_application('orders', 'orders')");
    execute("create table orders.shipment (test text); grant all on orders.shipment to orders");
    kafka =
        Admin.create(
            Map.of(
                "bootstrap.servers", Servers.properties().get("spring.kafka.bootstrap-servers")));
    kafka
        .createTopics(
            Stream.of("orders", "manual", "control", "batches", "future")
                .map(name -> new NewTopic(name, 1, (short) 1))
                .toList())
        .all()
        .get();
    context = run("--spring.kafka.consumer.enable-auto-commit=false");
  }

  private static ConfigurableApplicationContext run(String setting) {
    String serializers = "org.springframework.kafka.support.serializer.";
    String json =
        ClassUtils.isPresent(serializers + "JacksonJsonDeserializer", null)
            ? "JacksonJsonDeserializer"
            : "JsonDeserializer";
    return Servers.application(OrderService.class)
        .run(
            setting,
            "--spring.application.name=orders",
            "--spring.datasource.username=orders",
            "--spring.datasource.password=orders",
            "--spring.flyway.enabled=false",
            "--spring.data.jpa.repositories.enabled=false",
            "--spring.kafka.consumer.auto-offset-reset=earliest",
            "--spring.kafka.consumer.fetch-max-wait=100ms",
            "--spring.kafka.consumer.value-deserializer="
                + serializers
                + "ErrorHandlingDeserializer",
            "--spring.kafka.consumer.properties.spring.deserializer.value.delegate.class="
                + serializers
                + json,
            "--spring.kafka.consumer.properties.spring.json.trusted.packages=com.example.orders");
  }

  @AfterAll
  static void stop() {
    kafka.close();
    context.close();
  }

  @Test
  @Tag("both-boots")
  void thePartitionGoesOnAndTheRecordReturnsToItsListenerOnly() throws Exception {
    Sent failed = send("orders", "käthe", ORDER, 1);
    Sent next = send("orders", "käthe", ORDER, 0);
    failed.awaitTasks("DONE");
    await().until(next::isCommitted);

    List<Delivery> both = failed.deliveries("orders");
    assertThat(both).hasSize(2);
    assertThat(both.getLast().record().value()).isEqualTo(new Order(17));
    assertSameRecord(both);
    assertThat(Duration.ofNanos(both.getLast().nanos() - both.getFirst().nanos()))
        .isGreaterThanOrEqualTo(OrderService.BACKOFF);
    assertThat(admin.sql("select test from orders.shipment").query(String.class).list())
        .containsOnlyOnce(failed.test());
    Sent last = send("orders", null, ORDER, 0);
    await().until(() -> !last.deliveries("audit").isEmpty());
    assertThat(failed.deliveries("audit")).hasSize(1);
    assertThat(last.offset()).isEqualTo(failed.offset() + 2);
  }

  @Test
  @Tag("both-boots")
  void theRetriesOfAFutureThatIsDeclaredAsAnObjectEnd() {
    Sent failed = send("future", null, ORDER, ALWAYS);
    failed.awaitTasks("QUARANTINED");
    assertThat(failed.deliveries("future")).hasSize(3);
    assertThat(failed.attempts()).contains("the warehouse is closed");
  }

  @Test
  void aRecordWithoutTriesIsOvertakenAndCanBeRetriedInTheConsole() {
    Sent failed = send("orders", "key", ORDER, ALWAYS);
    await().until(send("orders", "key", ORDER, 0)::isCommitted);
    failed.awaitTasks("QUARANTINED");
    assertThat(failed.deliveries("orders")).hasSize(3);
    assertThat(failed.attempts()).contains("the warehouse is closed");

    failed.failNext(0);
    failed.retryInConsole();
    failed.awaitTasks("DONE");
    assertThat(failed.deliveries("orders")).hasSize(4);
  }

  @Test
  void theOffsetIsCommittedOnlyAfterTheLedgerHasTheRecord() throws Exception {
    Sent failed;
    Sent next;
    execute("revoke escapement_app from orders");
    try {
      failed = send("orders", null, ORDER, ALWAYS);
      next = send("orders", null, ORDER, 0);
      // The negative control: Spring's own handler commits a record that is stored nowhere.
      await().until(send("control", null, ORDER, ALWAYS)::isCommitted);
      assertHeld(failed);
      assertThat(next.deliveries("orders")).isEmpty();
    } finally {
      execute("grant escapement_app to orders");
    }
    await().until(next::isCommitted);
    failed.awaitTasks("QUARANTINED");
    assertThat(next.deliveries("orders")).hasSize(1);
  }

  @Test
  void aRecordOverThePayloadLimitIsKeptEvenIfKafkaDeletesIt() throws Exception {
    Sent large = send("manual", null, ORDER + " ".repeat(300_000), ALWAYS);
    assertHeld(large);
    kafka
        .deleteRecords(
            Map.of(
                new TopicPartition("manual", 0), RecordsToDelete.beforeOffset(large.offset() + 1)))
        .all()
        .get();
    large.awaitDeliveries(large.deliveries("manual").size() + 1);
    large.failNext(0);
    await().until(large::isCommitted);
    assertThat(OrderService.failures.get(large.test())).isEqualTo(-1);
  }

  @Test
  void aTombstoneReturnsToAListenerThatAcknowledges() {
    Sent failed = send("manual", null, null, 1);
    await().until(failed::isCommitted);
    failed.awaitTasks("DONE");
    assertSameRecord(failed.awaitDeliveries(2));
  }

  @Test
  void unreadableBytesANackAndACallOfTheConsumerEndInQuarantine() {
    Sent unreadable = send("manual", null, "{", 0);
    Map.of(
            "DeserializationException",
            unreadable,
            "called nack",
            send("manual", "nack", ORDER, 1),
            "a retry has no Consumer",
            send("manual", "Consumer", ORDER, 1))
        .forEach(
            (reason, failed) -> {
              failed.awaitTasks("QUARANTINED");
              assertThat(failed.attempts()).contains(reason);
            });
    assertThat(unreadable.deliveries("manual")).isEmpty();
  }

  @Test
  void aRedeliveryMakesANewTaskOnlyIfTheFirstHasEnded() throws Exception {
    Sent open = send("manual", null, ORDER, ALWAYS);
    Sent ended = send("manual", null, ORDER, 1);
    open.awaitTasks("QUARANTINED");
    ended.awaitTasks("DONE");

    manual().stop();
    ended.failNext(1);
    await()
        .ignoreExceptions()
        .untilAsserted(
            () ->
                kafka
                    .alterConsumerGroupOffsets(
                        "manual",
                        Map.of(
                            new TopicPartition("manual", 0), new OffsetAndMetadata(open.offset())))
                    .all()
                    .get());
    manual().start();

    ended.awaitTasks("DONE", "DONE");
    open.awaitTasks("QUARANTINED");
    assertThat(open.deliveries("manual")).hasSize(4);
  }

  @Test
  void aRetryWaitsForAStoppedListenerButNotForEver() {
    Sent failed = send("manual", null, ORDER, 3);
    failed.awaitTasks("QUARANTINED");
    manual().stop();
    try {
      failed.retryInConsole();
      await().until(() -> failed.attempts().contains("snoozed"));
      execute(
          "update escapement.task set due_at = now(), attempt = 360 where id = "
              + failed.tasks("all", "t.id").getFirst());
      failed.awaitTasks("QUARANTINED");
      assertThat(failed.attempts()).contains("is stopped or paused");
      assertThat(failed.deliveries("manual")).hasSize(3);
    } finally {
      manual().start();
    }
    failed.retryInConsole();
    failed.awaitTasks("DONE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"false", "true"})
  void aBatchListenerThatIsAddedLaterStopsWithoutACommit(String autoCommit) throws Exception {
    Sent failed = send("batches", null, ORDER, 0);
    ConcurrentKafkaListenerContainerFactory<?, ?> factory =
        context.getBean(ConcurrentKafkaListenerContainerFactory.class);
    MessageListenerContainer container = factory.createContainer("batches");
    container.getContainerProperties().setGroupId("batches");
    container
        .getContainerProperties()
        .getKafkaConsumerProperties()
        .put("enable.auto.commit", autoCommit);
    container.setupMessageListener(
        (BatchMessageListener<?, ?>)
            records -> {
              throw new IllegalStateException("the warehouse is closed");
            });
    container.start();
    await().until(() -> !container.isChildRunning());
    await()
        .until(
            () ->
                kafka
                    .describeConsumerGroups(List.of("batches"))
                    .all()
                    .get()
                    .get("batches")
                    .members()
                    .isEmpty());
    assertThat(failed.isCommitted()).isFalse();
  }

  @Test
  void anUnsupportedListenerFailsTheStart() {
    assertThatThrownBy(() -> run("--spring.kafka.consumer.enable-auto-commit=true"))
        .hasStackTraceContaining("which ListenerRetries does not support");
  }

  @Test
  void aRecordThatFailsInTwoListenersGetsATaskForEach() {
    Sent sent = send("control", null, ORDER, ALWAYS);
    assertThat(handOver("manual", seen(sent))).isTrue();
    assertThat(handOver("control", seen(sent))).isTrue();
    sent.awaitTasks("QUARANTINED", "QUARANTINED");
  }

  @Test
  void aRecordStaysInKafkaIfNoRetryCouldFindItsListener() {
    assertThat(handOver("unknown", seen(send("control", null, ORDER, 0)))).isFalse();
  }

  @Test
  void anotherRecordAtTheSameOffsetIsNotStoredInPlaceOfTheFailedOne() {
    long offset = send("control", null, ORDER, 0).offset();
    ConsumerRecord<?, ?> older =
        new ConsumerRecord<>(
            "control",
            0,
            offset,
            1,
            TimestampType.CREATE_TIME,
            -1,
            -1,
            null,
            null,
            new RecordHeaders(),
            Optional.empty());
    assertThat(handOver("manual", older)).isFalse();
  }

  private static ConsumerRecord<?, ?> seen(Sent sent) {
    return new ConsumerRecord<>(sent.topic(), 0, sent.offset(), null, null);
  }

  /** The container is not started, so the error handler does not wait after a failure. */
  private static boolean handOver(String listener, ConsumerRecord<?, ?> record) {
    ConcurrentKafkaListenerContainerFactory<?, ?> factory =
        context.getBean(ConcurrentKafkaListenerContainerFactory.class);
    ConcurrentMessageListenerContainer<?, ?> container = factory.createContainer(record.topic());
    container.setBeanName(listener);
    container.setupMessageListener((MessageListener<?, ?>) _ -> {});
    container.getContainerProperties().setGroupId(listener);
    CommonErrorHandler handler = context.getBean(CommonErrorHandler.class);
    try {
      return handler.handleOne(
          new IllegalStateException("the warehouse is closed"), record, null, container);
    } finally {
      handler.clearThreadState();
    }
  }

  private static void assertHeld(Sent failed) throws Exception {
    List<Delivery> all = failed.awaitDeliveries(2);
    assertThat(failed.isCommitted()).isFalse();
    assertThat(failed.tasks("all", "t.id")).isEmpty();
    assertThat(Duration.ofNanos(all.get(1).nanos() - all.get(0).nanos()))
        .isGreaterThan(Duration.ofMillis(900));
  }

  private static void assertSameRecord(List<Delivery> both) {
    ConsumerRecord<String, ?> first = both.getFirst().record();
    ConsumerRecord<String, ?> retried = both.getLast().record();
    assertThat(retried)
        .usingRecursiveComparison()
        .ignoringFields("leaderEpoch", "headers")
        .isEqualTo(first);
    assertThat(retried.headers()).containsExactlyElementsOf(first.headers());
  }

  @SuppressWarnings("unchecked")
  private static Sent send(String topic, String key, String value, int failures) {
    String test = UUID.randomUUID().toString();
    OrderService.failures.put(test, failures);
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, key, value);
    record
        .headers()
        .add("test", test.getBytes(UTF_8))
        .add("__TypeId__", Order.class.getName().getBytes(UTF_8))
        .add("repeated", new byte[] {0})
        .add("repeated", new byte[] {-1})
        .add("repeated", new byte[0])
        .add("repeated", null);
    KafkaTemplate<String, String> template = context.getBean(KafkaTemplate.class);
    return new Sent(test, topic, template.send(record).join().getRecordMetadata().offset());
  }

  private static MessageListenerContainer manual() {
    return context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("manual");
  }

  private static void execute(String statements) {
    admin.sql("do $$ begin " + statements + "; end $$").update();
  }
}
