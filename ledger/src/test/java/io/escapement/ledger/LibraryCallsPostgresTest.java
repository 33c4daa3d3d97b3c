package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The SQL that the Python and Node libraries share. Their own tests cover its ordinary use. */
class LibraryCallsPostgresTest {

  @RegisterExtension private final TestLedger db = TestLedger.reused();

  @Test
  void aLastTryIsLeasedOnlyForAFreeHandlerAndKeepsItsPlace() {
    String prefetch =
        "select event_id || ' ' || attempt from internal_worker_prefetch('w', 'default', 9, '{work}', %d)";
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run("select define_kind('work', p_max_attempts => 1)");
      for (String id : List.of("a", "b", "c")) {
        sql.run("select submit('/s', '%s', 'acme', 'work', 'x')".formatted(id));
      }
      assertThat(sql.run(prefetch.formatted(0))).isEmpty();
      assertThat(sql.run(prefetch.formatted(1))).containsExactly("a 1");
      assertThat(sql.run(prefetch.formatted(2))).containsExactly("b 1", "c 1");

      sql.run("select define_kind('work', p_max_attempts => 2)");
      sql.run("select submit('/s', 'd', 'acme', 'work', 'x')");
      assertThat(sql.run(prefetch.formatted(0))).as("the control").containsExactly("d 1");
      assertThat(sql.run("select a::text from audit() a")).isEmpty();
    }
  }

  @Test
  void aProducerLeavesAKindAloneThatAWorkerIsJustCreating() {
    String declare = "select queues::text from internal_declare('/s', 'job', '%s', %s)";
    try (OwnerSession worker = new OwnerSession(db);
        OwnerSession producer = new OwnerSession(db)) {
      worker.run("begin");
      worker.run(declare.formatted("{\"queue\": \"own\"}", true));
      CompletableFuture<List<String>> queues =
          CompletableFuture.supplyAsync(
              () -> producer.run(declare.formatted("{\"queue\": \"s\"}", false)));
      await().until(() -> queues.isDone() || db.blockedSessions() == 1);
      worker.run("commit");
      assertThat(queues.join()).containsExactly("{own}");
    }
  }

  @Test
  void anotherApplicationLearnsNothingOfAKindOrItsRunningRequest() throws SQLException {
    db.execute(
        """
        select escapement.setup_application('stranger'),
          escapement.internal_declare('/s', 'work', '{"queue": "default"}', true);
        select escapement.submit('/s', 'a', 'acme', 'work', 'x')""");
    String token =
        db.column("select token from escapement.worker_fetch('w', 'default')").getFirst();
    String handled =
        """
        select escapement.internal_handled_requests('/s')::text
        where set_config('application_name', '%s', true) is not null"""
            .formatted(token);
    assertThat(db.column(handled)).containsExactly("{a}");
    assertThat(LoginSession.as(db, "stranger", handled)).containsExactly("{}");
    assertThatThrownBy(
            () ->
                LoginSession.as(
                    db,
                    "stranger",
                    "select escapement.internal_declare('/stranger', 'work', '{}', false)"))
        .hasMessageContaining("work");
  }

  @Test
  void theScriptForTestsInstallsALedgerInWhichTimePasses() throws IOException {
    try (TestLedger empty = TestLedger.createEmpty();
        OwnerSession sql = new OwnerSession(empty)) {
      empty.execute(LibrarySqlTest.script());
      sql.run(
          """
          select internal_declare('/s', 'work', '{"queue": "s"}', true);
          select schedule_task('/s', 'a', 'work', '1', 'acme', p_delay => '1 day')""");
      for (String time : List.of("23 hours", "1 hour")) {
        sql.run("select escapement_test.begin_advance('{work}', '%s')".formatted(time));
        assertThat(sql.run("select event_id from escapement_test.next_task()"))
            .hasSize(time.equals("1 hour") ? 1 : 0);
      }
    }
  }
}
