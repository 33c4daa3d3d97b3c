package io.escapement.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.outbox.OutboxEvent;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reading a task's result, waiting for it, and publishing it. */
class ResultsPostgresTest {

  private static final String SUBMIT = "select submit('/test', 'a', 'acme', 'work', 'v')";
  private static final String SCHEDULE = "select schedule_task('/test', 'a', 'work', '{}', 'acme')";
  private static final String DECIDE = "select decide_enqueued(null, false, 9)";
  private static final String CLAIMS = " from claim_next('me', 'default', 99)";
  private static final String MARK =
      "select internal_mark_one(task_id, attempt, null, %s, now(), null)" + CLAIMS;
  private static final String OBSERVE =
      "select observe(array[task_id], array[attempt], '{%s}', '{why}', '{42}')" + CLAIMS;
  private static final String FINALIZE =
      "select internal_finalize_marks(array(select id from task))";
  private static final String FOREVER = "'1 hour'";

  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession other = new OwnerSession(db);

  @Test
  void aResultIsReadFromTheMarkOnAndOnlyUnderItsKind() {
    assertThat(sql.run(result("null"))).isEmpty();
    sql.run(SUBMIT + ", define_kind('other')");
    assertThat(sql.run(result("null"))).containsExactly("SCHEDULED");
    sql.run(MARK.formatted("'42'"));
    assertThat(sql.run(result("null"))).containsExactly("DONE 42");
    sql.run(FINALIZE);
    assertThat(sql.run(result(FOREVER))).containsExactly("DONE 42");
    assertThat(sql.run("select from task_result('/test', 'a', 'other')")).isEmpty();
  }

  @Test
  void emptyBytesAreNoResult() {
    sql.run(SUBMIT + ";" + MARK.formatted("''"));
    assertThat(sql.run(result("null"))).containsExactly("DONE");
  }

  @Test
  void anIdMeansItsRetryAndThenItsReplacement() {
    sql.run("select define_kind('work', p_max_attempts => 1, p_exhaustion => 'FAILED')");
    sql.run(SUBMIT + ";" + OBSERVE.formatted("FAILED"));
    assertThat(sql.run(result(FOREVER))).containsExactly("FAILED why");
    sql.run("select retry(id, attempt) from task");
    assertThat(sql.run(result("'0'"))).containsExactly("SCHEDULED");
    sql.run(DECIDE);
    sql.run(MARK.formatted("'1'"));
    assertThat(sql.run(result("null"))).containsExactly("DONE 1");

    sql.run(
        """
        select internal_replace_task('/test', 'a', 'work', '{}', 'acme', null, null, null, null, null,
          null, null, '{}')""");
    assertThat(sql.run(result("null"))).containsExactly("SCHEDULED");
    sql.run(DECIDE);
    sql.run(MARK.formatted("'2'"));
    assertThat(sql.run(result("null"))).containsExactly("DONE 2");
  }

  @ParameterizedTest
  @CsvSource({"COMPLETED, DONE 42", "POISONED, QUARANTINED why", "TIMEOUT, UNKNOWN why"})
  void aWaitBeginsBeforeTheRequestAndEndsWithTheTaskOrWhenItNeedsAnOperator(
      String observation, String answer) {
    sql.run("select define_kind('work', p_exhaustion => 'QUARANTINED')");
    if (observation.equals("TIMEOUT")) {
      sql.run("select define_channel('fax', 'OPAQUE', '1 s'), define_kind('work', null, '{fax}')");
    }
    String pid = other.run("select pg_backend_pid()").getFirst();
    CompletableFuture<List<String>> waiting =
        CompletableFuture.supplyAsync(() -> other.run(result(FOREVER)), Thread::startVirtualThread);
    String event = "select wait_event from pg_stat_activity where pid = " + pid;
    await().until(() -> sql.run(event).contains("PgSleep"));
    sql.run(SUBMIT);
    sql.run(OBSERVE.formatted(observation));
    assertThat(waiting.join()).containsExactly(answer);
  }

  @ParameterizedTest
  @CsvSource({"COMPLETED, DONE", "POISONED, QUARANTINED", "TIMEOUT, UNKNOWN"})
  void theProcedureWaitsWithoutKeepingASnapshot(String observation, String state) {
    sql.run("select define_kind('work', p_exhaustion => 'QUARANTINED')");
    if (observation.equals("TIMEOUT")) {
      sql.run("select define_channel('fax', 'OPAQUE', '1 s'), define_kind('work', null, '{fax}')");
    }
    String pid = other.run("select pg_backend_pid()").getFirst();
    other.run("set default_transaction_isolation = 'repeatable read'; set search_path = ''");
    other.run("set role escapement_operator");
    CompletableFuture<List<String>> waiting =
        CompletableFuture.supplyAsync(() -> other.run(call(FOREVER)), Thread::startVirtualThread);
    String waiter = "select from pg_stat_activity where pid = " + pid;
    await().until(() -> !sql.run(waiter + " and wait_event = 'PgSleep'").isEmpty());
    long later = sql.number("select pg_current_xact_id()");
    sql.run(SUBMIT);
    String advanced = waiter + " and age(backend_xmin) < age('%d'::xid8::xid)".formatted(later);
    await().until(() -> !sql.run(advanced).isEmpty());
    sql.run(OBSERVE.formatted(observation));
    assertThat(waiting.join()).containsExactly(state);
    other.run("reset role; reset all");
  }

  @Test
  void theProcedureAnswersWhenItsTimeIsOverAndRefusesToWaitInATransaction() {
    assertThat(sql.run(call("'20 ms'"))).containsOnlyNulls();
    sql.run(SUBMIT);
    assertThat(sql.run(call("'20 ms'"))).containsExactly("SCHEDULED");
    assertThat(sql.run(call("null"))).containsExactly("SCHEDULED");
    assertThatThrownBy(() -> sql.run("begin; " + call(FOREVER)))
        .hasMessageContaining("invalid transaction termination");
    sql.run("rollback");
  }

  @Test
  void aWaitEndsWhenItsIdBelongsToAnotherKind() {
    sql.run("select define_kind('other'), submit('/test', 'a', 'acme', 'other', 'v')");
    sql.run("set statement_timeout = '1 min'");
    assertThat(sql.run(result(FOREVER))).isEmpty();
    assertThat(sql.run(call(FOREVER))).containsOnlyNulls();
    sql.run("reset statement_timeout");
  }

  @Test
  void anUndecidedRequestOfAnotherKindDoesNotEndAWait() {
    sql.run("select define_kind('other'), enqueue('/test', 'a', 'other', '{}', 'acme')");
    String pid = other.run("select pg_backend_pid()").getFirst();
    CompletableFuture<List<String>> waiting =
        CompletableFuture.supplyAsync(() -> other.run(result(FOREVER)), Thread::startVirtualThread);
    String event = "select wait_event from pg_stat_activity where pid = " + pid;
    await().until(() -> waiting.isDone() || sql.run(event).contains("PgSleep"));
    sql.run(SUBMIT + ";" + MARK.formatted("'42'"));
    assertThat(waiting.join()).containsExactly("DONE 42");
  }

  @Test
  void aWaitThatIsOverAnswersWithWhatThereIs() {
    assertThat(sql.run(result("'20 ms'"))).isEmpty();
    sql.run(SUBMIT);
    assertThat(sql.run(result("'20 ms'"))).containsExactly("SCHEDULED");
    sql.run("select cancel_task('/test', 'a', 'work')");
    assertThat(sql.run(result(FOREVER))).containsExactly("CANCELLED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"repeatable read", "serializable"})
  void aSnapshotCanReadAResultButNotWaitForIt(String level) {
    String begin = "begin isolation level " + level + ";";
    assertRefused(begin, "wait outside of it, or at READ COMMITTED");
    sql.run(SUBMIT);
    assertRefused(begin, "wait outside of it, or at READ COMMITTED");
    sql.run(MARK.formatted("'42'"));
    assertThat(sql.run(begin + result(FOREVER) + "; commit")).containsExactly("DONE 42");
  }

  @ParameterizedTest
  @ValueSource(strings = {SCHEDULE, SUBMIT, "savepoint s;" + SCHEDULE + "; release s"})
  void aTransactionCannotWaitForItsOwnTask(String schedule) {
    assertRefused("begin;" + schedule + ";", "commit first, then wait");

    // Neither its other writes matter, nor that a later transaction has scheduled the task.
    sql.run("begin;" + SCHEDULE.replace("'a'", "'b'"));
    other.run("begin;" + schedule + "; commit");
    assertThat(sql.run(result("'0'") + "; rollback")).containsExactly("SCHEDULED");
  }

  @Test
  void thePayloadIsNotRead() {
    sql.run(
        """
        select submit('/test', 'a', 'acme', 'work', string_agg(md5(n::text), '')::bytea)
        from generate_series(1, 500) n""");
    sql.run(MARK.formatted("'42'"));
    String fetched =
        "select pg_stat_get_xact_blocks_fetched(reltoastrelid) from pg_class where oid = 'intent'::regclass";
    long before = sql.number("begin;" + fetched);
    assertThat(sql.number(result("'0'") + ";" + fetched)).isEqualTo(before);
    assertThat(sql.number("select * from find_task('/test', 'a', 'work');" + fetched + "; commit"))
        .isGreaterThan(before);
  }

  @Test
  void onlyAKindThatOptsInPublishesResultsAndEachHasItsOwnRow() {
    sql.run("select define_kind('open', p_publish_result => true)");
    sql.run(
        """
        select submit('/test', id, 'acme', 'open', 'v') from unnest('{0,2,262144,262145}'::text[]) id;
        select submit('/test', '3', 'acme', 'work', 'v');
        select submit('/test', '4', 'acme', 'open', 'v',
          p_traceparent => '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01');
        delete from outbox""");
    sql.run(MARK.formatted("convert_to(repeat(chr(9), event_id::int), 'UTF8')"));
    sql.run(FINALIZE);

    assertThat(outcomes())
        .extracting(
            o ->
                "%s %s %s"
                    .formatted(
                        o.id(),
                        o.result() == null ? null : o.result().length,
                        o.traceparent() != null))
        .containsExactlyInAnyOrder(
            "0 null false",
            "3 null false",
            "2 2 false",
            "4 4 true",
            "262144 262144 false",
            "262145 0 false");
    assertThat(db.number("select count(*) from escapement.outbox")).isEqualTo(5);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        FINALIZE,
        "select internal_sweep_marks('-infinity')",
        "select reclaim('default', array(select generate_series(0, 255)), 99)"
      })
  void oneTransactionPublishesAtMostEightMebibytesOfResults(String finalizeCall) {
    sql.run("select define_kind('work', p_publish_result => true)");
    sql.run("select submit('/test', n::text, 'acme', 'work', 'v') from generate_series(1, 33) n");
    sql.run(MARK.formatted("repeat('1', 262144)::bytea"));
    db.expireLeases();
    String done = "; select count(*) from task where state = 'DONE'";
    assertThat(sql.number(finalizeCall + done)).isEqualTo(32);
    assertThat(sql.number(finalizeCall + done)).isEqualTo(33);
  }

  @Test
  void onlyTheOutcomeDoneHasTheResult() {
    sql.run("select define_kind('work', p_exhaustion => 'QUARANTINED', p_publish_result => true)");
    sql.run(SUBMIT);
    sql.run(OBSERVE.formatted("POISONED"));
    sql.run("select redrive(id, attempt) from task");
    sql.run(OBSERVE.formatted("COMPLETED"));
    assertThat(outcomes())
        .extracting(OutboxEvent.Outcome::result)
        .containsExactly(null, null, "42".getBytes(UTF_8));
  }

  private List<OutboxEvent.Outcome> outcomes() {
    return db.events().stream()
        .filter(OutboxEvent.Outcome.class::isInstance)
        .map(OutboxEvent.Outcome.class::cast)
        .toList();
  }

  private void assertRefused(String transaction, String fix) {
    sql.run(transaction + result("null"));
    assertThatThrownBy(() -> sql.run(result("'0'"))).hasMessageContaining(fix);
    sql.run("rollback");
  }

  private static String call(String wait) {
    return "call escapement.await_result('/test', 'a', 'work', %s)".formatted(wait);
  }

  private static String result(String wait) {
    return """
        select concat_ws(' ', state, convert_from(result, 'UTF8'), failure)
        from task_result('/test', 'a', 'work', %s)"""
        .formatted(wait);
  }
}
