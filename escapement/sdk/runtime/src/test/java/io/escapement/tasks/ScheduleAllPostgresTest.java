package io.escapement.tasks;

import static io.escapement.ledger.LoginSession.column;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.CANCELLED;
import static io.escapement.tasks.TaskStatus.State.SCHEDULED;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

/** The tests share a ledger and a connection, but no committed id. */
class ScheduleAllPostgresTest {

  @TaskKind("bill.invoice")
  record Invoice(String text) {}

  @TaskKind(value = "bill.debit", key = KeyMode.ORDERED, keyGroup = "bill.account")
  record Debit() {}

  @TaskKind(value = "bill.credit", key = KeyMode.ORDERED, keyGroup = "bill.account")
  record Credit() {}

  @TaskKind(value = "bill.total", key = KeyMode.REPLACE)
  record Total() {}

  @TaskKind("bill.old")
  record Old() {}

  @TaskKind("bill.unknown")
  record Undeclared() {}

  @TaskKind("work")
  record Foreign() {}

  private static final Invoice INVOICE = new Invoice("a \"quoted\" {text}, \\ é");

  private static TestLedger db;
  private static Connection owner;
  private static Connection connection;

  private final AtomicInteger statements = new AtomicInteger();
  private final Tasks tasks =
      JdbcTasks.builder("bill")
          .timeShift(() -> ofHours(5))
          .build()
          .on(
              () -> {
                statements.incrementAndGet();
                return connection;
              });

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    db.execute("select escapement.setup_application('bulk_bill', p_application => 'bill')");
    owner = db.connection();
    sql("set search_path = escapement, public");
    connection = LoginSession.connect(db, "bulk_bill");
    JdbcTasks bill = JdbcTasks.builder("bill").build();
    Stream.of(Invoice.class, Debit.class, Credit.class, Total.class, Old.class)
        .forEach(type -> bill.kind(type).declare(connection));
    connection.setAutoCommit(false);
  }

  @AfterAll
  static void drop() throws SQLException {
    owner.close();
    connection.close();
    db.drop();
  }

  @AfterEach
  void rollBack() throws SQLException {
    MDC.clear();
    connection.rollback();
  }

  @Test
  void thousandsTakeOneStatementAndAreAnsweredInTheirOrder() throws SQLException {
    List<String> ids = IntStream.range(0, 5_000).mapToObj(n -> "many-" + (5_000 - n)).toList();
    List<ScheduledTask> answers = tasks.scheduleAll(ids.stream().map(id -> invoice(id)).toList());
    assertThat(statements).hasValue(1);
    assertThat(answers).allMatch(ScheduledTask::isNew).map(ScheduledTask::id).isEqualTo(ids);
    assertThat(tasks.find(Invoice.class, "many-17").orElseThrow().task()).isEqualTo(INVOICE);
    connection.rollback();
    assertThat(tasks.find(Invoice.class, "many-17")).isEmpty();
    assertThat(tasks.scheduleAll(List.of())).isEmpty();
  }

  @Test
  void eachTaskIsStoredAsScheduleStoresIt() throws SQLException {
    Instant later = Instant.parse("2090-01-02T03:04:05.678912Z");
    Tracing tracing = new Tracing(Tracing.ofThread().spans(), List.of("order"));
    MDC.put("order", "17");
    for (NewTask one : varied("one-", later)) {
      tracing.during(() -> tasks.schedule(one.task(), one.options()));
    }
    assertThat(tracing.during(() -> tasks.scheduleAll(varied("all-", later))).get(2).dueAt())
        .contains(later);
    connection.commit();
    String stored =
        """
        select (kind, tenant, subject, key_hash, content_type, value, traceparent, baggage,
          case when due_at > '2089-01-01' then due_at::text
               else round(extract(epoch from due_at - enqueued_at) / 1800)::text end,
          case when expires_at > '2089-01-01' then expires_at::text else (expires_at - due_at)::text end)
        from enqueued where event_id like '%%/%s%%' order by id""";
    assertThat(sql(stored.formatted("all-")))
        .hasSize(6)
        .allMatch(row -> row.contains("order=17"))
        .isEqualTo(sql(stored.formatted("one-")));
  }

  private static List<NewTask> varied(String prefix, Instant later) {
    return List.of(
        invoice(prefix + 6),
        new NewTask(INVOICE, id(prefix + 5).in(ofHours(2)).expiresAfter(ofHours(1)).tenant("acme")),
        new NewTask(new Debit(), id(prefix + 4).at(later).expiresAt(later.plusSeconds(1)).key(7)),
        new NewTask(INVOICE, id(prefix + 3).at(Instant.EPOCH).subject("NULL")),
        new NewTask(new Total(), id(prefix + 2).key(7)),
        new NewTask(new Debit(), id(prefix + 1).key(8)));
  }

  @Test
  void knownReusedAndRepeatedIdsAreNotNew() throws SQLException {
    tasks.scheduleAll(List.of(invoice("decided"), invoice("cancelled")));
    tasks.schedule(new Invoice("first"), id("reused"));
    tasks.replace(INVOICE, id("reused"));
    tasks.cancel(Invoice.class, "cancelled");
    decide();
    tasks.schedule(INVOICE, id("undecided"));

    List<ScheduledTask> answers =
        tasks.scheduleAll(
            Stream.of("twice", "decided", "cancelled", "reused", "undecided", "twice", "decided")
                .map(id -> invoice(id))
                .toList());

    assertThat(answers)
        .extracting(ScheduledTask::isNew, ScheduledTask::state)
        .containsExactly(
            tuple(true, SCHEDULED),
            tuple(false, SCHEDULED),
            tuple(false, CANCELLED),
            tuple(false, SCHEDULED),
            tuple(false, SCHEDULED),
            tuple(false, SCHEDULED),
            tuple(false, SCHEDULED));
    assertThat(answers.get(5).dueAt()).isEqualTo(answers.get(0).dueAt());
    connection.commit();
    assertThat(sql("select event_id from enqueued order by id"))
        .containsExactly("bill.invoice/undecided", "bill.invoice/twice");
  }

  @Test
  void aReusedIdWhoseNewestTaskIsDeletedIsNewAndStaysLocked() throws SQLException {
    sql("insert into reused_id values ('/bill', 'bill.invoice/gone', 'bill.invoice/gone~0')");
    assertThat(tasks.scheduleAll(List.of(invoice("gone"))).getFirst().isNew()).isTrue();
    assertThat(tasks.find(Invoice.class, "gone")).isPresent();
    assertThat(sql("select event_id from reused_id for update skip locked"))
        .doesNotContain("bill.invoice/gone");
  }

  @Test
  void aConflictSchedulesNothingAndTheTransactionGoesOn() {
    for (NewTask other :
        List.of(
            new NewTask(new Invoice("other"), id("taken")),
            new NewTask(INVOICE, id("taken").tenant("acme")),
            new NewTask(INVOICE, id("taken").subject("other")))) {
      assertThatThrownBy(() -> tasks.scheduleAll(List.of(invoice("taken"), other)))
          .isInstanceOf(TaskConflictException.class);
      assertThat(tasks.find(Invoice.class, "taken")).isEmpty();
    }
    tasks.schedule(new Invoice("other"), id("taken"));
    assertThatThrownBy(() -> tasks.scheduleAll(List.of(invoice("free"), invoice("taken"))))
        .isInstanceOf(TaskConflictException.class)
        .hasMessage("the task bill.invoice/taken is known with other data; use another id");
    assertThat(tasks.find(Invoice.class, "free")).isEmpty();
  }

  @Test
  void theSameDataInOtherBytesIsNoConflict() throws SQLException {
    column(
        connection,
        """
        select escapement.enqueue('/bill', 'bill.invoice/spaced', 'bill.invoice',
          '{ "text": "x", "former": 1 }', 'default')""");
    assertThat(
            tasks.scheduleAll(
                List.of(new NewTask(new Invoice("x"), id("spaced")), invoice("beside"))))
        .map(ScheduledTask::isNew)
        .containsExactly(false, true);
    assertThat(tasks.find(Invoice.class, "beside")).isPresent();
  }

  @Test
  void keysFollowTheOrderOfTheList() throws SQLException {
    tasks.scheduleAll(
        List.of(
            new NewTask(new Debit(), id("c").key("anna")),
            new NewTask(new Total(), id("z").key("anna")),
            new NewTask(new Credit(), id("b").key("anna")),
            new NewTask(new Total(), id("y").key("anna")),
            new NewTask(new Debit(), id("a").key("anna"))));
    decide();
    assertThat(
            sql(
                """
                select i.event_id from keyed_task k join intent i on i.first_task = k.task_id
                where i.subject = 'anna' and i.kind <> 'bill.total' order by k.position"""))
        .containsExactly("bill.debit/c", "bill.credit/b", "bill.debit/a");
    assertThat(Stream.of("z", "y").map(id -> tasks.find(Total.class, id).orElseThrow().state()))
        .containsExactly(CANCELLED, SCHEDULED);
  }

  @Test
  void whatTheLedgerRefusesIsNamed() throws SQLException {
    sql("select enqueue('/bill', 'work/1', 'work', '{}', 'default'), retire_kind('bill.old')");
    refused(new NewTask(new Foreign(), id(1)), "may not enqueue, cancel or reschedule");
    refused(new NewTask(new Undeclared()), "the kind bill.unknown is not declared");
    refused(new NewTask(new Old()), "the kind bill.old is retired");
    refused(new NewTask(new Invoice("x".repeat(300_000)), id("big")), "invoice/big': data: more");
    assertThatThrownBy(
            () ->
                JdbcTasks.builder("other")
                    .build()
                    .on(connection)
                    .scheduleAll(List.of(invoice("1"))))
        .hasMessageContaining("may not use /other");
  }

  private void refused(NewTask task, String message) throws SQLException {
    assertThatThrownBy(() -> tasks.scheduleAll(List.of(task, invoice("fine"))))
        .isInstanceOf(TaskException.class)
        .hasMessageContaining(message);
    connection.rollback();
  }

  @Test
  void aListThatIsTooLargeIsRefusedBeforeItIsSent() {
    assertThatThrownBy(() -> tasks.scheduleAll(Collections.nCopies(10_001, invoice("1"))))
        .hasMessage("scheduleAll takes at most 10000 tasks, not 10001; split the list");
    NewTask large = new NewTask(new Invoice("x".repeat(1 << 20)));
    assertThatThrownBy(() -> tasks.scheduleAll(Collections.nCopies(64, large)))
        .hasMessage("scheduleAll takes at most 64 MiB of payloads; split the list");
    assertThatThrownBy(() -> tasks.scheduleAll(List.of(new NewTask(INVOICE, id(1).replacing()))))
        .hasMessageContaining("call replace");
    assertThat(statements).hasValue(0);
  }

  private static NewTask invoice(String id) {
    return new NewTask(INVOICE, id(id));
  }

  private static void decide() throws SQLException {
    connection.commit();
    sql("select decide_enqueued(null, false, 1000)");
  }

  private static List<String> sql(String statement) throws SQLException {
    return column(owner, statement);
  }
}
