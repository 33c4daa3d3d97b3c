package com.example.billing;

import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static org.assertj.core.api.Assertions.assertThat;

import com.example.Servers;
import com.example.billing.JdbcApplicationTest.WithoutJpa;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestPgBouncer;
import io.escapement.spring.OnTask;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;

/** The application's pool and its dispatcher share three server connections. */
class PgBouncerApplicationTest {

  private static final String SESSION =
      """
      select concat_ws(' ', current_user, current_setting('transaction_isolation'),
        current_setting('statement_timeout'), current_setting('lock_timeout'),
        current_setting('idle_in_transaction_session_timeout'))""";

  /** Leaves out the tasks that a busy dispatcher has handed back unstarted. */
  private static final String FAILURES =
      """
      select concat_ws(' ', a.outcome, a.detail)
      from escapement.attempt a join escapement.task t on t.id = a.task_id
      where t.kind = 'pooled.bill' and a.outcome <> 'COMPLETED'
        and (a.outcome <> 'RELEASED' or a.detail is not null)""";

  @TaskKind("pooled.bill")
  record Bill(long id) {}

  static class Bills {
    private final JdbcClient jdbc;

    Bills(JdbcClient jdbc) {
      this.jdbc = jdbc;
    }

    @OnTask
    void bill(Bill task) {
      jdbc.sql("insert into fee (id, booking_id, cents) values (gen_random_uuid(), ?, 1)")
          .param(task.id())
          .update();
    }
  }

  @Test
  void eachTaskIsDoneWithoutAFailureAndTheApplicationKeepsItsSessions() {
    LedgerConfig direct = LedgerConfig.of(Servers.url(), "shop", "shop");
    try (TestPgBouncer bouncer =
        TestPgBouncer.inFrontOf(direct).set("default_pool_size", "3").start()) {
      try (ConfigurableApplicationContext shop =
          Servers.application(WithoutJpa.class, Bills.class)
              .run(
                  "--spring.datasource.url=" + bouncer.pooled(direct).url(),
                  "--spring.datasource.hikari.data-source-properties.prepareThreshold=0",
                  "--spring.flyway.url=" + direct.url(),
                  "--spring.flyway.user=shop",
                  "--spring.flyway.password=shop",
                  "--spring.data.jpa.repositories.enabled=false",
                  "--escapement.dispatcher.threads=2",
                  "--escapement.tasks.queue=pooled")) {
        Tasks tasks = shop.getBean(Tasks.class);
        JdbcClient.StatementSpec session = shop.getBean(JdbcClient.class).sql(SESSION);
        List<Long> ids = Stream.generate(Servers::newId).limit(60).toList();
        for (long id : ids) {
          shop.getBean(TransactionTemplate.class)
              .executeWithoutResult(status -> tasks.schedule(new Bill(id), id(id)));
        }
        for (long id : ids) {
          assertThat(session.query(String.class).single()).isEqualTo("shop read committed 0 0 0");
          awaitState(tasks, Bill.class, id, DONE);
          assertThat(feesOf(id)).isOne();
        }
        assertThat(Servers.admin.sql(FAILURES).query(String.class).list()).isEmpty();
        assertThat(bouncer.log()).doesNotContain("WARNING");
      }
    }
  }
}
