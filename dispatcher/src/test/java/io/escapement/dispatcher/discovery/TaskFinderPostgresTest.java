package io.escapement.dispatcher.discovery;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.WorkFilter;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TaskFinderPostgresTest {

  private static final Duration SWEEP = Duration.ofMinutes(10);

  /** After this time the timers of due tasks have fired. */
  private static final Duration TICK = Duration.ofMillis(2);

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private final TestClock clock = TestClock.manual();

  /** Its transaction was open for long, and its hint was lost. */
  @Test
  void aTaskThatAppearsAmongThoseOfThePastIsFound() {
    Duration sweep = Duration.ofMillis(50);
    TaskFinder finder = loaded(sweep);
    submit();
    db.execute("update escapement.task set due_at = due_at - interval '1 hour', slot = 3");
    // Each sweep searches the next slot.
    assertThat(readyAfter(finder, sweep)).isZero();
    assertThat(readyAfter(finder, sweep)).isZero();
    assertThat(readyAfter(finder, sweep)).isOne();
  }

  /** A copy in which the task was never done takes the database's place, as after a restore. */
  @Test
  void aTaskOfThePastIsFoundAtOnceInAnotherDatabase() {
    Duration sweep = Duration.ofMillis(50);
    TaskFinder finder = loaded(sweep);
    try (TestLedger copy = TestLedger.create();
        IngestLedger ingest = copy.ingest()) {
      copy.submit(ingest, request("a").build());
      copy.execute("update escapement.task set due_at = due_at - interval '1 hour', slot = 200");
      db.replaceBy(copy);
    }
    await()
        .pollInSameThread()
        .ignoreException(LedgerException.class)
        .until(() -> readyAfter(finder, sweep) >= 0);
    readyAfter(finder, sweep);
    assertThat(readyAfter(finder, sweep)).isOne();
  }

  @Test
  void aTaskWithoutAHintIsNotFoundBeforeTheSweep() {
    TaskFinder finder = loaded(SWEEP);
    submit();
    assertThat(readyAfter(finder, SWEEP.minusMillis(1))).isZero();
    // The sweep finds the task, whose timer fires with the wheel's next tick at the latest.
    readyAfter(finder, Duration.ofMillis(1));
    assertThat(readyAfter(finder, Duration.ofMillis(1))).isOne();
  }

  @Test
  void aHintThatArrivesAfterItsTaskHasEndedIsIgnoredOnce() {
    TaskFinder finder = loaded(SWEEP);
    ClaimedTask task = ended(finder);
    assertThat(readyAfterHint(finder, task, task.dueAt())).isZero();
    assertThat(readyAfterHint(finder, task, task.dueAt())).isOne();
  }

  @Test
  void aHintWithAnotherDueTimeIsFollowedAfterItsTaskHasEnded() {
    TaskFinder finder = loaded(SWEEP);
    ClaimedTask task = ended(finder);
    assertThat(readyAfterHint(finder, task, task.dueAt().plusNanos(1_000))).isOne();
  }

  @Test
  void anothersLeaseThatWasRenewedIsNotStolenAndGetsANewTimer() {
    submit();
    ClaimedTask task = claimOne();
    db.execute("update escapement.task set lease_until = now() + interval '20 min'");
    TaskFinder finder = finder(1_000, SWEEP, System::nanoTime);
    finder.setSlots(Set.copyOf(TestLedger.ALL_SLOTS));
    readyAfter(finder, Duration.ZERO);
    assertThat(finder.cache().timers()).isOne();
    // What a load would have armed just before the renewal.
    Horizon.Entry seen =
        new Horizon.Entry(task.task(), task.tenant(), task.slot(), task.dueAt(), true);
    finder.cache().arm(seen);
    long sweeps = calls("reclaim");

    await()
        .pollInSameThread()
        .until(
            () ->
                readyAfter(finder, Duration.ZERO) == 0
                    && calls("reclaim") > sweeps
                    && finder.cache().timers() == 1);

    assertThat(db.column("select state || ' ' || attempt from escapement.task"))
        .containsExactly("CLAIMED 1");
  }

  private ClaimedTask claimOne() {
    ClaimAnswer answer =
        claimDue(db.dispatcher(), "owner", "default", TestLedger.ALL_SLOTS, WorkFilter.ANY, 1)
            .getFirst();
    return ((ClaimAnswer.Claimed) answer).lease();
  }

  private ClaimedTask ended(TaskFinder finder) {
    submit();
    ClaimedTask task = claimOne();
    finder.cache().settled(task, null);
    return task;
  }

  private int readyAfterHint(TaskFinder finder, ClaimedTask task, Instant dueAt) {
    Hint hint = new Hint(task.task(), task.tenant(), task.slot(), LedgerClock.epochNanos(dueAt));
    finder.cache().hint(List.of(hint));
    // The database's clock has gone on since the load, and the manual one has not.
    return readyAfter(finder, Duration.ofMinutes(2));
  }

  @Test
  void aTimerFiresWhenItsTaskIsDue() {
    submit();
    db.execute("update escapement.task set due_at = now() + interval '8 minutes'");
    TaskFinder finder = loaded(SWEEP);
    assertThat(readyAfter(finder, Duration.ofMinutes(5))).isZero();
    assertThat(readyAfter(finder, Duration.ofMinutes(4))).isOne();
  }

  @Test
  void aSlowSweepIsFollowedByAWholePause() {
    // Each sweep takes longer than the pause.
    Duration sweep = Duration.ofSeconds(1);
    TaskFinder finder =
        finder(1_000, sweep, () -> clock.getAsLong() + 2 * sweep.toNanos() * calls("reclaim"));
    finder.setSlots(Set.copyOf(TestLedger.ALL_SLOTS));
    readyAfter(finder, Duration.ZERO);
    readyAfter(finder, sweep.minusMillis(1));
    assertThat(calls("reclaim")).isOne();
    readyAfter(finder, Duration.ofMillis(1));
    assertThat(calls("reclaim")).isEqualTo(2);
  }

  @Test
  void nothingIsReadWithoutRoom() {
    overdue(100, "work", 3);
    TaskFinder finder = finder(10, SWEEP, clock);
    finder.setSlots(Set.of(3));
    readyAfter(finder, Duration.ZERO);
    long reads = calls("horizon");
    assertThat(readyAfter(finder, SWEEP)).isEqualTo(10);
    assertThat(calls("horizon")).isEqualTo(reads);
    finder.cache().forget(Objects.requireNonNull(finder.cache().next()).id);
    readyAfter(finder, SWEEP);
    assertThat(calls("horizon")).as("the control: with room").isGreaterThan(reads);
  }

  @Test
  void overdueTasksOfOtherSlotsAreTakenOverWhileOwnTasksWait() {
    overdue(5, "work", 3);
    TaskFinder finder = finder(1_000, SWEEP, clock);
    finder.setSlots(Set.of(3));
    readyAfter(finder, Duration.ZERO);
    assertThat(readyAfter(finder, TICK)).isEqualTo(5);
    overdue(2, "work", 4);
    readyAfter(finder, Duration.ofSeconds(1));
    assertThat(readyAfter(finder, TICK)).isEqualTo(7);
  }

  /** Nothing is claimed here, as if the kind were throttled. */
  @Test
  void aKindsBacklogInOtherSlotsHidesNoOtherKind() {
    db.execute("select escapement.define_kind('mail')");
    overdue(500, "mail", 4);
    overdue(1, "work", 4);
    TaskFinder finder = finder(1_000, SWEEP, clock);
    finder.setSlots(Set.of(3));
    for (int turn = 0; turn < 3; turn++) {
      readyAfter(finder, Duration.ofSeconds(1));
    }
    assertThat(
            Stream.generate(finder.cache()::next).takeWhile(Objects::nonNull).map(task -> task.id))
        .contains(db.number("select id from escapement.task where kind = 'work'"));
  }

  @Test
  void aBacklogInOtherSlotsIsReadAgainAtOnceOnlyIfItCanBeClaimed() {
    overdue(500, "work", 4);
    TaskFinder finder = finder(1_000, SWEEP, clock);
    readyAfter(finder, Duration.ZERO);
    readyAfter(finder, TICK);
    long reads = calls("horizon");
    long first = Objects.requireNonNull(finder.cache().next()).id;
    Stream.generate(finder.cache()::next)
        .takeWhile(Objects::nonNull)
        .forEach(task -> finder.cache().forget(task.id));
    readyAfter(finder, TICK);
    assertThat(calls("horizon")).isEqualTo(reads);
    finder.claimed(new LeaseKey(first, 1));
    readyAfter(finder, TICK);
    assertThat(calls("horizon")).isGreaterThan(reads);
  }

  @Test
  void aDispatcherWithOtherKindGrantsIsAnotherService() {
    readsInASecondBeside("{work}");
    db.execute("update escapement.process set login = 'another'");
    db.execute("insert into escapement.kind_grant values ('another', 'other', true, true, true)");
    assertThat(db.column("select escapement.shares_queue('default', '{work}', '{local}')"))
        .containsExactly("t");
  }

  @Test
  void theSlotsOfAnotherServiceAreReadFourTimesASecond() {
    assertThat(readsInASecondBeside("{other}")).isEqualTo(4);
  }

  @Test
  void theSlotsOfADispatcherWithTheSameHandlersAreReadOnceASecond() {
    assertThat(readsInASecondBeside("{work}")).isOne();
  }

  private long readsInASecondBeside(String kinds) {
    db.execute(
        """
        select escapement.report_process(gen_random_uuid(), 'dispatcher', 'host', 1, '1', 'RUNNING',
          255, '{default}', '%s', '{local}', '{}', '{}', '{}', '{}');
        update escapement.process set seen_at = now() + interval '1 hour'"""
            .formatted(kinds));
    TaskFinder finder = finder(1_000, SWEEP, clock);
    readyAfter(finder, Duration.ZERO);
    long before = calls("horizon");
    for (int turn = 0; turn < 20; turn++) {
      readyAfter(finder, Duration.ofMillis(50));
    }
    return calls("horizon") - before;
  }

  private long calls(String function) {
    return db.meters().find("escapement.ledger.call").tag("call", function).timers().stream()
        .mapToLong(Timer::count)
        .sum();
  }

  /** Adds tasks that were due a few seconds ago. */
  private void overdue(int count, String kind, int slot) {
    db.execute(
        """
        insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
          due_at, tries_left)
        select nextval('escapement.task_id'), 0, 'acme', '%s', 'local', 'default', %d, 0,
               'SCHEDULED', now() - interval '10 seconds', 1
        from generate_series(1, %d)"""
            .formatted(kind, slot, count));
  }

  private TaskFinder finder(int knownLimit, Duration sweep, LongSupplier nanoClock) {
    var settings =
        new TaskFinder.Settings(new Discovery.Wheel(), knownLimit, Duration.ofHours(1), sweep, 100);
    return new TaskFinder("default", settings, db.dispatcher(), nanoClock);
  }

  private TaskFinder loaded(Duration sweep) {
    TaskFinder finder = finder(1_000, sweep, clock);
    finder.setSlots(Set.copyOf(TestLedger.ALL_SLOTS));
    assertThat(readyAfter(finder, Duration.ZERO)).isZero();
    return finder;
  }

  private int readyAfter(TaskFinder finder, Duration time) {
    clock.advance(time);
    finder.runOnce(new TaskFinder.Wanted(WorkFilter.ANY, Set.of(), Set.of()));
    return finder.cache().ready();
  }

  private void submit() {
    db.submit(db.ingest(), request("a").build());
  }
}
