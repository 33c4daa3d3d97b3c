package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.handler;
import static io.escapement.dispatcher.DispatcherFixture.with;
import static io.escapement.dispatcher.DispatcherFixture.withKafka;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TestClock;
import io.micrometer.core.instrument.MeterRegistry;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Dispatchers that lose the database, the group or their session's settings. */
class OutageKafkaTest {

  @TempDir private Path directory;
  private DispatcherFixture fixture;

  @BeforeEach
  void open() {
    fixture = new DispatcherFixture(directory);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Another handler may begin when the lease has ended, whoever is to blame. */
  @Test
  void aHandlerIsInterruptedBeforeALeaseEndsThatCantBeRenewed() {
    fixture.operator.defineKind(
        KindDefinition.local("work").withLease(DispatcherFixture.LEASE), "test");
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch interrupted = new CountDownLatch(1);
    TestClock clock = TestClock.manual();
    fixture.submit(1, i -> request("a"));
    fixture.start(
        config(),
        clock,
        new Channels(List.of()),
        handler(
            task -> {
              begun.countDown();
              try {
                new CountDownLatch(1).await();
              } catch (InterruptedException e) {
                interrupted.countDown();
              }
              return new byte[0];
            }));
    await().until(() -> begun.getCount() == 0);
    cut();
    assertThat(interrupted.getCount()).isOne();
    clock.advance(DispatcherFixture.LEASE.minusMillis(250));
    await().until(() -> interrupted.getCount() == 0);
    fixture.db.execute("update escapement.task set cancel_requested = true");
    reconnect();
    fixture.awaitState("CANCELLED", 1);
  }

  @Tag("long")
  @Test
  void aProcessThatLosesOnlyItsDatabaseLeavesItsSlotsToOthersAndTakesThemBack() throws Exception {
    fixture.useBroker(2);
    Dispatcher cut = fixture.start(config(), handler(task -> new byte[0]));
    Dispatcher whole = fixture.start(fixture.config(), handler(task -> new byte[0]));
    await().until(() -> cut.stats().slots() == 128 && whole.stats().slots() == 128);
    cut();
    await().until(() -> whole.stats().slots() == 256);
    assertThat(cut.stats().state()).isEqualTo("WAITING");
    await().until(() -> cut.stats().slots() == 0);
    fixture.submit(100, i -> request("a" + i));
    fixture.awaitState("DONE", 100);
    reconnect();
    await().until(() -> cut.stats().slots() == 128);
  }

  /** The group waits for a member that was killed, for as long as its session lasts. */
  @Tag("long")
  @Test
  void aRestartedDispatcherWorksBeforeTheGroupGivesItSlots() throws Exception {
    fixture.useBroker(2);
    DispatcherConfig config =
        withKafka(
            withKafka(
                fixture.config(), "session.timeout.ms", DispatcherFixture.LONG_SESSION_MILLIS),
            "heartbeat.interval.ms",
            "3000");
    DispatcherProcess killed =
        fixture.startProcess("killed", config, KilledDispatcherCrashTest.Done.class);
    await().until(() -> killed.slots() == 256);
    fixture.kill(killed);
    fixture.submit(50, i -> request("a" + i));
    Dispatcher next = fixture.start(config, handler(task -> new byte[0]));
    fixture.awaitState("DONE", 50);
    assertThat(next.stats().slots()).isZero();
  }

  @Tag("long")
  @Test
  void aCompletionThatTheLedgerRefusesIsCountedAsAFailure() {
    MeterRegistry meters = fixture.db.meters();
    fixture.start(
        fixture.config(),
        new TransactionalHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task, Connection connection) throws Exception {
            try (Statement statement = connection.createStatement()) {
              statement.execute("rollback");
            }
            return HandlerResult.done(null);
          }
        });
    fixture.submit(1, i -> request("a" + i));
    await()
        .until(() -> meters.find("escapement.attempts").tag("outcome", "failed").counter() != null);
    assertThat(meters.find("escapement.attempts").tag("outcome", "completed").counter()).isNull();
  }

  /** Anything that a handler sets must not meet the next one. */
  @Test
  void aHandlersSessionIsCleanForTheNext() {
    fixture.start(
        fixture.config(),
        new TransactionalHandler() {
          @Override
          public String kind() {
            return "work";
          }

          @Override
          public HandlerResult handle(Task task, Connection connection) throws Exception {
            try (Statement statement = connection.createStatement()) {
              String found;
              try (ResultSet row =
                  statement.executeQuery(
                      "select current_setting('search_path') || current_setting('role')"
                          + " || coalesce(to_regclass('pg_temp.mine')::text, '')")) {
                row.next();
                found = row.getString(1);
              }
              statement.execute("create temp table mine (x int)");
              statement.execute("set search_path = nonsense");
              return HandlerResult.done(found.getBytes(java.nio.charset.StandardCharsets.UTF_8));
            }
          }
        });
    // More than twice as many as there are sessions.
    fixture.submit(30, i -> request("a" + i));
    fixture.awaitState("DONE", 30);
    assertThat(
            fixture.db.column("select distinct convert_from(bytes, 'UTF8') from escapement.effect"))
        .containsExactly("\"$user\", publicnone");
  }

  /** With a login of its own, which can be locked out. */
  private DispatcherConfig config() {
    fixture.db.execute(
        "do $$ begin create role cut login superuser password 'cut';"
            + " exception when duplicate_object then alter role cut login; end $$");
    DispatcherConfig config = fixture.config();
    LedgerConfig all = config.ledger();
    return with(
        config,
        Map.of(
            "ledger",
            new LedgerConfig(
                all.url(),
                "cut",
                "cut",
                all.poolSize(),
                Duration.ofSeconds(1),
                all.statementTimeout(),
                all.lockTimeout())));
  }

  private void cut() {
    fixture.db.execute("alter role cut nologin");
    String terminate =
        "select count(pg_terminate_backend(pid)) from pg_stat_activity where usename = 'cut'";
    await().until(() -> fixture.db.number(terminate) == 0);
  }

  private void reconnect() {
    fixture.db.execute("alter role cut login");
  }
}
