package io.escapement.ledger;

import static io.escapement.ledger.KeyedLedger.complete;
import static io.escapement.ledger.KeyedLedger.latest;
import static io.escapement.ledger.KeyedLedger.ordered;
import static io.escapement.ledger.KeyedLedger.task;
import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.admission.Decision.CONFLICT;
import static io.escapement.ledger.admission.Decision.REPLAY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A request keeps its identity through cancellations, retries and retention. Where a test has the
 * parameter {@code decided}, the speed of ingest must make no difference.
 */
class OneRequestPostgresTest {
  @RegisterExtension private static final KeyedLedger KEYS = new KeyedLedger();

  private static final String AGE_REQUESTS =
      "update intent set accepted_at = now() - interval '30 days', last_issued_at = '2020-01-01'";
  private static final String AGE_ENDS =
      """
      update attempt set finished_at = finished_at - interval '8 days';
      update operator_action set at = at - interval '8 days'""";

  @BeforeEach
  void failAtOnce() {
    KEYS.run("select define_kind(name, p_max_attempts => 1, p_exhaustion => 'FAILED') from kinds");
  }

  @Test
  void aCancelledRequestBehindItsKeyNeedsNoRoom() {
    assertThat(
            KEYS.run(
                """
                select set_tenant('acme', 1);
                select submit('/test', 'filler', 'acme', 'work', '');
                select enqueue('/test', id, 'ordered', '{}', 'acme', null, 'key') from unnest('{a,b}'::text[]) id;
                select cancel('/test', 'b');
                select decide_enqueued(null, false, 10);
                select cancel('/test', 'filler');
                select fold();
                select decide_enqueued(null, true, 10) from generate_series(1, 3);
                select event_id || ' ' || state from requests where task is not null order by 1
                """))
        .contains("a SCHEDULED", "b CANCELLED");
  }

  @ParameterizedTest
  @CsvSource({"true, true", "false, true", "false, false"})
  void aCancelledIdStaysInUse(boolean decided, boolean decidedAfterwards) {
    enqueue("a", "work");
    decide(decided);
    assertThat(cancel("a")).containsExactly("CANCELLED_UNSTARTED");
    decide(decidedAfterwards);

    assertThat(cancel("a")).containsExactly("ALREADY_CANCELLED");
    assertThat(KEYS.run("select result from reschedule_request('/test', 'a', now())"))
        .containsExactly("NOT_WAITING");
    assertThat(state("a", "work")).containsExactly("CANCELLED");
    KEYS.admit(request("other"));
    assertThat(KEYS.admit(request("a").subject("k"))).containsExactly(REPLAY);
    assertThat(KEYS.admit(request("a").subject("k").value("2"))).containsExactly(CONFLICT);
    KEYS.run("delete from refusal; select enqueue('/test', 'a', 'work', '3', 'acme', null, 'k')");
    decide(true);

    assertThat(KEYS.run("select decision from refusals")).containsExactly("conflict");
    assertThat(KEYS.drain()).containsExactly("other");
    assertThat(KEYS.run("select id from outbox where events ~ 'O\tcancelled.*\tpaid\t'"))
        .hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, false"})
  void aCancelledRequestHasReplacedItsPredecessor(boolean oldDecided, boolean decided) {
    enqueue("old", "latest");
    decide(oldDecided);
    enqueue("new", "latest");
    decide(decided);
    KEYS.run("select cancel_task('/test', 'new', 'latest')");
    decide(true);

    assertThat(KEYS.states()).containsExactly("new CANCELLED", "old CANCELLED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"set_tenant('acme', 0)", "set_limits(p_max_tenants => 1)"})
  void aCancelledRequestNeedsNoRoom(String limit) {
    KEYS.run("select set_tenant('other'), " + limit);
    enqueue("a", "ordered");
    decide(true);
    assertThat(KEYS.states()).containsExactly("a UNDECIDED");

    cancel("a");
    decide(true);

    assertThat(KEYS.run("select state from task")).containsExactly("CANCELLED");
    KEYS.run("select fold(), set_limits(p_max_tenants => 100)");
  }

  @Test
  void cancellingARequestThatCantBeStoredFreesItsKey() {
    enqueue("a", "ordered");
    enqueue("b", "ordered");
    KEYS.run("begin; alter table intent add check (event_id <> 'a')");
    decide(true);
    assertThat(KEYS.states()).containsExactly("a UNDECIDED", "b UNDECIDED");

    cancel("a");
    decide(true);

    assertThat(KEYS.start()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCommittedRequestOutlivesItsKindsRetirement(boolean decided) {
    enqueue("a", "work");
    decide(decided);
    KEYS.run("select retire_kind('work')");
    decide(true);

    assertThat(KEYS.drain()).containsExactly("a");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRepetitionDoesNotOvertakeAnOpenCancellation(boolean decided) {
    enqueue("a", "work");
    decide(decided);
    KEYS.elsewhere("begin; select cancel_task('/test', 'a', 'work')");
    enqueue("a", "work");
    decide(true);
    KEYS.elsewhere("commit");
    decide(true);

    assertThat(KEYS.states()).containsExactly("a CANCELLED");
  }

  @Test
  void aCancellationReachesARepetitionThatIsAcceptedMeanwhile() {
    enqueue("a", "work");
    // A cancellation writes the audit log after it has looked for tasks.
    KEYS.elsewhere("begin; lock operator_action;" + KeyedLedger.submit("work", "a"));

    assertThat(besideCommit("select cancel_task('/test', 'a', 'work')"))
        .containsExactly("CANCELLED");
    decide(true);
    assertThat(KEYS.start()).isEmpty();
  }

  @Test
  void aCancelledRequestDoesNotReplaceALaterRetryInItsBatch() {
    String a = fail(latest("a"), "a");
    enqueue("b", "latest");
    cancel("b");
    retry(a);
    decide(true);

    assertThat(KEYS.drain()).containsExactly("a");
  }

  @Test
  void aCancelledRequestDoesNotHideARunningOneFromItsBatch() {
    KEYS.admit(latest("running").value("2"));
    KEYS.start();
    enqueue("b", "latest");
    cancel("b");
    enqueue("stale", "latest");
    KEYS.run("update enqueued set enqueued_at = now() - interval '1 hour' where not cancelled");
    decide(true);

    assertThat(KEYS.states()).contains("stale CANCELLED");
  }

  @Test
  void aLockedRequestDoesNotKeepRoomFromOthers() {
    KEYS.run("select set_tenant('acme', 0)");
    enqueue("a", "work");
    enqueue("b", "work");
    decide(true);
    KEYS.elsewhere("begin; select reschedule_task('/test', 'a', 'work', now())");
    KEYS.run("select set_tenant('acme', 1)");
    decide(true);

    assertThat(KEYS.drain()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anApplicationFindsMovesAndCancelsARetry(boolean decided) {
    String failed = fail(ordered("a"), "a");
    assertThat(KEYS.admit(ordered("a"))).containsExactly(REPLAY);
    assertThat(KEYS.start()).isEmpty();
    assertThat(retry(failed)).containsExactly("COPIED");
    decide(decided);

    assertThat(state("a", "ordered")).containsExactly("SCHEDULED");
    assertThat(KEYS.run("select result from reschedule_request('/test', 'a', now())"))
        .containsExactly("RESCHEDULED");
    assertThat(cancel("a")).containsExactly("CANCELLED_UNSTARTED");
    assertThat(KEYS.run("select cancel_task('/test', 'a', 'ordered')"))
        .containsExactly("CANCELLED");
    assertThat(retry(failed)).containsExactly("ALREADY_COPIED");
    KEYS.run(AGE_REQUESTS + ";" + KeyedLedger.submit("ordered", "a"));
    assertThat(KEYS.run("select last_issued_at > accepted_at from intent")).containsExactly("t");
    decide(true);
    assertThat(KEYS.states()).containsExactlyInAnyOrder("a FAILED", "a CANCELLED");
  }

  @ParameterizedTest
  @CsvSource({"REFUSED, 1", "REJECTED, 2"})
  void aRetryKeepsItsIdempotencyKeyUnlessThatWasRejected(String seen, int keys) {
    String claim = "select idempotency_key from claim_next('w', 'default', 1)";
    KEYS.admit(ordered("a").kind("call"));
    String first = KEYS.run(claim).getFirst();
    KEYS.observe("a", seen);
    retry(task("a"));
    decide(true);
    String second = KEYS.run(claim).getFirst();
    assertThat(Stream.of(first, second).distinct()).hasSize(keys);

    KEYS.observe("a", "REFUSED");
    retry(task("a"));
    decide(true);
    assertThat(KEYS.run(claim)).containsExactly(second);
    KEYS.observe("a", "TIMEOUT");
    assertThat(KEYS.run("select idempotency_key from needs_review")).containsExactly(second);
  }

  @Test
  void aRetryKeepsTheIdempotencyKeyOfFormat1() {
    String failed = fail(request("a"), "a");
    KEYS.run("begin; update ledger set last_format1_task = " + failed);
    retry(failed);
    decide(true);

    assertThat(KEYS.run("select idempotency_key from claim_next('w', 'default', 1)"))
        .isEqualTo(KEYS.run("select id || '-' || last_format1_task from ledger"));
  }

  @Test
  void aCancellationReachesARetryThatCommitsWhileItWaits() {
    KEYS.elsewhere("begin; select retry(" + fail(request("a"), "a") + ", 1)");

    assertThat(besideCommit("select cancel_task('/test', 'a', 'work')"))
        .containsExactly("CANCELLED");
    decide(true);
    assertThat(KEYS.start()).isEmpty();
  }

  @Test
  void aCancellationByIdReachesSuchARetryToo() {
    KEYS.elsewhere("begin; select retry(" + fail(request("a"), "a") + ", 1)");

    assertThat(besideCommit("select result from cancel('/test', 'a')"))
        .containsExactly("CANCELLED_UNSTARTED");
  }

  @Test
  void aCancellationWhoseSnapshotHidesARetryFails() {
    String failed = fail(request("a"), "a");
    KEYS.elsewhere("begin isolation level repeatable read; select from task");
    retry(failed);

    assertThatThrownBy(() -> KEYS.elsewhere("select cancel_task('/test', 'a', 'work')"))
        .hasMessageContaining("could not serialize");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "reschedule_task('/test', 'a', 'work', now())",
        "result from reschedule_request('/test', 'a', now())"
      })
  void aNewDueTimeReachesSuchARetryToo(String call) {
    KEYS.elsewhere("begin; select retry(" + fail(request("a"), "a") + ", 1)");

    assertThat(besideCommit("select " + call)).containsExactly("RESCHEDULED");
  }

  @Test
  void retentionKeepsARequestWhoseRetryCommitsAfterItWasChosen() {
    String failed = fail(request("a"), "a");
    KEYS.run(AGE_REQUESTS + ";" + AGE_ENDS);
    // forget() first needs this table between choosing requests and locking their tasks.
    KEYS.elsewhere("begin; lock keyed_task; select retry(" + failed + ", 1)");

    assertThat(besideCommit("select tasks from forget(100)")).containsExactly("0");
    decide(true);
    assertThat(KEYS.drain()).containsExactly("a");
  }

  @Test
  void aRetryWaitsForRoomAndKeepsItsRequestKnown() {
    retry(fail(request("a"), "a"));
    KEYS.run("select set_tenant('acme', 0);" + AGE_REQUESTS + ";" + AGE_ENDS);
    decide(true);
    assertThat(forget()).containsExactly("0");
    assertThat(KEYS.start()).isEmpty();

    KEYS.run("select set_tenant('acme', 1)");
    decide(true);
    assertThat(KEYS.drain()).containsExactly("a");
    assertThat(KEYS.run("select distinct task from history('/test', 'a') where event = 'RUN'"))
        .hasSize(2);
    assertThat(KEYS.run("select unnest(tasks) from find_tasks('failed', p_id_prefix => 'a')"))
        .hasSize(1);
    KEYS.run(AGE_REQUESTS + ";" + AGE_ENDS);
    assertThat(forget()).containsExactly("2");
  }

  @Test
  void aTaskOfAReplacingKindIsRetriedUnlessItsKeyHasANewerOne() {
    String a = fail(latest("a"), "a");
    String b = fail(latest("b"), "b");
    enqueue("a", "latest");

    assertThat(retry(a)).containsExactly("NOT_COPIED");
    assertThat(retry(b)).containsExactly("COPIED");
    decide(true);
    assertThat(KEYS.drain()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRetryNeverReplacesANewerRequest(boolean decided) {
    String a = fail(latest("a"), "a");
    enqueue("b", "latest");
    decide(decided);

    assertThat(retry(a)).containsExactly("NOT_COPIED");
    decide(true);
    assertThat(KEYS.drain()).containsExactly("b");
  }

  @Test
  void theWindowCountsFromTheEnd() {
    fail(request("failed"), "failed");
    KEYS.admit(request("cancelled"), ordered("note").kind("note"), latest("replaced"), latest("b"));
    cancel("cancelled");
    cancel("note");
    KEYS.drain();
    KEYS.run(AGE_REQUESTS);
    assertThat(forget()).containsExactly("0");

    KEYS.run(AGE_ENDS);
    cancel("cancelled");
    assertThat(forget()).containsExactly("6");
  }

  @ParameterizedTest
  @ValueSource(strings = {"cancel_task('/test', 'a', 'ordered')", "1 from keyed_task for update"})
  void retentionSkipsWhatIsLocked(String lock) {
    KEYS.admit(ordered("a"), request("b"));
    KEYS.start();
    KEYS.run(String.join(";", complete("a"), complete("b"), AGE_REQUESTS, AGE_ENDS));
    KEYS.elsewhere("begin; select " + lock);

    assertThat(forget()).containsExactly("1");
  }

  @Test
  void retentionAndDefinitionsDoNotWaitForEachOther() {
    KEYS.run("select define_kind('ordered', 'moved'), define_kind('latest', 'moved')");
    KEYS.elsewhere("begin; select define_kind('ordered', 'default')");
    KEYS.run("begin; select forget(100)");
    KEYS.elsewhere("set local lock_timeout = '10s'; select define_kind('unrelated'); commit");

    assertThat(KEYS.run("select kind from route where queue = 'default'"))
        .contains("ordered")
        .doesNotContain("latest");
  }

  /** Runs a query, and commits the other session's transaction once the query waits for it. */
  private static List<String> besideCommit(String query) {
    CompletableFuture<List<String>> answer = CompletableFuture.supplyAsync(() -> KEYS.run(query));
    String waiting =
        "select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))";
    await().until(() -> !KEYS.elsewhere(waiting).isEmpty());
    KEYS.elsewhere("commit");
    return answer.join();
  }

  private static void enqueue(String id, String kind) {
    KEYS.run("select enqueue('/test', '%s', '%s', '{}', 'acme', null, 'k')".formatted(id, kind));
  }

  private static void decide(boolean now) {
    if (now) {
      KEYS.run("select fold(), decide_enqueued(null, false, 10), decide_enqueued(null, true, 10)");
    }
  }

  /** Answers with the number of the failed task. */
  private static String fail(Requests request, String id) {
    KEYS.admit(request);
    KEYS.start();
    KEYS.observe(id, "FAILED");
    return KEYS.run("select " + task(id)).getFirst();
  }

  private static List<String> retry(String task) {
    return KEYS.run("select result from retry(" + task + ", 1)");
  }

  private static List<String> cancel(String id) {
    return KEYS.run("select result from cancel('/test', '" + id + "', 'paid')");
  }

  private static List<String> state(String id, String kind) {
    return KEYS.run("select state from find_task('/test', '%s', '%s')".formatted(id, kind));
  }

  private static List<String> forget() {
    return KEYS.run("select tasks from forget(100)");
  }
}
