package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.escapement.assembly.Assembly;
import io.escapement.assembly.Part;
import io.escapement.assembly.Parts;
import io.escapement.e2e.Distribution.Result;
import io.escapement.ledger.AwaitDefaults;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A ledger and topics of a test's own on real servers, and what a test needs to use and to check
 * them: what the parts did is read from Kafka and by SQL.
 */
final class Pipeline implements AutoCloseable {

  private static final ObjectMapper JSON = new ObjectMapper();

  private final TestServers servers;
  private final String name;
  private final Distribution distribution;
  private final KafkaProducer<String, String> producer;
  private final Map<String, TopicReader> readers = new ConcurrentHashMap<>();

  private Parts parts = new Parts();

  /** For queries that tests repeat: a new session would compile the ledger's functions again. */
  private @Nullable Connection queries;

  private Pipeline(TestServers servers, String name, Distribution distribution) {
    this.servers = servers;
    this.name = name;
    this.distribution = distribution;
    this.producer =
        new KafkaProducer<>(
            Map.of("bootstrap.servers", servers.bootstrapServers()),
            new StringSerializer(),
            new StringSerializer());
  }

  /**
   * Creates a database, a ledger in it and its topics. The parts are those of the slim
   * distribution: what they need must be in it.
   */
  static Pipeline create(TestServers servers, String suffix, Path scratch) throws Exception {
    ClassArchives.recordParts();
    return createWithoutProcesses(servers, suffix, scratch);
  }

  /** For a test whose parts all run in this JVM, which need not wait for a class archive. */
  static Pipeline createWithoutProcesses(TestServers servers, String suffix, Path scratch)
      throws Exception {
    if (!servers.isShared()) {
      return create(servers, suffix, servers.slim(scratch));
    }
    String name = servers.name() + "_" + suffix;
    LedgerTemplate.copyTo(servers, name);
    Pipeline pipeline = on(servers, name, LedgerTemplate.OWNER, servers.slim(scratch));
    new Assembly(pipeline.distribution.config()).createTopics(List.of());
    return pipeline;
  }

  /** With the migrations and the parts of some version. */
  static Pipeline create(TestServers servers, String suffix, Distribution version)
      throws Exception {
    String name = servers.name() + "_" + suffix;
    servers.createOwnedDatabase(name, name + "_owner");
    Pipeline pipeline = on(servers, name, name + "_owner", version);

    Result migrated = version.call("migrate");
    assertThat(migrated.exit()).as(migrated.err()).isZero();
    return pipeline;
  }

  private static Pipeline on(TestServers servers, String name, String owner, Distribution version) {
    Distribution distribution =
        version
            .with("ESCAPEMENT_LEDGER_URL", servers.jdbcUrl(name))
            .with("ESCAPEMENT_LEDGER_USER", owner)
            .with("ESCAPEMENT_TOPICS_PREFIX", name)
            .with("ESCAPEMENT_TOPICS_PARTITIONS", "3")
            .with("ESCAPEMENT_RELAY_SLOT", name)
            .with("ESCAPEMENT_DISPATCHER_SWEEP", "1s")
            .with("ESCAPEMENT_DISPATCHER_DRAIN_LIMIT", "5s");
    Path demoHandlers = distribution.home().resolve("examples/handlers/demo-handlers.jar");
    Path testHandlers = Path.of("target/test-classes").toAbsolutePath();
    distribution.with("ESCAPEMENT_CLASSPATH", demoHandlers + ":" + testHandlers);
    return new Pipeline(servers, name, distribution);
  }

  Distribution distribution() {
    return distribution;
  }

  String ledgerUrl() {
    return servers.jdbcUrl(name);
  }

  String bootstrapServers() {
    return servers.bootstrapServers();
  }

  LedgerConfig superuser() {
    return servers.ledger(name);
  }

  TopicNames topics() {
    return new TopicNames(name);
  }

  String createUserTopic(String suffix) throws Exception {
    String topic = name + ".user." + suffix;
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrapServers()))) {
      admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
      await().until(() -> admin.listTopics().names().get().contains(topic));
    }
    return topic;
  }

  void deleteTopics(List<String> topics) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", servers.bootstrapServers()))) {
      admin.deleteTopics(topics).all().get();
      await().until(() -> admin.listTopics().names().get().stream().noneMatch(topics::contains));
    }
  }

  PartProcess ingest() throws Exception {
    return PartProcess.start(distribution, "ingest runs", "ingest");
  }

  PartProcess relay() throws Exception {
    return PartProcess.start(distribution, "relay runs", "relay");
  }

  PartProcess dispatcher() throws Exception {
    return PartProcess.start(distribution, "dispatcher runs", "dispatch");
  }

  /**
   * Starts a part that the test needs, but neither kills nor watches. It ends with the pipeline.
   */
  void startInThisJvm(Function<Assembly, Part> part) {
    parts.add(part.apply(new Assembly(distribution.config())));
  }

  /** Ends the parts in this JVM. */
  void stopInThisJvm() {
    parts.close();
    parts = new Parts();
  }

  /** Does what an operator does. */
  void operate(Consumer<TestOperator> work) {
    try (TestOperator ledger = new TestOperator(servers.ledger(name).withPoolSize(2))) {
      work.accept(ledger);
    }
  }

  /** Sends structured events to the shared requests topic, keyed by what they are. */
  List<RecordMetadata> send(Collection<Event> events) throws Exception {
    List<java.util.concurrent.Future<RecordMetadata>> answers = new ArrayList<>();
    for (Event event : events) {
      WireFormat.check(
          TopicNames.standard().requests(),
          new RecordHeaders(),
          event.json().getBytes(StandardCharsets.UTF_8));
      answers.add(
          producer.send(new ProducerRecord<>(topics().requests(), event.id(), event.json())));
    }
    List<RecordMetadata> sent = new ArrayList<>();
    for (var answer : answers) {
      sent.add(answer.get(AwaitDefaults.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }
    return sent;
  }

  List<RecordMetadata> send(Event... events) throws Exception {
    return send(List.of(events));
  }

  /** Sends a command in structured mode. */
  RecordMetadata command(String id, String type, String arguments) throws Exception {
    String event =
        "{\"specversion\":\"1.0\",\"source\":\"/operators/e2e\",\"id\":\"%s\",\"type\":\"%s\",\"data\":%s}"
            .formatted(id, type, arguments);
    return producer
        .send(new ProducerRecord<>(topics().commands(), event))
        .get(AwaitDefaults.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  /**
   * Every record of a topic that readers of committed records see by now. Each must be as {@code
   * docs/wire} says.
   */
  List<JsonNode> read(String topic) throws Exception {
    List<JsonNode> read = new ArrayList<>();
    for (ConsumerRecord<byte[], byte[]> record : records(topic)) {
      read.add(JSON.readTree(new String(record.value(), StandardCharsets.UTF_8)));
    }
    return read;
  }

  /** A header of every record of a topic that has it. */
  List<String> headers(String topic, String name) throws Exception {
    return records(topic).stream()
        .map(record -> record.headers().lastHeader(name))
        .filter(Objects::nonNull)
        .map(header -> new String(header.value(), StandardCharsets.UTF_8))
        .toList();
  }

  /** As {@link #read}, for values that need not be JSON. */
  List<ConsumerRecord<byte[], byte[]>> records(String topic) throws IOException {
    String standard = TopicNames.DEFAULT_PREFIX + topic.substring(name.length());
    return readers
        .computeIfAbsent(topic, key -> new TopicReader(servers.bootstrapServers(), topic, standard))
        .records();
  }

  /** The decisions on some records, in their order; empty for one that has no receipt yet. */
  List<List<String>> decisions(List<RecordMetadata> sent) throws Exception {
    Map<String, List<String>> decisions = new HashMap<>();
    for (JsonNode receipt : read(topics().receipts())) {
      String location =
          location(
              receipt.get("topic").asText(),
              receipt.get("partition").asInt(),
              receipt.get("offset").asLong());
      decisions
          .computeIfAbsent(location, key -> new ArrayList<>())
          .add(receipt.get("decision").asText());
    }
    return sent.stream()
        .map(record -> location(record.topic(), record.partition(), record.offset()))
        .map(location -> decisions.getOrDefault(location, List.of()))
        .toList();
  }

  private static String location(String topic, int partition, long offset) {
    return topic + "-" + partition + "@" + offset;
  }

  /** Waits until each record has a receipt; returns the decisions. More than one is a failure. */
  List<String> awaitDecisions(List<RecordMetadata> sent) throws Exception {
    await("a receipt for each of " + sent.size() + " records")
        .until(() -> decisions(sent).stream().noneMatch(List::isEmpty));
    List<List<String>> decisions = decisions(sent);
    assertThat(decisions).allSatisfy(each -> assertThat(each).hasSize(1));
    return decisions.stream().map(each -> each.get(0)).toList();
  }

  /** The changes that were told of an event's tasks, in order. */
  List<String> changes(Event event) throws Exception {
    return read(topics().outcomes()).stream()
        .filter(outcome -> outcome.get("id").asText().equals(event.id()))
        .map(outcome -> outcome.get("change").asText())
        .toList();
  }

  /** Waits until a query answers with a number. */
  void awaitNumber(String sql, long expected) {
    await(sql).until(() -> number(sql), found -> found == expected);
  }

  long number(String sql) throws Exception {
    return Long.parseLong(text(sql));
  }

  /** The one value that a query answers with, read as the database's owner. */
  synchronized String text(String sql) throws Exception {
    if (queries == null || queries.isClosed()) {
      queries = servers.connect(name);
    }
    return TestServers.text(queries, sql);
  }

  /** Changes tables of the test's own. */
  void execute(String sql) throws Exception {
    servers.execute(name, sql);
  }

  /** Runs the audit as its users do; it must find nothing. */
  void assertAuditFindsNothing() throws Exception {
    Result audit = distribution.call("audit");
    assertThat(audit.exit()).as(audit.out() + audit.err()).isZero();
    assertThat(audit.out()).isEqualTo("audit: nothing found\n");
  }

  @Override
  public synchronized void close() throws SQLException {
    parts.close();
    producer.close(Duration.ofSeconds(1));
    readers.values().forEach(TopicReader::close);
    if (queries != null) {
      queries.close();
    }
  }

  /**
   * A request.
   *
   * @param more further members, with a comma before each
   */
  record Event(String id, String tenant, String kind, String subject, String more) {
    static Event of(String id, String tenant, String kind) {
      return new Event(id, tenant, kind, "nobody", "");
    }

    Event with(String members) {
      return new Event(id, tenant, kind, subject, more + "," + members);
    }

    Event about(String newSubject) {
      return new Event(id, tenant, kind, newSubject, more);
    }

    String json() {
      return "{\"specversion\":\"1.0\",\"source\":\"/e2e\",\"id\":\"%s\",\"tenant\":\"%s\",\"type\":\"%s\",\"subject\":\"%s\"%s}"
          .formatted(id, tenant, kind, subject, more);
    }
  }
}
