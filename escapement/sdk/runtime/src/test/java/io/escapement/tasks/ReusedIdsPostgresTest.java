package io.escapement.tasks;

import static io.escapement.ledger.LoginSession.column;
import static io.escapement.tasks.TaskOptions.id;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/** The tests share a ledger and connections, but no id. */
class ReusedIdsPostgresTest {

  @TaskKind("cart.remind")
  record Remind(int items) {}

  enum Earlier {
    ABSENT,
    UNDECIDED,
    CANCELLED_UNDECIDED,
    WAITING,
    CANCELLED,
    RUNNING,
    QUARANTINED,
    DONE,
    FORGOTTEN,
    REPLACED
  }

  private static final String LOGIN = "reusing_shop";

  private static TestLedger db;
  private static Connection owner;
  private static Connection connection;
  private static Connection other;
  private static int id = 100;

  private final JdbcTasks shop = JdbcTasks.builder("shop").build();
  private final Tasks tasks = shop.on(connection);

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    db.execute("select escapement.setup_application('reusing_shop', p_application => 'shop')");
    owner = db.connection();
    sql("set search_path = escapement, public");
    connection = LoginSession.connect(db, LOGIN);
    other = LoginSession.connect(db, LOGIN);
    JdbcTasks.builder("shop").build().kind(Remind.class).declare(connection);
    connection.setAutoCommit(false);
  }

  @AfterAll
  static void drop() throws SQLException {
    owner.close();
    connection.close();
    other.close();
    db.drop();
  }

  @BeforeEach
  void nextId() throws SQLException {
    connection.rollback();
    id++;
  }

  @ParameterizedTest
  @EnumSource
  void onlyTheNewestTaskWaitsAndTheIdMeansIt(Earlier earlier) throws SQLException {
    reach(earlier);
    assertThat(tasks.replace(new Remind(1), id(id)).isNew()).isTrue();
    ScheduledTask newest = tasks.replace(new Remind(2), id(id).in(ofHours(1)));
    assertThat(newest.id()).isEqualTo("" + id);
    assertThat(open()).containsExactly("2");
    assertThat(tasks.find(Remind.class, id).orElseThrow())
        .returns(new Remind(2), TaskStatus::task)
        .returns(newest.dueAt(), TaskStatus::dueAt);
    assertThat(tasks.schedule(new Remind(2), id(id)).isNew()).isFalse();
    assertThat(tasks.reschedule(Remind.class, id, ofHours(2))).isEqualTo(Rescheduling.RESCHEDULED);
    assertThat(tasks.cancel(Remind.class, id)).isEqualTo(Cancellation.CANCELLED);
    assertThat(open()).isEmpty();
    assertThat(ofTasks("t.id", "state = 'DONE'")).hasSize(earlier == Earlier.DONE ? 1 : 0);
  }

  @Test
  void aRollbackKeepsTheEarlierTask() throws SQLException {
    reach(Earlier.WAITING);
    tasks.replace(new Remind(1), id(id));
    connection.rollback();
    assertThat(open()).containsExactly("0");
  }

  @ParameterizedTest
  @EnumSource
  void ofTwoTransactionsTheLaterOneWins(Earlier earlier) throws Exception {
    behindAReplacement(earlier, second -> second.replace(new Remind(2), id(id)));
    assertThat(open()).containsExactly("2");
  }

  @ParameterizedTest
  @EnumSource(names = {"UNDECIDED", "WAITING", "REPLACED"})
  void aCallThatWaitedForAReplacementMeansTheNewTask(Earlier earlier) throws Exception {
    behindAReplacement(earlier, second -> second.cancel(Remind.class, id));
    assertThat(open()).isEmpty();
    nextId();
    assertThat(
            behindAReplacement(earlier, second -> second.reschedule(Remind.class, id, ofHours(1))))
        .isEqualTo(Rescheduling.RESCHEDULED);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void aCallerWinsOverAHandlerThatReplacesItself(boolean cancels, boolean callerFirst)
      throws Exception {
    reach(Earlier.WAITING);
    String task = claim();
    Tasks caller = shop.on(other);
    Callable<?> call =
        () -> cancels ? caller.cancel(Remind.class, id) : caller.replace(new Remind(2), id(id));
    if (callerFirst) {
      call.call();
    }
    column(
        connection,
        """
        select escapement.internal_replace_task('/shop', id, 'cart.remind', '{"items":1}', 'shop',
          null, null, null, null, null, null, null, array[id]) from concat('cart.remind/', %d) id"""
            .formatted(id));
    Future<?> second = inBackground(callerFirst ? () -> null : call);
    await().until(() -> second.isDone() || db.blockedSessions() == 1);
    try {
      column(connection, "select public.complete_tasks('{" + task + "}', '{1}')");
      connection.commit();
    } catch (SQLException refused) {
      assertThat(refused.getMessage()).contains("was cancelled");
      connection.rollback();
    }
    second.get();
    assertThat(open()).isEqualTo(cancels ? List.of() : List.of("2"));
  }

  @Test
  void besideAnUncommittedScheduleOneTaskResultsAndTheOtherIsReported() throws SQLException {
    tasks.schedule(new Remind(0), id(id));
    shop.on(other).replace(new Remind(1), id(id));
    assertThat(open()).hasSize(1);
    assertThat(sql("delete from refusal returning 1")).hasSize(1);
  }

  @Test
  void anOperatorCannotRetryAFailedTaskThatWasReplaced() throws SQLException {
    reach(Earlier.WAITING);
    for (int items = 1; items <= 3; items++) {
      sql("update task set state = 'FAILED', due_at = null where state = 'SCHEDULED'");
      if (items < 3) {
        tasks.replace(new Remind(items), id(id));
        assertThat(open()).containsExactly("" + items);
      }
    }
    assertThat(ofTasks("(retry(t.id, t.attempt)).result", "true order by t.id"))
        .containsExactly("NOT_COPIED", "NOT_COPIED", "COPIED");
    assertThat(open()).containsExactly("2");
  }

  @Test
  void manyReplacementsBesideIngestLeaveOneTask() throws Exception {
    List<Future<?>> callers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      callers.add(
          inBackground(
              () -> {
                try (Connection own = LoginSession.connect(db, LOGIN)) {
                  for (int items = 1; items <= 25; items++) {
                    assertThat(shop.on(own).replace(new Remind(items), id(id)).isNew()).isTrue();
                  }
                }
                return null;
              }));
    }
    for (Future<?> caller : callers) {
      while (!caller.isDone()) {
        assertThat(open()).hasSizeLessThan(2);
      }
      caller.get();
    }
    assertThat(open()).containsExactly("25");
    assertThat(sql("select count(*) from refusal")).containsExactly("0");
  }

  @Test
  void retentionKeepsAnIdUntilItsNewestTaskIsDeleted() throws SQLException {
    String rows = "select newest from reused_id where event_id = 'cart.remind/" + id + "'";
    reach(Earlier.DONE);
    tasks.replace(new Remind(1), id(id));
    connection.commit();
    forget();
    assertThat(open()).containsExactly("1");
    forget();
    assertThat(ofTasks("state", "true")).containsExactly("SCHEDULED");
    assertThat(tasks.cancel(Remind.class, id)).isEqualTo(Cancellation.CANCELLED);
    connection.commit();

    forgetTasks();
    ageIds();
    assertThat(tasks.schedule(new Remind(2), id(id)).isNew()).isTrue();
    forgetTasks();
    assertThat(open()).containsExactly("2");
    assertThat(tasks.cancel(Remind.class, id)).isEqualTo(Cancellation.CANCELLED);
    connection.commit();
    assertThat(sql(rows)).hasSize(1);
    forget();
    assertThat(sql(rows)).isEmpty();
  }

  @Test
  void aMissingOrTooLongIdLeavesTheTransactionUsable() {
    String longest = "x".repeat(496 - "cart.remind/".length());
    assertThatThrownBy(() -> tasks.replace(new Remind(1), TaskOptions.newId()))
        .hasMessageContaining("TaskOptions.id");
    assertThatThrownBy(() -> tasks.replace(new Remind(1), id(longest + "x")))
        .hasMessageContaining("496 bytes");
    tasks.schedule(new Remind(1), id(longest));
    assertThat(tasks.replace(new Remind(1), id(longest)).isNew()).isTrue();
  }

  @ParameterizedTest
  @EnumSource
  void scheduleWarnsOnceIfTheTaskHasEnded(Earlier earlier) throws SQLException {
    reach(earlier);
    Logger logger = (Logger) LoggerFactory.getLogger(Tasks.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    tasks.schedule(new Remind(0), id(id));
    tasks.schedule(new Remind(0), id(id));
    logger.detachAppender(log);
    assertThat(List.copyOf(log.list))
        .filteredOn(line -> line.getFormattedMessage().matches(".*cart.remind/.*Tasks.replace.*"))
        .hasSize(earlier.name().matches("CANCELLED.*|DONE") ? 1 : 0);
  }

  private Object behindAReplacement(Earlier earlier, Function<Tasks, Object> call)
      throws Exception {
    reach(earlier);
    tasks.replace(new Remind(1), id(id));
    Future<?> second = inBackground(() -> call.apply(shop.on(other)));
    await().until(() -> second.isDone() || db.blockedSessions() == 1);
    connection.commit();
    return second.get();
  }

  private static Future<?> inBackground(Callable<?> call) {
    FutureTask<?> task = new FutureTask<>(call);
    Thread.startVirtualThread(task);
    return task;
  }

  private void reach(Earlier earlier) throws SQLException {
    if (earlier != Earlier.ABSENT) {
      tasks.schedule(new Remind(0), id(id));
    }
    if (earlier.compareTo(Earlier.WAITING) >= 0) {
      assertThat(open()).containsExactly("0");
    }
    switch (earlier) {
      case ABSENT, UNDECIDED, WAITING -> {}
      case CANCELLED, CANCELLED_UNDECIDED -> tasks.cancel(Remind.class, id);
      case REPLACED -> tasks.replace(new Remind(0), id(id));
      case RUNNING -> claim();
      case QUARANTINED -> sql("select observe('{" + claim() + "}', '{1}', '{POISONED}')");
      case DONE, FORGOTTEN -> sql("select complete_tasks('{" + claim() + "}', '{1}')");
    }
    connection.commit();
    if (earlier == Earlier.FORGOTTEN) {
      forget();
    }
  }

  private static String claim() throws SQLException {
    String task = ofTasks("t.id", "true").getFirst();
    assertThat(sql("select answer from claim_tasks('w', '{" + task + "}')"))
        .containsExactly("CLAIMED");
    return task;
  }

  private static void forget() throws SQLException {
    ageIds();
    forgetTasks();
  }

  private static void ageIds() throws SQLException {
    sql("update reused_id set checked_at = '2000-01-01'");
  }

  private static void forgetTasks() throws SQLException {
    sql("update intent set accepted_at = '2000-01-01', last_issued_at = '2000-01-01'");
    sql(
        "update attempt set finished_at = '2000-01-01'; update operator_action set at = '2000-01-01'");
    sql("select forget(10000)");
  }

  /** Commits, lets ingest decide, and returns the items of the id's tasks that can still run. */
  private static List<String> open() throws SQLException {
    connection.commit();
    sql("select decide_enqueued(null, false, 1000)");
    return ofTasks(
        "convert_from(value, 'UTF8')::json ->> 'items'", "state < 'DONE' and not cancel_requested");
  }

  private static List<String> ofTasks(String what, String condition) throws SQLException {
    return sql(
        "select %s from task t join intent i on i.id = intent_id where event_id ~ '/%d' and %s"
            .formatted(what, id, condition));
  }

  private static List<String> sql(String statement) throws SQLException {
    return column(owner, statement);
  }
}
