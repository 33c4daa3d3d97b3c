package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.ProcessReporter;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ActivityPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  /** Six tasks of "work" that are a minute late, and two of "other" that are ten seconds late. */
  @BeforeEach
  void submit() {
    sql.run(
        """
        select define_kind(k, p_lease => '5 min', p_backoff_base => '1 hour', p_backoff_cap => '1 hour',
          p_exhaustion => 'QUARANTINED')
        from unnest('{work,other}'::text[]) k;
        select submit('/shop', n::text, 't' || n % 2, case when n <= 6 then 'work' else 'other' end, '{}')
        from generate_series(1, 8) n;
        update task set due_at = now() - case kind when 'work' then 60 else 10 end * interval '1 s'""");
  }

  private List<String> totals(String kind) {
    return sql.run(
        """
        select concat_ws(' ', sum(done), sum(failures), sum(claims), max(max_late_millis) >= 60000)
        from activity(%s)"""
            .formatted(kind));
  }

  private static String tasks(String ids) {
    return "array(select first_task from intent where event_id = any('{%s}'))".formatted(ids);
  }

  @Test
  void everyWayOfEndingAnAttemptIsCountedOnce() {
    sql.run("select claim_next('w', 'default', 10)");
    sql.run("select complete_tasks(%s, '{1}'); select fold()".formatted(tasks("1")));
    sql.run("select complete_tasks(%s, '{1,1,1}')".formatted(tasks("2,3,7")));
    sql.run(
        "select observe(%s, '{1,1,1}', '{COMPLETED,FAILED,POISONED}'), observe(%s, '{1}', '{RELEASED}')"
            .formatted(tasks("4,5,6"), tasks("8")));
    sql.run("select fold(); select fold()");

    assertThat(totals("null")).containsExactly("5 2 7 t");
    assertThat(totals("'work'")).containsExactly("4 2 6 t");
    assertThat(totals("'other'")).containsExactly("1 0 1 f");
    assertThat(sql.number("select max(mean_late_millis)::bigint from activity('other')"))
        .isBetween(10_000L, 59_999L);
    assertThat(sql.number("select used_tasks from budgets where tenant is null")).isEqualTo(3);
    assertThat(db.reader().audit()).isEmpty();
  }

  @Test
  void aReplacedTaskIsListedAsCancelled() {
    sql.run(
        """
        select define_kind('latest'), set_key_mode('latest', 'REPLACE');
        select submit('/shop', 'v' || n, 't0', 'latest', '{}', 'k') from generate_series(1, 3) n;
        select fold()""");
    assertThat(
            sql.run(
                """
                select event_id from find_tasks('cancelled', p_tenant => 't0') f
                  join task_summaries on task = any(f.tasks) order by 1"""))
        .containsExactly("v1", "v2");
  }

  @Test
  void anyProcessSamplesTheBacklogOnceAMinute() {
    Loop relay =
        ProcessReporter.start(
            new Loops(System::nanoTime), db.ingest(), "ingest", ProcessReport::stopped);
    try {
      await().until(() -> sql.number("select count(due) from activity()") > 0);
    } finally {
      relay.stop();
    }
    sql.run("select sample_backlog()");
    assertThat(sql.run("select distinct due from activity()")).containsExactly("8");
    assertThat(sql.run("select distinct due from activity('other')")).containsExactly("2");
    assertThat(sql.run("select distinct due from activity('idle')")).containsExactly("0");
  }

  @Test
  void whatIsOldIsDeleted() {
    sql.run(
        """
        insert into minute_total
        select k, now() - h * interval '1 hour', 1, 0, 0, 0, 0
        from unnest('{"",work}'::text[]) k, unnest('{23,27}'::int[]) h;
        insert into backlog_sample select kind, minute, 1 from minute_total;
        insert into task_end
        select now() - h * interval '1 hour', s, 't0', 'work', array[h]
        from unnest('{DONE,FAILED}'::task_state[]) s, unnest('{23,25,200}'::int[]) h;
        select sample_backlog(), forget(100)""");
    assertThat(sql.number("select count(*) from minute_total")).isEqualTo(2);
    assertThat(sql.number("select count(*) from backlog_sample where due = 1")).isEqualTo(2);
    assertThat(sql.run("select state || ' ' || task_ids[1] from task_end order by 1"))
        .containsExactly("DONE 23", "FAILED 23", "FAILED 25");
  }
}
