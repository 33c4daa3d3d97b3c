package io.escapement.relay;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running relay follows the promotion of a standby that has a copy of its slot. */
@Tag("production")
class RelayFailoverKafkaTest {

  private static final Map<String, String> QUICK = Map.of("fsync", "off");

  @TempDir Path directory;

  private EmbeddedDatabase primary;
  private EmbeddedDatabase standby;
  private RelayHarness harness;
  private String database;
  private EventReader reader;
  private OutboxWriter before;
  private Relay relay;

  @BeforeEach
  void open() throws Exception {
    primary = start("a", 0);
    harness = RelayHarness.create(TestLedger.createOn(primary));
    database = harness.ledger().column("select current_database()").getFirst();
    primary.close();
    run(List.of("cp", "-a", directory.resolve("a").toString(), directory.resolve("b").toString()));
    primary = start("a", primary.port());
    primary.execute(database, "select pg_create_physical_replication_slot('db_b')");
    Files.createFile(directory.resolve("b/standby.signal"));
    Files.writeString(
        directory.resolve("b/postgresql.auto.conf"),
        """
        primary_conninfo = 'host=127.0.0.1 port=%d user=postgres dbname=%s application_name=db_b'
        primary_slot_name = 'db_b'
        hot_standby_feedback = on
        sync_replication_slots = on
        """
            .formatted(primary.port(), database),
        APPEND);
    standby = start("b", 0);
    reader = harness.reader();
    before = harness.writer("before");
  }

  @AfterEach
  void close() throws IOException {
    try {
      harness.closeClients();
    } finally {
      standby.close();
      primary.close();
    }
  }

  @Test
  void withASynchronousStandbyEveryEventComesOnce() throws Exception {
    set(primary, "synchronous_standby_names", "db_b");
    set(primary, "synchronized_standby_slots", "db_b");
    set(standby, "synchronized_standby_slots", "db_b");
    // The standby comes first, and the URL does not ask for the primary.
    startRelay(standby, primary);
    for (int i = 0; i < 200; i++) {
      before.write(2);
    }
    signal("QUIT", List.of(postmaster()));
    promote();

    try (OutboxWriter after = writerOnStandby()) {
      after.write(3);
      Awaitility.await("the new primary waits for a standby that it does not have")
          .untilAsserted(
              () -> {
                ProcessReport report = relay.report();
                assertThat(report.state()).isEqualTo(ProcessReport.WAITING);
                assertThat(report.troubles().getFirst())
                    .contains("synchronized_standby_slots", "'db_b', which does not exist");
              });
      set(standby, "synchronized_standby_slots", "");
      reader.awaitAll(after.committed());
      reader.awaitAll(before.committed());
      reader.readToEnd();
      assertThat(reader.faults(before, after)).isEmpty();
    }
    assertThat(reader.events()).noneMatch(EventReader.Event::repeated);
    Awaitility.await().until(() -> relay.report().state().equals("LEADER"));
  }

  /** Continuing from the slot would skip the new rows, whose log positions Kafka already covers. */
  @Test
  void ifASilentPrimaryTakesCommitsWithItNewEventsComeUnderNewIds() throws Exception {
    startRelay(primary, standby);
    standby.close();
    List<Long> lostRows = new ArrayList<>();
    for (int i = 0; i < 200; i++) {
      lostRows.add(before.write(1));
    }
    reader.awaitAll(before.committed());
    List<ProcessHandle> frozen = new ArrayList<>(List.of(postmaster()));
    frozen.addAll(frozen.getFirst().descendants().toList());
    signal("STOP", frozen);
    try {
      standby = start("b", standby.port());
      promote();
      try (OutboxWriter after = writerOnStandby()) {
        assertThat(after.write(1)).as("the sequence has gone back").isIn(lostRows);
        reader.awaitAll(after.committed());
        assertThat(after.committed()).doesNotContainAnyElementsOf(before.committed());
        assertThat(reader.events()).anyMatch(EventReader.Event::repeated);
      }
    } finally {
      signal("CONT", frozen);
    }
  }

  /** Returns when the standby has a copy of the slot that survives a promotion. */
  private void startRelay(EmbeddedDatabase first, EmbeddedDatabase second) {
    String url =
        "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/%s"
            .formatted(first.port(), second.port(), database);
    relay =
        harness.startRelay(harness.config(url, RelayHarness.replacedAfter(Duration.ofSeconds(4))));
    Awaitility.await("the slot is synchronized")
        .pollInterval(Duration.ofMillis(500))
        .until(
            () -> {
              before.write(1);
              primary.execute(database, "select pg_log_standby_snapshot()");
              return standby.number(
                      database,
                      "select count(*) from pg_replication_slots where synced and not temporary")
                  == 1;
            });
    before.write(1);
    reader.awaitAll(before.committed());
  }

  private void promote() {
    assertThat(standby.number(database, "select pg_promote()::int")).isOne();
  }

  private OutboxWriter writerOnStandby() throws SQLException {
    return new OutboxWriter(
        DriverManager.getConnection(standby.jdbcUrl(database), EmbeddedDatabase.USER, ""), "after");
  }

  private void set(EmbeddedDatabase server, String name, String value) {
    server.execute(database, "alter system set " + name + " = '" + value + "'");
    server.execute(database, "select pg_reload_conf()");
  }

  private EmbeddedDatabase start(String name, int port) {
    return MigratedServer.start(directory.resolve(name), port, QUICK);
  }

  private ProcessHandle postmaster() throws IOException {
    String pid = Files.readAllLines(directory.resolve("a/postmaster.pid")).getFirst();
    return ProcessHandle.of(Long.parseLong(pid.strip())).orElseThrow();
  }

  /** A process may have ended meanwhile. */
  private static void signal(String name, List<ProcessHandle> processes) throws Exception {
    for (ProcessHandle process : processes) {
      run(List.of("sh", "-c", "kill -%s %d || true".formatted(name, process.pid())));
    }
  }

  private static void run(List<String> command) throws Exception {
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
  }
}
