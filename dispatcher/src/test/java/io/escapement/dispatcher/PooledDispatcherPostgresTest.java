package io.escapement.dispatcher;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestPgBouncer;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class PooledDispatcherPostgresTest {

  private static final int TASKS = 200;

  /** Two of these conflict if they are serializable, or if one finds the other's table. */
  private static final class Counter implements TransactionalHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute("create temporary table scratch (); update counter set n = n + 1");
      }
      return HandlerResult.done(null);
    }
  }

  @Test
  void threeServerConnectionsAndASerializableDefaultCauseNoFailedAttempt(@TempDir Path directory)
      throws Exception {
    try (DispatcherFixture f = new DispatcherFixture(directory);
        TestPgBouncer bouncer =
            TestPgBouncer.inFrontOf(f.db.config()).set("default_pool_size", "3").start()) {
      f.db.execute("create table counter as select 0 as n");
      f.db.execute("select escapement.define_kind('work', p_lease => '5 minutes')");
      f.db.execute(
          "alter database %s set default_transaction_isolation = serializable"
              .formatted(f.db.column("select current_database()").getFirst()));
      LedgerConfig pooled = bouncer.pooled(f.config().ledger());
      DispatcherConfig config = DispatcherFixture.with(f.config(), Map.of("ledger", pooled));
      try (IngestLedger ingest = new IngestLedger(pooled, f.db.meters())) {
        Dispatcher dispatcher = f.start(config, new Counter());
        for (int i = 0; i < TASKS; i++) {
          assertThat(f.db.submit(ingest, request("r" + i).build())).containsOnly(Decision.ACCEPTED);
        }
        f.awaitState("DONE", TASKS);
        dispatcher.close();
      }
      assertThat(f.db.number("select n from counter")).isEqualTo(TASKS);
      assertThat(f.db.column("select outcome from escapement.attempt where outcome <> 'RELEASED'"))
          .hasSize(TASKS)
          .containsOnly("COMPLETED");
    }
  }
}
