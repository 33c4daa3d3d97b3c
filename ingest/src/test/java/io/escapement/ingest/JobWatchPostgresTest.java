package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger.Work;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class JobWatchPostgresTest {

  private static final Work NONE = new Work(false, false, false, false);
  private static final Work REQUESTS = new Work(true, false, false, false);
  private static final String ENQUEUE =
      "select escapement.enqueue('/app', random()::text, 'work', 'a', 'acme')";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final TestClock clock = TestClock.manual();
  private final EnqueuedRequests requests =
      new EnqueuedRequests(db.ingest(), 100, () -> false, clock);
  private final List<Work> woken = new ArrayList<>();
  private boolean listening;
  private final JobWatch watch =
      new JobWatch(db.ingest(), requests, woken::add, () -> listening, clock);

  @Test
  void aRequestAfterAQuietHourIsSeenInTheNextTurnUntilItIsDecided() {
    clock.advance(Duration.ofHours(1));
    requests.runOnce();
    assertThat(watch.runOnce()).hasMillis(250);
    assertThat(woken).containsExactly(NONE);
    db.execute(ENQUEUE);
    assertThat(work()).isEqualTo(REQUESTS);
    assertThat(work()).isEqualTo(REQUESTS);
    requests.runOnce();
    assertThat(work()).isEqualTo(NONE);
  }

  @Test
  void itAsksOnceASecondOnlyWhileNothingHappensAndWakeUpsArrive() {
    listening = true;
    assertThat(watch.runOnce()).hasMillis(250);
    clock.advance(Duration.ofMinutes(1));
    assertThat(watch.runOnce()).hasSeconds(1);

    assertThat(watch.noteActivity()).isTrue();
    assertThat(watch.noteActivity()).isFalse();
    db.execute(ENQUEUE);
    woken.clear();
    assertThat(watch.runOnce()).hasMillis(250);
    assertThat(woken).as("a dispatcher has a head start").isEmpty();
    assertThat(watch.runOnce()).hasMillis(250);
    assertThat(woken).containsExactly(REQUESTS);
  }

  @Test
  void soIsOneWhoseTransactionWasOpenAtTheLastDecision() {
    try (OwnerSession application = new OwnerSession(db)) {
      application.run("begin; " + ENQUEUE);
      db.execute(ENQUEUE);
      requests.runOnce();
      assertThat(work()).isEqualTo(NONE);
      application.run("commit");
    }
    assertThat(work()).isEqualTo(REQUESTS);
  }

  @Test
  void aRequestThatWaitsForRoomIsWork() {
    db.execute("select escapement.set_tenant('acme', 1); " + ENQUEUE + "; " + ENQUEUE);
    requests.runOnce();
    assertThat(db.column("select waiting from escapement.enqueued")).containsExactly("t");
    assertThat(work()).isEqualTo(REQUESTS);
  }

  @Test
  void aKeyThatCanGoOnIsWork() {
    db.execute(
        """
        select escapement.set_key_mode('work', 'ORDERED');
        select escapement.enqueue_all('/app', '{a,b}', 'work', '{a,b}', 'acme', p_subjects => '{k,k}')""");
    requests.runOnce();
    assertThat(work()).isEqualTo(NONE);
    db.execute("select escapement.cancel('/app', 'a')");
    assertThat(work()).isEqualTo(REQUESTS);
  }

  @Test
  void aScheduleIsWorkFromTenSecondsBeforeItsTime() {
    db.execute(
        """
        select escapement.define_schedule('/test', 'daily', 'work', p_every => '1 day',
          p_anchor => now() + interval '1 hour')""");
    assertThat(work()).isEqualTo(NONE);
    db.execute("update escapement.ledger set clock_ahead = '59 minutes 50 seconds'");
    assertThat(work()).isEqualTo(new Work(false, true, false, false));
  }

  @Test
  void deferredTasksHeldPartitionsAndReadyCommandsAreWork() {
    db.execute(
        """
        insert into escapement.ingest_position (topic_id, partition, topic, position)
        values (md5('')::uuid, 0, 'requests', 0);
        insert into escapement.stored_command (topic, topic_id, partition, "offset", source, event_id,
          type, data, target, run_at)
        values ('requests', md5('')::uuid, 0, 1, '/app', 'c', 'cancel', '{}', 'a', now() + '1 hour')""");
    assertThat(work()).isEqualTo(NONE);
    db.execute("update escapement.stored_command set run_at = now()");
    assertThat(work()).isEqualTo(new Work(false, false, false, true));
    db.execute(
        "update escapement.ingest_position set held_since = now(), held_for = 'global_full'");
    assertThat(work().behind()).isTrue();
    db.execute(
        """
        update escapement.ingest_position set held_since = null, held_for = null;
        insert into escapement.deferred values (1, md5('')::uuid, 0, now(), '/app', 'a')""");
    assertThat(work().behind()).isTrue();
  }

  /** After a failover, new transactions can have ids that the snapshot has passed. */
  @Test
  void aFailureWakesAllJobsAndDropsTheSnapshot() {
    requests.runOnce();
    db.execute(ENQUEUE + "; update escapement.enqueued set xact = 3");
    assertThat(work()).as("the control").isEqualTo(NONE);
    db.execute("revoke execute on function escapement.internal_ingest_work from escapement_ingest");
    assertThatThrownBy(watch::runOnce).isInstanceOf(LedgerException.class);
    assertThat(woken).last().isEqualTo(new Work(true, true, true, true));
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).isOne();
  }

  @Test
  void aTimeoutKeepsTheSnapshot() {
    requests.runOnce();
    db.execute(ENQUEUE + "; update escapement.enqueued set xact = 3");
    db.execute(
        """
        create or replace function escapement.internal_ingest_work(p_since text, out requests boolean,
          out schedules boolean, out behind boolean, out commands boolean)
        language plpgsql as $$ begin raise query_canceled; end $$""");
    assertThatThrownBy(watch::runOnce).isInstanceOf(LedgerException.class);
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).as("no full search").isZero();
  }

  @Test
  void aSnapshotFromTheFutureIsWork() {
    assertThat(db.ingest().work("3:3:")).as("the control").isEqualTo(NONE);
    assertThat(db.ingest().work("4000000000:4000000000:")).isEqualTo(REQUESTS);
  }

  private Work work() {
    watch.runOnce();
    return woken.getLast();
  }
}
