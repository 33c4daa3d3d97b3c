package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A fetch reads as many buffers beside ten times as many tasks that it can't take. */
@Tag("long")
class FetchCostPostgresTest {

  private static final Logger LOG = LoggerFactory.getLogger(FetchCostPostgresTest.class);
  private static final Pattern BUFFERS = Pattern.compile("Shared (?:Hit|Read) Blocks\": (\\d+)");
  private static final String FETCH = "select count(*) from worker_fetch('w', 'default', %d)";

  enum Passed {
    /** More than the 128 lanes of a worker's longest step. */
    TENANTS_WITHOUT_A_TOKEN(200, false),
    /** A search passes their old index entries while any test has an open transaction. */
    RUNNING_TASKS(800, true),
    ENDED_TASKS_THAT_A_SNAPSHOT_KEEPS(2_000, true),
    LOCKED_TASKS(500, true),
    EXPIRED_TASKS(3_000, true);

    final int size;

    /** Whether a search may read all these tasks, so that fetches stay cheap by postponing it. */
    final boolean postponesSearches;

    Passed(int size, boolean postponesSearches) {
      this.size = size;
      this.postponesSearches = postponesSearches;
    }
  }

  @ParameterizedTest
  @EnumSource
  void theCostDoesNotGrowWith(Passed passed) throws SQLException {
    long small = buffers(passed, passed.size);
    long large = buffers(passed, 10 * passed.size);
    LOG.info(
        "{}: {} buffers beside {}, {} beside ten times as many", passed, small, passed.size, large);
    // Until a vacuum, the index keeps a page for about 150 tasks that no longer wait.
    assertThat(large).isLessThan(2 * small + passed.size / 10);
  }

  /** The test above can't show this, because it extends each postponement. */
  @Test
  void eachLockedTaskPostponesTheNextSearchByHalfAMillisecond() throws SQLException {
    try (TestLedger db = TestLedger.create();
        OwnerSession sql = new OwnerSession(db);
        Connection other = db.connection()) {
      other.setAutoCommit(false);
      prepare(Passed.LOCKED_TASKS, 5_000, new ClaimSession(null, sql), sql, other);
      String millis =
          "select to_micros((cursor).rewind_at) / 1000 - to_micros((cursor).rewound_at) / 1000 from worker_cursor";

      assertThat(sql.number(millis)).isGreaterThan(2_400);
      other.rollback();
    }
  }

  /** The median of three fetches, because now and then one passes over everything again. */
  private static long buffers(Passed passed, int size) throws SQLException {
    try (TestLedger db = TestLedger.create();
        OwnerSession sql = new OwnerSession(db);
        Connection other = db.connection()) {
      sql.disableAutovacuum();
      sql.run("select define_kind('work', p_lease => '10 minutes', p_timeout => '1 hour')");
      other.setAutoCommit(false);
      prepare(passed, size, new ClaimSession(null, sql), sql, other);
      List<Long> buffers = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        pinCursor(sql, passed.postponesSearches);
        String plan =
            sql.run("explain (analyze, buffers, timing off, format json) " + FETCH.formatted(8))
                .getFirst();
        // The first two figures are of the whole plan.
        buffers.add(
            BUFFERS
                .matcher(plan)
                .results()
                .limit(2)
                .mapToLong(n -> Long.parseLong(n.group(1)))
                .sum());
      }
      other.rollback();
      return buffers.stream().sorted().toList().get(1);
    }
  }

  /**
   * Makes the next fetch independent of the time since the last one. Its search takes the longest
   * step, from the first lane on, unless it is postponed and may stay so.
   */
  private static void pinCursor(OwnerSession sql, boolean staysPostponed) {
    sql.run(
        """
        update worker_cursor set cursor.rewound_at = now() - interval '1 minute', cursor.walked_to = null,
          cursor.rewind_at = case when %b and (cursor).rewind_at > stored_at then now() + interval '1 hour' end"""
            .formatted(staysPostponed));
  }

  private static void prepare(
      Passed passed, int size, ClaimSession tasks, OwnerSession sql, Connection other)
      throws SQLException {
    switch (passed) {
      case TENANTS_WITHOUT_A_TOKEN -> {
        sql.run(
            """
            select set_dispatch_limit('tenant', 't' || n, p_rate => 1, p_per => '1 hour')
            from generate_series(0, %d - 1) n, set_tenant('t' || n)"""
                .formatted(size));
        tasks.add(3 * size, "'t' || n % " + size, "work");
        assertThat(fetchAll(sql, FETCH.formatted(50))).isEqualTo(size);
      }
      case RUNNING_TASKS -> {
        tasks.add(size, "'a'", "work");
        assertThat(fetchAll(sql, FETCH.formatted(200))).isEqualTo(size);
      }
      case ENDED_TASKS_THAT_A_SNAPSHOT_KEEPS -> {
        tasks.add(size, "'a'", "work");
        LoginSession.column(other, "select pg_current_xact_id()");
        String finish = "select count(worker_finish(token)) from worker_fetch('w', 'default', 200)";
        assertThat(fetchAll(sql, finish)).isEqualTo(size);
      }
      case LOCKED_TASKS -> {
        tasks.add(size + 50, "'a'", "work");
        LoginSession.column(
            other, "select 1 from escapement.task order by id limit " + size + " for update");
        assertThat(sql.number(FETCH.formatted(100))).isEqualTo(50);
      }
      case EXPIRED_TASKS -> {
        tasks.add(size + 1, "'a'", "work");
        sql.run("update task set expires_at = now() where id < (select max(id) from task)");
        assertThat(sql.number(FETCH.formatted(8))).as("the live task").isOne();
        assertThat(sql.number("select count(*) from task where state = 'FAILED'")).isEqualTo(1_000);
      }
    }
  }

  private static long fetchAll(OwnerSession sql, String fetch) {
    long all = 0;
    for (long got = sql.number(fetch); got > 0; got = sql.number(fetch)) {
      all += got;
    }
    return all;
  }
}
