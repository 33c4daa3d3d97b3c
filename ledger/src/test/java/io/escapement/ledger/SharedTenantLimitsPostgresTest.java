package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each tenant may run one task, and the service of the kind "a" runs those of all tenants. */
@Tag("long")
class SharedTenantLimitsPostgresTest {

  /** More than a cursor holds. */
  private static final int MANY = 100;

  /** In a reused ledger, the dead rows of other tests would postpone searches. */
  @RegisterExtension private final TestLedger db = TestLedger.create();

  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession other = new OwnerSession(db);

  @Test
  void aFetchOfOneTaskWaitsForAllFullTenantsOfItsCursor() {
    fill(30);
    assertThat(fetch("b1", "b", 1)).isEmpty();
    assertThat(sql.number("select count(*) from limit_use where waiters <> '{}'")).isEqualTo(30);
  }

  @Test
  void anotherServiceGetsItsTurnAlthoughItsLanesWaitLong() {
    fill(MANY);
    waitLongFor("b", MANY);
    finishAll();
    // The lock keeps these lanes asleep, so their kept permits can't expire during the test.
    other.run("begin; select from stored_lane where kind = 'b' for update");
    assertThat(fetch("a1", "a", MANY)).isEmpty();
    other.run("commit");
    sql.run(
        "update stored_lane set turn = case kind when 'b' then now() else now() + '1 hour' end");
    assertThat(fetch("b2", "b", MANY)).hasSize(MANY);

    assertThat(
            sql.run(
                "select distinct on (kind) kind from stored_lane where waits_since < now() - interval '30 s'"))
        .as("who goes on waiting")
        .containsExactly("a");
  }

  @Test
  void aServiceThatTakesFewTasksHoldsUpFewTenants() {
    fill(MANY);
    waitLongFor("b", 1);
    finishAll();
    other.run("begin; select from stored_lane where kind = 'b' for update");
    assertThat(fetch("a1", "a", MANY)).hasSizeBetween(MANY / 2, MANY - 1);
  }

  @Test
  void workersOfOneServiceKeepNoPermitsForEachOther() {
    fill(MANY);
    waitLongFor("a", MANY);
    finishAll();
    assertThat(fetch("a2", "a", MANY)).hasSize(MANY);
  }

  @Test
  void aServiceThatHasGoneSoonLosesItsPermits() {
    fill(MANY);
    waitLongFor("b", MANY);
    finishAll();
    await().until(() -> !fetch("a1", "a", MANY).isEmpty());
  }

  @Test
  void aSearchEndsTheWaitOfLanesThatWereLockedWhenTheirTasksEnded() {
    fill(MANY);
    waitLongFor("a", MANY);
    other.run("begin; select from stored_lane for update");
    finishAll();
    fetch("a1", "a", 0);
    other.run("commit");
    String later = "update stored_lane set turn = turn + interval '1 day' where turn > now()";
    assertThat(sql.run(later + " returning 1")).hasSizeGreaterThan(MANY / 2);
    await()
        .until(
            () -> {
              fetch("a1", "a", MANY);
              return sql.number("select count(*) from in_flight") == MANY;
            });
  }

  @ParameterizedTest
  @ValueSource(ints = {1, MANY})
  void theKindsOfOneServiceShareEachTenantsLimit(int tenants) {
    fill(tenants);
    sql.run(
        """
        select submit('/more', k || n, 't' || n %% %d, k, 'x')
        from unnest('{a,b}'::text[]) k, generate_series(1, 200) n"""
            .formatted(tenants));
    finishAll();
    List<String> kinds = new ArrayList<>();
    await()
        .pollInterval(Duration.ofMillis(1))
        .until(
            () -> {
              kinds.addAll(
                  sql.run(
                      "select kind from worker_fetch('w', 'default', 100), worker_finish(token)"));
              return kinds.size() >= 200;
            });
    assertThat(Collections.frequency(kinds.subList(0, 200), "b")).isBetween(60, 140);
  }

  @ParameterizedTest
  @ValueSource(strings = {"'kind', 'b'", "'channel', 'fax'"})
  void noPermitIsKeptForALaneThatAnotherLimitBlocks(String limit) {
    fill(MANY);
    waitLongFor("b", MANY);
    sql.run("select define_channel('fax', 'OPAQUE', '1 s')");
    sql.run("update stored_lane set channel = 'fax' where kind = 'b'");
    sql.run("select set_dispatch_limit(" + limit + ", p_rate => 1, p_per => '1 day')");
    sql.run("update limit_use set tokens = 0 where tokens is not null");
    finishAll();
    other.run("begin; select from stored_lane where kind = 'b' for update");
    assertThat(fetch("a1", "a", MANY)).hasSize(MANY);
  }

  @Test
  void aSearchAtRepeatableReadEndsTheWaitOfAnotherServiceToo() {
    fill(MANY);
    waitLongFor("b", MANY);
    sql.run("update stored_lane set turn = now() + interval '1 day'");
    finishAll();
    sql.run("set default_transaction_isolation = 'repeatable read'");
    await().until(() -> !fetch("a1", "a", MANY).isEmpty());
  }

  private void fill(int tenants) {
    sql.run(
        """
        select define_kind(k, p_lease => '10 min') from unnest('{a,b}'::text[]) k;
        select submit('/s', k || n, 't' || n %% %d, k, 'x')
        from unnest('{a,b}'::text[]) k, generate_series(1, 3 * %1$d) n;
        select set_dispatch_limit('tenant', tenant, 1) from budget where tenant <> '';
        create table tokens as select token from worker_fetch('a1', 'default', 1000, '{a}');
        update limit_use set waiters = '{}', taken_at = taken_at - interval '1 hour'"""
            .formatted(tenants));
    assertThat(sql.run("table tokens")).hasSize(tenants);
  }

  /** A worker finds all limits full, and has then waited longest. */
  private void waitLongFor(String kind, int limit) {
    sql.run("update stored_lane set turn = now()");
    for (int i = 0; i < 10; i++) {
      assertThat(fetch(kind + "1", kind, limit)).isEmpty();
    }
    sql.run(
        """
        update limit_use set waiters = '{}';
        update stored_lane
        set waits_since = waits_since - case kind when '%s' then interval '2 min' else '1 min' end"""
            .formatted(kind));
  }

  private void finishAll() {
    sql.run("select worker_finish(token) from tokens");
  }

  private List<String> fetch(String worker, String kind, int limit) {
    return sql.run(
        "select tenant from worker_fetch('%s', 'default', %d, '{%s}')"
            .formatted(worker, limit, kind));
  }
}
