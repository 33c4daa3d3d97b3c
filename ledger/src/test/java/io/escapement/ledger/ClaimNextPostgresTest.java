package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.LaneCursor;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.Route;
import io.escapement.ledger.dispatch.WorkFilter;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The ledger chooses a dispatcher's tasks. */
class ClaimNextPostgresTest {

  private static final WorkFilter WORK =
      new WorkFilter(Set.of("work", "report"), Set.of("local", "smtp"));
  private static final Route ROUTE = new Route("work", "local");
  private static final LaneCursor WHOLE_ROUTE =
      new LaneCursor(LaneCursor.ALL_TENANTS, ROUTE, Instant.EPOCH);

  @RegisterExtension private final TestLedger db;
  @AutoClose private final OwnerSession sql;
  private DispatchLedger worker;
  private int claims;

  ClaimNextPostgresTest(TestInfo test) {
    db = TestLedger.reusedUnlessMarked(test);
    sql = new OwnerSession(db);
  }

  @BeforeEach
  void define() {
    worker = db.dispatcher();
    sql.run(
        """
        select define_channel('smtp', 'IDEMPOTENT', '1 second'), define_kind('mail', 'default', '{smtp}'),
          define_kind('report'), define_kind('unserved'), define_kind('elsewhere', 'second', '{smtp}'),
          set_tenant('a'), set_tenant('b'), set_tenant('c')""");
  }

  @Test
  void cursorsLeadToEachClaimableTaskInOrderAndNoClaimExceedsItsRoom() {
    long seed = Long.getLong("seed", System.nanoTime());
    SplittableRandom random = new SplittableRandom(seed);
    for (String tenant : List.of("a", "b", "c", "d")) {
      for (String kind : List.of("work", "report", "mail", "unserved", "elsewhere")) {
        add(1 + random.nextInt(12), "'" + tenant + "'", kind);
      }
    }
    sql.run(
        "update task set due_at = now() + (hashint8(id + %d) %% 5 - 2.5) * interval '1 hour'"
            .formatted(seed % 1000));
    sql.run("select pause('tenant', 'c', 'test')");
    List<String> expected =
        sql.run(
            "select id from task where due_at < now() and kind in ('work', 'report', 'mail') and tenant <> 'c'");

    List<ClaimedTask> all = new ArrayList<>();
    List<LaneCursor> cursors = tenants("a", "b", "c", "d");
    while (!cursors.isEmpty()) {
      int reports = random.nextInt(3);
      int calls = random.nextInt(4);
      ClaimRoom room =
          new ClaimRoom(
              1 + random.nextInt(9),
              random.nextInt(6),
              Map.of("report", reports),
              Map.of("smtp", calls),
              Set.of("smtp"));
      NextClaim.Result result = claim(room, cursors, List.of());
      List<ClaimedTask> got = claimed(result);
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
      cursors = more(result);
    }
    assertThat(all.stream().map(t -> Long.toString(t.task())))
        .as("seed %d", seed)
        .containsExactlyInAnyOrderElementsOf(expected);
  }

  /** The tenant with the lower weight has two lanes. The bounds are six standard deviations. */
  @ParameterizedTest
  @ValueSource(ints = {1, 100})
  void tenantsShareClaimsByTheirWeights(int atOnce) {
    sql.run("select set_tenant('a', p_weight => 4)");
    add(400, "'a'", "work");
    add(400, "'b'", "work");
    add(400, "'b'", "report");
    List<ClaimedTask> all = new ArrayList<>();
    for (List<LaneCursor> cursors = tenants("a", "b"); all.size() < 400; ) {
      NextClaim.Result result = claim(room(atOnce), cursors, List.of());
      assertThat(claimed(result)).hasSize(atOnce);
      all.addAll(claimed(result));
      cursors = more(result);
    }
    assertThat(count(all, t -> t.tenant().equals("a"))).isBetween(272L, 368L);
    assertThat(count(all, t -> t.kind().equals("report"))).isBetween(4L, 76L);
  }

  @Test
  void aHintedTaskStandsForItsLaneBesideCursorsAndForItselfWithoutThem() {
    List<Long> tasks = add(4, "'a'", "work");
    List<Long> others = new ArrayList<>(add(1, "'a'", "unserved"));
    others.addAll(add(1, "'a'", "elsewhere"));
    assertThat(claim(room(9), List.of(), others).answers()).isEmpty();

    NextClaim.Result alone = claim(room(1), List.of(), List.of(tasks.get(2), tasks.get(3), -5L));
    // Hinted tasks have no order among themselves.
    assertThat(claimed(alone)).map(ClaimedTask::task).singleElement().isIn(tasks.subList(2, 4));
    assertThat(alone.answers()).contains(new ClaimAnswer.NotVisible(-5));
    assertThat(more(alone)).extracting(LaneCursor::route).containsExactly(ROUTE);

    assertThat(claimed(claim(room(1), tenants("a"), tasks.subList(2, 4))))
        .extracting(ClaimedTask::task)
        .containsExactly(tasks.get(0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"'kind', 'work'", "'channel', 'local'", "'tenant', 'a'"})
  void aLimitIsOfferedOneTaskMoreThanItHasRoomFor(String limit) {
    sql.run("select set_dispatch_limit(" + limit + ", 3)");
    add(50, "'a'", "work");
    add(20, "'b'", "mail");
    NextClaim.Result result = claim(room(100), tenants("a", "b"), List.of());
    assertThat(claimed(result)).hasSize(23);
    assertThat(result.answers()).filteredOn(ClaimAnswer.Limited.class::isInstance).hasSize(1);
    assertThat(more(result)).extracting(LaneCursor::tenant).containsExactly("a");
  }

  @Test
  void aFullConcurrencyLimitIsAskedOftenOnlyByADispatcherWhoseTurnItIs() {
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    add(3, "'a'", "work");
    assertThat(retry()).isEqualTo(Duration.ofMillis(100));
    sql.run(
        """
        update limit_use set taken_at = now() + interval '1 hour',
          waiters = array[('w', now() - interval '2 seconds', now() + interval '1 hour')::limit_waiter]""");
    assertThat(retry()).isEqualTo(Duration.ofMillis(20));
  }

  private Duration retry() {
    return claim(room(9), tenants("a"), List.of()).answers().stream()
        .filter(ClaimAnswer.Limited.class::isInstance)
        .map(answer -> ((ClaimAnswer.Limited) answer).retry())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void theOldestTasksOfARouteAreTakenOnlyWhileNearlyEachIsOfAnotherTenant() {
    add(1, "'a'", "work");
    add(1, "'b'", "work");
    List<Long> diverse = add(18, "'t' || n", "work");
    add(20, "case when n % 2 = 0 then 'giant' else 'u' || n end", "work");
    sql.run("select pause('tenant', 'a', 'test'), set_dispatch_limit('tenant', 'b', 5)");

    NextClaim.Result first = claim(room(20), List.of(WHOLE_ROUTE), List.of());
    assertThat(first.answers()).extracting(ClaimAnswer::task).containsExactlyElementsOf(diverse);
    assertThat(first.more()).extracting(NextClaim.More::weight).containsExactly(1);

    NextClaim.Result second = claim(room(20), more(first), List.of());
    assertThat(second.answers()).isEmpty();
    assertThat(second.more()).extracting(NextClaim.More::weight).containsExactly(0);
  }

  @Test
  void aLoginLearnsNothingOfKindsThatItMayNotClaim() {
    List<Long> denied = add(600, "'a'", "work");
    add(2, "'a'", "report");
    sql.run("select setup_application('next_reports'), grant_kind('next_reports', 'report')");
    try (DispatchLedger restricted =
        new DispatchLedger(
            LedgerConfig.of(db.config().url(), "next_reports", "").withPoolSize(1), db.meters())) {
      assertThat(search("")).as("the control").contains(ROUTE);
      worker = restricted;
      assertThat(search("")).containsOnly(new Route("report", "local"));
      assertThat(search("0")).as("lane by lane").containsOnly(new Route("report", "local"));
      NextClaim.Result hinted = claim(room(1), List.of(), denied.subList(0, 2));
      assertThat(hinted.answers()).isEmpty();
      assertThat(hinted.more()).isEmpty();
      NextClaim.Result result = claim(room(9), tenants("a"), List.of());
      assertThat(result.answers()).hasSize(2);
      assertThat(result.more()).isEmpty();
    }
  }

  @Test
  void aLostClaimGetsItsLeasesAgainAndReturnsThoseThatHaveExpired() {
    List<Long> tasks = add(2, "'a'", "work");
    claim(room(2), tenants("a"), List.of());
    sql.run("update task set lease_until = now() where id = " + tasks.get(0));
    sql.run("select reclaim('default', array(select slot from task), 9)");

    assertThat(worker.claims().claimedBy("w/1", "default", Duration.ofMinutes(10)))
        .extracting(ClaimedTask::task)
        .containsExactly(tasks.get(1));
    assertThat(sql.run("select late_outcome from attempt where number = 1"))
        .containsExactly("RELEASED");
  }

  /** The plans are made for empty tables. */
  @Test
  @NewLedger
  void aClaimReadsNeitherTheBacklogNorTheEndedTasksThatAnOldSnapshotKeeps() throws SQLException {
    String claim =
        """
        select internal_claim_next(gen_random_uuid()::text, 'w', 'default', '{work}', '{local}', '{}', null, '{}', 5,
          '{}', '{}', '{a,a,"",b}', '{null,work,work,null}', '{null,local,local,null}',
          array_fill(to_micros(%s), '{4}'), '{7}', '{}')""";
    String search =
        "select internal_due_lanes('default', '{work}', '{local}', now() - interval '1 minute', '')";
    sql.disableAutovacuum();
    add(1, "'a'", "work");
    sql.run("analyze; " + claim.formatted("'epoch'") + "; " + search);
    try (Connection old = db.connection()) {
      old.setAutoCommit(false);
      LoginSession.column(old, "select pg_current_xact_id()");
      add(3_000, "'a'", "work");
      sql.run("select count(*) from claim_due('w', 'default', null, null, 2000)");
      String cursor =
          "'" + sql.run("select min(due_at) from task where state = 'SCHEDULED'").getFirst() + "'";
      assertThat(sql.rowsRead(search, "^task")).isLessThan(100);
      assertThat(sql.rowsRead(claim.formatted(cursor), "^task")).isLessThan(100);
      assertThat(sql.rowsRead(claim.formatted("'epoch'"), "^task"))
          .as("the control")
          .isGreaterThan(1_000);
    }
  }

  @Test
  void theRefusalOfATaskWithAWaitingCommandNamesItsLane() {
    long task = add(1, "'a'", "work").getFirst();
    sql.run(
        """
        insert into stored_command (topic, topic_id, partition, "offset", source, event_id, type, data,
          target, run_at)
        select 'requests', gen_random_uuid(), 0, 0, namespace, 'command', 'cancel', '{}', event_id, now()
        from intent returning 1""");
    assertThat(claim(room(1), tenants("a"), List.of()).refusals())
        .containsExactly(new NextClaim.Refusal(task, "a", ROUTE));
  }

  private List<Route> search(String after) {
    return worker.discovery().dueLanes("default", WORK, OffsetDateTime.MIN, after).lanes().stream()
        .map(LaneCursor::route)
        .toList();
  }

  private NextClaim.Result claim(ClaimRoom room, List<LaneCursor> cursors, List<Long> hinted) {
    NextClaim next =
        new NextClaim("default", WORK, room, cursors, null, List.of(), hinted, List.of());
    return worker.claims().claimNext("w/" + ++claims, "w", next);
  }

  private static ClaimRoom room(int tasks) {
    return new ClaimRoom(tasks, tasks, Map.of(), Map.of(), Set.of("smtp"));
  }

  private static List<LaneCursor> tenants(String... names) {
    return List.of(names).stream().map(name -> new LaneCursor(name, null, Instant.EPOCH)).toList();
  }

  private static List<LaneCursor> more(NextClaim.Result result) {
    return result.more().stream().map(NextClaim.More::cursor).toList();
  }

  private static List<ClaimedTask> claimed(NextClaim.Result result) {
    return result.answers().stream()
        .filter(ClaimAnswer.Claimed.class::isInstance)
        .map(answer -> ((ClaimAnswer.Claimed) answer).lease())
        .toList();
  }

  private static long count(List<ClaimedTask> tasks, Predicate<ClaimedTask> test) {
    return tasks.stream().filter(test).count();
  }

  /** Adds tasks that are due in the order of their ids; {@code tenant} is SQL with the number n. */
  private List<Long> add(int count, String tenant, String kind) {
    return sql
        .run(
            """
            with intent as (
              insert into intent (id, namespace, event_id, tenant, kind, slot, first_task, task_count, value,
                issued_at, last_issued_at)
              select id, '/test', id, %s, '%s', 0, id, 1, '', now(), now()
              from (select n, nextval('task_id') as id from generate_series(1, %d) n) n
              returning *)
            insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at, tries_left)
            select id, id, tenant, kind, channels[1], queue, slot, 0, 'SCHEDULED',
                   timestamptz '2020-01-01Z' + id * interval '1 ms', 5
            from intent join escapement.kind k on k.name = kind order by id returning id"""
                .formatted(tenant, kind, count))
        .stream()
        .map(Long::valueOf)
        .toList();
  }
}
