package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.charge;
import static io.escapement.dispatcher.execution.PoolFixture.execute;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.dispatcher.execution.PoolFixture.number;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What the log, the attempt and {@code status} say of a handler that takes too long. */
class TimeoutPostgresTest {
  private static final String NOTE =
      "exceeded the kind's timeout of 100ms; raise it with escapement.define_kind('work', p_timeout => …)";

  @AutoClose private final PoolFixture f = new PoolFixture();
  private final Logger failures = (Logger) LoggerFactory.getLogger(HandlerFailures.class);
  private final ListAppender<ILoggingEvent> log = new ListAppender<>();
  private final CountDownLatch running = new CountDownLatch(1);

  private final class Hanging implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) throws InterruptedException {
      return hang();
    }
  }

  @BeforeEach
  void listen() {
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    failures.addAppender(log);
  }

  @AfterEach
  void stopListening() {
    failures.detachAppender(log);
  }

  @Test
  void aHandlerThatIsInterruptedAtItsTimeoutIsReportedAsThatAndWithWhereItWas()
      throws InterruptedException {
    start(1, new Hanging());
    reachTimeout();
    awaitAttempts(1);

    assertThat(attempts())
        .singleElement()
        .asString()
        .startsWith("1 FAILED " + NOTE + "\njava.lang.InterruptedException");
    assertThat(logged()).singleElement().asString().contains("(source ", NOTE, ".hang(");
  }

  @Test
  void aLeaseThatIsLostBeforeTheTimeoutIsNoTimeout() throws InterruptedException {
    start(1, new Hanging());
    f.db.execute("select escapement.define_kind('work', p_timeout => '5 minutes')");
    f.db.execute("update escapement.task set lease_until = now() + interval '3 minutes'");
    renewAndExpire();
    awaitAttempts(1);

    assertThat(attempts()).singleElement().asString().doesNotContain("exceeded");
    assertThat(logged()).singleElement().asString().doesNotContain("exceeded");
  }

  @Test
  void inASharedTransactionOnlyTheTaskThatHangsHasTimedOut() throws InterruptedException {
    start(
        2, handler(2, (task, connection) -> number(task) == 1 ? charge(task, connection) : hang()));
    reachTimeout();
    awaitAttempts(2);

    assertThat(attempts().getFirst()).startsWith("1 RELEASED").doesNotContain("exceeded");
    assertThat(attempts().getLast()).startsWith("2 FAILED " + NOTE);
    assertThat(logged()).hasSize(1);
  }

  @Test
  void aHandlerThatIsStuckInAStatementNeedNotReturnForItsTimeoutToShow()
      throws InterruptedException {
    start(1, stuckInStatement());
    await().until(() -> f.db.number(activity("query like '%pg_sleep(600)'")) == 1);
    reachTimeout();
    f.db.expireLeases();
    f.db.execute("select escapement.internal_reclaim('default', null, null, 9, 'epoch', 'epoch')");

    assertThat(attempts()).containsExactly("1 LEASE_EXPIRED " + NOTE);
    assertThat(logged()).singleElement().asString().contains(NOTE, "PgStatement");
    abortHandler();
  }

  @Tag("long")
  @Test
  void anOldTransactionOfAHandlerIsReportedWithItsTask() throws Exception {
    String old =
        "select concat(subject, ' ', detail, ' -> ', next_step) from escapement.problems()"
            + " where problem = 'OLD_TRANSACTION' order by detail desc";
    f.db.execute("select escapement.submit('/shop', 'of a worker', 'acme', 'work', 'x')");
    String token =
        f.db.column("select token from escapement.worker_fetch('1@py', 'default')").getFirst();
    try (var ofWorker = f.db.connection();
        var other = f.db.connection()) {
      execute(other, "begin; select pg_current_xact_id()");
      execute(
          ofWorker,
          "begin; set local application_name = '" + token + "'; select pg_current_xact_id()");
      start(1, stuckInStatement());
      f.clock.advance(Duration.ofSeconds(10));
      f.renewer.runOnce();
      await().until(() -> f.db.column(old).size() == 3);

      assertThat(f.db.column(old))
          .satisfiesExactlyInAnyOrder(
              line ->
                  assertThat(line)
                      .contains("of kind work", "timeout of 10m", "show /shop 'of a worker'")
                      .doesNotContain("pg_terminate_backend"),
              line ->
                  assertThat(line)
                      .containsPattern("the handler of task \\d+ of kind work")
                      .containsPattern("escapement show \\S+ 1$"),
              line -> assertThat(line).contains("pg_terminate_backend").doesNotContain("handler"));
      execute(other, "rollback");
      execute(ofWorker, "rollback");
    }
    f.clock.advance(Duration.ofDays(1));
    f.renewer.stopExpired();
    abortHandler();
  }

  private HandlerResult hang() throws InterruptedException {
    running.countDown();
    new CountDownLatch(1).await();
    return PoolFixture.DONE;
  }

  private TaskHandler stuckInStatement() {
    return handler(
        1,
        (task, connection) -> {
          running.countDown();
          execute(connection, "select pg_sleep(600)");
          return PoolFixture.DONE;
        });
  }

  private static String activity(String condition) {
    return "select count(*) from pg_stat_activity where datname = current_database() and "
        + condition;
  }

  private void abortHandler() {
    await().until(() -> f.ledger.transactions().watch().isPositive() && f.pool.busy() == 0);
    await().until(() -> f.db.number(activity("query like '%pg_sleep(600)'")) == 0);
  }

  private void start(int tasks, TaskHandler handler) throws InterruptedException {
    f.submit(tasks, i -> "tenant");
    f.serve(1, handler);
    f.claim();
    running.await();
  }

  /** By the ledger's clock, the timeout is over and the lease has time left for the renewal. */
  private void reachTimeout() throws InterruptedException {
    f.db.execute(
        """
        select escapement.define_kind('work', p_lease => '100 ms', p_timeout => '100 ms'), pg_sleep(0.1);
        update escapement.task set lease_until = now() + interval '3 minutes'""");
    renewAndExpire();
  }

  private void renewAndExpire() throws InterruptedException {
    f.clock.advance(Duration.ofMinutes(2));
    f.renewer.runOnce();
    f.clock.advance(Duration.ofDays(1));
    f.renewer.stopExpired();
  }

  private void awaitAttempts(int count) {
    await()
        .pollInSameThread()
        .until(
            () -> {
              f.completer.runOnce();
              return attempts().size() == count;
            });
  }

  private List<String> attempts() {
    return f.db.column(
        """
        select concat_ws(' ', r.event_id, a.outcome, a.detail)
        from escapement.attempt a join escapement.requests r on r.task = a.task_id order by 1""");
  }

  /** The lines about this class's handlers; other classes log at the same time. */
  private List<String> logged() {
    return log.list.stream()
        .filter(line -> line.getThrowableProxy() != null)
        .map(
            line ->
                line.getFormattedMessage() + ThrowableProxyUtil.asString(line.getThrowableProxy()))
        .filter(line -> line.contains(TimeoutPostgresTest.class.getName()))
        .toList();
  }
}
