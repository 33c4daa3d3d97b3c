package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.operations.Problem;
import io.escapement.ledger.operations.ReadLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code escapement status} and the alerts tell people, one fault at a time. */
class ProblemsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final ReadLedger reader = db.reader();
  private final DispatchLedger worker = db.dispatcher();
  private final UUID ingest = UUID.randomUUID();
  private final UUID relay = UUID.randomUUID();
  private final UUID dispatcher = UUID.randomUUID();

  @BeforeEach
  void everythingRuns() {
    worker.report(ingest, "ingest", ProcessReport.of("RUNNING", 4, List.of()));
    worker.report(relay, "relay", ProcessReport.of("LEADER", 0, List.of()));
    dispatcher(List.of("work"), List.of(), List.of());
    assertThat(problems()).as("the control of all others").isEmpty();
  }

  @Test
  void aCauseHasNoHashCodes() {
    assertThat(db.column("select escapement.cause('[Holder@7260c8b2] of anna@facade.example, 17')"))
        .containsExactly("[Holder@N] of anna@facade.example, N");
  }

  @Test
  void aPartThatNobodyRuns() {
    worker.report(relay, "relay", ProcessReport.of("WAITING", 0, List.of("no ACL")));
    assertThat(first().detail()).contains("no relay").contains("no ACL");
    assertThat(first().nextStep()).endsWith("escapement doctor --part relay");
    worker.report(relay, "relay", ProcessReport.stopped());
    worker.report(ingest, "ingest", ProcessReport.stopped());
    worker.report(dispatcher, "dispatcher", ProcessReport.stopped());
    assertThat(problems()).containsExactly("NO_DISPATCHER", "NO_INGEST", "NO_RELAY");
    assertThat(first().severity()).isEqualTo(Problem.Severity.ACT);
    assertThat(first().nextStep()).contains("escapement dispatch");
  }

  @Test
  void kafkaThatDoesNotAnswerIsOneProblemOfItsOwn() {
    List<String> troubles = List.of("a call failed", ProcessReport.KAFKA_AWAY + ": why");
    worker.report(relay, "relay", ProcessReport.of(ProcessReport.WAITING, 0, troubles));
    worker.report(ingest, "ingest", ProcessReport.of(ProcessReport.WAITING, 4, troubles));
    assertThat(problems()).containsExactly("NO_KAFKA");
    assertThat(first().severity()).isEqualTo(Problem.Severity.ACT);
    assertThat(first().detail()).contains("ingest on ", "relay on ");
    List<String> ofCommands = List.of("commands: " + ProcessReport.KAFKA_AWAY + ": why");
    worker.report(ingest, "ingest", ProcessReport.of("RUNNING", 4, ofCommands));
    assertThat(problems()).containsExactly("NO_KAFKA");
    worker.report(dispatcher, "dispatcher", ProcessReport.stopped());
    assertThat(problems()).containsExactly("NO_KAFKA", "NO_DISPATCHER");
  }

  @Test
  void aKafkaTransactionThatTheRelayCantEnd() {
    String trouble =
        "an open Kafka transaction blocks receipts-1 at offset 0: why; to fix it: abort it";
    worker.report(relay, "relay", ProcessReport.of("LEADER", 0, List.of(trouble)));
    assertThat(problems()).containsExactly("KAFKA_BLOCKED");
    assertThat(first().severity()).isEqualTo(Problem.Severity.ACT);
    assertThat(first().subject()).isEqualTo("receipts-1");
    assertThat(first().nextStep()).isEqualTo("abort it");
  }

  @Test
  void aProcessThatWasKilled() {
    UUID other = UUID.randomUUID();
    worker.report(other, "dispatcher", ProcessReport.of("RUNNING", 0, List.of()));
    silence(other);
    assertThat(problems()).containsExactly("PROCESS_SILENT");
    assertThat(first().detail()).contains("dispatcher " + ProcessHandle.current().pid());
    // The next one of its host takes its place.
    worker.report(UUID.randomUUID(), "dispatcher", ProcessReport.of("RUNNING", 0, List.of()));
    assertThat(problems()).isEmpty();
    silence(dispatcher);
    silence(relay);
    assertThat(problems()).contains("NO_RELAY", "PROCESS_SILENT");
  }

  @Test
  void aKindWithoutAHandler() {
    submit("a");
    db.execute("update escapement.task set due_at = now() - interval '11 seconds'");
    assertThat(problems()).containsExactly("WORK_LATE");
    dispatcher(List.of("other"), List.of(), List.of());
    assertThat(problems()).containsExactly("NO_HANDLER");
    assertThat(first().subject()).isEqualTo("work");
  }

  @Test
  void workThatIsLate() {
    submit("a");
    db.execute("update escapement.task set due_at = now() - interval '2 minutes'");
    dispatcher(List.of("work"), List.of("dispatcher.threads"), List.of());
    assertThat(problems()).containsExactly("WORK_LATE");
    assertThat(first().severity()).isEqualTo(Problem.Severity.ACT);
    assertThat(first().detail()).contains("dispatcher.threads");
    // While its provider is away, the reason is another one.
    dispatcher(List.of("work"), List.of(), List.of("local to host"));
    assertThat(problems()).containsExactly("CHANNEL_OUT");
  }

  @Test
  void aLeaseThatNobodyEnds() {
    submit("a");
    db.execute("select escapement.worker_fetch('11@web1', 'default')");
    db.execute("delete from escapement.process where version = 'worker'");
    db.execute("update escapement.task set lease_until = now() - interval '1 second'");
    assertThat(problems()).isEmpty();
    db.execute("update escapement.task set lease_until = now() - interval '11 seconds'");
    assertThat(problems()).containsExactly("WORK_LATE");
    dispatcher(List.of("other"), List.of(), List.of());
    assertThat(problems()).containsExactly("NO_HANDLER");
    worker.report(dispatcher, "dispatcher", ProcessReport.stopped());
    assertThat(problems()).containsExactly("NO_DISPATCHER", "NO_HANDLER");

    db.execute("select escapement.pause('tenant', 'acme')");
    assertThat(problems()).containsExactly("NO_DISPATCHER", "PAUSED");
    db.execute("select escapement.resume('tenant', 'acme')");
    db.execute("insert into escapement.effect select id, attempt, '' from escapement.task");
    assertThat(problems()).containsExactly("NO_DISPATCHER");
  }

  @Test
  void onlyAProcessWithTheSameQueuesReplacesASilentOne() {
    db.execute(
        """
        select escapement.define_kind('other', 'other'), escapement.worker_fetch('11@web1', 'default');
        update escapement.process set seen_at = now() - interval '15 seconds' where version = 'worker';
        select escapement.worker_fetch('12@web1', 'other')""");
    assertThat(problems()).containsExactly("PROCESS_SILENT");
    db.execute("select escapement.worker_fetch('13@web1', 'default')");
    assertThat(problems()).isEmpty();
  }

  @Test
  void aRelayReplacesOneOfAReleaseThatReportedNoSlot() {
    silence(relay);
    List<String> none = List.of();
    worker.report(
        UUID.randomUUID(),
        "relay",
        new ProcessReport("LEADER", 0, List.of("slot"), none, none, none, none, none, none));
    assertThat(problems()).isEmpty();
  }

  @Test
  void lateWorkNeedsMoreOfWhatRunsIt() {
    db.execute("select escapement.worker_fetch('11@web1', 'default')");
    submit("a");
    db.execute("update escapement.task set due_at = now() - interval '2 minutes'");
    assertThat(first().nextStep()).contains("another worker", "escapement dispatch");
    dispatcher(List.of("other"), List.of(), List.of());
    assertThat(first().nextStep()).isEqualTo("start another worker");
    dispatcher(List.of("work"), List.of(), List.of());
    db.execute("delete from escapement.process where version = 'worker'");
    assertThat(first().nextStep()).isEqualTo("start another dispatcher: escapement dispatch");
  }

  @ParameterizedTest
  @CsvSource({
    "false, select cancel_one(id) from task",
    "false, savepoint s; select cancel_one(id) from task; release s",
    "true, select from task for update"
  })
  void lateWorkThatAnOpenTransactionHasLocked(boolean claimed, String lock) {
    submit("a");
    if (claimed) {
      claimDue(worker, "w", "default", WorkFilter.ANY, 1);
    }
    db.execute(
        "update escapement.task set %s = now() - interval '2 minutes'"
            .formatted(claimed ? "lease_until" : "due_at"));
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; " + lock);
      await().until(() -> first().detail().contains("an open transaction has locked it"));
      assertThat(first().problem()).isEqualTo("WORK_LATE");
      assertThat(first().nextStep()).contains("pg_stat_activity").doesNotContain("dispatcher");

      // Neither a transaction that has other locks counts, nor one that has ended.
      open.run("rollback; begin; select pg_current_xact_id(), pg_sleep(1)");
      db.execute("select from escapement.task for update");
      assertThat(first().nextStep()).contains("another dispatcher");
      open.run("rollback");
    }
  }

  @Test
  void aClaimThatIsUnderWayIsNoOpenTransaction() {
    submit("a");
    db.execute("update escapement.task set due_at = now() - interval '2 minutes'");
    try (OwnerSession observer = new OwnerSession(db);
        OwnerSession claim = new OwnerSession(db)) {
      observer.run("begin; select now()");
      claim.run("begin; select from task for update");
      assertThat(
              observer.run("select next_step from problems() where problem = 'WORK_LATE'; commit"))
          .containsExactly("start another dispatcher: escapement dispatch");
      claim.run("rollback");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aKindThatFails(boolean applied) {
    attempts(4, "FAILED", applied);
    assertThat(problems()).isEmpty();
    attempts(1, "FAILED", applied);
    assertThat(problems()).containsExactly("KIND_FAILS");
    assertThat(first().subject()).isEqualTo("work");
    assertThat(first().nextStep()).contains("escapement failures");
    attempts(5, "COMPLETED", applied);
    assertThat(problems()).isEmpty();

    attempts(30, "FAILED", applied);
    letPass("2 seconds");
    attempts(9, "COMPLETED", applied);
    assertThat(problems()).containsExactly("KIND_FAILS");
    attempts(1, "COMPLETED", applied);
    assertThat(problems()).as("after ten successes in a row").isEmpty();

    attempts(1, "FAILED", applied);
    assertThat(problems()).containsExactly("KIND_FAILS");
    letPass("61 seconds");
    assertThat(problems()).as("a minute after the last failure").isEmpty();
  }

  @Test
  void aKindIsJudgedByItsLatestAttempts() {
    attempts(60, "COMPLETED", false);
    letPass("2 minutes");
    attempts(19, "FAILED", false);
    assertThat(problems()).isEmpty();
    attempts(21, "FAILED", false);
    assertThat(problems()).containsExactly("KIND_FAILS");
  }

  @Test
  void tasksThatExpireAreNoFailedAttempts() {
    db.execute(
        """
        select escapement.submit('/t', n::text, 'acme', 'work', 'x') from generate_series(1, 9) n;
        select escapement.transition(array[id], '{TTL_EXPIRED}') from escapement.task""");
    assertThat(problems()).isEmpty();
  }

  /** Ends the first attempts of new tasks as a worker does, and applies their deltas if asked. */
  private void attempts(int count, String seen, boolean applied) {
    db.execute(
        """
        select escapement.submit('/t', gen_random_uuid()::text, 'acme', 'work', 'x') from generate_series(1, %d);
        select escapement.claim('w', null, array[id]) from escapement.task where attempt = 0;
        select escapement.observe(array[id], '{1}', '{%s}', null, null, null, '{3600000000}')
        from escapement.task where state = 'CLAIMED';
        select escapement.fold() where %s"""
            .formatted(count, seen, applied));
  }

  private void letPass(String time) {
    db.execute(
        """
        update escapement.release_slip set at = at - interval '%s';
        update escapement.task_end set at = at - interval '%<s';
        with old as (delete from escapement.minute_total returning *)
        insert into escapement.minute_total
        select kind, minute - date_trunc('minute', interval '%<s'), done, failures, claims, 0, 0,
          failed_at - interval '%<s'
        from old"""
            .formatted(time));
  }

  @Test
  void fullBudgets() {
    db.execute("select escapement.set_tenant('acme', 1)");
    db.submit(db.ingest(), request("a").tenant("acme").build());
    assertThat(problems()).containsExactly("TENANT_FULL");
    assertThat(first().nextStep()).endsWith("select escapement.set_tenant('acme', 2);");
    db.execute("select escapement.set_limits(1)");
    assertThat(problems()).containsExactly("LEDGER_FULL", "TENANT_FULL");
  }

  @Test
  void budgetsThatTimersFill() {
    db.execute(
        """
        select escapement.set_tenant('acme', 10);
        select escapement.submit('/t', n::text, 'acme', 'work', 'abc') from generate_series(1, 7) n;
        update escapement.task set due_at = now() + interval '25 hours'""");
    assertThat(problems()).isEmpty();
    db.submit(db.ingest(), request("a").tenant("acme").build());
    assertThat(problems()).containsExactly("TENANT_FILLING");
    assertThat(first().detail())
        .contains("80 % full: 8 of 10", "; 7 tasks are due later than a day");
    db.execute(first().nextStep().replace("raise the limit: ", ""));
    db.execute(
        "select escapement.set_limits(p_max_bytes => used_bytes::bigint + 4) from escapement.budgets where tenant is null");
    assertThat(problems()).containsExactly("LEDGER_FILLING");
    assertThat(first().detail()).contains("; 7 tasks are due later than a day");
    db.execute(first().nextStep().replace("raise the limit: ", ""));
    assertThat(problems()).isEmpty();
    assertThat(db.column("select escapement.due_later('acme', 8, n) from generate_series(1, 2) n"))
        .containsExactly("at least 1", "about 7");
  }

  @Test
  void aNewLedgerHoldsAMillionTimersOfOneTenantWithoutAWarning() {
    submit("a");
    db.execute("update escapement.budget set used_tasks = 1000000, used_bytes = 1000000 * 2000");
    assertThat(problems()).isEmpty();
    db.execute(
        "update escapement.budget set used_tasks = 1, used_bytes = (select bytes from escapement.task)");
  }

  @Test
  void aStoppedPartition() {
    submit("a");
    db.execute(
        "update escapement.ingest_position set stopped = 'records are lost; to continue there:"
            + " select escapement.move_position(1)'");
    assertThat(problems()).containsExactly("PARTITION_STOPPED");
    assertThat(first().detail()).endsWith("records are lost");
    assertThat(first().nextStep()).isEqualTo("select escapement.move_position(1);");
  }

  @Test
  void aPause() {
    db.execute("select escapement.pause('kind', 'work', 'maintenance')");
    assertThat(problems()).containsExactly("PAUSED");
    assertThat(first().nextStep()).isEqualTo("escapement resume kind work");
    db.execute("select escapement.resume('kind', 'work')");
    assertThat(problems()).isEmpty();
  }

  @Tag("long")
  @Test
  void anOldTransaction() throws SQLException {
    try (Connection old = db.connection();
        Statement statement = old.createStatement()) {
      old.setAutoCommit(false);
      old.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      statement.execute("select from escapement.task");
      statement.execute("select pg_sleep(10.1)");
      db.execute("update escapement.process set seen_at = clock_timestamp()");
      assertThat(problems()).containsExactly("OLD_TRANSACTION");
      old.rollback();
    }
    assertThat(problems()).isEmpty();
  }

  @Test
  void whatWaitsForADecision() {
    submit("a");
    submit("b");
    ClaimedTask task =
        claimDue(worker, "w", "default", WorkFilter.ANY, 1).stream()
            .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
            .toList()
            .getFirst();
    worker
        .attempts()
        .observe(List.of(Observation.failed(task.task(), task.attempt(), "order 17 is odd\nat")));
    db.execute("select escapement.quarantine(id) from escapement.task where state = 'SCHEDULED'");
    assertThat(problems()).containsExactly("QUARANTINED");

    List<String> failures =
        db.column(
            "select concat_ws(' ', kind, outcome, cause, quarantined, latest_id)"
                + " from escapement.failures()");
    assertThat(failures).containsExactlyInAnyOrder("work FAILED order 17 is odd 1 a", "work  1 b");
    db.execute(
        "select escapement.redrive_all(null, null, null, 10, 'cured', failure)"
            + " from escapement.failures() where outcome = 'FAILED'");
    assertThat(db.column("select event_id from escapement.quarantine")).containsExactly("b");
  }

  private void submit(String id) {
    var _ = db.submit(db.ingest(), request(id).build());
  }

  private void dispatcher(List<String> kinds, List<String> limits, List<String> outages) {
    worker.report(dispatcher, "dispatcher", ProcessReport.stopped());
    worker.report(
        dispatcher,
        "dispatcher",
        new ProcessReport(
            "RUNNING",
            256,
            List.of("default"),
            kinds,
            List.of("local"),
            List.of(),
            limits,
            outages,
            List.of()));
  }

  private void silence(UUID process) {
    db.execute(
        "update escapement.process set seen_at = now() - interval '15 seconds' where id = '"
            + process
            + "'");
  }

  private List<String> problems() {
    return reader.status().problems().stream().map(Problem::problem).toList();
  }

  private Problem first() {
    return reader.status().problems().getFirst();
  }
}
