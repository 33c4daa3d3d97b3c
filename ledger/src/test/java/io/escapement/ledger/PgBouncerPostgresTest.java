package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static io.escapement.ledger.dispatch.DueClaims.claimDue;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.CompletionAnswer;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.HandlerSession;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.WorkFilter;
import io.escapement.ledger.operations.OperatorLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** PgBouncer has one server connection here, so all its clients share a session. */
@Tag("long")
class PgBouncerPostgresTest {

  /** Twice as many as the driver needs to prepare and describe a statement. */
  private static final int CALLS = 12;

  private static final String GUARDS =
      """
      select concat_ws(' ', current_user, current_setting('transaction_isolation'),
        current_setting('statement_timeout'), current_setting('lock_timeout'),
        current_setting('idle_in_transaction_session_timeout'),
        current_setting('client_connection_check_interval'), current_setting('tcp_user_timeout')""";

  private static final String SESSION =
      GUARDS
          + """
          , current_setting('search_path'), current_setting('application_name'),
            nullif(current_setting('shop.customer', true), ''),
            nullif(current_setting('escapement.command', true), ''),
            (select count(*) from pg_class where relnamespace = pg_my_temp_schema()),
            (select count(*) from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()),
            (select count(*) from pg_cursors where is_holdable),
            (select count(*) from pg_listening_channels()),
            (select count(*) from pg_prepared_statements))""";

  private static final String UNTOUCHED =
      "postgres serializable 0 0 0 0 0 \"$user\", public shop 0 0 0 0 0";

  private static final String LITTER =
      """
      set shop.customer = 'ann'; set search_path = pg_catalog; set lock_timeout = 7;
      create temporary table basket (item int); select pg_advisory_lock(7); listen orders;
      declare items cursor with hold for select 1; set role pg_monitor""";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  private TestPgBouncer bouncer;
  private LedgerConfig pooled;

  @BeforeEach
  void start() {
    String database = db.column("select current_database()").getFirst();
    db.execute(
        """
        alter database %1$s set default_transaction_isolation = serializable;
        alter database %1$s set datestyle = german"""
            .formatted(database));
    bouncer = TestPgBouncer.inFrontOf(db.config()).set("default_pool_size", "1").start();
    pooled = bouncer.pooled(db.config());
  }

  @AfterEach
  void stop() {
    if (bouncer != null) {
      bouncer.close();
    }
  }

  @Test
  void aPoolerIsDetected() throws SQLException {
    try (Connection through = Connections.connect(pooled);
        Connection direct = Connections.connect(db.config())) {
      assertThat(Connections.isPooled(through)).isTrue();
      assertThat(Connections.isPooled(direct)).isFalse();
    }
  }

  @Test
  void negativeControlWhatAClientLeavesInItsSessionReachesTheNext() throws SQLException {
    assertThat(asStranger(SESSION)).isEqualTo(UNTOUCHED);
    asStranger(LITTER + "; select ''");
    assertThat(asStranger(SESSION))
        .isEqualTo("pg_monitor serializable 0 7ms 0 0 0 pg_catalog shop ann 1 1 1 1 0");
  }

  @Test
  void aSetupThatIsRefusedLeavesNothingInTheSession() throws SQLException {
    assertThatThrownBy(() -> new ApplicationSetup("shop", "shop", false).run(pooled, "slot", "pw"))
        .hasMessageContaining("set ledger.direct-url");
    assertThat(asStranger(SESSION)).isEqualTo(UNTOUCHED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyCallHasTheRoleAndTheTimeoutsAndNobodyElseDoes(boolean throughPooler)
      throws SQLException {
    String expected = "escapement_operator read committed 30s 10s 30s 1s 30000";
    // With a null and a result of unknown size, the driver splits a prepared call in two.
    String guards = GUARDS + ", ?::text)";
    try (TestOperator operator =
        new TestOperator(throughPooler ? pooled : db.config(), db.meters())) {
      for (int i = 0; i < CALLS; i++) {
        assertThat(operator.run(guards, (Object) null)).containsExactly(expected);
        assertThat(operator.runAs("ann", guards, (Object) null)).containsExactly(expected);
        assertThatThrownBy(() -> operator.run("delete from escapement.task returning id"))
            .hasMessageContaining("permission denied");
        assertThat(operator.status().backlog()).isEmpty();
        assertThat(asStranger(SESSION)).isEqualTo(UNTOUCHED);
        asStranger("select set_config('role', 'none', false)");
      }
    }
  }

  @Test
  void callsWorkWithoutTheRightToUsePlpgsql() {
    db.execute("revoke usage on language plpgsql from public");
    try (TestOperator operator = new TestOperator(pooled, db.meters())) {
      assertThat(operator.run("select current_user")).containsExactly("escapement_operator");
    }
  }

  @Test
  void aDeclarationHasTheRoleOnlyForItsTransaction() throws SQLException {
    try (DispatchLedger ledger = new DispatchLedger(pooled)) {
      String guards = ledger.declare(connection -> unchecked(connection, GUARDS + ")"));
      assertThat(guards).startsWith("escapement_dispatcher read committed 30s");
      assertThat(asStranger(SESSION)).isEqualTo(UNTOUCHED);
    }
  }

  @Test
  void statementsArePreparedOnlyOnDirectConnectionsOrIfTheUrlSaysSo() {
    assertThat(preparedStatements(db.config())).isPositive();
    assertThat(preparedStatements(pooled)).isZero();
    assertThat(preparedStatements(pooled.withUrl(pooled.url() + "?prepareThreshold=3")))
        .isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void whatAHandlerLeavesInItsSessionReachesNobody(boolean fails) throws SQLException {
    try (IngestLedger ingest = new IngestLedger(pooled, db.meters());
        DispatchLedger ledger = new DispatchLedger(pooled.withPoolSize(1), db.meters())) {
      for (int i = 0; i < CALLS; i++) {
        ClaimedTask task = claim(ingest, ledger, "task" + i);
        CompletableFuture<String> next = new CompletableFuture<>();
        CompletionAnswer answer =
            OneTask.mark(
                ledger,
                null,
                () -> false,
                connection -> {
                  assertThat(
                          unchecked(connection, GUARDS + ", current_setting('application_name'))"))
                      .matches("postgres read committed \\w+ 10s 30s 1s 30000 escapement");
                  Sql.execute(connection, LITTER);
                  // It gets the server connection as soon as PgBouncer takes that back.
                  Connection stranger = stranger();
                  next.completeAsync(
                      () -> lastQuery(stranger, SESSION), Thread::startVirtualThread);
                  Sql.execute(connection, fails ? "select 1 / 0" : "select pg_sleep(0.01)");
                  return List.of(Observation.completed(task.task(), task.attempt(), new byte[0]));
                });
        assertThat(answer.toString()).contains(fails ? "division by zero" : "Committed");
        assertThat(next.join()).isEqualTo(UNTOUCHED);
      }
    }
    assertThat(db.number("select count(*) from escapement.effect")).isEqualTo(fails ? 0 : CALLS);
    assertThat(bouncer.log()).doesNotContain("WARNING");
  }

  @Test
  void aWaitingTaskDoesNotKeepThePoolersSession() throws SQLException {
    try (IngestLedger ingest = new IngestLedger(pooled, db.meters());
        DispatchLedger ledger = new DispatchLedger(pooled, db.meters());
        HandlerSession session = ledger.transactions().session(() -> true)) {
      ClaimedTask task = claim(ingest, ledger, "task");
      List<Observation> done =
          List.of(Observation.completed(task.task(), task.attempt(), new byte[0]));
      assertThat(
              ledger
                  .transactions()
                  .complete(
                      task.timeout(),
                      Instant.EPOCH,
                      session,
                      null,
                      () -> false,
                      connection -> done))
          .isInstanceOf(CompletionAnswer.Committed.class);
      assertThat(session.isChained()).isFalse();
      assertThat(asStranger(SESSION)).isEqualTo(UNTOUCHED);
    }
  }

  @Test
  void aWaitingHandlerIsKeptAliveAndAnAbandonedOneLosesItsLocks() {
    String backend =
        "select count(*) from pg_stat_activity join pg_locks using (pid)"
            + " where datname = current_database() and locktype = 'advisory' and ";
    AtomicBoolean abandoned = new AtomicBoolean();
    CompletableFuture<Void> keptAlive = new CompletableFuture<>();
    try (DispatchLedger ledger = new DispatchLedger(pooled, db.meters())) {
      CompletableFuture<CompletionAnswer> answer =
          CompletableFuture.supplyAsync(
              () ->
                  OneTask.mark(
                      ledger,
                      null,
                      abandoned::get,
                      connection -> {
                        Sql.execute(connection, "select pg_advisory_lock(7)");
                        keptAlive.join();
                        Sql.execute(connection, "set statement_timeout = 0; select pg_sleep(900)");
                        return List.of();
                      }),
              Thread::startVirtualThread);
      await()
          .until(
              () -> {
                ledger.transactions().watch();
                return db.number(backend + "state = 'idle in transaction' and query = ''") == 1;
              });
      keptAlive.complete(null);
      await().until(() -> db.number(backend + "wait_event = 'PgSleep'") == 1);

      abandoned.set(true);
      ledger.transactions().watch();
      ledger.transactions().watch();

      assertThat(answer.join()).isInstanceOf(CompletionAnswer.Aborted.class);
      await().until(() -> db.number(backend + "true") == 0);
      assertThat(ledger.kinds()).hasSize(1);
    }
  }

  private ClaimedTask claim(IngestLedger ingest, DispatchLedger ledger, String id) {
    db.submit(ingest, request(id).build());
    WorkFilter work = new WorkFilter(Set.of("work"), Set.of("local"));
    ClaimAnswer answer = claimDue(ledger, id, "default", work, 1).getFirst();
    return ((ClaimAnswer.Claimed) answer).lease();
  }

  private long preparedStatements(LedgerConfig config) {
    try (OperatorLedger operator = new OperatorLedger(config.withPoolSize(1), db.meters())) {
      for (int i = 0; i < CALLS; i++) {
        operator.clock();
      }
      return Long.parseLong(operator.run("select count(*) from pg_prepared_statements").getFirst());
    }
  }

  /** Another program with the same login. */
  private Connection stranger() throws SQLException {
    return Connections.connect(pooled, "ApplicationName", "shop", "prepareThreshold", "0");
  }

  private String asStranger(String sql) throws SQLException {
    return lastQuery(stranger(), sql);
  }

  private static String lastQuery(Connection connection, String sql) {
    try (connection) {
      return unchecked(connection, sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static String unchecked(Connection connection, String sql) {
    try {
      return Sql.list(connection, String.class, sql).getFirst();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
