package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Delayed records on both topics, of which some are cancelled or replaced, and what arrives. */
final class RecordLoad implements AutoCloseable {

  static final String TARGET = "shop.reminders";
  private static final Duration DELAY = Duration.ofSeconds(2);
  private static final String IN_ORDER = "in order ";

  private final TopicNames topics;
  private final Random random;
  private final KafkaProducer<String, String> producer;
  private final KafkaConsumer<String, String> consumer;
  private final Set<String> required = ConcurrentHashMap.newKeySet();
  private final Set<String> forbidden = ConcurrentHashMap.newKeySet();
  private final List<String> arrived = new ArrayList<>();
  private int sent;

  RecordLoad(Map<String, Object> kafka, TopicNames topics, long seed) throws Exception {
    this.topics = topics;
    this.random = new Random(seed);
    try (Admin admin = Admin.create(kafka)) {
      admin.createTopics(List.of(new NewTopic(TARGET, 2, (short) 1))).all().get();
    }
    producer = new KafkaProducer<>(kafka, new StringSerializer(), new StringSerializer());
    Map<String, Object> reading = new HashMap<>(kafka);
    reading.putAll(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest"));
    consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    consumer.assign(IntStream.range(0, 2).mapToObj(n -> new TopicPartition(TARGET, n)).toList());
  }

  synchronized void send() {
    String id = String.valueOf(++sent);
    boolean later = random.nextBoolean();
    if (later && random.nextBoolean()) {
      required.add(IN_ORDER + id);
      send(topics.later(), "one key", IN_ORDER + id, null, "delay-ms", "500");
      return;
    }
    Instant due = Instant.now().plus(DELAY);
    String first = (later ? "later " : "delayed ") + id;
    send(later, id, first, due, null);
    Callback withdrawn =
        (stored, failure) -> {
          if (failure == null && Instant.now().isBefore(due)) {
            forbidden.add(first);
          }
        };
    switch (random.nextInt(3)) {
      case 0 -> required.add(first);
      case 1 -> send(later, id, null, due, withdrawn);
      default -> {
        required.add(first + " replaced");
        send(later, id, first + " replaced", due, withdrawn);
      }
    }
  }

  /** A null value cancels. */
  private void send(boolean later, String id, String value, Instant due, Callback stored) {
    if (later) {
      send(
          topics.later(),
          id,
          value,
          stored,
          "due",
          due.toString(),
          "id",
          id,
          "cancel",
          String.valueOf(value == null));
    } else {
      send(topics.delayed(), id, value, stored, "due", due.toString());
    }
  }

  private void send(String topic, String key, String value, Callback stored, String... headers) {
    ProducerRecord<String, String> record = new ProducerRecord<>(topic, key, value);
    record.headers().add("escapement-topic", TARGET.getBytes(UTF_8));
    for (int i = 0; i < headers.length; i += 2) {
      record.headers().add("escapement-" + headers[i], headers[i + 1].getBytes(UTF_8));
    }
    var _ = producer.send(record, stored);
  }

  /** Reads on, and returns what is wrong with the records so far. */
  List<String> violations() {
    producer.flush();
    consumer.poll(Duration.ofMillis(200)).forEach(record -> arrived.add(record.value()));
    return violations(arrived);
  }

  List<String> violations(List<String> values) {
    List<String> found = new ArrayList<>();
    required.stream()
        .filter(value -> !values.contains(value))
        .forEach(value -> found.add(value + ": missing"));
    forbidden.stream()
        .filter(values::contains)
        .forEach(value -> found.add(value + ": withdrawn in time"));
    values.stream()
        .filter(value -> Collections.frequency(values, value) > 1)
        .distinct()
        .forEach(value -> found.add(value + ": repeated"));
    List<Integer> numbers =
        values.stream()
            .filter(value -> value.startsWith(IN_ORDER))
            .map(value -> Integer.valueOf(value.substring(IN_ORDER.length())))
            .toList();
    if (!numbers.equals(numbers.stream().sorted().toList())) {
      found.add("out of order: " + numbers);
    }
    return found;
  }

  /** What has arrived, with one loss, one repeat and one withdrawn record. */
  List<String> forged() {
    List<String> values = new ArrayList<>(arrived);
    List<String> unordered =
        required.stream().filter(value -> !value.startsWith(IN_ORDER)).toList();
    values.remove(unordered.getFirst());
    values.add(unordered.getLast());
    values.add(forbidden.iterator().next());
    return values;
  }

  @Override
  public void close() {
    producer.close(Duration.ZERO);
    consumer.close();
  }
}
