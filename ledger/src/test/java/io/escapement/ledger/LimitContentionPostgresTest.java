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
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Claims of many sessions at once never exceed a limit. */
@Tag("long")
class LimitContentionPostgresTest {

  private static final String CLAIMED = "select count(*) from task where state = 'CLAIMED'";

  @RegisterExtension final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);
  @AutoClose private final ExecutorService threads = Executors.newCachedThreadPool();

  @Test
  void twelveClaimsOfDifferentTasksGetOneLease() throws Exception {
    List<String> tasks = submit(12);
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    together(12, (session, n) -> session.run(claim("w" + n, tasks.get(n))));
    assertThat(sql.number(CLAIMED)).isEqualTo(1);
  }

  @Test
  void withoutTheLockOnTheLimitTwoClaimsGetALeaseEach() throws Exception {
    List<String> tasks = submit(2);
    sql.run("select set_dispatch_limit('kind', 'work', 1)");
    sql.run("update limit_use set counted_at = now(), earlier_claims = '{}'");
    String file = SqlScript.textOf("migration", "R__take_permits.sql");
    db.execute(file.replace("for no key update skip locked", ""));

    sql.run("begin; " + claim("first", tasks.get(0)));
    // Otherwise the second update could miss the row.
    sql.run("update limit_use set era = 0");
    Future<?> second =
        threads.submit(
            () -> db.execute("set search_path = escapement; " + claim("second", tasks.get(1))));
    await().until(() -> db.blockedSessions() == 1);
    sql.run("commit");
    second.get();
    assertThat(sql.number(CLAIMED)).isEqualTo(2);
    assertThat(sql.run("select invariant from audit()")).containsExactly("I14");
    sql.run("select clear_dispatch_limit('kind', 'work')");
  }

  @Test
  void limitsHoldWhileClaimsEndsAndChangesRace() throws Exception {
    long seed = Long.getLong("ledger.seed", System.nanoTime());
    System.out.println("seed " + seed);
    submit(60);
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
            String owner = n + "/" + i;
            session.run(
                "select claim_due('%s', 'default', null, null, %d)"
                    .formatted(owner, 1 + random.nextInt(5)));
            session.run(
                "select observe(array[task_id], array[attempt], '{COMPLETED}', p_effects => '{x}') from claimed_by('%s')"
                    .formatted(owner));
          }
        });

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

  private List<String> submit(int count) {
    return sql.run(
        "select submit('/limits', n::text, 't' || n %% 3, 'work', 'x') from generate_series(1, %d) n; select id from task"
            .formatted(count));
  }

  private static String claim(String owner, String task) {
    return "select claim('%s', null, '{%s}')".formatted(owner, task);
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
