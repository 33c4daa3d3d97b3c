package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The backlog views say what counting all tasks would say. */
class TimerCountsPostgresTest {
  private static final String DIFFERENCES =
      """
      with counted as (
        select queue, state::text as part, count(*) as tasks,
               count(*) filter (where due_at <= now()) as due, min(due_at) as oldest
        from outstanding group by 1, 2
        union all
        select queue, kind, count(*), count(*) filter (where due_at <= now()), min(due_at)
        from outstanding where state <= 'UNKNOWN' group by 1, 2
      ), shown as (
        select queue, state::text, tasks, due, oldest_due_at from backlog
        union all
        select queue, kind, waiting, due, oldest_due_at from backlog_by_kind
        where waiting > 0
      )
      select d::text from ((table counted except table shown)
                           union all (table shown except table counted)) d""";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @BeforeEach
  void defineASecondKind() {
    sql.run("select define_kind('other', p_queue => 'second')");
  }

  @Test
  void countsFollowEveryChange() {
    long seed = Long.getLong("ledger.seed", System.nanoTime());
    System.out.println("TimerCountsPostgresTest: -Dledger.seed=" + seed);
    assertThat(differencesAfterChanges(seed)).isEmpty();
  }

  @Test
  void withoutTheTriggerTheyDoNotUntilTheyAreCountedAgain() {
    sql.run("alter table task disable trigger timer_changed");
    assertThat(differencesAfterChanges(1)).isNotEmpty();
    sql.run(SqlScript.textOf("migration", "R__recount_timers.sql"));
    assertThat(sql.run(DIFFERENCES)).isEmpty();
  }

  @Test
  void theCountOfAMinuteThatHasBegunIsIgnoredAndThenDeleted() {
    sql.run("select enqueue('/s', 'a', 'work', 'x', 'acme', now() + '1 hour')");
    sql.run("select decide_enqueued(null, false, 10); select fold()");
    sql.run(
        """
        alter table task disable trigger timer_changed;
        update task set due_at = due_at - interval '1 hour';
        update timer_count set minute = minute - interval '1 hour'""");
    assertThat(sql.run(DIFFERENCES)).isEmpty();
    sql.run("select fold()");
    assertThat(sql.run("table timer_count")).isEmpty();
    assertThat(sql.run(DIFFERENCES)).isEmpty();
  }

  /** Stops at the first difference. */
  private List<String> differencesAfterChanges(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<String> differences = List.of();
    for (int step = 0; step < 120 && differences.isEmpty(); step++) {
      String id = "'" + random.nextInt(25) + "'";
      String due = "now() + '%d s'".formatted(random.nextInt(-1, 8) * (1 << random.nextInt(4, 9)));
      sql.run(
          switch (random.nextInt(10)) {
            case 0, 1, 2, 3 ->
                "select enqueue('/s', %s, '%s', 'x', 'acme', %s); select decide_enqueued(null, false, 9)"
                    .formatted(id, random.nextBoolean() ? "work" : "other", due);
            case 4 -> "select cancel('/s', " + id + ")";
            case 5, 6 -> "select reschedule_request('/s', " + id + ", " + due + ")";
            case 7 -> "select quarantine(task) from requests where event_id = " + id;
            case 8 -> "select claim_next(random()::text, 'default', 1)";
            default -> "select fold()";
          });
      differences = sql.run(DIFFERENCES);
    }
    return differences;
  }
}
