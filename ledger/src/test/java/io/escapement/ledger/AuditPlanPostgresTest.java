package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class AuditPlanPostgresTest {
  @RegisterExtension final TestLedger db = TestLedger.create();

  /** Vacuum leaves such statistics if a table has only uncommitted or deleted rows. */
  @Test
  void aStepReadsOnlyItsOwnRowsFromATableThatSeemsEmpty() throws Exception {
    db.execute(
        """
        select escapement.define_kind('work');
        select escapement.submit('/t', n::text, 'acme', 'work', '{}') from generate_series(1, 500) n""");
    db.execute(
        """
        select public.complete_tasks(array_agg(task_id), array_agg(attempt), array_agg(''::bytea))
        from public.claim_next('me', 'default', 500)""");
    assertThat(db.number("select count(*) from escapement.effect")).isEqualTo(500);
    for (String table : new String[] {"attempt", "effect", "intent", "task"}) {
      db.execute(
          """
          analyze escapement.attempt, escapement.effect, escapement.intent, escapement.task;
          delete from pg_statistic where starelid = 'escapement.%s'::regclass;
          update pg_class set reltuples = 0 where oid = 'escapement.%1$s'::regclass"""
              .formatted(table));
      assertThat(indexEntriesReadForTwentyTasks(table)).as(table).isBetween(20L, 250L);
    }
  }

  private long indexEntriesReadForTwentyTasks(String table) throws Exception {
    try (Connection connection = db.connection();
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false);
      statement.execute("select escapement.audit(401, 421)");
      ResultSet sum =
          statement.executeQuery(
              "select sum(pg_stat_get_xact_tuples_returned(indexrelid)) from pg_index"
                  + " where indrelid = 'escapement.%s'::regclass".formatted(table));
      sum.next();
      return sum.getLong(1);
    }
  }
}
