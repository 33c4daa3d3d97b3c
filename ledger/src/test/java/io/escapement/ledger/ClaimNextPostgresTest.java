package io.escapement.ledger;

import static io.escapement.ledger.ClaimSession.room;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.NextClaim.Backlog;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How a claim is shared among the lanes that it knows. */
class ClaimNextPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  private final DispatchLedger worker = db.dispatcher();
  private final ClaimSession claims = new ClaimSession(worker, sql);

  @BeforeEach
  void define() {
    sql.run(
        """
        select define_channel('smtp', 'IDEMPOTENT', '1 second'), define_kind('mail', 'default', '{smtp}'),
          define_kind('report'), define_kind('unserved'), define_kind('elsewhere', 'second', '{smtp}'),
          set_tenant('a'), set_tenant('b'), set_tenant('c')""");
  }

  /** The lanes of 20 tenants don't fit into a cursor. */
  @ParameterizedTest
  @ValueSource(ints = {4, 20})
  void cursorsLeadToEachClaimableTaskInOrderAndNoClaimExceedsItsRoom(int tenants) {
    long seed = Long.getLong("seed", System.nanoTime());
    SplittableRandom random = new SplittableRandom(seed);
    for (String kind : List.of("work", "report", "mail", "unserved", "elsewhere")) {
      claims.add(
          20 + random.nextInt(60),
          "chr(97 + abs(hashint4(n + %d)) %% %d)".formatted(seed % 999, tenants),
          kind);
    }
    sql.run(
        "update task set due_at = now() + (hashint8(id + %d) %% 5 - 2.5) * interval '1 hour'"
            .formatted(seed % 1000));
    sql.run("select pause('tenant', 'c', 'test')");
    List<String> expected =
        sql.run(
            "select id from task where due_at < now() and kind in ('work', 'report', 'mail') and tenant <> 'c'");

    List<ClaimedTask> all = new ArrayList<>();
    do {
      int reports = random.nextInt(3);
      int calls = random.nextInt(4);
      ClaimRoom room =
          new ClaimRoom(
              1 + random.nextInt(9),
              random.nextInt(6),
              Map.of("report", reports),
              Map.of("smtp", calls),
              Set.of("smtp"));
      boolean search = claims.last == null || claims.last.progress().searchAgain() != null;
      List<ClaimedTask> got = claims.claim(room, search, List.of(), Map.of());
      assertThat(got).as("seed %d", seed).hasSizeLessThanOrEqualTo(room.tasks());
      assertThat(count(got, t -> t.channel().equals("local")))
          .as("seed %d", seed)
          .isLessThanOrEqualTo(room.handlers());
      assertThat(count(got, t -> t.kind().equals("report")))
          .as("seed %d", seed)
          .isLessThanOrEqualTo(reports);
      assertThat(count(got, t -> t.channel().equals("smtp")))
          .as("seed %d", seed)
          .isLessThanOrEqualTo(calls);
      for (ClaimedTask task : got) {
        assertThat(all)
            .as("seed %d", seed)
            .noneMatch(
                t ->
                    t.tenant().equals(task.tenant())
                        && t.kind().equals(task.kind())
                        && t.dueAt().isAfter(task.dueAt()));
      }
      all.addAll(got);
    } while (!claims.last.backlog().isEmpty());
    assertThat(all.stream().map(t -> Long.toString(t.task())))
        .as("seed %d", seed)
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  /** The tenant with the lower weight has two lanes. The bounds are six standard deviations. */
  @ParameterizedTest
  @ValueSource(ints = {1, 100})
  void tenantsShareClaimsByTheirWeights(int atOnce) {
    sql.run("select set_tenant('a', p_weight => 4)");
    claims.add(400, "'a'", "work");
    claims.add(400, "'b'", "work");
    claims.add(400, "'b'", "report");
    List<ClaimedTask> all = take(400, atOnce);
    assertThat(count(all, t -> t.tenant().equals("a"))).isBetween(272L, 368L);
    assertThat(count(all, t -> t.kind().equals("report"))).isBetween(4L, 76L);
  }

  /**
   * In turns, "a" gets ten tasks, and each of the 50 others one. A larger claim can give a tenant
   * one for each of its lanes.
   */
  @ParameterizedTest
  @CsvSource({"1, 40, 60, 7", "8, 25, 80, 21"})
  void tenantsThatDoNotFitIntoACursorTakeTurnsByTheirWeights(
      int atOnce, long least, long most, long ofOthers) {
    sql.run("select set_tenant('a', p_weight => 10)");
    claims.add(120, "'a'", "work");
    claims.add(600, "'t' || n % 50", "work");
    claims.add(20, "'t0'", "report");
    claims.add(20, "'t0'", "mail");
    take(64, atOnce);
    List<ClaimedTask> all = take(304, atOnce);
    assertThat(count(all, t -> t.tenant().equals("a"))).isBetween(least, most);
    for (int n = 0; n < 50; n++) {
      String tenant = "t" + n;
      assertThat(count(all, t -> t.tenant().equals(tenant))).as(tenant).isBetween(2L, ofOthers);
    }
  }

  @Test
  void aHintedTaskStandsForItsLaneBesideOthersAndForItselfWithoutThem() {
    List<Long> tasks = claims.add(5, "'a'", "work");
    List<Long> others = new ArrayList<>(claims.add(1, "'a'", "unserved"));
    others.addAll(claims.add(1, "'a'", "elsewhere"));
    claims.hinted(9, others);
    assertThat(claims.last.answers()).isEmpty();

    assertThat(claims.hinted(9, List.of(tasks.get(2), -5L)))
        .map(ClaimedTask::task)
        .containsExactly(tasks.get(2));
    assertThat(claims.last.answers()).contains(new ClaimAnswer.NotVisible(-5));
    assertThat(claims.last.backlog()).isEmpty();

    assertThat(claims.hinted(1, List.of(tasks.get(4), tasks.get(3))))
        .map(ClaimedTask::task)
        .containsExactly(tasks.get(3));
    assertThat(claims.last.backlog()).map(Backlog::tenant).containsExactly("a");

    assertThat(claims.claim(room(1), false, tasks.subList(4, 5), Map.of("a", Instant.EPOCH)))
        .map(ClaimedTask::task)
        .containsExactly(tasks.get(0));
  }

  /**
   * The hinted claim has room for each of its lanes, because a smaller one leaves some out at
   * random: 32 of the cursor, 32 stored ones whose turn has come, and the new one. If the new lane
   * had to wait for a turn, it would get nothing.
   */
  @Test
  void hintsLetANewTenantInAtOnceAndGiveAStoredOneNoMoreThanItsTurns() {
    claims.add(1_000, "'t' || n % 100", "work");
    claims.search(1);
    assertThat(claims.hinted(32 + 32 + 1, claims.add(1, "'new'", "work")))
        .anyMatch(task -> task.tenant().equals("new"));
    List<ClaimedTask> all = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      all.addAll(claims.hinted(8, claims.add(1, "'t7'", "work")));
    }
    assertThat(count(all, task -> task.tenant().equals("t7"))).isBetween(2L, 8L);
  }

  @Test
  void aHintForAStoredLaneWithoutATokenCausesNoBusyLoop() {
    claims.add(120, "'t' || n % 40", "work");
    sql.run(
        "select set_tenant('t1'), set_dispatch_limit('tenant', 't1', p_rate => 1, p_per => '1 hour')");
    assertThat(claims.drain(40)).hasSize(118);
    claims.hinted(40, claims.add(1, "'t1'", "work"));
    assertThat(claims.last.backlog()).isNotEmpty().noneMatch(lane -> lane.delay().isZero());
  }

  @Test
  void aLaneThatKeepsAnOldTurnIsStoredWhereTheNextClaimReads() {
    sql.run("select set_tenant('a', p_weight => 100)");
    claims.add(20, "'a'", "work");
    claims.search(1);
    claims.change(
        "'lanes', array[new_lane('a', 'work', 'local', 'epoch', now() - interval '1 hour', 1)]");
    claims.hinted(1, claims.add(40, "'t' || n", "work"));
    assertThat(claims.next(100)).hasSize(58);
  }

  /**
   * The claims are larger than the limit of the kind allows. Among 3 other tenants, "a" gets 400 of
   * 520 tasks on average, and among 42, 100. The bounds are six standard deviations.
   */
  @ParameterizedTest
  @CsvSource({"3, 342, 458", "42, 70, 130"})
  void weightsHoldUnderALimit(int others, long least, long most) {
    sql.run("select set_tenant('a', p_weight => 10), set_dispatch_limit('kind', 'work', 4)");
    claims.add(500, "'a'", "work");
    claims.add(840, "'t' || n % " + others, "work");
    List<ClaimedTask> all = new ArrayList<>();
    while (all.size() < 520) {
      all.addAll(claims.last == null ? claims.search(16) : claims.next(16));
      sql.run(
          "select complete_tasks(array_agg(id), array_agg(attempt)) from task where state = 'CLAIMED'");
    }
    assertThat(count(all, task -> task.tenant().equals("a"))).isBetween(least, most);
    assertThat(all.stream().map(ClaimedTask::tenant).distinct()).hasSize(others + 1);
  }

  /** Of the 40 tasks of a claim, 8 are left for "b" and 32 for "a", apart from rounding. */
  @Test
  void whatATenantDoesNotUseIsSharedByWeights() {
    sql.run("select set_tenant('a', p_weight => 4), set_tenant('c', p_weight => 10)");
    claims.add(800, "'a'", "work");
    claims.add(400, "'b'", "work");
    for (int i = 0; i < 20; i++) {
      claims.add(1, "'c'", "work");
      claims.claim(room(41), true, List.of(), Map.of("c", Instant.EPOCH));
      assertThat(claims.last.answers()).hasSize(41);
    }
    assertThat(sql.number("select count(*) from task where tenant = 'b' and attempt > 0"))
        .isBetween(140L, 180L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"'kind', 'work'", "'channel', 'local'", "'tenant', 'a'"})
  void aLimitIsOfferedOneTaskMoreThanItHasRoomForAndNoneBeforeItsTime(String limit) {
    sql.run("select set_dispatch_limit(" + limit + ", null, 1, '1 hour', 3)");
    claims.add(50, "'a'", "work");
    claims.add(20, "'b'", "mail");
    assertThat(claims.search(100)).hasSize(23);
    assertThat(claims.last.answers()).filteredOn(ClaimAnswer.Limited.class::isInstance).hasSize(1);
    assertThat(claims.last.backlog()).map(Backlog::tenant).containsExactly("a");
    assertThat(claims.last.backlog().getFirst().limit().name())
        .isSubstringOf(limit.toUpperCase(Locale.ROOT));

    claims.change(
        "'lanes', array[('a', 'work', 'local', 'epoch', now(), 0, 'kind', now() + '1 hour', null)::due_lane]");
    claims.next(100);
    assertThat(claims.last.answers()).isEmpty();
    sql.run("select clear_dispatch_limit(" + limit + ")");
    assertThat(claims.next(100)).hasSize(47);
  }

  @Test
  void aFullConcurrencyLimitIsAskedOftenOnlyByADispatcherWhoseTurnItIs() {
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    claims.add(3, "'a'", "work");
    assertThat(retry()).isEqualTo(Duration.ofMillis(100));
    sql.run(
        """
        update limit_use set taken_at = now() + interval '1 hour',
          waiters = array[('w', now() - interval '2 seconds', now() + interval '1 hour')::limit_waiter]""");
    assertThat(retry()).isEqualTo(Duration.ofMillis(20));
  }

  private Duration retry() {
    ClaimSession anew = new ClaimSession(worker, sql);
    anew.search(9);
    return anew.last.answers().stream()
        .filter(ClaimAnswer.Limited.class::isInstance)
        .map(answer -> ((ClaimAnswer.Limited) answer).retry())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aStoredLaneWaitsForItsTenantsLimitUntilOneOfItsTasksEndsOrTheLimitChanges() {
    sql.run(
        "select set_dispatch_limit('tenant', 't' || n, 1) from generate_series(0, 39) n, set_tenant('t' || n)");
    claims.add(160, "'t' || n % 40", "work");
    assertThat(claims.drain(4)).hasSize(40);
    claims.change("'lanes', '{}'::due_lane[]");
    sql.run("update stored_lane set turn = turn + '1 hour'");
    String tenant = sql.run("select tenant from stored_lane").getFirst();
    assertThat(claims.next(9)).isEmpty();
    sql.run(
        "select observe(array[id], '{1}', '{COMPLETED}') from task where attempt = 1 and tenant = '"
            + tenant
            + "'");
    assertThat(claims.next(9)).map(ClaimedTask::tenant).containsExactly(tenant);

    // A mark frees the permit before it is finalized.
    sql.run("update stored_lane set turn = turn + '1 hour'");
    sql.run(
        "select internal_mark_one(id, 1, null, null, now(), null) from task where state = 'CLAIMED' and tenant = '"
            + tenant
            + "'");
    assertThat(claims.next(9)).isEmpty();
    claims.ended = List.of(tenant);
    assertThat(claims.next(9)).map(ClaimedTask::tenant).containsExactly(tenant);
    claims.ended = List.of();

    sql.run("update stored_lane set turn = turn + '1 hour'");
    sql.run("select set_dispatch_limit('tenant', '" + tenant + "', 2)");
    assertThat(claims.next(9)).map(ClaimedTask::tenant).containsExactly(tenant);
  }

  @Test
  void theStoredLanesOfAFullLimitHideNoOtherKind() {
    sql.run("select set_dispatch_limit('kind', 'work', null, 1, '1 hour', 1)");
    claims.add(300, "'t' || n", "work");
    claims.add(100, "'u' || n", "report");
    claims.search(1);
    assertThat(claims.search(90)).hasSize(90);
    assertThat(claims.drain(90)).hasSize(10);
    assertThat(claims.last.backlog())
        .isNotEmpty()
        .allMatch(lane -> lane.limit() == ClaimAnswer.Limited.Scope.KIND);
  }

  /** Lane by lane, a claim would reach 32 tenants. */
  @ParameterizedTest
  @CsvSource(
      quoteCharacter = '"',
      value = {
        "'t' || n % 150, true",
        "case when n <= 300 then 'giant' else 't' || n % 150 end, false"
      })
  void theOldestTasksOfARouteAreTakenOnlyWhileNearlyEachIsOfAnotherTenant(
      String tenant, boolean byAge) {
    sql.run("select set_tenant('t7'), pause('tenant', 't7', 'test')");
    claims.add(900, tenant, "work");
    List<ClaimedTask> got = claims.search(128);
    assertThat(got).hasSize(128).noneMatch(task -> task.tenant().equals("t7"));
    assertThat(count(got, task -> task.tenant().equals("giant"))).isLessThan(10);
    assertThat(got.stream().map(ClaimedTask::tenant).distinct().count() > 90).isEqualTo(byAge);
  }

  @Test
  void aLoginLearnsNothingOfKindsThatItMayNotClaimAndLeavesTheirLanes() {
    List<Long> denied = claims.add(600, "'t' || n % 100", "work");
    claims.search(1);
    long stored = sql.number("select count(*) from stored_lane");
    assertThat(stored).isPositive();
    claims.add(40, "'t1'", "report");
    sql.run("select setup_application('next_reports'), grant_kind('next_reports', 'report')");
    try (DispatchLedger restricted =
        new DispatchLedger(
            LedgerConfig.of(db.config().url(), "next_reports", "").withPoolSize(1), db.meters())) {
      ClaimSession reports = new ClaimSession(restricted, sql);
      for (int room : List.of(0, 1)) {
        reports.hinted(room, denied.subList(1, 50));
        assertThat(reports.last.answers()).isEmpty();
        assertThat(reports.last.backlog()).isEmpty();
      }
      assertThat(reports.search(1)).hasSize(1);
      assertThat(reports.last.backlog()).map(lane -> lane.route().kind()).containsOnly("report");
      assertThat(reports.drain(9)).hasSize(39);
    }
    assertThat(sql.number("select count(*) from stored_lane")).isEqualTo(stored);
  }

  @Test
  void aLostClaimGetsItsLeasesAgainAndReturnsThoseThatHaveExpired() {
    List<Long> tasks = claims.add(2, "'a'", "work");
    claims.search(2);
    sql.run("update task set lease_until = now() where id = " + tasks.get(0));
    sql.run("select reclaim('default', array(select slot from task), 9)");

    assertThat(worker.claims().claimedBy("w/1", "default", Duration.ofMinutes(10)))
        .extracting(ClaimedTask::task)
        .containsExactly(tasks.get(1));
    assertThat(sql.run("select late_outcome from attempt where number = 1"))
        .containsExactly("RELEASED");
  }

  /** A cursor can't pass them, because all are due at the same instant. */
  @Test
  void tasksThatAreRefusedHideNoneBehindThem() {
    List<Long> tasks = claims.add(150, "'a'", "work");
    sql.run(
        """
        update task set due_at = '2020-01-01Z';
        insert into stored_command (topic, topic_id, partition, "offset", source, event_id, type, data,
          target, run_at)
        select 'requests', gen_random_uuid(), 0, 0, namespace, 'command', 'cancel', '{}', event_id, now()
        from intent order by id limit 149 returning 1""");
    assertThat(claims.search(1)).map(ClaimedTask::task).containsExactly(tasks.getLast());
  }

  @ParameterizedTest
  @ValueSource(strings = {"work", "note"})
  void aClaimGoesOnBehindTheTasksThatItEnds(String limited) {
    sql.run("select define_kind('note', 'default', '{smtp}', p_routing => 'PREFERENCE')");
    sql.run("select set_dispatch_limit('kind', '" + limited + "', 1)");
    claims.add(60, "'a'", "note");
    sql.run(
        """
        update intent set subject = (id = (select max(id) from intent))::text;
        select set_preference('a', 'true', 'smtp', 'to', true)""");
    assertThat(claims.search(2)).hasSize(1);
    assertThat(sql.number("select count(*) from task where state = 'SUPPRESSED'")).isEqualTo(59);
  }

  @Test
  void retentionDeletesTheLanesOfUnusedRoutesAndTheCursorsOfStoppedWorkers() {
    sql.run(
        """
        select worker_fetch('w', 'default'), worker_fetch('w', 'second');
        update worker_cursor set stored_at = now() - interval '2 hours' where id = (select min(id) from worker_cursor);
        insert into stored_lane select 'default', 'a', kind, 'local', now(), now(), 0 from unnest('{work,report}'::text[]) kind;
        select define_kind('report', 'second');
        select forget_routes()""");
    assertThat(sql.run("select kind from stored_lane")).containsExactly("work");
    assertThat(sql.number("select count(*) from worker_cursor")).isOne();
  }

  private List<ClaimedTask> take(int count, int atOnce) {
    List<ClaimedTask> all = new ArrayList<>();
    while (all.size() < count) {
      List<ClaimedTask> got = claims.last == null ? claims.search(atOnce) : claims.next(atOnce);
      assertThat(got).hasSize(atOnce);
      all.addAll(got);
    }
    return all;
  }

  private static long count(List<ClaimedTask> tasks, Predicate<ClaimedTask> test) {
    return tasks.stream().filter(test).count();
  }
}
