package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.admission.RecordEnvelope;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Relays as processes that are killed, or frozen, in the middle of load. */
@Tag("long")
@Order(1)
class RelayCrashTest {

  private static final int EVENTS_BETWEEN_KILLS = 600;
  private static final int LARGE_ROWS = 350;

  private RelayHarness harness;
  private final List<JavaProcess> relays = new ArrayList<>();
  private final AtomicBoolean writing = new AtomicBoolean(true);

  /**
   * Events that may still be written. Without a bound, a slow machine would get a larger backlog.
   */
  private final AtomicInteger allowance = new AtomicInteger();

  private final ExecutorService load = Executors.newSingleThreadExecutor();

  @BeforeEach
  void open() {
    harness = RelayHarness.create();
  }

  @AfterEach
  void close() {
    writing.set(false);
    load.shutdownNow();
    relays.forEach(JavaProcess::close);
    harness.close();
  }

  @Test
  void aFrozenLeaderIsReplacedAndDoesNoHarmWhenItWakesUp() throws Exception {
    relays.add(RelayMain.start("frozen-0", harness.config(RelayTuning.DEFAULT)));
    OutboxWriter writer = harness.writer("w");
    Future<?> loading = load.submit(() -> write(writer));
    EventReader reader = harness.reader();
    awaitMore(reader, writer);
    JavaProcess frozen = awaitLeader();
    start("frozen-1");
    // A leader that is frozen before it streams fences its successor on waking up, and leads again.
    String streams =
        """
        select count(*) from pg_replication_slots join pg_stat_replication on pid = active_pid
        where database = current_database() and state = 'streaming'""";
    Awaitility.await().until(() -> harness.ledger().number(streams) > 0);
    frozen.suspend();
    Awaitility.await().until(() -> leader().filter(name -> name.equals("frozen-1")).isPresent());
    awaitMore(reader, writer);
    frozen.resume();
    awaitMore(reader, writer);
    writing.set(false);
    loading.get();
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.faults(writer)).isEmpty();
    // It stands by again: kill the other, and it leads. The other's silence limit is longer than
    // the test waits, so the closed connection must free the lock.
    assertThat(frozen.isAlive()).isTrue();
    awaitLeader().kill();
    writer.write(5);
    reader.awaitAll(writer.committed());
    assertThat(awaitLeader()).isSameAs(frozen);
  }

  /** Waits until the relay has caught up with what is written now, and gone on for a while. */
  private void awaitMore(EventReader reader, OutboxWriter... writers) {
    int written = Arrays.stream(writers).mapToInt(writer -> writer.committed().size()).sum();
    allowance.set(2 * EVENTS_BETWEEN_KILLS);
    reader.awaitCount(written + EVENTS_BETWEEN_KILLS);
    // The next step runs under load.
    allowance.set(EVENTS_BETWEEN_KILLS);
  }

  /** A relay has a heap of 256 MB. */
  @Test
  void anOutboxThatIsLargerThanTheMemoryIsRelayedAfterTheSlotWasLost() {
    harness
        .ledger()
        .execute(
            "insert into escapement.outbox (events) select concat_ws(E'\\t', 'X', 'requests', 0, g,"
                + " 'large', '"
                + Base64.getEncoder().encodeToString(RecordEnvelope.EMPTY.encode())
                + "', repeat('A', 900000), 'whole') from generate_series(1, "
                + LARGE_ROWS
                + ") g");
    start("small");
    TopicPartition letters = new TopicPartition(harness.topics().deadLetters(), 0);
    try (Admin admin = harness.admin()) {
      Awaitility.await()
          .until(
              () ->
                  admin
                          .listOffsets(Map.of(letters, OffsetSpec.latest()))
                          .partitionResult(letters)
                          .get()
                          .offset()
                      >= LARGE_ROWS);
    }
    assertThat(relays).allMatch(JavaProcess::isAlive);
  }

  private void start(String name) {
    relays.add(RelayMain.start(name, harness.config()));
  }

  private JavaProcess awaitLeader() {
    // The session of a killed leader may still hold the lock.
    return Awaitility.await()
        .until(() -> leader().flatMap(this::livingRelay), Optional::isPresent)
        .orElseThrow();
  }

  private Optional<JavaProcess> livingRelay(String name) {
    return relays.stream()
        .filter(relay -> relay.name().equals(name) && relay.isAlive())
        .findFirst();
  }

  /** The relay that holds the advisory lock. */
  private Optional<String> leader() {
    return harness
        .ledger()
        .column(
            "select application_name from pg_stat_activity join pg_locks using (pid)"
                + " where locktype = 'advisory' and granted and datname = current_database()")
        .stream()
        .findFirst();
  }

  /** Up to 200 small transactions a second, some of them rolled back. */
  private void write(OutboxWriter writer) {
    int round = 0;
    while (writing.get()) {
      LockSupport.parkNanos(5_000_000);
      if (allowance.get() <= 0) {
        continue;
      }
      int events = 1 + round % 9;
      writer.insert(events);
      if (round % 13 == 0) {
        writer.rollback();
      } else {
        writer.commit();
        allowance.addAndGet(-events);
      }
      round++;
    }
  }
}
