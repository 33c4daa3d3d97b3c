package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.operations.Problem;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Has its own server, because it fills the write-ahead log. */
@Tag("long")
class SlotProblemsPostgresTest {

  @Test
  void aSlotOfSomebodyElseIsNotBlamedOnTheRelay() throws Exception {
    try (EmbeddedDatabase server = MigratedServer.start(Map.of("max_slot_wal_keep_size", "64MB"));
        TestLedger db = TestLedger.createOn(server)) {
      db.execute("select pg_create_logical_replication_slot('warehouse', 'pgoutput')");
      for (int segment = 0; segment < 3; segment++) {
        db.execute("select pg_logical_emit_message(false, 'test', 'x'); select pg_switch_wal()");
      }
      db.execute("select pg_create_logical_replication_slot('outbox', 'pgoutput')");

      assertThat(filling(db).nextStep()).as("no relay is known").contains("start a relay");

      UUID relay = report(db, "outbox");
      assertThat(filling(db).severity()).isEqualTo(Problem.Severity.LOOK);
      assertThat(filling(db).detail()).contains("the slot warehouse, which no relay uses");
      assertThat(filling(db).nextStep()).doesNotContain("relay");
      assertThat(db.number("select count(*) from escapement.figures() where metric ~ 'slot'"))
          .as("kept and left, of one slot")
          .isEqualTo(2);

      db.dispatcher().report(relay, "relay", ProcessReport.stopped());
      report(db, "warehouse");
      assertThat(filling(db).detail()).contains("the slot warehouse, and");
      assertThat(filling(db).nextStep()).contains("why the relay is slow");
    }
  }

  private static UUID report(TestLedger db, String slot) {
    UUID relay = UUID.randomUUID();
    List<String> none = List.of();
    db.dispatcher()
        .report(
            relay,
            "relay",
            new ProcessReport("LEADER", 1, List.of(slot), none, none, none, none, none, none));
    return relay;
  }

  private static Problem filling(TestLedger db) {
    List<Problem> found =
        db.reader().status().problems().stream()
            .filter(problem -> problem.problem().equals("SLOT_FILLING"))
            .toList();
    assertThat(found).hasSize(1);
    return found.getFirst();
  }
}
