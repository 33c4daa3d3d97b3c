package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plans that were made for empty tables are kept when these grow, until they are analyzed again.
 */
class AdmissionPlanPostgresTest {
  private static final int ROWS = 2_000;

  /** Vacuum can't always truncate a table. With pages and no rows, it looks smallest. */
  private static final String EMPTIED = "vacuum (analyze, truncate false)";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @Tag("long")
  @ParameterizedTest
  @ValueSource(strings = {"select", "vacuum analyze", EMPTIED})
  void noCallReadsATableThatHasGrown(String statistics) {
    sql.run(SqlScript.textOf("plans", "admission_calls.sql"));
    sql.run("begin; select fill(10); rollback");
    sql.run(statistics);
    // Plans are then kept from the first call on, so the same callers make them in each run.
    sql.run("set plan_cache_mode = force_generic_plan; select every_call('before')");
    sql.run("select fill(" + ROWS + ")");
    assertThat(sql.rowsRead("select every_call('after')")).isLessThan(ROWS);
    assertThat(sql.rowsRead("select count(*) from task")).as("the control").isGreaterThan(ROWS);
  }

  @Test
  void aLargeCommitIsDecidedWithoutReadingAllOfItForEachBatch() {
    String enqueue =
        "select enqueue('/s', n::text, 'work', 'x', 'a') from generate_series(1, %d) n;";
    sql.run("begin; " + enqueue.formatted(1) + "rollback");
    sql.run(EMPTIED + " enqueued");
    sql.run(enqueue.formatted(1) + "select decide_enqueued(null, false, 10)");
    sql.run(enqueue.formatted(ROWS));
    assertThat(sql.rowsRead("select decide_enqueued(null, false, 10)")).isLessThan(ROWS / 4);
  }

  @Test
  void waitingRequestsAreFoundWithoutReadingThoseOfOtherTenantsOrSubjects() {
    String waiting =
        """
        insert into enqueued (source, event_id, subject, tenant, kind, value, waiting)
        select '/s', 'e', n::text, '%s', 'work', 'x', true from generate_series(1, %d) n;""";
    String decide =
        """
        select enqueue('/s', 'e', 'work', 'x', 'z', p_subject => 'zoe');
        select decide_enqueued(null, false, 10); select decide_enqueued(null, true, 10);""";
    sql.run("begin; " + waiting.formatted("a", 1) + "rollback");
    sql.run(EMPTIED + " enqueued");
    sql.run(waiting.formatted("z", 2) + decide);
    sql.run(waiting.formatted("a", ROWS) + waiting.formatted("z", 2));
    assertThat(sql.rowsRead(decide)).isLessThan(ROWS / 4);
    assertThat(sql.number("select count(*) from enqueued where tenant = 'z'")).isZero();
  }

  /**
   * Before PostgreSQL 18, a plan with a disabled step has a huge cost. A server with JIT compiles
   * it for each call, which takes seconds. The embedded server has no JIT.
   */
  @Test
  void aFunctionThatDisablesPlanStepsDisablesJitToo() {
    assertThat(
            sql.run(
                """
        select proname from pg_proc
        where pronamespace = 'escapement'::regnamespace and proconfig::text ~ 'enable_[a-z_]+=off'
          and 'jit=off' <> all(proconfig)"""))
        .isEmpty();
  }
}
