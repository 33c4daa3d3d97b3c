package io.escapement.e2e.production;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.config.Config;
import io.escapement.doctor.AffectedPart;
import io.escapement.doctor.Doctor;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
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

  @AfterEach
  void removeHook() {
    SendHook.beforeSend = (id, record) -> record;
    SendHook.afterStore = id -> {};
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
    assertComplete(read(fragile, 0), 0);
    assertThat(db.operator().audit()).isEmpty();
  }

  @Test
  void aRecordWhoseAbortMarkerWasDroppedArrivesOnce() throws Exception {
    Config config = installWithOneReplica();
    publish(fragile, 1, 2);
    // Record 1 is stored. Record 2 is not, so the transaction fails.
    AtomicBoolean killed = new AtomicBoolean();
    SendHook.beforeSend =
        (id, record) -> {
          if ("2".equals(text(record.value())) && !killed.getAndSet(true)) {
            await().until(() -> SendHook.STORED.contains(fragile));
            brokers.kill(3);
          }
          return record;
        };
    try (Part dispatcher = new Assembly(config).startDispatcher(List.of(), List.of())) {
      await().until(() -> dispatcher.report().troubles().toString().contains(fragile));
      publish(healthy, 3);
      await().until(() -> done() == 1);

      brokers.start();
      await().until(() -> done() == 3);
      // Both producers commit there, which would reveal whatever still hangs.
      for (int n = 4; n < 8; n++) {
        publishAndAwait(fragile, n);
      }
      assertThat(values(fragile, "read_committed")).containsExactly("1", "2", "4", "5", "6", "7");
    }
    assertThat(values(fragile, "read_uncommitted")).startsWith("1").containsOnlyOnce("filler");
    assertThat(brokers.denials()).noneMatch(line -> line.contains(fragile));
  }

  @Test
  void negativeControlAProducerWithoutTheRepairDoublesThatRecord() throws Exception {
    installWithOneReplica();
    Map<String, Object> settings = new HashMap<>(brokers.client("dispatch"));
    settings.put("transactional.id", prefix + "-publisher-control");
    StringSerializer text = new StringSerializer();
    try (var producer = new KafkaProducer<>(settings, text, text)) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(fragile, "k", "1")).get();
      brokers.kill(3);
      producer.abortTransaction();
      awaitNoLeader();
      // It is stored only after the coordinator has ended the first transaction.
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(healthy, "k", "2")).get();
      producer.commitTransaction();

      brokers.start();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(fragile, "k", "1")).get();
      producer.commitTransaction();
    }
    assertThat(values(fragile, "read_committed")).containsExactly("1", "1");
  }

  @Test
  void aCommitWhoseMarkerWasDroppedSurvivesTheNextFailedTransaction() throws Exception {
    Config config = installWithOneReplica();
    publish(fragile, 1);
    CompletableFuture<String> committer = new CompletableFuture<>();
    // The commit log's leader may be killed too, so it must have stored its entry before.
    Set<String> written = Set.of(fragile, config.topics().published());
    SendHook.afterStore =
        id -> {
          if (SendHook.STORED.containsAll(written) && committer.complete(id)) {
            brokers.kill(3);
          }
        };
    try (Part dispatcher = new Assembly(config).startDispatcher(List.of(), List.of())) {
      await().until(() -> done() == 1);
      awaitNoLeader();
      // The dispatcher knows by now that the topic is down. So the hook makes the same producer
      // send a record there, as if it had not noticed yet.
      AtomicBoolean diverted = new AtomicBoolean();
      SendHook.beforeSend =
          (id, record) ->
              id.equals(committer.join())
                      && record.topic().equals(healthy)
                      && !diverted.getAndSet(true)
                  ? new ProducerRecord<>(fragile, 0, record.key(), record.value())
                  : record;
      for (int n = 100; !diverted.get(); n++) {
        publishAndAwait(healthy, n);
      }

      brokers.start();
      await()
          .until(
              () ->
                  dispatcher.report().troubles().stream()
                      .anyMatch(line -> line.contains("blocks " + fragile + "-0 at offset 0")));
      for (int n = 2; n < 6; n++) {
        publishAndAwait(fragile, n);
      }
      assertThat(values(fragile, "read_committed")).containsExactly("1", "2", "3", "4", "5");
      await().until(() -> !dispatcher.report().troubles().toString().contains(fragile));
    }
    assertThat(values(fragile, "read_uncommitted")).doesNotContain("filler");
  }

  @Test
  void theDoctorWarnsOfTheseBrokersWithoutADenial() throws Exception {
    Config config = installWithOneReplica();
    List<String> earlier = brokers.denials();
    assertThat(new Doctor(config).examine(Set.of(AffectedPart.DISPATCHER)).findings())
        .anyMatch(finding -> finding.line().startsWith("warning  Kafka: version 4.4 can drop"));
    assertThat(brokers.denials()).isEqualTo(earlier);
  }

  private Config installWithOneReplica() throws Exception {
    brokers.start();
    brokers.createTopic(healthy, List.of(1, 2, 3));
    brokers.createTopic(fragile, List.of(3));
    return install();
  }

  private static void awaitNoLeader() {
    await()
        .ignoreExceptions()
        .until(() -> brokers.partitions().stream().anyMatch(one -> one.leader() == null));
  }

  private void publishAndAwait(String topic, int number) {
    long before = done();
    publish(topic, number);
    await().until(() -> done() > before);
  }

  /** Adds records of one key that are due. */
  private void publish(String topic, int... numbers) {
    for (int n : numbers) {
      db.execute("select escapement.publish('/t', '%d', '%s', '%1$d', 'k')".formatted(n, topic));
    }
    decideEnqueued();
  }

  /** Reads up to the end of the log, and so waits for open transactions. */
  private static List<String> values(String topic, String isolation) {
    List<String> values = new ArrayList<>();
    TopicPartition partition = new TopicPartition(topic, 0);
    try (var all = consumer("read_uncommitted");
        var consumer = consumer(isolation)) {
      long end = all.endOffsets(List.of(partition)).get(partition);
      consumer.assign(List.of(partition));
      await(topic)
          .pollInSameThread()
          .until(
              () -> {
                consumer.poll(Duration.ofMillis(200)).forEach(one -> values.add(text(one.value())));
                return consumer.position(partition) >= end;
              });
    }
    return values;
  }

  private static String text(byte[] value) {
    return value == null ? "filler" : new String(value, UTF_8);
  }

  private static KafkaConsumer<byte[], byte[]> consumer(String isolation) {
    Map<String, Object> settings = new HashMap<>(brokers.client("consumer"));
    settings.put("isolation.level", isolation);
    settings.put("auto.offset.reset", "earliest");
    return new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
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
    settings.put("kafka.interceptor.classes", SendHook.class.getName());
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
    decideEnqueued();
  }

  private void decideEnqueued() {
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
    List<Integer> arrived = new ArrayList<>();
    TopicPartition partition = new TopicPartition(topic, 0);
    try (var consumer = consumer("read_committed")) {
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
