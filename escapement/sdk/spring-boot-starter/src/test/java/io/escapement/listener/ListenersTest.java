package io.escapement.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.api.HandlerResult;
import io.escapement.api.Snooze;
import io.escapement.api.Task;
import io.escapement.config.ConfigException;
import io.escapement.dispatcher.BundledJson;
import io.escapement.spring.ListenerRetries;
import io.escapement.tasks.JdbcTasks;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;
import org.springframework.kafka.support.serializer.DeserializationException;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.kafka.transaction.KafkaTransactionManager;

/** No container is started. */
class ListenersTest {

  private static final ListenerName SHOP = new ListenerName(null, "shop");
  private static final TopicPartition PARTITION = new TopicPartition("orders", 0);
  private static final ConsumerRecord<byte[], byte[]> RECORD =
      new ConsumerRecord<>("orders", 0, 7, new byte[1], new byte[1]);
  private static final FailedRecord FAILED = FailedRecord.of(SHOP, RECORD);

  private final CommonErrorHandler handler = ListenerRetries.errorHandler();
  private final GenericApplicationContext context = new GenericApplicationContext();
  private final Listeners listeners = new Listeners(context);
  private int generatedIds;

  @BeforeEach
  void refresh() {
    context.refresh();
  }

  @Test
  void aStoredRecordFindsItsListenerWhateverIdSpringGenerates() throws Exception {
    add("audit", "orders");
    add("shop", "returns");
    MessageListenerContainer expected = add("shop", "orders");
    FailedRecord stored =
        BundledJson.read(
            """
        {"listener": {"id": null, "group": "shop"}, "topic": "orders", "partition": 0, "offset": 7,
         "timestamp": 1, "timestampType": "CREATE_TIME", "key": "base64:AA==", "value": "text:17",
         "headers": [{"name": "empty", "value": null}]}"""
                .getBytes(StandardCharsets.UTF_8),
            FailedRecord.class);

    Listener found = listeners.require(stored.listener(), stored.topic(), stored.partition());

    assertThat(found.container()).isSameAs(expected);
    assertThat(listeners.deserializers(found).read(stored))
        .returns("\0", ConsumerRecord::key)
        .returns("17", ConsumerRecord::value);
    assertThatThrownBy(() -> listeners.require(stored.listener(), "invoices", 0))
        .hasMessageContaining("lacks the listener of the group 'shop' for the topic invoices");
  }

  @Test
  void twoListenersOfOneGroupAndTopicNeedIds() {
    add("shop", "orders");
    ConcurrentMessageListenerContainer<?, ?> second = add("shop", "orders");
    assertThatThrownBy(() -> listeners.requireSupported(handler))
        .hasMessageEndingWith("give each its own id");
    second.setBeanName("second");
    listeners.requireSupported(handler);
  }

  @Test
  void aListenerWithTheSameIdInAnotherGroupGetsNoRetry() {
    ConcurrentMessageListenerContainer<?, ?> container = add("cache-a", "orders");
    container.setBeanName("cache");
    ListenerName name = ListenerName.of(container);
    assertThat(listeners.require(name, "orders", 0).container()).isSameAs(container);
    container.getContainerProperties().setGroupId("cache-b");
    assertThatThrownBy(() -> listeners.require(name, "orders", 0))
        .hasMessageContaining("lacks the listener 'cache' of the group 'cache-a'");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"batches", "transaction", "asynchronous", "fixTxOffsets", "enable.auto.commit"})
  void anUnsupportedListenerNeedsAnotherErrorHandler(String feature) {
    ConcurrentMessageListenerContainer<?, ?> container = add("shop", "orders");
    ContainerProperties properties = container.getContainerProperties();
    switch (feature) {
      case "batches" -> properties.setMessageListener((BatchMessageListener<?, ?>) records -> {});
      case "transaction" ->
          properties.setKafkaAwareTransactionManager(
              new KafkaTransactionManager<>(
                  new DefaultKafkaProducerFactory<>(Map.of("transactional.id", "shop"))));
      case "asynchronous" -> properties.setAsyncAcks(true);
      case "fixTxOffsets" -> properties.setFixTxOffsets(true);
      default -> properties.getKafkaConsumerProperties().setProperty(feature, "true");
    }
    assertThatThrownBy(() -> listeners.requireSupported(handler))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("'shop'", feature, "another error handler");
    container.setCommonErrorHandler(new DefaultErrorHandler());
    listeners.requireSupported(handler);
  }

  @Test
  void aRecordListenerThatIsAddedLaterWithAutoCommitStopsWithoutACommit() {
    MessageListenerContainer container = add("shop", "orders");
    container.getContainerProperties().getKafkaConsumerProperties().put("enable.auto.commit", true);
    MockConsumer<String, String> consumer = consumerAt(8);
    assertThatThrownBy(
            () -> handler.handleOne(new IllegalStateException(), RECORD, consumer, container))
        .isInstanceOf(Error.class)
        .hasMessageContaining("enable.auto.commit");
    assertThat(consumer.assignment()).isEmpty();
  }

  @Test
  void theRecordsAfterAFailedCommitAreDeliveredAgain() {
    MockConsumer<String, String> consumer = consumerAt(8);
    assertThatThrownBy(
            () ->
                handler.handleRemaining(
                    new CommitFailedException(), List.of(RECORD), consumer, add("shop", "orders")))
        .hasCauseInstanceOf(CommitFailedException.class);
    assertThat(consumer.position(PARTITION)).isEqualTo(7);
  }

  @Test
  void aListenerWithFixedPartitionsOrAPatternGetsOnlyItsOwnRecords() {
    MessageListenerContainer fixed =
        add("shop", new ContainerProperties(new TopicPartitionOffset("orders", 0)));
    add("shop", new ContainerProperties(new TopicPartitionOffset("orders", 1)));
    MessageListenerContainer pattern =
        add("shop", new ContainerProperties(Pattern.compile("ret.*")));
    assertThat(listeners.require(SHOP, "orders", 0).container()).isSameAs(fixed);
    assertThat(listeners.require(SHOP, "returns", 0).container()).isSameAs(pattern);
  }

  @Test
  void anUnreadableKeyIsNotDeliveredAsNull() {
    Listener listener =
        new Listener(
            new ConcurrentMessageListenerContainer<>(
                new DefaultKafkaConsumerFactory<>(
                    Map.of(),
                    new ErrorHandlingDeserializer<>(new LongDeserializer()),
                    new StringDeserializer()),
                new ContainerProperties("orders")));
    assertThatThrownBy(() -> listeners.deserializers(listener).read(FAILED))
        .isInstanceOf(DeserializationException.class);
  }

  @Test
  void aRetryWaitsForAPausedListener() throws Exception {
    MessageListenerContainer container = seemingToRun();
    container.pause();
    assertThatThrownBy(this::retry).isInstanceOf(Snooze.class);
    container.resume();
    assertThat(retry()).isInstanceOf(HandlerResult.Done.class);
  }

  @Test
  void aRetryIsNotDoneByAListenerThatHasBecomeAsynchronous() throws Exception {
    seemingToRun().getContainerProperties().setAsyncAcks(true);
    assertThat(retry()).isInstanceOf(HandlerResult.Poisoned.class);
  }

  private MessageListenerContainer seemingToRun() {
    MessageListenerContainer container = add("shop", "orders");
    new DirectFieldAccessor(container).setPropertyValue("running", true);
    return container;
  }

  private HandlerResult retry() throws Exception {
    RetryKind kind = new RetryKind(1, Duration.ZERO, Duration.ZERO);
    Instant now = Instant.now();
    return new RetryHandler(
            JdbcTasks.builder("shop").codec(kind).build().kind(FailedRecord.class), listeners)
        .handle(
            new Task(
                1,
                1,
                0,
                "shop",
                "kind",
                "/shop",
                "id",
                null,
                now,
                now,
                "key",
                null,
                kind.write(FAILED)));
  }

  private static MockConsumer<String, String> consumerAt(long offset) {
    MockConsumer<String, String> consumer = new MockConsumer<>("none");
    consumer.assign(List.of(PARTITION));
    consumer.seek(PARTITION, offset);
    return consumer;
  }

  private ConcurrentMessageListenerContainer<?, ?> add(String group, String topic) {
    return add(group, new ContainerProperties(topic));
  }

  private ConcurrentMessageListenerContainer<?, ?> add(
      String group, ContainerProperties properties) {
    properties.setGroupId(group);
    properties.setMessageListener((MessageListener<?, ?>) record -> {});
    ConcurrentMessageListenerContainer<String, String> container =
        new ConcurrentMessageListenerContainer<>(
            new DefaultKafkaConsumerFactory<>(
                Map.of(), new StringDeserializer(), new StringDeserializer()),
            properties);
    container.setBeanName(
        "org.springframework.kafka.KafkaListenerEndpointContainer#" + generatedIds++);
    container.setCommonErrorHandler(handler);
    context.getBeanFactory().registerSingleton(container.getListenerId(), container);
    return container;
  }
}
