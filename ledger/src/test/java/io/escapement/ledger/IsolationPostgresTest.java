package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.dispatch.Reclaimed;
import io.escapement.ledger.dispatch.WorkFilter;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The mistake of one operator, tenant or kind does not stop the work of the others. */
class IsolationPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();
  private final DispatchLedger worker = db.dispatcher();
  private final TestOperator operator = db.operator();

  @AfterEach
  void audit() {
    assertThat(operator.audit()).isEmpty();
  }

  @Test
  void aForgottenCommitEndsByItself() throws SQLException {
    for (String call :
        List.of(
            "escapement.set_limits(p_max_tasks => 1000)",
            "escapement.cancel('/test', 'none')",
            "escapement.submit('/test', 'own', 'acme', 'work', '{}')")) {
      try (Connection forgetful = db.connection();
          Statement statement = forgetful.createStatement()) {
        forgetful.setAutoCommit(false);
        statement.execute("set idle_in_transaction_session_timeout = 0");
        forgetful.commit();
        statement.execute("select * from " + call);
        assertThat(timeout(statement)).as(call).isEqualTo("10s");
        forgetful.commit();
        assertThat(timeout(statement)).as("after " + call).isEqualTo("0");
        // A shorter limit stays, and the server keeps it.
        forgetful.setAutoCommit(true);
        statement.execute("set idle_in_transaction_session_timeout = 200");
        forgetful.setAutoCommit(false);
        statement.execute("select * from " + call);
        assertThat(db.submit(ingest, request(call).build())).containsExactly(Decision.ACCEPTED);
        Awaitility.await()
            .until(
                () ->
                    db.number(
                            "select count(*) from pg_stat_activity where datname = current_database()"
                                + " and state = 'idle in transaction'")
                        == 0);
        assertThatThrownBy(() -> statement.execute("select 1")).isInstanceOf(SQLException.class);
      }
    }
  }

  private static String timeout(Statement statement) throws SQLException {
    try (var row = statement.executeQuery("show idle_in_transaction_session_timeout")) {
      row.next();
      return row.getString(1);
    }
  }

  @Test
  void aLockedTaskDoesNotKeepOthersFromCompleting() throws SQLException {
    db.submit(ingest, request("a").build(), request("b").build());
    List<ClaimedTask> tasks = claimAll(Set.of("work"));
    List<Observation> done =
        tasks.stream().map(t -> Observation.completed(t.task(), t.attempt(), new byte[1])).toList();
    try (Connection other = db.connection();
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      statement.execute("select escapement.cancel('/test', 'a')");
      assertThat(worker.attempts().observe(done))
          .hasExactlyElementsOfTypes(ObserveAnswer.Busy.class, ObserveAnswer.Applied.class);
      other.rollback();
    }
    assertThat(worker.attempts().observe(done))
        .hasExactlyElementsOfTypes(ObserveAnswer.Applied.class, ObserveAnswer.Repeated.class);
  }

  @Test
  void tenantsThatNobodyConfiguredAndNothingUsesAreForgotten() {
    operator.run("select escapement.set_limits(p_max_tenants => 3)");
    operator.run("select escapement.set_tenant('kept')");
    db.submit(ingest, request("1").tenant("careless1").build());
    db.submit(ingest, request("2").tenant("careless2").build());
    // While they have tasks, they count.
    assertThat(db.submit(ingest, request("3").tenant("new").build()))
        .containsExactly(Decision.INVALID);
    claimAll(Set.of("work"))
        .forEach(
            t ->
                worker
                    .attempts()
                    .observe(List.of(Observation.poisoned(t.task(), t.attempt(), "careless"))));
    assertThat(db.submit(ingest, request("4").tenant("new").build()))
        .containsExactly(Decision.ACCEPTED);
    assertThat(db.column("select tenant from escapement.budget where tenant <> '' order by tenant"))
        .containsExactly("kept", "new");
  }

  @Test
  void aTaskWhoseTransitionFailsIsSetAside() {
    db.submit(ingest, request("a").build(), request("b").build(), request("c").build());
    List<ClaimedTask> tasks = claimAll(Set.of("work"));
    db.execute("update escapement.task set lease_until = now() - interval '1 second'");
    db.execute(
        """
        create function escapement.fault() returns trigger language plpgsql as $$
        begin
          if new.state = 'SCHEDULED' then raise exception 'a fault'; end if;
          return new;
        end $$;
        create trigger fault before update on escapement.task for each row
          when (old.id = %d) execute function escapement.fault()"""
            .formatted(tasks.get(1).task()));
    assertThat(
            worker
                .discovery()
                .reclaim("default", TestLedger.ALL_SLOTS, 100, OffsetDateTime.MIN)
                .waiting())
        .hasSize(2);
    assertThat(db.column("select detail from escapement.quarantine"))
        .singleElement()
        .asString()
        .contains("a fault");
    assertThat(db.outcomes()).containsExactly("quarantined");
  }

  @Test
  void lockedRowsDoNotHideThoseBehindThemAndTheSweepGoesOnWhileThereIsMore() throws SQLException {
    db.submit(ingest, request("a").build(), request("b").build(), request("c").build());
    List<ClaimedTask> tasks = claimAll(Set.of("work"));
    db.execute("update escapement.task set slot = 7, lease_until = now() - interval '1 s' * id");
    long first = tasks.stream().mapToLong(ClaimedTask::task).max().orElseThrow();
    try (Connection other = db.connection();
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      statement.execute("select from escapement.task where id = " + first + " for update");
      Reclaimed reclaimed =
          worker.discovery().reclaim("default", List.of(7), 1, OffsetDateTime.MIN);
      assertThat(reclaimed.waiting()).hasSize(1);
      assertThat(reclaimed.more()).isTrue();
      assertThat(worker.discovery().reclaim("default", List.of(7), 2, OffsetDateTime.MIN).waiting())
          .hasSize(1);
      other.rollback();
    }
    assertThat(worker.discovery().reclaim("default", List.of(7), 2, OffsetDateTime.MIN))
        .satisfies(
            last -> {
              assertThat(last.waiting()).hasSize(1);
              assertThat(last.more()).isFalse();
            });
  }

  @Test
  void onlyPausesThatConcernTheQueueCount() {
    operator.run("select escapement.define_kind('elsewhere', p_queue => 'other')");
    operator.run("select escapement.set_tenant('idle')");
    operator.run("select escapement.pause('kind', 'elsewhere')");
    operator.run("select escapement.pause('queue', 'other')");
    operator.run("select escapement.pause('tenant', 'idle')");
    String skips = "select escapement.must_skip_lanes('%s', null, null)";
    assertThat(db.column(skips.formatted("default"))).containsExactly("f");
    assertThat(db.column(skips.formatted("other"))).containsExactly("t");
    db.submit(ingest, request("a").tenant("idle").build());
    assertThat(db.column(skips.formatted("default"))).containsExactly("t");
  }

  @Test
  void tasksOfAKindThatWasMovedDoNotHideOthers() {
    operator.run("select escapement.define_kind('moved')");
    for (int i = 0; i < 20; i++) {
      db.submit(ingest, request("m" + i).kind("moved").build());
    }
    operator.run("select escapement.define_kind('moved', p_queue => 'new')");
    db.submit(ingest, request("a").build());
    WorkFilter work = new WorkFilter(Set.of("work"), Set.of("local"));
    assertThat(claimDue(worker, "w", "default", work, 2))
        .singleElement()
        .isInstanceOf(ClaimAnswer.Claimed.class);
  }

  @Test
  void aShorterLeaseOfTheKindIsToldToTheWorker() {
    db.submit(ingest, request("a").build());
    ClaimedTask task = claimAll(Set.of("work")).get(0);
    operator.run("select escapement.define_kind('work', p_lease => '20 s', p_timeout => '40 s')");
    db.execute("update escapement.task set lease_until = now() + interval '10 s'");
    assertThat(
            worker
                .attempts()
                .renew(List.of(new io.escapement.ledger.dispatch.LeaseKey(task.task(), 1))))
        .singleElement()
        .isInstanceOfSatisfying(
            io.escapement.ledger.dispatch.RenewAnswer.Renewed.class,
            renewed ->
                assertThat(renewed.left())
                    .isBetween(java.time.Duration.ofMillis(1), java.time.Duration.ofSeconds(20)));
  }

  /** The identity of a replay can be forgotten while the replay is admitted. */
  @Test
  void aRequestWhoseIdentityIsJustForgottenIsNew() throws Exception {
    Instant issued = Instant.now().minusSeconds(3_600);
    db.submit(ingest, request("a").issuedAt(issued.minusSeconds(60)).build());
    try (Connection forgets = db.connection();
        Statement statement = forgets.createStatement()) {
      forgets.setAutoCommit(false);
      statement.execute("delete from escapement.task");
      statement.execute("delete from escapement.intent");
      statement.execute("update escapement.budget set used_tasks = 0, used_bytes = 0");
      Thread committing =
          new Thread(
              () -> {
                Awaitility.await().until(() -> db.blockedSessions() > 0);
                try {
                  forgets.commit();
                } catch (SQLException e) {
                  throw new IllegalStateException(e);
                }
              });
      committing.start();
      assertThat(db.submit(ingest, request("a").issuedAt(issued).build()))
          .containsExactly(Decision.ACCEPTED);
      committing.join();
    }
  }

  private List<ClaimedTask> claimAll(Set<String> kinds) {
    return claimDue(worker, "w", "default", new WorkFilter(kinds, Set.of("local")), 1_000).stream()
        .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
        .sorted(java.util.Comparator.comparingLong(ClaimedTask::task))
        .toList();
  }
}
