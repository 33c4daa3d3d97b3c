package io.escapement.tasks;

import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskStatus.State.CANCELLED;
import static io.escapement.tasks.TaskStatus.State.SCHEDULED;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Two versions of an application, with two names for one kind. Each test is rolled back. */
class FormerNamesPostgresTest {

  @TaskKind("reminder.send")
  record Before(String text) {}

  @TaskKind(
      value = "invoice.remind",
      formerNames = {"never.declared", "reminder.send"})
  record After(String text) {}

  /** The control. */
  @TaskKind("invoice.remind")
  record Forgetful(String text) {}

  private static TestLedger db;
  private static Connection connection;

  private final Tasks tasks = JdbcTasks.builder("shop").build().on(connection);

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    db.execute("select escapement.setup_application('renaming_shop', p_application => 'shop')");
    connection = LoginSession.connect(db, "renaming_shop");
    JdbcTasks shop = JdbcTasks.builder("shop").build();
    shop.kind(Before.class).declare(connection);
    shop.kind(After.class).declare(connection);
    connection.setAutoCommit(false);
  }

  @AfterEach
  void rollBack() throws SQLException {
    connection.rollback();
    db.execute("delete from escapement.process");
  }

  @AfterAll
  static void drop() throws SQLException {
    connection.close();
    db.drop();
  }

  @Test
  void eachCallReachesATaskOfAFormerName() {
    tasks.schedule(new Before("pay"), id(1));
    assertThat(tasks.cancel(Forgetful.class, 1)).isEqualTo(Cancellation.NOT_FOUND);

    assertThat(tasks.find(After.class, 1).orElseThrow().task()).isEqualTo(new After("pay"));
    assertThat(tasks.reschedule(After.class, 1, ofHours(1))).isEqualTo(Rescheduling.RESCHEDULED);
    assertThat(tasks.list(TaskQuery.kind(After.class)).tasks())
        .extracting(TaskStatus::id, TaskStatus::task)
        .containsExactly(tuple("1", new After("pay")));
    assertThat(tasks.cancel(After.class, 1)).isEqualTo(Cancellation.CANCELLED);
    assertThat(tasks.find(Before.class, 1).orElseThrow().state()).isEqualTo(CANCELLED);
    assertThatThrownBy(() -> tasks.awaitResult(After.class, 1, String.class, Duration.ZERO))
        .hasMessageContaining("reminder.send/1 is CANCELLED");

    assertThat(tasks.cancel(After.class, 2)).isEqualTo(Cancellation.NOT_FOUND);
    assertThatThrownBy(() -> tasks.awaitResult(After.class, 2, String.class, Duration.ZERO))
        .isInstanceOf(TimeoutException.class);
  }

  @Test
  void anIdOfAFormerNameIsNotScheduledAgain() {
    tasks.schedule(new Before("pay"), id(1));
    assertThat(tasks.schedule(new After("pay"), id(1)).isNew()).isFalse();
    assertThatThrownBy(() -> tasks.schedule(new After("other"), id(1)))
        .isInstanceOf(TaskConflictException.class);
    assertThat(
            tasks.scheduleAll(
                List.of(
                    new NewTask(new After("pay"), id(2)), new NewTask(new After("pay"), id(1)))))
        .extracting(ScheduledTask::isNew)
        .containsExactly(true, false);
    assertThat(nameOf(2)).isEqualTo("invoice.remind");
  }

  @Test
  void aReplacementGetsThePresentNameAndIsListedAlone() {
    tasks.schedule(new Before("pay"), id(1));
    tasks.replace(new After("now"), id(1));
    assertThat(tasks.find(Before.class, 1).orElseThrow().state()).isEqualTo(CANCELLED);
    assertThat(tasks.list(TaskQuery.kind(After.class)).tasks())
        .extracting(TaskStatus::kind, TaskStatus::state, TaskStatus::task)
        .containsExactly(tuple("invoice.remind", SCHEDULED, new After("now")));
  }

  @Test
  void anIdThatIsKnownUnderBothNamesIsCancelledUnderBoth() {
    tasks.schedule(new After("pay"), id(1));
    tasks.schedule(new Before("pay"), id(1));
    assertThat(tasks.cancel(After.class, 1)).isEqualTo(Cancellation.CANCELLED);
    assertThat(tasks.find(Before.class, 1).orElseThrow().state()).isEqualTo(CANCELLED);
    assertThat(tasks.find(Forgetful.class, 1).orElseThrow().state()).isEqualTo(CANCELLED);
  }

  @Test
  void whileAnOldInstanceRunsNewTasksKeepTheNameThatItKnows() {
    tasks.schedule(new After("pay"), id(1));
    report("{reminder.send,invoice.remind}");
    tasks.schedule(new After("pay"), id(2));
    report("{reminder.send}");
    tasks.schedule(new After("pay"), id(3));
    tasks.replace(new After("now"), id(3));
    tasks.replace(new After("now"), id(1));
    assertThat(tasks.schedule(new Before("now"), id(3)).isNew()).isFalse();
    db.execute("update escapement.process set seen_at = now() - interval '1 minute'");
    tasks.schedule(new After("pay"), id(4));

    assertThat(List.of(nameOf(1), nameOf(2), nameOf(3), nameOf(4)))
        .containsExactly("invoice.remind", "invoice.remind", "reminder.send", "invoice.remind");
    assertThat(tasks.find(After.class, 1).orElseThrow().task()).isEqualTo(new After("now"));
  }

  @Test
  void soDoThoseOfAnotherApplicationThatOnlySchedulesThem() throws SQLException {
    report("{reminder.send}");
    try (Connection other = db.connection()) {
      other.setAutoCommit(false);
      Tasks web = JdbcTasks.builder("web").build().on(other);
      web.schedule(new After("pay"), id(1));
      assertThat(web.schedule(new Before("pay"), id(1)).isNew()).isFalse();
      other.rollback();
    }
  }

  /** Adds a dispatcher that declares some kinds, and stays alive however slow the test is. */
  private static void report(String kinds) {
    db.execute(
        """
        do $$
        declare
          id uuid := gen_random_uuid();
          kinds text[] := '%s';
        begin
          perform escapement.report_process(id, 'dispatcher', id::text, 1, '', 'RUNNING', 0,
            '{shop}', kinds, '{}', '{}', '{}', '{}', '{}');
          perform escapement.internal_report_schedules(id,
            array_fill('/shop'::text, array[cardinality(kinds)]), kinds,
            array_fill(false, array[cardinality(kinds)]));
          update escapement.process set seen_at = now() + interval '1 hour';
        end $$"""
            .formatted(kinds));
  }

  private String nameOf(int id) {
    return tasks.find(After.class, id).orElseThrow().kind();
  }
}
