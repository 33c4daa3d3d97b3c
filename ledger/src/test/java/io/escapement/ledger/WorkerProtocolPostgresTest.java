package io.escapement.ledger;

import static io.escapement.ledger.SqlWorker.submit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a token allows, and what the ledger knows of a worker. */
class WorkerProtocolPostgresTest {
  private static final String HISTORY =
      "select outcome || coalesce(' ' || detail, '') from escapement.attempt order by number";
  private static final String PROBLEMS =
      "select concat_ws('; ', problem, detail, next_step) from escapement.problems()"
          + " where problem in ('NO_HANDLER', 'NO_DISPATCHER', 'PROCESS_SILENT')";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private SqlWorker worker;
  private SqlWorker other;

  @BeforeEach
  void connect() throws SQLException {
    db.execute(
        "select escapement.define_kind('work', p_lease => '10 minutes', p_exhaustion => 'QUARANTINED')");
    worker = new SqlWorker("17@north/a", db);
    other = new SqlWorker("other", db);
    worker.run("create temporary table written (n int)");
  }

  @AfterEach
  void audit() throws SQLException {
    worker.close();
    other.close();
    assertThat(db.column("select a::text from escapement.audit() a")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ledger.md", "worker-protocol.md"})
  void theExampleOfAPageCompletesItsTask(String page) throws Exception {
    String text = Files.readString(Path.of("../docs/reference", page));
    String example = text.split("\n## ", -1)[1].replace("create table", "create temporary table");
    String token = "";
    for (String line : example.lines().filter(one -> one.startsWith("    ")).toList()) {
      List<String> rows = worker.run(line.replace("\\gset", "").replace(":'token'", token));
      token = line.contains("\\gset") ? "'" + rows.getFirst() + "'" : token;
    }
    assertThat(db.outcomes()).containsExactly("done");
    assertThat(db.column("select host from escapement.processes")).isEmpty();
  }

  @Test
  void aFetchedTaskHasItsRequestAndTheDataOfAWholeEvent() throws SQLException {
    db.execute(
        """
        select escapement.submit('/shop', 'a', 'acme', 'work', '{"specversion":"1.0","data":{"a": 1}}',
          'key', p_max_attempts => 3, p_content_type => 'application/cloudevents+json')""");
    assertThat(
            worker.fetch(
                "concat_ws('|', kind, source, event_id, tenant, subject, convert_from(data, 'UTF8'),"
                    + " attempt, tries_left, lease_seconds, timeout_seconds, idempotency_key <> '')",
                5))
        .containsExactly("work|/shop|a|acme|key|{\"a\": 1}|1|2|600|600|t");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "update escapement.task set lease_until = now()",
        "update escapement.task set lease_until = now(); select escapement.worker_fetch('w', 'default')",
        "select escapement.cancel('/test', 'work-a-1', 'test')",
        // After a failover, the same task and attempt can be another claim.
        "update escapement.task set claimed_at = claimed_at + interval '1 microsecond'"
      })
  void theWritesOfAStaleTokenCannotCommit(String loss) throws SQLException {
    submit(db, 1, "work", "a");
    String token = worker.token();
    db.execute(loss);
    worker.run("begin; insert into written values (1)");
    assertRefused(() -> worker.finish(token), "ES003");
    worker.run("commit");
    assertThat(worker.run("table written")).isEmpty();
    assertThat(worker.heartbeat(token)).isEqualTo(loss.contains("cancel") ? "CANCELLED" : "LOST");
    assertThat(worker.fail(token)).isEqualTo(loss.contains("cancel") ? "CANCELLED" : "LOST");
  }

  /** The negative control. */
  @Test
  void withObserveTheyCommit() throws SQLException {
    submit(db, 1, "work", "a");
    worker.token();
    db.expireLeases();
    worker.run(
        "begin; insert into written values (1);"
            + " select escapement.observe(array[id], '{1}', '{COMPLETED}') from escapement.task; commit");
    assertThat(worker.run("table written")).hasSize(1);
    assertThat(worker.fetch("attempt", 1)).containsExactly("2");
  }

  @Test
  void aTokenFinishesOnceAndThenTellsThatItDid() throws SQLException {
    submit(db, 1, "work", "a");
    String token = worker.token();
    worker.finish(token);
    assertRefused(() -> worker.finish(token), "23505");
    assertThat(worker.fail(token)).isEqualTo("DONE");
    assertThat(worker.fail(token)).isEqualTo("DONE");
    assertRefused(() -> worker.finish(token), "ES003");
    assertThat(db.column(HISTORY)).containsExactly("COMPLETED");
  }

  @Test
  void theNextFetchRecordsOutcomesAndEndsExpiredLeases() throws SQLException {
    submit(db, 2, "work", "a");
    worker.finish(worker.tokens(2).getFirst());
    db.expireLeases();
    worker.tokens(0);
    assertThat(db.outcomes()).containsExactly("done");
    assertThat(worker.fetch("attempt", 2)).containsExactly("2");
  }

  @Test
  void aFetchEndsAnExpiredTaskThatIsPaused() throws SQLException {
    submit(db, 1, "work", "a");
    db.execute(
        "select escapement.pause('kind', 'work', 'test'); update escapement.task set expires_at = now()");
    assertThat(worker.tokens(1)).isEmpty();
    assertThat(db.outcomes()).containsExactly("failed");
  }

  @Test
  void aHeartbeatRenewsTheLeaseUntilTheTimeout() throws SQLException {
    db.execute("select escapement.define_kind('work', p_timeout => '15 minutes')");
    submit(db, 1, "work", "a");
    String token = worker.token();
    String renew =
        "select ceil(lease_seconds / 300) from escapement.worker_heartbeat('" + token + "')";
    db.execute("update escapement.task set lease_until = now() + interval '3 minutes'");
    assertThat(worker.run(renew)).containsExactly("2");
    db.execute("select escapement.define_kind('work', p_lease => '1 hour', p_timeout => '1 hour')");
    assertThat(worker.run(renew)).containsExactly("12");
    assertThat(
            db.number(
                "select count(*) from escapement.task where lease_until = claimed_at + '1 hour'"))
        .isOne();
  }

  @Test
  void failRetriesSnoozesOrGivesUp() throws SQLException {
    String state =
        "select tries_left || ' ' || (due_at > now() + '59 minutes') from escapement.task";
    db.execute("select escapement.define_kind('work', p_max_attempts => 3, p_backoff_base => '0')");
    submit(db, 1, "work", "a");
    assertThat(worker.fail(worker.token(), "'no stock'")).isEqualTo("SCHEDULED");
    assertThat(db.column(state)).containsExactly("2 false");
    assertThat(worker.fail(worker.token(), "p_snooze => '1 hour'")).isEqualTo("SCHEDULED");
    assertThat(db.column(state)).containsExactly("2 true");
    db.execute("update escapement.task set due_at = now()");
    assertThat(worker.fail(worker.token(), "'broken'", "p_retry => false"))
        .isEqualTo("QUARANTINED");
    assertThat(db.column(HISTORY))
        .containsExactly("FAILED no stock", "RELEASED", "POISONED broken");
  }

  @Test
  void aResultIsStoredUpToItsLimit() throws SQLException {
    submit(db, 1, "work", "a");
    String finish = "select escapement.worker_finish('" + worker.token() + "', repeat('é', %d))";
    assertRefused(() -> worker.run(finish.formatted(131_073)), "54000");
    worker.run(finish.formatted(131_072));
    assertThat(db.number("select length(bytes) from escapement.effect")).isEqualTo(262_144);
  }

  @Test
  void afterFinishATransactionMayNotStayIdle() throws SQLException {
    submit(db, 1, "work", "a");
    String token = worker.token();
    worker.run("begin");
    worker.finish(token);
    assertThat(worker.run("show idle_in_transaction_session_timeout")).containsExactly("10s");
    assertThat(other.heartbeat(token)).isEqualTo("RUNNING");
  }

  @Test
  void aFetchEndsTheSessionOfAnEndedAttemptAndNoOther() throws SQLException {
    submit(db, 2, "work", "a");
    List<String> tokens = worker.tokens(2);
    worker.run("begin; set local application_name = '" + tokens.get(0) + "'");
    other.run("begin; set local application_name = '" + tokens.get(1) + "'");
    db.execute("select escapement.worker_fail('" + tokens.get(0) + "')");
    db.execute("update escapement.attempt set finished_at = now() - interval '2 seconds'");
    db.execute("select escapement.worker_fetch('third', 'default', 0)");
    await().untilAsserted(() -> assertThatThrownBy(() -> worker.run("select 1")));
    other.finish(tokens.get(1));
    other.run("commit");
  }

  @Test
  void statusKnowsAWorkerUntilItStops() throws SQLException {
    submit(db, 1, "work", "a");
    db.execute("update escapement.task set due_at = now() - interval '1 minute'");
    db.execute(
        "select escapement.report_process(gen_random_uuid(), 'dispatcher', 'south', 1, '1', 'RUNNING', 0,"
            + " '{default}', '{}', '{local}', '{}', '{}', '{}', '{}')");
    assertThat(db.column(PROBLEMS)).singleElement().asString().startsWith("NO_HANDLER");
    worker.tokens(0);
    assertThat(db.column(PROBLEMS)).isEmpty();

    db.execute("delete from escapement.process where host = 'south'");
    assertThat(db.column(PROBLEMS)).singleElement().asString().contains("only workers");
    String token = worker.token();
    other.tokens(0);
    db.execute("update escapement.process set seen_at = now() - interval '1 minute'");
    assertThat(db.column(PROBLEMS))
        .anyMatch(one -> one.matches(".*worker 17 on north was killed.*kill -9 17"))
        .anyMatch(one -> one.matches(".*worker on other was killed.*start another"));
    worker.heartbeat(token);
    other.run("select escapement.worker_fetch('other', 'default', p_stop => true)");
    assertThat(db.column("select host || ' ' || state from escapement.processes"))
        .containsExactly("north RUNNING");
  }

  @Test
  void aLoginUsesOnlyTheTasksOfItsKinds() throws SQLException {
    String login = "worker_" + UUID.randomUUID().toString().replace("-", "");
    db.execute(
        """
        create role %1$s login in role escapement_dispatcher;
        select escapement.define_kind('mine'), escapement.grant_kind('%1$s', 'mine')"""
            .formatted(login));
    submit(db, 2, "work", "a");
    String foreign = worker.token();
    submit(db, 1, "mine", "a");
    try (SqlWorker restricted = new SqlWorker("17@north/a", db, login)) {
      assertThatThrownBy(
              () -> restricted.run("select escapement.worker_fetch('w', 'default', 1, '{work}')"))
          .hasMessageContaining("grant_kind");
      assertThat(restricted.tokens(5)).singleElement().satisfies(restricted::finish);
      assertRefused(() -> restricted.finish(foreign), "ES003");
      assertThat(restricted.heartbeat(foreign)).isEqualTo("LOST");
      assertThat(restricted.fail(foreign)).isEqualTo("LOST");
    }
    worker.finish(foreign);
  }

  @Test
  void aWrongArgumentIsNamed() throws SQLException {
    submit(db, 1, "work", "a");
    String token = "'" + worker.token() + "'";
    for (String wrong :
        List.of(
            "fetch('w', 'defualt') | there is no queue defualt",
            "fetch('w', 'default', 1, '{wrok}') | there is no kind wrok",
            "fetch('', 'default') | a worker's name",
            "fetch('w', 'default', 1001) | from 0 to 1000",
            "finish(null) | NULL is not a token",
            "heartbeat('17') | '17' is not a token",
            "fail(" + token + ", p_snooze => '8 days') | from 0 to 7 days",
            "fail(" + token + ", null, '1s', false) | leave out p_retry")) {
      String[] parts = wrong.split(" \\| ", -1);
      assertThatThrownBy(() -> worker.run("select escapement.worker_" + parts[0]))
          .hasMessageContaining(parts[1]);
    }
  }

  private static void assertRefused(ThrowingCallable call, String state) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).as("%s", e).isEqualTo(state));
  }
}
