package com.example.billing;

import io.escapement.tasks.NewTask;
import static com.example.Servers.admin;
import static com.example.Servers.await;
import static com.example.Servers.awaitState;
import static com.example.Servers.feesOf;
import static com.example.Servers.health;
import static com.example.Servers.script;
import static com.example.Servers.scripted;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static io.escapement.tasks.TaskStatus.State.QUARANTINED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.example.Servers;
import com.example.providers.Fax;
import io.escapement.api.Task;
import io.escapement.spring.OnTask;
import io.escapement.tasks.Missed;
import io.escapement.tasks.Schedules;
import io.escapement.tasks.TaskException;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Applications without JPA, and what can go wrong when they start. */
class JdbcApplicationTest {

  @TaskKind(value = "billing.bill", lease = "6s", backoff = "100ms", maxAttempts = 2)
  record Bill(long id) {}

  @TaskKind("billing.early")
  record Early(long id) {}

  @TaskKind("billing.early-too")
  record EarlyToo() {}

  @TaskKind("billing.late")
  record Late(long id) {}

  @TaskKind("billing.other")
  record Other(long id) {}

  @EnableAutoConfiguration(
      excludeName = {
        "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration",
        "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
      })
  static class WithoutJpa {}

  static class LazyConnections implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      return bean instanceof DataSource pool ? new LazyConnectionDataSourceProxy(pool) : bean;
    }
  }

  static class Bills {
    private final JdbcClient jdbc;

    Bills(JdbcClient jdbc) {
      this.jdbc = jdbc;
    }

    @OnTask
    @Transactional
    void bill(Bill task, Task attempt) throws Exception {
      jdbc.sql("insert into fee (id, booking_id, cents) values (gen_random_uuid(), ?, 1)")
          .param(task.id())
          .update();
      script(task.id()).run(attempt);
    }
  }

  static class SchedulesAtStart implements InitializingBean, ApplicationRunner {
    private final Tasks tasks;

    SchedulesAtStart(Tasks tasks) {
      this.tasks = tasks;
    }

    @Override
    public void afterPropertiesSet() {
      tasks.schedule(new Early(1), id(1));
      tasks.scheduleAll(List.of(new NewTask(new EarlyToo())));
    }

    @Override
    public void run(ApplicationArguments arguments) {
      tasks.schedule(new Other(2), id(2));
    }

    @OnTask
    void early(Early task) {}

    @OnTask
    void earlyToo(EarlyToo task) {}
  }

  static class OtherHandler {
    @OnTask
    void other(Other task) {}
  }

  static class LateHandler {
    @OnTask
    void late(Late task) {}
  }

  @TaskKind("billing.dun")
  record Dun() {}

  static class Dunning {
    @OnTask(cron = "${dun.cron}", zone = "${dun.zone:Asia/Tokyo}", missed = Missed.NONE)
    void dun(Dun task) {}
  }

  @TaskKind("operators.kind")
  record NotGranted(long id) {}

  static class NotGrantedHandler {
    @OnTask
    void run(NotGranted task) {}
  }

  private static ConfigurableApplicationContext billing;
  private static Tasks tasks;

  private static SpringApplicationBuilder application(Class<?>... beans) {
    return Servers.application(WithoutJpa.class)
        .sources(beans)
        .properties("spring.data.jpa.repositories.enabled=false", "escapement.tasks.queue=billing");
  }

  @BeforeAll
  static void start() {
    billing =
        application(Bills.class, LazyConnections.class)
            .run(
                "--spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ",
                "--spring.datasource.hikari.maximum-pool-size=4");
    tasks = billing.getBean(Tasks.class);
  }

  @AfterAll
  static void stop() {
    billing.close();
  }

  @Test
  void withAPoolInRepeatableReadATaskCompletesAfterItsLeaseWasRenewed() {
    JdbcClient jdbc = billing.getBean(JdbcClient.class);
    JdbcClient.StatementSpec lease =
        admin.sql("select max(lease_until)::text from escapement.task where kind = 'billing.bill'");
    List<String> levels = new CopyOnWriteArrayList<>();
    Runnable look =
        () -> levels.add(jdbc.sql("show transaction_isolation").query(String.class).single());
    billing.getBean(TransactionTemplate.class).executeWithoutResult(status -> look.run());
    long id =
        scripted(
            bill ->
                attempt -> {
                  look.run();
                  String first = lease.query(String.class).single();
                  await().until(() -> !first.equals(lease.query(String.class).single()));
                });
    tasks.schedule(new Bill(id), id(id));

    assertThat(awaitState(tasks, Bill.class, id, DONE).attempts()).isEqualTo(1);
    assertThat(feesOf(id)).isEqualTo(1);
    assertThat(levels).containsExactly("repeatable read", "read committed");
  }

  @Test
  void rollbackOnlyFailsTheTask() {
    long id =
        scripted(
            bill ->
                attempt -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
    tasks.schedule(new Bill(id), id(id));
    assertThat(awaitState(tasks, Bill.class, id, QUARANTINED).lastFailure().orElseThrow())
        .contains("rollback-only");
    assertThat(feesOf(id)).isZero();
  }

  /** As when the listener's REQUIRES_NEW finds no connection. Spring then skips the rollback. */
  @Test
  void aTransactionExceptionOfAListenerCommitsNothing() {
    TransactionSynchronization listener =
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            throw new CannotCreateTransactionException("no connection");
          }
        };
    long id =
        scripted(
            bill -> attempt -> TransactionSynchronizationManager.registerSynchronization(listener));
    tasks.schedule(new Bill(id), id(id));
    awaitState(tasks, Bill.class, id, QUARANTINED);
    assertThat(feesOf(id)).isZero();
  }

  @Test
  void handlersLeaveHalfOfThePoolToOthers() {
    CompletableFuture<Void> release = new CompletableFuture<>();
    List<Long> running = new CopyOnWriteArrayList<>();
    List<Long> ids = new CopyOnWriteArrayList<>();
    TransactionTemplate transaction = billing.getBean(TransactionTemplate.class);
    TransactionTemplate apart = new TransactionTemplate(transaction.getTransactionManager());
    apart.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
    Runnable query = () -> billing.getBean(JdbcClient.class).sql("select 1").query().singleRow();
    transaction.executeWithoutResult(
        status -> {
          for (int i = 0; i < 8; i++) {
            long id =
                scripted(
                    bill ->
                        attempt -> {
                          running.add(bill);
                          release.join();
                          apart.executeWithoutResult(inner -> query.run());
                        });
            ids.add(id);
            tasks.schedule(new Bill(id), id(id));
          }
        });
    await().until(() -> running.size() >= 2);
    query.run();
    assertThat(running).hasSize(2);
    release.complete(null);
    ids.forEach(id -> assertThat(awaitState(tasks, Bill.class, id, DONE).lastFailure()).isEmpty());
  }

  @Test
  void aProcessWithoutADispatcherCanScheduleWhileItStartsAndAfterACommit() {
    try (ConfigurableApplicationContext producer =
        application(SchedulesAtStart.class, OtherHandler.class)
            .run(
                "--escapement.dispatcher.enabled=false",
                "--escapement.tasks.queue=nobody",
                "--escapement.tasks.tenant=acme",
                "--spring.datasource.hikari.auto-commit=false",
                "--spring.datasource.hikari.maximum-pool-size=1",
                "--spring.flyway.enabled=false")) {
      // After a commit, Spring would commit nothing more, and the pool has no second connection.
      Tasks own = producer.getBean(Tasks.class);
      TransactionSynchronization callbacks =
          new TransactionSynchronization() {
            @Override
            public void afterCommit() {
              own.schedule(new Other(3), id(3));
            }

            @Override
            public void afterCompletion(int status) {
              own.schedule(new Other(4), id(4));
            }
          };
      producer
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(
              status -> TransactionSynchronizationManager.registerSynchronization(callbacks));
      assertThat(producer.containsBean("escapementDispatcher")).isFalse();
    }
    assertThat(tasks.find(Early.class, 1).orElseThrow().tenant()).isEqualTo("acme");
    assertThat(List.of(2, 3, 4)).allMatch(id -> tasks.find(Other.class, id).isPresent());
  }

  @Test
  void aKindIsDeclaredAfterTheDatabaseWasAwayAtTheStart() {
    admin.sql("select escapement.setup_application('late', 'shop', 'billing')").query().singleRow();
    admin.sql("alter role late nologin").update();
    try (ConfigurableApplicationContext producer =
        application(LateHandler.class, Fax.class)
            .run(
                "--escapement.dispatcher.enabled=false",
                "--escapement.tasks.queue=nobody",
                "--escapement.tasks.source=/billing",
                "--spring.flyway.enabled=false",
                "--spring.datasource.username=late")) {
      Tasks late = producer.getBean(Tasks.class);
      assertThatThrownBy(() -> late.schedule(new Late(1))).isInstanceOf(TaskException.class);
      admin.sql("alter role late login").update();
      // The declaration is rolled back too, and must be repeated.
      producer
          .getBean(TransactionTemplate.class)
          .executeWithoutResult(
              status -> {
                late.schedule(new Late(1), id(1));
                late.schedule(new Fax.Page());
                status.setRollbackOnly();
              });
      assertThat(late.schedule(new Late(1), id(1)).isNew()).isTrue();
      assertThat(late.schedule(new Fax.Page()).isNew()).isTrue();
    }
  }

  @Test
  void aScheduleIsDeclaredWhenTheDatabaseIsBackAndPausedWhenItIsTurnedOff() {
    Schedules schedules = billing.getBean(Schedules.class);
    admin.sql("select escapement.setup_application('away', 'shop', 'shop')").query().singleRow();
    admin.sql("select escapement.grant_kind('away', 'billing.dun*')").query().singleRow();
    admin.sql("select escapement.grant_kind('shop', 'billing.dun*')").query().singleRow();
    admin.sql("alter role away nologin").update();
    try (ConfigurableApplicationContext late =
        dunning(
            "--dun.cron=0 9 29 2 *",
            "--spring.datasource.username=away",
            "--escapement.channels.dun.contract=opaque",
            "--escapement.channels.dun.url=" + Servers.hotel().messages())) {
      assertThat(health(late)).startsWith("DOWN");
      admin.sql("alter role away login").update();
      String reported =
          "select count(declared_until) from escapement.schedule where name = 'billing.dun'";
      await().until(() -> admin.sql(reported).query(Long.class).single() == 1);
    }
    assertThat(schedules.find("billing.dun").orElseThrow().recurrence())
        .hasToString("cron '0 9 29 2 *' in Asia/Tokyo");
    // The dispatcher has declared the channel too, so another contract ends the start.
    assertThatThrownBy(
            () -> dunning("--dun.cron=-", "--escapement.channels.dun.contract=idempotent"))
        .hasStackTraceContaining("its contract is OPAQUE and can't change");

    dunning("--dun.cron=-", "--escapement.dispatcher.enabled=false").close();
    String state = "select state from escapement.schedules where name = 'billing.dun'";
    assertThat(admin.sql(state).query(String.class).single()).isEqualTo("PAUSED");
  }

  @Test
  void aScheduleThatTheLedgerRefusesEndsTheStart() {
    assertThatThrownBy(() -> dunning("--dun.cron=0 9 * * *", "--dun.zone=Mars/Olympus"))
        .rootCause()
        .hasMessageContainingAll("Dunning.dun: ", "Mars/Olympus")
        .hasMessageNotContaining("\n");
  }

  private static ConfigurableApplicationContext dunning(String... arguments) {
    return application(Dunning.class).properties("spring.flyway.enabled=false").run(arguments);
  }

  @Test
  void aDataSourceThatIsNotTheLedgersDatabaseEndsTheStart() {
    assertThatThrownBy(
            () ->
                application(OtherHandler.class)
                    .run(
                        "--spring.flyway.enabled=false",
                        "--spring.datasource.url="
                            + Servers.url().replaceFirst("(:\\d+)/\\w+", "$1/postgres"),
                        "--escapement.ledger.url=" + Servers.url(),
                        "--escapement.ledger.user=shop",
                        "--escapement.ledger.password=shop"))
        .rootCause()
        .hasMessageContaining("'transactionManager' is not the ledger's database");
  }

  @Test
  void aMethodWhoseKindIsNotGrantedIsDown() {
    admin.sql("select escapement.define_kind('operators.kind')").query().singleRow();
    try (ConfigurableApplicationContext denied = application(NotGrantedHandler.class).run()) {
      await()
          .untilAsserted(
              () -> assertThat(health(denied)).startsWith("DOWN").contains("not_granted"));
    }
  }

  @Test
  void aDispatcherThatCannotStartOrKeepsFailingIsDown() {
    await().untilAsserted(() -> assertThat(health(billing)).startsWith("UP"));
    // Only Kafka's consumer finds that it can't instantiate this interceptor.
    try (ConfigurableApplicationContext failing =
            application(Bills.class)
                .run("--escapement.kafka.interceptor.classes=" + ConsumerInterceptor.class.getName());
        ConfigurableApplicationContext stranger =
            application(Bills.class)
                .run(
                    "--escapement.ledger.url=" + Servers.url(),
                    "--escapement.ledger.user=nobody")) {
      assertThat(health(stranger)).startsWith("DOWN {failure=").contains("nobody");
      await().untilAsserted(() -> assertThat(health(failing)).startsWith("DOWN"));
      assertThat(health(failing)).contains("escapement-hints-billing");
    }
  }
}
