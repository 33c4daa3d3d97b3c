package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The functions with which earlier releases claim and complete still work. The tasks 1 to 4 are due
 * in this order; the last is of the tenant "b", and the others of "a". {@link HorizonPostgresTest}
 * has their reads.
 */
class CompatClaimsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @BeforeEach
  void submit() {
    sql.run(
        """
        select define_kind('work', p_lease => '5 min', p_backoff_base => '0', p_max_attempts => 5);
        select submit('/s', n::text, case n when 4 then 'b' else 'a' end, 'work', 'x') from generate_series(1, 4) n;
        update task set due_at = now() - interval '1 hour' + id * interval '1 s'""");
    assertThat(sql.run("select id from task order by id")).containsExactly("1", "2", "3", "4");
  }

  @Test
  void claimDueTakesTheOldestTasksAndEndsExpiredOnes() {
    sql.run("update task set expires_at = now() where id = 1");
    assertThat(answers("claim_due('w', 'default', null, null, 3)"))
        .containsExactly("1 SETTLED", "2 CLAIMED", "3 CLAIMED");
  }

  @Test
  void claimDueLooksBehindAFullLimitAndALockedTask() {
    sql.run("select set_dispatch_limit('tenant', 'a', 1)");
    try (OwnerSession other = new OwnerSession(db)) {
      other.run("begin; select from task where id = 1 for update");
      assertThat(answers("claim_due('w', 'default', null, null, 3)"))
          .containsExactly("2 CLAIMED", "4 CLAIMED");
    }
  }

  @Test
  void claimDueAdvancesKeysAndCompleteFinalizes() {
    sql.run(
        """
        select define_kind('keyed', 'keyed'); select set_key_mode('keyed', 'ORDERED');
        select submit('/s', id, 'a', 'keyed', 'x', 'k') from unnest('{x,y}'::text[]) id""");
    String run =
        "select event_id from claim_due('w', 'keyed', null, null, 5), complete(array[task_id], array[attempt])";
    assertThat(sql.run(run)).containsExactly("x");
    assertThat(sql.run(run)).containsExactly("y");
    assertThat(sql.run("select state from task where kind = 'keyed'")).containsOnly("DONE");
  }

  @Test
  void claimCallsAFullLimitAPauseUnlessItHasAWaiter() {
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    assertThat(answers("claim('w', null, '{1,2}')")).containsExactly("1 CLAIMED", "2 PAUSED");
    assertThat(
            sql.run(
                "select concat_ws(' ', answer, limit_scope, retry_micros > 0) from claim('v', null, '{2}', p_waiter => 'v')"))
        .containsExactly("LIMITED kind t");
  }

  @Test
  void claimReturnsASuspectsLostLeasesAndSpareTries() {
    String claim =
        "select concat_ws(' ', answer, attempt, tries_left) from claim('w', null, '{1}', null, %d)";
    assertThat(sql.run(claim.formatted(0))).containsExactly("CLAIMED 1 4");
    loseLeases();
    assertThat(sql.run(claim.formatted(0))).containsExactly("SUSPECT 1 3");
    assertThat(sql.run(claim.formatted(1))).containsExactly("CLAIMED 2 3");
  }

  @Test
  void aRepeatedClaimReturnsItsLeasesAndReleasesTheLostOnes() {
    List<String> claimed = sql.run("select c::text from claim('w', null, '{1,2}') c");
    sql.run("select claim('other', null, '{3}')");
    assertThat(sql.run("select c::text from repeat_claim('w', '{1,2,3}') c")).isEqualTo(claimed);
    assertThat(sql.run("select task_id from claimed_by('w')")).containsExactly("1", "2");
    loseLeases();
    assertThat(sql.run("select task_id from claimed_by('w', '{1,2,3}')")).isEmpty();
    assertThat(sql.run("select lost_leases(n) from generate_series(1, 3) n"))
        .containsExactly("0", "0", "1");
  }

  @Test
  void fenceAndCompleteRefuseAnotherAttemptAndACancelledTask() {
    sql.run("select claim('w', null, '{1,2}'); select cancel('/s', '2')");
    assertThat(sql.run("select unnest(array[fence(1, 1), fence(1, 2), fence(2, 1)])"))
        .containsExactly("HELD", "LOST", "CANCEL_REQUESTED");
    for (String attempts : List.of("'{1}', '{2}'", "'{1,2}', '{1,1}'")) {
      assertThatThrownBy(() -> sql.run("select complete(" + attempts + ")"))
          .hasMessageContaining("the lease expired or the task was cancelled");
    }
  }

  @Test
  void dueLanesNamesTheLanesThatAreNotPausedAndANewEpochAfterAPause() {
    String lanes =
        " from internal_due_lanes('default', null, null, '-infinity', '') where tenant is ";
    String tenants = "select tenant" + lanes + "not null order by 1";
    List<String> epoch = sql.run("select epoch" + lanes + "null");
    assertThat(sql.run(tenants)).containsExactly("a", "b");
    sql.run("select pause('tenant', 'a')");
    assertThat(sql.run(tenants)).containsExactly("b");
    assertThat(sql.run("select epoch" + lanes + "null")).hasSize(1).isNotEqualTo(epoch);
  }

  @Test
  void claimNextSharesAmongItsLanesAndSaysWhichHaveMore() {
    assertThat(claimNext(2, "'{a,b}', '{work,work}', '{local,local}', '{0,0}', '{}'"))
        .contains("CLOCK", "1 CLAIMED a", "4 CLAIMED b", "MORE a")
        .filteredOn(row -> row.contains("CLAIMED"))
        .hasSize(2);
  }

  @Test
  void claimNextFollowsHintsAndRefusesSuspects() {
    sql.run("select claim('dead', null, '{4}')");
    loseLeases();
    assertThat(claimNext(5, "'{}', '{}', '{}', '{}', '{3,4,99}'"))
        .containsExactlyInAnyOrder("CLOCK", "3 CLAIMED a", "4 SUSPECT b", "99 NOT_VISIBLE");
  }

  private List<String> claimNext(int limit, String lanesAndHints) {
    return sql.run(
        """
        select concat_ws(' ', task_id, answer, tenant)
        from internal_claim_next('w', 'w', 'default', null, null, '{}', null, '{}', %d, '{}', '{}', %s, '{}')"""
            .formatted(limit, lanesAndHints));
  }

  private List<String> answers(String call) {
    return sql.run("select task_id || ' ' || answer from " + call + " order by task_id");
  }

  private void loseLeases() {
    db.expireLeases();
    sql.run("select reclaim('default', array(select generate_series(0, 255)), 10)");
  }
}
