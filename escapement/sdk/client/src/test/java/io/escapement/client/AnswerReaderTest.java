package io.escapement.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** {@code ClientLimitsEndToEndTest} has batches that a real consumer can't decode. */
class AnswerReaderTest {

  private static final TopicPartition REQUESTS = new TopicPartition("test.requests", 0);
  private static final TopicPartition RECEIPTS = new TopicPartition("test.receipts", 0);
  private static final long OFFSET = 7;

  private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
  private final MockConsumer<byte[], byte[]> consumer = new MockConsumer<>("latest");

  @AfterEach
  void stop() {
    executor.shutdownNow();
  }

  @Test
  void afterAnErrorOpenRequestsLearnItAndLaterOnesGetTheirReceipts() {
    try (AnswerReader reader = connect()) {
      Pending open = sent(Request.of("work"));
      Pending accepted = sent(Request.of("work"));
      reader.expect("/me|1", accepted);
      publish("/me|1", "accepted");
      consumer.schedulePollTask(
          () -> {
            throw new OutOfMemoryError("Java heap space");
          });
      awaitPolls();

      open.expire(reader.trouble(open), null);
      assertThat(open.answer.join().receipt())
          .isEqualTo(
              new Receipt.Unanswered(
                  "receipts can't be read: java.lang.OutOfMemoryError: Java heap space"));
      accepted.expire(reader.trouble(accepted), null);
      assertThat(accepted.answer.join().state()).isEqualTo(Outcome.State.OPEN);
      assertThat(accepted.answer.join().detail()).contains("outcomes", "OutOfMemoryError");

      Pending later = sent(Request.of("work"));
      reader.expect("/me|2", later);
      publish("/me|2", "invalid");
      assertThat(later.answer.join().receipt()).isInstanceOf(Receipt.Invalid.class);
      assertThat(reader.trouble(later)).isNull();
    }
  }

  @Test
  void anErrorWhileConnectingIsThrownByCreate() {
    MockConsumer<byte[], byte[]> broken =
        new MockConsumer<>("latest") {
          @Override
          public synchronized List<PartitionInfo> partitionsFor(String topic) {
            throw new NoClassDefFoundError("some/LoginModule");
          }
        };
    try (AnswerReader reader = start(broken)) {
      assertThatThrownBy(reader::requireConnected)
          .isInstanceOf(KafkaException.class)
          .hasMessageContaining("some/LoginModule");
    }
  }

  @Test
  void aWrappedEventGetsAReceiptThatHasTheKeyOfTheInnerOne() {
    byte[] wrapped = "{\"payload\":{\"source\":\"/me\",\"id\":\"1\"}}".getBytes(UTF_8);
    try (AnswerReader reader = connect()) {
      Pending pending = sent(Request.ofEvent(wrapped));
      assertThat(pending.request().hidesIdentity()).isTrue();
      reader.expectAnyKey(pending);
      publish("/me|1", "invalid");
      awaitPolls();

      reader.expectAt(AnswerReader.position(REQUESTS.topic(), 0, OFFSET), pending);
      assertThat(pending.answer).isDone();
    }
  }

  private AnswerReader connect() {
    consumer.updatePartitions(
        RECEIPTS.topic(), List.of(new PartitionInfo(RECEIPTS.topic(), 0, null, null, null)));
    consumer.updateEndOffsets(Map.of(RECEIPTS, 0L));
    AnswerReader reader = start(consumer);
    reader.requireConnected();
    return reader;
  }

  private AnswerReader start(MockConsumer<byte[], byte[]> source) {
    return new AnswerReader(source, "mock", "test", new Pace(executor, pending -> {}));
  }

  private static Pending sent(Request request) {
    Pending pending =
        new Pending(request, "north", REQUESTS.topic(), true, Duration.ofHours(1), (p, r) -> {});
    pending.sending();
    pending.sent(new RecordMetadata(REQUESTS, OFFSET, 0, 0, 0, 0));
    return pending;
  }

  private void publish(String key, String decision) {
    byte[] receipt =
        """
        {"decision":"%s","topic":"%s","partition":0,"offset":%d,\
        "tasks":[{"task":1,"state":"SCHEDULED"}]}"""
            .formatted(decision, REQUESTS.topic(), OFFSET)
            .getBytes(UTF_8);
    consumer.schedulePollTask(
        () ->
            consumer.addRecord(
                new ConsumerRecord<>(
                    RECEIPTS.topic(),
                    0,
                    consumer.position(RECEIPTS),
                    key.getBytes(UTF_8),
                    receipt)));
  }

  /** Returns when the reader has handled all that was scheduled. */
  private void awaitPolls() {
    CompletableFuture<Void> polled = new CompletableFuture<>();
    consumer.schedulePollTask(() -> polled.complete(null));
    polled.join();
  }
}
