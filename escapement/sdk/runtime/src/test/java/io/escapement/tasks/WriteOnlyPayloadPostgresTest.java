package io.escapement.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TestOperator;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Records that Jackson can write, but not read. */
class WriteOnlyPayloadPostgresTest {

  sealed interface Payment {}

  record Card(String number) implements Payment {}

  @TaskKind("pay.here")
  record Here(Payment payment) {}

  @TaskKind("pay.there")
  record There(Payment payment) {}

  @TaskKind("work")
  record OfOperator(Payment payment) {}

  @TaskKind("pay.python")
  record OfWorker(Payment payment) {}

  @TaskKind(value = "pay.posted", channel = "bank")
  record Posted(Payment payment) {}

  @RegisterExtension final TestLedger db = TestLedger.reused();

  @Test
  void theyAreRefusedUnlessAnotherProgramMayGetThem() throws SQLException {
    db.operator().defineChannel(TestOperator.opaque("bank", Duration.ofSeconds(5)), "test");
    JdbcTasks shop = JdbcTasks.builder("shop").build();
    Card card = new Card("4242");
    try (Connection connection = db.connection()) {
      shop.kind(Here.class).declare(connection);
      shop.kind(Posted.class).declare(connection);
      JdbcTasks.builder("ledger").build().kind(There.class).declare(connection);
      shop.kind(OfWorker.class).declare(connection);
      db.execute(
          """
          select escapement.report_process(gen_random_uuid(), 'dispatcher', 'host', 1, 'worker',
            'RUNNING', 0, '{shop}', '{pay.python}', '{}', '{}', '{}', '{}', '{}')""");
      Tasks tasks = shop.on(connection);

      assertThatIllegalArgumentException().isThrownBy(() -> tasks.schedule(new Here(card)));
      assertThatIllegalArgumentException()
          .isThrownBy(
              () ->
                  shop.schedules(connection)
                      .define("a", new Here(card), Recurrence.cron("@daily")));
      tasks.schedule(new There(card));
      tasks.schedule(new Posted(card));
      tasks.schedule(new OfOperator(card));
      tasks.schedule(new OfWorker(card));
    }
    assertThat(db.column("select kind from escapement.enqueued order by id"))
        .containsExactly("pay.there", "pay.posted", "work", "pay.python");
  }
}
