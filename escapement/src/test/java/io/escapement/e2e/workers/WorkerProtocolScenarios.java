package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.LoginSession;
import io.escapement.tasks.Cancellation;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Each call of the ledger that a library makes, and each answer. Released libraries run these too.
 */
@Tag("long")
abstract class WorkerProtocolScenarios extends WorkerFixture {

  private record Answer(int n, String text) {}

  WorkerProtocolScenarios(Library library, @Nullable String release) {
    super(library, release);
  }

  @Test
  void itRunsWhatJavaSchedulesAndJavaReadsTheResult() throws Exception {
    Tool worker = worker();
    schedule(1, 1, "");
    assertThat(java().awaitResult(Job.class, 1, Answer.class, Duration.ofMinutes(2)))
        .contains(new Answer(1, "'é\\"));
    assertOneEffectEach(1);
    assertThat(db.column("select pid || ' ' || queues::text from escapement.processes"))
        .containsExactly(worker.process().pid() + " {shop-app}");
    assertThat(
            db.column(
                """
                select concat_ws(' ', max_attempts, lease, backoff_base, key_mode, publish_result, concurrency, rate)
                from escapement.kind k join escapement.dispatch_limit using (name)"""))
        .containsExactly("9 00:10:00 00:00:00.01 ORDERED t 50 1000");
    assertThat(db.column("select idle_timeout from shop.effect"))
        .as("the kind's timeout ends the transaction of a frozen handler")
        .containsExactly("10min");
  }

  @Test
  void itSchedulesAndCancelsInTheCallersTransaction() throws Exception {
    List<String> answers =
        call(
            "'declare'",
            "'begin'",
            "'schedule', 1, {'n': 1}, {}",
            "'wait', 1, 60",
            "'rollback'",
            "'find', 1",
            "'begin'",
            "'schedule', 1, {'n': 1, 'a': 2}, {'delay': 3600, 'tenant': 'acme', 'key': 7}",
            "'schedule', 1, {'a': 2, 'n': 1}, {'tenant': 'acme', 'key': 7}",
            "'schedule', 1, {'n': 2}, {'tenant': 'acme', 'key': 7}",
            "'schedule', 'two', {}, {}",
            "'cancel', 'two'",
            "'commit'",
            "'begin'",
            "'cancel', 1",
            "'rollback'",
            "'set default_transaction_isolation = serializable'",
            "'wait', 1, 0.05",
            "'wait', 'two', 60",
            "'schedule', 1.5, {}, {}",
            "'schedule', 3, {}, {'delai': 1}");
    assertThat(answers.stream().filter(one -> !one.equals("null")))
        .satisfiesExactly(
            one -> assertThat(one).isEqualTo("['shop-app']"),
            one -> assertThat(one).isEqualTo("['1',true,'SCHEDULED']"),
            one -> assertThat(one).contains("commit"),
            one -> assertThat(one).isEqualTo("['1',true,'SCHEDULED']"),
            one -> assertThat(one).isEqualTo("['1',false,'SCHEDULED']"),
            one -> assertThat(one).startsWith("'TaskConflictError: the task job/1 is known"),
            one -> assertThat(one).isEqualTo("['two',true,'SCHEDULED']"),
            one -> assertThat(one).isEqualTo("'CANCELLED'"),
            one -> assertThat(one).isEqualTo("'CANCELLED'"),
            one -> assertThat(one).endsWith("TimeoutError: the task job/1 is still SCHEDULED'"),
            one -> assertThat(one).isEqualTo("'TaskFailedError: the task job/two is CANCELLED'"),
            one -> assertThat(one).contains("a whole number"),
            one -> assertThat(one).contains("TypeError", "delai"));
    admit();
    assertThat(
            db.column(
                """
                select concat_ws(' ', namespace, event_id, t.tenant, subject)
                from escapement.task t join escapement.intent i on i.id = intent_id
                where due_at between now() + interval '50 minutes' and now() + interval '1 hour'"""))
        .containsExactly("/shop-app job/1 acme 7");
  }

  @Test
  void failedAttemptsLeaveNoWritesAndStopNoOtherTask() throws Exception {
    worker(Map.of("concurrency", 8)); // no task waits for a handler, so none is released
    List<String> retried = List.of("throw", "snooze", "swallow");
    List<String> given = List.of("permanent", "large", "unwritable", "rollback");
    for (int i = 0; i < 7; i++) {
      schedule(i + 1, i + 1, i < 3 ? retried.get(i) : given.get(i - 3));
    }
    db.execute("select escapement.submit('/shop-app', 'job/8', 'default', 'job', '\\xff00')");
    awaitTasks("DONE", 3);
    awaitTasks("QUARANTINED", 5);
    assertThat(effects()).containsExactly("1/2", "2/2", "3/2");
    assertThat(
            db.column(
                """
                select concat(outcome, ' ', split_part(detail, chr(10), 1)) from escapement.attempt a
                  join escapement.intent i on i.id = a.task_id where number = 1 order by event_id"""))
        .satisfiesExactly(
            one -> assertThat(one).startsWith("FAILED").contains("no stock"),
            one -> assertThat(one).startsWith("RELEASED"),
            one -> assertThat(one).startsWith("FAILED").contains("transaction is aborted"),
            one -> assertThat(one).startsWith("POISONED").endsWith("never"),
            one -> assertThat(one).startsWith("POISONED").contains("the limit is 262144"),
            one -> assertThat(one).startsWith("POISONED").contains("can't be written as JSON"),
            one -> assertThat(one).startsWith("POISONED").contains("remove its commit"),
            one -> assertThat(one).startsWith("POISONED").contains("not JSON"));
    assertThat(call("'wait', 2, 0", "'wait', 4, 60", "'find', 2"))
        .satisfiesExactly(
            one -> assertThat(one).isEqualTo("{'n':2,'text':''é\\\\'}"),
            one -> assertThat(one).contains("TaskFailedError", "QUARANTINED", "never"),
            one -> assertThat(one).startsWith("['DONE',{'n':2,"));

    schedule(9, 9, "commit");
    await().until(this::outcomes, all -> all.size() > 11);
    assertThat(effects()).doesNotContain("9/1");
  }

  /** The worker's own clock still shows a valid lease, so only the ledger can stop it. */
  @ParameterizedTest(name = "with the fence: {0}")
  @ValueSource(booleans = {true, false})
  void aWorkerThatWasFrozenBeyondItsLeaseCommitsNothing(boolean fenced) throws Exception {
    if (!fenced) {
      // The negative control.
      db.execute(
          """
          create or replace function escapement.worker_finish(p_token text, p_result text default null)
          returns void language sql security definer as $$
            select from escapement.read_token(p_token) t,
              escapement.observe(array[t.task], array[t.attempt], '{COMPLETED}')
          $$""");
    }
    // Otherwise the thawed worker may end its own session before it calls the ledger.
    db.execute(
        "create or replace function escapement.stale_sessions() returns int[] return '{}'::int[]");
    Tool worker = worker();
    schedule(1, 1, "hold");
    awaitLine(worker, "started 1/1");
    JavaProcess.signal("STOP", worker.process().pid());
    db.expireLeases();
    await()
        .until(
            () ->
                db.column(
                    """
                    insert into shop.effect select 1, attempt from escapement.worker_fetch('other', 'shop-app'),
                      escapement.worker_finish(token) returning n"""),
            rows -> !rows.isEmpty());
    openGate();
    JavaProcess.signal("CONT", worker.process().pid());
    stop(worker);
    assertThat(effects()).isEqualTo(fenced ? List.of("1/2") : List.of("1/1", "1/2"));
  }

  @Test
  void aRunningTaskKeepsItsLeaseAndStopsWhenItIsCancelled() throws Exception {
    Tool worker = worker(Map.of("lease", 6));
    schedule(1, 1, "until stopped");
    await()
        .until(
            () ->
                db.number(
                    "select count(*) from escapement.task where lease_until > claimed_at + '7s'"),
            renewed -> renewed == 1);
    assertThat(java().cancel(Job.class, 1)).isEqualTo(Cancellation.CANCELLED);
    awaitLine(worker, "stopped 1");
    awaitTasks("CANCELLED", 1);
    assertThat(effects()).isEmpty();
  }

  @Test
  void aCancellationThatStaysOpenStopsNoOtherTask() throws Exception {
    Tool worker = worker(Map.of("concurrency", 2));
    schedule(1, 1, "hold");
    awaitLine(worker, "started 1/1");
    try (Connection open = LoginSession.connect(db, LOGIN)) {
      LoginSession.column(
          open, "begin; select escapement.cancel_task('/shop-app', 'job/1', 'job')");
      openGate();
      // It waits for the handler's row, so the handler gives way.
      LoginSession.column(open, "update account set runs = 0 where n = 1");
      schedule(2, 3, "");
      awaitTasks("DONE", 2);
      LoginSession.column(open, "commit");
    }
    awaitTasks("CANCELLED", 1);
    assertThat(effects()).containsExactly("2/1", "3/1");
  }

  @Test
  void onSigtermItLetsRunningHandlersFinishAndStartsNoOthers() throws Exception {
    Tool worker = worker(Map.of("concurrency", 1));
    schedule(1, 1, "hold");
    awaitLine(worker, "started 1/1");
    schedule(2, 2, "");
    worker.process().destroy();
    awaitLog(worker, "is stopping");
    openGate();
    worker.finish();
    assertThat(effects()).containsExactly("1/1");
    assertThat(outcomes()).containsExactly("COMPLETED");
    assertThat(db.column("select id from escapement.processes")).isEmpty();
  }

  /** Fails unless it exits with 0. */
  static void stop(Tool worker) throws Exception {
    worker.process().destroy();
    worker.finish();
  }
}
