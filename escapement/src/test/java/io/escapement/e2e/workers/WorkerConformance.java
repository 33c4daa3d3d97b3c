package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.CuttingProxy;
import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestPgBouncer;
import io.escapement.tasks.Cancellation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What every worker library must do. A Java application schedules the tasks. */
@Tag("long")
abstract class WorkerConformance extends WorkerFixture {

  private record Answer(int n, String text) {}

  private final Library library;

  WorkerConformance(Library library) {
    super(library);
    this.library = library;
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

  @Test
  void afterKillsEachTaskHasOneEffect() throws Exception {
    Tool first = worker();
    schedule(1, 1, "hold");
    awaitLine(first, "started 1/1");
    schedule(2, 200, "");
    killAfter(20, first);
    killAfter(1, worker());
    worker();
    awaitDone(200);
    assertOneEffectEach(200);
    assertThat(effects()).doesNotContain("1/1");
  }

  private void killAfter(int starts, Tool worker) {
    await().until(worker::lines, lines -> lines.size() >= starts);
    worker.close();
    db.expireLeases();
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
  void anotherWorkerTakesOverTheTaskAndTheRowLocksOfAFrozenOne() throws Exception {
    Tool frozen = worker(Map.of("lease", 4));
    schedule(1, 1, "hold");
    awaitAnyAttempt(frozen);
    JavaProcess.signal("STOP", frozen.process().pid());
    Tool other = worker();
    assertOneEffectEach(1);
    stop(other);
    openGate();
    JavaProcess.signal("CONT", frozen.process().pid());
    schedule(2, 2, "");
    assertOneEffectEach(2);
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
  void aHandlerThatHangsBeyondItsTimeoutFreesItsShareOfTheConcurrency() throws Exception {
    // A slow heartbeat must not make the timeout look like a lost lease.
    db.execute(
        """
        alter function escapement.worker_heartbeat rename to heartbeat;
        create function escapement.worker_heartbeat(p_token text, out state text, out lease_seconds float8)
        language sql as 'select pg_sleep(1.4); select * from escapement.heartbeat(p_token)'""");
    Tool worker = worker(Map.of("lease", 4, "timeout", 4, "concurrency", 1));
    schedule(1, 1, "hold");
    assertOneEffectEach(1);
    stop(worker);
    assertThat(Files.readString(worker.err())).contains("has exceeded its timeout of 4 s");
  }

  @Test
  void aWrongAddressIsExplainedAndEndsIt() throws Exception {
    Map<String, String> reasons =
        Map.of(
            "jdbc:" + url(),
            "remove jdbc:",
            url().replaceFirst("[^/]*$", "postgres"),
            "has no ledger");
    for (Map.Entry<String, String> wrong : reasons.entrySet()) {
      Tool worker = start(wrong.getKey());
      assertThat(worker.process().waitFor()).isOne();
      assertThat(Files.readString(worker.err())).contains(wrong.getValue());
    }
  }

  @ParameterizedTest(name = "the server got it: {0}")
  @ValueSource(booleans = {true, false})
  void aCommitWithoutAnAnswerCountsOnce(boolean delivered) throws Exception {
    try (CuttingProxy proxy = new CuttingProxy(address)) {
      address = proxy.address();
      Tool worker = worker();
      proxy.cutOnce(Pattern.compile("(?i)commit\0"), delivered);
      schedule(1, 1, "");
      awaitTasks("DONE", 1);
      stop(worker);
      assertThat(proxy.hasCut()).isTrue();
    }
    assertThat(effects()).containsExactly(delivered ? "1/1" : "1/2");
  }

  @Test
  void itGoesOnAfterPostgresWasKilled() throws Exception {
    Tool worker = worker();
    schedule(1, 1, "hold");
    awaitLine(worker, "started 1/1");
    schedule(2, 100, "");
    restartServer(() -> awaitLog(worker, "a call of the ledger failed"));
    openGate();
    awaitDone(100);
    assertOneEffectEach(100);
    assertThat(effects()).doesNotContain("1/1");
  }

  @Test
  void aHandlerThatMakesItsTransactionReadOnlyUsesATry() throws Exception {
    worker();
    schedule(1, 1, "only read");
    assertOneEffectEach(1);
    assertThat(outcomes()).containsExactly("FAILED", "COMPLETED");
  }

  @Test
  void itLeavesAServerThatIsReadOnly() throws Exception {
    Tool worker = worker(Map.of("concurrency", 1));
    // Its session stays read-only, like one on a former primary.
    schedule(1, 1, "become read-only");
    awaitTasks("DONE", 1);
    schedule(2, 2, "");
    assertOneEffectEach(2);
    assertThat(outcomes()).containsExactly("COMPLETED", "RELEASED", "COMPLETED");

    db.execute("alter role shop set default_transaction_read_only = on");
    try {
      db.execute(
          "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'escapement-worker'");
      awaitLog(worker, "a call of the ledger failed");
      // After its report is due, each fetch must write.
      await()
          .until(
              () ->
                  db.number(
                          "select count(*) from escapement.process where seen_at < now() - interval '3 seconds'")
                      == 1);
    } finally {
      db.execute("alter role shop reset default_transaction_read_only");
    }
    schedule(3, 3, "");
    assertOneEffectEach(3);
  }

  @Test
  void aFailureThatCannotBeRecordedStopsNoOtherTask() throws Exception {
    db.execute(
        """
        create or replace function escapement.worker_fail(p_token text, p_error text default null,
          p_snooze interval default null, p_retry boolean default true) returns text
        language plpgsql as $$ begin raise exception 'broken'; end $$""");
    Tool worker = worker(Map.of("concurrency", 1, "lease", 4));
    schedule(1, 1, "throw");
    awaitLog(worker, "broken");
    db.execute("select escapement.define_kind('job', p_lease => '1 minute')");
    schedule(2, 2, "");
    assertOneEffectEach(2);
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

  @Test
  void afterTheGracePeriodRunningTasksAreReleasedAndKeepTheirTries() throws Exception {
    Tool worker = worker(Map.of("grace", 0.1));
    schedule(1, 1, "hold");
    // These return at once when they are told to, with half of their work done.
    schedule(2, 4, "until stopped");
    await().until(worker::lines, lines -> lines.size() == 4);
    stop(worker);
    assertThat(effects()).isEmpty();
    assertThat(db.column("select state || ' ' || tries_left from escapement.task"))
        .containsOnly("SCHEDULED 9");
  }

  @Test
  void tasksThatWereFetchedAheadAreReleasedWhenHandlersSlowDown() throws Exception {
    call("'declare'");
    // A fetch of first attempts takes longer than a task may wait.
    db.execute(
        """
        create function shop.slow_down() returns trigger language plpgsql as $$
        begin
          perform pg_sleep(1.1), set_config('shop.slept', 'yes', true)
          where current_setting('shop.slept', true) is distinct from 'yes';
          return null;
        end $$;
        create trigger slow_down after update on escapement.task for each row
          when (old.attempt = 0 and new.attempt = 1) execute function shop.slow_down()""");
    schedule(1, 1, "seem fast and hold");
    schedule(2, 5, "");
    worker(Map.of("concurrency", 1));
    await().until(this::outcomes, all -> all.size() >= 4);
    assertThat(outcomes()).hasSize(4).containsOnly("RELEASED");
    assertThat(db.column("select max(finished_at - claimed_at) > '2 s' from escapement.attempt"))
        .as("the wait begins after the fetch")
        .containsExactly("t");
    openGate();
    assertOneEffectEach(5);
    assertThat(effects()).contains("1/1");
  }

  @Test
  void itWorksBehindAPoolerThatHasFewerSessionsThanItHasConnections() throws Exception {
    try (TestPgBouncer pooler =
        TestPgBouncer.inFrontOf(db.config())
            .login(LOGIN, LOGIN)
            .set("default_pool_size", "3")
            .start()) {
      address = "127.0.0.1:" + pooler.port();
      Tool worker = worker();
      schedule(1, 100, "");
      assertOneEffectEach(100);
      stop(worker);
      assertThat(Files.readString(worker.err())).doesNotContain("failed", "postponed");
    }
  }

  @Test
  void itInstallsFromAGitUrl(@TempDir Path project) throws Exception {
    library.installFromGit(project);
    assertThat(callWith(library.conformanceProgram(project), "'declare'"))
        .containsExactly("['shop-app']");
  }

  /** A short lease can end before the handler starts. */
  private static void awaitAnyAttempt(Tool worker) {
    await().until(worker::lines, lines -> !lines.isEmpty());
  }

  /** Ends old leases meanwhile: a fetch can commit without its answer. */
  private void awaitDone(int jobs) {
    await()
        .ignoreExceptions()
        .until(
            () -> {
              db.execute(
                  "update escapement.task set lease_until = now() where state = 'CLAIMED'"
                      + " and claimed_at < now() - interval '3 seconds'");
              return db.number("select count(*) from escapement.task where state = 'DONE'") == jobs;
            });
  }

  /** Fails unless it exits with 0. */
  static void stop(Tool worker) throws Exception {
    worker.process().destroy();
    worker.finish();
  }
}
