package io.escapement.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The pages look their tasks up by number, even if the statistics say that there are no tasks. */
@Tag("long")
class ConsolePlanPostgresTest {
  /** The ledger grows by 1,100 tasks. Of them, 100 block a key. */
  private static final long MAX_READS = 200;

  private static final String READS =
      """
      select sum(pg_stat_get_tuples_returned(relation))
      from (select 'task'::regclass::oid union all
            select indexrelid from pg_index where indrelid = 'task'::regclass) r(relation)""";
  private static final String SESSIONS =
      "select count(*) from pg_stat_activity where datname = current_database()";

  @AutoClose
  private static final EmbeddedDatabase SERVER = MigratedServer.start(Map.of("autovacuum", "off"));

  private static final TestLedger DB = TestLedger.createOn(SERVER);
  @AutoClose private static final OwnerSession OWNER = new OwnerSession(DB);

  @BeforeAll
  static void growAnEmptiedLedger() {
    OWNER.run(TestLedger.script("claims.sql"));
    OWNER.run(TestLedger.script("plans/growing_ledger.sql"));
    OWNER.run("begin; call seed(); call grow(3); rollback");
    OWNER.run("vacuum (analyze, truncate false)");
    OWNER.run("call seed(); call grow(100)");
  }

  @Test
  void aListReadsOnlyItsTasks() {
    List<Long> tasks =
        OWNER.run("select unnest(tasks('due', 'done'))").stream().map(Long::valueOf).toList();
    assertReadsFewTasks(ledger -> assertThat(ledger.tasks().numbered(tasks)).hasSize(2));
  }

  @Test
  void aScheduleReadsOnlyItsOwnTasks() {
    assertReadsFewTasks(ledger -> assertThat(ledger.schedule("/s", "hourly")).isPresent());
  }

  @Test
  void blockedKeysReadOnlyTheirHeads() {
    assertReadsFewTasks(ledger -> assertThat(ledger.blockedKeys(Instant.EPOCH, 0, 20)).hasSize(20));
  }

  private static void assertReadsFewTasks(Consumer<ConsoleLedger> query) {
    OWNER.run("select pg_stat_force_next_flush()");
    long before = OWNER.number(READS);
    try (ConsoleLedger ledger = new ConsoleLedger(DB.config())) {
      query.accept(ledger);
    }
    await().until(() -> OWNER.number(SESSIONS) == 1); // a session reports its reads when it ends
    assertThat(OWNER.number(READS) - before).isBetween(1L, MAX_READS);
  }
}
