package io.escapement.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.Distribution.Result;
import io.escapement.e2e.clients.KcatClient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.processor.api.ContextualFixedKeyProcessor;
import org.apache.kafka.streams.processor.api.FixedKeyRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.support.MessageBuilder;

/** Users' producers, with their default settings, send through the topic "later". */
@Tag("long")
@Order(SharedPipeline.ORDER)
@ExtendWith(SharedPipeline.class)
class LaterTopicEndToEndTest {

  @TempDir private static Path scratch;
  private static Pipeline pipeline;
  private static KcatClient kcat;
  private static String later;

  @BeforeAll
  static void start() throws Exception {
    pipeline = SharedPipeline.get();
    kcat = new KcatClient(pipeline.bootstrapServers(), scratch);
    later = pipeline.topics().later();
  }

  @Test
  void theRecordsOfAKeyAllArriveInOrderWithTheirKeyAndTombstone() throws Exception {
    String topic = pipeline.createUserTopic("entity");
    List<String> values = IntStream.range(0, 30).mapToObj(n -> "9=" + n).toList();

    kcat.run(
        String.join("\n", values) + "\n9=\n",
        "-P -Z -K = -t %s -Hescapement-topic=%s -Hescapement-delay-ms=500.0"
            .formatted(later, topic));

    assertThat(read(topic, 31, "%k=%s,")).isEqualTo(String.join(",", values) + ",9=NULL,");
  }

  /**
   * Streams forwards the input's timestamp, key and headers, among them the id of a published
   * record.
   */
  @Test
  void aStreamsTopologySendsSeveralRecordsForAnOldEvent() throws Exception {
    String input = pipeline.createUserTopic("streams-in");
    String topic = pipeline.createUserTopic("streams-out");
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
      long tenMinutesAgo = System.currentTimeMillis() - 600_000;
      ProducerRecord<byte[], byte[]> event =
          new ProducerRecord<>(input, 0, tenMinutesAgo, bytes("9"), bytes("created paid shipped"));
      event.headers().add("escapement-id", bytes("/" + later + "/0-0-" + tenMinutesAgo));
      producer.send(event).get();
    }
    StreamsBuilder builder = new StreamsBuilder();
    builder.stream(input, Consumed.with(Serdes.String(), Serdes.String()))
        .flatMapValues(value -> List.of(value.split(" ")))
        .processValues(
            () ->
                new ContextualFixedKeyProcessor<String, String, String>() {
                  @Override
                  public void process(FixedKeyRecord<String, String> record) {
                    record
                        .headers()
                        .add("escapement-topic", bytes(topic))
                        .add("escapement-delay-ms", bytes("1500"));
                    context().forward(record);
                  }
                })
        .to(later, Produced.with(Serdes.String(), Serdes.String()));
    Properties settings = new Properties();
    settings.putAll(
        Map.of(
            "bootstrap.servers",
            pipeline.bootstrapServers(),
            "application.id",
            input,
            "state.dir",
            scratch.resolve("streams").toString()));

    try (KafkaStreams streams = new KafkaStreams(builder.build(), settings)) {
      streams.start();
      assertThat(read(topic, 3, "%k=%s,")).isEqualTo("9=created,9=paid,9=shipped,");
    }
    long appended =
        pipeline.number(
            "select min(escapement.to_micros(i.issued_at)) / 1000 from escapement.task t join escapement.intent i using (id) where record_topic = '%s'"
                .formatted(topic));
    assertThat(appended)
        .as("the broker's time")
        .isGreaterThan(System.currentTimeMillis() - 500_000);
    assertThat(Long.parseLong(read(topic, 1, "%T"))).isGreaterThanOrEqualTo(appended + 1_500);
  }

  @Test
  void aKafkaTemplateSchedulesReplacesAndCancelsWithTypedHeaders() throws Exception {
    String topic = pipeline.createUserTopic("template");
    var factory =
        new DefaultKafkaProducerFactory<>(
            Map.<String, Object>of("bootstrap.servers", pipeline.bootstrapServers()),
            new StringSerializer(),
            new StringSerializer());
    KafkaTemplate<String, String> template = new KafkaTemplate<>(factory);
    UUID cancelled = UUID.randomUUID();
    List<MessageBuilder<String>> messages =
        List.of(
            message("replaced", 17L).setHeader("escapement-delay-ms", 600_000),
            message("cancelled", cancelled)
                .setHeader("escapement-delay-ms", Duration.ofMinutes(10)),
            message("", cancelled.toString()).setHeader("escapement-cancel", true),
            message("first", 17).setHeader("escapement-due", Instant.now()),
            message("second", null).setHeader("escapement-delay-ms", Duration.ofMillis(300)));

    for (MessageBuilder<String> one : messages) {
      template
          .send(
              one.setHeader(KafkaHeaders.TOPIC, later)
                  .setHeader(KafkaHeaders.KEY, "k")
                  .setHeader("escapement-topic", topic)
                  .build())
          .get();
    }
    factory.destroy();

    assertThat(read(topic, 2, "%k=%s,")).isEqualTo("k=first,k=second,");
    assertThat(
            pipeline.number(
                "select count(*) from escapement.task where state = 'CANCELLED' and record_topic = '"
                    + topic
                    + "'"))
        .isEqualTo(2);
  }

  @Test
  void aCancellationBehindAnOpenTransactionOfAnotherPartitionWins() throws Exception {
    String topic = pipeline.createUserTopic("blocked");
    String count = "select count(*) from escapement.task where record_topic = '" + topic + "' and ";
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of());
        KafkaProducer<byte[], byte[]> slow = producer(Map.of("transactional.id", topic))) {
      slow.initTransactions();
      slow.beginTransaction();
      slow.send(record(1, topic, "aborted", "delay-ms=0")).get();
      for (String id : List.of("cancelled", "kept")) {
        producer.send(record(0, topic, id, "id=" + id, "delay-ms=60000")).get();
      }
      pipeline.awaitNumber(count + "state = 'SCHEDULED'", 2);
      producer.send(record(1, topic, "", "id=cancelled", "cancel=true")).get();
      producer.send(record(0, topic, "without id", "delay-ms=0")).get();
      pipeline.execute(
          "select escapement.run_now(id, 0) from escapement.task where record_topic = '%s' and key_hash is not null"
              .formatted(topic));

      assertThat(read(topic, 1, "%s")).isEqualTo("without id");
      pipeline.awaitNumber(
          "select count(*) from escapement.problems() where detail like '%partition 1 of "
              + later
              + "%'",
          1);
      assertThat(pipeline.number(count + "attempt > 0")).isOne();
      slow.abortTransaction();
    }

    assertThat(read(topic, 2, "%s,")).isEqualTo("without id,kept,");
    assertThat(pipeline.number(count + "state = 'CANCELLED'")).isOne();
  }

  @Test
  void whatABudgetRefusesIsADeadLetterThatArrivesWhenItIsSentAgain() throws Exception {
    String topic = pipeline.createUserTopic("budget");
    pipeline.execute("select escapement.set_tenant('later-tiny', 1, 10)");
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
      ProducerRecord<byte[], byte[]> original =
          record(0, topic, "v", "tenant=later-tiny", "delay-ms=0");
      original.headers().add("own", bytes("1"));
      producer.send(original).get();
      ConsumerRecord<byte[], byte[]> letter = deadLetter(topic);
      pipeline.execute("select escapement.set_tenant('later-tiny', 1, 1000)");

      for (int i = 0; i < 2; i++) {
        producer
            .send(new ProducerRecord<>(later, null, letter.key(), letter.value(), letter.headers()))
            .get();
      }
    }

    assertThat(read(topic, 1, "%k=%s;%h")).matches("k=v;own=1,escapement-id=[^,]+");
    await()
        .until(
            () ->
                pipeline.read(pipeline.topics().receipts()).stream()
                    .anyMatch(
                        receipt ->
                            receipt.path("tenant").asText().equals("later-tiny")
                                && receipt.path("decision").asText().equals("replay")));
  }

  @Test
  void aRecordAboveThePayloadLimitIsAWholeDeadLetter() throws Exception {
    String topic = pipeline.createUserTopic("large");
    try (KafkaProducer<byte[], byte[]> producer = producer(Map.of())) {
      producer.send(record(0, topic, "v".repeat(400_000), "delay-ms=0")).get();
    }

    ConsumerRecord<byte[], byte[]> letter = deadLetter(topic);
    assertThat(letter.value()).hasSize(400_000);
    assertThat(letter.headers().lastHeader("escapement_reason").value())
        .asString()
        .contains("the limit is 262144");
  }

  @Test
  void anOperatorFindsAndCancelsARecordByItsTopicAndKey() throws Exception {
    String topic = pipeline.createUserTopic("on-call");
    kcat.run(
        "cust-9=a\ncust-8=b\n",
        "-P -K = -t %s -Hescapement-topic=%s -Hescapement-delay-ms=1h".formatted(later, topic));
    String scheduled =
        "select count(*) from escapement.task where state = 'SCHEDULED' and record_topic = '"
            + topic
            + "'";
    pipeline.awaitNumber(scheduled, 2);

    assertThat(call("tasks", "--key", "cust-9").out())
        .contains(topic, "cust-9")
        .doesNotContain("cust-8");
    assertThat(call("cancel", "--key", "cust-9", "--yes", "--reason", "test").out())
        .contains("add --topic");
    assertThat(pipeline.number(scheduled)).isEqualTo(2);
    assertThat(
            call("cancel", "--topic", topic, "--key", "cust-9", "--yes", "--reason", "test").exit())
        .isZero();
    assertThat(call("tasks", "--topic", topic, "--json").out())
        .contains("\"targetKey\":\"cust-8\"")
        .doesNotContain("cust-9");
  }

  private static Result call(String... arguments) throws Exception {
    return pipeline.distribution().call(arguments);
  }

  private static ConsumerRecord<byte[], byte[]> deadLetter(String target) {
    return await()
        .until(
            () ->
                pipeline.records(pipeline.topics().deadLetters()).stream()
                    .filter(one -> one.headers().lastHeader("escapement-topic") != null)
                    .filter(
                        one ->
                            target.equals(
                                new String(
                                    one.headers().lastHeader("escapement-topic").value(), UTF_8)))
                    .toList(),
            found -> !found.isEmpty())
        .getFirst();
  }

  private static MessageBuilder<String> message(String value, Object id) {
    return MessageBuilder.withPayload(value).setHeader("escapement-id", id);
  }

  private static ProducerRecord<byte[], byte[]> record(
      int partition, String topic, String value, String... headers) {
    ProducerRecord<byte[], byte[]> record =
        new ProducerRecord<>(later, partition, bytes("k"), bytes(value));
    record.headers().add("escapement-topic", bytes(topic));
    for (String header : headers) {
      String[] parts = header.split("=", 2);
      record.headers().add("escapement-" + parts[0], bytes(parts[1]));
    }
    return record;
  }

  private static KafkaProducer<byte[], byte[]> producer(Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>(more);
    settings.put("bootstrap.servers", pipeline.bootstrapServers());
    return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  private static String read(String topic, int records, String format) throws Exception {
    return kcat.run("", "-C -q -Z -t %s -c %d -f %s".formatted(topic, records, format));
  }
}
