package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.wake.ProcessWakeUps;
import io.escapement.ledger.wake.WakeUps;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LedgerIngestPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.create();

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
}
