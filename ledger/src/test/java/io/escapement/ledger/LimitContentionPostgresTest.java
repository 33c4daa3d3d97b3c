package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The claims of dispatchers and the fetches of workers never exceed a limit together. */
@Tag("long")
class LimitContentionPostgresTest {

  private static final String CLAIMED = "select count(*) from task where state = 'CLAIMED'";

  @RegisterExtension final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final ExecutorService threads = Executors.newCachedThreadPool();

  @Test
  void twelveClaimsOfDifferentTasksGetOneLease() throws Exception {
    List<String> tasks = submit(12, 3);
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    together(
        12,
        (session, n) ->
            session.run(
                switch (n % 3) {
                  case 0 -> "select claim_next('w%d', 'default', 1)".formatted(n);
                  case 1 -> "select worker_fetch('w%d', 'default')".formatted(n);
                  default -> "select claim_tasks('w%d', '{%s}')".formatted(n, tasks.get(n));
                }));
    assertThat(sql.number(CLAIMED)).isEqualTo(1);
  }

  @Test
  void withoutTheLockOnTheLimitTwoClaimsGetALeaseEach() throws Exception {
    submit(2, 3);
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    sql.run("update limit_use set counted_at = now(), earlier_claims = '{}'");
    String file = SqlScript.textOf("migration", "R__take_permits.sql");
    db.execute(file.replace("for no key update skip locked", ""));

    sql.run("begin; select claim_next('first', 'default', 1)");
    // Otherwise the second update could miss the row.
    sql.run("update limit_use set era = 0");
    Future<?> second =
        threads.submit(() -> db.execute("select escapement.worker_fetch('second', 'default')"));
    await().until(() -> db.blockedSessions() == 1);
    sql.run("commit");
    second.get();
    assertThat(sql.number(CLAIMED)).isEqualTo(2);
    assertThat(sql.run("select invariant from audit()")).containsExactly("I14");
    sql.run("select clear_dispatch_limit('kind', 'work')");
  }

  /** Forty tenants have more lanes than a cursor holds. Each key has several tasks. */
  @ParameterizedTest
  @CsvSource({"45, 3", "80, 40"})
  void limitsAndKeysHoldWhileClaimsEndsAndChangesRace(int tasks, int tenants) throws Exception {
    long seed = Long.getLong("ledger.seed", System.nanoTime());
    System.out.println("seed " + seed);
    sql.run("select set_key_mode('work', 'ORDERED')");
    submit(tasks, tenants);
    AtomicBoolean stored = new AtomicBoolean();
    String setKind = "select set_dispatch_limit('kind', 'work', %d)";
    String setChannel = "select set_dispatch_limit('channel', 'local', null, %d, null, 4)";
    sql.run(
        setKind.formatted(3)
            + "; "
            + setChannel.formatted(200)
            + "; select set_dispatch_limit('tenant', 't0', 1)");
    together(
        4,
        (session, n) -> {
          Random random = new Random(seed + n);
          for (int i = 0; session.number("select count(*) from outstanding") > 0; i++) {
            if (random.nextInt(10) == 0) {
              session.run(setKind.formatted(2 + random.nextInt(2)));
              session.run(setChannel.formatted(199 + random.nextInt(2)));
            }
            runTasks(session, n, i, 1 + random.nextInt(5));
            if (session.number("select count(*) from stored_lane") > 0) {
              stored.set(true);
            }
          }
        });
    sql.run("select internal_sweep_marks('-infinity')");

    assertThat(stored.get()).as("lanes were stored").isEqualTo(tenants > 32);
    assertThat(sql.run("select outcome from attempt")).hasSize(tasks).containsOnly("COMPLETED");
    assertThat(
            sql.run(
                """
                with a as materialized (
                  select i.id, i.tenant, i.subject, a.claimed_at, a.finished_at
                  from intent i join attempt a on a.task_id = i.first_task)
                select b.id from a join a b using (tenant, subject)
                where a.id < b.id and b.claimed_at < a.finished_at"""))
        .as("tasks that overtook another of their key")
        .isEmpty();
    assertThat(sql.run("select detail from audit()")).isEmpty();
    String mostAtOnce =
        """
        with a as materialized (select * from attempts where tenant like '%s')
        select max((select count(*) from a b
                    where b.claimed_at <= a.claimed_at and b.finished_at > a.claimed_at)) from a""";
    assertThat(sql.number(mostAtOnce.formatted("%"))).isBetween(1L, 3L);
    assertThat(sql.number(mostAtOnce.formatted("t0"))).isEqualTo(1);
    assertThat(
            sql.run(
                """
                with a as (select claimed_at as at, row_number() over (order by claimed_at) as n from attempt)
                select a.at from a join a b on b.n > a.n
                where b.n - a.n + 1 > 4.001 + 200 * extract(epoch from b.at - a.at)"""))
        .isEmpty();
  }

  /** Sessions with odd numbers are workers, and the others dispatchers. */
  private static void runTasks(OwnerSession session, int n, int round, int limit) {
    if (n % 2 == 1) {
      session
          .run("select token from worker_fetch('w%d', 'default', %d)".formatted(n, limit))
          .forEach(token -> session.run("select worker_finish('" + token + "')"));
      return;
    }
    session.run("select advance_keys(100), internal_sweep_marks(now())");
    for (String task :
        session.run(
            "select task_id from claim_next('d%d/%d', 'default', %d, p_resume => true, p_waiter => 'd%1$d')"
                .formatted(n, round, limit))) {
      session.run("select internal_mark_one(%s, 1, null, null, now(), null)".formatted(task));
      session.run("select internal_finalize_marks('{%s}')".formatted(task));
    }
  }

  private List<String> submit(int count, int tenants) {
    return sql.run(
        """
        select submit('/limits', n::text, 't' || n %% %d, 'work', 'x', 'k' || n %% 4)
        from generate_series(1, %d) n;
        select id from task"""
            .formatted(tenants, count));
  }

  private void together(int sessions, BiConsumer<OwnerSession, Integer> work) throws Exception {
    CyclicBarrier start = new CyclicBarrier(sessions);
    List<Future<?>> all = new ArrayList<>();
    for (int i = 0; i < sessions; i++) {
      int n = i;
      all.add(
          threads.submit(
              () -> {
                try (OwnerSession session = new OwnerSession(db)) {
                  start.await();
                  work.accept(session, n);
                }
                return null;
              }));
    }
    for (Future<?> one : all) {
      one.get();
    }
  }
}
