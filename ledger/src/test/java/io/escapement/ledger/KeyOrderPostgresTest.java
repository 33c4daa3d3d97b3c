package io.escapement.ledger;

import static io.escapement.ledger.KeyedLedger.complete;
import static io.escapement.ledger.KeyedLedger.ordered;
import static io.escapement.ledger.KeyedLedger.submit;
import static io.escapement.ledger.KeyedLedger.task;
import static io.escapement.ledger.admission.Decision.ACCEPTED;
import static io.escapement.ledger.admission.Decision.TENANT_FULL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.outbox.OutboxEvent;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The tasks of a key run one at a time, in the order of their acceptance. */
class KeyOrderPostgresTest {
  @RegisterExtension private static final KeyedLedger KEYS = new KeyedLedger();

  private static final String RELEASE =
      "select release_deferred(topic_id, 0, 0, now() + '1 minute', 10) from deferred";

  @Test
  void theTasksOfABatchRunInItsOrderBesideThoseWithoutAKey() {
    KEYS.admit(
        ordered("z"),
        ordered("free1").subject(null),
        ordered("a"),
        ordered("free2").subject(null),
        ordered("plain").kind("work"),
        ordered("m"));
    assertThat(KEYS.run("select count(distinct slot) from task where key_hash is not null"))
        .containsExactly("1");
    assertThat(KEYS.drain()).containsExactly("free1+free2+plain+z", "a", "m");
  }

  @Test
  void theOrderIsThatOfAcceptanceAndNotOfIdsOrDueTimes() {
    // Each session draws ids from a block of its own.
    KEYS.run(submit("ordered", "a"));
    KEYS.elsewhere(submit("ordered", "b"));
    KEYS.run(submit("ordered", "c"));
    KEYS.admit(ordered("d").issuedAt(Instant.now().minusSeconds(60)));
    assertThat(KEYS.drain()).containsExactly("a", "b", "c", "d");
  }

  @Test
  void aFollowerHasAnOrdinaryReceiptAndGetsItsHintWhenItsTurnComes() {
    Instant due = Instant.parse("2100-01-01T00:00:00Z");
    KEYS.admit(ordered("a"), ordered("b").dueAt(due));
    assertThat(events(OutboxEvent.Receipt.class).getLast().tasks())
        .singleElement()
        .satisfies(task -> assertThat(task.state() + task.dueAt()).isEqualTo("SCHEDULED" + due));
    assertThat(events(OutboxEvent.Hint.class)).hasSize(1);

    KEYS.run("select cancel('/test', 'a')");
    assertThat(KEYS.advance()).containsExactly("b");
    assertThat(events(OutboxEvent.Hint.class)).hasSize(2).last().returns(due, h -> h.dueAt());
  }

  @Test
  void aNewHeadIsNotDueInThePast() {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.run("select cancel('/test', 'a')");
    assertThat(KEYS.run("select due_at = now() from advance_keys(10) where task_id is not null"))
        .containsExactly("t");
  }

  @Test
  void aKeyBelongsToATenantAndAGroup() {
    KEYS.run("select set_key_mode('call', 'ORDERED', 'ordered')");
    KEYS.admit(
        ordered("a"),
        ordered("group").kind("call"),
        ordered("kind").kind("latest"),
        ordered("subject").subject("j"),
        ordered("tenant").tenant("other"));
    assertThat(KEYS.drain()).containsExactly("a+kind+subject+tenant", "group");
  }

  @Test
  void eachChannelOfARecipientHasItsOwnKey() {
    KEYS.admit(ordered("a").kind("note"), ordered("b").kind("note"));
    KEYS.run("select quarantine(task) from requests where event_id = 'a' and channel = 'mail'");
    assertThat(KEYS.drain()).containsExactly("a", "b");
    assertThat(KEYS.states()).containsExactly("a DONE", "a QUARANTINED", "b DONE", "b SCHEDULED");
  }

  @Test
  void aChangeOfModeOrGroupAffectsOnlyLaterRequests() {
    KEYS.run("select set_key_mode('ordered', 'NONE')");
    KEYS.admit(ordered("before"));
    KEYS.run("select set_key_mode('ordered', 'ORDERED')");
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.run("select set_key_mode('ordered', 'REPLACE')");
    KEYS.admit(ordered("c"));
    KEYS.run("select set_key_mode('ordered', 'ORDERED', 'other')");
    KEYS.admit(ordered("moved"));
    KEYS.run("select set_key_mode('ordered', 'NONE')");
    KEYS.admit(ordered("unordered"));
    assertThat(KEYS.drain()).containsExactly("a+before+moved+unordered", "b", "c");
  }

  @ParameterizedTest
  @ValueSource(strings = {"DELAYED", "RETRYING", "SNOOZED", "PAUSED", "PARKED", "QUARANTINED"})
  void aHeadThatCantRunBlocksItsKeyAloneAndIsNamed(String reason) {
    KEYS.run("select set_key_mode('call', 'ORDERED', 'ordered')");
    KEYS.admit(
        ordered("head").kind(reason.startsWith("PA") ? "call" : "ordered"), ordered("follower"));
    switch (reason) {
      case "DELAYED" -> KEYS.run("select reschedule_request('/test', 'head', now() + '1 day')");
      case "PAUSED" -> KEYS.run("select pause('kind', 'call')");
      case "QUARANTINED" -> KEYS.run("select quarantine(" + task("head") + ")");
      case "SNOOZED" -> {
        KEYS.start();
        KEYS.run(
            "select observe(array[%s], '{1}', '{RELEASED}', p_retry_after_micros => '{3600000000}')"
                .formatted(task("head")));
      }
      default -> {
        KEYS.start();
        KEYS.observe("head", reason.equals("PARKED") ? "TIMEOUT" : "FAILED");
      }
    }
    KEYS.admit(ordered("beside").subject("j"));
    assertThat(KEYS.drain()).containsExactly("beside");

    assertThat(KEYS.run("select (tenant, key, event_id, reason) from blocked_keys"))
        .containsExactly("(acme,k,head," + reason + ")");
    String problem = "select detail from problems() where problem like 'KEY%'";
    assertThat(KEYS.run(problem)).hasSize(reason.matches("PARKED|QUARANTINED") ? 1 : 0);
    letAMinutePass();
    String head = KEYS.run("select " + task("head")).getFirst();
    assertThat(KEYS.run(problem).getFirst())
        .startsWith("the key 'k' of tenant acme waits for task " + head + " (/test|head)")
        .containsIgnoringCase(reason);
    assertThat(KEYS.run("select detail from history('/test', 'follower')").getLast())
        .isEqualToIgnoringCase(
            "waits for task " + head + ", the first of its key, which is " + reason);
    assertThat(KEYS.run("select (metric, value >= 60) from figures() where metric like 'key.b%'"))
        .containsExactly("(key.blocked.seconds,t)");
  }

  @Test
  void aKeyIsNoProblemWhileItsHeadRunsOrItsNextTaskIsNotDue() {
    Instant tomorrow = Instant.now().plusSeconds(86_400);
    KEYS.admit(
        ordered("a"),
        ordered("b"),
        ordered("c").subject("j").dueAt(tomorrow),
        ordered("d").subject("j").dueAt(tomorrow));
    KEYS.start();
    letAMinutePass();
    String blocked = "select event_id || ' ' || reason from blocked_keys order by 1";
    assertThat(KEYS.run(blocked)).containsExactly("a RUNNING");
    assertThat(KEYS.run("select problem from key_problems()")).isEmpty();

    KEYS.run("select cancel('/test', 'b'), reschedule_request('/test', 'd', now())");
    KEYS.advance();
    assertThat(KEYS.run(blocked)).containsExactly("c DELAYED");
  }

  @Test
  void keyEventsThatNobodyTakesAreAProblem() {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.run("select cancel('/test', 'a'); update key_slip set at = at - interval '1 minute'");
    assertThat(KEYS.run("select problem from problems()")).contains("KEYS_STALLED");
    assertThat(KEYS.advance()).containsExactly("b");
    assertThat(KEYS.run("select problem from problems()")).doesNotContain("KEYS_STALLED");
  }

  /** A is claimed if the statement names its attempt. */
  @ParameterizedTest(name = "{1}: {2}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          ordered | DONE       | select complete_tasks(array[$a], '{1}')
          ordered | DONE       | select observe(array[$a], '{1}', '{COMPLETED}')
          call    | DONE       | select observe(array[$a], '{1}', '{ACCEPTED}')
          call    | FAILED     | select observe(array[$a], '{1}', '{REJECTED}')
          call    | FAILED     | select observe(array[$a], '{1}', '{TIMEOUT}'); select resolve($a, 'FAILED')
          ordered | FAILED     | update task set expires_at = now() where id = $a; select claim_tasks('w', array[$a])
          ordered | CANCELLED  | select cancel('/test', 'a')
          ordered | CANCELLED  | select quarantine($a); select cancel('/test', 'a')
          ordered | CANCELLED  | select cancel('/test', 'a'); select observe(array[$a], '{1}', '{FAILED}')
          note    | SUPPRESSED | delete from preference; select claim_tasks('w', array[$a])
          """)
  void everyFinalStateFreesTheKey(String kind, String state, String end) {
    KEYS.run("delete from preference where channel = 'mail'");
    KEYS.admit(ordered("a").kind(kind), ordered("b").kind(kind), ordered("c").kind(kind));
    if (end.contains("'{1}'")) {
      KEYS.start();
    }
    assertThat(KEYS.advance()).isEmpty();
    KEYS.run(end.replace("$a", task("a")));
    assertThat(KEYS.states()).startsWith("a " + state);
    assertThat(KEYS.advance()).containsExactly("b");
  }

  @Test
  void aWorkerNeedsOnlyToFetch() {
    KEYS.admit(ordered("a"), ordered("b"));
    String claim = "select event_id from worker_fetch('w', 'default', 10)";
    assertThat(KEYS.run(claim)).containsExactly("a");
    KEYS.run(complete("a"));
    assertThat(KEYS.run(claim)).containsExactly("b");
  }

  @Test
  void aHandlerThatOutlivesItsLeaseOverlapsItsSuccessorButCantCommit() {
    KEYS.run("select define_kind('ordered', p_max_attempts => 1, p_exhaustion => 'FAILED')");
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.start();
    KEYS.db().expireLeases();
    KEYS.run("select reclaim('default', array(select generate_series(0, 255)), 10)");
    assertThat(KEYS.start()).containsExactly("b");
    assertThatThrownBy(() -> KEYS.run(complete("a"))).hasMessageContaining("the lease expired");
  }

  @Test
  void followersUseTheBudgetAndARefusedRequestLosesItsPosition() {
    KEYS.run("select set_tenant('acme', 2)");
    assertThat(KEYS.admit(ordered("a"), ordered("b"), ordered("c")))
        .containsExactly(ACCEPTED, ACCEPTED, TENANT_FULL);
    KEYS.run("select set_tenant('acme', 4)");
    KEYS.admit(ordered("d"), ordered("c"));
    assertThat(KEYS.drain()).containsExactly("a", "b", "d", "c");
  }

  @Test
  void anEnqueuedRequestThatWaitsForRoomHoldsTheLaterOnesOfItsKey() {
    KEYS.run(
        """
        select set_tenant('acme', 10, 5);
        select enqueue('/test', id, 'ordered', value, 'acme', p_subject => key)
        from (values ('large', 'xxxxxx', 'k'), ('small', 'x', 'k'), ('beside', 'x', 'j')) r(id, value, key);
        select decide_enqueued(null, false, 10)""");
    assertThat(KEYS.states())
        .containsExactly("beside SCHEDULED", "large UNDECIDED", "small UNDECIDED");
    assertThat(KEYS.run("select detail from history('/test', 'small')").getFirst())
        .startsWith("waits behind large");
  }

  @Test
  void aFollowerIsFoundRescheduledAndCancelledInPlace() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("d"));
    assertThat(KEYS.run("select reschedule_task('/test', 'c', 'ordered', '2100-01-01Z')"))
        .containsExactly("RESCHEDULED");
    assertThat(
            KEYS.run(
                """
                select (state, due_at = '2100-01-01Z') from find_task('/test', 'c', 'ordered')
                union all select (state, due_at = '2100-01-01Z') from requests where event_id = 'c'"""))
        .containsExactly("(SCHEDULED,t)", "(SCHEDULED,t)");
    assertThat(KEYS.run("select cancel_task('/test', 'b', 'ordered')"))
        .containsExactly("CANCELLED");
    assertThat(KEYS.drain()).containsExactly("a");
    KEYS.run("select reschedule_task('/test', 'c', 'ordered', now())");
    assertThat(KEYS.drain()).containsExactly("c", "d");
  }

  @Test
  void aQuarantinedFollowerKeepsItsPositionAndBlocksWhenItIsFirst() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("d"));
    KEYS.run("select quarantine(task) from requests where event_id in ('b', 'c')");
    KEYS.run("select redrive(" + task("b") + ", 0)");
    assertThat(events(OutboxEvent.Hint.class)).hasSize(1);
    assertThat(KEYS.drain()).containsExactly("a", "b");
    assertThat(KEYS.run("select event_id from blocked_keys")).containsExactly("c");
    KEYS.run("select redrive(" + task("c") + ", 0)");
    assertThat(KEYS.drain()).containsExactly("c", "d");
  }

  @Test
  void redriveAllStartsOneTaskOfAKeyAtATime() {
    KEYS.admit(ordered("z"), ordered("a"), ordered("m"));
    KEYS.run("select quarantine(id) from task");
    assertThat(KEYS.run("select result from redrive_all('ordered', null, null, 10)"))
        .containsExactly("REDRIVEN", "REDRIVEN", "REDRIVEN");
    assertThat(KEYS.drain()).containsExactly("z", "a", "m");
  }

  @Test
  void aFollowerExpiresOnlyAsTheHead() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"));
    KEYS.run("update task set expires_at = now() where id = " + task("b"));
    String reclaim = "select reclaim('default', array(select generate_series(0, 255)), 10)";
    KEYS.run(reclaim);
    assertThat(KEYS.states()).containsExactly("a SCHEDULED", "b SCHEDULED", "c SCHEDULED");
    assertThat(KEYS.drain()).containsExactly("a");
    KEYS.run(reclaim);
    assertThat(KEYS.states()).containsExactly("a DONE", "b FAILED", "c SCHEDULED");
    assertThat(KEYS.drain()).containsExactly("c");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDeferredFollowerStartsWhenBothWaitsHaveEnded(boolean releasedFirst) {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.run(
        """
      select defer_tasks(array[%s], array[gen_random_uuid()], '{0}', array[now()], '{/test}', '{b}')"""
            .formatted(task("b")));
    assertThat(KEYS.run("select tasks from backlog")).containsExactly("2");
    if (releasedFirst) {
      KEYS.run(RELEASE);
      assertThat(KEYS.drain()).containsExactly("a", "b");
    } else {
      assertThat(KEYS.drain()).containsExactly("a");
      KEYS.run(RELEASE);
      assertThat(KEYS.drain()).containsExactly("b");
    }
  }

  @Test
  void aLateCommandThatReschedulesAFollowerDefersIt() {
    KEYS.admit(ordered("a"), ordered("b"));
    KEYS.run(
        """
        select command('requests', gen_random_uuid(), 0, null, 1, 0, null, null, '/test', 'late',
          'escapement.reschedule', json_build_object('event_id', 'b', 'due', iso(now()))::text, '',
          '', now() - interval '10 minutes', null, null, true)""");
    assertThat(KEYS.drain()).containsExactly("a");
    KEYS.run(RELEASE);
    assertThat(KEYS.drain()).containsExactly("b");
  }

  @Test
  void followersCountAsWaitingAlsoAfterARecount() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("d"));
    KEYS.run("select fold(); select quarantine(" + task("d") + ")");
    KEYS.run(SqlScript.textOf("migration", "R__recount_timers.sql"));
    assertThat(KEYS.run("select (waiting, due) from backlog_by_kind")).containsExactly("(3,1)");
    assertThat(KEYS.run("select (labels, value) from figures() where metric = 'key.waiting.tasks'"))
        .contains("(\"{kind,ordered}\",2)", "(\"{kind,latest}\",0)");
  }

  @Test
  void aKeyGoesOnWhenItsLastHeadIsForgottenAndLeavesNothingInTheEnd() {
    String forget =
        """
        update intent set accepted_at = now() - interval '30 days', last_issued_at = now() - interval '30 days';
        update attempt set finished_at = '2020-01-01'; update operator_action set at = '2020-01-01';
        select tasks from forget(100)""";
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"));
    KEYS.run("select cancel('/test', 'a')");
    assertThat(KEYS.run(forget)).containsExactly("1");
    assertThat(KEYS.drain()).containsExactly("b", "c");
    assertThat(KEYS.run(forget)).containsExactly("2");
    assertThat(KEYS.run("table keyed_task")).isEmpty();
  }

  @Test
  void aRestrictedDispatcherAdvancesAllKeysButHearsOnlyOfItsKinds() {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c").kind("call"), ordered("d").kind("call"));
    assertThat(
            KEYS.run(
                """
                begin; create role keys_caller in role escapement_dispatcher;
                select grant_kind('keys_caller', 'call'), cancel('/test', 'a'), cancel('/test', 'c');
                set local session authorization keys_caller;
                select task_id from advance_keys(10) where task_id is not null"""))
        .isEqualTo(KEYS.run("reset session authorization; select " + task("d")));
    assertThat(KEYS.run("select count(due_at) from task")).containsExactly("2");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          update task set due_at = now() where id = $b                  | is not the first of its key
          update keyed_task set head_since = now() where task_id = $b   | is not the first of its key
          delete from keyed_task where task_id = $b                     | has no position in its key
          select cancel('/test', 'a'); delete from key_slip             | has no head
          update keyed_task set kind = 'ordered'                        | replace each other
          update task set state = 'FAILED' where id = $b                | still waits in its key
          """)
  void theAuditFindsADamagedKey(String damage, String finding) {
    KEYS.admit(ordered("a"), ordered("b"), ordered("c"), ordered("d"));
    KEYS.run("begin; " + damage.replace("$b", task("b")));
    assertThat(KEYS.audit()).anyMatch(line -> line.startsWith("I15") && line.contains(finding));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          set_key_mode('typo', 'ORDERED')                 | there is no kind typo
          set_key_mode('work', 'FIFO')                    | must be NONE, ORDERED or REPLACE, not 'FIFO'
          set_key_mode('work', 'NONE', 'g')               | the key group 'g' needs the key mode
          set_key_mode('work', 'ORDERED', '')             | must have 1 to 255 bytes
          set_key_mode('work', 'ORDERED', null, '10 s')   | the longest wait 00:00:10 needs the key mode REPLACE
          set_key_mode('work', 'REPLACE', null, '0 s')    | to 365 days, not 00:00:00
          declare_kind('/s', 'k', 'q', p_key_group => 'g') | the key group 'g' needs the key mode
          advance_keys(0)                                 | from 1 to 10000, not 0
          """)
  void badInputIsRefusedWithItsValue(String call, String message) {
    assertThatThrownBy(() -> KEYS.run("select " + call)).hasMessageContaining(message);
  }

  private static void letAMinutePass() {
    KEYS.run(
        """
        update keyed_task
        set head_since = head_since - interval '1 min', next_due_at = next_due_at - interval '1 min'""");
  }

  private static <T> List<T> events(Class<T> type) {
    return KEYS.db().events().stream().filter(type::isInstance).map(type::cast).toList();
  }
}
