package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What limits cost does not grow with their backlog or their past. */
@Tag("long")
class LimitPlanPostgresTest {

  private static final int BACKLOG = Integer.getInteger("ledger.timers", 20_000);
  private static final int LANES_OF_A_CURSOR = 32;
  private static final String SLOTS = "array(select generate_series(0, 255))";

  @AutoClose private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @Test
  void searchesAndMonitoringDoNotReadTheBacklogOfAFullLimit() {
    sql.run(
        """
        select define_channel('slow', 'TRANSACTIONAL'), define_kind('slow', 'default', '{slow}');
        select submit('/plan', 'first', 'slow', 'slow', 'x'), claim_next('w', 'default', 1);
        select submit('/plan', 'other', 'other', 'work', 'x');
        insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
          tries_left)
        select -n, -n, 'slow', 'slow', 'slow', 'default', n %% 256, 1, 'SCHEDULED',
               now() - interval '1 hour', 5
        from generate_series(1, %d) n"""
            .formatted(BACKLOG));
    String horizon = "horizon('default', " + SLOTS + ", null, now(), 100)";
    assertThat(sql.rowsRead("select from " + horizon)).as("the control").isGreaterThan(10_000);

    for (String scope : List.of("kind", "channel", "tenant")) {
      sql.run("delete from dispatch_limit; select set_dispatch_limit('" + scope + "', 'slow', 1)");
      assertThat(sql.run("select tenant from " + horizon + " where not claimed"))
          .containsExactly("other");
      for (String call :
          List.of(
              horizon,
              "claim_next('w', 'default', 100, '{slow}')",
              "worker_fetch('w', 'default', 100, '{slow}')",
              "claim_due('w', 'default', null, '{slow}', 100)",
              "lane_tasks('default', " + SLOTS + ", '(,slow,slow)', '{}', now(), 100, '')",
              "lane_tasks('default', " + SLOTS + ", '(slow,slow,slow)', '{}', now(), 100, '')",
              "problems()",
              "figures()")) {
        assertThat(sql.rowsRead("select * from " + call))
            .as("%s, %s", scope, call)
            .isLessThan(3_000);
      }
    }
  }

  @Test
  void aSearchDoesNotCompareEachLaneWithThoseOfAllLimitedTenants() {
    sql.run(
        "select submit('/plan', n::text, 't ' || n, 'work', 'x') from generate_series(0, 50) n");
    assertThat(
            sql.run(
                """
                begin; set local track_functions = 'pl';
                select tenant from open_lanes('default', null, null, p_limited => array(
                  select (tenant, kind, channel)::lane from task where tenant <> 't 0'))"""))
        .containsExactly("t 0");
    assertThat(sql.number("select pg_stat_get_xact_function_calls('is_held'::regproc); commit"))
        .isLessThan(5);
  }

  @Test
  void anOldSnapshotDoesNotMakeClaimsReadAllVersionsOfALimit() {
    sql.run(
        """
        set synchronous_commit = off;
        select submit('/plan', n::text, 'acme', 'work', 'x') from generate_series(1, 2) n;
        select set_dispatch_limit('kind', 'work', 1)""");
    // Each new waiter is written to the limit's row.
    String claim =
        "select claim_tasks('w', array(select id from task), p_waiter => random()::text)";
    try (OwnerSession old = new OwnerSession(db)) {
      old.run("begin isolation level repeatable read; select count(*) from kind");
      for (int claims = 0; sql.number("select era from limit_use") < 2; claims++) {
        assertThat(claims).isLessThan(10_000);
        sql.run(claim);
      }
      assertThat(sql.rowsRead(claim, "limit_use")).isLessThan(20);
    }
  }

  @Test
  void aClaimReadsOnlyTheLimitsOfItsLanes() {
    limitTenants(1, 500);
    assertThat(sql.rowsRead("select claim_next('w', 'empty', 1)", "limit_use")).isZero();
    // The first claim stores the lanes, and reads the limit of each. It takes no task and keeps no
    // cursor. Otherwise the measured claim would read more on a slow machine.
    sql.run("select claim_next('w', 'default', 0)");
    String claim = "select claim_next('w', 'default', 1)";
    // It reads the limit of each of its lanes four times.
    assertThat(sql.rowsRead(claim, "limit_use")).isLessThan(5 * LANES_OF_A_CURSOR);
  }

  /** A claim is quadratic if it unpacks an array of all its tasks for each limit. */
  @Test
  void theStepsOfAClaimAreLinearInItsLimitedTenants() throws SQLException {
    limitTenants(1, 50); // so that both claims store lanes
    long few = rowsOfAllPlans("select public.claim_next('few', 'default', 1000)");
    limitTenants(51, 550);
    assertThat(rowsOfAllPlans("select public.claim_next('many', 'default', 1000)"))
        .isBetween(few + 1, 12 * few);
  }

  @Test
  void onlyTheFirstClaimsUnderALimitReadUnrelatedRunningTasks() {
    sql.run(
        """
        select submit('/plan', n::text, 'other', 'work', 'x') from generate_series(1, 50) n;
        select claim_next('w', 'default', 50);
        select submit('/plan', 'a' || n, 'acme', 'work', 'x') from generate_series(1, 3) n;
        select set_dispatch_limit('tenant', 'acme', 5)""");
    String claim = "select claim_next('w', 'default', 1)";
    assertThat(sql.rowsRead(claim + ";" + claim, "task_leased")).isPositive();
    assertThat(sql.rowsRead(claim, "task_leased")).isZero();
  }

  @Test
  void withoutLimitsAClaimLooksOnceForOne() {
    String scans =
        "select sum(pg_stat_get_xact_numscans(oid)) from pg_class where relname ~ '^(dispatch_limit|limit_)'";
    sql.run("select submit('/plan', n::text, 'acme', 'work', 'x') from generate_series(1, 10) n");
    long before = sql.number("begin; " + scans);
    sql.run("select claim_tasks('w', array(select id from task))");
    assertThat(sql.number(scans + "; commit") - before).isEqualTo(1);
  }

  /** Gives each tenant a task and a permit. The limits need not count earlier claims. */
  private void limitTenants(int first, int last) {
    sql.run(
        """
        select submit('/plan', n::text, 't' || n, 'work', 'x'), set_dispatch_limit('tenant', 't' || n, 1)
        from generate_series(%d, %d) n"""
            .formatted(first, last));
    // Old row versions would be read while another test has an open transaction.
    sql.run(
        """
        update limit_use set counted_at = now(), earlier_claims = '{}';
        create temp table copy as table limit_use;
        truncate limit_use;
        insert into limit_use overriding system value table copy;
        drop table copy""");
  }

  /** The rows that the plan nodes of all nested statements return or filter out. */
  private long rowsOfAllPlans(String query) throws SQLException {
    Pattern counts = Pattern.compile("(?:actual rows=|Filter: )(\\d[\\d.]*)(?: loops=(\\d+))?");
    try (Connection connection = Connections.connect(db.config());
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          load 'auto_explain';
          set auto_explain.log_min_duration = 0; set auto_explain.log_level = notice;
          set auto_explain.log_analyze = on; set auto_explain.log_timing = off;
          set auto_explain.log_nested_statements = on""");
      statement.execute(query);
      double rows = 0;
      long loops = 1;
      for (Throwable plan : statement.getWarnings()) {
        for (MatchResult count : counts.matcher(plan.toString()).results().toList()) {
          loops = count.group(2) == null ? loops : Long.parseLong(count.group(2));
          rows += Double.parseDouble(count.group(1)) * loops;
        }
      }
      return (long) rows;
    }
  }
}
