package io.escapement.dispatcher.discovery;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.Prelude;
import io.escapement.ledger.TestClock;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.WorkFilter;
import io.micrometer.core.instrument.Timer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class TaskFinderPostgresTest {

  /** What keeps a claim from admitting. {@code NONE} is the control. */
  enum Obstacle {
    NONE,
    READY_BACKLOG,
    SEARCH,
    NO_ROOM,
    MANY_TENANTS,
    MANY_HINTS
  }

  private record EmptyAdmission() implements Prelude {
    @Override
    public String statements() {
      return "select 1; ";
    }

    @Override
    public int bind(PreparedStatement statement) {
      return 0;
    }

    @Override
    public void committed(List<ResultSet> results) {}
  }

  private static final Duration SWEEP = Duration.ofSeconds(5);
  private static final Duration SECOND = Duration.ofSeconds(1);
  private static final Set<Integer> ALL = Set.copyOf(TestLedger.ALL_SLOTS);
  private static final String CLAIM = "internal_claim";
  private static final String RECLAIM = "internal_reclaim";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final TestClock clock = TestClock.manual();
  private final AtomicInteger early = new AtomicInteger();
  private DispatchLedger ledger;
  private TaskFinder finder;
  private int claims;
  private int searches;

  @Test
  void aTaskWithoutAHintIsNotFoundBeforeTheSweep() {
    startEmpty(ALL);
    overdue(1, "acme", 3);
    assertThat(claimAfter(SWEEP.minusMillis(1), 9)).isEmpty();
    assertThat(calls(CLAIM)).isOne();
    assertThat(claimAfter(Duration.ofMillis(1), 9)).hasSize(1);
  }

  @Test
  void aHintCostsOneClaimAndItsRepetitionNone() {
    startEmpty(ALL);
    overdue(1, "acme", 3);
    Hint hint = hint();
    finder.hint(hint);
    assertThat(claim(9)).hasSize(1);
    finder.hint(hint);
    assertThat(claim(9)).isEmpty();
    assertThat(calls(CLAIM) - searches).isOne();

    finder.hint(new Hint(hint.task(), "acme", 3, hint.dueAt().plusMillis(1)));
    claim(9);
    assertThat(calls(CLAIM) - searches).as("with another due time").isEqualTo(2);
  }

  @Test
  void aHintThatIsFasterThanItsCommitIsFollowedAgainAFewTimes() {
    startEmpty(ALL);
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
    assertThat(calls(CLAIM) - searches).isEqualTo(2 + 1 + Hint.STREAMED);
  }

  @Tag("long")
  @Test
  void aTimerClaimsItsTaskWithoutASweep() {
    db.submit(db.ingest(), request("a").dueAt(Instant.now().plusSeconds(2)).build());
    start(ALL, 1_000, Duration.ofMinutes(30), System::nanoTime);
    await().pollInSameThread().until(() -> claim(9).size() == 1);
    assertThat(calls(RECLAIM)).isOne();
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
    assertThat(calls(CLAIM) - searches).isZero();
    assertThat(claimAfter(Duration.ofMinutes(6), 9)).isEmpty();
    assertThat(early).hasValue(1);
    finder.runOnce();
    assertThat(sizes().timers()).isOne();
  }

  @Test
  void theEndOfAnothersLeaseCausesASweepWhichLeavesARenewedOne() {
    overdue(1, "acme", 3);
    db.execute("select escapement.worker_fetch('other', 'default')");
    db.execute("update escapement.task set lease_until = now() + interval '10 minutes'");
    start(ALL, 1_000, Duration.ofMinutes(30), clock);
    claimAfter(Duration.ofMinutes(5), 9);
    assertThat(calls(RECLAIM)).isOne();
    claimAfter(Duration.ofMinutes(6), 9);
    assertThat(calls(RECLAIM)).isEqualTo(2);
    assertThat(db.column("select state || ' ' || attempt from escapement.task"))
        .containsExactly("CLAIMED 1");
  }

  @Test
  void aSlowSweepIsFollowedByAWholePause() {
    start(ALL, 1_000, SECOND, () -> clock.getAsLong() + 2 * SECOND.toNanos() * calls(RECLAIM));
    claimAfter(SECOND.minusMillis(1), 9);
    assertThat(calls(RECLAIM)).isOne();
    claimAfter(Duration.ofMillis(1), 9);
    assertThat(calls(RECLAIM)).isEqualTo(2);
  }

  @Test
  void aHintIsForOwnSlotsAndASearchForAll() {
    startEmpty(Set.of(3));
    overdue(1, "acme", 4);
    finder.hint(hint());
    assertThat(finder.isEmpty()).isTrue();
    assertThat(claimAfter(SECOND, 9)).hasSize(1);
  }

  @Test
  void aTenantWithManyHintsGetsAllItsTasksWithoutASearch() {
    startEmpty(ALL);
    for (int n = 0; n < 20; n++) {
      overdue(1, "acme", 3);
      finder.hint(hint());
    }
    assertThat(drain(5)).hasSize(20);
    assertThat(searches).isOne();
  }

  @Test
  void hintsThatDoNotFitCauseASearch() {
    start(ALL, 2, SWEEP, clock);
    claim(9);
    for (int n = 0; n < 3; n++) {
      overdue(1, "t" + n, 3);
      Hint hint = hint();
      finder.hint(new Hint(hint.task(), "t" + n, 3, hint.dueAt()));
    }
    assertThat(claim(9)).hasSize(3);
  }

  @Test
  void aSearchFollowsAClaimThatHasFailed() {
    startEmpty(ALL);
    overdue(1, "acme", 3);
    finder.hint(hint());
    loseClaim();
    assertThat(claim(9)).hasSize(1);
  }

  /** A search that went on from its cursor would take many sweeps to pass the timers' lanes. */
  @Test
  void behindABacklogTheSearchAfterAFailedClaimStartsOver() {
    overdue(200, "busy", 3);
    overdue(900, "timers", 3);
    db.execute(
        "update escapement.task set tenant = id, due_at = now() + '1 day' where tenant = 'timers'");
    start(ALL);
    assertThat(claim(1)).hasSize(1);
    overdue(1, "acme", 3);
    finder.hint(hint());
    loseClaim();
    assertThat(claim(9)).extracting(ClaimedTask::tenant).contains("acme");
  }

  private void loseClaim() {
    assertThatIllegalStateException()
        .isThrownBy(
            () ->
                finder.claim(
                    room(1),
                    next -> {
                      throw new IllegalStateException("lost");
                    }));
  }

  @Test
  void aSearchThatIsNotCompleteIsContinuedBeforeTheNextSweep() {
    overdue(1_000, "giant", 3);
    db.execute(
        "select escapement.set_tenant('giant'), escapement.pause('tenant', 'giant', 'test')");
    overdue(1_100, "timers", 3);
    db.execute(
        "update escapement.task set tenant = id, due_at = now() + '1 day' where tenant = 'timers'");
    db.execute(
        "update escapement.task set due_at = due_at - id * interval '1 ms' where tenant = 'giant'");
    overdue(1, "zeta", 3);
    start(ALL, 1_000, Duration.ofMinutes(30), clock);
    assertThat(claim(9)).isEmpty();
    assertThat(claimAfter(Duration.ofMinutes(10), 9)).hasSize(1);
  }

  @Test
  void aSearchOrABacklogThatWaitsForRoomCausesNoBusyLoop() {
    overdue(3, "acme", 3);
    start(ALL);
    assertThat(finder.isEmpty()).isFalse();
    assertThat(finder.idleNanos()).isPositive();
    claim(1);
    finder.runOnce();
    assertThat(finder.idleNanos()).isPositive();
    ClaimRoom full = new ClaimRoom(9, 9, Map.of("work", 0), Map.of(), Set.of());
    assertThat(finder.claim(full, next -> fail("asked"))).isFalse();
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
    assertThat(calls("internal_timers")).isOne();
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
    List<ClaimedTask> all = drain(4);
    assertThat(all).hasSize(45);
    assertThat(sizes().throttled()).isPositive();

    // Its lane is stored, and would wait for an hour.
    db.execute("update escapement.stored_lane set turn = turn + '1 hour'");
    String tenant = db.column("select tenant from escapement.stored_lane").getFirst();
    ClaimedTask ended = all.stream().filter(t -> t.tenant().equals(tenant)).findAny().orElseThrow();
    db.execute("select escapement.observe('{%d}', '{1}', '{COMPLETED}')".formatted(ended.task()));
    finder.ended(ended);
    assertThat(claim(9)).extracting(ClaimedTask::tenant).containsExactly(tenant);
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
    startEmpty(Set.of());
    for (int turn = 0; turn < 20; turn++) {
      claimAfter(Duration.ofMillis(50), 9);
    }
    return searches - 1L;
  }

  @ParameterizedTest
  @EnumSource
  void onlyAnIdleClaimAdmitsRequests(Obstacle obstacle) {
    ClaimRoom room = startWith(obstacle);
    finder.requested(7, true);
    assertThat(requestsFrom(room)).isEqualTo(obstacle == Obstacle.NONE ? 7 : 0);
    assertThat(requestsFrom(room(9))).as("the next claim").isZero();
  }

  @ParameterizedTest
  @EnumSource
  void onlyAnIdleClaimTakesAnOffer(Obstacle obstacle) {
    ClaimRoom room = startWith(obstacle);
    AdmissionOffer offer = offer();
    assertThat(runsAnAdmission(room)).isEqualTo(obstacle == Obstacle.NONE);
    finder.endOffer();
    assertThat(offer.await()).as("taken").isEqualTo(obstacle == Obstacle.NONE);
  }

  @Test
  void aClaimThatAdmitsRequestsTakesNoOffer() {
    startEmpty(ALL);
    finder.requested(7, true);
    AdmissionOffer offer = offer();
    NextClaim sent = send(room(9)).orElseThrow();
    assertThat(sent.requestsFrom()).isEqualTo(7);
    assertThat(sent.admission()).isNull();
    assertThat(offer.await()).as("taken").isFalse();
  }

  /** The finder owns slot 3, and a transaction's slot is its number modulo 256. */
  @ParameterizedTest
  @CsvSource({"259, false, 259", "260, false, 0", "260, true, 260"})
  void aTransactionIsAdmittedIfItIsOwnOrItsSlotIs(long transaction, boolean own, long admitted) {
    startEmpty(Set.of(3));
    finder.requested(transaction, own);
    assertThat(requestsFrom(room(9))).isEqualTo(admitted);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anOfferRunsUnlessIngestHasWithdrawnIt(boolean withdrawn) {
    startEmpty(ALL);
    AdmissionOffer offer = offer();
    if (withdrawn) {
      assertThat(offer.await()).as("taken").isFalse();
    }
    assertThat(runsAnAdmission(room(9))).isEqualTo(!withdrawn);
  }

  /** Returns the room of the next claim. */
  private ClaimRoom startWith(Obstacle obstacle) {
    overdue(obstacle == Obstacle.READY_BACKLOG ? 50 : 0, "acme", 3);
    start(ALL);
    if (obstacle != Obstacle.SEARCH) {
      claim(1);
    }
    if (obstacle == Obstacle.MANY_TENANTS || obstacle == Obstacle.MANY_HINTS) {
      for (int task = 1; task <= 9; task++) {
        String tenant = obstacle == Obstacle.MANY_TENANTS ? "t" + task : "acme";
        finder.hint(new Hint(task, tenant, 3, Instant.now().minusSeconds(60)));
      }
    }
    return room(obstacle == Obstacle.NO_ROOM ? 0 : 9);
  }

  private AdmissionOffer offer() {
    AdmissionOffer offer = new AdmissionOffer(new EmptyAdmission());
    finder.offered(offer);
    return offer;
  }

  private long requestsFrom(ClaimRoom room) {
    return send(room).map(NextClaim::requestsFrom).orElse(0L);
  }

  private boolean runsAnAdmission(ClaimRoom room) {
    return send(room).map(NextClaim::admission).isPresent();
  }

  /** The claim that the finder makes now, if any. */
  private Optional<NextClaim> send(ClaimRoom room) {
    List<NextClaim> sent = new ArrayList<>();
    finder.claim(
        room,
        next -> {
          sent.add(next);
          return ledger.claims().claimNext("w/" + ++claims, "w", next);
        });
    return sent.stream().findFirst();
  }

  /** Starts, and answers the first search. */
  private void startEmpty(Set<Integer> slots) {
    start(slots);
    assertThat(claim(9)).isEmpty();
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
        next -> {
          searches += next.search() ? 1 : 0;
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
