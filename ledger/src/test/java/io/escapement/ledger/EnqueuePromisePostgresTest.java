package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A committed request is decided in its turn, or it is visible why not. */
class EnqueuePromisePostgresTest {
  @RegisterExtension private final TestLedger db;
  @AutoClose private final OwnerSession sql;

  EnqueuePromisePostgresTest(TestInfo test) {
    db = TestLedger.reusedUnlessMarked(test);
    sql = new OwnerSession(db);
  }

  @AfterEach
  void audit() {
    assertThat(sql.run("select detail from audit() union all select detail from audit(0, 100000)"))
        .isEmpty();
  }

  @Test
  void aTenantBeyondTheLimitWaitsAndIsReported() {
    sql.run("select set_limits(p_max_tenants => 2)");
    sql.run("select enqueue('/s', t, 'work', 'x', t) from unnest('{a,b,c}'::text[]) t");
    decide(10);
    assertThat(accepted()).containsExactly("a", "b");
    assertThat(problems("ENQUEUED_WAITING")).isEmpty();
    sql.run("update enqueued set enqueued_at = now() - interval '61 s'");
    assertThat(problems("ENQUEUED_WAITING"))
        .singleElement()
        .asString()
        .contains("limit of tenants", "c of /s", "p_max_tenants => 4");
    sql.run("select cancel('/s', 'a')");
    decide(10);
    assertThat(accepted()).containsExactly("a", "b", "c");
  }

  @Test
  void tenantsAreDecidedInTurns() {
    enqueue("a", 100, 1);
    List.of("b", "c", "d").forEach(tenant -> enqueue(tenant, 5, 1));
    decide(2);
    decide(2);
    assertThat(accepted()).containsExactly("a1", "b1", "c1", "d1");
    decide(40);
    assertThat(accepted()).hasSize(44).contains("b5", "c5", "d5");
  }

  @Test
  void aLargeCommitDelaysNoOtherOfItsTenantUnlessThatRepeatsAnId() {
    enqueue("a", 100, 1);
    sql.run("select enqueue('/s', 'timer', 'work', 'x', 'a')");
    sql.run("select enqueue('/s', 'a100', 'work', 'other', 'a')");
    decide(6);
    assertThat(accepted()).containsExactly("a1", "a2", "a3", "a4", "a5", "timer");
  }

  @Test
  void aSmallerRequestDoesNotTakeTheIdOfOneThatWaits() {
    sql.run("select set_tenant('a', 10, 100)");
    enqueue("a", 1, 200);
    decide(10);
    enqueue("a", 1, 1);
    decide(10);
    sql.run("select set_tenant('a', 10, 1000)");
    decide(10);
    assertThat(sql.run("select octet_length(value) from intent")).containsExactly("200");
    assertThat(sql.run("select decision from refusals")).containsExactly("conflict");
  }

  @Test
  void theSnapshotPassesNoRequestOfABacklogOrOfAnOpenTransaction() {
    String since = "null";
    try (OwnerSession open = new OwnerSession(db)) {
      open.run("begin; select enqueue('/s', 'late', 'work', 'x', 'z')");
      List.of("c", "b", "a").forEach(tenant -> enqueue(tenant, 5, 1));
      for (int call = 0; call < 8; call++) {
        since =
            sql.run("select quote_nullable(snapshot) from decide_enqueued(" + since + ", false, 2)")
                .getFirst();
        if (call == 3) {
          open.run("commit");
        }
      }
    }
    assertThat(accepted()).hasSize(16);
  }

  @Test
  void aSnapshotOrAClockOfAFailedServerStrandsNothing() {
    enqueue("a", 1, 1);
    sql.run("update enqueued set enqueued_at = now() + interval '1 hour'");
    sql.run("select decide_enqueued(format('%1$s:%1$s:', txid_current() + 100000), false, 10)");
    assertThat(accepted()).containsExactly("a1");
  }

  @Test
  @NewLedger
  void theWaitingRequestsOfAFullTenantAreNotReadAgain() {
    sql.run(
        """
        select set_tenant('full', 0);
        insert into enqueued (source, event_id, tenant, kind, value, waiting)
        select '/s', n, 'full', 'work', 'x', true from generate_series(1, 2000) n""");
    enqueue("a", 1, 1);
    assertThat(
            sql.rowsRead(
                "select decide_enqueued(null, false, 10), decide_enqueued(null, true, 10)"))
        .isLessThan(200);
    assertThat(accepted()).containsExactly("a1");
  }

  @Test
  void requestsThatDoNotFitHoldUpNoSmallerOnes() {
    sql.run(
        """
        select define_channel('push', 'IDEMPOTENT', '1 s');
        select define_kind('note', p_routing => 'PREFERENCE', p_channels => '{local,push}');
        select set_preference('a', 'anna', c, null, true) from unnest('{local,push}'::text[]) c;
        select set_tenant('a', 0, 1000);
        select enqueue('/s', 'two tasks', 'note', '', 'a', p_subject => 'anna')""");
    enqueue("a", 5, 2000);
    sql.run("select enqueue('/s', 'small', 'work', 'x', 'a')");
    decide(10);
    sql.run("select set_tenant('a', 1)");
    decide(2);
    assertThat(accepted()).containsExactly("small");
  }

  @Test
  void newRequestsDoNotTakeTheRoomOfWaitingOnesOrUndoTheirRescheduling() {
    sql.run("select set_tenant('a', 0)");
    enqueue("a", 3, 1);
    decide(10);
    sql.run("select set_tenant('a', 1), enqueue('/s', 'new', 'work', 'x', 'a')");
    decide(10);
    assertThat(accepted()).containsExactly("a1");
    sql.run("select reschedule_request('/s', 'a3', now() + '1 day')");
    sql.run("select set_tenant('a', 10), enqueue('/s', 'a3', 'work', 'x', 'a')");
    decide(10);
    assertThat(sql.run("select event_id from requests where due_at > now()")).containsExactly("a3");
  }

  @Test
  void aRequestThatCantBeStoredWaitsAloneAndIsReported() {
    sql.run("alter table intent add constraint odd check (event_id <> 'a2')");
    enqueue("a", 3, 1);
    // As an ingest process of the last release calls it after lock timeouts.
    sql.run("select decide_enqueued(null, false, 10, 'lock timeout')");
    assertThat(accepted()).containsExactly("a1", "a3");
    assertThat(problems("ENQUEUED_FAILING")).singleElement().asString().contains("a2 of /s", "odd");
    sql.run("alter table intent drop constraint odd; update enqueued set retry_at = now()");
    decide(10);
    assertThat(accepted()).containsExactly("a1", "a2", "a3");
  }

  @Test
  void refusalsStayVisibleUpToALimitForEachKind() {
    enqueue("a", 1, 1);
    enqueue("a", 1, 2);
    sql.run(
        """
        select define_kind('old');
        select enqueue('/hr', '1010', 'old', n::text, 'hr') from generate_series(1, 1010) n;
        select decide_enqueued(null, false, 256) from generate_series(1, 4)""");
    db.submit(db.ingest(), Requests.request("k").kind("misspelt").build());
    assertThat(sql.run("select event from history('/s', 'a1')"))
        .containsExactly("ACCEPTED", "CONFLICT", "SCHEDULED");
    assertThat(sql.run("select distinct event from history('/hr', '1010')")).contains("CONFLICT");
    assertThat(sql.run("select event from history('/test', 'k')")).containsExactly("INVALID");
    assertThat(problems("REFUSED"))
        .hasSize(3)
        .anyMatch(line -> line.contains("a1 of /s (conflict)"));
    assertThat(sql.number("select count(*) from refusals")).isEqualTo(1002);
    sql.run("update refusal set at = now() - interval '8 days'");
    assertThat(problems("REFUSED")).isEmpty();
    assertThat(sql.run("select forget(100); table refusals")).isEmpty();
  }

  @Test
  void aRequestThatIsSubmittedAfterASavepointGetsItsTask() {
    assertThat(
            sql.run(
                "begin; savepoint s; select decision from submit('/s', '1', 'a', 'work', 'x'); commit"))
        .containsExactly("accepted");
  }

  private void enqueue(String tenant, int count, int bytes) {
    sql.run(
        "select enqueue('/s', '%1$s' || n, 'work', repeat('x', %3$d), '%1$s') from generate_series(1, %2$d) n"
            .formatted(tenant, count, bytes));
  }

  /** The first call for waiting requests applies the budget deltas. */
  private void decide(int limit) {
    sql.run("select decide_enqueued(null, w, " + limit + ") from unnest('{f,t,t}'::bool[]) w");
  }

  private List<String> accepted() {
    return sql.run("select event_id from intent order by 1");
  }

  private List<String> problems(String name) {
    return sql.run("select detail || next_step from problems() where problem = '" + name + "'");
  }
}
