package io.escapement.spring;

import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.wake.Notifications;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** No ingest runs, and no transaction can notify at its commit. */
@Tag("long")
class SpringWakeUpsPostgresTest {

  @TaskKind("waking_shop.pack")
  record Pack() {}

  record Packer(Tasks tasks) {
    @OnTask
    void pack(Pack task) {}
  }

  @RegisterExtension final TestLedger db = TestLedger.create();

  @BeforeEach
  void setUp() {
    db.execute(
        """
        select escapement.setup_application('waking_shop');
        alter table escapement.wake_up disable trigger user""");
  }

  @Test
  void aCommitWakesTheApplicationsDispatcherDirectly() {
    db.execute("drop function escapement.internal_send_wake_ups");
    application()
        .run(
            context -> {
              Tasks tasks = context.getBean(Tasks.class);
              new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
                  .executeWithoutResult(status -> tasks.schedule(new Pack(), id(1)));
              await().until(() -> db.number("select count(*) from escapement.effect") == 1);

              tasks.schedule(new Pack(), id(2));
              await().until(() -> db.number("select count(*) from escapement.effect") == 2);
            });
  }

  @Test
  void otherProcessesAreNotifiedAfterACommitAndNotAfterARollback() {
    application()
        .withPropertyValues("escapement.dispatcher.enabled=false")
        .run(
            context -> {
              Tasks tasks = context.getBean(Tasks.class);
              var transactions =
                  new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
              List<String> heard = new ArrayList<>();
              try (Notifications notifications = new Notifications(db)) {
                transactions.executeWithoutResult(
                    status -> {
                      tasks.schedule(new Pack(), id(1));
                      status.setRollbackOnly();
                    });
                transactions.executeWithoutResult(status -> tasks.schedule(new Pack(), id(2)));
                await().until(() -> heard.addAll(notifications.take()));
              }
              assertThat(heard)
                  .isEqualTo(
                      db.column(
                          "select 'requests ' || xact || ' waking_shop' from escapement.enqueued"));
            });
  }

  /** Without wake-ups, that many polls would take longer than the test waits. */
  @Test
  void eachWakeUpForItsTaskMakesAWaitingCallerLook() {
    db.execute(
        """
        create sequence polls; grant usage on polls to public;
        create or replace function escapement.internal_poll_result(p_source text, p_id text,
          p_kind text, p_wait interval default null)
        returns table (state text, result bytea, failure text) language sql
        as $$ select case when nextval('public.polls') > 600 then 'DONE' else 'RUNNING' end, null::bytea, null $$""");
    application()
        .withPropertyValues("escapement.dispatcher.enabled=false")
        .run(
            context -> {
              Tasks tasks = context.getBean(Tasks.class);
              FutureTask<?> waiting =
                  new FutureTask<>(
                      () -> tasks.awaitResult(Pack.class, 1, String.class, Duration.ofMinutes(2)));
              Thread.ofVirtual().start(waiting);
              try (OwnerSession sql = new OwnerSession(db)) {
                await()
                    .pollInterval(Duration.ofMillis(2))
                    .until(
                        () -> {
                          sql.run(
                              "select pg_notify('escapement_ends', end_token('/waking_shop', 'waking_shop.pack/1'))");
                          return waiting.isDone();
                        });
              }
              waiting.get();
            });
  }

  private ApplicationContextRunner application() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscapementAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "spring.application.name=waking_shop",
            "spring.datasource.url=" + db.config().url(),
            "spring.datasource.username=waking_shop",
            "escapement.kafka.timeout=1s",
            "escapement.kafka.bootstrap-servers=" + ClosedPort.ADDRESS)
        .withBean(Packer.class);
  }
}
