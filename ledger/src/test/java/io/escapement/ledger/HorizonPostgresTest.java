package io.escapement.ledger;

import static io.escapement.ledger.TestLedger.ALL_SLOTS;
import static io.escapement.ledger.dispatch.ReleasedCalls.released;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.ReleasedCalls.Page;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a read of due tasks returns when more is due than its limit. */
class HorizonPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  private final DispatchLedger worker = db.dispatcher();
  private int tasks;

  @BeforeEach
  void defineKinds() {
    sql.run("select define_kind('k' || n) from generate_series(0, 2) n");
  }

  @Test
  void theLimitHoldsHoweverManyLanesAreDue() {
    add(1_500, "'t' || n / 3", "'k' || n % 3");
    for (boolean byLane : new boolean[] {false, true}) {
      assertThat(
              sql.number(
                  "select count(task_id) from horizon('default', array(select generate_series(0, 255)),"
                      + " null, now(), 1, null, %s)".formatted(byLane)))
          .isBetween(200L, 256L);
    }
  }

  @Test
  void successiveReadsVisitEveryTenantBehindABacklog() {
    add(300, "'giant'", "'k0'");
    add(400, "'t' || n % 200", "'k0'");
    Set<String> seen = new HashSet<>();
    String after = "";
    for (int read = 0; read < 4; read++) {
      Page horizon = read(100, after);
      assertThat(horizon.entries()).hasSize(100);
      horizon.entries().forEach(entry -> seen.add(entry.tenant()));
      after = horizon.nextAfter();
    }
    assertThat(seen).hasSize(201);
    assertThat(read(100, "").entries().stream().map(Horizon.Entry::tenant).distinct())
        .as("the control: one read")
        .hasSize(51);
  }

  @Test
  void aTenantBehindABacklogGetsAsMuchAsItsOwner() {
    add(300, "'giant'", "'k0'");
    add(300, "'south'", "'k0'");
    assertThat(read(100, "").entries()).filteredOn("tenant", "south").hasSize(50);
  }

  @Test
  void aKindsBacklogHidesNoOtherKindOfItsTenant() {
    add(300, "'one'", "'k0'");
    add(10, "'one'", "'k1'");
    assertThat(read(100, "").entries()).hasSize(100).filteredOn(e -> e.task() > 300).hasSize(10);
  }

  @Test
  void aReadLooksAtABoundedNumberOfTenantsAndTheNextGoesOn() {
    add(300, "'giant'", "'k0'");
    add(1_500, "'t' || n", "'k0'");
    sql.run("update task set due_at = now() + interval '1 day' where id > 300");
    add(1, "'z'", "'k0'");
    Page first = read(100, "");
    assertThat(first.entries()).extracting("tenant").containsOnly("giant");
    assertThat(read(100, first.nextAfter()).entries()).extracting("tenant").contains("z");
  }

  @Test
  void aPausedTenantsBacklogHidesNothing() {
    add(600, "'giant'", "'k0'");
    add(5, "'south'", "'k0'");
    add(5, "'south'", "'k1'");
    sql.run("select set_tenant('giant'); select pause('tenant', 'giant')");
    Instant until = worker.clock();
    Page horizon =
        released(worker).horizon("default", ALL_SLOTS, WorkFilter.ANY, until, 100, false, Set.of());
    assertThat(horizon.entries()).hasSize(10);
    assertThat(horizon.completeUntil()).isEqualTo(until);
    assertThat(
            sql.run(
                "select kind || (due_since = (select min(due_at) from task t where tenant = 'south'"
                    + " and t.kind = u.kind)) from unserved('default', '{}', '{local}') u"))
        .containsExactly("k0true", "k1true");
    assertThat(sql.run("select task_id from claim_due('w', 'default', null, null, 7)"))
        .containsExactly("601", "602", "603", "604", "605", "606", "607");
  }

  @Test
  void behindAPausedBacklogANewTaskDoesNotWaitForItsTenantsTurn() {
    add(600, "'giant'", "'k0'");
    add(1_500, "'t' || n", "'k0'");
    add(2, "'z'", "'k0'");
    sql.run(
        """
        update task set due_at = now() + interval '1 day' where tenant like 't%';
        update task set due_at = now() where id = 2102;
        select set_tenant('giant'); select pause('tenant', 'giant')""");
    Page first = read(100, "");
    assertThat(first.entries()).extracting("task").containsExactly(2102L);
    assertThat(read(100, first.nextAfter()).entries()).extracting("task").contains(2101L);
  }

  @Test
  void nothingIsMissingBeforeTheTimeThatAReadIsCompleteUntil() {
    long seed = Long.getLong("ledger.seed", System.nanoTime());
    System.out.println("seed " + seed);
    SplittableRandom random = new SplittableRandom(seed);
    add(200, "'t' || abs(hashint4(n)) % 40", "'k' || n % 3");
    add(700, "'giant'", "'k' || (n % 7 = 0)::int");
    add(200, "'t' || abs(hashint4(n)) % 40", "'k' || n % 3");
    sql.run("select set_tenant('giant'); select set_tenant('t1')");
    String after = "";
    for (int round = 0; round < 40; round++) {
      String paused = List.of("", "giant", "t1").get(random.nextInt(3));
      sql.run(
          "delete from pause; select pause('tenant', t) from nullif('%s', '') t where t is not null"
              .formatted(paused));
      String without = "k" + random.nextInt(6);
      int slots = 1 + random.nextInt(256);
      int limit = 1 + random.nextInt(1 << random.nextInt(12));
      Page horizon =
          released(worker)
              .horizon(
                  "default",
                  ALL_SLOTS.subList(0, slots),
                  WorkFilter.ANY,
                  worker.clock(),
                  limit,
                  random.nextBoolean(),
                  Set.of(without),
                  null,
                  OffsetDateTime.MIN,
                  after);
      after = horizon.nextAfter();
      String open =
          "select id from task where tenant <> '%s' and kind <> '%s' and slot < %d"
              .formatted(paused, without, slots);
      List<String> found = horizon.entries().stream().map(e -> "" + e.task()).toList();
      assertThat(found)
          .as("seed %d, round %d", seed, round)
          .hasSizeLessThanOrEqualTo(limit)
          .doesNotHaveDuplicates()
          .containsAll(sql.run(open + " and due_at < '" + horizon.completeUntil() + "'"));
      assertThat(new HashSet<>(sql.run(open)).containsAll(found)).as("seed %d", seed).isTrue();
    }
  }

  @Test
  void aRestrictedLoginSeesNothingOfOtherKinds() {
    db.operator().defineChannel(TestOperator.opaque("mail", Duration.ofSeconds(5)), "test");
    db.operator().defineKind(KindDefinition.local("letter").withChannel("mail"), "test");
    add(2, "'hr'", "'k1'");
    add(1, "'hr'", "'letter'");
    add(1, "'shop'", "'k0'");
    String login = "shop_" + UUID.randomUUID().toString().replace("-", "");
    sql.run(
        """
        update task set channel = 'mail' where kind = 'letter';
        select claim('hr', null, '{1}');
        create role %s login in role escapement_dispatcher"""
            .formatted(login));
    String horizon =
        "select task_id from horizon('default', array(select generate_series(0, 255)), null,"
            + " now() + interval '1 day', 16) where task_id is not null";
    String lanes = "select task_id from lanes_of('{1,2,3,4}')";
    String unserved = "select kind from unserved('default', '{}', '{}')";
    sql.run("set session authorization " + login);
    assertThat(List.of(sql.run(horizon).size(), sql.run(lanes).size(), sql.run(unserved).size()))
        .as("the control: without a grant of a kind")
        .containsExactly(4, 4, 3);
    sql.run(
        "reset session authorization; select grant_kind('%s', 'k0'); set session authorization %1$s"
            .formatted(login));
    assertThat(sql.run(horizon)).containsExactly("4");
    assertThat(sql.run(lanes)).containsExactly("4");
    assertThat(sql.run(unserved)).containsExactly("k0");
    assertThat(sql.run("select task_id from claim_due('w', 'default', null, null, 1)"))
        .containsExactly("4");
  }

  private Page read(int limit, String after) {
    return released(worker)
        .horizon(
            "default",
            ALL_SLOTS,
            WorkFilter.ANY,
            worker.clock(),
            limit,
            true,
            Set.of(),
            null,
            OffsetDateTime.MIN,
            after);
  }

  /** Adds tasks that are due in the order of their ids, {@code n}. */
  private void add(int count, String tenant, String kind) {
    sql.run(
        """
        with made as (
          insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
            tries_left)
          select n, n, %s, %s, 'local', 'default', n %% 256, 3, 'SCHEDULED',
                 now() - interval '1 hour' + n * interval '1 ms', 5
          from generate_series(%d, %d) n returning *)
        insert into intent (id, namespace, event_id, tenant, kind, slot, first_task, task_count,
          value, issued_at, last_issued_at)
        select id, '/test', id, tenant, kind, slot, id, 1, 'abc', now(), now() from made"""
            .formatted(tenant, kind, tasks + 1, tasks + count));
    tasks += count;
  }
}
