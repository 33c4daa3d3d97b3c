package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** Each migration is committed by itself, and programs of a release keep running. */
@Tag("long")
class UpgradeStepsPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.createEmpty();

  private static final String ADMIT =
      """
      select decision from admit('{t}', array[gen_random_uuid()], '{0}', '{null}', '{1}', '{null}',
        '{1}', '{0}', '{null}', '{null}', '{/step}', '{%s}', '{step}', '{%s}', '{null}',
        array[(extract(epoch from now()) * 1e6)::bigint], '{null}', '{null}', '{null}', '{null}',
        '{x}', '{x}')""";

  private static final List<String> CALLS =
      List.of(
          "select decision from submit('/step', '1', 'step', 'step', 'x')",
          ADMIT.formatted("2", "step"),
          ADMIT.formatted("3", "undefined"),
          "select 'enqueued' from enqueue('/step', '4', 'step', 'x', 'step')",
          "select 'enqueued' from enqueue_all('/step', '{5,6}', 'step', '{x,y}', 'step')",
          "select answer from claim_due('me', 'step', null, null, 1)",
          """
          select o.state from claimed_by('me', array(select id from task where kind = 'step')) c,
            observe(array[c.task_id], array[c.attempt], '{COMPLETED}', p_effects => '{x}') o""",
          "select 'applied' from fold()",
          """
          select decision from command('c', gen_random_uuid(), 0, null, 1, 0, null, null, '/step', 'c',
            'resume', '{"scope": "kind", "name": "step"}', 'x', null, now(), null)""");

  /** The deviation from invariant I16. {@code audit()} checks it only late in an upgrade. */
  private static final String MISCOUNTED_RESERVATIONS =
      """
      select sum(case tenant when '' then -unused_tasks else greatest(reserved_tasks - used_tasks, 0) end)
      from (select distinct on (tenant) * from budget order by tenant, era desc) latest""";

  /** What applications and operators of format 3 call besides. None may fail. */
  private static final String CHANGES =
      """
      select schedule_task('/step', '8', 'step', '{}', 'step');
      select find_task('/step', id, 'step'), reschedule_task('/step', id, 'step', now()),
        cancel_task('/step', id, 'step') from unnest('{2,8}'::text[]) id;
      select declare_kind('/step', 'keyed', 'keyed', p_key_mode => 'REPLACE');
      select submit('/step', id, 'step', 'keyed', 'x', 'k') from unnest('{a,b}'::text[]) id;
      select complete(array[task_id], '{1}')
      from claim_due('me', 'keyed', null, null, 1), renew(array[task_id], '{1}');
      select declare_schedule('/step', 'keyed', p_cron => '@daily'), run_schedule('/step', 'keyed'),
        pause_schedule('/step', 'keyed'), resume_schedule('/step', 'keyed');
      select fire_schedules(9), decide_enqueued(null, false, 9), advance_keys(9), forget(9);
      select 'worked'""";

  /** How the dispatchers and workers of format 4 run a task. */
  private static final String CLAIMS =
      """
      select define_kind('next', 'next');
      select submit('/step', id, 'step', 'next', 'x') from unnest('{c,d}'::text[]) id;
      select internal_mark_one(c.task_id, 1, null, null, now(), null)
      from internal_due_lanes('next', null, null, '-infinity', '') l,
        internal_claim_next('next', 'me', 'next', null, null, '{}', null, '{}', 1, '{}', '{}',
          array[l.tenant], array[l.kind], array[l.channel], '{0}', '{}', '{}') c
      where l.tenant is not null and c.answer = 'CLAIMED';
      select internal_finalize_marks(internal_tasks_of_claim('next', 'next', 0));
      select worker_finish(token) from worker_fetch('me', 'next');
      select worker_fetch('me', 'next');
      select state from requests where kind = 'next'""";

  @BeforeEach
  void createRoles() {
    TestLedger.create().drop();
  }

  @Test
  void aFunctionThatIsCreatedAgainKeepsItsGrantsAndSaysWhatIsInTheWay() throws Exception {
    ReleasedLedger.FORMAT_2.restore(db.config());
    db.execute(
        """
        grant execute on function escapement.submit, escapement.enqueue_all, escapement.claim,
          escapement.decide_enqueued to pg_monitor;
        create view public.mine as select escapement.enqueue_all('/s', '{}', 'k', '{}', 't') is null""");
    assertThatThrownBy(() -> Migrator.migrate(db.config()))
        .hasMessageContainingAll("enqueue_all", "drop your views and functions that use it");
    db.execute("drop view public.mine");
    Migrator.migrate(db.config());
    assertThat(
            db.column(
                """
                select proname from pg_proc where pronamespace = 'escapement'::regnamespace
                  and has_function_privilege('pg_monitor', oid, 'execute')
                  and not has_function_privilege('public', oid, 'execute')"""))
        .containsExactlyInAnyOrder("submit", "enqueue_all", "claim", "decide_enqueued");
  }

  @Test
  void aRoleThatMayReadSingleViewsCanStillReadThem() throws Exception {
    ReleasedLedger.FORMAT_4.restore(db.config());
    db.execute(
        """
        grant usage on schema escapement to pg_monitor, pg_signal_backend;
        grant select on escapement.requests, escapement.blocked_keys to pg_monitor;
        grant select (task) on escapement.in_flight to pg_signal_backend""");
    Migrator.migrate(db.config());
    try (OwnerSession sql = new OwnerSession(db)) {
      assertThat(sql.run("set role pg_monitor; table blocked_keys; select state from requests"))
          .contains("DONE");
      assertThat(sql.run("set role pg_signal_backend; select task from in_flight")).isNotEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(names = "FORMAT_1", mode = Mode.EXCLUDE)
  void requestsAreAdmittedAndCompletedAfterEachSingleMigration(ReleasedLedger release)
      throws Exception {
    release.restore(db.config());
    try (OwnerSession sql = new OwnerSession(db);
        Connection migrator = Connections.connect(db.config(), "preferQueryMode", "simple")) {
      Sql.execute(migrator, "set search_path = escapement");
      sql.run("select define_kind('step', 'step')");
      if (release.compareTo(ReleasedLedger.FORMAT_3) >= 0) {
        sql.run("select set_dispatch_limit('kind', 'step', 5, 100)");
      }
      assertCallsWork(sql, release, "the restore");
      List<String> applied = sql.run("select concat(script, checksum) from migrations");
      for (SqlScript script : SqlScript.migrations()) {
        if (!applied.contains(script.name() + script.checksum())) {
          Sql.execute(migrator, script.text().replaceAll("(?<=index) concurrently", ""));
          assertCallsWork(sql, release, script.name());
        }
      }
    }
  }

  private static void assertCallsWork(OwnerSession sql, ReleasedLedger release, String step) {
    sql.run("begin");
    boolean reserves =
        sql.number("select pronargs from pg_proc where oid = 'set_tenant'::regproc") > 5;
    if (reserves) {
      sql.run("select set_tenant('step', p_reserved_tasks => 100)");
    }
    assertThat(CALLS.stream().flatMap(call -> answers(sql, call).stream()))
        .as("after %s", step)
        .containsExactly(
            "accepted",
            "accepted",
            "invalid",
            "enqueued",
            "enqueued",
            "CLAIMED",
            "DONE",
            "applied",
            "executed");
    if (reserves) {
      assertThat(sql.number(MISCOUNTED_RESERVATIONS)).as("after %s", step).isZero();
    }
    // As soon as admit() takes this argument, a part may pass it.
    if (sql.number("select pronargs from pg_proc where oid = 'admit'::regproc") > 24) {
      String deferring = ADMIT.formatted("7", "step").replaceAll("\\)$", ", p_defer => true)");
      assertThat(answers(sql, deferring)).as(step).containsExactly("accepted");
    }
    if (release.compareTo(ReleasedLedger.FORMAT_3) >= 0) {
      assertThat(answers(sql, CHANGES)).as("after %s", step).containsExactly("worked");
    }
    if (release.compareTo(ReleasedLedger.FORMAT_4) >= 0) {
      assertThat(answers(sql, CLAIMS)).as("after %s", step).containsExactly("DONE", "DONE");
    }
    sql.run("rollback");
  }

  private static List<String> answers(OwnerSession sql, String call) {
    try {
      return sql.run(call);
    } catch (IllegalStateException e) {
      return List.of(e.getMessage());
    }
  }
}
