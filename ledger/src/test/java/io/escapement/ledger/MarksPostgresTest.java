package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.Submission;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A marked task is done for everybody, and is finalized once. */
class MarksPostgresTest {

  private static final String MARK = "select internal_mark_one(:task, 1, null, 'x', now(), null)";
  private static final String CANCEL = "select cancel_task('/test', 'a', 'work')";
  private static final String SWEEP = "select internal_sweep_marks('-infinity')";
  private static final String RECLAIM =
      "select more from reclaim('default', array(select generate_series(0, 255)), 1)";
  private static final String ROW_VERSION = "select concat(ctid, xmax) from task";

  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession other = new OwnerSession(db);
  private String task;

  @BeforeEach
  void claim() {
    sql.run("select set_key_mode('work', 'ORDERED'), set_dispatch_limit('kind', 'work', 1)");
    sql.run("select submit('/test', 'a', 'acme', 'work', 'v', 'key')");
    task = sql.run("select task_id from claim_next('me', 'default', 1)").getFirst();
    sql.run("select advance_keys(10)");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          cancel_task('/test', 'a', 'work')                     | CANCELLED | TOO_LATE
          cancel_one(:task)                                     | REQUESTED | TOO_LATE
          state from find_task('/test', 'a', 'work')            | RUNNING   | DONE
          reschedule(:task, 1, now())                           | RUNNING   | NOT_WAITING
          quarantine(:task)                                     | RUNNING   | NOT_WAITING
          answer from renew('{:task}', '{1}')                   | RENEWED   | LOST
          outcome(:task, 1)                                     |           | COMPLETED
          concat(state, outcome, due_at is null) from requests  | CLAIMEDf  | DONECOMPLETEDt
          status from task_summaries                            | RUNNING   | DONE
          max(event) from history('/test', 'a')                 | CLAIMED   | DONE
          count(*) from in_flight                               | 1         | 0
          count(*) from internal_repeat_claim('me', internal_tasks_of_claim('me', 'default', 0)) | 1         | 0
          free from limit_state                                 | 0         | 1
          """)
  void everybodySeesTheMark(String query, String before, String after) {
    assertThat(run("begin; select " + query + "; rollback")).containsExactly(before);
    run(MARK);
    List<String> version = run(ROW_VERSION);
    assertThat(run("select " + query)).containsExactly(after);
    assertThat(run(ROW_VERSION)).as("neither updated nor locked").isEqualTo(version);
    assertThat(run("select detail from audit() union all select detail from audit(0, :task + 1)"))
        .isEmpty();
    run(SWEEP);
    assertFinalizedOnce();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "select internal_finalize_marks('{:task}')",
        SWEEP,
        RECLAIM,
        "select observe('{:task}', '{1}', '{FAILED}', '{the answer was lost}')",
        "select observe('{:task}', '{1}', '{RELEASED}')"
      })
  void whoeverMeetsAMarkAfterItsLeaseFinalizesIt(String call) {
    run(MARK);
    db.expireLeases();
    run(call);
    assertFinalizedOnce();
    run(call);
    assertFinalizedOnce();
  }

  @Test
  void aCancellationThatWaitsForTheHandlersCommitIsTooLate() {
    run("begin; " + MARK);
    CompletableFuture<List<String>> cancel =
        CompletableFuture.supplyAsync(() -> other.run(CANCEL), Thread::startVirtualThread);
    await()
        .until(
            () ->
                db.number(
                        "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'")
                    == 1);
    run("commit");
    assertThat(cancel.join()).containsExactly("TOO_LATE");
  }

  @Test
  void anOpenTransactionThatCameTooLateDoesNotDelayTheOutcome() {
    run(MARK);
    other.run("begin; " + CANCEL + ", reschedule_task('/test', 'a', 'work', now())");
    run(SWEEP);
    other.run("commit");
    assertFinalizedOnce();
  }

  @ParameterizedTest
  @ValueSource(strings = {CANCEL, "select observe('{:task}', '{1}', '{FAILED}')"})
  void aSnapshotThatHidesTheMarkFailsToSerialize(String call) {
    run("begin isolation level repeatable read; savepoint control; " + call);
    assertThat(run("select from effect; rollback to control")).isEmpty();
    other.run(MARK.replace(":task", task));
    assertThatThrownBy(() -> run(call)).hasMessageContaining("could not serialize");
    run("rollback");
  }

  @Test
  void aMarkOutsideTheHandlersTransactionIsRefused() {
    String mark = MARK.replace(":task", task).replace("now()", "now() - interval '1 microsecond'");

    assertThatThrownBy(() -> sql.run(mark)).hasMessageContaining("has ended its transaction");
    assertThat(sql.run("select count(*) from effect")).containsExactly("0");
  }

  @Test
  void anAttemptIsMarkedOnceAndOnlyAMarkIsFinalized() {
    assertThatThrownBy(() -> run("select internal_finalize_marks('{:task}')"))
        .hasMessageContaining("no rule");
    run(MARK);
    assertThatThrownBy(() -> run(MARK)).hasMessageContaining("effect_pkey");
    assertThatThrownBy(() -> run("select complete_tasks('{:task}', '{1}')"))
        .hasMessageContaining("effect_pkey");
  }

  @Test
  void aLockedMarkIsLeftForTheNextCall() {
    run(
        MARK
            + "; update task set claimed_at = now() - interval '2 hours', due_at = now() - interval '2 hours', lease_until = now() - interval '1 hour'");
    other.run("begin; select from task for update");
    assertThat(run("select internal_finalize_marks('{:task}')")).containsExactly(task);
    String from = run(SWEEP).getFirst();
    other.run("commit");
    run(SWEEP.replace("-infinity", from));
    assertFinalizedOnce();
  }

  @ParameterizedTest
  @ValueSource(strings = {SWEEP, RECLAIM})
  void aMarkThatCannotBeFinalizedIsReportedAndRetriedAndDelaysNoOtherLease(String call) {
    String problem = "select detail from problems() where problem = 'NOT_FINALIZED'";
    run(MARK);
    db.expireLeases();
    assertThat(run(problem)).isEmpty();
    run(
        "insert into attempt (task_id, number, action, finished_at, outcome) values (:task, 1, 'RUN', now(), 'FAILED')");
    run(call);
    assertThat(run("select state from requests")).containsExactly("DONE");
    assertThat(run("select answer from renew('{:task}', '{1}')")).containsExactly("LOST");
    assertThat(run("select free from limit_state")).containsExactly("1");
    assertThat(run(problem)).singleElement().asString().contains("kind work").endsWith(task);
    assertThat(run(RECLAIM)).as("whether more leases have expired").containsExactly("f");

    List<String> rowId = run("select ctid from task");
    String from = run(SWEEP).getFirst();
    assertThat(run("select ctid from task")).as("a retry leaves no dead row").isEqualTo(rowId);
    run("delete from attempt");
    run(SWEEP.replace("-infinity", from));
    assertFinalizedOnce();
    assertThat(run(problem)).isEmpty();
  }

  @Tag("long")
  @Test
  void aFullSweepLeavesAFailedMarkAndFindsTheRestNextTime() {
    String unfinalized = "select id from task where state = 'CLAIMED'";
    run(MARK + "; update task set lease_until = unfinalized_lease(); select define_kind('bulk')");
    IngestLedger ingest = db.ingest();
    for (int count : List.of(5_000, 5_000, 1)) {
      db.submit(
          ingest,
          Stream.generate(() -> Requests.request("" + UUID.randomUUID()).kind("bulk").build())
              .limit(count)
              .toArray(Submission.Request[]::new));
    }
    run(
        """
        update task set state = 'CLAIMED', attempt = 1, action = 'RUN', lease_owner = 'dead',
          due_at = now() - interval '2 hours', claimed_at = now() - interval '2 hours',
          lease_until = now() - interval '1 hour' where id <> :task;
        insert into effect (task_id, attempt, bytes) select id, 1, '' from task where id <> :task""");

    String from = run(SWEEP).getFirst();
    assertThat(run(unfinalized)).hasSize(2).contains(task);
    run(SWEEP.replace("-infinity", from));
    assertThat(run(unfinalized)).isEmpty();
  }

  @Test
  void failedMarksTakeTurnsIfTheyDoNotFitInOneSweep() {
    run("select define_kind('free'); select submit('/test', 'b', 'acme', 'free', 'v')");
    String repaired = run("select task_id from claim_next('me', 'default', 1)").getFirst();
    run(MARK + "; " + MARK.replace(":task", repaired));
    run(
        """
        begin;
        update task set lease_until = unfinalized_lease() where id = :task;
        update task set lease_until = unfinalized_lease() where id <> :task;
        insert into attempt (task_id, number, action, finished_at, outcome) values (:task, 1, 'RUN', now(), 'FAILED');
        do $$ begin
          execute replace(pg_get_functiondef('internal_sweep_marks'::regproc), '10000', '1');
        end $$""");
    // Each sweep takes one of the two at random.
    run(SWEEP + " from generate_series(1, 64)");
    assertThat(run("select id from task where state = 'CLAIMED'; rollback")).containsExactly(task);
  }

  @ParameterizedTest
  @ValueSource(strings = {SWEEP, RECLAIM})
  void aMarkWhoseRowCannotBeChangedFailsNoCall(String call) {
    run(MARK);
    db.expireLeases();
    run("begin; alter table task add check (id <> :task) not valid; " + call);
    assertThat(run("select state from requests; rollback")).containsExactly("DONE");
  }

  @ParameterizedTest
  @ValueSource(strings = {"work", "w*"})
  void aLoginThatHasLostItsGrantIsRefused(String pattern) {
    String login = "shop_" + UUID.randomUUID().toString().substring(0, 8);
    String grant = "select grant_kind('%s', '%s', p_claim => ".formatted(login, pattern);
    String mark = "begin; set local session authorization " + login + "; " + MARK;
    run("create role " + login + " in role escapement_dispatcher; " + grant + "true)");
    run(mark + "; rollback; " + grant + "false)");
    assertThatThrownBy(() -> run(mark)).hasMessageContaining("the lease");
    run("rollback");
  }

  @Test
  void aLoginWithoutGrantsMarksUntilOneOfItsRolesIsRestricted() {
    String login = "shop_" + UUID.randomUUID().toString().substring(0, 8);
    String grant = "select grant_kind('" + login + "_%s', '%s')";
    String mark = "begin; set local session authorization " + login + "; " + MARK + "; rollback";
    run(
        """
        create role :login_team; create role :login_other;
        create role :login in role escapement_dispatcher, :login_team"""
            .replace(":login", login));
    run(mark);
    run(grant.formatted("other", "other.*"));
    run(mark);
    run(grant.formatted("team", "other.*"));
    assertThatThrownBy(() -> run(mark)).hasMessageContaining("the lease");
    run("rollback; " + grant.formatted("team", "work"));
    run(mark);
  }

  private void assertFinalizedOnce() {
    assertThat(
            run(
                """
                select state::text from task
                union all select concat(outcome, detail, late_outcome) from attempt, effect where finished_at = created_at
                union all select 'released ' || tasks from release_slip
                union all select 'key' from key_slip
                union all select split_part(events, chr(9), 2) from outbox where starts_with(events, 'O')"""))
        .containsExactly("DONE", "COMPLETED", "released 1", "key", "done");
  }

  private List<String> run(String statements) {
    return sql.run(statements.replace(":task", task));
  }
}
