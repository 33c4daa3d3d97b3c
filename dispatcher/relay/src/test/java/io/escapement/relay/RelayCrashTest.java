package io.escapement.relay;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.admission.RecordEnvelope;
import io.escapement.relay.RelayMain.Pause;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Relays as processes that are killed, frozen or short of memory. */
@Tag("long")
@Order(1)
class RelayCrashTest {

  private static final int ROW_BYTES = 900_000;
  private static final int LARGE_ROWS = (RelayMain.HEAP_MEGABYTES << 20) / ROW_BYTES + 1;

  private final RelayHarness harness = RelayHarness.create();
  private final OutboxWriter writer = harness.writer("w");

  @AfterEach
  void close() {
    harness.close();
  }

  @Test
  void aLeaderThatIsKilledRightAfterItsCommitIsFollowedWithoutARepetition() {
    assertThat(faultsAfterAKill("killed", false)).isEmpty();
  }

  /** Negative control: the position is committed after the events, on its own. */
  @Test
  void positionsOutsideTheEventsTransactionAreFoundOut() {
    assertThat(faultsAfterAKill("careless", true))
        .hasSize(3)
        .allMatch(fault -> fault.endsWith("came 2 times"));
  }

  private List<String> faultsAfterAKill(String name, boolean careless) {
    EventReader reader = harness.reader();
    try (JavaProcess leader = RelayMain.start(name, harness.config(), Pause.COMMITTED, careless)) {
      writeUntil(leader, Pause.COMMITTED);
      reader.awaitAll(writer.committed());
      writer.write(2);
      // The silence limit is longer than the test waits, so the closed connection must free the
      // lock.
      harness.startRelay();
      leader.kill();
    }
    writer.write(1);
    reader.awaitAll(writer.committed());
    reader.readToEnd();
    assertThat(reader.events()).as("the slot lived").noneMatch(EventReader.Event::repeated);
    return reader.faults(writer);
  }

  @Test
  void aFrozenLeaderIsReplacedAndDoesNoHarmWhenItWakesUp() {
    EventReader reader = harness.reader();
    RelayConfig soonReplaced = harness.config(RelayTuning.DEFAULT);
    try (JavaProcess frozen = RelayMain.start("frozen", soonReplaced, Pause.STREAMED, false)) {
      writeUntil(frozen, Pause.STREAMED);
      frozen.suspend();
      try (Relay successor = harness.startRelay()) {
        writer.write(2);
        reader.awaitAll(writer.committed());
        assertThat(successor.health().takeOvers()).isPositive();

        // It goes on with a row that its successor has sent.
        frozen.send("go on");
        frozen.resume();
        writer.write(2);
        reader.awaitAll(writer.committed());
      }

      // It stands by again, and so leads now.
      writer.write(1);
      reader.awaitAll(writer.committed());
      reader.readToEnd();
      assertThat(reader.faults(writer)).isEmpty();
    }
  }

  /** Writes a row of three events when the relay streams, and waits for the relay's pause. */
  private void writeUntil(JavaProcess relay, Pause pause) {
    String streams =
        """
        select count(*) from pg_replication_slots join pg_stat_replication on pid = active_pid
        where database = current_database() and state = 'streaming'""";
    Awaitility.await().until(() -> harness.ledger().number(streams) > 0);
    writer.write(3);
    relay.awaitLine(pause.name()::equals);
  }

  @Test
  void anOutboxThatIsLargerThanTheMemoryIsRelayedAfterTheSlotWasLost() {
    harness
        .ledger()
        .execute(
            """
            insert into escapement.outbox (events)
            select concat_ws(E'\\t', 'X', 'requests', 0, g, 'large', '%s', repeat('A', %d), 'whole')
            from generate_series(1, %d) g"""
                .formatted(
                    Base64.getEncoder().encodeToString(RecordEnvelope.EMPTY.encode()),
                    ROW_BYTES,
                    LARGE_ROWS));

    TopicPartition letters = new TopicPartition(harness.topics().deadLetters(), 0);
    try (JavaProcess relay = RelayMain.start("small", harness.config());
        Admin admin = harness.admin()) {
      Awaitility.await()
          .failFast(
              "out of memory", () -> relay.hasLine(line -> line.matches("(?i).*out ?of ?memory.*")))
          .until(
              () ->
                  admin
                          .listOffsets(Map.of(letters, OffsetSpec.latest()))
                          .partitionResult(letters)
                          .get()
                          .offset()
                      >= LARGE_ROWS);
      assertThat(relay.isAlive()).isTrue();
    }
  }
}
