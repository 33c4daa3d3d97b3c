package io.escapement.tasks;

import static io.escapement.ledger.LoginSession.column;
import static io.escapement.tasks.TaskOptions.id;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import io.escapement.tasks.TaskStatus.State;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The calls of an application with its own login. The tests share a ledger, but no id. */
class TasksPostgresTest {

  @TaskKind("booking.close")
  record Close(long id) {}

  @TaskKind(value = "booking.tell", channel = "hotel")
  record Tell(long id) {}

  @TaskKind(value = "booking.fax", channel = "fax")
  record Fax(long id) {}

  @TaskKind(value = "booking.quote", publishResult = true)
  record Price(long id) {}

  @TaskKind("booking.tag")
  record Tag(Set<String> tags, Map<String, Integer> counts, byte[] bytes) {}

  @TaskKind("booking.group")
  record Group(Set<String> guests) {}

  /** How far the request has come when the test acts on it. */
  enum Progress {
    SAME_TRANSACTION,
    COMMITTED,
    DECIDED
  }

  private static final String LOGIN = "tasks_shop";
  private static final JdbcTasks SHOP = JdbcTasks.builder("Booking Service").build();

  private static TestLedger db;
  private static Connection owner;
  private static long lastId;

  private Connection connection;
  private Tasks tasks;
  private long id;

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    owner = db.connection();
    db.execute(
        """
        select escapement.setup_application('tasks_shop', p_application => 'Booking Service');
        select escapement.define_channel('hotel', 'IDEMPOTENT', '5 s');
        select escapement.define_channel('fax', 'OPAQUE', '5 s')""");
    try (Connection shop = LoginSession.connect(db, LOGIN)) {
      for (Class<? extends Record> type :
          List.of(Close.class, Tell.class, Tag.class, Group.class, Fax.class, Price.class)) {
        assertThat(SHOP.kind(type).declare(shop)).containsExactly("booking-service");
      }
    }
  }

  @AfterAll
  static void drop() throws SQLException {
    owner.close();
    db.drop();
  }

  @BeforeEach
  void connect() throws SQLException {
    connection = LoginSession.connect(db, LOGIN);
    connection.setAutoCommit(false);
    tasks = SHOP.on(connection);
    id = ++lastId;
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  @Test
  void everyCallIsUndoneByARollback() throws SQLException {
    tasks.schedule(new Close(id), id(id));
    connection.rollback();
    assertThat(tasks.find(Close.class, id)).isEmpty();
    assertThat(tasks.cancel(Close.class, id)).isEqualTo(Cancellation.NOT_FOUND);
    assertThat(tasks.reschedule(Close.class, id, ofHours(1))).isEqualTo(Rescheduling.NOT_FOUND);

    ScheduledTask scheduled = tasks.schedule(new Close(id), id(id).in(ofMinutes(30)));
    reach(Progress.DECIDED);
    tasks.reschedule(Close.class, id, ofHours(1));
    tasks.cancel(Close.class, id);
    connection.rollback();
    assertThat(status().state()).isEqualTo(State.SCHEDULED);
    assertThat(status().dueAt()).isEqualTo(scheduled.dueAt());
  }

  @ParameterizedTest
  @EnumSource
  void aKnownIdStartsNothingAndOtherDataIsAConflict(Progress progress) throws SQLException {
    ScheduledTask first = tasks.schedule(new Close(id), id(id).in(ofMinutes(30)));
    assertThat(first.isNew()).isTrue();
    reach(progress);

    ScheduledTask again = tasks.schedule(new Close(id), id("" + id).in(ofHours(5)));
    assertThat(again.isNew()).isFalse();
    assertThat(again.dueAt()).isEqualTo(first.dueAt());
    assertThatThrownBy(() -> tasks.schedule(new Close(-1), id(id)))
        .isInstanceOf(TaskConflictException.class)
        .hasMessage("the task booking.close/%d is known with other data; use another id", id);
    assertThatThrownBy(() -> tasks.schedule(new Close(id), id(id).tenant("acme")))
        .hasMessageContaining("another tenant");
    assertThatThrownBy(() -> tasks.schedule(new Close(id), id(id).subject("anna")))
        .hasMessageContaining("another subject");

    assertThat(tasks.schedule(new Tell(id), id(id)).isNew()).as("another kind").isTrue();
    reach(Progress.DECIDED);
    assertThat(status().task()).isEqualTo(new Close(id));
    assertThat(column(owner, "select count(*) from escapement.refusal")).containsExactly("0");
  }

  @ParameterizedTest
  @EnumSource
  void aCancelledTaskStaysKnown(Progress progress) throws SQLException {
    tasks.schedule(new Close(id), id(id));
    reach(progress);
    for (int calls = 0; calls < 2; calls++) {
      assertThat(tasks.cancel(Close.class, id)).isEqualTo(Cancellation.CANCELLED);
      assertThat(status().state()).isEqualTo(State.CANCELLED);
      assertThat(status().task()).isEqualTo(new Close(id));
      assertThat(tasks.schedule(new Close(id), id(id)))
          .returns(false, ScheduledTask::isNew)
          .returns(State.CANCELLED, ScheduledTask::state);
      assertThatThrownBy(() -> tasks.schedule(new Close(-1), id(id)))
          .isInstanceOf(TaskConflictException.class);
      assertThat(tasks.reschedule(Close.class, id, ofHours(1))).isEqualTo(Rescheduling.NOT_WAITING);
      reach(Progress.DECIDED);
    }
  }

  @Test
  void aRepetitionThatCommitsAfterTheCancellationStartsNothing() throws SQLException {
    try (Connection slow = LoginSession.connect(db, LOGIN)) {
      slow.setAutoCommit(false);
      SHOP.on(slow).schedule(new Close(id), id(id));
      tasks.schedule(new Close(id), id(id));
      connection.commit();
      assertThat(tasks.cancel(Close.class, id)).isEqualTo(Cancellation.CANCELLED);
      connection.commit();
      slow.commit();
    }
    assertThat(status().state()).isEqualTo(State.CANCELLED);
    reach(Progress.DECIDED);
    assertThat(status().state()).isEqualTo(State.CANCELLED);
  }

  @ParameterizedTest
  @EnumSource
  void aWaitingTaskMovesByTheDatabasesClockUpToItsExpiry(Progress progress) throws SQLException {
    Instant before = clock();
    tasks.schedule(new Close(id), id(id).in(ofHours(1)).expiresAfter(ofHours(2)));
    assertThat(dueAt().minus(ofHours(1))).isBetween(before, clock());
    reach(progress);

    before = clock();
    assertThat(tasks.reschedule(Close.class, id, ofMinutes(150)))
        .isEqualTo(Rescheduling.RESCHEDULED);
    assertThat(dueAt().minus(ofMinutes(150))).isBetween(before, clock());
    assertThat(tasks.reschedule(Close.class, id, ofHours(3)))
        .isEqualTo(Rescheduling.EXPIRES_EARLIER);
    Instant soon = before.plus(ofMinutes(20));
    assertThat(tasks.reschedule(Close.class, id, soon)).isEqualTo(Rescheduling.RESCHEDULED);
    reach(Progress.DECIDED);
    assertThat(dueAt()).isEqualTo(soon);
  }

  @ParameterizedTest
  @EnumSource
  void theCallerKeepsItsOwnLimitOnIdleTime(Progress progress) throws SQLException {
    tasks.schedule(new Close(id), id(id));
    reach(progress);
    String show = "show idle_in_transaction_session_timeout";
    column(connection, "set local idle_in_transaction_session_timeout = '1h'");
    tasks.reschedule(Close.class, id, ofHours(1));
    tasks.cancel(Close.class, id);
    assertThat(column(connection, show)).containsExactly("1h");

    column(connection, "select escapement.cancel('/booking-service', 'control')");
    assertThat(column(connection, show)).containsExactly("10s");
  }

  @Test
  void aRunningHandlerIsCancelledAndCanNoLongerCommit() throws SQLException {
    String task = running(new Close(id));
    assertThat(status().state()).isEqualTo(State.RUNNING);
    assertThat(tasks.reschedule(Close.class, id, ofHours(1))).isEqualTo(Rescheduling.RUNNING);
    assertThat(column(owner, "select answer from escapement.renew('{" + task + "}', '{1}')"))
        .containsExactly("RENEWED");
    assertThat(tasks.cancel(Close.class, id)).isEqualTo(Cancellation.CANCELLED);
    assertThat(status().state()).isEqualTo(State.CANCELLED);
    connection.commit();
    assertThat(observe(owner, task, "COMPLETED")).isEqualTo("CANCELLED");
  }

  @Test
  void aCancellationThatWaitsForTheCompletionIsTooLate() throws Exception {
    String task = running(new Close(id));
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Connection worker = db.connection()) {
      worker.setAutoCommit(false);
      assertThat(observe(worker, task, "COMPLETED")).isEqualTo("DONE");
      Future<Cancellation> answer = threads.submit(() -> tasks.cancel(Close.class, id));
      await().until(() -> db.blockedSessions() == 1);
      worker.commit();
      assertThat(answer.get()).isEqualTo(Cancellation.TOO_LATE);
    }
    assertThat(tasks.schedule(new Close(id), id(id)))
        .returns(false, ScheduledTask::isNew)
        .returns(State.DONE, ScheduledTask::state);
  }

  @Test
  void aCancellationThatWaitsForIngestFindsTheTask() throws Exception {
    tasks.schedule(new Close(id), id(id));
    connection.commit();
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Connection ingest = db.connection()) {
      ingest.setAutoCommit(false);
      column(ingest, "select escapement.decide_enqueued(null, false, 1000)");
      assertThat(status().state()).isEqualTo(State.SCHEDULED);
      Future<Cancellation> answer = threads.submit(() -> tasks.cancel(Close.class, id));
      await().until(() -> db.blockedSessions() == 1);
      ingest.commit();
      assertThat(answer.get()).isEqualTo(Cancellation.CANCELLED);
    }
    connection.commit();
    assertThat(column(owner, "select state from escapement.task where id = " + taskId(Close.class)))
        .containsExactly("CANCELLED");
  }

  @Test
  void instancesDeclareAtOnceAlsoIfTheirPoolsUseRepeatableRead() throws Exception {
    @TaskKind("booking.raced")
    record Raced() {}
    DeclaredKind<Raced> kind = SHOP.kind(Raced.class);
    try (ExecutorService threads = Executors.newCachedThreadPool();
        Connection other = LoginSession.connect(db, LOGIN)) {
      other.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
      kind.declare(connection);
      Future<List<String>> queues = threads.submit(() -> kind.declare(other));
      await().until(() -> db.blockedSessions() == 1);
      connection.commit();
      assertThat(queues.get()).containsExactly("booking-service");
    }
  }

  @Test
  void anExternalCallUnderWayCanStillBeAccepted() throws SQLException {
    String task = running(new Tell(id));
    assertThat(tasks.cancel(Tell.class, id)).isEqualTo(Cancellation.REQUESTED);
    connection.commit();
    assertThat(observe(owner, task, "ACCEPTED")).isEqualTo("DONE");
  }

  @Test
  void aFailedTaskTellsWhy() throws SQLException {
    observe(owner, running(new Tell(id)), "REJECTED");
    assertThat(tasks.cancel(Tell.class, id)).isEqualTo(Cancellation.ALREADY_FAILED);

    observe(owner, running(new Close(id)), "POISONED");
    assertThat(status().state()).isEqualTo(State.QUARANTINED);
    assertThat(status().attempts()).isOne();
    assertThat(status().lastFailure()).contains("the reason");
    assertThat(status().dueAt()).isEmpty();
    assertThat(tasks.cancel(Close.class, id)).isEqualTo(Cancellation.CANCELLED);
  }

  @Test
  void theOrderOfMembersAndOfSetsIsNoConflict() throws SQLException {
    column(
        connection,
        """
        select escapement.enqueue('/booking-service', 'booking.tag/%d', 'booking.tag',
          '{ "bytes": "AQ==", "counts": {"b": 2, "a": 1}, "tags": ["x"] }', 'default')"""
            .formatted(id));
    Map<String, Integer> counts = new TreeMap<>(Map.of("a", 1, "b", 2));
    assertThat(tasks.schedule(new Tag(Set.of("x"), counts, new byte[] {1}), id(id)).isNew())
        .isFalse();
    assertThatThrownBy(() -> tasks.schedule(new Tag(Set.of("x"), counts, new byte[] {2}), id(id)))
        .isInstanceOf(TaskConflictException.class);

    LinkedHashSet<String> guests = new LinkedHashSet<>(List.of("anna", "ben"));
    tasks.schedule(new Group(guests), id(id));
    assertThat(tasks.schedule(new Group(guests.reversed()), id(id)).isNew()).isFalse();
  }

  @Test
  void aRequestOfAnotherKindUnderTheIdIsLeftAlone() throws SQLException {
    column(
        connection,
        "select escapement.enqueue('/booking-service', 'booking.close/%d', 'booking.tag', '{}', 't')"
            .formatted(id));
    assertThatThrownBy(() -> tasks.schedule(new Close(id), id(id)))
        .hasMessageContaining("another kind");
    assertThat(tasks.find(Close.class, id)).isEmpty();
    assertThat(tasks.cancel(Close.class, id)).isEqualTo(Cancellation.NOT_FOUND);
    assertThat(tasks.reschedule(Close.class, id, ofHours(1))).isEqualTo(Rescheduling.NOT_FOUND);
  }

  @Test
  void withoutAnIdEachCallIsANewTaskThatIsDueNow() throws SQLException {
    ScheduledTask one = tasks.schedule(new Close(id));
    ScheduledTask other = tasks.schedule(new Close(id));
    assertThat(other.isNew()).isTrue();
    assertThat(other.id()).isNotEqualTo(one.id());
    assertThat(tasks.find(Close.class, one.id()).orElseThrow().dueAt().orElseThrow())
        .isBeforeOrEqualTo(clock());
  }

  @Test
  void aTimeShiftMovesInstantsButNotDelays() throws SQLException {
    Tasks ahead =
        JdbcTasks.builder("booking-service").timeShift(() -> ofDays(3)).build().on(connection);
    Instant due = clock().plus(ofDays(4));
    assertThat(ahead.schedule(new Close(id), id(id).at(due).expiresAt(due.plus(ofDays(1)))).dueAt())
        .contains(due);
    assertThat(dueAt()).isEqualTo(due.minus(ofDays(3)));
    assertThat(ahead.reschedule(Close.class, id, ofDays(2)))
        .isEqualTo(Rescheduling.EXPIRES_EARLIER);
    ahead.reschedule(Close.class, id, due.plus(ofHours(1)));
    assertThat(ahead.find(Close.class, id).orElseThrow().dueAt()).contains(due.plus(ofHours(1)));
  }

  @Test
  void aLentConnectionIsGivenBackAlsoAfterAFailure() {
    @TaskKind("booking.missing")
    record Missing() {}
    List<Connection> returned = new ArrayList<>();
    Tasks lent =
        SHOP.on(
            new ConnectionLender() {
              @Override
              public Connection borrow() {
                return connection;
              }

              @Override
              public void giveBack(Connection borrowed) {
                returned.add(borrowed);
              }
            });
    lent.schedule(new Close(id));
    assertThatThrownBy(() -> lent.schedule(new Missing())).isInstanceOf(TaskException.class);
    assertThat(returned).containsExactly(connection, connection);
  }

  @Test
  void mistakesInTheSetupGiveOneLineWithTheFix() throws SQLException {
    @TaskKind("booking.missing")
    record Missing() {}
    @TaskKind("work")
    record OfOthers() {}
    @TaskKind("booking.retired")
    record Retired() {}
    connection.setAutoCommit(true);
    SHOP.kind(Retired.class).declare(connection);
    db.execute("select escapement.retire_kind('booking.retired'); create role tasks_nobody login");
    Tasks renamed = JdbcTasks.builder("renamed").build().on(connection);

    assertOneLine(() -> tasks.schedule(new Missing()), "is not declared; start the application");
    assertOneLine(() -> tasks.schedule(new Retired()), "is retired");
    String grant = "select escapement.grant_kind('tasks_shop', 'work')";
    assertOneLine(() -> tasks.schedule(new OfOthers()), grant);
    assertOneLine(() -> tasks.cancel(OfOthers.class, 1), grant);
    assertOneLine(() -> tasks.reschedule(OfOthers.class, 1, ofHours(1)), grant);
    assertOneLine(() -> tasks.find(OfOthers.class, 1), grant);
    assertOneLine(() -> renamed.schedule(new Close(id)), "grant_source('tasks_shop', '/renamed')");
    assertOneLine(() -> renamed.find(Close.class, id), "grant_source('tasks_shop', '/renamed')");
    db.execute(
        "select escapement.enqueue('/renamed', 'booking.close/1', 'booking.close', '1', 't')");
    assertOneLine(() -> renamed.schedule(new Close(1), id(1)), "may not use /renamed");
    try (Connection nobody = LoginSession.connect(db, "tasks_nobody")) {
      assertOneLine(() -> SHOP.on(nobody).schedule(new Close(id)), "setup_application");
    }
  }

  @Test
  void noCallReadsAWholeTable() throws SQLException {
    // Plans that were made for small tables are kept.
    db.execute("analyze");
    running(new Close(id));
    String scans =
        """
        select sum(seq_scan) from pg_stat_xact_user_tables
        where relname in ('intent', 'task', 'enqueued', 'attempt', 'deferred',
          'reused_id')""";
    List<String> before = column(connection, scans);
    for (String one : List.of("" + id, "undecided-" + id)) {
      tasks.schedule(new Close(id), id(one));
      tasks.find(Close.class, one);
      tasks.reschedule(Close.class, one, ofHours(1));
      tasks.cancel(Close.class, one);
      tasks.replace(new Close(id), id(one));
    }
    assertThat(column(connection, scans)).isEqualTo(before);
  }

  @Test
  void onlyAKindThatSaysSoPublishesResults() {
    assertThat(db.column("select name from escapement.kinds where publish_result"))
        .containsExactly("booking.quote");
  }

  @Test
  void aResultIsAwaitedAndReadAsTheGivenType() throws Exception {
    String task = running(new Price(id));
    assertThat(tasks.result(Price.class, id, Close.class)).isEmpty();
    FutureTask<Optional<Close>> wait =
        new FutureTask<>(() -> tasks.awaitResult(Price.class, id, Close.class, ofHours(1)));
    Thread waiting = Thread.ofPlatform().start(wait);
    await().until(() -> waiting.getState() == Thread.State.TIMED_WAITING);
    column(
        owner,
        "select public.complete_tasks('{%s}', '{1}', array['{\"id\":7}'::bytea])".formatted(task));

    assertThat(wait.get()).contains(new Close(7));
    assertThat(tasks.awaitResult(Price.class, id, Close.class, Duration.ZERO))
        .contains(new Close(7));
    assertThat(tasks.result(Price.class, id, Close.class)).contains(new Close(7));
    assertThatThrownBy(() -> tasks.result(Price.class, id, Long.class))
        .isInstanceOf(TaskException.class)
        .hasMessageStartingWith("the result can't be read as java.lang.Long");
  }

  @Test
  void aWaitEndsWithoutAResultIfTheTaskCannotGoOn() throws Exception {
    observe(owner, running(new Close(id)), "POISONED");
    assertThatThrownBy(() -> awaitResult(Close.class, ofHours(1)))
        .isInstanceOf(TaskException.class)
        .hasMessage("the task booking.close/%d is QUARANTINED; its last failure: the reason", id);
    tasks.cancel(Close.class, id);
    assertThatThrownBy(() -> awaitResult(Close.class, ofHours(1)))
        .hasMessageContaining("CANCELLED");
    observe(owner, running(new Fax(id)), "TIMEOUT");
    assertThatThrownBy(() -> awaitResult(Fax.class, ofHours(1))).hasMessageContaining("is PARKED");

    observe(owner, running(new Tell(id)), "TIMEOUT");
    assertThatThrownBy(() -> awaitResult(Tell.class, Duration.ofMillis(30)))
        .as("a call that will be repeated")
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("is UNKNOWN");
  }

  @Test
  void aWaitThatCannotSucceedIsRefused() throws Exception {
    tasks.schedule(new Close(id), id(id));
    assertThatThrownBy(() -> awaitResult(Close.class, ofHours(1)))
        .hasMessageContaining("commit first");
    connection.rollback();

    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    assertThatThrownBy(() -> awaitResult(Close.class, ofHours(1)))
        .hasMessageContaining("at READ COMMITTED");
    connection.rollback();
    connection.setAutoCommit(true);
    assertThatThrownBy(() -> awaitResult(Close.class, Duration.ZERO))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("is not known");
  }

  @Test
  void aWaitGivesItsConnectionBackAndEndsWithAnInterrupt() {
    List<String> calls = new ArrayList<>();
    tasks =
        SHOP.on(
            new ConnectionLender() {
              @Override
              public Connection borrow() {
                calls.add("borrow");
                return connection;
              }

              @Override
              public void giveBack(Connection lent) {
                calls.add("giveBack");
                if (calls.size() == 4) {
                  Thread.currentThread().interrupt();
                }
              }
            });
    assertThatThrownBy(() -> awaitResult(Close.class, ChronoUnit.FOREVER.getDuration()))
        .isInstanceOf(InterruptedException.class);
    assertThat(calls).containsExactly("borrow", "giveBack", "borrow", "giveBack");

    tasks =
        SHOP.on(
            () -> {
              Thread.currentThread().interrupt();
              throw new SQLException("interrupted while waiting for the pool");
            });
    assertThatThrownBy(() -> awaitResult(Close.class, ofHours(1)))
        .isInstanceOf(InterruptedException.class);
  }

  private void awaitResult(Class<? extends Record> type, Duration timeout) throws Exception {
    tasks.awaitResult(type, id, String.class, timeout);
  }

  private static void assertOneLine(Runnable call, String part) {
    assertThatThrownBy(call::run)
        .isExactlyInstanceOf(TaskException.class)
        .hasCauseInstanceOf(SQLException.class)
        .hasMessageContaining(part)
        .hasMessageNotContainingAny("\n", "ERROR");
  }

  private void reach(Progress progress) throws SQLException {
    if (progress != Progress.SAME_TRANSACTION) {
      connection.commit();
    }
    if (progress == Progress.DECIDED) {
      column(owner, "select escapement.decide_enqueued(null, false, 1000)");
      assertThat(column(owner, "select count(*) from escapement.enqueued")).containsExactly("0");
    }
  }

  /** Schedules and claims a task, and returns its id in the ledger. */
  private String running(Record task) throws SQLException {
    tasks.schedule(task, id(id));
    reach(Progress.DECIDED);
    String taskId = taskId(task.getClass());
    assertThat(column(owner, "select answer from public.claim_tasks('w', '{" + taskId + "}')"))
        .containsExactly("CLAIMED");
    return taskId;
  }

  private String taskId(Class<? extends Record> type) throws SQLException {
    String eventId = SHOP.kind(type).name() + "/" + id;
    return column(owner, "select id from escapement.intent where event_id = '" + eventId + "'")
        .getFirst();
  }

  private static String observe(Connection worker, String task, String seen) throws SQLException {
    return column(
            worker,
            "select state from escapement.observe('{%s}', '{1}', '{%s}', '{the reason}', '{\"\"}')"
                .formatted(task, seen))
        .getFirst();
  }

  private TaskStatus<Close> status() {
    return tasks.find(Close.class, id).orElseThrow();
  }

  private Instant dueAt() {
    return status().dueAt().orElseThrow();
  }

  private static Instant clock() throws SQLException {
    String micros =
        column(owner, "select (extract(epoch from clock_timestamp()) * 1e6)::bigint").getFirst();
    return Instant.EPOCH.plus(Long.parseLong(micros), ChronoUnit.MICROS);
  }
}
