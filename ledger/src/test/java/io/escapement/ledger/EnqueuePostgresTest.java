package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Requests that applications make in their own transactions. */
class EnqueuePostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();
  private final IngestLedger ingest = db.ingest();

  @AfterEach
  void audit() {
    assertThat(db.column("select detail from escapement.audit()")).isEmpty();
  }

  @Test
  void aRequestIsDecidedAfterTheCommitAndGetsAReceipt() {
    db.execute("begin; " + enqueue("rolled back", "a") + "; rollback");
    db.execute("begin; " + enqueue("1", "a") + "; " + enqueue("1", "a") + "; commit");
    db.execute(enqueue("1", "b"));
    decide();
    assertThat(receipts()).containsExactly("1 accepted", "1 replay", "1 conflict");
    assertThat(db.column("select event_id from escapement.intent")).containsExactly("1");
    assertThat(waiting()).isZero();
  }

  @Test
  void manyRequestsAreOneCall() {
    String all = "select escapement.enqueue_all('/s', array%s, 'work', array%s, 'acme'%s)";
    db.execute(all.formatted("['1', '2', '1']", "['a', 'b', 'a']", ""));
    db.execute(all.formatted("['3', '4']", "['a', 'b']", ", array[null, now() + '1 h']"));
    db.execute(all.formatted("[]::text[]", "[]::text[]", ""));
    db.execute(
        "select escapement.enqueue_all('/s', '[0:1]={5,6}', 'work', array['a', 'b'], 'acme')");
    decide();
    assertThat(receipts())
        .containsExactly(
            "1 accepted",
            "2 accepted",
            "1 replay",
            "3 accepted",
            "4 accepted",
            "5 accepted",
            "6 accepted");
    assertThat(db.number("select count(*) from escapement.task where due_at > now()")).isOne();
    Map.of(
            all.formatted("['5', '6']", "['a']", ""), "each request needs",
            all.formatted("['5', null]", "['a', 'b']", ""), "each request needs",
            all.formatted("['5', '']", "['a', 'b']", ""), "request '': id: must have",
            all.formatted("['5', '6']", "['a', repeat('a', 300000)]", ""),
                "request '6': data: more than 262144 bytes",
            all.formatted("['5', '6']", "['a', 'b']", ", array[now(), 'infinity']"),
                "request '6': dueat: more than")
        .forEach(
            (call, message) ->
                assertThatThrownBy(() -> db.execute(call)).hasStackTraceContaining(message));
    assertThat(waiting()).isZero();
  }

  /** With submit(), the second one would wait. */
  @Test
  void anOpenTransactionHoldsNobodyUp() throws SQLException {
    try (Connection open = db.connection();
        Statement statement = open.createStatement()) {
      open.setAutoCommit(false);
      statement.execute(enqueue("slow", "a"));
      db.execute(enqueue("quick", "a"));
      String snapshot = decide();
      assertThat(receipts()).containsExactly("quick accepted");
      open.commit();
      ingest.decideEnqueued(snapshot, false, 100);
    }
    assertThat(receipts()).containsExactly("quick accepted", "slow accepted");
  }

  /** It could be killed, and then nobody else would look for the request again. */
  @Test
  void whatAnotherProcessWasDecidingIsFoundByTheNextCall() throws SQLException {
    db.execute(enqueue("1", "a"));
    db.execute(enqueue("2", "a"));
    @Nullable String snapshot;
    try (Connection other = db.connection();
        Statement statement = other.createStatement()) {
      other.setAutoCommit(false);
      statement.execute("select from escapement.enqueued where event_id = '1' for update");
      snapshot = decide();
      assertThat(receipts()).containsExactly("2 accepted");
      other.rollback();
    }
    ingest.decideEnqueued(snapshot, false, 100);
    assertThat(receipts()).containsExactly("2 accepted", "1 accepted");
  }

  @Test
  void withoutRoomARequestWaitsAndOthersGoOn() {
    db.execute("select escapement.set_tenant('full', 1, 1000000, 1, 'test')");
    db.execute(enqueue("1", "a", "full"));
    db.execute(enqueue("2", "a", "full"));
    db.execute(enqueue("3", "a", "full"));
    db.execute(enqueue("4", "a", "acme"));
    decide();
    assertThat(receipts()).containsExactly("1 accepted", "4 accepted");
    decideWaiting();
    assertThat(waiting()).isEqualTo(2);

    db.execute("select escapement.set_tenant('full', 2, 1000000, 1, 'test')");
    decideWaiting();
    assertThat(receipts()).containsExactly("1 accepted", "4 accepted", "2 accepted");
    db.execute("select * from escapement.cancel('/s', '3')");
    decide();
    assertThat(waiting()).isZero();
  }

  /** Its tenant has no budget yet, and no limit is large enough for it at first. */
  @Test
  void aRequestOfANewTenantWaitsForTheWholeLedger() {
    db.execute("select escapement.set_limits(p_max_tasks => 0)");
    db.execute(enqueue("1", "a", "new"));
    decide();
    decideWaiting();
    assertThat(waiting()).isOne();
    db.execute("update escapement.enqueued set enqueued_at = now() - interval '30 days'");
    db.execute("select escapement.set_limits(p_max_tasks => 1)");
    decideWaiting();
    assertThat(receipts()).containsExactly("1 accepted");
  }

  @Test
  void aTenantWithoutRoomForItsBytesHoldsUpNoOther() {
    db.execute("select escapement.set_tenant('bytes', 100, 2, 1, 'test')");
    db.execute("select escapement.set_tenant('tasks', 0, 100, 1, 'test')");
    for (int i = 0; i < 5; i++) {
      db.execute(enqueue("large " + i, "aaa", "bytes"));
    }
    db.execute(enqueue("small", "a", "tasks"));
    decide();
    assertThat(waiting()).isEqualTo(6);
    db.execute("select escapement.set_tenant('tasks', 1, 100, 1, 'test')");
    ingest.decideEnqueued(null, true, 2);
    assertThat(receipts()).containsExactly("small accepted");
  }

  @Test
  void aRequestIsRescheduledBeforeAndAfterItsDecision() {
    String later = "select result from escapement.reschedule_request('/s', '%s', now() + '%d h')";
    db.execute(enqueue("now", "a"));
    db.execute("select escapement.reschedule_request('/s', 'now', '-infinity')");
    decide();
    assertThat(hoursUntilDue()).isZero();
    db.execute(enqueue("1", "a"));
    assertThat(db.column(later.formatted("1", 1))).containsExactly("RESCHEDULED");
    decide();
    assertThat(hoursUntilDue()).isEqualTo(1);
    assertThat(db.column(later.formatted("1", 2))).containsExactly("RESCHEDULED");
    assertThat(hoursUntilDue()).isEqualTo(2);
    assertThat(db.column(later.formatted("2", 1))).containsExactly("NOT_FOUND");
    assertThatThrownBy(() -> db.execute(later.formatted("1", 1_000_000)))
        .hasStackTraceContaining("within a hundred years");
    db.execute("update escapement.task set expires_at = now() + interval '3 h'");
    assertThatThrownBy(() -> db.execute(later.formatted("1", 4)))
        .hasStackTraceContaining("expires before that time");
  }

  /** Of the newest task. */
  private long hoursUntilDue() {
    return db.number(
        "select round(extract(epoch from due_at - now()) / 3600) from escapement.task"
            + " order by id desc limit 1");
  }

  @Test
  void whatIsWrongIsAnErrorAtOnce() {
    Map.of(
            "'/s', '1', 'unheard of', 'a', 'acme'", "no kind 'unheard of' is defined",
            "'/s', '1', 'work', null, 'acme'", "data: ",
            "'/s', null, 'work', 'a', 'acme'", "id: must have",
            "'/s', '1', 'work', repeat('a', 300000), 'acme'", "data: more than 262144 bytes",
            "'/s', '1', 'work', 'a', 'acme', p_max_attempts => 0", "maxattempts: must be",
            "'/s', '1', 'work', 'a', 'acme', 'infinity'", "dueat: more than",
            "'/s', '1', 'work', 'a', 'acme', p_content_type => repeat('a', 1025)", "content type: ")
        .forEach(
            (arguments, message) ->
                assertThatThrownBy(() -> db.execute("select escapement.enqueue(" + arguments + ")"))
                    .hasStackTraceContaining(message));
    db.execute("select escapement.set_limits(p_tenant_tasks => 0)");
    assertThatThrownBy(() -> db.execute(enqueue("1", "a", "stranger")))
        .hasStackTraceContaining("tenant: unknown");
  }

  @Test
  void anApplicationUsesItsOwnSourcesAndNothingElse() throws SQLException {
    assertThat(
            db.column(
                """
                select proname from pg_proc
                where pronamespace = 'escapement'::regnamespace
                  and has_function_privilege('escapement_app', oid, 'execute') order by 1
                """))
        .containsExactly(
            "await_result",
            "cancel",
            "cancel_task",
            "declare_dispatch_limit",
            "declare_kind",
            "declare_schedule",
            "define_schedule",
            "delete_schedule",
            "enqueue",
            "enqueue_all",
            "find_schedule",
            "find_task",
            "history",
            "internal_declare",
            "internal_declare_channel",
            "internal_handled_requests",
            "internal_is_read_elsewhere",
            "internal_kind_queues",
            "internal_list_tasks",
            "internal_missing_parts",
            "internal_names_of_ids",
            "internal_poll_result",
            "internal_record_target",
            "internal_replace_task",
            "internal_require_kafka_channel",
            "internal_schedule_tasks",
            "internal_send_wake_ups",
            "internal_state",
            "internal_status",
            "internal_take_wake_ups",
            "internal_task_is",
            "pause_schedule",
            "preview_schedule",
            "publish",
            "reschedule_request",
            "reschedule_task",
            "resume_schedule",
            "run_schedule",
            "schedule_task",
            "task_result");
    assertThat(
            db.column(
                """
                select relname from pg_class
                where relnamespace = 'escapement'::regnamespace and relkind in ('r', 'v', 'S')
                  and has_table_privilege('escapement_app', oid, 'select,insert,update,delete')
                """))
        .isEmpty();
    String login = "shop_" + Long.toString(System.nanoTime(), 36);
    db.execute("create role " + login + " login in role escapement_app");
    try (Connection own = db.connection();
        Statement statement = own.createStatement()) {
      statement.execute("set session authorization " + login);
      assertThatThrownBy(() -> statement.execute(enqueue("1", "a")))
          .hasMessageContaining(
              "may not use /s; an operator can allow it: select escapement.grant_source(");
      db.execute("select escapement.grant_source('" + login + "', '/s')");
      statement.execute(enqueue("1", "a"));
      statement.execute("set escapement.command = '{\"source\": \"/ops/anna\", \"id\": \"1\"}'");
      statement.execute("select * from escapement.cancel('/s', '1')");
      assertThat(db.column("select who from escapement.actions where action = 'cancel'"))
          .containsExactly(login);
      statement.execute("select * from escapement.history('/s', '1')");
      assertThatThrownBy(() -> statement.execute("select * from escapement.history('/other', '1')"))
          .hasMessageContaining("may not use /other");
      assertThatThrownBy(() -> statement.execute("select * from escapement.cancel('/other', '1')"))
          .hasMessageContaining("may not use /other");
      db.execute("select escapement.revoke_source('" + login + "', '/s')");
      assertThatThrownBy(() -> statement.execute(enqueue("1", "a")))
          .hasMessageContaining("may not use /s");
      // Also by a role of which it is a member.
      db.execute("select escapement.grant_source('escapement_app', '/s')");
      statement.execute(enqueue("1", "a"));
      statement.execute("reset session authorization");
    } finally {
      db.execute("drop role " + login);
    }
  }

  private static String enqueue(String id, String value) {
    return enqueue(id, value, "acme");
  }

  private static String enqueue(String id, String value, String tenant) {
    return "select escapement.enqueue('/s', '%s', 'work', '%s', '%s')".formatted(id, value, tenant);
  }

  private @Nullable String decide() {
    return ingest.decideEnqueued(null, false, 100).snapshot();
  }

  private void decideWaiting() {
    ingest.decideEnqueued(null, true, 100);
  }

  private long waiting() {
    return db.number("select count(*) from escapement.enqueued");
  }

  private List<String> receipts() {
    return db.events().stream()
        .filter(OutboxEvent.Receipt.class::isInstance)
        .map(OutboxEvent.Receipt.class::cast)
        .map(receipt -> receipt.id() + " " + receipt.decision().wireName())
        .toList();
  }
}
