package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.TestLedger.ALL_SLOTS;
import static io.escapement.ledger.operations.Attribution.because;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.DueClaims;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.operations.OperatorLedger.Resolution;
import io.escapement.ledger.operations.OperatorLedger.ResolveResult;
import io.escapement.ledger.operations.Violation;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A process leaves with {@code Runtime.halt} at each boundary that has a name, and a new connection
 * reads what is there. Before the commit that is nothing, and the seat is as it was; after it, it
 * is all, and who asks again is told so.
 */
@Tag("long")
class LedgerCrashTest {

  private static final byte[] EFFECT = "done".getBytes(StandardCharsets.UTF_8);

  private static final String FETCH =
      "select token from escapement.worker_fetch('w', 'default', %d)";

  private CrashSite site;
  private TestLedger db;
  private IngestLedger ingest;
  private DispatchLedger worker;
  private TestOperator operator;

  @BeforeEach
  void open() {
    site = CrashSite.open();
    db = site.db();
    ingest = site.ingest();
    worker = site.worker();
    operator = site.operator();
  }

  @AfterEach
  void close() {
    site.close();
  }

  @AfterAll
  static void endSpare() {
    CrashSite.endSpare();
  }

  // Admission.

  @Test
  void aCrashBetweenIntentAndTaskLeavesNeither() throws Exception {
    Map<String, List<String>> before = LedgerImage.of(db);
    Gate.closedBefore(
        db,
        "task",
        () -> {
          site.crash(
              s -> {
                s.haltAtGate();
                return s.admit(request("a")).toString();
              });
          assertThat(LedgerImage.of(db)).isEqualTo(before);
        });
    assertThat(operator.audit()).isEmpty();
    assertThat(db.submit(ingest, request("a").build())).containsExactly(Decision.ACCEPTED);
  }

  /** The control: an intent and its task in two transactions, and the audit finds what is left. */
  @Test
  void anIntentCommittedBeforeItsTaskIsFoundByTheAudit() {
    site.crash(
        s -> {
          s.run(WrongSql.intent("a"));
          s.halt();
          return "";
        });
    assertThat(operator.audit()).extracting(Violation::invariant).contains("REF");
  }

  @Test
  void aCrashBeforeTheAdmissionsCommitLeavesNothing() {
    UUID topic = UUID.randomUUID();
    operator.setTenant("acme", 100, 10_000, 1, "a new tenant is decided in two tries");
    Map<String, List<String>> before = LedgerImage.of(db);
    site.crash(admission(topic, true));
    assertThat(LedgerImage.of(db)).isEqualTo(before);
    assertThat(operator.audit()).isEmpty();
    assertThat(decide(ChildSession.batch(topic, request("a")))).isEqualTo(Decision.ACCEPTED);
  }

  @Test
  void aCrashAfterTheAdmissionsCommitLeavesAllAndTheSameRequestIsAReplay() {
    UUID topic = UUID.randomUUID();
    operator.setTenant("acme", 100, 10_000, 1, "a new tenant is decided in two tries");
    site.crash(admission(topic, false));
    assertThat(operator.audit()).isEmpty();
    assertThat(db.column("select state from escapement.task")).containsExactly("SCHEDULED");
    assertThat(site.use()).containsExactly("1,2", "1,2");
    assertThat(ingest.admit(ChildSession.batch(topic, request("a"))))
        .as("the position has moved with it")
        .isInstanceOf(Admission.Fenced.class);
    assertThat(db.submit(ingest, request("a").build())).containsExactly(Decision.REPLAY);
    assertThat(site.use()).containsExactly("1,2", "1,2");
  }

  @Test
  void aReservationIsExactAfterACrashOnEitherSideOfAnAdmissionsCommit() {
    UUID topic = UUID.randomUUID();
    String unused = "select unused_tasks from escapement.budget where tenant = ''";
    db.execute("select escapement.set_tenant('acme', p_reserved_tasks => 3)");
    site.crash(admission(topic, true));
    assertThat(db.number(unused)).isEqualTo(3);
    site.crash(admission(topic, false));
    assertThat(db.number(unused)).isEqualTo(2);
    assertThat(operator.audit()).isEmpty();

    // The control: a sum that a second transaction was to change.
    db.execute("update escapement.budget set unused_tasks = 3 where tenant = ''");
    assertThat(operator.audit()).extracting(Violation::invariant).containsExactly("I16");
  }

  private static ChildJob admission(UUID topic, boolean before) {
    return s ->
        String.valueOf(
            new IngestLedger(s.source(Role.INGEST, CrashSite.halt(s, before)))
                .admit(ChildSession.batch(topic, request("a"))));
  }

  // Claim.

  /** The second claim of a process takes stored lanes, and has others in its cursor. */
  @ParameterizedTest(name = "before the commit: {0}")
  @ValueSource(booleans = {true, false})
  void aCrashAtAClaimsCommitLosesNoLane(boolean before) {
    submitForFortyTenants();
    Map<String, List<String>> rows =
        site.crashAfterClaim(
            s -> {
              AtomicBoolean second = new AtomicBoolean();
              CommitBoundary.Step halt =
                  c -> {
                    if (second.get()) {
                      s.halt();
                    }
                  };
              CommitBoundary boundary =
                  before ? CommitBoundary.before(halt) : CommitBoundary.after(halt);
              DueClaims claims =
                  new DueClaims(
                      new DispatchLedger(s.source(Role.DISPATCHER, boundary)), "crashing");
              claims.next(5);
              s.pause("claimed");
              second.set(true);
              return claims.next(5).toString();
            });
    assertThat(rows.get("escapement.stored_lane")).isNotEmpty();
    assertThat(LedgerImage.of(db).equals(rows)).as("nothing has changed").isEqualTo(before);
    assertThat(worker.claims().claimedBy("crashing/2", "default", Duration.ofMinutes(10)))
        .hasSize(before ? 0 : 5);
    assertOthersGetTheRest(before ? 75 : 70);
  }

  /** The second fetch also finalizes a mark, ends a lease, and replaces the workers' cursor. */
  @ParameterizedTest(name = "before the commit: {0}")
  @ValueSource(booleans = {true, false})
  void aCrashAtAFetchsCommitLeavesAllOfItOrNothing(boolean before) {
    submitForFortyTenants();
    Map<String, List<String>> rows =
        site.crashAfterClaim(
            s -> {
              s.finish(s.fetch(5).getFirst());
              s.run(
                  """
                  update escapement.task set lease_until = clock_timestamp()
                  where id = (select max(id) from escapement.task where state = 'CLAIMED'
                                and id not in (select task_id from escapement.effect))""");
              s.pause("claimed");
              return haltAtCommit(s, before, FETCH.formatted(5));
            });
    assertThat(rows.get("escapement.stored_lane")).isNotEmpty();
    assertThat(LedgerImage.of(db).equals(rows)).as("nothing has changed").isEqualTo(before);
    assertThat(db.number("select count(*) from escapement.attempt")).isEqualTo(before ? 0 : 2);
    assertOthersGetTheRest(before ? 75 : 70);
    assertThat(db.column("select outcome from escapement.attempt"))
        .containsExactlyInAnyOrder("COMPLETED", "LEASE_EXPIRED");
  }

  /** More lanes than a cursor holds, with two tasks each. A lost task is not due again. */
  private void submitForFortyTenants() {
    db.execute(
        """
        select escapement.define_kind('work', p_lease => '10 min', p_timeout => '10 min',
          p_backoff_base => '1 hour', p_backoff_cap => '1 hour', p_max_attempts => 1);
        select escapement.submit('/test', n::text, 't' || n % 40, 'work', 'x') from generate_series(1, 80) n""");
  }

  /** A new dispatcher and a worker take turns, and lease each remaining task once. */
  private void assertOthersGetTheRest(int tasks) {
    assertThat(operator.audit()).isEmpty();
    DueClaims claims = new DueClaims(worker, "second");
    List<Long> leased = new ArrayList<>();
    await()
        .until(
            () -> {
              claims.next(10).forEach(lease -> leased.add(lease.task()));
              db.column(FETCH.formatted(10))
                  .forEach(token -> leased.add(Long.valueOf(token.split(":", -1)[1])));
              return db.number("select count(*) from escapement.task where attempt = 0") == 0;
            });
    assertThat(leased).hasSize(tasks).doesNotHaveDuplicates();
    assertThat(operator.audit()).isEmpty();
  }

  @Test
  void aCrashBetweenTheClaimsCommitAndTheWorkCostsALeaseAndNothingElse() {
    createBookings();
    long task = site.submitOne("a");
    List<String> use = site.use();
    site.crash(
        s ->
            new DueClaims(
                    new DispatchLedger(s.source(Role.DISPATCHER, CrashSite.halt(s, false))),
                    "crashing")
                .next(1)
                .toString());
    assertThat(operator.audit()).isEmpty();
    assertThat(worker.claims().claimedBy("crashing/1", "default", Duration.ofMinutes(10)))
        .singleElement()
        .satisfies(lease -> assertThat(lease.attempt()).isEqualTo(1));
    assertThat(new DueClaims(worker, "second").next(1)).isEmpty();
    assertThat(
            worker
                .claims()
                .claim("second", WorkFilter.ANY, List.of(task), Integer.MAX_VALUE)
                .get(0))
        .isInstanceOf(ClaimAnswer.NotClaimable.class);
    assertThat(site.use()).isEqualTo(use);

    site.endLease(task);
    assertThat(worker.discovery().reclaim("default", ALL_SLOTS, 10, OffsetDateTime.MIN).waiting())
        .hasSize(1);
    ClaimedTask again = site.claimNow(task);
    assertThat(again.attempt()).isEqualTo(2);
    assertThat(complete(again)).isInstanceOf(ObserveAnswer.Applied.class);
    assertThat(bookingFaults()).isEmpty();
    assertThat(db.column("select outcome from escapement.attempt order by number"))
        .containsExactly("LEASE_EXPIRED", "COMPLETED");
    assertThat(operator.audit()).isEmpty();
  }

  /** Runs statements in a worker's transaction, and leaves before its commit or after it. */
  private static String haltAtCommit(ChildSession session, boolean before, String statements)
      throws SQLException {
    session.run("begin; set local role escapement_dispatcher; " + statements);
    if (!before) {
      session.run("commit");
    }
    session.halt();
    return "";
  }

  // Completion.

  @Test
  void aCrashBetweenEffectAndCompletionLeavesNoEffect() {
    createBookings();
    long task = site.submitOne("a");
    Map<String, List<String>> before = site.crashAfterClaim(completion(task, At.BETWEEN));
    assertThat(LedgerImage.of(db)).isEqualTo(before);
    assertAnotherCompletes(task);
  }

  /**
   * The control: an effect outside the completing transaction is there, and its task isn't done.
   */
  @Test
  void anEffectOutsideTheCompletingTransactionOutlivesTheCrash() {
    createBookings();
    long task = site.submitOne("a");
    Map<String, List<String>> before =
        site.crashAfterClaim(completion(task, At.BETWEEN_ALREADY_WRITTEN));
    assertThat(LedgerImage.of(db)).isNotEqualTo(before);
    assertThat(bookingFaults()).containsExactly("task " + task + " is CLAIMED and booked");
  }

  @Test
  void aCrashBeforeTheCompletionsCommitLeavesNoEffect() {
    createBookings();
    long task = site.submitOne("a");
    Map<String, List<String>> before = site.crashAfterClaim(completion(task, At.BEFORE_COMMIT));
    assertThat(LedgerImage.of(db)).isEqualTo(before);
    assertAnotherCompletes(task);
  }

  @Test
  void aCrashAfterTheCompletionsCommitLeavesAllAndASecondCompletionSaysSo() {
    createBookings();
    long task = site.submitOne("a");
    site.crashAfterClaim(completion(task, At.AFTER_COMMIT));
    assertThat(db.column("select state from escapement.requests")).containsExactly("DONE");
    worker.sweepMarks(Instant.EPOCH);
    assertThat(bookingFaults()).isEmpty();
    assertThat(operator.audit()).isEmpty();
    assertThat(db.column("select state from escapement.task")).containsExactly("DONE");
    assertThat(db.number("select count(*) from public.booking")).isEqualTo(1);
    assertThat(db.number("select count(*) from escapement.effect")).isEqualTo(1);
    assertThat(site.use()).containsExactly("0,0", "0,0");

    Map<String, List<String>> before = LedgerImage.of(db);
    assertThat(worker.attempts().observe(List.of(Observation.completed(task, 1, EFFECT))).get(0))
        .isEqualTo(new ObserveAnswer.Repeated(task, 1, TaskState.DONE, "COMPLETED"));
    assertThat(db.column("select escapement.outcome(" + task + ", 1)"))
        .containsExactly("COMPLETED");
    assertThat(LedgerImage.of(db)).isEqualTo(before);
  }

  @Test
  void aCrashBeforeAWorkersCommitLeavesNoEffect() {
    createBookings();
    long task = site.submitOne("a");
    Map<String, List<String>> before = site.crashAfterClaim(workersCompletion(task, true));
    assertThat(LedgerImage.of(db)).isEqualTo(before);
    assertAnotherCompletes(task);
  }

  @Test
  void aCrashAfterAWorkersCommitLeavesAMarkThatTheNextFetchFinalizes() {
    createBookings();
    long task = site.submitOne("a");
    site.crashAfterClaim(workersCompletion(task, false));
    assertThat(db.column("select state from escapement.requests")).containsExactly("DONE");
    assertThat(db.column("select state from escapement.task")).containsExactly("CLAIMED");
    assertThat(db.column(FETCH.formatted(1))).isEmpty();
    assertDoneOnce();
  }

  private static ChildJob workersCompletion(long task, boolean before) {
    return s -> {
      String token = s.fetch(1).getFirst();
      s.pause("claimed");
      return haltAtCommit(
          s,
          before,
          "insert into public.booking values (%d); select escapement.worker_finish('%s')"
              .formatted(task, token));
    };
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMarkIsFinalizedOnceAfterACrashOnEitherSideOfTheCommit(boolean bySweep) {
    createBookings();
    long task = site.submitOne("a");
    site.claimNow(task);
    db.execute(
        """
        insert into public.booking values (%d);
        select escapement.internal_mark_one(%<d, 1, null, null, now(), null)"""
            .formatted(task));
    Map<String, List<String>> marked = LedgerImage.of(db);
    site.crash(finalization(task, bySweep, true));
    assertThat(LedgerImage.of(db)).isEqualTo(marked);
    assertThat(operator.audit()).isEmpty();

    site.crash(finalization(task, bySweep, false));
    assertDoneOnce();
    Map<String, List<String>> finalized = LedgerImage.of(db);
    assertThat(worker.attempts().finalizeMarks(List.of(task))).isEmpty();
    worker.sweepMarks(Instant.EPOCH);
    assertThat(LedgerImage.of(db)).isEqualTo(finalized);
  }

  private static ChildJob finalization(long task, boolean bySweep, boolean before) {
    return s -> {
      DispatchLedger ledger =
          new DispatchLedger(s.source(Role.DISPATCHER, CrashSite.halt(s, before)));
      return bySweep
          ? ledger.sweepMarks(Instant.EPOCH).toString()
          : ledger.attempts().finalizeMarks(List.of(task)).toString();
    };
  }

  private void assertDoneOnce() {
    assertThat(db.column("select state from escapement.task")).containsExactly("DONE");
    assertThat(db.column("select outcome from escapement.attempt")).containsExactly("COMPLETED");
    assertThat(bookingFaults()).isEmpty();
    assertThat(operator.audit()).isEmpty();
    assertThat(site.use()).containsExactly("0,0", "0,0");
  }

  private enum At {
    BETWEEN,
    BETWEEN_ALREADY_WRITTEN,
    BEFORE_COMMIT,
    AFTER_COMMIT
  }

  /** Claims, says so, and completes as far as it gets. */
  private static ChildJob completion(long task, At at) {
    return s -> {
      ClaimedTask claimed = Objects.requireNonNull(s.claim(task));
      s.pause("claimed");
      CommitBoundary boundary =
          switch (at) {
            case BETWEEN, BETWEEN_ALREADY_WRITTEN -> CommitBoundary.none();
            case BEFORE_COMMIT -> CrashSite.halt(s, true);
            case AFTER_COMMIT -> CrashSite.halt(s, false);
          };
      return String.valueOf(
          OneTask.complete(
              new DispatchLedger(s.source(Role.DISPATCHER, CommitBoundary.none())),
              OneTask.runner(s.source(Role.DISPATCHER, boundary)),
              claimed,
              c -> {
                book(at == At.BETWEEN_ALREADY_WRITTEN ? s.owner() : c, task);
                if (at == At.BETWEEN || at == At.BETWEEN_ALREADY_WRITTEN) {
                  s.halt();
                }
                return Observation.completed(task, claimed.attempt(), EFFECT);
              }));
    };
  }

  /** Nothing is lost: the lease ends, another process does it, once. */
  private void assertAnotherCompletes(long task) {
    assertThat(bookingFaults()).isEmpty();
    assertThat(operator.audit()).isEmpty();
    assertThat(site.use()).containsExactly("1,2", "1,2");
    site.endLease(task);
    worker.discovery().reclaim("default", ALL_SLOTS, 10, OffsetDateTime.MIN);
    assertThat(complete(site.claimNow(task))).isInstanceOf(ObserveAnswer.Applied.class);
    assertThat(bookingFaults()).isEmpty();
    assertThat(db.number("select count(*) from public.booking")).isEqualTo(1);
    assertThat(operator.audit()).isEmpty();
    assertThat(site.use()).containsExactly("0,0", "0,0");
  }

  /** A task is booked if and only if it is done; everything else, one line each. */
  private List<String> bookingFaults() {
    return new ArrayList<>(
        db.column(
            """
            select 'task ' || t.id || ' is ' || t.state
              || case when b.task is null then ' and not booked' else ' and booked' end
            from escapement.task t left join public.booking b on b.task = t.id
            where (t.state = 'DONE') <> (b.task is not null)
            """));
  }

  // Cancellation.

  @Test
  void aCrashBeforeTheCancellationsCommitLeavesTheTaskAsItWas() {
    long task = site.submitOne("a");
    Map<String, List<String>> before = LedgerImage.of(db);
    site.crash(cancellation(true));
    assertThat(LedgerImage.of(db)).isEqualTo(before);
    assertThat(operator.audit()).isEmpty();
    assertThat(operator.cancel("/test", "a", false, "again"))
        .containsExactly(new CancelAnswer(task, CancelAnswer.Result.CANCELLED_UNSTARTED));
  }

  @Test
  void aCrashAfterTheCancellationsCommitLeavesAllAndASecondOneSaysSo() {
    long task = site.submitOne("a");
    site.crash(cancellation(false));
    assertThat(operator.audit()).isEmpty();
    assertThat(db.column("select state from escapement.task")).containsExactly("CANCELLED");
    assertThat(site.use()).containsExactly("0,0", "0,0");
    assertThat(db.column("select result from escapement.operator_action where action = 'cancel'"))
        .containsExactly("CANCELLED_UNSTARTED");
    assertThat(operator.cancel("/test", "a", false, "again"))
        .containsExactly(new CancelAnswer(task, CancelAnswer.Result.ALREADY_CANCELLED));
    assertThat(db.submit(ingest, request("a").build())).containsExactly(Decision.REPLAY);
    assertThat(site.use()).containsExactly("0,0", "0,0");
  }

  private static ChildJob cancellation(boolean before) {
    return s ->
        String.valueOf(
            new TestOperator(s.source(Role.OPERATOR, CrashSite.halt(s, before)))
                .cancel("/test", "a", false, "crash"));
  }

  // The outside.

  @Test
  void aCrashBetweenCallAndObservationIsUnknownUntilThereIsEvidence() {
    Duration timeout = Duration.ofMillis(1);
    site.external(TestOperator.idempotent("keyed", timeout, null));
    site.external(TestOperator.queryable("asked", timeout, Duration.ZERO));
    site.external(TestOperator.opaque("silent", timeout));
    long keyed = site.submitOne("keyed");
    long asked = site.submitOne("asked");
    long silent = site.submitOne("silent");
    db.execute("create table public.call (task bigint)");
    site.crash(
        s -> {
          for (long task : new long[] {keyed, asked, silent}) {
            if (s.claim(task) != null) {
              s.run("insert into public.call values (" + task + ")");
            }
          }
          s.halt();
          return "";
        });
    assertThat(operator.audit()).isEmpty();
    assertThat(db.number("select count(*) from public.call")).isEqualTo(3);
    assertThat(db.column("select state || ' ' || action from escapement.task"))
        .containsOnly("CLAIMED SEND");
    db.execute("update escapement.task set lease_until = clock_timestamp()");
    worker.discovery().reclaim("default", ALL_SLOTS, 10, OffsetDateTime.MIN);

    assertThat(operator.audit()).isEmpty();
    assertThat(site.use()).containsExactly("3,6", "3,6");
    assertThat(db.column("select outcome || ' ' || action from escapement.attempt"))
        .containsOnly("LEASE_EXPIRED SEND")
        .hasSize(3);
    assertThat(
            db.column(
                "select channel || ' ' || state || ' ' || uncertain || ' ' || (due_at is null)"
                    + " from escapement.task"))
        .containsExactlyInAnyOrder(
            "keyed UNKNOWN true false", "asked UNKNOWN true false", "silent UNKNOWN true true");

    ClaimedTask again = site.claimWhenDue(keyed);
    assertThat(again.action()).isEqualTo(ClaimedTask.Action.SEND);
    site.report(Observation.of(keyed, 2, Observation.Seen.ACCEPTED_REPLAY, null));
    ClaimedTask question = site.claimWhenDue(asked);
    assertThat(question.action()).isEqualTo(ClaimedTask.Action.QUERY);
    site.report(Observation.of(asked, 2, Observation.Seen.QUERY_FOUND, null));
    assertThat(
            worker
                .claims()
                .claim("nobody", WorkFilter.ANY, List.of(silent), Integer.MAX_VALUE)
                .get(0))
        .as("nothing is sent again that may have been accepted")
        .isInstanceOf(ClaimAnswer.NotClaimable.class);
    assertThat(operator.resolve(silent, Resolution.DONE, because("it was there")))
        .isEqualTo(ResolveResult.DONE);
    assertThat(db.column("select state from escapement.task")).containsOnly("DONE");
    assertThat(site.use()).containsExactly("0,0", "0,0");
    assertThat(operator.audit()).isEmpty();
  }

  // Helpers.

  private void createBookings() {
    db.execute(
        "create table public.booking (task bigint primary key);"
            + " grant insert on public.booking to escapement_dispatcher");
  }

  private static void book(Connection connection, long task) throws SQLException {
    try (Statement s = connection.createStatement()) {
      s.execute("insert into public.booking values (" + task + ")");
    }
  }

  private ObserveAnswer complete(ClaimedTask claimed) {
    return OneTask.complete(
        worker,
        claimed,
        c -> {
          book(c, claimed.task());
          return Observation.completed(claimed.task(), claimed.attempt(), EFFECT);
        });
  }

  private Decision decide(AdmissionBatch batch) {
    return ((Admission.Decided) ingest.admit(batch)).decisions().get(0).decision();
  }
}
