package io.escapement.ledger;

import static io.escapement.ledger.KeyedLedger.complete;
import static io.escapement.ledger.KeyedLedger.latest;
import static io.escapement.ledger.KeyedLedger.ordered;
import static io.escapement.ledger.KeyedLedger.task;
import static io.escapement.ledger.admission.Decision.ACCEPTED;
import static io.escapement.ledger.admission.Decision.GLOBAL_FULL;
import static io.escapement.ledger.admission.Decision.OVERSIZE;
import static io.escapement.ledger.admission.Decision.REPLAY;
import static io.escapement.ledger.admission.Decision.TENANT_FULL;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The key mode REPLACE. Where a test has a parameter, batching must make no difference. */
class KeyReplacePostgresTest {
  @RegisterExtension private static final KeyedLedger KEYS = new KeyedLedger();

  private static final String USED =
      "select (used_tasks, used_bytes) from budgets where tenant = 'acme'";

  /**
   * Minute 0 of the tests that count in minutes; now is minute 5, and a request may be five ahead.
   */
  private final Instant zero = Instant.now().truncatedTo(ChronoUnit.MILLIS).minusSeconds(300);

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRunningTaskIsKeptAndOnlyTheLatestOneWaits(boolean batched) {
    KEYS.admit(latest("a"));
    KEYS.start();
    admit(batched, latest("b"), latest("c"));
    assertThat(KEYS.start()).isEmpty();
    KEYS.run(complete("a"));
    assertThat(KEYS.drain()).containsExactly("c");
    assertThat(KEYS.states()).containsExactly("a DONE", "b CANCELLED", "c DONE");

    assertThat(KEYS.run("select detail from history('/test', 'b') where event = 'REPLACED'"))
        .containsExactly("replaced by /test|c");
    assertThat(replaced()).containsExactly("b replaced by /test|c");
    assertThat(KEYS.run("select state from find_task('/test', 'b', 'latest')"))
        .containsExactly("CANCELLED");
  }

  @Test
  void aTaskThatWasClaimedBeforeIsKeptButAQuarantinedOrRedrivenOneIsNot() {
    KEYS.admit(latest("a"));
    KEYS.start();
    KEYS.observe("a", "FAILED");
    KEYS.admit(latest("b"));
    KEYS.run("select quarantine(" + task("b") + ")");
    KEYS.admit(latest("c"));
    KEYS.run("select quarantine(%1$s); select redrive(%1$s, 0)".formatted(task("c")));
    KEYS.admit(latest("d"));
    assertThat(KEYS.states())
        .containsExactly("a SCHEDULED", "b CANCELLED", "c CANCELLED", "d SCHEDULED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theOlderTimeLosesAndOfEqualTimesTheEarlierRequest(boolean batched) {
    assertThat(admit(batched, at("a", 5), at("old", 4), at("b", 5), at("older", 3)))
        .containsOnly(ACCEPTED);
    assertThat(replaced())
        .containsExactly(
            "old replaced by /test|a", "a replaced by /test|b", "older replaced by /test|b");
    assertThat(KEYS.run(USED)).containsExactly("(1,2)");
    assertThat(KEYS.run("select event_id from requests where due_at is not null"))
        .containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void onlyItsOwnKindIsReplacedAndTheNewcomerGoesToTheEnd(boolean batched) {
    KEYS.run(
        "select set_key_mode('latest', 'REPLACE', 'g'), set_key_mode('ordered', 'REPLACE', 'g')");
    admit(batched, latest("a"), ordered("between"), latest("beside").subject("j"), latest("b"));
    assertThat(KEYS.drain()).containsExactly("beside+between", "b");
  }

  @Test
  void eachChannelOfARecipientIsReplacedByItself() {
    KEYS.run("select set_key_mode('note', 'REPLACE')");
    KEYS.admit(latest("a").kind("note"));
    KEYS.run("select claim_tasks('w', array[task]) from requests where channel = 'mail'");
    KEYS.admit(latest("b").kind("note"), latest("c").kind("note"));
    assertThat(KEYS.states())
        .containsExactly(
            "a CANCELLED", "a CLAIMED", "b CANCELLED", "b CANCELLED", "c SCHEDULED", "c SCHEDULED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void replaysAndRefusalsReplaceNothing(boolean batched) {
    KEYS.run("select set_tenant('acme', 10, 5)");
    assertThat(
            admit(
                batched,
                latest("a"),
                latest("b"),
                latest("a"),
                latest("b"),
                latest("large").value("123456"),
                latest("huge").value("x".repeat(300_000))))
        .containsExactly(ACCEPTED, ACCEPTED, REPLAY, REPLAY, TENANT_FULL, OVERSIZE);
    assertThat(KEYS.drain()).containsExactly("b");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void budgetsCountTheDifference(boolean batched) {
    KEYS.run("select set_tenant('acme', 1, 5)");
    assertThat(
            admit(
                batched,
                sized("a", 3),
                sized("beside", 1).subject("j"),
                sized("b", 5),
                sized("c", 6),
                sized("d", 1)))
        .containsExactly(ACCEPTED, TENANT_FULL, ACCEPTED, TENANT_FULL, ACCEPTED);
    assertThat(KEYS.run(USED)).containsExactly("(1,1)");
  }

  @Test
  void aTenantAboveItsLimitsCanReplaceWithWhatIsNoLarger() {
    KEYS.admit(sized("a", 5), sized("beside", 5).subject("j"));
    KEYS.run("select set_tenant('acme', 1, 2)");
    assertThat(KEYS.admit(sized("b", 6), sized("c", 4))).containsExactly(TENANT_FULL, ACCEPTED);
    KEYS.run("select set_tenant('acme', 1, 100)");
    assertThat(KEYS.admit(sized("d", 9))).containsExactly(ACCEPTED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void whatAReplacementFreesOfAReservationStaysReserved(boolean batched) {
    KEYS.run("select set_limits(100, 10), set_tenant('acme', 100, 10, p_reserved_bytes => 6)");
    assertThat(
            admit(
                batched,
                sized("a", 8),
                sized("b", 1),
                sized("five", 5).tenant("other"),
                sized("four", 4).tenant("other"),
                sized("c", 6),
                sized("d", 7)))
        .containsExactly(ACCEPTED, ACCEPTED, TENANT_FULL, ACCEPTED, ACCEPTED, GLOBAL_FULL);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theLongestWaitCountsFromTheFirstReplacedRequest(boolean batched) {
    KEYS.run("select set_key_mode('latest', 'REPLACE', p_max_wait => '10 minutes')");
    admit(batched, at("a", 0), at("b", 4), at("c", 8), at("d", 9.5));
    assertThat(dueMinutes()).containsExactly("d 10.0");
  }

  @Test
  void withoutALongestWaitEachRequestPutsTheTaskOff() {
    KEYS.admit(at("a", 0), at("b", 4), at("c", 8), at("d", 9.5));
    assertThat(dueMinutes()).containsExactly("d 14.5");
  }

  @Test
  void theLongestWaitStartsAnewWhenATaskIsClaimed() {
    KEYS.run("select set_key_mode('latest', 'REPLACE', p_max_wait => '6 minutes')");
    KEYS.admit(at("a", -2), at("b", -1));
    assertThat(KEYS.start()).containsExactly("b");
    KEYS.admit(at("c", 8), at("d", 9.5));
    assertThat(dueMinutes()).contains("d 14.0");
  }

  @Test
  void aBusyKeyRunsAfterItsLongestWaitAlthoughDispatchersAreBehind() {
    KEYS.run("select set_key_mode('latest', 'REPLACE', p_max_wait => '6 minutes')");
    admit(false, at("a", -2), at("b", 3), at("c", 4), at("d", 4.5));
    assertThat(KEYS.states())
        .containsExactly("a SCHEDULED", "b CANCELLED", "c CANCELLED", "d SCHEDULED");
    assertThat(KEYS.audit()).isEmpty();
    assertThat(KEYS.start()).containsExactly("a");
    assertThat(dueMinutes()).containsExactly("d 9.0");
  }

  @Test
  void theExpiryOfAReplacedTaskEndsWithIt() {
    KEYS.admit(at("a", -3).expiresAt(minute(3)));
    KEYS.admit(at("b", -1));
    assertThat(KEYS.drain()).containsExactly("b");
    assertThat(KEYS.states()).containsExactly("a CANCELLED", "b DONE");
  }

  @Test
  void ofLateRequestsOnlyTheSurvivorIsDeferredAndKeepsItsLongestWait() {
    KEYS.run("select set_key_mode('latest', 'REPLACE', p_max_wait => '10 minutes')");
    admitLate(at("a", -2));
    admitLate(at("b", 0), at("c", 4));
    assertThat(KEYS.run("select event_id from deferred")).containsExactly("c");
    assertThat(dueMinutes()).containsExactly("c 8.0");
  }

  @Test
  void aReplacementOfALockedTaskIsFinishedLater() {
    KEYS.admit(latest("a"));
    KEYS.elsewhere("begin; select from task for update");
    KEYS.admit(latest("b"), latest("c"));
    assertThat(KEYS.advance()).isEmpty();
    assertThat(KEYS.run(USED)).containsExactly("(2,4)");
    KEYS.elsewhere("rollback");
    assertThat(KEYS.drain()).containsExactly("c");
    assertThat(replaced()).containsExactly("b replaced by /test|c", "a replaced by /test|b");
  }

  @Test
  void aTaskThatIsClaimedDuringItsReplacementRuns() {
    KEYS.run("select set_tenant('acme', 1)");
    KEYS.admit(latest("a"));
    KEYS.elsewhere("begin; select claim_tasks('w', array[" + task("a") + "])");
    assertThat(KEYS.admit(latest("b"))).as("it frees nothing").containsExactly(TENANT_FULL);
    KEYS.run("select set_tenant('acme', 2)");
    KEYS.admit(latest("b"));
    KEYS.elsewhere("commit");
    assertThat(KEYS.start()).isEmpty();
    KEYS.run(complete("a"));
    assertThat(KEYS.drain()).containsExactly("b");
    assertThat(replaced()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLockMakesNoDifference(boolean locked) {
    KEYS.admit(at("a", -2));
    KEYS.elsewhere("begin; select from task where " + locked + " for update");
    KEYS.admit(at("b", -1));
    KEYS.run("select cancel('/test', 'b')");
    KEYS.admit(at("c", -3));
    KEYS.elsewhere("rollback");

    assertThat(KEYS.run("select answer from claim_tasks('w', array[" + task("a") + "])"))
        .containsExactly("NOT_CLAIMABLE");
    assertThat(KEYS.drain()).containsExactly("c");
  }

  @Test
  void oneFollowerPastItsLongestWaitKeepsItsPosition() {
    KEYS.run(
        """
        select set_key_mode('latest', 'REPLACE', 'g', '1 second'),
               set_key_mode('ordered', 'ORDERED', 'g')""");
    admit(false, ordered("x"), at("a", -3), ordered("y"), at("b", -2), at("c", -1));

    assertThat(KEYS.advance()).isEmpty();
    assertThat(KEYS.audit()).isEmpty();
    assertThat(KEYS.drain()).containsExactly("x", "a", "y", "c");
  }

  @Test
  void aFollowerThatHasKeptItsPositionIsReplacedIfItIsQuarantined() {
    KEYS.run("select set_key_mode('latest', 'REPLACE', 'ordered', '1 second')");
    admit(false, ordered("x"), at("a", -3), at("b", -2));
    KEYS.run("select quarantine(" + task("a") + "), cancel('/test', 'x'), advance_keys(10)");

    assertThat(KEYS.drain()).containsExactly("b");
  }

  @Test
  void aDeferredTaskPastItsLongestWaitKeepsItsPosition() {
    KEYS.run("select set_key_mode('latest', 'REPLACE', p_max_wait => '1 second')");
    admitLate(at("a", -2));
    admitLate(at("b", -1));

    assertThat(KEYS.states()).containsExactly("a SCHEDULED", "b SCHEDULED");
  }

  @Test
  void anOlderRequestNeverRunsAfterANewerOne() {
    KEYS.admit(at("new", -1));
    KEYS.start();
    KEYS.run("select set_tenant('acme', 9, 5)");
    KEYS.admit(sized("refused", 9), at("during", -2));
    KEYS.run(complete("new"));
    KEYS.admit(at("after", -2));
    KEYS.admit(at("withdrawn", 1));
    KEYS.run("select cancel('/test', 'withdrawn')");
    KEYS.admit(at("last", -2));

    assertThat(KEYS.drain()).isEmpty();
    assertThat(replaced()).contains("during replaced by /test|new", "last replaced by /test|new");
  }

  /** The task that has started can't have seen that transaction's writes. */
  @ParameterizedTest
  @CsvSource({"{}, SCHEDULED", "[], CANCELLED"})
  void aLateCommitRunsAgainUnlessItHasOtherData(String data, String state) {
    KEYS.elsewhere(
        "begin; select enqueue('/test', 'a', 'latest', '" + data + "', 'acme', null, 'k')");
    KEYS.run(KeyedLedger.submit("latest", "b"));
    KEYS.start();
    KEYS.elsewhere("commit; select decide_enqueued(null, false, 10)");

    assertThat(KEYS.states()).containsExactly("a " + state, "b CLAIMED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aQuarantinedHeadIsReplacedWhicheverComesFirst(boolean failureFirst) {
    KEYS.admit(latest("bad"));
    KEYS.start();
    if (failureFirst) {
      KEYS.observe("bad", "POISONED");
    }
    KEYS.admit(latest("corrected"));
    KEYS.advance();
    if (!failureFirst) {
      KEYS.observe("bad", "POISONED");
    }

    assertThat(KEYS.drain()).containsExactly("corrected");
    assertThat(replaced()).containsExactly("bad replaced by /test|corrected");
  }

  @Test
  void aQuarantinedCallThatMayHaveBeenAcceptedIsKept() {
    KEYS.run(
        """
        select define_channel('pay', 'IDEMPOTENT', '1 second'),
               define_kind('latest', p_channels => '{pay}')""");
    KEYS.admit(latest("a"));
    KEYS.start();
    KEYS.observe("a", "TIMEOUT");
    KEYS.run("select quarantine(" + task("a") + ")");
    KEYS.admit(latest("b"));

    assertThat(KEYS.start()).isEmpty();
    assertThat(KEYS.states()).containsExactly("a QUARANTINED", "b SCHEDULED");
  }

  private static List<Decision> admit(boolean batched, Requests... requests) {
    return batched
        ? KEYS.admit(requests)
        : Arrays.stream(requests).map(request -> KEYS.admit(request).getFirst()).toList();
  }

  private static void admitLate(Requests... requests) {
    PartitionKey partition = new PartitionKey("requests", UUID.randomUUID(), 0);
    KEYS.ingest()
        .admit(
            new AdmissionBatch(
                List.of(new PositionAdvance(partition, null, requests.length)),
                List.of(Arrays.stream(requests).map(Requests::build).toArray(Submission[]::new))),
            true);
  }

  private static Requests sized(String id, int bytes) {
    return latest(id).value("1".repeat(bytes));
  }

  /** Issued at a minute, with a delay of five. */
  private Requests at(String id, double minute) {
    return latest(id).issuedAt(minute(minute)).dueAt(minute(minute + 5));
  }

  private Instant minute(double minute) {
    return zero.plusSeconds(Math.round(60 * minute));
  }

  private List<String> dueMinutes() {
    return KEYS.run(
        """
        select event_id || ' ' || round(extract(epoch from due_at - '%s') / 60, 1)
        from requests where state = 'SCHEDULED'"""
            .formatted(zero));
  }

  private static List<String> replaced() {
    return KEYS.db().events().stream()
        .filter(OutboxEvent.Outcome.class::isInstance)
        .map(OutboxEvent.Outcome.class::cast)
        .filter(outcome -> outcome.change().equals("cancelled"))
        .map(outcome -> outcome.id() + " " + outcome.detail())
        .toList();
  }
}
