package io.escapement.ledger.wake;

import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.ledger.OwnerSession;
import io.escapement.ledger.TestLedger;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A claim that first admits the requests of a transaction. */
class AdmitAndClaimPostgresTest {

  private static final String ROOM = "(10,,,,,,,)";
  private static final String FETCH = "select event_id from worker_fetch('w', 'default', 10)";
  private static final String ADMIT =
      "select event_id from internal_worker_tasks('w', 'default', 10, null, %d)";
  private static final String HINTS = "select count(*) from outbox where events ~ '(^|\\n)D\\t'";

  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private OwnerSession sql;
  private Notifications heard;

  @BeforeEach
  void listen() throws SQLException {
    sql = new OwnerSession(db);
    heard = new Notifications(db);
  }

  @AfterEach
  void close() throws SQLException {
    sql.close();
    heard.close();
  }

  @Test
  void aTaskThatItLeasesGetsAReceiptButNoHintAndWakesNobody() throws SQLException {
    long xact = enqueue("'a', 'work', 'a', 'acme'");
    assertThat(sql.run(FETCH)).as("the control").isEmpty();

    assertThat(sql.run(ADMIT.formatted(xact))).containsExactly("a");

    assertThat(heard.take()).isEmpty();
    assertThat(db.events()).hasSize(1);
    assertThat(sql.number(HINTS)).isZero();
    assertThat(db.column("select 1 from escapement.audit()")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          select                                        | (0,,,,,,,)            | null
          select                                        | (9,0,,,,,,)           | null
          select                                        | (9,,{work},{0},,,,)   | null
          select                                        | (9,,,,,,,)            | '{other}'
          select define_kind('work', 'elsewhere')       | (9,,,,,,,)            | null
          select pause('tenant', 'acme')                | (9,,,,,,,)            | null
          select set_dispatch_limit('kind', 'work', 1), claim_next('v', 'default', 1) | (9,,,,,,,) | null
          """)
  void aTaskThatItMayNotLeaseIsAnnouncedToOthers(String obstacle, String room, String kinds)
      throws SQLException {
    db.submit(db.ingest(), request("first").tenant("acme").build());
    sql.run(obstacle);
    heard.take();
    long xact = enqueue("'a', 'work', 'a', 'acme'");

    assertThat(claim(xact, room, kinds)).isEmpty();

    assertThat(sql.number("select count(*) from task")).isEqualTo(2);
    assertThat(sql.number(HINTS)).isEqualTo(2);
    assertThat(heard.take()).singleElement().asString().matches("tasks \\w+ \\d+:\\d+:\\d+:0");
  }

  @Test
  void aLoginLeasesOnlyWhatItMayClaim() {
    long xact = enqueue("'a', 'work', 'a', 'acme'");
    String as =
        """
        begin; select define_kind('mine'); select grant_kind('escapement_dispatcher', '%s');
        set local session authorization escapement_dispatcher""";
    sql.run(as.formatted("mine"));
    assertThat(claim(xact, ROOM, "null")).isEmpty();
    sql.run("rollback; " + as.formatted("work"));
    assertThat(claim(xact, ROOM, "null")).as("the control").containsExactly("a");
    sql.run("rollback");
  }

  @Test
  void aFrozenCallerLosesItsSessionSoon() {
    long xact = enqueue("'a', 'work', 'a', 'acme'");
    String timeout = "show idle_in_transaction_session_timeout";
    assertThat(sql.run("begin; " + FETCH + "; " + timeout)).as("the control").containsExactly("0");
    sql.run("commit; begin");
    claim(xact, ROOM, "null");
    assertThat(sql.run(timeout)).containsExactly("10s");
    assertThat(sql.run("show tcp_user_timeout"))
        .containsExactly(OS.LINUX.isCurrentOs() ? "5000" : "0");
    sql.run("commit");
  }

  /** Only the rounds of a whole claim isolate a worker's suspects. */
  @Test
  void aTaskThatHasLostItsLeaseTakesNoShortcut() {
    String needsNoLanes =
        """
        select need_no_lanes(('default', null, '{local}', '{}', null), '%s', array(select id from task))"""
            .formatted(ROOM);
    db.submit(db.ingest(), request("a").build());
    assertThat(sql.run(needsNoLanes)).as("the control").containsExactly("t");

    sql.run(FETCH + "; update task set lease_until = now() - interval '1 second'");
    sql.run("select worker_fetch('w', 'default', 0); update task set due_at = now()");
    assertThat(sql.run("select state from task")).containsExactly("SCHEDULED");
    assertThat(sql.run(needsNoLanes)).containsExactly("f");
  }

  /** The shortcut keeps no lane, so nothing else would find the task again. */
  @Test
  void aLimitThatIsAddedDuringTheShortcutCausesASearch() {
    String search =
        """
        select (progress).search_micros
        from internal_claim('w', 'w', 'default', null, '{local}', '{}', '%s',
          '({},f,,,,,now,,,,,)', false, array(select id from task where attempt = 0))
        where (progress).read_until is not null"""
            .formatted(ROOM);
    sql.run(
        """
        begin; select set_dispatch_limit('kind', 'work', 1);
        create or replace function need_no_lanes(f claim_filter, p_room claim_room, p_tasks bigint[])
        returns boolean language sql return true;
        select submit('/app', 'a', 'acme', 'work', 'a')""");
    assertThat(sql.run(search)).as("the control").containsExactly((String) null);
    sql.run("select submit('/app', 'b', 'acme', 'work', 'b')");
    assertThat(sql.run(search)).containsExactly("0");
    sql.run("rollback");
  }

  @Test
  void theHintOfAnotherServicesTaskCausesNoSearch() {
    db.submit(db.ingest(), request("theirs").build());
    assertThat(
            sql.run(
                """
                select concat((refused).reason, (progress).search_micros)
                from (select (progress).cursor
                      from internal_claim('a', 'w', 'default', '{mine}', '{local}', '{}', '%s', null, true)) c,
                  internal_claim('b', 'w', 'default', '{mine}', '{local}', '{}', '%1$s', cursor, false,
                    array(select id from task))"""
                    .formatted(ROOM)))
        .containsExactly("");
  }

  @Test
  void laterEventsOfItsTransactionKeepTheirHints() {
    long xact = enqueue("'a', 'work', 'a', 'acme'");
    sql.run(ADMIT.formatted(xact) + "; select submit('/app', 'b', 'acme', 'work', 'b')");
    assertThat(sql.number(HINTS)).isOne();
  }

  @Test
  void aFetchThatHasLockedTheBudgetsLeavesTheSearchToTheNext() {
    db.submit(db.ingest(), request("older").build());
    long xact = enqueue("'new', 'work', 'a', 'acme'");

    assertThat(sql.run(ADMIT.formatted(xact))).containsExactly("new");
    assertThat(sql.run(FETCH)).containsExactly("older");
  }

  @Test
  void budgetsKeysAndLimitsHold() {
    sql.run(
        """
        select set_tenant('small', 1), define_kind('ordered'), define_kind('limited');
        select set_key_mode('ordered', 'ORDERED')""");
    for (String kindAndTenant : List.of("work small", "ordered acme", "limited acme")) {
      String[] names = kindAndTenant.split(" ", -1);
      if (names[0].equals("limited")) {
        sql.run("select set_dispatch_limit('kind', 'limited', 1)");
      }
      long xact =
          sql.number(
              """
              select enqueue_all('/app', '{%1$s-1,%1$s-2}', '%1$s', '{a,b}', '%2$s', p_subjects => '{k,k}');
              select pg_current_xact_id()"""
                  .formatted(names[0], names[1]));
      assertThat(claim(xact, ROOM, "null")).containsExactly(names[0] + "-1");
    }
    assertThat(db.column("select event_id from escapement.enqueued where waiting"))
        .containsExactly("work-2");
    assertThat(db.column("select 1 from escapement.audit()")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'a', 'ordered', 'first', 'acme', null, 'k' | 'b', 'ordered', 'second', 'acme', null, 'k' | false
          'a', 'work', 'first', 'acme'               | 'a', 'work', 'second', 'acme'               | false
          'a', 'work', 'first', 'acme'               | 'b', 'work', 'second', 'acme'               | true
          """)
  void aRequestOvertakesNoneOfItsKeyOrId(String first, String second, boolean overtakes) {
    sql.run("select define_kind('ordered'); select set_key_mode('ordered', 'ORDERED')");
    enqueue(first);
    assertThat(claim(enqueue(second), ROOM, "null")).hasSize(overtakes ? 1 : 0);
    assertThat(sql.number("select count(*) from intent")).isEqualTo(overtakes ? 1 : 0);
  }

  @Test
  void aRequestDoesNotTakeTheRoomThatAnotherWaitsFor() {
    sql.run("select set_tenant('small', 1)");
    claim(enqueue("'a', 'work', 'a', 'small'"), ROOM, "null");
    claim(enqueue("'waits', 'work', 'a', 'small'"), ROOM, "null");
    sql.run("select set_tenant('small', 2)");

    assertThat(claim(enqueue("'new', 'work', 'a', 'small'"), ROOM, "null"))
        .containsExactly("waits");
  }

  @Test
  void itLeavesTheRequestsToIngestInsteadOfWaitingForTheBudgets() {
    claim(enqueue("'a', 'work', 'a', 'acme'"), ROOM, "null");
    long xact = enqueue("'b', 'work', 'a', 'acme'");
    try (OwnerSession other = new OwnerSession(db)) {
      other.run("begin; select from budget for update");
      assertThat(claim(xact, ROOM, "null")).isEmpty();
      other.run("rollback");
    }
    assertThat(db.number("select count(*) from escapement.enqueued")).isOne();
    assertThat(claim(xact, ROOM, "null")).containsExactly("b");
  }

  private long enqueue(String arguments) {
    return sql.number(
        "select enqueue('/app', %s); select internal_take_wake_ups(); select pg_current_xact_id()"
            .formatted(arguments));
  }

  /** With the cursor of a dispatcher that has no backlog. */
  private List<String> claim(long xact, String room, String kinds) {
    return sql.run(
        """
        select (leased).event_id
        from internal_claim('w%d', 'w', 'default', %s, '{local}', '{}', '%s', '({},f,,,,,,,,,,)', false,
          p_requests => %1$d)
        where (leased).task_id is not null"""
            .formatted(xact, kinds, room));
  }
}
