package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariConfig;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.TransactionRunner;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.operations.OperatorLedger;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class ConnectionsPostgresTest {

  private interface Call {
    void run() throws SQLException;
  }

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @RegisterExtension private final TestLedger other = TestLedger.reused();

  @Tag("long")
  @Test
  void aServerThatFallsSilentWhileThePoolHasNoConnectionIsNamed() throws SQLException {
    try (Connection blocker = db.connection();
        LedgerPool pool = poolThatWaitsFor(blocker)) {
      assertThatThrownBy(new Ledger(pool, db.meters())::schema)
          .matches(ConnectionFailures::isOutage)
          .hasMessageContaining("PostgreSQL does not answer at " + db.config().url());
      blocker.rollback();
    }
  }

  /** HikariCP warns of an idle timeout in a pool that can't shrink. */
  @Test
  void onlyAPoolThatCanShrinkHasAShortIdleTimeout() {
    try (LedgerPool two = Connections.open(db.config().withPoolSize(2), Role.READER, db.meters());
        LedgerPool one = Connections.open(db.config().withPoolSize(1), Role.INGEST, db.meters())) {
      assertThat(two.getIdleTimeout()).isEqualTo(Duration.ofSeconds(30).toMillis());
      assertThat(one.getIdleTimeout()).isEqualTo(new HikariConfig().getIdleTimeout());
    }
  }

  @Test
  void aPoolOpensNoSpareConnectionWhileItStarts() throws SQLException {
    try (LedgerPool pool =
        Connections.open(db.config().withPoolSize(2), Role.READER, db.meters())) {
      try (Connection _ = pool.getConnection()) {
        await()
            .during(Duration.ofMillis(500))
            .until(() -> pool.getHikariPoolMXBean().getTotalConnections() == 1);
      }
      await()
          .until(
              () -> {
                pool.getConnection().close();
                return pool.getMinimumIdle() == 1;
              });
    }
  }

  /** The first socket is the probe's. */
  @Tag("long")
  @Test
  void aPoolThatLosesItsFirstConnectionFailsItsStartOrRecovers() {
    boolean started = false;
    for (int step = 1; step <= 10; step++) {
      String url = db.config().url() + "?" + CountingSockets.breaking(2, step);
      try (Ledger ledger = new Ledger(db.config().withUrl(url), Role.INGEST, db.meters())) {
        started = true;
        await().ignoreExceptionsMatching(ConnectionFailures::isOutage).untilAsserted(ledger::clock);
      } catch (LedgerUnavailableException e) {
        started = false;
        assertThat(e)
            .matches(ConnectionFailures::isOutage)
            .hasMessageContaining("PostgreSQL does not answer");
      }
    }
    assertThat(started).as("the last step is after the start").isTrue();
  }

  @Test
  void aLoginThatIsLockedBetweenTheProbeAndThePoolsStartIsNamed() {
    String login = db.column("select current_database() || '_locked'").getFirst();
    db.execute("create role " + login + " superuser login");
    Runnable lock = () -> db.execute("alter role " + login + " nologin");
    String url = db.config().url() + "?" + CountingSockets.before(2, lock);
    Duration limit = Duration.ofMinutes(1);
    LedgerConfig config = new LedgerConfig(url, login, "", 1, limit, limit, limit);
    assertThatThrownBy(() -> new Ledger(config, Role.INGEST, db.meters()))
        .hasMessageStartingWith("ledger.user: ")
        .hasMessageContaining("rejects the login");
    db.execute("drop role " + login);
  }

  /** HikariCP's timeout has this cause if a new connection was lost while the pool checked it. */
  @Test
  void aConnectionThatIsLostDuringItsCheckIsNamed() throws SQLException {
    try (Connection connection = Connections.connect(db.config())) {
      db.execute("select pg_terminate_backend(" + Connections.backendPid(connection) + ", 60000)");
      assertThat(connection.isValid(60)).isFalse();
      Throwable closed = catchThrowable(connection::getTransactionIsolation);
      SQLException timeout = new SQLTransientConnectionException(new Exception(closed));
      assertThat(ConnectionFailures.describe(db.config().url(), timeout))
          .contains("PostgreSQL does not answer", "the connection was closed");
    }
  }

  /** HikariCP warns when it gives up waiting, so without a wait a healthy stop can warn. */
  @Tag("long")
  @Test
  void aPoolThatClosesWaitsForTheConnectionThatItIsOpening() throws SQLException {
    try (Connection blocker = db.connection()) {
      LedgerPool pool = poolThatWaitsFor(blocker);
      long startNanos = System.nanoTime();
      pool.close();
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThan(Duration.ofSeconds(1));
    }
  }

  /** Imitates Windows, which refuses one setting, and logs that it ignores the other. */
  @Test
  void settingsThatTheServersPlatformLacksAreLeftOut() {
    db.execute(
        """
        create sequence public.logged;
        grant usage on public.logged to public;
        create function public.set_config(text, text, boolean) returns text language plpgsql as $$
        begin
          if $1 = 'client_connection_check_interval' and $2 <> '0' then
            raise invalid_parameter_value;
          elsif $1 = 'tcp_user_timeout' then
            perform nextval('public.logged');
            return '0';
          end if;
          return pg_catalog.set_config($1, $2, $3);
        end $$""");
    LedgerConfig windows =
        db.config().withUrl(db.config().url() + "?currentSchema=public,pg_catalog");
    TransactionRunner managed =
        (work, last) -> {
          try (Connection connection = Connections.connect(windows)) {
            connection.setAutoCommit(false);
            work.run(connection);
          }
        };
    try (DispatchLedger worker = new DispatchLedger(windows, db.meters())) {
      assertThat(worker.preconditions().shortestGuardMillis()).isZero();
      List<String> limits = new ArrayList<>();
      for (TransactionRunner runner : Arrays.asList(null, managed)) {
        OneTask.mark(
            worker,
            runner,
            () -> false,
            connection -> {
              limits.addAll(
                  Sql.list(connection, String.class, "show idle_in_transaction_session_timeout"));
              return List.of();
            });
      }
      assertThat(limits).containsExactly("30s", "30s");
    }
    assertThat(db.number("select last_value from public.logged")).isOne();
    assertThat(db.dispatcher().preconditions().shortestGuardMillis()).isEqualTo(1000);
  }

  @Test
  void aCallTakesOneRoundTripAlsoWhenItIsPrepared() throws SQLException {
    LedgerConfig counted =
        db.config()
            .withPoolSize(1)
            .withUrl(db.config().url() + "?socketFactory=" + CountingSockets.class.getName());
    WorkFilter all = new WorkFilter(null, null);
    try (IngestLedger ingest = new IngestLedger(counted, db.meters());
        DispatchLedger worker = new DispatchLedger(counted, db.meters())) {
      List<Call> calls =
          List.of(
              () -> db.submit(ingest, request("a").build()),
              () -> ingest.decideEnqueued(null, false, 10),
              () -> worker.claims().claim("me", all, Set.of(1L), 3),
              () -> claimDue(worker, "me", "default", all, 10),
              () ->
                  worker
                      .discovery()
                      .horizon("default", List.of(1), all, Instant.EPOCH, Instant.now(), 9),
              () -> worker.discovery().reclaim("default", List.of(1), 10, OffsetDateTime.MIN),
              () -> worker.attempts().renew(List.of()),
              () -> worker.attempts().observe(List.of()));
      for (int i = 0; i < calls.size(); i++) {
        assertThat(roundTrips(calls.get(i))).as("call %d", i).isEqualTo(1);
      }
    }
    try (Connection plain = Connections.connect(counted)) {
      assertThat(roundTrips(() -> Sql.execute(plain, "begin; select ?::text; end", (Object) null)))
          .as("negative control: the driver splits statements with an untyped argument")
          .isGreaterThan(1);
    }
  }

  /** The least of some prepared calls, because the pool tests a connection after a pause. */
  private static int roundTrips(Call call) throws SQLException {
    int least = Integer.MAX_VALUE;
    for (int i = 0; i < 10; i++) {
      int before = CountingSockets.roundTrips();
      call.run();
      least = i < 6 ? least : Math.min(least, CountingSockets.roundTrips() - before);
    }
    return least;
  }

  @Test
  void aPreparedCallSurvivesAMigrationThatChangesItsResultType() {
    db.execute("create view n as select 1::int4 as n; grant select on n to public");
    try (OperatorLedger operator = new OperatorLedger(db.config().withPoolSize(1), db.meters())) {
      for (int i = 0; i < 10; i++) {
        operator.run("select n from n");
      }
      db.execute("drop view n; create view n as select 2::int8 as n; grant select on n to public");
      assertThat(operator.run("select n from n")).containsExactly("2");
    }
  }

  @Test
  void aReadOnlyDatabaseIsRefusedExceptForReading() {
    readOnly(db);
    assertThatThrownBy(db::dispatcher)
        .isInstanceOf(LedgerUnavailableException.class)
        .hasMessageContainingAll("ledger.url", "read-only", "default_transaction_read_only");
    assertThat(db.reader().status().backlog()).isEmpty();
  }

  /** Each host is a PgBouncer, which calls its own database "ledger". */
  @Test
  void callsLeaveAHostThatHasBecomeReadOnlyWithoutClosingItsConnections() {
    try (TestPgBouncer a = host(db);
        TestPgBouncer b = host(other)) {
      String url =
          "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/ledger".formatted(a.port(), b.port());
      try (OperatorLedger operator = new OperatorLedger(db.config().withUrl(url), db.meters())) {
        operator.run("select escapement.set_tenant('before')");
        readOnly(db);
        await()
            .ignoreException(LedgerException.class)
            .until(() -> !operator.run("select escapement.set_tenant('after')").isEmpty());
      }
    }
    String tenants = "select tenant from escapement.budget where tenant <> ''";
    assertThat(db.column(tenants)).containsExactly("before");
    assertThat(other.column(tenants)).containsExactly("after");
  }

  @Tag("long")
  @Test
  void aHostThatAcceptsConnectionsAndSaysNothingIsPassedOver() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      String url = db.config().url().replace("//", "//127.0.0.1:" + silent.getLocalPort() + ",");
      // Longer than the test may take, so only the limit for connecting can end the wait.
      Duration hour = Duration.ofHours(1);
      LedgerConfig config =
          new LedgerConfig(url, "postgres", "postgres", 1, Duration.ofSeconds(2), hour, hour);
      try (DispatchLedger worker = new DispatchLedger(config, db.meters())) {
        await().ignoreException(LedgerException.class).until(() -> worker.kinds().size() == 1);
      }
    }
  }

  @Test
  void aDatabaseThatHasBecomeReadOnlyCountsAsUnreachable() {
    try (TestPgBouncer a = host(db)) {
      Duration second = Duration.ofSeconds(1);
      Duration minute = Duration.ofMinutes(1);
      LedgerConfig config =
          new LedgerConfig(a.jdbcUrl("ledger"), "postgres", "postgres", 1, second, minute, minute);
      try (OperatorLedger operator = new OperatorLedger(config, db.meters())) {
        await().ignoreException(LedgerException.class).until(() -> operator.clock() != null);
        readOnly(db);
        await()
            .untilAsserted(
                () ->
                    assertThatThrownBy(() -> operator.run("select escapement.set_tenant('a')"))
                        .hasMessageContaining("default_transaction_read_only"));
        // A query that succeeded would end the outage.
        assertThatThrownBy(operator::clock).isInstanceOf(LedgerException.class);
        assertThat(operator.sql.unreachableFor()).isPositive();
      }
    }
  }

  private static TestPgBouncer host(TestLedger ledger) {
    URI server = URI.create(ledger.config().url().substring("jdbc:".length()));
    return TestPgBouncer.builder()
        .database(
            "ledger",
            "host=127.0.0.1 port=%d dbname=%s"
                .formatted(server.getPort(), server.getPath().substring(1)))
        .login("postgres", "postgres")
        .start();
  }

  /** An empty pool, whose attempt to connect hangs until the blocker's transaction ends. */
  private LedgerPool poolThatWaitsFor(Connection blocker) throws SQLException {
    LedgerConfig usual = db.config();
    String url = usual.url() + "?connectTimeout=120&socketTimeout=120";
    Duration limit = Duration.ofMillis(250);
    LedgerConfig config =
        new LedgerConfig(url, usual.user(), usual.password(), 1, limit, limit, limit);
    LedgerPool pool = new LedgerPool(config, Role.READER, TransactionSettings.NONE, db.meters());
    blocker.setAutoCommit(false);
    Sql.execute(blocker, "lock table pg_proc");
    pool.evictAll();
    await().untilAsserted(() -> assertThatThrownBy(() -> pool.getConnection().close()));
    return pool;
  }

  /** For new sessions. It ends the others, which PgBouncer hides from its idle clients. */
  private static void readOnly(TestLedger ledger) {
    String name = ledger.column("select current_database()").getFirst();
    ledger.execute("alter database " + name + " set default_transaction_read_only = on");
    ledger.execute(
        "select pg_terminate_backend(pid, 60000) from pg_stat_activity"
            + " where datname = current_database() and pid <> pg_backend_pid()");
  }
}
