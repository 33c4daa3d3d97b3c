package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.ledger.wake.WakeUps;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LedgerIngestPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private final Map<String, String> tokens = new HashMap<>();

  @Test
  void itDecidesEnqueuedRequestsFiresSchedulesAndReportsWithoutKafka() {
    String processes = "select state from escapement.processes where part = 'ingest'";
    try (LedgerIngest ingest = new LedgerIngest(db.ingest(), 100, List.of())) {
      ingest.start();
      db.execute(
          """
          select escapement.enqueue('/app', 'a', 'work', 'a', 'acme');
          select escapement.define_schedule('/app', 'tick', 'work', p_every => '1 second')""");
      await().until(() -> db.number("select count(*) from escapement.task") >= 2);
      await().untilAsserted(() -> assertThat(db.column(processes)).containsExactly("RUNNING"));
    }
    assertThat(db.column(processes)).isEmpty();
  }

  /** An id is a key and a number. The budget is four tasks, and two may run at a time. */
  @Test
  void withoutKafkaTwoWorkersKeepToKeysLimitsAndBudgetsAndNoEventIsStored() {
    db.execute(
        """
        select escapement.set_kafka(false, 'none'), escapement.set_key_mode('work', 'ORDERED'),
          escapement.set_tenant('acme', 4), escapement.set_dispatch_limit('kind', 'work', 2)""");
    try (LedgerIngest ingest = new LedgerIngest(db.ingest(), 100, List.of())) {
      ingest.start();
      enqueue("a1,a2");
      assertThat(awaitTasks("one")).containsExactly("a1");

      enqueue("b1,c1,d1");
      await().until(() -> db.number("select count(*) from escapement.task") >= 4);
      assertThat(db.column("select event_id from escapement.enqueued"))
          .as("waits for the budget")
          .containsExactly("d1");
      for (int task = 0; task < 3; task++) {
        List<String> fetched = awaitTasks("two");
        assertThat(fetched).hasSize(1).isSubsetOf("b1", "c1", "d1");
        assertThat(fetch("one")).as("at the limit").isEmpty();
        finish(fetched.getFirst());
      }

      assertThat(fetch("two")).as("behind a1").isEmpty();
      finish("a1");
      assertThat(awaitTasks("two")).containsExactly("a2");
      finish("a2");
      assertThat(fetch("two")).isEmpty();

      assertThat(db.column("select state || ' ' || attempt from escapement.task"))
          .hasSize(5)
          .containsOnly("DONE 1");
      assertThat(db.events()).isEmpty();
      assertThat(db.column("select detail from escapement.audit()")).isEmpty();
    }
    db.execute(
        """
        select escapement.set_kafka(true, 'none');
        select escapement.submit('/app', 'e1', 'acme', 'work', '{}', 'e')""");
    assertThat(db.events()).as("the control").isNotEmpty();
  }

  /** The clock stands still, and the job watch sees no work. */
  @Test
  void aWakeUpMakesItDecide() {
    db.execute(
        """
        create or replace function escapement.internal_ingest_work(p_since text, out requests boolean,
          out schedules boolean, out behind boolean, out commands boolean)
        language sql as $$ select false, false, false, false $$;
        create sequence turns;
        create or replace function escapement.decide_enqueued(p_since text, p_waiting boolean,
          p_limit int, p_refused text default null, out seen int, out more boolean, out snapshot text)
        language sql security definer as $$ select 0, nextval('public.turns') < 0, null $$""");
    IngestLedger ledger = db.ingest();
    WakeUps wakeUps = new ProcessWakeUps(db.config());
    ledger.announceTo(wakeUps);
    try (LedgerIngest ingest = new LedgerIngest(ledger, 100, List.of(), TestClock.manual())) {
      ingest.start();
      await().until(wakeUps::isListening);

      db.execute("select escapement.enqueue('/app', 'a', 'work', 'a', 'acme', now() + '1 day')");

      // An idle ingest makes one call in 20 seconds.
      await().until(() -> db.number("select last_value from turns") > 20);
    }
    assertThat(wakeUps.isListening()).isFalse();
  }

  @Test
  void itReportsThatItWaitsWhileItCantDecide() {
    TestClock clock = TestClock.manual();
    db.execute("alter function escapement.decide_enqueued rename to away");
    try (LedgerIngest ingest = new LedgerIngest(db.ingest(), 100, List.of(), clock)) {
      ingest.start();
      await().until(() -> !ingest.report().troubles().isEmpty());
      assertThat(ingest.report().state()).isEqualTo("RUNNING");
      clock.advance(IngestMonitor.STALL);
      assertThat(ingest.report().state()).isEqualTo(ProcessReport.WAITING);
    }
  }

  private void enqueue(String ids) {
    db.execute(
        """
        select escapement.enqueue('/app', id, 'work', '{}', 'acme', p_subject => left(id, 1))
        from unnest('{%s}'::text[]) id"""
            .formatted(ids));
  }

  private List<String> awaitTasks(String worker) {
    return await().pollInSameThread().until(() -> fetch(worker), ids -> !ids.isEmpty());
  }

  /** Returns the ids of the tasks, and keeps their tokens. */
  private List<String> fetch(String worker) {
    List<String> ids = new ArrayList<>();
    for (String row :
        db.column(
            "select event_id || ' ' || token from escapement.worker_fetch('%s', 'default', 9)"
                .formatted(worker))) {
      String[] idAndToken = row.split(" ", 2);
      ids.add(idAndToken[0]);
      tokens.put(idAndToken[0], idAndToken[1]);
    }
    return ids;
  }

  private void finish(String id) {
    db.execute("select escapement.worker_finish('" + tokens.get(id) + "')");
  }
}
