package io.escapement.ledger;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** {@code complete} has a short way for one task, which must differ in nothing but its cost. */
class CompletePostgresTest {

  @RegisterExtension final TestLedger db = TestLedger.reused();
  @AutoClose private final OwnerSession sql = new OwnerSession(db);

  private String task;

  @BeforeEach
  void claim() {
    db.submit(db.ingest(), request("a\\b").tenant("\\N").build());
    DatabaseClock.stop(db);
    task = sql.run("select task_id from claim_due('me', 'default', null, null, 1)").getFirst();
  }

  @Test
  void oneTaskLeavesTheSameRowsAsWithObserve() {
    List<String> observed =
        rowsAfter("select observe('{%s}', '{1}', '{COMPLETED}', p_effects => '{done}')");
    assertThat(rowsAfter("select complete('{%s}', '{1}', '{done}')"))
        .hasSize(5)
        .isEqualTo(observed);
  }

  @Test
  void anotherAttemptOrALoginThatHasLostItsGrantIsRefused() {
    String login = "shop_" + UUID.randomUUID().toString().substring(0, 8);
    sql.run("create role " + login + " in role escapement_dispatcher");
    sql.run("select grant_kind('" + login + "', 'w*')");
    String complete = "set local session authorization " + login + "; select complete('{%s}', ";
    assertThat(rowsAfter(complete + "'{1}')")).anyMatch(row -> row.contains("DONE"));
    assertThatThrownBy(() -> rowsAfter(complete + "'{2}')")).hasStackTraceContaining("the lease");
    sql.run("select grant_kind('" + login + "', 'w*', p_claim => false)");
    assertThatThrownBy(() -> rowsAfter(complete + "'{1}')")).hasStackTraceContaining("the lease");
  }

  private List<String> rowsAfter(String call) {
    sql.run("begin");
    try {
      sql.run(call.formatted(task));
      sql.run("reset session authorization");
      return sql.run(
          """
          select t::text from task t
          union all select a::text from attempt a
          union all select (task_id, attempt, bytes)::text from effect
          union all select (tenant, state, tasks, bytes)::text from release_slip
          union all select events from outbox where starts_with(events, 'O')""");
    } finally {
      sql.run("rollback");
    }
  }
}
