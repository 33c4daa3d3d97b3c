package io.escapement.ledger;

import static io.escapement.ledger.SqlWorker.submit;
import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which tasks a worker gets. */
class WorkerFetchPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private SqlWorker worker;
  private SqlWorker other;

  @BeforeEach
  void connect() throws SQLException {
    db.execute(
        "select escapement.define_kind(k, p_lease => '10 minutes') from unnest('{work, report}'::text[]) k");
    worker = new SqlWorker("one", db);
    other = new SqlWorker("other", db);
  }

  @AfterEach
  void audit() throws SQLException {
    worker.close();
    other.close();
    assertThat(db.column("select a::text from escapement.audit() a")).isEmpty();
  }

  @Test
  void aSessionWhoseNameIsNoTokenStopsNoFetch() {
    try (OwnerSession named = new OwnerSession(db);
        OwnerSession worker = new OwnerSession(db)) {
      named.run("set application_name = 'escapement:1:99999999999:1'");
      worker.run("select submit('/s', 'a', 'acme', 'work', 'x')");
      assertThat(worker.run("select event_id from worker_fetch('w', 'default')"))
          .containsExactly("a");
    }
  }

  @Test
  void itGetsOnlyDueTasksOfItsQueueAndKindsThatAreNotPausedAndNeedNoChannel() throws SQLException {
    db.execute(
        """
        select escapement.define_channel('smtp', 'IDEMPOTENT', '1 second'),
          escapement.define_kind('mail', 'default', '{smtp}'), escapement.define_kind('far', 'second'),
          escapement.submit('/test', 'later', 'a', 'work', '', p_due => now() + interval '1 hour')""");
    submit(db, 40, "work", "paused");
    for (String kind : List.of("mail", "far", "report", "work")) {
      submit(db, 1, kind, "a");
    }
    db.execute("select escapement.pause('tenant', 'paused', 'test')");
    assertThat(
            worker.run("select event_id from escapement.worker_fetch('w', 'default', 9, '{work}')"))
        .containsExactly("work-a-1");
    assertThat(worker.fetch("event_id", 9)).containsExactly("report-a-1");
  }

  /** Only Linux has this timeout. */
  @Test
  void aFetchLimitsTheWaitForAWorkerThatDoesNotReadUnlessTheSessionHasALimit() throws SQLException {
    boolean linux = worker.run("select version()").getFirst().contains("-linux");
    String timeout =
        "select count(*) || ' ' || current_setting('tcp_user_timeout') from escapement.worker_fetch('w', 'default')";
    assertThat(worker.run(timeout)).containsExactly(linux ? "0 30000" : "0 0");
    assertThat(worker.run("show tcp_user_timeout")).containsExactly("0");
    worker.run("select set_config('tcp_user_timeout', '90s', false)");
    assertThat(worker.run(timeout)).containsExactly(linux ? "0 90000" : "0 0");
    worker.run("select set_config('tcp_user_timeout', '0', false)");
  }

  @Test
  void aTenantsBacklogDelaysOthersOnlyByItsWeight() throws SQLException {
    db.execute("select escapement.set_tenant('small', p_weight => 3)");
    submit(db, 100, "work", "large");
    submit(db, 40, "work", "small");
    assertThat(worker.fetch("tenant", 40)).filteredOn("small"::equals).hasSize(30);
  }

  @Test
  void manyTenantsTakeTurnsBehindABacklog() throws SQLException {
    submit(db, 150, "work", "a");
    submit(db, 100, "work", "'b' || n", "'b' || n", "null");
    submit(db, 1, "work", "z");
    // These keep their lanes: each task is released at once.
    Set<String> served = new HashSet<>();
    for (int i = 0; i < 8; i++) {
      served.addAll(
          worker.run(
              "select tenant, escapement.worker_fail(token, p_snooze => '0')"
                  + " from escapement.worker_fetch('w', 'default', 40)"));
    }
    assertThat(served).contains("z");
  }

  /** The bounds are six standard deviations. */
  @Tag("long")
  @Test
  void besideThousandsOfTimersWorkersWithNewNamesServeTenantsEqually() throws SQLException {
    try (OwnerSession sql = new OwnerSession(db)) {
      ClaimSession tasks = new ClaimSession(null, sql);
      tasks.add(3_000, "'t' || n", "work");
      sql.run("update task set due_at = now() + '30 days'");
      tasks.add(2_000, "'big'", "work");
      tasks.add(1_000, "'u'", "work");
      tasks.add(2_000, "'big'", "work");
      assertThat(
              sql.number(
                  "select count(*) from generate_series(1, 600) n, worker_fetch('w' || n, 'default') where tenant = 'u'"))
          .isBetween(226L, 374L);
      // These tasks are in no budget.
      sql.run("delete from task; delete from intent");
    }
  }

  @ParameterizedTest
  @CsvSource({"finish", "lease", "expiry"})
  void anOpenFetchLocksNoTaskOfAnotherKind(String end) throws SQLException {
    db.execute("select escapement.set_key_mode('report', 'ORDERED')");
    submit(db, 2, "report", "n::text", "'a'", "'key'");
    String reports = "select token from escapement.worker_fetch('r', 'default', 1, '{report}')";
    switch (end) {
      case "finish" -> other.finish(other.run(reports).getFirst());
      case "lease" -> {
        other.run(reports);
        db.execute("update escapement.task set tries_left = 0 where state = 'CLAIMED'");
        db.execute("select escapement.define_kind('report', p_exhaustion => 'FAILED')");
        db.expireLeases();
      }
      default ->
          db.execute("update escapement.task set expires_at = now() where due_at is not null");
    }
    worker.run("begin");
    worker.run("select token from escapement.worker_fetch('w', 'default', 1, '{work}')");
    assertThat(other.run(reports.replace("token", "event_id"))).containsExactly("2");
    worker.run("rollback");
  }

  @Test
  void aFetchFindsAMarkThatWasCommittedAfterALaterOneOrBehindALock() throws SQLException {
    submit(db, 3, "work", "a");
    List<String> tokens = worker.tokens(3);
    String done = "select count(*) from escapement.task where state = 'DONE'";
    other.run("begin");
    other.finish(tokens.get(0));
    worker.finish(tokens.get(1));
    worker.tokens(0);
    other.run("commit");
    worker.tokens(0);
    assertThat(db.number(done)).isEqualTo(2);

    worker.finish(tokens.get(2));
    other.run("begin");
    other.run("select id from escapement.task for update");
    db.execute("update escapement.worker_cursor set stored_at = now() - interval '1 minute'");
    worker.tokens(0);
    other.run("commit");
    worker.tokens(0);
    assertThat(db.number(done)).isEqualTo(3);
    assertThat(db.number("select count(*) from escapement.worker_cursor")).isOne();
  }

  @Test
  void aFetchFindsTheMarkOfATransactionThatHasFetchedItself() throws SQLException {
    submit(db, 1, "work", "a");
    worker.run("begin");
    worker.run("select pg_current_xact_id()");
    db.execute("select pg_current_xact_id()");
    worker.finish(worker.token());
    worker.run("commit");
    worker.tokens(0);
    assertThat(db.column("select state from escapement.task")).containsExactly("DONE");
  }

  @Test
  void aFetchWithAnOldSnapshotDoesNotFailOnTheSharedCursor() throws SQLException {
    submit(db, 1, "work", "a");
    other.tokens(0);
    worker.run("begin isolation level repeatable read");
    worker.run("select 1");
    other.tokens(0);
    assertThat(worker.tokens(1)).hasSize(1);
    worker.run("commit");
  }

  @Test
  void theNextTaskOfAKeyFollowsWithoutIngest() throws SQLException {
    db.execute("select escapement.set_key_mode('work', 'ORDERED')");
    submit(db, 3, "work", "n::text", "'a'", "'key'");
    for (int n = 1; n <= 3; n++) {
      List<String> fetched = worker.fetch("event_id || ' ' || token", 5);
      assertThat(fetched).singleElement().asString().startsWith(n + " ");
      assertThat(other.tokens(5)).isEmpty();
      worker.finish(fetched.getFirst().substring(2));
    }
  }

  @Test
  void aLimitHoldsOverAllWorkersAndDelaysNoOtherKind() throws SQLException {
    db.execute("select escapement.set_dispatch_limit('kind', 'work', 2)");
    submit(db, 50, "work", "a");
    List<String> tokens = worker.tokens(10);
    assertThat(tokens).hasSize(2);
    submit(db, 6, "report", "a");
    assertThat(other.fetch("kind", 6)).hasSize(6).containsOnly("report");
    worker.finish(tokens.getFirst());
    assertThat(other.fetch("kind", 6)).containsExactly("work");
  }

  @Test
  void aRateHoldsAndAnOpenFetchMayLockItOnlyForItsLease() throws SQLException {
    db.execute(
        "select escapement.set_dispatch_limit('tenant', 'a', null, 1, '1 hour', 3) from escapement.set_tenant('a')");
    submit(db, 5, "work", "a");
    worker.run("begin");
    assertThat(worker.tokens(10)).hasSize(3);
    assertThat(worker.run("show idle_in_transaction_session_timeout")).containsExactly("10min");
    worker.run("commit");
    assertThat(other.tokens(10)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"2, 20", "1, 2"})
  void aWorkerHoldsOneTaskAtATimeThatHasLostTwoLeasesOrItsSpareTry(int crashes, int tries)
      throws SQLException {
    db.execute("select escapement.define_kind('work', p_max_attempts => " + tries + ")");
    db.execute("select escapement.set_dispatch_limit('kind', 'work', 10)");
    submit(db, 4, "work", "a");
    for (int crash = 0; crash < crashes; crash++) {
      assertThat(worker.tokens(9)).hasSize(4);
      db.expireLeases();
      worker.tokens(0);
    }
    List<String> suspect = worker.tokens(9);
    assertThat(suspect).hasSize(1);
    submit(db, 2, "work", "'fresh' || n", "'a'", "null");
    assertThat(worker.fetch("event_id", 9)).containsExactly("fresh1", "fresh2");
    assertThat(other.tokens(9)).hasSize(1);
    worker.finish(suspect.getFirst());
    assertThat(worker.tokens(9)).hasSize(1);
  }

  @Test
  void itLooksBehindTasksThatAnOpenFetchOfTheSameNameHasLocked() throws SQLException {
    submit(db, 101, "work", "a");
    try (SqlWorker twin = new SqlWorker("one", db)) {
      twin.run("begin");
      assertThat(twin.tokens(100)).hasSize(100);
      assertThat(worker.tokens(1)).hasSize(1);
    }
  }

  @Tag("long")
  @Test
  void largePublishedResultsAreFinalizedInSeveralFetches() throws SQLException {
    db.execute("select escapement.define_kind('work', p_publish_result => true)");
    submit(db, 40, "work", "a");
    worker.run(
        "select escapement.worker_finish(token, repeat('1', 262144)) from escapement.worker_fetch('w', 'default', 40)");
    String done = "select count(*) from escapement.task where state = 'DONE'";
    worker.tokens(0);
    assertThat(db.number(done)).isBetween(1L, 39L);
    worker.tokens(0);
    assertThat(db.number(done)).isEqualTo(40);
  }

  @Test
  void workersThatRaceGetEachTaskOnce() throws Exception {
    submit(db, 200, "work", "n::text", "'t' || n % 3", "null");
    Callable<List<String>> work =
        () -> {
          List<String> done = new ArrayList<>();
          try (SqlWorker racer = new SqlWorker("racer", db)) {
            while (db.number("select count(*) from escapement.task where state <> 'DONE'") > 0) {
              for (String token : racer.tokens(7)) {
                racer.finish(token);
                done.add(token);
              }
            }
          }
          return done;
        };
    List<String> all = new ArrayList<>();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<List<String>> one : threads.invokeAll(Collections.nCopies(3, work))) {
        all.addAll(one.get());
      }
    }
    assertThat(all).hasSize(200).doesNotHaveDuplicates();
    assertThat(db.outcomes()).hasSize(200).containsOnly("done");
  }
}
