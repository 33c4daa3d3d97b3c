package io.escapement.tasks;

import static io.escapement.ledger.LoginSession.column;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.Sql;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TestPgBouncer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** A caller of {@code awaitResult} that has only its own connection. */
class WaitOnConnectionPostgresTest {

  @TaskKind("shop.pack")
  record Pack(long id) {}

  private static final String CHANNELS = "select pg_listening_channels()";

  @AutoClose("drop")
  private final TestLedger db = TestLedger.create();

  @AutoClose private Connection connection;
  private FutureTask<?> waiting;

  /**
   * The task is done at the thousandth poll. Without wake-ups, that takes longer than any test
   * waits.
   */
  @BeforeEach
  void countPolls() throws SQLException {
    db.execute(
        """
        create sequence public.polls;
        create or replace function escapement.internal_poll_result(p_source text, p_id text,
          p_kind text, p_wait interval default null)
        returns table (state text, result bytea, failure text) language sql
        as $$ select case when nextval('public.polls') >= 1000 then 'DONE' else 'RUNNING' end, null::bytea, null $$""");
    connection = db.connection();
    waitOn(connection);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void itIsWokenOnThatConnectionAndLeavesItAsItWas(boolean virtual) throws Exception {
    start(virtual);
    try (OwnerSession sql = new OwnerSession(db)) {
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(
              () -> {
                sql.run("select pg_notify('escapement_ends', end_token('/shop', 'shop.pack/1'))");
                return waiting.isDone();
              });
    }
    waiting.get();

    assertThat(connection.unwrap(PGConnection.class).getNotifications()).isEmpty();
    assertThat(column(connection, CHANNELS)).isEmpty();
  }

  @Test
  void anInterruptEndsTheWaitAndTheListening() throws Exception {
    start(false).interrupt();

    assertThatThrownBy(waiting::get).hasCauseInstanceOf(InterruptedException.class);
    assertThat(column(connection, CHANNELS)).isEmpty();
  }

  @Test
  void aConnectionThatListensKeepsItsNotifications() throws Exception {
    Sql.execute(connection, "listen own");
    start(false);
    db.execute("notify own");
    long polls = polls();
    await().until(() -> polls() > polls + 1);
    db.execute("select setval('public.polls', 1000)");
    waiting.get();

    assertThat(connection.unwrap(PGConnection.class).getNotifications())
        .extracting(PGNotification::getName)
        .containsExactly("own");
    assertThat(column(connection, CHANNELS)).containsExactly("own");
  }

  @Test
  void itDoesNotListenInATransactionThatWasBegunInSql() throws Exception {
    Sql.execute(connection, "begin");
    Thread thread = start(false);
    await().until(() -> thread.getState() == Thread.State.TIMED_WAITING);
    db.execute("select setval('public.polls', 1000)");
    waiting.get();
  }

  @Tag("long")
  @Test
  void itDoesNotListenOnASessionThatAPoolerLends() throws Exception {
    try (TestPgBouncer bouncer =
            TestPgBouncer.inFrontOf(db.config()).set("default_pool_size", "1").start();
        Connection pooled = connect(bouncer.pooled(db.config()));
        Connection next = connect(bouncer.pooled(db.config()))) {
      waitOn(pooled);
      start(false);
      assertThat(column(next, CHANNELS)).isEmpty();
      db.execute("select setval('public.polls', 1000)");
      waiting.get();
    }
  }

  private static Connection connect(LedgerConfig to) throws SQLException {
    return DriverManager.getConnection(to.url(), to.user(), to.password());
  }

  private void waitOn(Connection own) {
    Tasks tasks = JdbcTasks.builder("shop").build().on(own);
    waiting =
        new FutureTask<>(() -> tasks.awaitResult(Pack.class, 1, String.class, Duration.ofHours(1)));
  }

  private Thread start(boolean virtual) {
    Thread thread = (virtual ? Thread.ofVirtual() : Thread.ofPlatform()).start(waiting);
    await().until(() -> polls() > 1);
    return thread;
  }

  private long polls() {
    return db.number("select last_value from public.polls");
  }
}
