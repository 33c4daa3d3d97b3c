package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedBroker;
import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.JavaProcess;
import io.escapement.ingest.read.RecordBuilder;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.operations.ReadLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.outbox.OutboxRow;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ingest processes under load, while they are killed and replaced, while the database crashes and
 * while the broker restarts. Random choices come from a seed that is printed; {@code
 * -Descapement.seed} sets it. {@code -Pchaos} makes it a hundred thousand records.
 */
@Tag("long")
@Order(1)
class IngestChaosCrashTest {

  private static final Logger LOG = LoggerFactory.getLogger(IngestChaosCrashTest.class);

  private static final int RECORDS = Boolean.getBoolean("chaos") ? 100_000 : 2_000;
  private static final int FAULTS = Boolean.getBoolean("chaos") ? 36 : 4;
  private static final int PARTITIONS = 6;
  private static final int PROCESSES = Boolean.getBoolean("chaos") ? 3 : 2;
  private static final String PREFIX = "chaos";

  @TempDir private Path directory;

  private final long seed = Long.getLong("escapement.seed", System.nanoTime());
  private final Random random = new Random(seed);
  private final List<JavaProcess> children = new ArrayList<>();
  private final Set<String> produced = new HashSet<>();
  private int replaced;
  private EmbeddedBroker broker;
  private EmbeddedDatabase database;
  private LedgerConfig ledger;
  private KafkaProducer<byte[], byte[]> producer;

  /** What goes wrong. */
  private interface Fault {
    void happen() throws Exception;
  }

  @BeforeEach
  void start() throws Exception {
    LOG.info("-Descapement.seed={}", seed);
    broker = EmbeddedBroker.start(directory.resolve("kafka"), 0);
    database = MigratedServer.start(directory.resolve("data"), 0, Map.of());
    ledger = MigratedServer.config(database);
    try (TestOperator operator = new TestOperator(ledger)) {
      operator.defineKind(KindDefinition.local("work"), "test");
      operator.setLimits(RECORDS * 3L / 4, 1L << 40, "so that it becomes full");
    }
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
      admin
          .createTopics(
              List.of(new NewTopic(new TopicNames(PREFIX).requests(), PARTITIONS, (short) 1)))
          .all()
          .get();
    }
    producer =
        new KafkaProducer<>(
            IngestFixture.producing(broker.bootstrapServers()),
            new ByteArraySerializer(),
            new ByteArraySerializer());
    for (int i = 0; i < PROCESSES; i++) {
      startChild();
    }
  }

  @AfterEach
  void stop() throws Exception {
    children.forEach(JavaProcess::close);
    producer.close(Duration.ZERO);
    broker.close();
    database.close();
  }

  @Test
  void everyRecordIsDecidedOnceWhileProcessesTheDatabaseAndTheBrokerFail() throws Exception {
    // In this order, four faults include both a kill and a stop.
    load(this::replaceProcess, this::crashDatabase, this::restartBroker);
    assertEachDecidedOnce();
  }

  private void replaceProcess() {
    JavaProcess one = children.remove(random.nextInt(children.size()));
    if (replaced++ % 2 == 0) {
      one.kill();
    } else {
      one.stop();
    }
    startChild();
  }

  private void crashDatabase() throws Exception {
    int port = database.port();
    MigratedServer.kill(database, directory.resolve("data"));
    await()
        .ignoreExceptions()
        .until(
            () -> {
              database = MigratedServer.start(directory.resolve("data"), port, Map.of());
              return true;
            });
  }

  private void restartBroker() {
    int port = broker.port();
    broker.close();
    broker = EmbeddedBroker.start(directory.resolve("kafka"), port);
  }

  /** Produces the records in parts, and causes the next fault while each part is decided. */
  private void load(Fault... faults) throws Exception {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int i = 0; i < FAULTS; i++) {
      long from = sent.size() + 1L + random.nextInt(RECORDS / FAULTS / 2);
      while (sent.size() < RECORDS * (i + 1) / FAULTS) {
        sent.add(producer.send(record(sent.size()).toProduce(random.nextInt(PARTITIONS))));
      }
      await().ignoreExceptions().until(() -> decided() >= from);
      LOG.info("fault {} after {} records", i + 1, from);
      faults[i % faults.length].happen();
    }
    for (Future<RecordMetadata> one : sent) {
      produced.add(coordinates(one));
    }
    await().ignoreExceptions().until(() -> decided() >= RECORDS);
  }

  private static String coordinates(Future<RecordMetadata> sent)
      throws ExecutionException, InterruptedException {
    return sent.get().partition() + "@" + sent.get().offset();
  }

  /** Mostly new requests; some replays, conflicts and invalid records. */
  private RecordBuilder record(int i) {
    int kind = random.nextInt(100);
    RecordBuilder record =
        RecordBuilder.binary()
            .topic(new TopicNames(PREFIX).requests())
            .timestamp(System.currentTimeMillis())
            .with("ce_tenant", "tenant-" + random.nextInt(5));
    if (kind < 2) {
      return record.with("ce_id", "r-" + i).with("delayms", "x").without("ce_type");
    }
    if (kind < 12 && i > 100) {
      String earlier = "r-" + random.nextInt(i);
      return record.with("ce_id", earlier).with("ce_tenant", "tenant-0");
    }
    return record.with("ce_id", "r-" + i);
  }

  private void assertEachDecidedOnce() throws Exception {
    List<OutboxEvent.Receipt> receipts = receipts();
    check(receipts);
    Map<Decision, Integer> seen = new EnumMap<>(Decision.class);
    receipts.forEach(one -> seen.merge(one.decision(), 1, Integer::sum));
    LOG.info("decisions: {}", seen);
    assertThat(seen)
        .containsKeys(
            Decision.ACCEPTED,
            Decision.REPLAY,
            Decision.CONFLICT,
            Decision.INVALID,
            Decision.GLOBAL_FULL);
    assertThat(number("select count(*) from escapement.intent"))
        .as("receipts equal the ledger")
        .isEqualTo(seen.getOrDefault(Decision.ACCEPTED, 0).longValue());
    try (ReadLedger reader = new ReadLedger(ledger)) {
      assertThat(reader.audit()).isEmpty();
      assertThat(reader.status().budgets())
          .allSatisfy(one -> assertThat(one.usedTasks()).isLessThanOrEqualTo(one.maxTasks()));
    }
    List<OutboxEvent.Receipt> twice = new ArrayList<>(receipts);
    twice.add(receipts.get(random.nextInt(receipts.size())));
    assertThatThrownBy(() -> check(twice)).as("the check finds a second receipt").isNotNull();
    assertThatThrownBy(() -> check(receipts.subList(1, receipts.size())))
        .as("the check finds a missing one")
        .isNotNull();
  }

  private void check(List<OutboxEvent.Receipt> receipts) {
    Map<String, Integer> byRecord = new HashMap<>();
    receipts.forEach(one -> byRecord.merge(one.partition() + "@" + one.offset(), 1, Integer::sum));
    assertThat(byRecord).allSatisfy((record, n) -> assertThat(n).as(record).isOne());
    assertThat(byRecord.keySet()).isEqualTo(produced);
  }

  private void startChild() {
    children.add(
        IngestChild.start(
            IngestChild.Kind.REQUESTS,
            IngestChild.Pause.NEVER,
            broker.bootstrapServers(),
            ledger,
            PREFIX));
  }

  private long decided() throws SQLException {
    return number("select coalesce(sum(position), 0) from escapement.ingest_position");
  }

  private long number(String sql) throws SQLException {
    try (Connection connection =
            DriverManager.getConnection(ledger.url(), ledger.user(), ledger.password());
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      rows.next();
      return rows.getLong(1);
    }
  }

  private List<OutboxEvent.Receipt> receipts() throws SQLException {
    List<OutboxEvent.Receipt> receipts = new ArrayList<>();
    try (Connection connection =
            DriverManager.getConnection(ledger.url(), ledger.user(), ledger.password());
        Statement statement = connection.createStatement();
        ResultSet rows =
            statement.executeQuery("select events from escapement.outbox order by id")) {
      while (rows.next()) {
        for (OutboxEvent event : OutboxRow.parse(rows.getString(1))) {
          if (event instanceof OutboxEvent.Receipt receipt) {
            receipts.add(receipt);
          }
        }
      }
    }
    return receipts;
  }
}
