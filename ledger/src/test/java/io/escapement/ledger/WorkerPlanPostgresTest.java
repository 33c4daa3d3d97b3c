package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What a worker's calls read, with the plans that its session made for an empty ledger. */
class WorkerPlanPostgresTest {
  private static final String TABLES = "^(task|intent|effect|attempt)";
  private static final String FETCH =
      "select count(worker_finish(token)) from worker_fetch('w', 'default', 5)";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  @Test
  void aFetchReadsNeitherTheBacklogNorTimers() {
    sql.disableAutovacuum();
    sql.run(FETCH);
    sql.run(
        """
        select enqueue_all('/test', array_agg(n::text), 'work', array_agg('{}'::text), 'a',
          array_agg(now() + n % 2 * interval '1 hour')) from generate_series(1, 2000) n""");
    sql.run("select decide_enqueued(null, false, 256) from generate_series(1, 8)");
    assertThat(sql.number(FETCH)).isEqualTo(5);

    assertThat(sql.rowsRead(FETCH, TABLES)).isBetween(5L, 300L);
    assertThat(sql.rowsRead("select count(*) from task", TABLES))
        .as("the control")
        .isGreaterThanOrEqualTo(2000);
  }
}
