package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.ledger.admission.IngestLedger;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Processes compete for schedules and are killed. The requests are counted before they are decided,
 * because admission would hide a second one as a replay.
 */
@Tag("long")
class SchedulesCrashTest {

  private static final int SCHEDULES = 60;
  private static final int BATCH = 7;

  /** The server must not end a paused process's transaction before the test kills it. */
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final List<String> ONE_EACH =
      IntStream.rangeClosed(1, SCHEDULES).mapToObj(n -> n + "/13:00").sorted().toList();

  /** The first of two transactions of a scheduler that lacks the guarantee. */
  private static final String ENQUEUE_WITHOUT_MOVING_ON =
      """
      insert into escapement.enqueued (source, event_id, tenant, kind, enqueued_at, value)
      select source, escapement.occurrence_id(name, due), tenant, kind,
        due - escapement.in_seconds(clock_ahead), value
      from escapement.schedule, escapement.ledger,
        escapement.due_occurrence(recurrence, null, escapement.schedule_clock())""";

  @RegisterExtension private final TestLedger db = TestLedger.create();
  @AutoClose private final ScheduleSession at = new ScheduleSession(db, "/test");

  @Test
  void eachOccurrenceHasOneRequestWhoeverIsKilled() throws SQLException {
    defineAndStayDown();
    try (Children children = Children.start(6)) {
      // One is killed inside its statement, one before and one after its commit.
      Gate.closedBefore(
          db,
          "enqueued",
          () -> {
            children.get(3).begin(db, s -> fire(s, CommitBoundary.none()));
            children.get(3).awaitLock(db);
            children.get(3).close();
            children.get(3).awaitNoSession(db);
          });
      children.get(4).begin(db, s -> fire(s, CommitBoundary.before(c -> s.pause("commit"))));
      children.get(4).awaitPause("commit");
      children.get(5).begin(db, s -> fire(s, CommitBoundary.after(c -> s.pause("committed"))));
      children.get(5).awaitPause("committed");
      children.get(5).close();
      assertThat(at.requests()).hasSize(BATCH);

      children.atOnce(db, Role.INGEST, 3, i -> SchedulesCrashTest::fireAll);
      assertThat(at.requests()).as("all but the locked ones").hasSize(SCHEDULES - BATCH);
      children.get(4).close();
      children.get(4).awaitNoSession(db);
      children.atOnce(db, Role.INGEST, 3, i -> SchedulesCrashTest::fireAll);
    }
    assertThat(at.requests()).isEqualTo(ONE_EACH);
    assertThat(at.violations()).isEmpty();
    at.decide();
    assertThat(db.number("select count(*) from escapement.task")).isEqualTo(SCHEDULES);
  }

  @Test
  void theChecksCatchAProcessThatIsKilledBetweenItsRequestsAndMovingOn() {
    defineAndStayDown();
    try (Children children = Children.start(1)) {
      children
          .get(0)
          .begin(
              db,
              s -> {
                s.run(ENQUEUE_WITHOUT_MOVING_ON);
                s.pause("enqueued");
                return "";
              });
      children.get(0).awaitPause("enqueued");
    }
    at.fire();
    assertThat(at.requests()).hasSize(2 * SCHEDULES);
    assertThat(at.violations()).hasSize(SCHEDULES).allMatch(line -> line.startsWith("I13"));
  }

  /** By the real clock: the key contains the time of issue. */
  @Test
  void anOccurrenceThatFiresAgainAfterARestoreHasTheSameIdempotencyKey() {
    at.run(
        """
        select define_schedule(:source, 'n', 'work', p_every => '1 second', p_missed => 'ALL');
        create table public.backup as table schedule""");
    await().until(() -> at.one("select wake_at <= now() from schedule").equals("t"));
    String key =
        """
        select event_id || ' ' || idempotency_key(l.id, namespace, event_id, issued_at, 'local')
        from intent, ledger l""";
    at.fire();
    at.decide();
    List<String> first = at.run(key);
    at.run("truncate schedule, intent, task; insert into schedule table public.backup");
    at.fire();
    at.decide();
    assertThat(at.run(key)).hasSize(1).isEqualTo(first);
  }

  /** Hourly schedules, and no ingest from 09:50 to 13:10. */
  private void defineAndStayDown() {
    at.setClock("09:50");
    at.run(
        "select define_schedule(:source, n::text, 'work', p_cron => '@hourly') from generate_series(1, %d) n"
            .formatted(SCHEDULES));
    at.setClock("13:10");
  }

  private static String fire(ChildSession session, CommitBoundary boundary) {
    IngestLedger ledger = new IngestLedger(session.source(Role.INGEST, PATIENCE, boundary));
    return ledger.fireSchedules(BATCH).toString();
  }

  private static String fireAll(ChildSession session) {
    int calls = 1;
    while (Long.valueOf(0).equals(session.ingest().fireSchedules(BATCH).waitMicros())) {
      calls++;
    }
    return calls + " calls";
  }
}
