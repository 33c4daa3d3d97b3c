package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSearch;
import io.escapement.ledger.search.TaskSet;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * What the console's pages and an application's lists read costs about the same however many tasks
 * there are.
 */
@Tag("long")
class TaskListPlanPostgresTest {
  /** The second measurement has ten times as many. */
  private static final int TASKS = Integer.getInteger("ledger.tasks", 8_000);

  /** Few enough that each has a full page in each list. */
  private static final int TENANTS = Math.max(2, TASKS / 6_000);

  private static final String CONTROL =
      "select task from task_summaries where status = 'FAILED' order by at desc limit 50";

  /** Not shared: a transaction in any database of a server keeps dead rows, which cost buffers. */
  @AutoClose private static final EmbeddedDatabase SERVER = MigratedServer.start();

  @AutoClose private final TestLedger db = TestLedger.createOn(SERVER);
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @Test
  void tenTimesTheTasksCostAtMostTwiceTheBuffers() {
    sql.run(
        """
        set statement_timeout = 0;
        select define_kind('k' || n) from generate_series(0, 4) n;
        select set_key_mode('k0', 'ORDERED');
        insert into budget (tenant, max_tasks, max_bytes)
        select 't' || n, 1000000, 1000000000 from generate_series(0, %d) n;
        insert into minute_total
        select k, date_trunc('minute', now()) - m * interval '1 minute', 1, 1, 1, 1, 1
        from (select name from kind union select '') k(k), generate_series(0, 1500) m;
        insert into backlog_sample select kind, minute, 1 from minute_total"""
            .formatted(TENANTS - 1));
    Map<String, Long> few = buffersWith(1, TASKS);
    Map<String, Long> many = buffersWith(TASKS + 1, 10 * TASKS);
    many.forEach((call, read) -> System.out.printf("%,9d %,9d  %s%n", few.get(call), read, call));
    assertThat(many.remove(CONTROL)).isGreaterThan(5 * few.get(CONTROL));
    many.forEach((call, read) -> assertThat(read).as(call).isLessThan(2 * few.get(call)));

    TaskSearch search = db.reader().tasks();
    TaskFilter rare =
        new TaskFilter(TaskSet.FINISHED, null, null, "/rare", null, null, null, null, null);
    sql.run("update intent set namespace = '/rare' where id = " + (10 * TASKS - 60_000 + 5));
    assertThat(search.page(rare, null, 50).tasks()).as("one search stops early").isEmpty();
    assertThat(search.pages(rare, null, 1, Integer.MAX_VALUE).tasks()).hasSize(1);
  }

  /** The planner expects no row with a source or prefix that its statistics lack. */
  @Test
  void aSourceThatIsNewerThanTheStatisticsCostsAFewBuffersForEachTask() {
    sql.disableAutovacuum();
    String add =
        """
        with added as (
          select n, '%s' as source, '%s' || n as name from generate_series(%d, %d) n
        ), intents as (
          insert into intent (id, namespace, event_id, tenant, kind, slot, first_task, task_count, value,
            issued_at, last_issued_at)
          select n, source, name, 'acme', 'work', 0, n, 1, '', now(), now() from added
        )
        insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at, tries_left)
        select n, n, 'acme', 'work', 'local', 'default', 0, 0, 'SCHEDULED', now(), 1 from added""";
    sql.run(add.formatted("/shop", "old-", 1, 3_000) + "; analyze");
    sql.run(add.formatted("/web", "task-", 3_001, 6_000));
    String search = "find_tasks(p_source => '/web', p_id_prefix => 'task-', p_limit => 1000)";
    assertThat(sql.number("select cardinality(tasks) from " + search)).isEqualTo(1_000);
    assertThat(sql.buffers("select " + search)).isLessThan(8_000);
  }

  @Test
  void onlyRequestsWithASubjectOfTheirOwnAreInItsIndex() {
    String add =
        """
        insert into intent (id, namespace, event_id, tenant, kind, subject, content_type, slot, first_task,
          task_count, value, issued_at, last_issued_at)
        select id, '/s', id, 'acme', 'work', %s, '%s', 0, id, 1, '', now(), now()
        from (select nextval('task_id') from generate_series(1, 1000)) n(id)""";
    String pages = "select pg_relation_size('intent_subject') / 8192";
    long empty = sql.number(pages);
    sql.run(add.formatted("null", "application/json"));
    sql.run(add.formatted("id", "application/vnd.escapement.delayed+json"));
    assertThat(sql.number(pages)).isEqualTo(empty);
    sql.run(add.formatted("lpad(id::text, 1024, md5(id::text))", "application/json"));
    assertThat(sql.number(pages) - empty).as("long subjects take no more room").isBetween(1L, 12L);
  }

  /** The arguments after the source. The subject "rare" has few tasks, and "hot" ever more. */
  private static List<String> ownFilters() {
    return List.of(
        "p_kinds => null",
        "'{k3}'",
        "'{k3}', '{SCHEDULED}'",
        "'{k3}', '{DONE}'",
        "'{k3}', '{RUNNING}'",
        "null, '{QUARANTINED,FAILED}'",
        "p_subject => 'rare'",
        "null, '{SCHEDULED}', p_subject => 'rare'",
        "p_subject => 'hot', p_tenant => 't1'",
        "'{k0}', p_subject => 'hot', p_after => 'k0/order-5'",
        "p_subject => 'absent'");
  }

  private static List<String> filters() {
    List<String> filters = new ArrayList<>();
    for (String state :
        List.of("scheduled", "retrying", "parked", "quarantined", "failed", "finished")) {
      filters.add("'%s'".formatted(state));
      filters.add("'%s', p_kind => 'k3'".formatted(state));
      filters.add("'%s', p_tenant => 't1'".formatted(state));
      filters.add("'%s', p_source => '/s1'".formatted(state));
    }
    filters.addAll(
        List.of(
            "'running'",
            "'all'",
            "'all', p_source => '/s2'",
            "'all', p_id_prefix => 'k2/order-7'",
            "'quarantined', p_id_prefix => 'k2/order-'",
            "'all', p_subject => 'rare'",
            "'all', p_subject => 'hot'",
            "'all', p_subject => 'hot', p_tenant => 't1'",
            "'outstanding', p_key => 'hot'"));
    return filters;
  }

  /**
   * Of twenty tasks, eight are done, seven are timers for one instant, and one each is retrying,
   * parked, quarantined, failed, and a follower in one key. A hundred are running.
   */
  private Map<String, Long> buffersWith(int first, int last) {
    sql.run(
        """
        create temporary view added as
        select n, 't' || case when n %% 20 = 4 then 0 else n / 200 %% %1$d end as tenant,
               'k' || case when n %% 20 = 4 then 0 else n / 20 %% 5 end as kind,
               case when n %% 20 = 19 and n < 2000 then 20 else n %% 20 end as sort,
               hash_key(concat_ws(chr(1), 't0', 'k0', 'hot')) as key_hash,
               timestamptz '2020-01-01Z' + n / 100 * interval '1 second' as at
        from generate_series(%2$d, %3$d) n;
        insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task,
          task_count, value, issued_at, last_issued_at)
        select n, '/s' || n %% 3, kind || '/order-' || n, tenant, kind,
               case when sort = 4 then 'hot' when n < 200 then 'rare' when sort > 9 then 's' || n end, 0, n,
               1, '{}', at, at
        from added;
        insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
          attempt, tries_left, claimed_at, lease_until, key_hash)
        select n, n, tenant, kind, 'local', 'default', hashint4(n) & 255, 2,
               case when sort = 1 then 'UNKNOWN' when sort = 2 then 'QUARANTINED'
                    when sort = 3 then 'FAILED' when sort between 5 and 12 then 'DONE'
                    when sort = 20 then 'CLAIMED' else 'SCHEDULED' end::task_state,
               case when sort = 0 then at + interval '90 years' when sort > 12 then '2100-01-01Z' end,
               (sort < 13 and sort <> 4)::int, 1, case sort when 20 then at end,
               case sort when 20 then at end, case sort when 4 then key_hash end
        from added;
        insert into attempt (task_id, number, action, finished_at, outcome)
        select n, 1, 'RUN', at, case when sort < 4 then 'FAILED' else 'COMPLETED' end
        from added where sort < 13 and sort <> 4;
        insert into keyed_task (task_id, key_hash, position, due_at)
        select n, key_hash, n, at from added where sort = 4;
        insert into task_end
        select at, case sort when 3 then 'FAILED' else 'DONE' end::task_state, tenant, kind, array_agg(n)
        from added where sort = 3 or sort between 5 and 12 group by 1, 2, 3, 4;
        drop view added"""
            .formatted(TENANTS, first, last));
    sql.run("vacuum analyze");
    Map<String, Long> buffers = new LinkedHashMap<>();
    for (String filter : filters()) {
      String next = sql.run("select next_page from find_tasks(%s)".formatted(filter)).getFirst();
      buffers.put(filter, sql.buffers(page(filter)));
      if (next != null) {
        String second = "%s, p_after => '%s'".formatted(filter, next);
        buffers.put(filter + ", second page", sql.buffers(page(second)));
      }
    }
    for (String filter : ownFilters()) {
      String call = "select * from internal_list_tasks('/s1', %s, p_limit => 10)".formatted(filter);
      buffers.put(call, sql.buffers(call));
    }
    for (String call :
        List.of(
            "select * from activity()",
            "select * from activity('k3')",
            "select * from history('/s0', 'k2/order-42')",
            "select * from attempts where task = 42",
            CONTROL)) {
      buffers.put(call, sql.buffers(call));
    }
    return buffers;
  }

  private static String page(String arguments) {
    return """
        select s.* from find_tasks(%s) f, unnest(f.tasks) u(task),
          lateral (select * from task_summaries where task = u.task offset 0) s"""
        .formatted(arguments);
  }
}
