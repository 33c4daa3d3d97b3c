package io.escapement.e2e.workers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.e2e.CuttingProxy;
import io.escapement.e2e.clients.Tool;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestPgBouncer;
import java.nio.file.Files;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Crashes and outages while handlers run. */
abstract class HandlerFaultScenarios extends WorkerProtocolScenarios {

  private static final String NOTE_TRANSACTIONS =
      """
      alter table shop.effect add name text default current_setting('application_name'),
        add began timestamptz default now(), add pid int default pg_backend_pid()""";

  /** The tasks whose last message has also begun the next transaction of their session. */
  private static final String CHAINED =
      """
      select previous from (
        select began < lag(f.created_at) over session as early, lag(n) over session as previous
        from shop.effect e join escapement.effect f on f.task_id = split_part(name, ':', 2)::bigint
        window session as (partition by pid order by f.created_at)) e
      where early""";

  HandlerFaultScenarios(Library library) {
    super(library, null);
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
  void aTransactionThatBeginsWithTheCommitBeforeItBelongsToItsOwnTask() throws Exception {
    db.execute(NOTE_TRANSACTIONS);
    db.execute(
        """
        create function shop.at_commit() returns trigger language plpgsql as $$
        begin
          perform pg_sleep(case when new.n % 40 = 0 then 0.15 else 0.003 end);
          assert new.attempt > 1 or new.n % 7 > 0;
          return null;
        end $$;
        create constraint trigger at_commit after insert on shop.effect initially deferred
          for each row execute function shop.at_commit()""");
    call("'declare'");
    schedule(1, 1, "seem fast and hold");
    schedule(2, 300, "");
    openGate();
    Tool first = worker(Map.of("concurrency", 1));
    await().until(() -> db.column(CHAINED).size() >= 40);
    stop(first);
    assertThat(db.column(CHAINED + " and previous % 40 = 0")).as("after a slow commit").isEmpty();
    assertThat(db.column("select id from escapement.task where state = 'CLAIMED'")).isEmpty();

    worker();
    assertOneEffectEach(300);
    assertThat(
            db.column(
                """
                select n from shop.effect e join escapement.intent i on i.event_id = 'job/' || n
                where name not like concat_ws(':', 'escapement', i.first_task, e.attempt, '%')"""))
        .isEmpty();
    assertThat(outcomes()).contains("FAILED").doesNotContain("LEASE_EXPIRED");
    String open = "select pid from pg_stat_activity where application_name like 'escapement:%'";
    await().until(() -> db.column(open).isEmpty());
  }

  @Test
  void aTaskThatWaitsForASlowCommitIsReleased() throws Exception {
    db.execute(
        """
        create function shop.at_commit() returns trigger language plpgsql
          as 'begin perform pg_advisory_xact_lock(17); return null; end';
        create constraint trigger at_commit after insert on shop.effect initially deferred
          for each row execute function shop.at_commit()""");
    call("'declare'");
    schedule(1, 1, "seem fast and hold");
    schedule(2, 3, "");
    try (OwnerSession lock = new OwnerSession(db)) {
      lock.run("select pg_advisory_lock(17)");
      worker(Map.of("concurrency", 1));
      await().until(() -> db.number("select count(*) from escapement.task where attempt > 0") == 3);
      openGate();
      await().until(this::outcomes, all -> all.size() == 2);
      assertThat(outcomes()).containsOnly("RELEASED");
    }
    assertOneEffectEach(3);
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
  void itWorksBehindAPoolerThatHasFewerSessionsThanItHasConnections() throws Exception {
    db.execute(NOTE_TRANSACTIONS);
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
      assertThat(db.column("select distinct idle_timeout from shop.effect"))
          .containsExactly("10min");
      assertThat(db.column(CHAINED)).as("the pooler gets each session back").isEmpty();
    }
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
