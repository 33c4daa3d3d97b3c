package io.escapement.dispatcher.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.errors.KafkaErrors;
import io.escapement.event.RecordJson;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** Topics of a test on the shared broker, and what a reader of committed records finds there. */
public final class UserTopics implements AutoCloseable {
  public static final Map<String, String> KAFKA =
      Map.of("bootstrap.servers", TestBroker.bootstrapServers());
  private static final AtomicInteger NEXT = new AtomicInteger();

  public final Admin admin;
  private final Map<String, String> kafka;
  private final String prefix = "user" + NEXT.incrementAndGet() + ".";
  private final TestLedger db;

  /** Allows the topics, and creates the commit log. */
  public UserTopics(TestLedger db, TopicNames own) {
    this(db, own, TestBroker.bootstrapServers());
  }

  /** The same on another broker. */
  UserTopics(TestLedger db, TopicNames own, String bootstrapServers) {
    this.kafka = Map.of("bootstrap.servers", bootstrapServers);
    this.admin = Admin.create(new HashMap<>(kafka));
    this.db = db;
    create(new NewTopic(own.published(), 1, (short) 1));
    db.execute(
        "select escapement.define_kafka_channel('kafka', '{%s*, %s*}');"
                .formatted(prefix, own.prefix())
            + "select escapement.define_kind('kafka', p_lease => '5 min', p_backoff_base => '50 ms',"
            + " p_backoff_cap => '200 ms')");
  }

  public String name(String suffix) {
    return prefix + suffix;
  }

  public String create(String suffix, int partitions, Map<String, String> settings) {
    return create(new NewTopic(name(suffix), partitions, (short) 1).configs(settings));
  }

  private String create(NewTopic topic) {
    KafkaErrors.await(admin.createTopics(List.of(topic)).all());
    await().until(() -> admin.listTopics().names().get().contains(topic.name()));
    return topic.name();
  }

  /** Admits a record whose value is its id, and which was due so many seconds ago. */
  public void submit(String topic, String key, String id, int secondsAgo) {
    submit(
        id,
        new RecordJson(
            topic, null, key == null ? null : key.getBytes(UTF_8), id.getBytes(UTF_8), List.of()),
        secondsAgo);
  }

  public void submit(String id, RecordJson record, int secondsAgo) {
    String call =
        ("select decision from escapement.submit('/t', '%s', 'acme', 'kafka', '\\x%s',"
                + " p_due => now() - interval '%d s')")
            .formatted(id, HexFormat.of().formatHex(record.write()), secondsAgo);
    assertThat(db.column(call)).containsExactly("accepted");
  }

  public List<String> values(String topic) {
    return read(topic).stream().map(record -> new String(record.value(), UTF_8)).toList();
  }

  /** Waits for open transactions to end. */
  public List<ConsumerRecord<byte[], byte[]>> read(String topic) {
    List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
    Map<String, Object> settings = new HashMap<>(kafka);
    settings.putAll(
        Map.of(
            "isolation.level",
            "read_committed",
            "auto.offset.reset",
            "earliest",
            "fetch.max.wait.ms",
            20,
            "max.poll.records",
            100_000));
    try (var consumer =
        new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      Map<TopicPartition, OffsetSpec> partitions = new HashMap<>();
      consumer
          .partitionsFor(topic)
          .forEach(
              one ->
                  partitions.put(new TopicPartition(topic, one.partition()), OffsetSpec.latest()));
      var ends = KafkaErrors.await(admin.listOffsets(partitions).all());
      consumer.assign(ends.keySet());
      await()
          .pollInSameThread()
          .until(
              () -> {
                consumer.poll(Duration.ofMillis(20)).forEach(records::add);
                return ends.keySet().stream()
                    .allMatch(one -> consumer.position(one) >= ends.get(one).offset());
              });
    }
    return records;
  }

  @Override
  public void close() {
    admin.close();
  }
}
