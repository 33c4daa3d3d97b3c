package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.operations.TaskChange.Answer;
import io.escapement.ledger.operations.TaskChange.Result;
import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskSummary;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class TaskChangePostgresTest {
  private static final Attribution BY = new Attribution("anna", "fixed");

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  private final OperatorLedger operator = db.operator();

  @BeforeEach
  void define() {
    sql.run(
        """
        select define_channel('fax', 'OPAQUE', '1 second'), set_preference('acme', 'k', 'local', 'a', true);
        select define_kind(k, p_exhaustion => 'FAILED') from unnest('{once,latest}'::text[]) k;
        select define_kind('work', p_exhaustion => 'QUARANTINED');
        select set_key_mode('latest', 'REPLACE'), define_kind('call', p_channels => '{fax}'),
          define_kind('note', p_channels => '{local,fax}', p_routing => 'PREFERENCE',
            p_exhaustion => 'FAILED')""");
  }

  @AfterEach
  void audit() {
    assertThat(operator.audit()).isEmpty();
  }

  private TaskSummary task(String id) {
    return operator.tasks().ofRequest("/shop", id).getFirst();
  }

  private TaskSummary submit(String id, String kind) {
    sql.run("select submit('/shop', '%s', 'acme', '%s', '{\"n\": 1}', 'k')".formatted(id, kind));
    return task(id);
  }

  private TaskSummary attempt(TaskSummary task, String seen) {
    sql.run(
        """
        select advance_keys(10);
        select observe(array[task_id], array[attempt], '{%s}') from claim_tasks('w', '{%d}')"""
            .formatted(seen, task.task()));
    return task(task.id());
  }

  private Answer change(TaskChange change, TaskSummary task) {
    return operator.change(change, List.of(task), BY).getFirst();
  }

  private Answer retry(TaskSummary task) {
    return change(TaskChange.RETRY, task);
  }

  @Test
  void aFailedTaskStaysFailedAndIsCopiedOnce() {
    TaskSummary failed = attempt(submit("a", "once"), "POISONED");
    assertThat(retry(failed)).isEqualTo(new Answer(Result.COPIED, "a"));
    assertThat(retry(failed)).isEqualTo(new Answer(Result.ALREADY_COPIED, "a"));
    sql.run("select decide_enqueued(null, false, 10)");
    assertThat(retry(failed).result()).isEqualTo(Result.ALREADY_COPIED);
    assertThat(task("a").status()).isEqualTo(ListedStatus.FAILED);
    assertThat(sql.run("select count(*) from task group by intent_id")).containsExactly("2");
    assertThat(sql.run("select detail from history('/shop', 'a') where event = 'RETRY'"))
        .startsWith("COPIED as a, by anna (console), fixed");
    assertThat(retry(attempt(submit("x".repeat(512), "once"), "POISONED")).result())
        .isEqualTo(Result.COPIED);
  }

  @Test
  void aCopyThatCouldDoHarmIsRefused() {
    TaskSummary parked = attempt(submit("call", "call"), "TIMEOUT");
    assertThat(retry(parked).result()).isEqualTo(Result.CHANGED);
    sql.run("select resolve(%d, 'FAILED')".formatted(parked.task()));
    assertThat(retry(task("call")).result()).isEqualTo(Result.NOT_COPIED);
    assertThat(retry(attempt(submit("note", "note"), "POISONED")).result())
        .isEqualTo(Result.NOT_COPIED);
    TaskSummary retired = attempt(submit("old", "once"), "POISONED");
    sql.run("select retire_kind('once')");
    assertThat(retry(retired).result()).isEqualTo(Result.RETIRED);
    assertThat(sql.number("select count(*) from enqueued")).isZero();

    assertThat(retry(attempt(submit("rejected", "call"), "REJECTED")).result())
        .as("the provider has certainly not accepted it")
        .isEqualTo(Result.COPIED);
  }

  @Test
  void aCallThatWasReportedAsAcceptedTooLateIsNotCopied() {
    TaskSummary failed = attempt(submit("a", "call"), "REJECTED");
    sql.run("update attempt set late_outcome = 'ACCEPTED', late_at = now()");
    assertThat(retry(failed).result()).isEqualTo(Result.NOT_COPIED);
  }

  @Test
  void aChangeFromAStaleViewDoesNothing() {
    TaskSummary seen = attempt(submit("a", "work"), "POISONED");
    assertThat(retry(seen).result()).isEqualTo(Result.RETRIED);
    TaskSummary again = attempt(seen, "POISONED");
    assertThat(retry(seen).result()).isEqualTo(Result.CHANGED);
    assertThat(task("a")).isEqualTo(again);
  }

  @Test
  void oneTaskOfARequestIsCancelledAndTheOtherRunsNow() {
    sql.run("select set_preference('acme', 'k', 'fax', 'a', true)");
    TaskSummary first = submit("a", "note");
    sql.run("select reschedule_request('/shop', 'a', now() + interval '1 day')");
    TaskSummary second = operator.tasks().ofRequest("/shop", "a").getLast();
    assertThat(change(TaskChange.CANCEL, first).result()).isEqualTo(Result.CANCELLED);
    assertThat(change(TaskChange.CANCEL, first).result()).isEqualTo(Result.CHANGED);
    assertThat(change(TaskChange.RUN_NOW, second).result()).isEqualTo(Result.DUE_NOW);
    assertThat(sql.run("select concat_ws(' ', state, due_at <= now()) from task order by id"))
        .containsExactly("CANCELLED", "SCHEDULED t");
    assertThat(task("a").at()).as("when it was cancelled").isNotNull();
  }

  @Test
  void runNowLeavesAnOverdueTaskItsPosition() {
    TaskSummary first = submit("first", "work");
    submit("second", "work");
    assertThat(change(TaskChange.RUN_NOW, first).result()).isEqualTo(Result.DUE_NOW);
    assertThat(task("first").at()).isEqualTo(first.at()).isBefore(task("second").at());
    assertThat(sql.run("select detail from history('/shop', 'first') where event = 'RESCHEDULE'"))
        .hasSize(1);

    attempt(first, "RELEASED");
    assertThat(change(TaskChange.RUN_NOW, first).result()).isEqualTo(Result.CHANGED);
  }

  @Test
  void cancellingATaskSparesAnUndecidedNotificationWithItsId() {
    TaskSummary task = submit("a", "work");
    sql.run(
        """
        select enqueue('/shop', 'a', 'note', '{}', 'acme', p_subject => 'k'),
          enqueue('/shop', 'a', 'work', '{"n": 1}', 'acme', p_subject => 'k')""");
    assertThat(change(TaskChange.CANCEL, task).result()).isEqualTo(Result.CANCELLED);
    assertThat(sql.run("select kind from enqueued where not cancelled")).contains("note");
    assertThat(change(TaskChange.CANCEL, task).result()).isEqualTo(Result.CHANGED);
  }
}
