package io.escapement.dispatcher.discovery;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import io.micrometer.core.instrument.Timer;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TaskFinderPostgresTest {

  private static final Duration SWEEP = Duration.ofSeconds(5);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Set<Integer> ALL = Set.copyOf(TestLedger.ALL_SLOTS);
  private static final String CLAIM = "internal_claim_next";
  private static final String SEARCH = "internal_due_lanes";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final TestClock clock = TestClock.manual();
  private final AtomicInteger early = new AtomicInteger();
  private DispatchLedger ledger;
  private TaskFinder finder;
  private int claims;

  @Test
  void aTaskWithoutAHintIsNotFoundBeforeTheSweep() {
    start(ALL);
    overdue(1, "acme", 3);
    assertThat(claimAfter(SWEEP.minusMillis(1), 9)).isEmpty();
    assertThat(calls(CLAIM)).isZero();
    assertThat(claimAfter(Duration.ofMillis(1), 9)).hasSize(1);
  }

  @Test
  void aHintCostsOneClaimAndItsRepetitionNone() {
    start(ALL);
    overdue(1, "acme", 3);
    Hint hint = hint();
    finder.hint(hint);
    assertThat(claim(9)).hasSize(1);
    finder.hint(hint);
    assertThat(claim(9)).isEmpty();
    assertThat(calls(CLAIM)).isOne();

    finder.hint(new Hint(hint.task(), "acme", 3, hint.dueAt().plusMillis(1)));
    claim(9);
    assertThat(calls(CLAIM)).as("with another due time").isEqualTo(2);
  }

  @Test
  void aHintThatIsFasterThanItsCommitIsFollowedAgainAFewTimes() {
    start(ALL);
    overdue(1, "acme", 3);
    Hint hint = hint();
    db.execute("create table public.unseen as table escapement.task; delete from escapement.task");
    finder.hint(hint);
    assertThat(claim(9)).isEmpty();
    db.execute("insert into escapement.task table public.unseen");
    assertThat(claimAfter(Duration.ofMillis(3), 9)).hasSize(1);

    finder.hint(new Hint(hint.task() + 1, "acme", 3, hint.dueAt(), Hint.STREAMED));
    for (int turn = 0; turn < 20; turn++) {
      claimAfter(Duration.ofMillis(200), 9);
    }
    assertThat(calls(CLAIM)).isEqualTo(2 + 1 + Hint.STREAMED);
  }

  @Tag("long")
  @Test
  void aTimerClaimsItsTaskWithoutASweep() {
    db.submit(db.ingest(), request("a").dueAt(Instant.now().plusSeconds(2)).build());
    start(ALL, 1_000, Duration.ofMinutes(30), System::nanoTime);
    await().pollInSameThread().until(() -> claim(9).size() == 1);
    assertThat(calls("reclaim")).isOne();
  }

  @Tag("long")
  @Test
  void timersThatDoNotFitAreLoadedLater() {
    overdue(40, "acme", 3);
    db.execute(
        "update escapement.task set tenant = id, due_at = now() + (100 + id % 40) * interval '20 ms'");
    start(ALL, 8, Duration.ofMinutes(30), System::nanoTime);
    List<ClaimedTask> all = new ArrayList<>();
    await()
        .pollInSameThread()
        .until(
            () -> {
              all.addAll(claim(99));
              assertThat(sizes().timers()).isLessThanOrEqualTo(8);
              return all.size() == 40;
            });
  }

  /** This process's clock goes on, and the database's does not. */
  @Test
  void aTimerThatHasFiredEarlyIsSetAgain() {
    db.submit(db.ingest(), request("a").dueAt(Instant.now().plusSeconds(600)).build());
    start(ALL, 1_000, Duration.ofMinutes(30), clock);
    assertThat(claimAfter(Duration.ofMinutes(5), 9)).isEmpty();
    assertThat(calls(CLAIM)).isZero();
    assertThat(claimAfter(Duration.ofMinutes(6), 9)).isEmpty();
    assertThat(early).hasValue(1);
    finder.runOnce();
    assertThat(sizes().timers()).isOne();
  }

  @Test
  void theEndOfAnothersLeaseCausesASweepWhichLeavesARenewedOne() {
    overdue(1, "acme", 3);
    db.execute("select escapement.claim_due('other', 'default', null, null, 1)");
    db.execute("update escapement.task set lease_until = now() + interval '10 minutes'");
    start(ALL, 1_000, Duration.ofMinutes(30), clock);
    claimAfter(Duration.ofMinutes(5), 9);
    assertThat(calls("reclaim")).isOne();
    claimAfter(Duration.ofMinutes(6), 9);
    assertThat(calls("reclaim")).isEqualTo(2);
    assertThat(db.column("select state || ' ' || attempt from escapement.task"))
        .containsExactly("CLAIMED 1");
  }

  /** Its transaction was open for long, and its hint was lost. */
  @Test
  void aTaskOfThePastWaitsForAFullSearchWhileThoseAreSlow() {
    startWithSlowSearches();
    overdue(1, "acme", 3);
    db.execute("update escapement.task set due_at = due_at - interval '1 hour'");
    assertThat(claimAfter(SWEEP, 9)).isEmpty();
    assertThat(claimAfter(SWEEP, 9)).isEmpty();
    assertThat(claimAfter(Duration.ofMinutes(10), 9)).hasSize(1);
  }

  @Test
  void theEndOfAPauseCausesAFullSearch() {
    overdue(1, "acme", 3);
    db.execute("update escapement.task set due_at = due_at - interval '1 hour'");
    db.execute("select escapement.set_tenant('acme'), escapement.pause('tenant', 'acme', 'test')");
    startWithSlowSearches();
    assertThat(claimAfter(SWEEP, 9)).isEmpty();
    db.execute("select escapement.resume('tenant', 'acme', 'test')");
    claimAfter(SWEEP, 9);
    assertThat(claim(9)).hasSize(1);
  }

  /** No search sees the pause. */
  @Test
  void anOldTaskThatAClaimHasLeftIsFoundAgainWithoutAFullSearch() {
    overdue(1, "acme", 3);
    startWithSlowSearches();
    db.execute("select escapement.pause('kind', 'work', 'test')");
    assertThat(claim(9)).isEmpty();
    assertThat(finder.isEmpty()).isTrue();
    db.execute("select escapement.resume('kind', 'work', 'test')");
    assertThat(claimAfter(SWEEP, 9)).hasSize(1);
  }

  @Tag("long")
  @Test
  void theSearchAfterAPauseBeginsWithTheFirstLane() {
    overdue(600, "giant", 3);
    overdue(1, "1500x", 3);
    overdue(3_500, "small", 3);
    db.execute(
        """
        update escapement.task set tenant = id + 400, due_at = now() + interval '1 day' where tenant = 'small';
        select escapement.set_tenant(name), escapement.pause('tenant', name, 'test')
        from unnest('{giant,1500x}'::text[]) name""");
    start(ALL);
    db.execute("select escapement.resume('tenant', '1500x', 'test')");
    finder.runOnce();
    assertThat(finder.isEmpty()).isTrue();
    assertThat(claim(9)).hasSize(1);
  }

  /** A copy in which the task was never done takes the database's place, as after a restore. */
  @Tag("long")
  @Test
  void anotherDatabaseCausesAFullSearch() {
    startWithSlowSearches();
    try (TestLedger copy = TestLedger.create();
        IngestLedger ingest = copy.ingest()) {
      copy.submit(ingest, request("a").build());
      copy.execute("update escapement.task set due_at = due_at - interval '1 hour'");
      db.replaceBy(copy);
    }
    await()
        .pollInSameThread()
        .ignoreException(LedgerException.class)
        .until(() -> claimAfter(SWEEP, 9).isEmpty());
    assertThat(claim(9)).hasSize(1);
  }

  @Test
  void aSlowSweepIsFollowedByAWholePause() {
    start(ALL, 1_000, SECOND, () -> clock.getAsLong() + 2 * SECOND.toNanos() * calls("reclaim"));
    claimAfter(SECOND.minusMillis(1), 9);
    assertThat(calls("reclaim")).isOne();
    claimAfter(Duration.ofMillis(1), 9);
    assertThat(calls("reclaim")).isEqualTo(2);
  }

  @Test
  void aHintIsForOwnSlotsAndASearchForAll() {
    start(Set.of(3));
    overdue(2, "acme", 4);
    finder.hint(hint());
    assertThat(finder.isEmpty()).isTrue();
    overdue(5, "acme", 3);
    db.execute("update escapement.task set due_at = now() - interval '1 second'");
    finder.hint(new Hint(Hint.ANY, "acme", 3, hint().dueAt()));
    assertThat(claim(9)).hasSize(5).extracting(ClaimedTask::slot).containsOnly(3);
    assertThat(claimAfter(SECOND, 9)).hasSize(2);
  }

  @Test
  void afterACollisionOnlyOwnSlotsAreClaimedButALastingLockIsPassed() throws SQLException {
    overdue(6, "acme", 4);
    overdue(1, "acme", 3);
    try (Connection other = lockFirst(2)) {
      start(Set.of(3));
      assertThat(claim(2)).isEmpty();
      assertThat(claim(2)).extracting(ClaimedTask::slot).containsExactly(3);
      assertThat(finder.isEmpty()).isTrue();

      assertThat(claimAfter(SWEEP, 2)).isEmpty();
      assertThat(claim(9)).hasSize(4);
      other.rollback();
    }
    assertThat(claimAfter(SWEEP, 9)).hasSize(2);
  }

  /** A cursor can't pass them, because all are due at the same instant. */
  @Test
  void lockedTasksDoNotHideThoseBehindThem() throws SQLException {
    overdue(4, "acme", 3);
    try (Connection other = lockFirst(3)) {
      start(ALL);
      assertThat(drain(1)).hasSize(1);
      other.rollback();
    }
  }

  @Test
  void aSweepDoesNotRepeatRefusalsThatClaimsAreStillPassing() throws SQLException {
    overdue(4, "acme", 3);
    try (Connection other = lockFirst(3)) {
      start(ALL);
      for (int turn = 0; turn < 3; turn++) {
        assertThat(claimAfter(SWEEP, 1)).isEmpty();
      }
      assertThat(claimAfter(SWEEP, 1)).hasSize(1);
      other.rollback();
    }
  }

  @Test
  void aLaneThatHasClaimedAgainAsksForItsRefusedTasksAtTheNextSweep() throws SQLException {
    overdue(9, "acme", 3);
    try (Connection other = lockFirst(1)) {
      start(ALL);
      assertThat(claim(1)).isEmpty();
      other.rollback();
    }
    long second = claim(1).getFirst().task();
    assertThat(claimAfter(SWEEP, 1)).extracting(ClaimedTask::task).containsExactly(second - 1);
  }

  @Tag("long")
  @Test
  void tooManyLockedTasksDoNotCutShortAClaimWithoutRefusals() throws SQLException {
    overdue(5_000, "acme", 3);
    try (Connection other = lockFirst(5_000)) {
      start(ALL);
      assertThat(drain(500)).isEmpty();
      overdue(3, "late", 3);
      db.execute("update escapement.task set expires_at = now() where tenant = 'late'");
      finder.hint(new Hint(Hint.ANY, "late", 3, hint().dueAt()));
      drain(1);
      other.rollback();
    }
    assertThat(db.number("select count(*) from escapement.task where state = 'SCHEDULED'"))
        .isEqualTo(5_000);
  }

  /** After a failover, other tasks can have their ids. */
  @Test
  void aReloadReleasesTheRefusalsThatALaneIsPassing() throws SQLException {
    overdue(3, "acme", 3);
    try (Connection other = lockFirst(3)) {
      start(ALL);
      assertThat(claim(1)).isEmpty();
      other.rollback();
    }
    finder.reload();
    assertThat(claim(9)).hasSize(3);
  }

  /** Each claim chooses one task of each lane, so a lane has one turn between two sweeps. */
  @Test
  void besideABacklogALanePassesItsLockedTasksAndThenAsksForThemAgain() throws SQLException {
    overdue(5, "acme", 3);
    overdue(200, "busy", 3);
    try (Connection other = lockFirst(4)) {
      start(ALL);
      assertThat(claimAfterSweeps(5)).filteredOn(task -> task.tenant().equals("acme")).hasSize(1);
      other.rollback();
    }
    assertThat(claimAfterSweeps(4)).filteredOn(task -> task.tenant().equals("acme")).hasSize(4);
  }

  @Test
  void besideABacklogEachSweepAsksForALockedTaskWithNothingBehindIt() throws SQLException {
    overdue(1, "acme", 3);
    overdue(200, "busy", 3);
    try (Connection other = lockFirst(1)) {
      start(ALL);
      assertThat(claimAfterSweeps(5)).extracting(ClaimedTask::tenant).containsOnly("busy");
      other.rollback();
    }
    assertThat(claimAfterSweeps(1)).extracting(ClaimedTask::tenant).contains("acme");
  }

  @Tag("long")
  @Test
  void tooManyLockedTasksOrLanesCauseNoBusyLoop() throws SQLException {
    overdue(6_000, "acme", 3);
    try (Connection other = lockFirst(6_000)) {
      start(ALL);
      assertThat(drain(500)).isEmpty();
      other.rollback();
    }
    db.execute("update escapement.task set tenant = id % 6");
    try (Connection other = lockFirst(6_000)) {
      start(ALL, 1, SWEEP, clock);
      long searches = calls(SEARCH);
      assertThat(drain(500)).isEmpty();
      assertThat(calls(SEARCH)).isEqualTo(searches);
      other.rollback();
    }
  }

  @Tag("long")
  @Test
  void anOverdueBacklogBesideAPausedTenantDoesNotCutTheHorizonShort() {
    overdue(600, "paused", 3);
    overdue(1, "later", 3);
    db.execute("update escapement.task set due_at = now() + interval '10 minutes'");
    db.execute(
        "select escapement.set_tenant('paused'), escapement.pause('tenant', 'paused', 'test')");
    overdue(2_000, "acme", 3);
    start(ALL);
    assertThat(sizes().timers()).isOne();
    claimAfter(SWEEP, 1);
    assertThat(calls("horizon")).isOne();
  }

  @Test
  void aFullLimitIsAskedAgainAtItsTimeOrWhenOneOfItsTasksEnds() {
    db.execute("select escapement.set_dispatch_limit('kind', 'work', 1)");
    overdue(50, "acme", 3);
    start(ALL);
    ClaimedTask first = drain(9).getFirst();
    long asked = calls(CLAIM);
    assertThat(sizes().throttled()).isOne();
    claim(9);
    assertThat(calls(CLAIM)).isEqualTo(asked);
    assertThat(claimAfter(SECOND, 9)).isEmpty();
    assertThat(calls(CLAIM)).isEqualTo(asked + 1);

    db.execute("select escapement.observe('{%d}', '{1}', '{COMPLETED}')".formatted(first.task()));
    finder.ended(first);
    assertThat(claim(9)).extracting(ClaimedTask::task).containsExactly(first.task() + 1);
  }

  @Test
  void manyFullLimitsOfTenantsDoNotHideAnotherTenant() {
    for (int n = 0; n < 40; n++) {
      db.execute(
          "select escapement.set_tenant('t%d'), escapement.set_dispatch_limit('tenant', 't%<d', 1)"
              .formatted(n));
      overdue(15, "t" + n, 3);
    }
    overdue(5, "zeta", 3);
    start(ALL);
    assertThat(drain(4)).hasSize(45);
    assertThat(sizes().throttled()).isEqualTo(40);
  }

  /** The first tasks of the route are all of a tenant that is paused. */
  @Tag("long")
  @Test
  void thousandsOfLanesBehindABacklogAreFoundInSteps() {
    overdue(600, "giant", 3);
    db.execute(
        "select escapement.set_tenant('giant'), escapement.pause('tenant', 'giant', 'test')");
    overdue(2_500, "small", 3);
    db.execute("update escapement.task set tenant = id where tenant = 'small'");
    start(ALL);
    assertThat(sizes().ready()).isEqualTo(1_000);
    finder.runOnce();
    finder.runOnce();
    assertThat(sizes().ready()).isEqualTo(2_500);
    finder.runOnce();
    assertThat(calls(SEARCH)).isEqualTo(3);
  }

  @Test
  void lanesThatDoNotFitAreFoundAgain() {
    overdue(100, "small", 3);
    db.execute("update escapement.task set tenant = id");
    start(ALL, 4, SWEEP, clock);
    assertThat(sizes().ready()).isEqualTo(16);
    assertThat(drain(500)).hasSize(100);
  }

  /** More of them than one claim is offered. */
  @Test
  void manyTenantsTakeTurnsByTheirWeights() {
    db.execute("select escapement.set_tenant('heavy', p_weight => 20)");
    overdue(200, "heavy", 3);
    overdue(3 * 99, "small", 3);
    db.execute("update escapement.task set tenant = id % 99 where tenant = 'small'");
    start(ALL);
    List<String> served = new ArrayList<>();
    while (served.stream().distinct().count() < 100) {
      claim(32).forEach(task -> served.add(task.tenant()));
    }
    // All have had a turn before the backlogs have ended, and the heavy one a longer turn.
    assertThat(served.size()).isLessThan(450);
    assertThat(served.stream().filter("heavy"::equals).count()).isGreaterThan(5);
  }

  @Test
  void aDispatcherWithOtherKindGrantsIsAnotherService() {
    searchesInASecondBeside("{work}");
    db.execute("update escapement.process set login = 'another'");
    db.execute("insert into escapement.kind_grant values ('another', 'other', true, true, true)");
    assertThat(db.column("select escapement.shares_queue('default', '{work}', '{local}')"))
        .containsExactly("t");
  }

  @Test
  void theSlotsOfAnotherServiceAreSearchedFourTimesASecond() {
    assertThat(searchesInASecondBeside("{other}")).isEqualTo(4);
  }

  @Test
  void theSlotsOfADispatcherWithTheSameHandlersAreSearchedOnceASecond() {
    assertThat(searchesInASecondBeside("{work}")).isOne();
  }

  private long searchesInASecondBeside(String kinds) {
    db.execute(
        """
        select escapement.report_process(gen_random_uuid(), 'dispatcher', 'host', 1, '1', 'RUNNING',
          255, '{default}', '%s', '{local}', '{}', '{}', '{}', '{}');
        update escapement.process set seen_at = now() + interval '1 hour'"""
            .formatted(kinds));
    start(Set.of());
    for (int turn = 0; turn < 20; turn++) {
      claimAfter(Duration.ofMillis(50), 9);
    }
    return calls(SEARCH) - 1;
  }

  private void start(Set<Integer> slots) {
    start(slots, 1_000, SWEEP, clock);
  }

  @AfterEach
  void closeLedger() {
    if (ledger != null) {
      ledger.close();
    }
  }

  private void startWithSlowSearches() {
    start(ALL, 1_000, SWEEP, () -> clock.getAsLong() + SECOND.toNanos() * calls(SEARCH));
  }

  private void start(Set<Integer> slots, int knownLimit, Duration sweep, LongSupplier nanoClock) {
    closeLedger();
    ledger = db.dispatcher(db.config());
    var settings =
        new TaskFinder.Settings(new Discovery.Wheel(), knownLimit, Duration.ofHours(1), sweep, 100);
    WorkFilter work = new WorkFilter(Set.of("work"), Set.of("local"));
    finder = new TaskFinder("default", work, settings, ledger, early::incrementAndGet, nanoClock);
    finder.setSlots(slots);
    finder.runOnce();
  }

  /** Claims until the ledger is no longer asked. */
  private List<ClaimedTask> drain(int atOnce) {
    List<ClaimedTask> all = new ArrayList<>();
    for (int before = -1; before != claims; ) {
      before = claims;
      all.addAll(claim(atOnce));
      assertThat(claims).isLessThan(200);
    }
    return all;
  }

  private List<ClaimedTask> claimAfterSweeps(int sweeps) {
    List<ClaimedTask> all = new ArrayList<>();
    for (int sweep = 0; sweep < sweeps; sweep++) {
      all.addAll(claimAfter(SWEEP, 2));
    }
    return all;
  }

  private List<ClaimedTask> claimAfter(Duration time, int most) {
    clock.advance(time);
    return claim(most);
  }

  private List<ClaimedTask> claim(int most) {
    List<ClaimedTask> tasks = new ArrayList<>();
    finder.runOnce();
    finder.claim(
        room(most),
        Set.of(),
        next -> {
          NextClaim.Result result = ledger.claims().claimNext("w/" + ++claims, "w", next);
          for (ClaimAnswer answer : result.answers()) {
            if (answer instanceof ClaimAnswer.Claimed claimed) {
              tasks.add(claimed.lease());
            }
          }
          return result;
        });
    return tasks;
  }

  private static ClaimRoom room(int tasks) {
    return new ClaimRoom(tasks, tasks, Map.of(), Map.of(), Set.of());
  }

  private TaskFinder.Sizes sizes() {
    return finder.sizes(room(1));
  }

  /** As the relay sends it, for the newest task. */
  private Hint hint() {
    String newest = " from escapement.task order by id desc limit 1";
    long micros = db.number("select escapement.to_micros(due_at)" + newest);
    return new Hint(
        db.number("select id" + newest),
        "acme",
        (int) db.number("select slot" + newest),
        LedgerClock.instant(1_000 * micros),
        Hint.STREAMED);
  }

  private Connection lockFirst(int tasks) throws SQLException {
    Connection connection = db.connection();
    connection.setAutoCommit(false);
    try (Statement statement = connection.createStatement()) {
      statement.execute("select from escapement.task order by id limit " + tasks + " for update");
    }
    return connection;
  }

  private long calls(String function) {
    return db.meters().find("escapement.ledger.call").tag("call", function).timers().stream()
        .mapToLong(Timer::count)
        .sum();
  }

  /** Adds tasks that were due at one instant, some seconds ago. */
  private void overdue(int count, String tenant, int slot) {
    db.execute(
        """
        with intent as (
          insert into escapement.intent (id, namespace, event_id, tenant, kind, slot, first_task,
            task_count, value, issued_at, last_issued_at)
          select id, '/test', id, '%s', 'work', %d, id, 1, '', now(), now()
          from (select nextval('escapement.task_id') as id from generate_series(1, %d)) n
          returning *)
        insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
          due_at, tries_left)
        select id, id, tenant, kind, 'local', 'default', slot, 0, 'SCHEDULED',
               now() - interval '1 minute', 1
        from intent order by id"""
            .formatted(tenant, slot, count));
  }
}
