package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.config.Config;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.DocumentedAcls;
import io.escapement.ledger.TestCertificates;
import io.escapement.ledger.TestLedger;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker is killed while a Kafka channel writes to two topics, one of which depends on it. */
@Tag("production")
class DeadPartitionKafkaTest {
  private static final AtomicInteger NEXT = new AtomicInteger();
  private static final int RECORDS = 600;
  private static final int KEYS = 50;

  private static ThreeBrokers brokers;

  @RegisterExtension final TestLedger db = TestLedger.reused();
  private final String prefix = "dead" + NEXT.incrementAndGet();
  private final String healthy = "healthy." + prefix;
  private final String fragile = "fragile." + prefix;

  @BeforeAll
  static void createBrokers(@TempDir Path data) {
    brokers = new ThreeBrokers(data, data, TestCertificates.create(data));
  }

  @AfterAll
  static void stopBrokers() {
    brokers.close();
  }

  /** With one replica, the partition loses its leader. With two, too few stay in sync. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void theOtherTopicGoesOnAndAllRecordsArriveInOrder(int replicas) throws Exception {
    brokers.start();
    brokers.createTopic(healthy, List.of(3, 1, 2));
    brokers.createTopic(fragile, ThreeBrokers.IDS.subList(3 - replicas, 3));
    try (Part dispatcher = new Assembly(install()).startDispatcher(List.of(), List.of())) {
      submit(0);
      await().until(() -> done() >= RECORDS);
      submit(1);
      await().until(() -> done() > 2 * RECORDS + 100);
      brokers.kill(3);
      long killed = System.nanoTime();
      submit(2);
      // An earlier record may be in doubt until the broker is back. The last round has other keys.
      assertComplete(read(healthy, 2 * RECORDS), 2 * RECORDS);
      System.out.printf(
          "%d replicas: the other topic has caught up after %d s%n",
          replicas, Duration.ofNanos(System.nanoTime() - killed).toSeconds());
      await().until(() -> dispatcher.report().troubles().toString().contains(fragile));

      brokers.start();
      await().until(() -> done() == 6 * RECORDS);
    }
    assertComplete(read(healthy, 0), 0);
    // Kafka 4.3.1 drops the abort marker of a partition without a leader (KAFKA-20734). The next
    // commit then applies to the aborted records too.
    List<Integer> arrived = read(fragile, 0);
    assertComplete(replicas == 1 ? arrived.stream().distinct().toList() : arrived, 0);
    assertThat(db.operator().audit()).isEmpty();
  }

  /** Returns the settings of a dispatcher with the documented ACLs. */
  private Config install() throws Exception {
    List<AclBinding> acls = new ArrayList<>();
    for (String who : List.of("migrate", "dispatch", "dispatch with a Kafka channel")) {
      acls.addAll(DocumentedAcls.of(who, "User:dispatch", prefix));
    }
    for (String topic : List.of(healthy, fragile)) {
      acls.add(Installation.allow("dispatch", AclOperation.WRITE, topic));
      acls.add(Installation.allow("dispatch", AclOperation.DESCRIBE_CONFIGS, topic));
      acls.add(Installation.allow("consumer", AclOperation.READ, topic));
    }
    brokers.admit(List.of("dispatch", "consumer"), acls);
    Map<String, String> settings = new HashMap<>();
    brokers.client("dispatch").forEach((name, value) -> settings.put("kafka." + name, "" + value));
    settings.put("kafka.bootstrap-servers", settings.remove("kafka.bootstrap.servers"));
    settings.put("topics.prefix", prefix);
    settings.put("topics.partitions", "1");
    settings.put("ledger.url", db.config().url());
    settings.put("ledger.user", db.config().user());
    settings.put("dispatcher.sweep", "500ms");
    Config config = Config.of(settings);
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).create(List.of("default"), List.of(), 1_024);
    }
    db.execute(
        "select escapement.define_kafka_channel('kafka', '{healthy.*, fragile.*}');"
            + "select escapement.define_kind('kafka', p_backoff_cap => '2 s')");
    return config;
  }

  /** Adds the next records of both topics. They fall due at 200 a second, after all others. */
  private void submit(int round) {
    db.execute(
        """
        select escapement.publish('/t', topic || n, topic, n::text, (%d + n %% %d)::text, start + i * interval '5 ms')
        from (select greatest(now() + '1 s', max(record_due)) as start from escapement.task) s,
          generate_series(%d, %d) with ordinality g(n, i), unnest('{%s, %s}'::text[]) topic
        order by n"""
            .formatted(
                key(round * RECORDS),
                KEYS,
                round * RECORDS,
                (round + 1) * RECORDS - 1,
                healthy,
                fragile));
    await()
        .until(
            () -> {
              db.ingest().decideEnqueued(null, false, 2 * RECORDS);
              return db.number("select count(*) from escapement.undecided") == 0;
            });
  }

  private long done() {
    return db.number("select count(*) from escapement.task where state = 'DONE'");
  }

  private static int key(int number) {
    return (number < 2 * RECORDS ? 0 : KEYS) + number % KEYS;
  }

  /** Waits for the records from a number on. */
  private static List<Integer> read(String topic, int first) {
    Map<String, Object> settings = new HashMap<>(brokers.client("consumer"));
    settings.put("isolation.level", "read_committed");
    settings.put("auto.offset.reset", "earliest");
    List<Integer> arrived = new ArrayList<>();
    TopicPartition partition = new TopicPartition(topic, 0);
    ByteArrayDeserializer bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      consumer.assign(List.of(partition));
      await(topic)
          .pollInSameThread()
          // In a pause, the consumer's backoffs for the dead leader and for metadata both expire.
          // It then asks that leader for metadata each time, and never learns of the new one.
          .pollInterval(Duration.ofMillis(1))
          .untilAsserted(
              () -> {
                for (var record : consumer.poll(Duration.ofMillis(200))) {
                  arrived.add(Integer.valueOf(new String(record.value(), UTF_8)));
                }
                arrived.removeIf(n -> n < first);
                assertThat(arrived.stream().distinct().count())
                    .isGreaterThanOrEqualTo(3 * RECORDS - first);
                assertThat(consumer.currentLag(partition)).hasValue(0);
              });
    }
    return arrived;
  }

  private static void assertComplete(List<Integer> arrived, int first) {
    assertThat(arrived.stream().collect(groupingBy(n -> key(n))))
        .isEqualTo(IntStream.range(first, 3 * RECORDS).boxed().collect(groupingBy(n -> key(n))));
  }
}
