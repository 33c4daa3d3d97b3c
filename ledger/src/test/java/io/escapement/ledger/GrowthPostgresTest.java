package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** No frequent call costs more with ten times as many kinds, grants, limits, keys and so on. */
@Tag("long")
class GrowthPostgresTest {
  private static final int N = 40;

  /** What adds the n-th of each. Key events and audit rows are small, so they come in dozens. */
  private static final Map<String, String> GROWTH =
      table(
          """
          kinds      | public.copy_kind('own0', 'own' || n), public.copy_kind('other0', 'other' || n)
          grants     | grant_kind(:login, 'other' || n), grant_kind('pg_monitor', 'prefix' || n || '*')
          limits     | set_tenant('t' || n), set_dispatch_limit('tenant', 't' || n, 5, 100)
          keys       | enqueue('/other', n || '-' || generate_series(1, 2), 'later', '', 'acme', now() + '1 day', 'k' || n)
          schedules  | define_schedule('/shop', 's' || n, 'shop.plain', p_every => '3000 days')
          audit rows | public.log_reschedules(100)
          key events | public.add_key_events(25)
          """);

  /** In the order of a task's life. An application's login makes them, except those of ingest. */
  private static final Map<String, String> CALLS =
      table(
          """
          schedule_task          | schedule_task('/shop', :id, 'shop.plain', '{}', 'acme')
          enqueue                | enqueue('/shop', :id || n, 'shop.keyed', '{}', 'acme', null, 'k') from generate_series(1, 2) n
          ingest decide_enqueued | set_config('test.since', (decide_enqueued(current_setting('test.since', true), false, 100)).snapshot, false)
          ingest admit           | admit('{t}', array[gen_random_uuid()], '{0}', '{null}', '{1}', null, '{1}', '{0}', null, null, '{/shop}', array[:id || 'k'], '{acme}', '{shop.plain}', null, array[to_micros(now())], null, null, null, null, '{x}', '{x}', p_defer => true)
          find_task              | find_task('/shop', :id, 'shop.plain')
          reschedule_task        | reschedule_task('/shop', 'timer', 'shop.plain', p_delay => '1 day')
          cancel_task            | cancel_task('/shop', :id || 'k', 'shop.plain')
          timers                 | internal_timers('shop', :slots, null, null, now(), 'infinity', 10)
          claim by id            | claim_tasks(:id, (:tasks)[1:1], p_waiter => 'w')
          claim after a hint     | internal_claim(:id, 'w', 'shop', null, null, '{}', '(1,,,,,,,)', null, false, (:tasks)[2:2])
          repeat the claim       | internal_repeat_claim(:id, internal_tasks_of_claim(:id, 'shop', 0))
          renew                  | renew(:tasks, '{1,1}')
          mark                   | internal_mark_one((:tasks)[1], 1, null, null, now(), null)
          finalize marks         | internal_finalize_marks((:tasks)[1:1])
          sweep marks            | internal_sweep_marks(now())
          observe                | observe((:tasks)[2:2], '{1}', '{COMPLETED}')
          advance_keys           | advance_keys(100)
          fetch                  | worker_finish(token) from worker_fetch('w', 'shop', 10)
          finalizing fetch       | worker_fetch('w', 'shop', 10)
          ingest advance_keys    | advance_keys(100), advance_keys(100)
          idle advance_keys      | advance_keys(100)
          idle claim             | claim_next(:id, 'shop', 10)
          idle fetch             | worker_fetch('w', 'shop', 10)
          reclaim                | reclaim('shop', :slots, 10)
          ingest fire_schedules  | fire_schedules(100)
          ingest control         | (select count(*) from schedule where source || '' = '/shop')
          """);

  /** The buffers and rows that the transaction has read, and its calls of functions. */
  private static final String COSTS =
      """
      select unnest(array[sum(pg_stat_get_xact_blocks_fetched(oid)), sum(pg_stat_get_xact_tuples_returned(oid)),
        (select coalesce(sum(pg_stat_get_xact_function_calls(oid)), 0) from pg_proc where oid > 16383)])
      from pg_class where relnamespace = 'escapement'::regnamespace""";

  private static final String CONTROL = "ingest control rows 40 to 400";
  private static final List<String> UNITS = List.of("buffers", "rows", "calls");

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final OwnerSession old = new OwnerSession(db);
  private String login;
  private int rounds;

  @ParameterizedTest
  @CsvSource({"false, true", "true, false"})
  void callsCostTheSameAtTenTimesTheSize(boolean oldSnapshot, boolean analyzed) {
    sql.disableAutovacuum();
    login = "'growth_" + oldSnapshot + "'";
    run(
        """
        set track_functions = 'all';
        select setup_application(:login, p_application => 'shop'),
          declare_kind('/shop', 'shop.plain', 'shop'), declare_dispatch_limit('/shop', 'shop.plain', 5),
          declare_kind('/shop', 'shop.keyed', 'shop', p_key_mode => 'ORDERED'),
          declare_kind('/other', 'later', 'other', p_key_mode => 'ORDERED'),
          declare_kind('/shop', 'own0', 'own', p_key_mode => 'ORDERED'), declare_kind('/other', 'other0', 'other'),
          submit('/shop', 'timer', 'acme', 'shop.plain', '', null, now() + '1 day');
        -- So many that the indexes of tasks gain no level later.
        select enqueue('/other', n::text, 'later', '', 'acme', now() + n * interval '1 day') from generate_series(1, 500) n;
        -- Far cheaper than declare_kind().
        create function public.copy_kind(p_from text, p_to text) returns void language sql as $$
          insert into kind select c.* from kind k,
            jsonb_populate_record(k, replace(to_jsonb(k)::text, p_from, p_to)::jsonb) c where k.name = p_from;
          insert into route select queue, p_to, channel from route where kind = p_from;
          insert into kind_declaration (kind, source) select p_to, source from kind_declaration where kind = p_from $$;
        create function public.log_reschedules(actions int) returns void language sql as $$
          insert into operator_action (action, target, result)
          select 'reschedule', id || '/0', '' from intent, generate_series(1, actions)
          where (namespace, event_id) = ('/shop', 'timer') $$;
        create function public.add_key_events(events int) returns void language sql as
          'insert into key_slip (key_hash) select hash_key(''k'') from generate_series(1, events)'""");
    if (oldSnapshot) {
      old.run("begin isolation level repeatable read; select from task");
    }
    GROWTH.values().forEach(growth -> grow(growth, 1, N));
    if (analyzed) {
      run("analyze");
    }

    List<String> grown = new ArrayList<>();
    Map<String, Long> before = costs();
    for (Map.Entry<String, String> growth : GROWTH.entrySet()) {
      grow(growth.getValue(), N + 1, 10 * N);
      Map<String, Long> after = costs();
      // A worker's periodic report, or planning after another test's DDL, can hit both rounds.
      // Unlike those, growth shows in every round.
      for (int i = 0; i < 3 && !List.of(CONTROL).containsAll(grown(before, after)); i++) {
        costs().forEach((cost, again) -> after.merge(cost, again, Math::min));
      }
      grown(before, after).forEach(cost -> grown.add(growth.getKey() + ": " + cost));
      before = after;
    }

    assertThat(grown).containsExactly("schedules: " + CONTROL);
  }

  /**
   * Beside the other buffers of reschedule_task(), this growth would show only at a larger size.
   */
  @Test
  void recordingAnActionDoesNotReadTheEarlierOnesOfItsTarget() {
    String action = "select record_action('reschedule', '7/0', null, 'RESCHEDULED')";
    sql.run(action + " from generate_series(1, 1500)");
    long before = sql.buffers(action);
    sql.run(action + " from generate_series(1, 13500)");

    assertThat(sql.buffers(action)).isLessThan(before + 15);
  }

  private static List<String> grown(Map<String, Long> before, Map<String, Long> after) {
    List<String> grown = new ArrayList<>();
    before.forEach(
        (cost, earlier) -> {
          // A higher index costs a buffer for each look-up, and each round leaves dead rows.
          if (after.get(cost) > (cost.endsWith("buffers") ? 1.5 * earlier + 15 : earlier + 100)) {
            grown.add("%s %d to %d".formatted(cost, earlier, after.get(cost)));
          }
        });
    return grown;
  }

  private void grow(String growth, int first, int last) {
    run("select %s from generate_series(%d, %d) n".formatted(growth, first, last));
    run("select decide_enqueued(null, false, 256), advance_keys(10000) from generate_series(1, 3)");
  }

  /** The lower of two rounds: the first marks dead index entries, and plans. */
  private Map<String, Long> costs() {
    Map<String, Long> costs = new LinkedHashMap<>();
    for (int i = 0; i < 2; i++) {
      rounds++;
      CALLS.forEach((name, call) -> measure(name, call, costs));
    }
    return costs;
  }

  private void measure(String name, String call, Map<String, Long> costs) {
    String tasks =
        run("select array_agg(id order by event_id) from intent where event_id in (:id, :id || 1)")
            .getFirst();
    run(
        "begin; set local session authorization "
            + (name.startsWith("ingest") ? "default" : login));
    List<String> before = run(COSTS);
    run("select " + call.replace(":tasks", "'" + tasks + "'::bigint[]"));
    List<String> after = run(COSTS + "; commit");
    for (int i = 0; i < UNITS.size(); i++) {
      long cost = Long.parseLong(after.get(i)) - Long.parseLong(before.get(i));
      costs.merge(name + " " + UNITS.get(i), cost, Math::min);
    }
  }

  private List<String> run(String statements) {
    return sql.run(
        statements
            .replace(":login", login)
            .replace(":id", "'round " + rounds + ":'")
            .replace(":slots", "array(select generate_series(0, 255))"));
  }

  private static Map<String, String> table(String rows) {
    Map<String, String> table = new LinkedHashMap<>();
    rows.lines().map(row -> row.split(" +\\| ", 2)).forEach(row -> table.put(row[0], row[1]));
    return table;
  }
}
