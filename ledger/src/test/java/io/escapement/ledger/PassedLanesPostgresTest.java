package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Lanes from which a claim can take nothing do not keep it from other tasks. */
@Tag("long")
class PassedLanesPostgresTest {

  private static final int TENANTS = 200;
  private static final String FETCH = "select tenant from worker_fetch('w', 'default', %d)";

  enum Cause {
    FULL_LIMIT,
    PAUSED,
    CANCELLED,
    LOCKED,
    SUSPECT
  }

  /** In a reused ledger, the dead rows of other tests would postpone searches. */
  @RegisterExtension private final TestLedger db = TestLedger.create();

  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession other = new OwnerSession(db);
  private final ClaimSession claims = new ClaimSession(db.dispatcher(), sql);

  @BeforeEach
  void define() {
    sql.run("select define_kind('work', p_lease => '10 min', p_max_attempts => 9)");
  }

  @ParameterizedTest
  @EnumSource
  void eachFetchPassesTheStoredLanesThatAre(Cause cause) {
    storeLanesThatAre(cause);
    for (int i = 0; i < 5; i++) {
      endWaits();
      assertThat(sql.run(FETCH.formatted(1))).containsExactly("free");
    }
  }

  @ParameterizedTest
  @EnumSource(names = "SUSPECT", mode = EnumSource.Mode.EXCLUDE)
  void soDoesEachClaimOfADispatcher(Cause cause) {
    storeLanesThatAre(cause);
    for (int i = 0; i < 5; i++) {
      endWaits();
      assertThat(i == 0 ? claims.search(1) : claims.next(1)).hasSize(1);
    }
  }

  @Test
  void aSuspectThatAWorkerLeavesToOthersTakesNoPermitFromItsOtherTasks() {
    submit(2, "'a'");
    loseLeasesTwice();
    assertThat(sql.run(FETCH.formatted(5))).as("one at a time").hasSize(1);
    submit(3, "'a'");
    sql.run("select set_dispatch_limit('kind', 'work', 2)");
    for (int i = 0; i < 3; i++) {
      assertThat(sql.run("select worker_finish(token) from worker_fetch('w', 'default', 5)"))
          .hasSize(1);
    }
    assertThat(sql.run("select attempt from worker_fetch('another', 'default', 5)"))
        .containsExactly("3");
  }

  @Test
  void aWorkerThatHasWaitedLongestForAPermitUsesItForASuspect() {
    submit(1, "'a'");
    loseLeasesTwice();
    sql.run(
        """
        select set_dispatch_limit('kind', 'work', 1);
        update limit_use set waiters = array[('w', now() - interval '9 s', now() + interval '1 hour'),
          ('another', now() - interval '5 s', now() + interval '1 hour')]::limit_waiter[]""");
    assertThat(sql.run(FETCH.formatted(1))).hasSize(1);
  }

  @Test
  void aTenantWithMoreTokensThanCenturiesBringIsStoredLikeOthers() {
    submit(300, "'t' || n % 100");
    sql.run("select set_dispatch_limit('tenant', 't1', 1, 1, '366 days', 300000)");
    assertThat(sql.run(FETCH.formatted(150))).hasSize(150).containsOnlyOnce("t1");
  }

  @Test
  void afterARoundWithoutATaskTheLanesAreStillTriedByTheirWeights() {
    sql.run("select set_tenant('heavy', p_weight => 9), set_tenant('light')");
    long heavyFirst =
        sql.number(
            """
            select count(*) from generate_series(1, 1000) n,
              draw_shares(array[new_lane('heavy', 'work', 'local', now()), new_lane('light', 'work', 'local', now())],
                (n, null, null, null, null, null, null, null)::claim_room, null, '{}', false, true) d
            where (d.lanes[1]).tenant = 'heavy'""");
    assertThat(heavyFirst).isBetween(820L, 970L);
  }

  @Test
  void aClearedLimitEndsTheWaitOfItsTenant() {
    storeLanesThatAre(Cause.FULL_LIMIT);
    assertThat(sql.run(FETCH.formatted(1000))).containsOnly("free");
    sql.run("update stored_lane set turn = now() + interval '1 hour'");
    sql.run("select clear_dispatch_limit('tenant', 't7')");
    assertThat(sql.run(FETCH.formatted(1))).containsExactly("t7");
  }

  /** Then the tenant "free" gets tasks. */
  private void storeLanesThatAre(Cause cause) {
    submit(2 * TENANTS, "'t' || n % " + TENANTS);
    String eachTenant = " from budget where tenant like 't%'";
    if (cause == Cause.FULL_LIMIT) {
      sql.run("select set_dispatch_limit('tenant', tenant, 1)" + eachTenant);
      assertThat(sql.run("select from worker_fetch('x', 'default', 1000)")).hasSize(TENANTS);
    } else if (cause == Cause.SUSPECT) {
      loseLeasesTwice();
    }
    sql.run(FETCH.formatted(1));
    assertThat(sql.number("select count(*) from stored_lane")).isGreaterThan(TENANTS / 2);
    switch (cause) {
      case PAUSED -> sql.run("select pause('tenant', tenant)" + eachTenant);
      case CANCELLED -> sql.run("select cancel_one(id) from task");
      case LOCKED -> other.run("begin; select from task for update");
      default -> {}
    }
    submit(20, "'free'");
  }

  private void endWaits() {
    sql.run("update stored_lane set turn = now() where turn > now()");
  }

  private void submit(int tasks, String tenant) {
    sql.run(
        "select submit('/s', gen_random_uuid()::text, %s, 'work', 'x') from generate_series(1, %d) n"
            .formatted(tenant, tasks));
  }

  private void loseLeasesTwice() {
    for (int i = 0; i < 2; i++) {
      sql.run("select claim_tasks('lost', array(select id from task))");
      db.expireLeases();
      sql.run("select internal_reclaim('default', null, null, 1000, '-infinity', '-infinity')");
    }
  }
}
