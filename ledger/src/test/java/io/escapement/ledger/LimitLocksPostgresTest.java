package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What dead workers and open transactions hold of a limit. The kinds "a" and "b" have queues of the
 * same names, and the tenant "acme" has one permit.
 */
class LimitLocksPostgresTest {

  private static final String RENEW = "renew(array[id], array[attempt])";
  private static final String OF_CLAIMED = " from task where state = 'CLAIMED'";

  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession open = new OwnerSession(db);

  @BeforeEach
  void limit() {
    sql.run(
        """
        set lock_timeout = '5s';
        select define_kind(n, n, p_lease => '5 minutes') from unnest('{a,b}'::text[]) n;
        select set_tenant('acme'), set_dispatch_limit('tenant', 'acme', 1)""");
    submit("a", "'acme'", 1);
    submit("b", "'acme'", 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " for update"})
  void aPermitIsFreeWhenItsLeaseEndsWhoeverHasLockedTheTask(String lock) {
    claim(sql, "a", 1);
    assertThat(claim(sql, "b", 1)).isEmpty();
    db.expireLeases();
    open.run("begin; select" + OF_CLAIMED + lock);
    assertThat(sql.number("select running from dispatch_limits")).isZero();
    assertThat(claim(sql, "b", 1)).containsExactly("acme");
  }

  @Test
  void takingOverAPermitDoesNotLockItsFormerTask() {
    claim(sql, "a", 1);
    db.expireLeases();
    open.run("begin");
    assertThat(claim(open, "b", 1)).containsExactly("acme");
    assertThat(sql.run("select kind from task for update skip locked")).containsExactly("a");
  }

  @Test
  void aClaimThatIsNeverCommittedHoldsItsLimitOnlyForItsLease() {
    sql.run("select define_kind('a', p_lease => '1 second')");
    open.run("begin");
    assertThat(claim(open, "a", 1)).containsExactly("acme");

    await().until(() -> !claim(sql, "b", 1).isEmpty());
    assertThat(sql.run("select attempt from task where kind = 'a'")).containsExactly("0");
  }

  /** A rollback would erase the only record of a call. */
  @ParameterizedTest
  @CsvSource({
    "0, limited, 30s", "0, long, 0", "0, limited long, 1h", "0, long limited, 1h",
    "0, limited call, 0", "0, call limited, 0", "20s, limited, 20s", "1min, limited call, 1min"
  })
  void aLimitedClaimMayIdleForTheLongestLeaseOfItsTransactionUnlessThatHasACall(
      String own, String kinds, String idle) {
    sql.run(
        """
        select define_channel('fax', 'OPAQUE', '1 second'), define_kind('call', 'call', '{fax}'),
          define_kind('long', 'long', p_lease => '1 hour', p_timeout => '1 hour'),
          define_kind('limited', 'limited'), set_dispatch_limit('kind', 'limited', 1);
        select submit('/s', k, 'other', k, 'x') from unnest('{call,long,limited}'::text[]) k""");
    open.run("begin; set local idle_in_transaction_session_timeout = '" + own + "'");

    for (String kind : kinds.split(" ", -1)) {
      // A worker fetches no calls.
      assertThat(
              kind.equals("call")
                  ? open.run(
                      "select from claim('w', null, array(select id from task where kind = 'call')) where answer = 'CLAIMED'")
                  : claim(open, kind, 1))
          .hasSize(1);
    }

    assertThat(open.run("show idle_in_transaction_session_timeout")).containsExactly(idle);
  }

  @ParameterizedTest
  @ValueSource(strings = {RENEW, "fence(id, attempt)"})
  void aRenewalThatCommitsAfterTheEndOfItsLeaseKeepsThePermit(String renewal) {
    renewWithoutCommitUntilTheLeaseEnds(renewal);
    assertThat(claim(sql, "b", 1)).isEmpty();
    open.run("commit");
    assertThat(claim(sql, "b", 1)).isEmpty();
  }

  @Test
  void anUncommittedRenewalKeepsThePermitOnlyUntilTheKindsTimeout() {
    renewWithoutCommitUntilTheLeaseEnds(RENEW);
    sql.run("select define_kind('a', p_lease => '100 ms', p_timeout => '100 ms')");

    assertThat(claim(sql, "b", 1)).containsExactly("acme");
  }

  @Test
  void aClaimWhoseSnapshotHidesARenewalFails() {
    renewWithoutCommitUntilTheLeaseEnds(RENEW);
    sql.run("begin isolation level repeatable read; select from kind");
    open.run("commit");
    assertThatThrownBy(() -> claim(sql, "b", 1)).hasMessageContaining("could not serialize");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "begin; select declare_dispatch_limit('/a', 'a', 1)",
        "begin isolation level repeatable read; select worker_fetch('w', 'a')"
      })
  void anOpenTransactionDoesNotDelayAnotherNewLimit(String statements) {
    open.run(statements);
    assertThat(sql.run("select set_dispatch_limit('kind', 'b', 1)")).containsExactly("CREATED");
  }

  @Test
  void aClaimLocksOnlyTheTasksThatItGetsAndTheirLimits() {
    submit("a", "'t' || n", 3);
    sql.run(
        "select set_dispatch_limit('kind', 'a', 1), set_dispatch_limit('tenant', tenant, 1) from task");
    open.run("begin");
    List<String> claimed = claim(open, "a", 10);
    assertThat(claimed).hasSize(1);
    assertThat(sql.run("select from task for update skip locked")).hasSize(4);
    assertThat(sql.run("select name from dispatch_limit for update skip locked"))
        .hasSize(3)
        .isSubsetOf("acme", "t1", "t2", "t3")
        .doesNotContainAnyElementsOf(claimed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"task where tenant <> 'last'", "dispatch_limit"})
  void aClaimLooksBehindAnyNumberOfLocks(String rows) {
    submit("a", "'t' || n", 40);
    sql.run("select set_dispatch_limit('tenant', tenant, 1) from task");
    submit("a", "'last'", 2);
    open.run("begin; select from " + rows + " for no key update");
    assertThat(claim(sql, "a", 1)).containsExactly("last");
  }

  @Test
  void aClaimThatMeetsALockedLimitHoldsNeitherTheTaskNorItsOtherLimit() {
    sql.run("select set_dispatch_limit('kind', 'a', 1)");
    sql.run("begin; select set_dispatch_limit('kind', 'a', 2)");
    open.run("begin");
    assertThat(claim(open, "a", 1)).isEmpty();
    sql.run("commit");
    assertThat(claim(sql, "a", 1)).containsExactly("acme");
  }

  @Test
  void aNewLimitCountsAnEarlierClaimHoweverLateThatCommits() {
    submit("work", "'other'", 9);
    sql.run("begin; select set_dispatch_limit('kind', 'work', 7)");
    claim(sql, "default", 1);
    claim(sql, "default", 1);
    open.run("begin");
    assertThat(claim(open, "default", 1)).hasSize(1);
    sql.run("commit");
    for (int i = 0; i < 3; i++) {
      assertThat(claim(sql, "default", 1)).hasSize(1);
    }
    open.run("commit");
    assertThat(claim(sql, "default", 3)).hasSize(1);
  }

  /** Tries again if the short lease has ended before the renewal. */
  private void renewWithoutCommitUntilTheLeaseEnds(String renewal) {
    claim(sql, "a", 1);
    await()
        .until(
            () -> {
              open.run("rollback");
              sql.run("update task set lease_until = now() + '200 ms' where state = 'CLAIMED'");
              return !open.run("begin; select " + renewal + OF_CLAIMED).getFirst().contains("LOST");
            });
    await().until(() -> sql.run("select from task where lease_until > now()").isEmpty());
  }

  private void submit(String kind, String tenant, int count) {
    sql.run(
        "select submit('/limits', gen_random_uuid()::text, %s, '%s', 'x') from generate_series(1, %d) n"
            .formatted(tenant, kind, count));
  }

  /**
   * The tenants of the claimed tasks. The session with open transactions is a worker, and the other
   * a dispatcher. Both wait under one name, so that a limit keeps no permit from either.
   */
  private List<String> claim(OwnerSession session, String queue, int most) {
    return session.run(
        (session.equals(open)
                ? "select tenant from worker_fetch('tests', '%s', %d)"
                : "select tenant from claim_next(gen_random_uuid()::text, '%s', %d)")
            .formatted(queue, most));
  }
}
