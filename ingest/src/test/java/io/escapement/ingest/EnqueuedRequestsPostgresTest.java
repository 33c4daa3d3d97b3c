package io.escapement.ingest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class EnqueuedRequestsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final TestClock clock = TestClock.manual();
  private boolean listening;
  private final EnqueuedRequests requests =
      new EnqueuedRequests(db.ingest(), 100, () -> listening, clock);

  @Test
  void theLedgerIsAskedMoreOftenForAMinuteAfterARequest() {
    assertThat(requests.runOnce()).hasSeconds(20);
    db.execute("select escapement.enqueue('/app', 'a', 'work', 'a', 'acme')");
    assertThat(requests.runOnce()).hasMillis(25);
    clock.advance(Duration.ofSeconds(59));
    assertThat(requests.runOnce()).hasMillis(25);
    clock.advance(Duration.ofSeconds(1));
    assertThat(requests.runOnce()).as("until the next full search").hasSeconds(19);
  }

  @Test
  void withWakeUpsItPollsOnlyForASecondAfterEach() {
    listening = true;
    assertThat(requests.runOnce()).hasSeconds(20);

    assertThat(requests.woken(false)).isTrue();
    assertThat(requests.runOnce()).hasMillis(25);
    clock.advance(Duration.ofSeconds(1));
    assertThat(requests.runOnce()).hasSeconds(19);
  }

  @Test
  void dispatchersGetAHeadStartOnDueRequests() {
    requests.runOnce();
    db.execute("select escapement.enqueue('/app', 'a', 'work', 'a', 'acme')");

    assertThat(requests.woken(true)).isTrue();
    assertThat(requests.runOnce()).hasMillis(25);
    assertThat(db.number("select count(*) from escapement.task")).isZero();

    assertThat(requests.woken(true)).as("further ones don't extend it").isFalse();
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).isOne();
  }

  @Test
  void underLoadWakeUpsWaitForTheNextPoll() {
    db.execute("select escapement.enqueue_all('/app', '{a,b,c,d}', 'work', '{a,b,c,d}', 'acme')");
    assertThat(requests.runOnce()).hasMillis(25);
    assertThat(requests.woken(false)).isFalse();

    requests.runOnce();
    assertThat(requests.woken(false)).isTrue();
  }

  @Test
  void theTaskBehindACancelledOneGetsItsDueTime() {
    db.execute(
        """
        select escapement.set_key_mode('work', 'ORDERED');
        select escapement.enqueue_all('/app', '{a,b}', 'work', '{a,b}', 'acme', p_subjects => '{k,k}')""");
    String due =
        "select event_id from escapement.intent i join escapement.task t on t.intent_id = i.id where due_at is not null";
    requests.runOnce();
    assertThat(db.column(due)).containsExactly("a");
    db.execute("select escapement.cancel('/app', 'a')");
    clock.advance(Duration.ofMinutes(1));
    assertThat(requests.runOnce()).hasMillis(25);
    assertThat(db.column(due)).containsExactly("b");
  }

  /** The clock stands still, so no full search finds them. */
  @Test
  void requestsWhoseDeciderDiesBeforeItsCommitAreDecidedOnceByAnother() {
    requests.runOnce();
    db.execute("select escapement.enqueue_all('/app', '{a,b}', 'work', '{a,b}', 'acme')");
    try (OwnerSession dying = new OwnerSession(db)) {
      assertThat(dying.run("begin; select seen from decide_enqueued(null, false, 100)"))
          .containsExactly("2");
      // A later commit, so that a new snapshot has passed the requests.
      db.execute("select pg_current_xact_id()");
      requests.runOnce();
      dying.run("rollback");
    }
    assertThat(db.events()).isEmpty();

    requests.runOnce();

    assertThat(db.number("select count(*) from escapement.task")).isEqualTo(2);
    assertThat(db.number("select count(*) from escapement.enqueued")).isZero();
    assertThat(db.events()).filteredOn(OutboxEvent.Receipt.class::isInstance).hasSize(2);
  }

  @Test
  void lockTimeoutsRefuseNothing() {
    db.execute("select escapement.enqueue('/app', 'a', 'work', 'a', 'acme')");
    LedgerConfig usual = db.config();
    LedgerConfig impatient =
        new LedgerConfig(
            usual.url(),
            usual.user(),
            usual.password(),
            1,
            usual.connectTimeout(),
            usual.statementTimeout(),
            Duration.ofMillis(10));
    try (IngestLedger ledger = new IngestLedger(impatient, db.meters());
        OwnerSession holder = new OwnerSession(db)) {
      holder.run("begin; lock table task in share mode");
      EnqueuedRequests blocked = new EnqueuedRequests(ledger, 4, () -> false, clock);
      for (int i = 0; i < 5; i++) {
        assertThatThrownBy(blocked::runOnce).isInstanceOf(LedgerException.class);
      }
    }
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).isOne();
  }

  /** After a failover, new transactions can have ids that the snapshot has passed. */
  @Test
  void theSnapshotIsDroppedAfterAFailureAndAfterTwentySeconds() {
    String strand =
        "select escapement.enqueue('/app', random()::text, 'work', 'a', 'acme'); update escapement.enqueued set xact = 3";
    requests.runOnce();
    db.execute(strand);
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).as("the control").isZero();
    clock.advance(Duration.ofSeconds(20));
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).isOne();

    db.execute(strand + "; alter table escapement.enqueued rename to away");
    assertThatThrownBy(requests::runOnce).isInstanceOf(LedgerException.class);
    db.execute("alter table escapement.away rename to enqueued");
    requests.runOnce();
    assertThat(db.number("select count(*) from escapement.task")).isEqualTo(2);
  }
}
