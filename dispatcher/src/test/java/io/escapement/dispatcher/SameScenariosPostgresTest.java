package io.escapement.dispatcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** One table of scenarios for a dispatcher and a worker: both leave the same ledger and status. */
class SameScenariosPostgresTest {

  enum Runner {
    DISPATCHER,
    WORKER
  }

  /**
   * What is done before the start, and what must then hold. The tasks of the tenant "fail" fail.
   *
   * @param tasks the numbers of tasks by tenant and status in the end
   * @param check a condition on the table {@code run} of the attempts in their order
   * @param problems what {@code status} reports about tasks
   */
  record Scenario(String name, String setUp, String tasks, String check, String... problems) {
    @Override
    public String toString() {
      return name;
    }
  }

  private static final String AGE = "update task set due_at = due_at - interval '30 seconds'";
  private static final String DIE = "select worker_fetch('dead', 'default', 9); select expire();";

  private static final List<Scenario> SCENARIOS =
      List.of(
          new Scenario(
              "weights",
              "select set_tenant('b', p_weight => 9), add_tasks('a', 100), add_tasks('b', 100)",
              "a DONE 100, b DONE 100",
              // The bounds are six standard deviations.
              "select count(*) between 72 and 100 from run where nth <= 100 and tenant = 'b'"),
          new Scenario(
              "more tenants than a cursor holds",
              "select add_tasks('a', 100); select add_tasks('t' || n, 2) from generate_series(1, 50) n",
              "a DONE 100, t DONE 100",
              "select max(nth) < 150 from run where tenant <> 'a'"),
          new Scenario(
              "a paused tenant",
              "select add_tasks('a', 50), add_tasks('b', 3), pause('tenant', 'a');" + AGE,
              "a SCHEDULED 50, b DONE 3",
              "select count(*) = 3 from run",
              "PAUSED tenant a"),
          new Scenario(
              "a rate limit",
              "select add_tasks('a', 50), add_tasks('b', 3), set_dispatch_limit('tenant', 'a', null, 1, '1 hour', 2);"
                  + AGE,
              "a DONE 2, a SCHEDULED 48, b DONE 3",
              "select count(*) = 5 from run",
              "LIMIT_REACHED tenant a"),
          new Scenario(
              "a concurrency limit",
              "select add_tasks('a', 10), add_tasks('b', 10), set_dispatch_limit('kind', 'work', 2)",
              "a DONE 10, b DONE 10",
              """
              select max((select count(*) from run o
                          where o.claimed_at <= r.claimed_at and o.finished_at > r.claimed_at)) = 2
              from run r"""),
          new Scenario(
              "an ordered key",
              "select set_key_mode('work', 'ORDERED'); select add_tasks('a', 5, 'key')",
              "a DONE 5",
              "select bool_and(event_id = 'a-' || nth) from run"),
          new Scenario(
              "an ordered key whose head fails",
              """
              select set_key_mode('work', 'ORDERED'), define_kind('work', p_max_attempts => 1, p_exhaustion => 'QUARANTINED');
              select add_tasks('fail', 3, 'key')""",
              "fail QUARANTINED 1, fail SCHEDULED 2",
              "select count(*) = 1 from run",
              "KEY_BLOCKED work",
              "QUARANTINED work"),
          new Scenario(
              "a replacing key",
              "select set_key_mode('work', 'REPLACE'); select add_tasks('a', 5, 'key')",
              "a CANCELLED 4, a DONE 1",
              "select array_agg(event_id) = '{a-5}' from run"),
          new Scenario(
              "expiry",
              """
              select add_tasks('a', 150), add_tasks('b', 2), pause('tenant', 'b');
              update task set expires_at = now() where id <> (select max(id) from task where tenant = 'a')""",
              "a DONE 1, a FAILED 149, b FAILED 2",
              "select count(*) = 1 from run",
              "PAUSED tenant b"),
          new Scenario(
              "lost leases",
              "select add_tasks('a', 3);"
                  + DIE
                  + "select worker_fetch('dead', 'default', 0);"
                  + DIE,
              "a DONE 3",
              // After two in a row, they run one at a time.
              """
              select count(*) = 3 and not exists (
                select from run a, run b
                where a.number = 3 and b.number = 3 and a.nth < b.nth and a.finished_at > b.claimed_at)
              from run where number = 3""",
              "KIND_FAILS work"),
          new Scenario(
              "a failing kind",
              "select define_kind('work', p_backoff_base => '1 hour', p_backoff_cap => '1 hour'), add_tasks('fail', 30), add_tasks('a', 2)",
              "a DONE 2, fail RETRYING 30",
              "select count(*) = 32 from run",
              "KIND_FAILS work"));

  private static final String FUNCTIONS =
      """
      create function add_tasks(tenant text, tasks int, key text default null) returns bigint
      return (select count(*) from generate_series(1, tasks) n,
                escapement.submit('/test', tenant || '-' || n, tenant, 'work', '{}', key));
      create function public.expire() returns void language sql as $$
        update escapement.task set lease_until = now() where state = 'CLAIMED' $$;
      create view public.run as
        select *, row_number() over (order by claimed_at, task) as nth from escapement.attempts
        where action = 'RUN';
      """;

  private static final String TASKS =
      """
      select string_agg(line, ', ' order by line) from (
        select concat_ws(' ', regexp_replace(tenant, '\\d', '', 'g'), status, count(*)) as line
        from escapement.task_summaries group by regexp_replace(tenant, '\\d', '', 'g'), status) l""";

  /** Neither ingest nor a relay runs, and other tests may have transactions open. */
  private static final String PROBLEMS =
      """
      select problem || ' ' || subject from escapement.problems()
      where problem not in ('NO_INGEST', 'NO_RELAY', 'NO_DISPATCHER', 'OLD_TRANSACTION') order by 1""";

  @TempDir static Path directory;

  @AutoClose private final DispatcherFixture fixture = new DispatcherFixture(directory);

  static Stream<Arguments> scenarios() {
    return SCENARIOS.stream()
        .flatMap(one -> Stream.of(Runner.values()).map(runner -> Arguments.of(one, runner)));
  }

  @ParameterizedTest(name = "{0}: {1}")
  @MethodSource("scenarios")
  void theLedgerAndStatusAreTheSame(Scenario scenario, Runner runner) {
    run(FUNCTIONS + "select define_kind('work', p_lease => '5 minutes', p_timeout => '1 hour')");
    for (String statement : scenario.setUp().split(";", -1)) {
      run(statement);
    }
    run(
        "select worker_fetch('dead', 'default', p_stop => true) where exists (select from process)");
    Runnable step = runner == Runner.WORKER ? this::work : startDispatcher();

    Callable<List<String>> tasks =
        () -> {
          step.run();
          return fixture.db.column(TASKS);
        };
    await().pollInSameThread().until(tasks, List.of(scenario.tasks())::equals);
    await()
        .pollInSameThread()
        .untilAsserted(
            () -> {
              step.run();
              assertThat(
                      fixture.db.column("select id from escapement.task where state = 'CLAIMED'"))
                  .isEmpty();
              assertThat(fixture.db.column(PROBLEMS)).containsExactly(scenario.problems());
            });
    assertThat(fixture.db.column(TASKS)).containsExactly(scenario.tasks());
    assertThat(fixture.db.column(scenario.check().replace(" run", " public.run")))
        .containsExactly("t");
    assertThat(fixture.operator.audit()).isEmpty();
  }

  private Runnable startDispatcher() {
    fixture.start(
        DispatcherFixture.with(fixture.config(), Map.of("concurrency", 8)),
        DispatcherFixture.handler(
            task -> {
              if (task.tenant().equals("fail")) {
                throw new IllegalStateException("on purpose");
              }
              return new byte[0];
            }));
    return () -> {};
  }

  /** Fetches and runs tasks until there is none. */
  private void work() {
    String fetch = "select tenant || ' ' || token from escapement.worker_fetch('w', 'default', 8)";
    for (List<String> got = fixture.db.column(fetch);
        !got.isEmpty();
        got = fixture.db.column(fetch)) {
      for (String task : got) {
        String[] parts = task.split(" ", -1);
        fixture.db.execute(
            "select escapement.worker_%s('%s')"
                .formatted(parts[0].equals("fail") ? "fail" : "finish", parts[1]));
      }
    }
  }

  private void run(String statements) {
    fixture.db.execute(
        "begin; set local search_path = escapement, public; " + statements + "; commit");
  }
}
