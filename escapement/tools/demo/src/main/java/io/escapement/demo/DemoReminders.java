package io.escapement.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.config.Config;
import io.escapement.event.RecordJson;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.operations.OperatorLedger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Delayed records for a topic of the demo. */
final class DemoReminders {
  static final String TOPIC = "demo.reminders";

  /** What {@link #exchange} must return. */
  static final List<String> EXPECTED = List.of("first", "second");

  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(100);

  private DemoReminders() {}

  /** Creates and allows the topic, unless the channel's name is in use. */
  static void define(Config config, OperatorLedger operator, String queue) {
    String name = RecordJson.DEFAULT_CHANNEL;
    if (operator.settings().publishes()
        || operator.channels().stream().anyMatch(one -> one.name().equals(name))
        || operator.kinds().stream().anyMatch(one -> one.name().equals(name))) {
      return;
    }
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).createPlain(TOPIC);
    }
    operator.run(
        "select escapement.define_kafka_channel(?, array[?], ?, 'demo')", name, TOPIC, queue);
  }

  /**
   * Sends four reminders, of which one is replaced and one cancelled, and returns those that come.
   */
  static List<String> exchange(Config config) {
    Map<String, Object> kafka = new HashMap<>(config.kafkaClient());
    String later = config.topics().later();
    // All in one batch, which closing sends.
    kafka.put(ProducerConfig.LINGER_MS_CONFIG, 10_000);
    try (KafkaProducer<String, String> producer =
        new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer())) {
      for (ProducerRecord<String, String> record :
          List.of(
              reminder(later, "a", "replaced", 700),
              reminder(later, "b", "cancelled", 700),
              reminder(later, "c", "second", 1_200),
              reminder(later, "a", "first", 800),
              cancellation(later, "b"))) {
        var _ = producer.send(record);
      }
    }
    kafka.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
    kafka.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    List<String> arrived = new ArrayList<>();
    try (KafkaConsumer<String, String> consumer =
        new KafkaConsumer<>(kafka, new StringDeserializer(), new StringDeserializer())) {
      consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
      for (long polls = TIMEOUT.dividedBy(POLL);
          polls > 0 && !arrived.contains(EXPECTED.getLast());
          polls--) {
        consumer.poll(POLL).forEach(record -> arrived.add(record.value()));
      }
    }
    return arrived;
  }

  private static ProducerRecord<String, String> reminder(
      String topic, String id, String text, int delayMillis) {
    return record(topic, id, text, "escapement-delay-ms", Integer.toString(delayMillis));
  }

  private static ProducerRecord<String, String> cancellation(String topic, String id) {
    return record(topic, id, "", "escapement-cancel", "true");
  }

  private static ProducerRecord<String, String> record(
      String topic, String id, String text, String header, String value) {
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, "anna", text);
    record
        .headers()
        .add("escapement-topic", TOPIC.getBytes(UTF_8))
        .add("escapement-id", id.getBytes(UTF_8))
        .add(header, value.getBytes(UTF_8));
    return record;
  }
}
