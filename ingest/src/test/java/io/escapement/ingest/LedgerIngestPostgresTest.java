package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class LedgerIngestPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.create();

  @Test
  void itDecidesEnqueuedRequestsFiresSchedulesAndReportsWithoutKafka() {
    String processes = "select state from escapement.processes where part = 'ingest'";
    try (LedgerIngest ingest = new LedgerIngest(db.ingest(), 100)) {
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

  @Test
  void itReportsThatItWaitsWhileItCantDecide() {
    TestClock clock = TestClock.manual();
    db.execute("alter function escapement.decide_enqueued rename to away");
    try (LedgerIngest ingest = new LedgerIngest(db.ingest(), 100, clock)) {
      ingest.start();
      await().until(() -> !ingest.report().troubles().isEmpty());
      assertThat(ingest.report().state()).isEqualTo("RUNNING");
      clock.advance(IngestMonitor.STALL);
      assertThat(ingest.report().state()).isEqualTo(ProcessReport.WAITING);
    }
  }
}
