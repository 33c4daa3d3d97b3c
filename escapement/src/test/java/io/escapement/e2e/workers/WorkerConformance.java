package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.CuttingProxy;
import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.TestPgBouncer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What every worker library must do. A Java application schedules the tasks. */
abstract class WorkerConformance extends WakeUpScenarios {

  private final Library library;

  WorkerConformance(Library library) {
    super(library);
    this.library = library;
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
            "has no ledger",
            url() + "?options=-cdefault_transaction_read_only%3Don",
            "connect to the primary");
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
  void itKeepsTheApiOfEachRelease() throws Exception {
    List<String> current = library.api(library.project());

    assertThat(library.releases()).contains("bfd73d4e");
    for (String release : library.releases()) {
      assertThat(library.api(library.project(release)))
          .as("the API of %s; see docs/reference/compatibility.md", release)
          .contains("Worker.run")
          .isSubsetOf(current);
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
}
