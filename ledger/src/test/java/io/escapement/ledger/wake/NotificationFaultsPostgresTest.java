package io.escapement.ledger.wake;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.embedded.EmbeddedDatabase;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.MigratedServer;
import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.TestPgBouncer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The queue of notifications belongs to the whole server, so these tests have their own. */
@Tag("long")
@Execution(ExecutionMode.SAME_THREAD)
class NotificationFaultsPostgresTest {

  private static final String ENQUEUE =
      "select setval('next_wake_up', 1), enqueue('/app', random()::text, 'work', 'a', 'acme'); ";
  private static final String LISTENERS =
      """
      from pg_stat_activity
      where datname = current_database() and application_name = 'escapement-listener'""";

  private static EmbeddedDatabase server;

  private final List<String> heard = new CopyOnWriteArrayList<>();
  private TestLedger db;
  private OwnerSession sql;
  private Runnable unsubscribe = () -> {};

  @BeforeAll
  static void startServer() {
    server =
        MigratedServer.start(
            Map.of("max_notify_queue_pages", "64", "max_prepared_transactions", "2"));
  }

  @AfterAll
  static void stopServer() throws Exception {
    server.close();
  }

  @BeforeEach
  void open() {
    db = TestLedger.createOn(server);
    sql = new OwnerSession(db);
    sql.run("select define_kind('work')");
  }

  @AfterEach
  void close() {
    unsubscribe.run();
    sql.close();
  }

  @Test
  void aFullQueueFailsNoCommit() {
    try (OwnerSession stuck = new OwnerSession(db)) {
      stuck.run("listen other");
      stuck.run("begin");
      for (int size : List.of(7000, 100, 1)) {
        assertThatThrownBy(
                () -> {
                  for (int i = 0; i < 1000; i++) {
                    sql.run("select pg_notify('other', repeat('x', " + size + "))");
                  }
                })
            .hasStackTraceContaining("too many notifications");
      }

      sql.run("begin; " + ENQUEUE);
      sql.run("commit");
      sql.run("select internal_send_wake_ups('requests 1')");

      sql.run(
          """
          create or replace function internal_send_wake_ups(p_lines text) returns void
          language sql as $$ select pg_notify('escapement_requests', p_lines) $$""");
      sql.run("begin; " + ENQUEUE);
      assertThatThrownBy(() -> sql.run("commit"))
          .as("the control")
          .hasStackTraceContaining("too many notifications");
    }
    assertThat(sql.number("select count(*) from enqueued")).isOne();
  }

  @Test
  void aTransactionCanStillBePreparedAndAnOrdinaryCommitStillWakes() throws SQLException {
    try (Notifications notifications = new Notifications(db)) {
      for (String early : List.of("", "set constraints all immediate; ")) {
        sql.run("begin; " + ENQUEUE + early);
        sql.run("prepare transaction 'xa'");
        sql.run("commit prepared 'xa'");
      }
      assertThat(notifications.take()).isEmpty();

      sql.run("begin; " + ENQUEUE);
      sql.run("commit");
      assertThat(notifications.take()).hasSize(1);
    }
    assertThat(sql.number("select count(*) from enqueued")).isEqualTo(3);
    assertThatThrownBy(() -> sql.run("begin; notify other; prepare transaction 'xa'"))
        .as("the control")
        .hasStackTraceContaining("cannot PREPARE");
  }

  @Test
  void aSessionThatBypassesTheSynchronousStandbySendsNothing() throws SQLException {
    try (Notifications notifications = new Notifications(db)) {
      sql.run("set synchronous_commit = local");
      sql.run("begin; " + ENQUEUE);
      sql.run("commit");
      assertThat(notifications.take()).as("the control").hasSize(1);

      setStandby("away");
      try {
        sql.run("begin; " + ENQUEUE);
        sql.run("commit");
      } finally {
        setStandby("");
      }
      assertThat(notifications.take()).isEmpty();
    }
  }

  private void setStandby(String name) {
    sql.run("alter system set synchronous_standby_names = '" + name + "'");
    sql.run("select pg_reload_conf()");
    await().until(() -> sql.run("show synchronous_standby_names").contains(name));
  }

  @Test
  void aListenerRecoversEachTimeSaysSoAndLeavesNoConnection() {
    subscribe(new ProcessWakeUps(db.config()));
    for (int round = 1; round <= 3; round++) {
      int connects = round;
      await().until(() -> heard.stream().filter("listening"::equals).count() == connects);
      requireHeard("requests " + round);
      await().until(() -> sql.number("select count(*) " + LISTENERS) == 1);
      if (round < 3) {
        sql.run("select pg_terminate_backend(pid) " + LISTENERS);
      }
    }

    unsubscribe.run();
    await().until(() -> sql.number("select count(*) " + LISTENERS) == 0);
  }

  @Test
  void aListenerReplacesAConnectionThatHasDiedSilently() throws Exception {
    subscribe(new ProcessWakeUps(db.config(), Duration.ofSeconds(1)));
    await().until(() -> heard.contains("listening"));
    long backend = sql.number("select max(pid) " + LISTENERS);
    heard.clear();

    signal("-STOP", backend);
    try {
      await().until(() -> heard.contains("listening"));
      requireHeard("requests 1");
    } finally {
      signal("-CONT", backend);
    }
    await().until(() -> sql.number("select count(*) " + LISTENERS) == 1);
  }

  @Test
  void aReadOnlyServerIsAskedMoreAndMoreRarely() {
    sql.run(
        "alter database %s set default_transaction_read_only = on"
            .formatted(sql.run("select current_database()").getFirst()));
    Listener listener = new Listener(db.config(), Duration.ofSeconds(10), heard::add);

    assertThat(Stream.generate(listener::runOnce).limit(9).map(Duration::toMillis))
        .containsExactly(100L, 200L, 400L, 800L, 1_600L, 3_200L, 6_400L, 10_000L, 10_000L);

    assertThat(heard).isEmpty();
    await().until(() -> sql.number("select count(*) " + LISTENERS) == 0);
  }

  @Test
  void onAStandbyItListensOnlyAfterThePromotion(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("data");
    EmbeddedDatabase.start(data, 0).close();
    Files.createFile(data.resolve("standby.signal"));
    try (EmbeddedDatabase standby = EmbeddedDatabase.start(data, 0)) {
      LedgerConfig config = LedgerConfig.of(standby.jdbcUrl("postgres"), "postgres", "");
      Listener listener = new Listener(config, Duration.ofSeconds(10), heard::add);
      assertThat(Stream.generate(listener::runOnce).limit(3).map(Duration::toMillis))
          .containsExactly(100L, 200L, 400L);
      assertThat(heard).isEmpty();

      subscribe(new ProcessWakeUps(config));
      standby.execute("postgres", "select pg_promote()");
      await().until(() -> heard.contains("listening"));
    }
  }

  @Test
  void behindAPoolerOnlyASessionOfItsOwnListens() {
    try (TestPgBouncer bouncer =
        TestPgBouncer.inFrontOf(db.config()).set("default_pool_size", "1").start()) {
      Listener listener =
          new Listener(bouncer.pooled(db.config()), Duration.ofSeconds(10), heard::add);
      assertThat(listener.runOnce()).hasMinutes(5);
      assertThat(heard).isEmpty();
    }
    try (TestPgBouncer bouncer =
        TestPgBouncer.inFrontOf(db.config()).set("pool_mode", "session").start()) {
      subscribe(new ProcessWakeUps(bouncer.pooled(db.config())));
      await().until(() -> heard.contains("listening"));
      requireHeard("requests 1");
    }
  }

  @Test
  void aWakeUpOfThisProcessIsReceivedOnce() {
    WakeUps wakeUps = new ProcessWakeUps(db.config());
    subscribe(wakeUps);
    await().until(() -> heard.contains("listening"));

    wakeUps.deliver("requests 1\n");
    sql.run("select internal_send_wake_ups('requests 1')");
    requireHeard("requests 2");

    assertThat(heard).containsExactly("listening", "requests 1", "requests 2");
  }

  private void subscribe(WakeUps wakeUps) {
    unsubscribe = wakeUps.subscribe((line, own) -> !heard.add(line));
  }

  private void requireHeard(String line) {
    sql.run("select internal_send_wake_ups('" + line + "')");
    await().until(() -> heard.contains(line));
  }

  private static void signal(String name, long pid) throws Exception {
    assertThat(new ProcessBuilder("kill", name, "" + pid).start().waitFor()).isZero();
  }
}
