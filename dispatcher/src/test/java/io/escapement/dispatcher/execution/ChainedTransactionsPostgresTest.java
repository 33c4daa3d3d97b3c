package io.escapement.dispatcher.execution;

import static io.escapement.dispatcher.execution.PoolFixture.charge;
import static io.escapement.dispatcher.execution.PoolFixture.execute;
import static io.escapement.dispatcher.execution.PoolFixture.handler;
import static io.escapement.dispatcher.execution.PoolFixture.number;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.Sql;
import io.escapement.ledger.dispatch.HandlerSession;
import io.escapement.ledger.dispatch.Observation;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Waiting tasks follow each other on one connection, and their marks are finalized together. */
class ChainedTransactionsPostgresTest {

  private static final Duration USUAL = Duration.ofMinutes(5);
  private static final String OPEN =
      "select count(*) from pg_stat_activity where datname = current_database() and state = 'idle in transaction'";

  @AutoClose private final PoolFixture f = new PoolFixture();

  @Test
  void manyTransactionsShareOneRowOfTheOutboxAndALockDelaysOnlyItsTask() {
    f.submit(20, i -> "tenant");
    f.serve(1, handler(1, PoolFixture::charge));
    f.claim();
    await().until(() -> f.inFlight.size() == 0);
    try (OwnerSession other = new OwnerSession(f.db)) {
      other.run("begin; select from task limit 1 for update");
      f.finisher.finish();
      other.run("commit");
    }
    f.finisher.finish();
    assertThat(f.groups()).hasSize(20);
    assertThat(
            f.db.column(
                "select regexp_count(events, 'COMPLETED') from escapement.outbox where starts_with(events, 'O') order by id"))
        .containsExactly("19", "1");
    assertThat(f.db.number(OPEN)).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"rollback", "rollback and chain"})
  void aHandlerThatEndsItsTransactionFailsAlone(String end) {
    List<String> sessions = new ArrayList<>();
    f.run(
        3,
        handler(
            1,
            (task, connection) -> {
              execute(connection, number(task) == 2 ? end : "");
              sessions.addAll(
                  Sql.list(
                      connection,
                      String.class,
                      "select concat(current_user, current_setting('app.tenant', true))"));
              execute(connection, "set app.tenant = 'acme'");
              return charge(task, connection);
            }));
    assertThat(f.others()).containsExactly("2 SCHEDULED FAILED 1");
    assertThat(f.fees()).containsExactly(1, 3);
    assertThat(sessions).hasSize(3).containsOnly("postgres");
  }

  @Test
  void theResetKeepsTheDurabilityOfTheComingCommitOnly() {
    try (OwnerSession session = new OwnerSession(f.db)) {
      assertThat(
              session.run(
                  "begin; set synchronous_commit = remote_apply; select internal_reset_session(null); show synchronous_commit"))
          .containsExactly("remote_apply");
      assertThat(session.run("commit; show synchronous_commit")).doesNotContain("remote_apply");
    }
  }

  @Test
  void marksAreFinalizedAfterAFailedCall() {
    String right = "execute on function escapement.internal_finalize_marks";
    f.db.execute("revoke " + right + " from escapement_dispatcher");
    f.run(1, handler(1, PoolFixture::charge));
    assertThat(f.db.column("select state from escapement.task")).containsExactly("CLAIMED");
    f.db.execute("grant " + right + " to escapement_dispatcher");
    f.finisher.finish();
    assertThat(f.others()).isEmpty();
  }

  @Test
  void noJdbcObjectOrPropertyReachesTheNextTask() {
    List<Connection> connections = new ArrayList<>();
    List<Statement> statements = new ArrayList<>();
    f.run(
        3,
        handler(
            1,
            (task, connection) -> {
              connections.forEach(
                  old ->
                      assertThatThrownBy(old::createStatement).hasMessageContaining("has ended"));
              statements.forEach(
                  old -> assertThatThrownBy(() -> old.execute("")).hasMessageContaining("closed"));
              assertThat(connection.getNetworkTimeout()).isPositive();
              connections.add(connection);
              statements.add(connection.createStatement());
              if (number(task) == 2) {
                connection.setNetworkTimeout(Runnable::run, 0);
              }
              return charge(task, connection);
            }));
    assertThat(f.others()).isEmpty();
  }

  @Test
  void aTransactionIsUsedOnlyForAnEarlierClaimWithTheSameTimeout() {
    f.submit(4, i -> "tenant");
    try (HandlerSession session = f.ledger.transactions().session(() -> true)) {
      assertThat(beganEarly(session, USUAL, Instant.EPOCH)).isFalse();
      assertThat(beganEarly(session, USUAL, f.ledger.clock())).isFalse();
      assertThat(beganEarly(session, USUAL.plusMinutes(1), Instant.EPOCH)).isFalse();
      await("the control")
          .until(
              () -> {
                f.submit(1, i -> "tenant");
                return beganEarly(session, USUAL.plusMinutes(1), Instant.EPOCH);
              });
    }
    assertThat(f.db.number(OPEN)).isZero();
  }

  @Test
  void aChainReturnsItsConnectionAlthoughTasksWait() {
    try (HandlerSession session = f.ledger.transactions().session(() -> true)) {
      await()
          .until(
              () -> {
                f.submit(1, i -> "tenant");
                return beganEarly(session, USUAL, Instant.EPOCH) && !session.isChained();
              });
      assertThat(f.db.number(OPEN)).isZero();
    }
  }

  @Test
  void theFinishersLastTurnLetsTheNextTaskOfAKeyStart() {
    f.db.execute(
        """
        select escapement.set_key_mode('work', 'ORDERED');
        select escapement.submit('/test', n::text, 'acme', 'work', 'v', 'key') from generate_series(1, 2) n""");
    f.serve(1, handler(1, PoolFixture::charge));
    f.claim();
    f.awaitFinished();
    assertThat(f.fees()).containsExactly(1);
    assertThat(f.db.number("select count(*) from escapement.task where due_at <= now()")).isOne();
  }

  /** Completes a task; returns whether its transaction was open already. */
  private boolean beganEarly(HandlerSession session, Duration timeout, Instant claimedAt) {
    long task = f.db.number("select task_id from public.claim_next('w', 'default', 1)");
    Instant before = f.ledger.clock();
    List<Instant> began = new ArrayList<>();
    f.ledger
        .transactions()
        .complete(
            timeout,
            claimedAt,
            session,
            null,
            () -> false,
            connection -> {
              began.addAll(Sql.list(connection, Instant.class, "select now()"));
              return List.of(Observation.completed(task, 1, new byte[0]));
            });
    return began.getFirst().isBefore(before);
  }
}
