package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatchers and workers admit, advance, cancel and run the tasks of a few keys at once, and are
 * killed.
 */
@Tag("long")
class KeyCrashTest {
  private static final Logger LOG = LoggerFactory.getLogger(KeyCrashTest.class);
  private static final long CONTROL_SEED = 1;
  private static final int PROCESSES = 4;
  private static final int ATTEMPTS_BETWEEN_KILLS = Boolean.getBoolean("chaos") ? 80 : 40;

  /** The first claim of a task must come after the last attempt of each earlier one of its key. */
  private static final String OVERTAKEN =
      """
      select event_id from (
        select event_id, first,
               max(last) over (partition by subject order by ordinal
                               rows between unbounded preceding and 1 preceding) as earlier
        from accepted join intent i using (event_id), lateral (
          select min(claimed_at) as first, max(finished_at) as last from attempt
          where task_id = i.first_task and action = 'RUN') a) r
      where first < earlier""";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @BeforeEach
  void define() {
    sql.run(
        """
        select define_kind(k, p_lease => '10 min', p_backoff_base => '0', p_max_attempts => 1000)
        from unnest('{ordered,latest}'::text[]) k;
        select set_key_mode('ordered', 'ORDERED'), set_key_mode('latest', 'REPLACE', 'ordered');
        select set_tenant('acme', 40);
        create table public.accepted (ordinal serial, event_id text)""");
  }

  @Test
  void everyKeyKeepsItsOrderAndNoneStandsStill() {
    long seed = Long.getLong("ledger.seed", new Random().nextLong());
    LOG.info("-Dledger.seed={}", seed);
    try (Children children = Children.start(PROCESSES)) {
      begin(children, PROCESSES, seed);
      await().until(() -> !sql.run("select from attempt where outcome = 'REPLACED'").isEmpty());
      for (int i = 0; i < PROCESSES; i++) {
        killAfterMoreWork(children.get(i));
      }
    }
    assertThat(sql.run("select detail from audit()")).isEmpty();
    await()
        .pollInterval(Duration.ofMillis(1))
        .untilAsserted(
            () -> {
              sql.run("select worker_finish(token) from worker_fetch('last', 'default', 100)");
              assertThat(sql.run("select id from task where state not in ('DONE', 'CANCELLED')"))
                  .isEmpty();
            });

    assertThat(sql.run(OVERTAKEN)).isEmpty();
    assertThat(sql.run("select distinct kind from requests where outcome = 'REPLACED'"))
        .containsExactly("latest");
    assertThat(sql.run("select detail from audit() union all select detail from audit(0, 1000000)"))
        .isEmpty();
  }

  /** The control: a follower that starts before the head has ended. */
  @Test
  void aHeadThatIsNotWaitedForIsOvertaken() {
    String original = sql.run("select pg_get_functiondef('advance_heads'::regproc)").getFirst();
    sql.run(original.replace("t.state < 'DONE'", "t.state < 'CLAIMED'"));
    try (Children children = Children.start(2)) {
      begin(children, 2, CONTROL_SEED);
      await().untilAsserted(() -> assertThat(sql.run(OVERTAKEN)).isNotEmpty());
    }
  }

  private void begin(Children children, int count, long seed) {
    for (int i = 0; i < count; i++) {
      long own = seed + i;
      boolean isWorker = i % 2 == 1;
      children.get(i).begin(db, session -> work(session, new Random(own), isWorker));
    }
  }

  private void killAfterMoreWork(ChildProcess child) {
    String attempts = "select count(*) from attempt where action = 'RUN'";
    long enough = sql.number(attempts) + ATTEMPTS_BETWEEN_KILLS;
    await().until(() -> sql.number(attempts) >= enough && db.number(sessionsOf(child)) == 1);
    child.close();
    child.awaitNoSession(db);
    sql.run(
        """
        update task set lease_until = now() where lease_owner like '%s/%%';
        select reclaim('default', array(select generate_series(0, 255)), 100)"""
            .formatted(child.name()));
  }

  private static String sessionsOf(ChildProcess child) {
    return "select count(*) from pg_stat_activity where application_name = '" + child.name() + "'";
  }

  /** Runs until it is killed. An error ends its session, which fails the test. */
  private static String work(ChildSession session, Random random, boolean isWorker)
      throws SQLException {
    session.run("set search_path = escapement, public");
    try {
      while (true) {
        String name = session.nextOwner();
        // None, one or two, so that keys are sometimes empty and sometimes long.
        for (int n = random.nextInt(3); n > 0; n--) {
          String kind = random.nextInt(3) > 0 ? "ordered" : "latest";
          transaction(session, submit(name + "/" + n, kind, random.nextInt(4)));
        }
        session.run("begin");
        List<String> leases = isWorker ? session.fetch(2) : claim(session, name);
        session.run("commit");
        transaction(
            session,
            random.nextInt(8) > 0
                ? "select advance_keys(" + (1 + random.nextInt(4)) + ")"
                : """
                select cancel('/s', event_id)
                from (select event_id from accepted order by ordinal desc offset 1 limit 1) a""");
        for (String lease : leases) {
          end(session, lease, isWorker, random.nextInt(4) > 0);
        }
      }
    } finally {
      session.close();
    }
  }

  /** A worker's lease is its token. Its marks are left to the next fetch. */
  private static void end(ChildSession session, String lease, boolean isWorker, boolean succeeds)
      throws SQLException {
    if (isWorker && succeeds) {
      session.finish(lease);
    } else if (isWorker) {
      transaction(session, "select worker_fail('" + lease + "')");
    } else if (succeeds
        && session.mark("select internal_mark(" + lease + ", null, null, null, null)")) {
      transaction(session, "select internal_finalize_marks(" + lease.split(",", -1)[0] + ")");
      transaction(session, "select internal_sweep_marks(now())");
    } else {
      transaction(session, "select observe(" + lease + ", '{FAILED}')");
    }
  }

  /** Commits separately, so that a kill also finds transactions that have done all their work. */
  private static void transaction(ChildSession session, String statement) throws SQLException {
    session.run("begin; " + statement);
    session.run("commit");
  }

  /** The lock on the budgets is still held when the position is assigned. */
  private static String submit(String id, String kind, int key) {
    return """
        insert into accepted (event_id)
        select '%1$s' from submit('/s', '%1$s', 'acme', '%2$s', 'x', 'key%3$d')
        where decision = 'accepted'"""
        .formatted(id, kind, key);
  }

  /** Returns each lease as two arguments: an array with the task, and one with the attempt. */
  private static List<String> claim(ChildSession session, String name) throws SQLException {
    return session.column(
        """
        select format('''{%%s}'', ''{%%s}''', task_id, attempt)
        from claim_next('%s', 'default', 2, p_resume => true)"""
            .formatted(name));
  }
}
