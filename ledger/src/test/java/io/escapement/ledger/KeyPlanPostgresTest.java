package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What calls read does not depend on the tasks that wait in a key, or have passed through it. */
@Tag("long")
class KeyPlanPostgresTest {
  private static final int FOLLOWERS = Boolean.getBoolean("chaos") ? 200_000 : 40_000;

  private static final List<String> CALLS =
      List.of(
          "select run_key('other')",
          "select submit('/s', gen_random_uuid()::text, 'acme', 'latest', 'x', 'blocked')",
          "select advance_keys(1000)",
          "select horizon('default', array(select generate_series(0, 255)), null, 'infinity', 10)",
          "select horizon('default', array(select generate_series(0, 255)), null, 'infinity', 10,"
              + " p_by_lane => true)",
          "select internal_timers('default', array(select generate_series(0, 255)), null, null, '-infinity', 'infinity', 10)",
          "select claim_next('w', 'default', 10)",
          "select worker_fetch('w', 'default', 10)",
          "select claim_due('w', 'default', null, null, 10)",
          "select reclaim('default', array(select generate_series(0, 255)), 10)",
          "select history('/s', 'next')",
          "select problems()",
          "select figures()",
          "table blocked_keys",
          "table backlog",
          "table backlog_by_kind",
          "table backlog_by_age",
          "table task_counts");

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @BeforeEach
  void planForEmptyTables() {
    sql.run(SqlScript.textOf("plans", "key_calls.sql"));
    sql.run("vacuum analyze");
    // What parallel workers read would not be counted.
    sql.run("set max_parallel_workers_per_gather = 0");
    sql.run("select run_key('first') from generate_series(1, 6)");
  }

  @Test
  void tasksBehindAQuarantinedHeadCostOthersNothing() {
    sql.run(
        """
        select submit('/s', id, 'acme', 'ordered', 'x', 'blocked') from unnest('{head,next}'::text[]) id;
        select quarantine(task) from requests where event_id = 'head';
        select add_followers('head', %d)"""
            .formatted(FOLLOWERS));
    for (String statistics : List.of("select", "analyze task, keyed_task")) {
      sql.run(statistics);
      for (String call : CALLS) {
        assertThat(sql.rowsRead(call, "task")).as("%s; %s", statistics, call).isLessThan(2_000);
      }
    }
    assertThat(sql.number("select waiting from backlog_by_kind where kind = 'ordered'"))
        .isEqualTo(FOLLOWERS + 1);
    assertThat(sql.run("select detail from problems() where problem = 'KEY_BLOCKED'").getFirst())
        .contains("/s|head");
    assertThat(sql.rowsRead("select count(*) from outstanding", "task"))
        .as("the control")
        .isGreaterThan(FOLLOWERS);
  }

  @Test
  void aBusyKeyDoesNotPassTheRowsThatAnOldSnapshotKeeps() {
    try (OwnerSession old = new OwnerSession(db)) {
      old.run("begin isolation level repeatable read; select from task");
      long before = sql.rowsRead("select run_key('busy')", "^key");
      for (int i = 0; i < 50; i++) {
        sql.run("select run_key('busy')");
      }
      // With fresh statistics, the planner would prefer a bitmap scan, which reads the dead rows.
      for (String statistics : List.of("select", "analyze keyed_task", "vacuum analyze")) {
        sql.run(statistics);
        assertThat(sql.rowsRead("select run_key('busy')", "^key"))
            .as(statistics)
            .isLessThan(before + 50);
      }
      assertThat(sql.rowsRead("delete from key_cursor; select advance_keys(10)", "^key_slip"))
          .as("the control: all key events")
          .isGreaterThan(200);
    }
  }
}
