package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which limit refuses a task that has two: that of the kind "work", and that of its tenant. */
class LimitRefusalsPostgresTest {

  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession other = new OwnerSession(db);
  private int requests;

  /** Each limit has one permit. All are idle, which gives a locked limit the longest retry time. */
  @BeforeEach
  void limit() {
    sql.run(
        """
        select define_kind('unlimited'), set_dispatch_limit('kind', 'work', 1);
        select set_tenant(t), set_dispatch_limit('tenant', t, 1) from unnest('{a,b,c,d}'::text[]) t;
        update limit_use set taken_at = now() - interval '1 minute'""");
  }

  @Test
  void aTenantWithRoomGetsItsOtherTasksWhenOneWaitsForItsKind() {
    submit("work", "a");
    claimAll();
    submit("work", "b");
    submit("unlimited", "b");
    // A claim reads its lanes in random order.
    for (int i = 0; i < 20; i++) {
      assertThat(sql.run("begin; select kind from claim_next('w', 'default', 1); rollback"))
          .containsExactly("unlimited");
    }
  }

  @Test
  void aRefusalNamesTheFullLimitAndNotOneThatIsOnlyLocked() {
    submit("work", "a", "b", "a");
    lock("dispatch_limit where name = 'a'");
    assertThat(claimAll()).containsExactly("tenant", "CLAIMED", "kind");
  }

  @ParameterizedTest
  @ValueSource(strings = {"dispatch_limit where name = 'a'", "task where tenant = 'a'"})
  void thePermitThatALockKeepsFromOneTenantGoesToTheNext(String rows) {
    submit("work", "a", "b");
    lock(rows);
    assertThat(claimAll()).containsOnlyOnce("CLAIMED").endsWith("CLAIMED");
    assertThat(sql.run("select running from dispatch_limits where name in ('work', 'b')"))
        .containsExactly("1", "1");
  }

  @Test
  void aClaimPassesSeveralLockedLimits() {
    submit("work", "a", "b", "c", "d");
    lock("dispatch_limit where name in ('a', 'b', 'c')");
    assertThat(claimAll()).containsExactly("tenant", "tenant", "tenant", "CLAIMED");
  }

  /** Submits a task for each tenant, one after the other. */
  private void submit(String kind, String... tenants) {
    for (String tenant : tenants) {
      sql.run(
          "select submit('/limits', '%d', '%s', '%s', 'x')".formatted(++requests, tenant, kind));
    }
  }

  private void lock(String rows) {
    other.run("begin; select from " + rows + " for no key update");
  }

  /** For each task, the scope of the limit that refused it, or else the answer. */
  private List<String> claimAll() {
    return sql.run(
        """
        select coalesce((refused).limit_scope, answer)
        from claim_tasks('w', array(select id from task order by id), 0, 'waiter')
        order by task_id""");
  }
}
