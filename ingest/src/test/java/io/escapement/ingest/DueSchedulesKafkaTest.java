package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.TestLedger;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("long")
class DueSchedulesKafkaTest {

  @AutoClose private final IngestFixture fixture = new IngestFixture(1);
  private final TestLedger db = fixture.database();

  @Test
  void twoIngestsFireEverySecondOnceAndReportTheirFailures() {
    db.execute(
        """
        select escapement.define_schedule('/test', 'tick', 'work', p_every => '1 second',
          p_overlap => 'ALLOW', p_missed => 'ALL');
        revoke execute on function escapement.fire_schedules from escapement_ingest""");
    IngestAssembly ingest = fixture.ingest();
    fixture.ingest();
    await().until(() -> !ingest.report().troubles().isEmpty());
    assertThat(ingest.report().troubles())
        .singleElement()
        .asString()
        .startsWith("escapement-schedules: ")
        .contains("permission denied");

    db.execute("grant execute on function escapement.fire_schedules to escapement_ingest");
    await().until(() -> fixture.intents() >= 3);
    assertThat(
            db.column(
                """
                select count(*) = extract(epoch from max(issued_at) - min(issued_at)) + 1
                  and bool_and(event_id = 'tick/' || escapement.iso(issued_at))
                from escapement.intent"""))
        .containsExactly("t");
    assertThat(db.operator().audit()).isEmpty();
  }

  @Test
  void theLoopGoesOnAtOnceAfterABatchAndHasItDecided() {
    AtomicInteger wakes = new AtomicInteger();
    DueSchedules loop = new DueSchedules(db.ingest(), 2, wakes::incrementAndGet);
    assertThat(loop.runOnce()).isEqualTo(JobWatch.SLEEP);
    db.execute(
        """
        select escapement.define_schedule('/test', n::text, 'work', p_every => '1 day',
          p_anchor => now() + interval '1 hour') from generate_series(1, 3) n""");
    assertThat(loop.runOnce()).isEqualTo(JobWatch.SLEEP);
    assertThat(wakes).hasValue(0);

    db.execute("update escapement.ledger set clock_ahead = '1 hour'");
    assertThat(loop.runOnce()).isZero();
    assertThat(loop.runOnce()).isZero();
    assertThat(loop.runOnce()).isPositive();
    assertThat(wakes).hasValue(2);
    assertThat(db.number("select count(*) from escapement.enqueued")).isEqualTo(3);
  }
}
