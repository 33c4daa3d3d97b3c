package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.embedded.EmbeddedDatabase;
import java.util.LinkedHashMap;
import java.util.Map;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What a dispatcher repeats costs the same however many tasks wait for later or for others. {@code
 * -Dledger.timers=1000000} compares one million with ten.
 */
@Tag("long")
class DiscoveryPlanPostgresTest {

  /** What the planner knew when it made the plans that are measured. */
  enum Statistics {
    NONE,
    OF_AN_EMPTY_LEDGER,
    CURRENT
  }

  /** The second measurement has ten times as many. */
  private static final int TIMERS = Integer.getInteger("ledger.timers", 3_000);

  private static final int TENANTS = Math.min(10_000, TIMERS / 5);

  /** Two look-ups in each slot, and what a few tasks cost. Fewer than a look-up in each lane. */
  private static final int MAX_BUFFERS = 3_000;

  /** The one case that costs a look-up in each lane. */
  private static final String PAUSED_BACKLOG = "paused tenant with a backlog";

  private static final String SLOTS = "array(select generate_series(0, 255))";
  private static final String HALF = "array(select generate_series(0, 255, 2))";
  private static final String ALL_KINDS = "'{work,k0,k1,k2,k3,k4}'";
  private static final String FEWER_KINDS = "'{work,k1,k2,k3,k4}'";
  private static final String DUE = "array(select generate_series(-10, -1)::bigint)";
  private static final String FIRST_ATTEMPTS = "array_fill(1, '{10}')";
  private static final String FETCHED =
      "select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class"
          + " where relnamespace = 'escapement'::regnamespace";
  private static final String CONTROL = "select count(*) from task where tries_left = 0";

  /** Not shared: a transaction in any database of a server keeps dead rows, which cost buffers. */
  @AutoClose private static final EmbeddedDatabase SERVER = MigratedServer.start();

  @AutoClose private final TestLedger db = TestLedger.createOn(SERVER).withRulesAndKind();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @ParameterizedTest
  @EnumSource
  void tenTimesTheTimersCostAtMostTwiceTheBuffers(Statistics statistics) {
    sql.run(
        """
        set statement_timeout = 0;
        alter table task set (autovacuum_enabled = off);
        alter table intent set (autovacuum_enabled = off);
        select define_kind('k' || n) from generate_series(0, 4) n;
        select set_tenant('t1'), set_tenant('giant')""");
    if (statistics == Statistics.OF_AN_EMPTY_LEDGER) {
      sql.run("vacuum analyze");
    }
    add(-10, -1, "'work'", "now() - interval '1 minute'");
    sql.run(
        """
        select * from open_lanes('default', null, null);
        select * from read_lanes('default', '{1}', '{t1}', '{work}', '{local}', array[now()], now(), 1)""");
    // After five calls a plan is kept.
    for (int i = 0; i < 6; i++) {
      measure();
    }
    add(-1_000, -401, "'k0'", "now() - interval '2 hours'");
    sql.run("update task set tenant = 'giant' where id < -400");
    Map<String, Long> few = measureWith(1, TIMERS, statistics);
    Map<String, Long> many = measureWith(TIMERS + 1, 10 * TIMERS, statistics);

    assertThat(many.remove(CONTROL)).isGreaterThan(5 * few.remove(CONTROL));
    SoftAssertions.assertSoftly(
        softly ->
            many.forEach(
                (call, read) -> {
                  System.out.printf("%,9d %,9d  %s, %s%n", few.get(call), read, statistics, call);
                  softly.assertThat(read).as(call).isLessThanOrEqualTo(2 * few.get(call));
                  if (!call.endsWith(PAUSED_BACKLOG)) {
                    softly.assertThat(read).as(call).isLessThan(MAX_BUFFERS);
                  }
                }));
  }

  /** Adds timers for the next 30 days, and a tenth as many due tasks of the kind k0. */
  private Map<String, Long> measureWith(int first, int last, Statistics statistics) {
    add(
        first,
        last,
        "'k' || n % 5",
        "case when n % 10 = 0 then now() - interval '1 hour' else now() + interval '1 hour'"
            + " + abs(hashint4(n) / 256) % 2592000 * interval '1 s' end");
    if (statistics == Statistics.CURRENT) {
      sql.run("vacuum analyze");
    }
    return measure();
  }

  private void add(int first, int last, String kind, String dueAt) {
    sql.run(
        """
        insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
          tries_left)
        select n, n, 't' || abs(n) / 5 %% %d, %s, 'local', 'default', hashint4(n) & 255, 3,
               'SCHEDULED', %s, 5
        from generate_series(%d, %d) n;
        insert into intent (id, namespace, event_id, tenant, kind, slot, first_task, task_count,
          value, issued_at, last_issued_at)
        select id, '/plan', id, tenant, kind, slot, id, 1, 'abc', now(), now()
        from task where id between %4$d and %5$d"""
            .formatted(TENANTS, kind, dueAt, first, last));
  }

  private Map<String, Long> measure() {
    Map<String, Long> buffers = new LinkedHashMap<>();
    search(buffers, "no handler", "select", FEWER_KINDS);
    search(buffers, "paused kind", "select pause('kind', 'k0')", ALL_KINDS);
    search(buffers, "paused tenant", "select pause('tenant', 't1')", FEWER_KINDS);
    search(buffers, "paused channel", "select pause('channel', 'local')", ALL_KINDS);
    search(buffers, "paused queue", "select pause('queue', 'default')", ALL_KINDS);
    search(buffers, PAUSED_BACKLOG, "select pause('tenant', 'giant')", ALL_KINDS);
    // Before any task is due.
    buffers.put(
        "horizon by slot",
        buffers("select", horizon(SLOTS, ALL_KINDS, "now() - interval '1 day'", false)));
    buffers.put("reclaim", buffers("select", "reclaim('default', " + SLOTS + ", 500)"));
    buffers.put("lanes_of", buffers("select", "lanes_of(" + DUE + ")"));
    String claim = "claim_tasks('w', " + DUE + ")";
    String claimed = "select count(*) from " + claim;
    buffers.put("claim", buffers("select", claim));
    buffers.put(
        "repeated claim",
        buffers(
            claimed, "internal_repeat_claim('w', internal_tasks_of_claim('w', 'default', 1000))"));
    buffers.put("renew", buffers(claimed, "renew(" + DUE + ", " + FIRST_ATTEMPTS + ")"));
    for (String seen : new String[] {"COMPLETED", "FAILED"}) {
      String observe =
          "observe(%s, %s, array_fill('%s'::text, '{10}'))".formatted(DUE, FIRST_ATTEMPTS, seen);
      buffers.put("observe " + seen, buffers(claimed, observe));
    }
    buffers.put(CONTROL, sql.buffers(CONTROL));
    return buffers;
  }

  private void search(Map<String, Long> buffers, String name, String before, String kinds) {
    String ahead = "now() + interval '1 minute'";
    Map<String, String> calls = new LinkedHashMap<>();
    calls.put("search", "claim_next('w', 'default', 1, " + kinds + ", '{local}')");
    calls.put("fetch", "worker_fetch('w', 'default', 1, " + kinds + ")");
    calls.put(
        "timers",
        "internal_timers('default', %s, %s, '{local}', now(), %s, 10)"
            .formatted(SLOTS, kinds, ahead));
    calls.put("horizon", horizon(SLOTS, kinds, ahead, false));
    calls.put("horizon by lane", horizon(SLOTS, kinds, ahead, true));
    calls.put("takeover", horizon(HALF, kinds, "now() - interval '2 seconds'", false));
    calls.put("unserved", "unserved('default', " + kinds + ", '{local}')");
    calls.put("claim_due", "claim_due('w', 'default', null, " + kinds + ", 1, '{local}')");
    calls.forEach((call, query) -> buffers.put(call + ", " + name, buffers(before, query)));
  }

  private static String horizon(String slots, String kinds, String until, boolean byLane) {
    return "horizon('default', %s, %s, %s, 1, '{local}', %s)"
        .formatted(slots, kinds, until, byLane);
  }

  /** Counts the buffers of the ledger's tables and indexes that a call reads, and undoes it. */
  private long buffers(String before, String call) {
    long first = sql.number("begin; " + before + "; " + FETCHED);
    return sql.number("select * from " + call + "; " + FETCHED + "; rollback") - first;
  }
}
