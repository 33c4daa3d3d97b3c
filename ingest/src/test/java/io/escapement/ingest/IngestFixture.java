package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.JavaProcess;
import io.escapement.ingest.partition.TopicLookup;
import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.PartitionKey;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A ledger and topics of a test's own, on a PostgreSQL server and a Kafka broker that all tests of
 * one JVM share.
 */
final class IngestFixture implements AutoCloseable {

  private static final AtomicInteger NEXT = new AtomicInteger();

  private final TestLedger database = TestLedger.reused();
  private final TopicNames topics = new TopicNames("test" + NEXT.incrementAndGet());
  private final Admin admin;
  private final KafkaProducer<byte[], byte[]> producer;
  private final List<Runnable> closing = new ArrayList<>();
  private Duration lockTimeout = database.config().lockTimeout();

  /**
   * Settings of a producer for a new topic. It sends one request at a time: a partition that is not
   * ready for its first batch would take the second one, and refuse the first for ever.
   */
  static Map<String, Object> producing(String bootstrap) {
    return Map.of("bootstrap.servers", bootstrap, "max.in.flight.requests.per.connection", 1);
  }

  /** With the shared requests topic. */
  IngestFixture(int partitions) {
    admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
    producer =
        new KafkaProducer<>(
            producing(bootstrap()), new ByteArraySerializer(), new ByteArraySerializer());
    createTopic(topic(), partitions);
  }

  static String bootstrap() {
    return TestBroker.bootstrapServers();
  }

  /** Client properties that let a test see things happen soon. */
  static Map<String, Object> kafka(String bootstrap) {
    Map<String, Object> properties = new HashMap<>();
    properties.put("bootstrap.servers", bootstrap);
    properties.put("metadata.max.age.ms", 500);
    properties.put("session.timeout.ms", 6_000);
    properties.put("heartbeat.interval.ms", 200);
    return properties;
  }

  Map<String, Object> kafka() {
    return kafka(bootstrap());
  }

  /** The group goes on without a member that does not poll for this long. */
  Map<String, Object> soonThrownOut() {
    Map<String, Object> kafka = kafka();
    kafka.put("max.poll.interval.ms", 1_000);
    return kafka;
  }

  /** Gives up on a connection soon. */
  static LedgerConfig impatient(LedgerConfig config, Duration lockTimeout) {
    return withTimeouts(config, Duration.ofSeconds(1), lockTimeout);
  }

  private static LedgerConfig withTimeouts(
      LedgerConfig config, Duration connectTimeout, Duration lockTimeout) {
    return new LedgerConfig(
        config.url(),
        config.user(),
        config.password(),
        2,
        connectTimeout,
        config.statementTimeout(),
        lockTimeout);
  }

  /** Lets those that are started from now on give up on a lock soon. */
  void shortenLockTimeout() {
    lockTimeout = Duration.ofSeconds(1);
  }

  TopicNames topics() {
    return topics;
  }

  String topic() {
    return topics.requests();
  }

  String group() {
    return config().group();
  }

  TestLedger database() {
    return database;
  }

  Admin admin() {
    return admin;
  }

  static IngestConfig config(TopicNames topics) {
    return IngestConfig.of(topics).withBatchRecords(100);
  }

  IngestConfig config() {
    return config(topics);
  }

  /** Waits on the shared topic when a budget is full. */
  IngestConfig holding() {
    return config().withHoldTopics(Set.of(topic()));
  }

  /** An ingest that runs until the test ends. */
  IngestAssembly ingest() {
    return ingest(config());
  }

  IngestAssembly ingest(IngestConfig config) {
    return start(false, kafka(), config, ConsumerHooks.NONE);
  }

  IngestAssembly ingest(Map<String, Object> kafka, ConsumerHooks hooks) {
    return start(false, kafka, config(), hooks);
  }

  IngestAssembly start(
      boolean commands, Map<String, Object> kafka, IngestConfig config, ConsumerHooks hooks) {
    IngestAssembly ingest = assemble(commands, kafka, config, hooks, System::nanoTime);
    ingest.start();
    return ingest;
  }

  /** A loop that runs only when the test calls it. */
  IngestLoop loop(IngestConfig config, ConsumerHooks hooks, TestClock clock) {
    return assemble(false, kafka(), config, hooks, clock).loop();
  }

  IngestAssembly assemble(
      boolean commands,
      Map<String, Object> kafka,
      IngestConfig config,
      ConsumerHooks hooks,
      LongSupplier nanoClock) {
    LedgerConfig address =
        withTimeouts(database.config(), database.config().connectTimeout(), lockTimeout);
    Ledger ledger =
        commands
            ? new OperatorLedger(address, database.meters())
            : new IngestLedger(address, database.meters());
    closing.addFirst(ledger::close);
    IngestAssembly ingest =
        new IngestAssembly(ledger, kafka, topics, config, hooks.wrapper(), nanoClock);
    closing.addFirst(ingest::close);
    return ingest;
  }

  /** An ingest process that runs until the test ends, paused if it is to be. */
  JavaProcess child(IngestChild.Kind kind, IngestChild.Pause pause) {
    JavaProcess child =
        IngestChild.start(kind, pause, bootstrap(), database.config(), topics.prefix());
    closing.addFirst(child::close);
    return child;
  }

  /** Kills a process with SIGKILL, and has its group forget it. */
  void kill(JavaProcess child, String group) {
    child.kill();
    removeMembers(group);
  }

  /** Does at once what the broker does to silent members after a session timeout. */
  void removeMembers(String group) {
    get(
        () ->
            admin
                .removeMembersFromConsumerGroup(group, new RemoveMembersFromConsumerGroupOptions())
                .all()
                .get());
  }

  void createTopic(String name, int partitions) {
    get(() -> admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1))).all().get());
    // The broker answers before its own metadata has the topic.
    await().until(() -> get(() -> admin.listTopics().names().get()).contains(name));
  }

  void createAgain(String topic, int partitions) {
    get(() -> admin.deleteTopics(List.of(topic)).all().get());
    await().until(() -> !get(() -> admin.listTopics().names().get()).contains(topic));
    createTopic(topic, partitions);
  }

  /** Lets retention delete the records of a partition before an offset. */
  void deleteRecords(String topic, int partition, long before) {
    get(
        () ->
            admin
                .deleteRecords(
                    Map.of(
                        new TopicPartition(topic, partition), RecordsToDelete.beforeOffset(before)))
                .all()
                .get());
  }

  UUID topicId(String topic) {
    TopicPartition partition = new TopicPartition(topic, 0);
    PartitionKey key =
        new TopicLookup(admin, Duration.ofSeconds(10)).keys(Set.of(partition)).get(partition);
    return Objects.requireNonNull(key, topic).topicId();
  }

  /** Makes the ledger believe that a partition was decided up to an offset. */
  void setPosition(String topic, int partition, long position) {
    database.execute(
        "insert into escapement.ingest_position (topic_id, partition, topic, position) values ('%s', %d, '%s', %d)"
            .formatted(topicId(topic), partition, topic, position));
  }

  /** Sends records and waits until Kafka has them. */
  void produce(int partition, RecordBuilder... records) {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (RecordBuilder record : records) {
      sent.add(producer.send(record.toProduce(partition)));
    }
    sent.forEach(one -> get(one::get));
  }

  /** Sends a record that may be larger than the broker's limit before compression. */
  void produceCompressed(int partition, RecordBuilder record) {
    Map<String, Object> settings = new HashMap<>(producing(bootstrap()));
    settings.putAll(Map.of("compression.type", "gzip", "max.request.size", 16 << 20));
    try (var large =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      get(large.send(record.toProduce(partition))::get);
    }
  }

  /** A sound request for this fixture's shared topic. */
  RecordBuilder request(String id) {
    return RecordBuilder.binary().topic(topic()).with("ce_id", id);
  }

  /** Sound requests with ids from {@code first} on. */
  RecordBuilder[] requests(int first, int count) {
    RecordBuilder[] records = new RecordBuilder[count];
    for (int i = 0; i < count; i++) {
      records[i] = request("r-" + (first + i));
    }
    return records;
  }

  /** All receipts, in the order of their transactions. */
  List<OutboxEvent.Receipt> receipts() {
    return database.events().stream()
        .filter(OutboxEvent.Receipt.class::isInstance)
        .map(OutboxEvent.Receipt.class::cast)
        .toList();
  }

  /** How often each record was decided, by {@code topic-partition@offset}. */
  Map<String, Long> decisionsByRecord() {
    return receipts().stream()
        .collect(
            Collectors.groupingBy(
                r -> r.topic() + "-" + r.partition() + "@" + r.offset(),
                TreeMap::new,
                Collectors.counting()));
  }

  /** Waits until so many decisions were made, and checks that each record has one. */
  void awaitEachDecidedOnce(int records) {
    await().until(() -> receipts().size() >= records);
    assertThat(decisionsByRecord())
        .hasSize(records)
        .allSatisfy((record, times) -> assertThat(times).isOne());
  }

  /** The decisions on requests with ids, by id. */
  Map<String, Decision> decisionsById() {
    Map<String, Decision> decisions = new HashMap<>();
    for (OutboxEvent.Receipt receipt : receipts()) {
      String id = receipt.id();
      if (id != null) {
        decisions.merge(id, receipt.decision(), (one, other) -> other);
      }
    }
    return decisions;
  }

  long intents() {
    return database.number("select count(*) from escapement.intent");
  }

  /** How many statements wait for a lock in this test's database. */
  long waitingForALock() {
    return database.blockedSessions();
  }

  /** What Kafka believes that a group has consumed of a partition; -1: nothing. */
  long committed(String group, String topic, int partition) {
    OffsetAndMetadata offset =
        get(() -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get())
            .get(new TopicPartition(topic, partition));
    return offset == null ? -1 : offset.offset();
  }

  @Override
  public void close() {
    closing.forEach(Runnable::run);
    producer.close(Duration.ofSeconds(5));
    admin.close();
    database.drop();
  }

  /** Something that asks Kafka. */
  interface Question<T> {
    T ask() throws ExecutionException, InterruptedException;
  }

  static <T> T get(Question<T> question) {
    try {
      return question.ask();
    } catch (ExecutionException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
