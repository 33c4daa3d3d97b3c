package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.TestLedger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * PostgreSQL invalidates the slot while a relay streams from it: the relay is stalled, so the
 * retained log exceeds {@code max_slot_wal_keep_size}. Events are written all the time.
 */
@Tag("long")
class SlotInvalidatedKafkaTest {

  /** Two segments of the log, and more of them than that. */
  private static final String KEPT = "32MB";

  private static final int SEGMENTS_WRITTEN = 6;

  private static final int EVENTS_WHILE_HELD = 25;

  @TempDir static Path directory;
  private static EmbeddedDatabase server;

  private final ExecutorService background = Executors.newCachedThreadPool();
  private final AtomicBoolean writing = new AtomicBoolean(true);
  private RelayHarness harness;
  private OutboxWriter writer;
  private EventReader reader;

  /** A server of its own: the limit is for all its slots. */
  @BeforeAll
  static void startServer() {
    server =
        MigratedServer.start(
            directory.resolve("postgres"), 0, Map.of("max_slot_wal_keep_size", KEPT));
  }

  @AfterAll
  static void stopServer() throws IOException {
    server.close();
  }

  @BeforeEach
  void open() {
    harness = RelayHarness.create(TestLedger.createOn(server));
    writer = harness.writer("w");
    reader = harness.reader();
  }

  @AfterEach
  void close() {
    writing.set(false);
    background.shutdownNow();
    harness.close();
  }

  @Test
  void aSlotLostWhileItsSenderStoodStillIsMadeAgainAndEveryEventComes() throws Exception {
    invalidateUnderAFrozenSender(startRelay(() -> {}, false));
    awaitAllAndOneMore();
    assertThat(faults()).isEmpty();
    assertThat(reader.events()).anyMatch(EventReader.Event::repeated);
  }

  /** Negative control: the slot is created again, but the table's rows are not sent. */
  @Test
  void aSlotThatIsOnlyMadeAgainIsFoundOut() throws Exception {
    invalidateUnderAFrozenSender(startRelay(() -> {}, true));
    awaitLastOnly();
    assertThat(faults()).isNotEmpty().allMatch(fault -> fault.endsWith("is missing"));
  }

  /** Kafka accepts the stalled events only after the slot is lost. */
  @Test
  void aSlotLostWhileKafkaTookNothingIsMadeAgainAndEveryEventComes() throws Exception {
    AtomicBoolean holding = new AtomicBoolean();
    CountDownLatch release = new CountDownLatch(1);
    Relay relay = startRelay(() -> hold(holding, release), false);
    Future<?> load = startLoad();
    holding.set(true);
    overrun();
    server.execute("postgres", "checkpoint");
    awaitLost();
    holding.set(false);
    release.countDown();
    awaitNoticed(relay);
    finish(load);
    awaitAllAndOneMore();
    assertThat(faults()).isEmpty();
    assertThat(reader.events()).anyMatch(EventReader.Event::repeated);
  }

  @Test
  void aSlotLostWhileTheRelaysProcessStoodStillIsMadeAgainAndEveryEventComes() throws Exception {
    try (JavaProcess relay = RelayMain.start("invalidated", harness.config())) {
      awaitStream();
      Future<?> load = startLoad();
      relay.suspend();
      overrun();
      server.execute("postgres", "checkpoint");
      awaitLost();
      relay.resume();
      awaitStreaming();
      finish(load);
      awaitAllAndOneMore();
    }
    assertThat(faults()).isEmpty();
    assertThat(reader.events()).anyMatch(EventReader.Event::repeated);
  }

  /** The checkpoint that invalidates the slot first terminates its sender, and waits for it. */
  private void invalidateUnderAFrozenSender(Relay relay) throws Exception {
    Future<?> load = startLoad();
    long sender = slot("active_pid");
    JavaProcess.signal("STOP", sender);
    try {
      overrun();
      Future<?> checkpoint = background.submit(() -> server.execute("postgres", "checkpoint"));
      await()
          .until(
              () ->
                  server.number(
                          "postgres",
                          "select count(*) from pg_stat_activity"
                              + " where backend_type = 'checkpointer'"
                              + " and wait_event = 'ReplicationSlotDrop'")
                      == 1);
      assertThat(relay.health().takeOvers()).as("it streams").isEqualTo(1);
      JavaProcess.signal("CONT", sender);
      checkpoint.get();
      awaitLost();
      awaitNoticed(relay);
    } finally {
      JavaProcess.signal("CONT", sender);
    }
    finish(load);
  }

  private Relay startRelay(Runnable beforeCommit, boolean forgetful) {
    RelayConfig config = harness.config(RelayHarness.pruning(Duration.ZERO));
    Relay relay =
        harness.start(
            RelayHarness.relay(config, sink -> new AlteredSink(sink, beforeCommit, forgetful)));
    awaitStream();
    return relay;
  }

  private static void hold(AtomicBoolean holding, CountDownLatch release) {
    try {
      if (holding.get()) {
        release.await();
      }
    } catch (InterruptedException e) {
      throw new IllegalStateException("the term ended while Kafka took nothing", e);
    }
  }

  /** The first rows may come from the table; later ones come from the stream. */
  private void awaitStream() {
    for (int i = 0; i < 2; i++) {
      writer.write(1);
      reader.awaitAll(writer.committed());
    }
  }

  private Future<?> startLoad() {
    return background.submit(
        () -> {
          while (writing.get()) {
            writer.write(1);
            LockSupport.parkNanos(20_000_000);
          }
        });
  }

  private void finish(Future<?> load) throws Exception {
    writing.set(false);
    load.get();
  }

  /** Writes more log than may be kept, and events that the relay can't have sent. */
  private void overrun() {
    int before = writer.committed().size();
    for (int i = 0; i < SEGMENTS_WRITTEN; i++) {
      server.execute(
          "postgres", "select pg_logical_emit_message(false, 'other', 'log'), pg_switch_wal()");
    }
    await().until(() -> writer.committed().size() >= before + EVENTS_WHILE_HELD);
  }

  /** Reads the server's log, because the slot may already have been created again. */
  private void awaitLost() {
    String said = "invalidating obsolete replication slot \"" + harness.slot() + "\"";
    Path log = directory.resolve("postgres.log");
    await().until(() -> Files.readString(log).contains(said));
  }

  private void awaitNoticed(Relay relay) {
    awaitStreaming();
    assertThat(relay.health().takeOvers()).isGreaterThanOrEqualTo(2);
  }

  /** An invalidated slot never recovers, so this is a new one. */
  private void awaitStreaming() {
    await()
        .until(
            () ->
                slot(
                        "case when active_pid is not null and invalidation_reason is null"
                            + " then 1 else 0 end")
                    == 1);
  }

  private long slot(String what) {
    return server.number(
        "postgres",
        "select coalesce(max("
            + what
            + "), 0) from pg_replication_slots where slot_name = '"
            + harness.slot()
            + "'");
  }

  private void awaitAllAndOneMore() {
    reader.awaitAll(writer.committed());
    writer.write(1);
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.events().getLast().repeated()).as("by the stream again").isFalse();
  }

  private void awaitLastOnly() {
    writer.write(1);
    reader.awaitAll(List.of(writer.committed().getLast()));
    reader.readToEnd();
  }

  /**
   * Lists events that are missing, repeated without the header, or out of order at their first
   * arrival; empty if there are none.
   */
  private List<String> faults() {
    List<String> faults = new ArrayList<>();
    Set<String> seen = new LinkedHashSet<>();
    for (EventReader.Event event : reader.events()) {
      if (!seen.add(event.id()) && !event.repeated()) {
        faults.add(event.id() + " came again without a mark");
      }
    }
    List<String> committed = writer.committed();
    committed.stream()
        .filter(id -> !seen.contains(id))
        .forEach(id -> faults.add(id + " is missing"));
    if (faults.isEmpty() && !List.copyOf(seen).equals(committed)) {
      faults.add("not what was committed, or not in the order of the commits");
    }
    return faults;
  }
}
