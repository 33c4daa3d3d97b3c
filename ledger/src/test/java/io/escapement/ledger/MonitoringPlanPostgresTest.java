package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What the relay, status and the console repeat costs the same however many timers wait. */
@Tag("long")
class MonitoringPlanPostgresTest {
  /** The second measurement has ten times as many. */
  private static final int TIMERS = Integer.getInteger("ledger.timers", 10_000);

  private static final int TENANTS = Math.min(10_000, TIMERS / 10);
  private static final String CONTROL = "select count(*) from outstanding where bytes > 0";

  private static final List<String> CALLS =
      List.of(
          "select * from figures()",
          "select * from problems()",
          "select report_budgets()",
          "select fold()",
          "select * from backlog",
          "select * from backlog_by_kind",
          "select * from backlog_by_age",
          "select * from task_counts",
          "select * from internal_timers('default', array(select generate_series(0, 255)), '{work,k1}', '{local}', now(), 'infinity', 16)");

  /** Not shared: a transaction in any database of a server keeps dead rows, which cost buffers. */
  @AutoClose private static final EmbeddedDatabase SERVER = MigratedServer.start();

  @AutoClose private final TestLedger db = TestLedger.createOn(SERVER).withRulesAndKind();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @Test
  void tenTimesTheTimersCostAtMostTwiceTheBuffers() {
    sql.run(
        """
        set statement_timeout = 0;
        select define_kind('k' || n) from generate_series(0, 9) n;
        insert into budget (tenant, max_tasks, max_bytes)
        select 't' || n, 1000000, 1000000000 from generate_series(0, %d) n"""
            .formatted(TENANTS - 1));
    Map<String, Long> few = buffersWith(1, TIMERS);
    Map<String, Long> many = buffersWith(TIMERS + 1, 10 * TIMERS);
    many.forEach((call, read) -> System.out.printf("%,9d %,9d  %s%n", few.get(call), read, call));
    for (String call : CALLS) {
      // A kind has a few pages of its own, and each slot an entry in an index.
      assertThat(many.get(call)).as(call).isLessThan(Math.max(2 * few.get(call), 1_000));
      assertThat(many.get(call)).as(call).isLessThan(5_000);
    }
    assertThat(many.get(CONTROL)).isGreaterThan(5 * few.get(CONTROL));
    assertThat(sql.number("select sum(tasks) from backlog")).isEqualTo(10L * TIMERS);
  }

  /** Adds timers, spread over tenants, ten kinds and the next 30 days. */
  private Map<String, Long> buffersWith(int first, int last) {
    sql.run(
        """
        insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
          tries_left)
        select n, n, 't' || n / 10 %% %d, 'k' || n %% 10, 'local', 'default', hashint4(n) & 255, 3,
               'SCHEDULED', now() + interval '1 hour' + abs(hashint4(n) / 256) %% 2592000 * interval '1 s', 5
        from generate_series(%d, %d) n"""
            .formatted(TENANTS, first, last));
    while (sql.number("select count(*) from timer_slip") > 0) {
      sql.run("select fold()");
    }
    sql.run("select report_budgets(); select report_budgets(); select report_budgets()");
    sql.run("vacuum analyze");
    Map<String, Long> buffers = new LinkedHashMap<>();
    CALLS.forEach(call -> buffers.put(call, sql.buffers(call)));
    buffers.put(CONTROL, sql.buffers(CONTROL));
    return buffers;
  }
}
