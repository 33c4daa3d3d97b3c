package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.as;
import static io.escapement.ledger.dispatch.ReleasedCalls.released;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LaneTasks;
import io.escapement.ledger.dispatch.Route;
import io.escapement.ledger.dispatch.TenantLane;
import io.escapement.ledger.dispatch.WorkFilter;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Limits over all dispatchers. The tests share a ledger. Each has a kind, channel, tenant and queue
 * of its own, all with the name that $ stands for, and likewise $free.
 */
class DispatchLimitsPostgresTest {

  private static TestLedger db;
  private static int tests;

  @AutoClose private final OwnerSession session = new OwnerSession(db);
  private final String name = "n" + ++tests;
  private int claims;

  @BeforeAll
  static void create() {
    db = TestLedger.createShared();
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @BeforeEach
  void define() {
    run(
        """
        select define_channel(n, 'TRANSACTIONAL'), define_kind(n, '$', array[n]), set_tenant(n)
        from unnest('{$,$free}'::text[]) n""");
  }

  @AfterEach
  void audit() {
    assertThat(run("select detail from audit()")).isEmpty();
    run("delete from dispatch_limit");
  }

  @ParameterizedTest
  @ValueSource(strings = {"kind", "channel", "tenant"})
  void aLimitHoldsBackItsTasksAndNoOthersUntilItIsCleared(String scope) {
    List<Long> tasks = submit(4);
    List<Long> others = submit(2, "$free", "$free");
    assertThat(run("select set_dispatch_limit('" + scope + "', '$', 2)"))
        .containsExactly("CREATED");

    assertThat(claim(tasks.reversed())).containsExactly("CLAIMED", "CLAIMED", "LIMITED", "LIMITED");
    assertThat(claim(others)).containsOnly("CLAIMED");
    assertThat(run("select attempt || ' ' || tries_left from task where id = " + tasks.getFirst()))
        .isEqualTo(run("select '0 ' || max_attempts from kind where name = '$'"));

    assertThat(run("select clear_dispatch_limit('" + scope + "', '$')")).containsExactly("CLEARED");
    assertThat(claim(tasks.subList(0, 2))).containsOnly("CLAIMED");
    assertThat(run("select clear_dispatch_limit('" + scope + "', '$', 'again')"))
        .containsExactly("NOT_LIMITED");
    assertThat(
            run(
                "select concat_ws(' ', action, result, reason) from actions where target = '"
                    + scope
                    + " $' order by id"))
        .containsExactly(
            "set_dispatch_limit CREATED",
            "clear_dispatch_limit CLEARED",
            "clear_dispatch_limit NOT_LIMITED again");
  }

  @Test
  void aCallerThatNamesItselfLearnsWhichLimitRefusedAndWhenToAskAgain() {
    List<Long> tasks = submit(2);
    run(
        "select set_dispatch_limit('channel', '$', 1), set_dispatch_limit('tenant', '$', null, 1, '1 hour')");
    List<ClaimAnswer> answers =
        db.dispatcher().claims().claim("a/1", WorkFilter.ANY, tasks, 0, "a");
    assertThat(answers.getLast())
        .usingRecursiveComparison()
        .ignoringFields("dueAt")
        .isEqualTo(
            new ClaimAnswer.Limited(
                tasks.getLast(),
                name,
                new Route(name, name),
                Instant.EPOCH,
                ClaimAnswer.Limited.Scope.TENANT,
                Duration.ofSeconds(1)));
  }

  @Test
  void afterLoweringTenToTwoNothingStartsUntilNineHaveEnded() {
    List<Long> tasks = submit(12);
    run("select set_dispatch_limit('kind', '$', 10)");
    claim(tasks);
    assertThat(run("select set_dispatch_limit('kind', '$', 2)")).containsExactly("CHANGED");
    assertThat(run("select running from dispatch_limits")).containsExactly("10");
    end(tasks.subList(0, 8), "COMPLETED");
    assertThat(claim(tasks.subList(10, 12))).containsOnly("LIMITED");
    end(tasks.subList(8, 9), "COMPLETED");
    assertThat(claim(tasks.subList(10, 12))).containsExactly("CLAIMED", "LIMITED");
  }

  @Test
  void onePerMinuteIsFreeAMinuteAfterItsUse() {
    List<Long> tasks = submit(3);
    run("select set_dispatch_limit('kind', '$', p_rate => 1, p_per => '1 minute')");
    pass("1 hour");
    assertThat(claim(tasks)).containsExactly("CLAIMED", "LIMITED", "LIMITED");
    assertThat(
            run(
                "select round(extract(epoch from next_token_at - claimed_at), 3) from dispatch_limits, task where id = "
                    + tasks.getFirst()))
        .containsExactly("60.000");
    pass("30 seconds");
    assertThat(claim(tasks.subList(1, 3))).containsOnly("LIMITED");
    pass("30 seconds");
    assertThat(claim(tasks.subList(1, 3))).containsExactly("CLAIMED", "LIMITED");
  }

  @Test
  void aRateCountsRetriesAndRefundsNothing() {
    List<Long> task = submit(1);
    run("select set_dispatch_limit('kind', '$', null, 1, '1 day', 2)");
    for (int i = 0; i < 2; i++) {
      assertThat(claim(task)).containsExactly("CLAIMED");
      end(task, "RELEASED");
    }
    assertThat(claim(task)).containsExactly("LIMITED");
  }

  @Test
  void redefiningRefillsNothingAndASmallerBurstCapsTheTokens() {
    String set =
        "select set_dispatch_limit('kind', '$', null, 1, '1 day', %d); select tokens from dispatch_limits";
    assertThat(run(set.formatted(5))).containsExactly("5");
    claim(submit(2));
    assertThat(run(set.formatted(5))).containsExactly("3");
    assertThat(run(set.formatted(50))).containsExactly("3");
    assertThat(run(set.formatted(1))).containsExactly("1");
  }

  @ParameterizedTest
  @CsvSource({"1000, null, 100", "15, null, 2", "1, '''1 hour''', 1"})
  void theDefaultBurstIsATenthOfASecond(int rate, String per, String burst) {
    run("select set_dispatch_limit('kind', '$', null, %d, %s)".formatted(rate, per));
    assertThat(run("select burst from dispatch_limits")).containsExactly(burst);
  }

  @Test
  void aTaskTakesFromAllItsLimitsOrNone() {
    List<Long> tasks = submit(3);
    run(
        "select set_dispatch_limit('kind', '$', 3, 1, '1 day', 3), set_dispatch_limit('tenant', '$', 1)");
    assertThat(claim(tasks)).containsExactly("CLAIMED", "LIMITED", "LIMITED");
    assertThat(claim(submit(3, "$", "$free"))).containsExactly("CLAIMED", "CLAIMED", "LIMITED");
  }

  @Test
  void tasksThatCannotBeClaimedTakeNothing() {
    List<Long> tasks = submit(4);
    run("select set_dispatch_limit('kind', '$', null, 1, '1 day')");
    run("update task set expires_at = now() where id = " + tasks.get(0));
    run(
        "update task set due_at = now() + interval '50 seconds' where id = %d"
            .formatted(tasks.get(1)));
    try (OwnerSession other = new OwnerSession(db)) {
      other.run("begin; select from task where id = " + tasks.get(2) + " for update");
      assertThat(claim(tasks)).containsExactly("SETTLED", "NOT_DUE", "NOT_CLAIMABLE", "CLAIMED");
    }
  }

  @Test
  void tasksExpireWhileTheyWait() {
    List<Long> tasks = submit(3);
    run("select set_dispatch_limit('kind', '$', 1)");
    claim(tasks);
    run("update task set expires_at = now() where kind = '$' and state = 'SCHEDULED'");
    assertThat(claim(tasks.subList(1, 2))).containsExactly("SETTLED");
    run("select reclaim('$', array(select generate_series(0, 255)), 10)");
    assertThat(run("select outcome from attempts where kind = '$'"))
        .containsExactly("TTL_EXPIRED", "TTL_EXPIRED");
  }

  @Test
  void aNewLimitCountsRunningTasksAndAClaimThatWasUnderWay() {
    List<Long> tasks = submit(4);
    claim(tasks.subList(0, 1));
    try (OwnerSession slow = new OwnerSession(db)) {
      slow.run("begin; select claim_tasks('slow', '{%d}')".formatted(tasks.get(1)));
      run("select set_dispatch_limit('kind', '$', 3)");
      assertThat(run("select running from dispatch_limits")).containsExactly("1");
      slow.run("commit");
    }
    assertThat(claim(tasks.subList(2, 4))).containsExactly("CLAIMED", "LIMITED");
  }

  @Test
  void anOperatorsOpenTransactionHoldsUpOnlyThatLimitAndIsEndedWhenIdle() {
    List<Long> tasks = submit(1);
    run("select set_dispatch_limit('kind', '$', 5), set_dispatch_limit('channel', '$free', 5)");
    try (OwnerSession operator = new OwnerSession(db)) {
      operator.run("begin; select set_dispatch_limit('kind', '" + name + "', 6)");
      assertThat(operator.run("show idle_in_transaction_session_timeout")).containsExactly("10s");
      assertThat(claim(tasks)).containsExactly("LIMITED");
      assertThat(claim(submit(1, "$free", "$"))).containsExactly("CLAIMED");
      operator.run("commit");
    }
    assertThat(claim(tasks)).containsExactly("CLAIMED");
  }

  @ParameterizedTest
  @CsvSource({
    "repeatable read, true, 'select set_dispatch_limit(''kind'', ''$'', 1)'",
    "repeatable read, false, 'select set_dispatch_limit(''kind'', ''$'', 1)'",
    "repeatable read, true, 'select claim_next(''other'', ''$'', 1)'",
    "serializable, false, 'select set_dispatch_limit(''kind'', ''$'', 1)'"
  })
  void aClaimWithAnOldSnapshotFails(String level, boolean exists, String meanwhile) {
    List<Long> tasks = submit(3);
    run("select set_dispatch_limit('kind', '$', 2) where " + exists);
    try (OwnerSession old = new OwnerSession(db)) {
      old.run("begin isolation level " + level + "; select count(*) from kind");
      run(meanwhile);
      assertThatThrownBy(
              () -> old.run("select claim_tasks('old', %s)".formatted(array(tasks.subList(1, 3)))))
          .hasMessageContaining("could not serialize");
    }
  }

  @Test
  void aClaimWithAFreshSnapshotWorksAtAnyLevel() {
    List<Long> tasks = submit(2);
    run("select set_dispatch_limit('kind', '$', 1)");
    run("begin isolation level repeatable read");
    assertThat(claim(tasks)).containsExactly("CLAIMED", "LIMITED");
    run("commit");
  }

  @Test
  void permitsAreKeptInTurnForDispatchersThatHaveWaitedASecond() {
    List<Long> tasks = submit(4);
    run("select set_dispatch_limit('kind', '$', 1)");
    assertThat(ask("a", tasks.get(0))).isEqualTo("CLAIMED");
    assertThat(ask("b", tasks.get(1))).isEqualTo("LIMITED");
    age("b", "1 hour", "1 hour");
    assertThat(ask("c", tasks.get(2))).isEqualTo("LIMITED");
    age("c", "2 seconds", "1 hour");
    end(tasks.subList(0, 1), "COMPLETED");

    assertThat(claim(tasks.subList(3, 4))).containsExactly("LIMITED");
    assertThat(ask("c", tasks.get(2))).isEqualTo("LIMITED");
    assertThat(ask("b", tasks.get(1))).isEqualTo("CLAIMED");
    end(tasks.subList(1, 2), "COMPLETED");
    assertThat(ask("b", tasks.get(3))).isEqualTo("LIMITED");
    assertThat(ask("c", tasks.get(2))).isEqualTo("CLAIMED");
  }

  @Test
  void thePermitOfADispatcherThatStaysAwayLapses() {
    List<Long> tasks = submit(2);
    run("select set_dispatch_limit('kind', '$', 1)");
    ask("a", tasks.get(0));
    ask("dead", tasks.get(1));
    assertThat(run("select (waiters[1]).until - refilled_at <= '1.5 seconds' from limit_use"))
        .containsExactly("t");
    age("dead", "1 minute", "0");
    end(tasks.subList(0, 1), "COMPLETED");
    assertThat(ask("a", tasks.get(1))).isEqualTo("CLAIMED");
  }

  @Test
  void askingAFullLimitAgainLocksAndWritesNothing() {
    List<Long> tasks = submit(2);
    run("select set_dispatch_limit('kind', '$', 1)");
    ask("a", tasks.get(0));
    ask("a", tasks.get(1));
    age("a", "0", "1 hour");
    run("begin");
    assertThat(ask("a", tasks.get(1))).isEqualTo("LIMITED");
    assertThat(run("select pg_current_xact_id_if_assigned() is null; commit")).containsExactly("t");
  }

  @Test
  void aSuspectWithRoomIsNotRefusedBecauseAnotherTaskTakesFromAnotherLimit() {
    List<Long> tasks = List.of(submit(1).getFirst(), submit(1, "$free", "$").getFirst());
    run("select define_kind('$', p_backoff_base => '0')");
    ask("dead", tasks.getFirst());
    run("update task set lease_until = claimed_at where id = " + tasks.getFirst());
    run("select reclaim('$', array(select generate_series(0, 255)), 10)");
    run("select set_dispatch_limit('kind', '$', 1), set_dispatch_limit('kind', '$free', 1)");
    assertThat(
            run(
                "select answer from claim_tasks('w', %s, 0) order by task_id"
                    .formatted(array(tasks))))
        .containsExactly("SUSPECT", "CLAIMED");
  }

  @Test
  void aSuspectWaitsForRoomLikeOthersAndItsPermitIsKeptUntilItsTurn() {
    List<Long> tasks = submit(3);
    long suspect = tasks.get(0);
    run("select define_kind('$', p_backoff_base => '0'), set_dispatch_limit('kind', '$', 1)");
    ask("dead", suspect);
    run("update task set lease_until = claimed_at where id = " + suspect);
    run("select reclaim('$', array(select generate_series(0, 255)), 10)");
    ask("a", tasks.get(1));
    assertThat(ask("a", suspect)).isEqualTo("LIMITED");
    end(tasks.subList(1, 2), "COMPLETED");

    assertThat(ask("a", suspect)).isEqualTo("SUSPECT");
    age("a/suspects", "0", "1 hour");
    assertThat(ask("a", tasks.get(2))).isEqualTo("LIMITED");
    assertThat(run("select answer from claim_tasks('turn', '{%d}', 1, 'a')".formatted(suspect)))
        .containsExactly("CLAIMED");
  }

  @ParameterizedTest
  @ValueSource(strings = {"kind", "channel", "tenant"})
  void searchesLookBehindTheTasksOfALimit(String scope) {
    List<Long> tasks = submit(30);
    List<Long> others = submit(4, scope.equals("tenant") ? "$" : "$free", "$free");
    run("select set_dispatch_limit('" + scope + "', '$', 2)");
    run(
        "update task set due_at = now() - interval '1 hour' + id * interval '1 ms' where queue = '$'");
    assertThat(run("select task_id from claim_next('w', '$', 4)"))
        .map(Long::valueOf)
        .containsExactlyInAnyOrder(tasks.get(0), tasks.get(1), others.get(0), others.get(1));
    assertThat(
            run(
                "select task_id from horizon('$', array(select generate_series(0, 255)), null, now(), 100) where not claimed"))
        .map(Long::valueOf)
        .containsExactlyInAnyOrderElementsOf(others.subList(2, 4));
  }

  @Test
  void aLaneIsReadByItselfAndItsTenantsShareTheRead() {
    String odd = "$ \"a\\b\", (c)";
    submit(30);
    submit(2, "$free", "$");
    List<Long> few = submit(2, "$", odd);
    Route route = new Route(name, name);
    TenantLane oddLane = new TenantLane(odd.replace("$", name), route);

    LaneTasks shared = read(new TenantLane(null, route), Set.of());
    assertThat(shared.entries()).hasSize(10).map(Horizon.Entry::task).containsAll(few);
    assertThat(shared.more()).isTrue();
    for (LaneTasks alone :
        List.of(
            read(oddLane, Set.of()),
            read(new TenantLane(null, route), Set.of(new TenantLane(name, route))))) {
      assertThat(alone.entries()).map(Horizon.Entry::task).containsExactlyInAnyOrderElementsOf(few);
      assertThat(alone.more()).isFalse();
    }
    run("select pause('kind', '$')");
    assertThat(read(oddLane, Set.of()).entries()).isEmpty();
  }

  @Test
  void aRateWithoutAWholeTokenIsUsedUp() {
    run("select set_dispatch_limit('kind', '$', null, 1, '1 day')");
    run("update limit_use set tokens = 0.5");
    assertThat(run("select value from figures() where metric ~ 'limit.used' and labels[4] = '$'"))
        .containsExactly("1");
  }

  @Test
  void waitingForALimitIsAProblemOfItsOwn() {
    List<Long> tasks = submit(2);
    run("update task set due_at = due_at - interval '2 minutes' where kind = '$'");
    run(
        "select report_process(gen_random_uuid(), 'dispatcher', 'h', 1, 'v', 'RUNNING', 256, '{$}', '{$}', '{$}', '{}', '{}', '{}', '{}')");
    String problems = "select problem from problems() where subject in ('$', 'kind $')";
    String figures =
        "select metric from figures() where '$' = any(labels) and metric ~ 'seconds' and value > 100";
    run("select set_dispatch_limit('kind', '$', 1)");
    assertThat(run(problems)).containsExactly("WORK_LATE");
    assertThat(run(figures)).containsExactly("oldest.due.seconds");

    claim(tasks);
    assertThat(run(problems)).containsExactly("LIMIT_REACHED");
    assertThat(run(figures)).containsExactly("limit.wait.seconds");
    assertThat(run("select value::int from figures() where metric = 'limit.used.ratio'"))
        .containsExactly("1");
    assertThat(run("select detail from history('/limits', '$$2') where event = 'SCHEDULED'"))
        .containsExactly("waits for the limit of kind " + name + " (1 at once)");

    // Also in the moment between the end of one task and the next claim.
    end(tasks.subList(0, 1), "COMPLETED");
    run("update limit_use set full_at = now() + interval '1 hour'");
    assertThat(run(problems)).containsExactly("LIMIT_REACHED");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "update limit_use set tasks = '{}'",
        "update dispatch_limit set concurrency = 1",
        "update limit_use set tokens = -1",
        "delete from limit_use"
      })
  void theAuditFindsALimitThatIsExceededOrMiscounted(String damage) {
    run("select set_dispatch_limit('kind', '$', 2, 100)");
    run("update limit_use set earlier_claims = '{}'");
    claim(submit(2));
    assertThat(run("begin; " + damage + "; select invariant from audit(); rollback"))
        .containsExactly("I14");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'kind', '$', 0                   | the concurrency is 0; to stop all claims, use pause()
          'kind', '$', null, 0             | the rate is 0; to stop all claims, use pause()
          'kind', '$', 10001               | the concurrency is 10001
          'kind', '$', null, -3            | the rate is -3
          'kind', '$', null, 1, '0'        | the period is 00:00:00
          'kind', '$', null, 1, null, 0    | the burst is 0
          'kind', '$', 1, null, null, 5    | the burst is 5, but there is no rate
          'kind', '$'                      | set a concurrency or a rate
          'queue', '$', 1                  | kind, channel or tenant, not queue
          'channel', 'fax', 1              | there is no channel fax
          'tenant', 'newco', 1             | there is no tenant newco; check the name, or create it with set_tenant()
          """)
  void aBadLimitIsRefusedWithItsValue(String arguments, String message) {
    assertThatThrownBy(() -> run("select set_dispatch_limit(" + arguments + ")"))
        .hasMessageContaining(message)
        .cause()
        .extracting("SQLState")
        .isEqualTo("22023");
  }

  @Test
  void anApplicationLimitsOnlyItsOwnKindsAndGivesWayToOperators() throws SQLException {
    run(
        """
        select setup_application('limiting_shop', p_application => 'shop');
        select setup_application('limiting_mailer', p_application => 'mailer')""");
    as(db, "limiting_shop", "select escapement.declare_kind('/shop', 'sms', 'shop')");
    String declare = "select escapement.declare_dispatch_limit('/shop', 'sms'%s)";
    String limit =
        "select concurrency || ' ' || coalesce(declared_by, 'operator') from dispatch_limits";

    assertThat(as(db, "limiting_shop", declare.formatted(""))).containsExactly("UNCHANGED");
    assertThat(as(db, "limiting_shop", declare.formatted(", 5"))).containsExactly("CREATED");
    assertThat(as(db, "limiting_shop", declare.formatted(", 5"))).containsExactly("UNCHANGED");
    assertThat(as(db, "limiting_shop", declare.formatted(", 6"))).containsExactly("CHANGED");
    for (int granted = 0; granted < 2; granted++) {
      for (String call :
          List.of(
              "declare_dispatch_limit('/shop', 'sms')",
              "declare_dispatch_limit('/shop', 'sms', 1)",
              "declare_dispatch_limit('/mailer', 'sms', 1)",
              "set_dispatch_limit('kind', 'sms', 1)",
              "clear_dispatch_limit('kind', 'sms')")) {
        assertThatThrownBy(() -> as(db, "limiting_mailer", "select escapement." + call), call)
            .extracting("SQLState")
            .isIn("28000", "42501");
      }
      run("select grant_kind('limiting_mailer', 'sms')");
    }
    assertThat(run(limit)).containsExactly("6 /shop");
    assertThat(as(db, "limiting_shop", declare.formatted(""))).containsExactly("CLEARED");

    run("select set_dispatch_limit('kind', 'sms', 2)");
    assertThat(as(db, "limiting_shop", declare.formatted(", 5"))).containsExactly("OVERRIDDEN");
    assertThat(as(db, "limiting_shop", declare.formatted(""))).containsExactly("UNCHANGED");
    assertThat(run(limit)).containsExactly("2 operator");
    assertThat(
            run("select result from actions where action = 'declare_dispatch_limit' order by id"))
        .containsExactly("CREATED", "CHANGED", "CLEARED");
  }

  private List<String> run(String sql) {
    return session.run(sql.replace("$", name));
  }

  private List<Long> submit(int count) {
    return submit(count, "$", "$");
  }

  private List<Long> submit(int count, String kind, String tenant) {
    run(
        "select submit('/limits', '%s%s' || n, '%2$s', '%1$s', 'x') from generate_series(1, %d) n"
            .formatted(kind, tenant, count));
    return run(
            "select id from task where kind = '%s' and tenant = '%s' order by id"
                .formatted(kind, tenant))
        .stream()
        .map(Long::valueOf)
        .toList();
  }

  /** The answers, in the order of the tasks. */
  private List<String> claim(List<Long> tasks) {
    return run(
        "select answer from claim_tasks('w%d', %s) order by array_position(%2$s, task_id)"
            .formatted(++claims, array(tasks)));
  }

  /** Claims a task as a dispatcher does. */
  private String ask(String waiter, long task) {
    return run("select answer from claim_tasks('w%d', '{%d}', 0, '%s')"
            .formatted(++claims, task, waiter))
        .getFirst();
  }

  private void end(List<Long> tasks, String observation) {
    run(
        "select observe(array[id], array[attempt], '{%s}', p_effects => '{x}') from task where id = any(%s)"
            .formatted(observation, array(tasks)));
  }

  private void pass(String time) {
    run("update limit_use set refilled_at = refilled_at - interval '" + time + "'");
  }

  /** Lets a waiter have waited longer, and sets when its entry lapses. */
  private void age(String waiter, String longer, String lapsesIn) {
    run(
        """
        update limit_use set waiters = array(
          select case when w.name = '%s'
            then (w.name, w.since - interval '%s', now() + interval '%s')::limit_waiter else w end
          from unnest(waiters) w)"""
            .formatted(waiter, longer, lapsesIn));
  }

  private LaneTasks read(TenantLane lane, Set<TenantLane> limited) {
    DispatchLedger ledger = db.dispatcher();
    Instant now = ledger.clock();
    return released(ledger).laneTasks(name, TestLedger.ALL_SLOTS, lane, limited, now, 10, "");
  }

  private static String array(List<Long> tasks) {
    return tasks.stream()
        .map(String::valueOf)
        .collect(Collectors.joining(",", "'{", "}'::bigint[]"));
  }
}
