package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.DONE;
import static io.escapement.dispatcher.execution.PoolFixture.allBut;
import static io.escapement.dispatcher.execution.PoolFixture.charge;
import static io.escapement.dispatcher.execution.PoolFixture.execute;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.dispatcher.execution.PoolFixture.number;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.PreparingHandler;
import io.escapement.api.Snooze;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.dispatcher.Handlers;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.dispatch.TransactionRunner;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A handler's transaction, on the dispatcher's connection and on one of the application. */
class HandlerTransactionPostgresTest {

  private record Managed(
      int tasksPerTransaction, TransactionRunner transactions, PoolFixture.Body body)
      implements TransactionalHandler, ManagedHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      return body.run(task, connection);
    }
  }

  @AutoClose private final PoolFixture f = new PoolFixture();

  /** The payment has cancelled the task, and then needs the row that the handler has written. */
  @ParameterizedTest(name = "{0} tasks, the payment ends with {1}")
  @CsvSource({
    "1, commit, 1 CANCELLED RELEASED 0",
    "1, rollback, 1 SCHEDULED RELEASED 0",
    "3, commit, 1 CANCELLED RELEASED 0"
  })
  void aHandlerGivesWayToAPaymentThatWaitsForIt(int tasks, String end, String task)
      throws InterruptedException {
    f.db.execute("create table public.booking as select 'open' as state");
    CountDownLatch written = new CountDownLatch(1);
    CountDownLatch cancelled = new CountDownLatch(1);
    f.submit(tasks, i -> "tenant");
    f.serve(
        1,
        handler(
            tasks,
            (one, connection) -> {
              if (number(one) == 1) {
                execute(connection, "update public.booking set state = 'closed'");
                written.countDown();
                cancelled.await();
              }
              return charge(one, connection);
            }));
    f.claim();
    written.await();
    try (OwnerSession payment = new OwnerSession(f.db)) {
      payment.run("begin");
      assertThat(payment.run("select result from cancel('/test', '1')"))
          .containsExactly("REQUESTED");
      cancelled.countDown();
      assertThat(payment.run("update booking set state = state || ', paid' returning state"))
          .containsExactly("open, paid");
      await().until(() -> f.pool.busy() == 0);
      payment.run(end);
    }
    f.awaitFinished();
    assertThat(f.others()).containsExactly(task);
    assertThat(f.fees()).isEqualTo(allBut(tasks, 1));
  }

  @Test
  void workIsKeptIfTheLockOfItsTaskEndsSoon() {
    try (OwnerSession other = new OwnerSession(f.db)) {
      f.submit(1, i -> "tenant");
      f.serve(
          1,
          handler(
              1,
              (task, connection) -> {
                other.run("begin; select from task for update");
                return charge(task, connection);
              }));
      f.claim();
      await().until(() -> sessions("wait_event = 'PgSleep'") == 1);
      other.run("commit");
      f.awaitFinished();
    }
    assertThat(f.others()).isEmpty();
    assertThat(f.fees()).containsExactly(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void noRowIsWrittenTwiceIfTheAnswerToACommitIsLost(int tasks) {
    AtomicInteger calls = new AtomicInteger();
    TransactionRunner losing =
        (work, last) -> {
          application(f.db, "").run(work, last);
          throw new SQLException("the connection broke", "08006");
        };
    f.run(
        tasks,
        new Managed(
            tasks,
            losing,
            (task, connection) -> {
              calls.incrementAndGet();
              return charge(task, connection);
            }));
    assertThat(f.fees()).isEqualTo(allBut(tasks));
    assertThat(f.others()).isEmpty();
    assertThat(calls).hasValue(tasks);
    assertThat(f.counters.done.sum()).isEqualTo(tasks);
  }

  @Test
  void anExhaustedPoolOfTheApplicationCostsNoTry() {
    TransactionRunner exhausted =
        (work, last) -> {
          throw new IllegalStateException(new SQLTransientConnectionException("timed out"));
        };
    f.run(1, new Managed(1, exhausted, PoolFixture::charge));
    assertThat(f.others()).containsExactly("1 SCHEDULED RELEASED 0");
  }

  @Test
  void aRenewalDoesNotFailAnApplicationWhoseDefaultIsRepeatableRead() {
    f.run(
        1,
        new Managed(
            1,
            application(f.db, "set default_transaction_isolation = 'repeatable read'"),
            (task, connection) -> {
              charge(task, connection);
              f.db.execute("select escapement.renew('{%d}', '{1}')".formatted(task.id()));
              return DONE;
            }));
    assertThat(f.others()).isEmpty();
  }

  @Test
  void anApplicationKeepsItsRoleForTheCommit() {
    List<String> roles = new ArrayList<>();
    TransactionRunner runner =
        (work, last) ->
            application(f.db, "set role escapement_app")
                .run(
                    work,
                    connection -> {
                      last.run(connection);
                      roles.add(text(connection, "select current_user"));
                    });
    f.run(1, new Managed(1, runner, (task, connection) -> DONE));
    assertThat(f.others()).isEmpty();
    assertThat(roles).containsExactly("escapement_app");
  }

  @Test
  void aTransactionInAnotherLedgersDatabaseFails() {
    TestLedger other = TestLedger.create();
    other.execute("update escapement.ledger set id = gen_random_uuid()");
    f.run(1, new Managed(1, application(other, ""), (task, connection) -> DONE));
    other.drop();
    assertThat(f.db.column("select detail from escapement.attempt"))
        .singleElement()
        .asString()
        .contains("has another ledger; use the database of ledger.url");
  }

  @Test
  void aStatementMayTakeTheKindsTimeoutAndTheSessionIsResetAfterwards() {
    f.db.execute("select escapement.define_kind('work', p_timeout => '17 minutes')");
    List<String> seen = new ArrayList<>();
    f.run(
        3,
        handler(
            1,
            (task, connection) -> {
              seen.add(
                  text(
                      connection,
                      """
                      select concat_ws(' ', current_setting('statement_timeout'), current_user,
                        current_setting('application_name'),
                        current_setting('lock_timeout'), to_regclass('pg_temp.scratch'),
                        (select 'locked' from pg_locks
                         where pid = pg_backend_pid() and locktype = 'advisory'),
                        (select pg_listening_channels()), (select 'cursor' from pg_cursors
                          where name = 'kept'))"""));
              assertThat(connection.getNetworkTimeout()).isGreaterThan(17 * 60_000);
              execute(
                  connection,
                  """
                  set lock_timeout = 1234; create temporary table scratch (n int); listen news;
                  select pg_advisory_lock(1); declare kept cursor with hold for select 1;
                  set role escapement_reader""");
              return number(task) == 2 ? HandlerResult.failed("") : DONE;
            }));
    assertThat(f.others()).containsExactly("2 SCHEDULED FAILED 1");
    assertThat(seen).hasSize(3).containsOnly("17min postgres escapement 10s");
  }

  /** Without it, as when the process is frozen, the server ends the transaction. */
  @Tag("long")
  @ParameterizedTest(name = "kept alive: {0}")
  @CsvSource({"true, 1", "false, 0"})
  void aHandlerMayBeIdleForLongerThanTheServerAllows(boolean keptAlive, int rows) {
    f.submit(1, i -> "tenant");
    f.serve(
        1,
        handler(
            1,
            (task, connection) -> {
              execute(connection, "set local idle_in_transaction_session_timeout = '8s'");
              charge(task, connection);
              await()
                  .until(
                      () -> {
                        if (keptAlive) {
                          f.ledger.transactions().watch();
                        }
                        return sessions(
                                "xact_start > now() - interval '10s' and backend_xid is not null")
                            == 0;
                      });
              return DONE;
            }));
    f.claim();
    f.awaitFinished();
    assertThat(f.fees()).hasSize(rows);
  }

  @Test
  void aStatementEndsSoonAfterItsTaskHasLostTheLease() {
    f.submit(1, i -> "tenant");
    f.serve(
        1,
        handler(
            1,
            (task, connection) -> {
              execute(connection, "select pg_sleep(500)");
              return DONE;
            }));
    f.claim();
    await().until(() -> sessions("wait_event = 'PgSleep'") == 1);
    f.clock.advance(PoolFixture.LEASE);
    f.renewer.stopExpired();
    assertThat(sessions("wait_event = 'PgSleep'"))
        .as("the control: an interrupt is not enough")
        .isOne();
    f.ledger.transactions().watch();
    f.ledger.transactions().watch();
    await().until(() -> sessions("wait_event = 'PgSleep'") == 0 && f.pool.busy() == 0);
  }

  @Test
  void slowWorkComesBeforeTheTransaction() {
    f.run(
        2,
        new PreparingHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public Prepared prepare(Task task) {
            assertThat(sessions("state = 'idle in transaction'")).isZero();
            if (number(task) == 2) {
              throw new IllegalStateException("no paper");
            }
            return connection -> {
              assertThat(sessions("state = 'idle in transaction'")).isOne();
              return charge(task, connection);
            };
          }
        });
    assertThat(f.fees()).containsExactly(1);
    assertThat(f.others()).containsExactly("2 SCHEDULED FAILED 1");
  }

  @Test
  void aSnoozeUsesNoTry() {
    f.run(
        1,
        new EffectHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task) {
            throw new Snooze(Duration.ofHours(2));
          }
        });
    assertThat(f.others()).containsExactly("1 SCHEDULED RELEASED 0");
    assertThat(
            f.db.number(
                "select round(extract(epoch from due_at - now()) / 3600) from escapement.task"))
        .isEqualTo(2);
    assertThatThrownBy(() -> new Snooze(Duration.ofDays(8))).hasMessageContaining("0 to 7 days");
    assertThatThrownBy(() -> new Handlers(List.of(handler(0, PoolFixture::charge))))
        .hasMessageContaining("tasksPerTransaction is 0; it must be from 1 to 5000");
  }

  private long sessions(String condition) {
    return f.db.number(
        "select count(*) from pg_stat_activity where datname = current_database() and "
            + condition);
  }

  private static TransactionRunner application(TestLedger db, String session) {
    return (work, last) -> {
      try (Connection connection = db.connection()) {
        execute(connection, session);
        connection.setAutoCommit(false);
        work.run(connection);
        last.run(connection);
        connection.commit();
      }
    };
  }

  private static String text(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      rows.next();
      return rows.getString(1);
    }
  }
}
