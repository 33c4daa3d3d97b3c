package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.Migrator;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestOperator;
import io.escapement.ledger.TopicNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

/**
 * The slot is lost, or the server is replaced. Every row that is still in the table is sent again,
 * marked as repeated, and dispatchers are told to reload.
 */
@Tag("long")
class RelayHistoryKafkaTest {

  private static final String SLOT = "history_slot";
  private static final int PARTITIONS = 2;

  @TempDir Path directory;

  private TopicNames topics;
  private EmbeddedDatabase database;
  private RelayConfig config;
  private EventReader reader;

  @BeforeEach
  void open(TestInfo test) throws Exception {
    topics = new TopicNames(test.getTestMethod().orElseThrow().getName());
    database = start("first", 0);
    prepare();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", TestBroker.bootstrapServers()))) {
      admin
          .createTopics(
              List.of(
                  new NewTopic(topics.receipts(), 1, (short) 1),
                  new NewTopic(topics.outcomes(), 1, (short) 1),
                  new NewTopic(topics.deadLetters(), 1, (short) 1),
                  new NewTopic(topics.budgets(), 1, (short) 1),
                  new NewTopic(topics.dispatch("default"), PARTITIONS, (short) 1),
                  new NewTopic(topics.relayPosition(), 1, (short) 1)
                      .configs(Map.of("cleanup.policy", "compact"))))
          .all()
          .get();
    }
    reader =
        new EventReader(
            TestBroker.bootstrapServers(), List.of(topics.outcomes(), topics.dispatch("default")));
  }

  @AfterEach
  void close() throws IOException {
    reader.close();
    database.close();
  }

  @Test
  void aPromotedServerWithoutTheSlotIsANewHistory() throws Exception {
    List<String> before = relaySome(3);
    List<String> unsent = write(2);
    Awaitility.await()
        .until(
            () ->
                database.number("ledger", "select count(active_pid) from pg_replication_slots")
                    == 0);
    database.execute("ledger", "select pg_drop_replication_slot('" + SLOT + "')");
    int port = database.port();
    database.close();
    Files.createFile(directory.resolve("first").resolve("standby.signal"));
    database = start("first", port);
    database.number("ledger", "select pg_promote()::int");
    List<String> after = write(1);
    awaitRepeated(before, unsent, after);
  }

  @Test
  void anotherServerUnderTheSameAddressIsANewHistory() throws Exception {
    relaySome(3);
    int port = database.port();
    database.close();
    // Not a copy, which would have the same system identifier.
    database = EmbeddedDatabase.start(null, port);
    database.createDatabase(MigratedServer.DATABASE);
    Migrator.migrate(config.ledger());
    prepare();
    List<String> there = write(2);
    awaitRepeated(List.of(), List.of(), there);
  }

  /** A snapshot of the volume has the same identity and timeline, and an older log. */
  @Test
  void anOlderCopyOfTheDatabaseIsANewHistoryEvenIfItsLogHasGrown() throws Exception {
    List<String> before = relaySome(3);
    int port = database.port();
    database.close();
    copy(directory.resolve("first"), directory.resolve("snapshot"));
    database = start("first", port);
    relaySome(3);
    long relayed = logEnd();
    database.close();
    database = start("snapshot", port);
    database.execute("ledger", "create table noise (t text)");
    while (logEnd() <= relayed) {
      database.execute(
          "ledger", "insert into noise select repeat('x', 1000) from generate_series(1, 1000)");
    }
    List<String> there = write(2);
    awaitRepeated(before, List.of(), there);
  }

  private long logEnd() {
    return database.number("ledger", "select (pg_current_wal_lsn() - '0/0')::bigint");
  }

  private static void copy(Path from, Path to) throws IOException, InterruptedException {
    Process copying = new ProcessBuilder("cp", "-a", from.toString(), to.toString()).start();
    assertThat(copying.waitFor()).isZero();
  }

  @Test
  void aSlotWhoseLogWasRemovedIsMadeAnew() throws Exception {
    List<String> before = relaySome(3);
    List<String> unsent = write(2);
    Awaitility.await()
        .until(
            () -> {
              database.execute("ledger", "select pg_logical_emit_message(false, 'other', 'log')");
              database.execute("ledger", "select pg_switch_wal()");
              database.execute("ledger", "checkpoint");
              return database.number(
                      "ledger",
                      "select count(*) from pg_replication_slots where wal_status = 'lost'")
                  == 1;
            });
    awaitRepeated(before, unsent, List.of());
  }

  /** Relays a few rows and stops; returns their events. */
  private List<String> relaySome(int rows) {
    try (Relay relay = RelayHarness.relay(config)) {
      relay.start();
      Awaitility.await().until(() -> relay.health().position() != null);
      List<String> ids = write(rows);
      reader.awaitAll(ids);
      assertThat(reader.events()).noneMatch(EventReader.Event::repeated);
      return ids;
    }
  }

  /**
   * Restarts the relay. These events must be repeated, dispatchers told to reload, and new rows
   * relayed.
   */
  private void awaitRepeated(List<String> before, List<String> unsent, List<String> after) {
    List<String> expected = new ArrayList<>(before);
    expected.addAll(unsent);
    expected.addAll(after);
    try (Relay relay = RelayHarness.relay(config)) {
      relay.start();
      Awaitility.await()
          .untilAsserted(
              () ->
                  assertThat(
                          reader.poll().events().stream()
                              .filter(EventReader.Event::repeated)
                              .map(EventReader.Event::id))
                      .containsExactlyElementsOf(expected));
      Awaitility.await().until(() -> reloads() == PARTITIONS);
      List<String> next = write(1);
      reader.awaitAll(next);
      assertThat(reader.events().stream().filter(event -> event.id().equals(next.get(0))))
          .hasSize(1)
          .noneMatch(EventReader.Event::repeated);
    }
  }

  private long reloads() {
    reader.poll();
    return reader.records().stream()
        .filter(record -> record.topic().equals(topics.dispatch("default")))
        .filter(RelayHistoryKafkaTest::isReload)
        .map(ConsumerRecord::partition)
        .distinct()
        .count();
  }

  private static boolean isReload(ConsumerRecord<byte[], byte[]> record) {
    return EventReader.header(record, "ce_type").equals("io.escapement.dispatch.reload");
  }

  private EmbeddedDatabase start(String name, int port) {
    return MigratedServer.start(
        directory.resolve(name),
        port,
        Map.of("max_slot_wal_keep_size", "32MB", "hot_standby", "on"));
  }

  private void prepare() {

    config =
        new RelayConfig(
            MigratedServer.config(database),
            Map.of("bootstrap.servers", TestBroker.bootstrapServers()),
            topics,
            SLOT,
            RelayHarness.pruning(Duration.ofHours(1)));

    try (TestOperator operator = new TestOperator(config.ledger())) {
      operator.defineKind(KindDefinition.local("work"), "test");
    }
  }

  /** Commits rows of one event each; returns the events. */
  private List<String> write(int rows) {
    try (Connection connection =
            DriverManager.getConnection(
                database.jdbcUrl("ledger"), EmbeddedDatabase.USER, EmbeddedDatabase.USER);
        OutboxWriter writer = new OutboxWriter(connection, "w")) {
      for (int i = 0; i < rows; i++) {
        writer.write(1);
      }
      return writer.committed();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
