package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Statistics of a small or idle ledger say that almost no task is claimed, so reading all tasks
 * looks cheaper than a look-up for each. A session keeps that plan through the next burst.
 */
@Tag("long")
class DispatchPlanPostgresTest {
  private static final int BURST = 1_000;

  /** The life of six tasks. Attempt 9 does not exist, which leads to a call's general path. */
  private static final String CALLS =
      """
      select lanes_of(:tasks)
      select internal_has_rate(:tasks)
      select internal_claim('w', 'w', 'default', null, null, '{}', '(2,,,,,,,)', null, false, :tasks[1:2])
      select claim_tasks('w', :tasks[1:5])
      select claim_tasks('other', :tasks[1:5])
      select repeat_claim('w', :tasks)
      select renew(:tasks[1:2], '{1,9}')
      do $$ begin perform complete_tasks(:tasks[1:1], '{9}'); exception when sqlstate 'ES003' then end $$
      select internal_mark(:tasks[1:1], '{1}', null, null, null, null)
      select internal_mark_one(:tasks[2], 1, null, null, now(), null)
      select internal_finalize_marks(:tasks[1:1])
      select observe(:tasks[2:3], '{1,1}', '{COMPLETED,COMPLETED}')
      select observe(:tasks[3:5], '{1,1,9}', '{COMPLETED,COMPLETED,COMPLETED}')
      update task set lease_until = now() where id = :tasks[5]
      update task set expires_at = now() where id = :tasks[6]
      select reclaim('default', array(select slot from task where id = any(:tasks)), 10)
      select observe(:tasks[5:5], '{1}', '{RELEASED}')
      """;

  private static final String CONTROL = "select count(*) from task";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 200})
  void noCallReadsTheTasksOfABurst(int tasksWhenAnalyzed) {
    sql.disableAutovacuum();
    sql.run("set plan_cache_mode = force_generic_plan");
    finish(submit(tasksWhenAnalyzed));
    sql.run("analyze");
    scanningCalls(); // makes the plans

    finish(submit(BURST));

    assertThat(scanningCalls()).containsExactly(CONTROL);
  }

  private List<String> scanningCalls() {
    String tasks = submit(6);
    List<String> scanning = new ArrayList<>();
    for (String call : (CALLS + CONTROL).lines().toList()) {
      if (sql.rowsRead(call.replace(":tasks", tasks), "^(task|intent|attempt|effect)") >= BURST) {
        scanning.add(call);
      }
    }
    return scanning;
  }

  /** Returns the tasks' ids as a SQL array. */
  private String submit(int tasks) {
    long last = sql.number("select coalesce(max(id), 0) from task");
    sql.run(
        "select enqueue('/s', gen_random_uuid()::text, 'work', 'x', 'a') from generate_series(1, %d); select decide_enqueued(null, false, 256) from generate_series(0, %<d / 256)"
            .formatted(tasks));
    List<String> ids = sql.run("select id from task where id > " + last);
    assertThat(ids).hasSize(tasks);
    return "(array" + ids + "::bigint[])";
  }

  private void finish(String tasks) {
    sql.run(
        "select complete_tasks(array_agg(task_id), array_agg(attempt)) from claim_tasks('w', %s) having count(*) > 0"
            .formatted(tasks));
  }
}
