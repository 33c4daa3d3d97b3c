package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The instance "old" declares an hourly schedule for {@code nightly}; "new" does not. */
class DeclaredSchedulesPostgresTest {

  private static final String DECLARE =
      "select declare_schedule(:source, 'nightly', p_cron => '@hourly')";
  private static final String DECLARE_NONE = "select declare_schedule(:source, 'nightly')";
  private static final String PROCESS =
      "select escapement.report_process(md5('%1$s')::uuid, 'dispatcher', '%1$s', 1, 'v', '%2$s', 0,"
          + " '{default}', '{%3$s}', '{local}', '{}', '{}', '{}', '{}')";
  private static final String SCHEDULES =
      "select escapement.internal_report_schedules(md5('%s')::uuid, '{/shop}', '{%s}', '{%s}')";

  @RegisterExtension final TestLedger db = TestLedger.reused();

  private ScheduleSession at;

  @BeforeEach
  void startOld() {
    at = new ScheduleSession(db, "/shop");
    at.setClock("09:50");
    at.run("select declare_kind(:source, 'nightly', 'default');" + DECLARE);
    report("old", "nightly", true);
  }

  @AfterEach
  void audit() {
    try (ScheduleSession closing = at) {
      assertThat(closing.violations()).isEmpty();
    }
  }

  @Test
  void aRemovedHandlersScheduleIsPausedUntilItIsDeclaredAgain() {
    at.fireAt("10:01");
    runNewForAMinute();
    assertThat(state()).as("both versions run").isEqualTo("ACTIVE");
    at.run("update process set seen_at = now() - interval '20 seconds' where host = 'old'");
    runNewForAMinute();
    assertThat(at.read("nightly", "state || ' ' || detail"))
        .startsWith("PAUSED no running instance of /shop declares it")
        .endsWith("delete_schedule('/shop', 'nightly');");
    at.run("update task set due_at = now() - interval '1 minute'");
    assertThat(at.problems()).isEmpty();
    assertThat(at.one("select next_step from problems() where problem = 'NO_HANDLER'"))
        .endsWith("escapement cancel --kind nightly");
    at.work();
    at.fireAt("12:30");
    assertThat(at.requests()).containsExactly("nightly/10:00");

    report("old", "nightly", true);
    at.fire();
    assertThat(at.requests())
        .as("LATEST decides")
        .containsExactly("nightly/10:00", "nightly/12:00");
    assertThat(at.run("select result from actions where action = 'declare_schedule' order by id"))
        .containsExactly("CREATED", "PAUSED", "RESUMED");
  }

  @Test
  void aHandlerWithoutItsCronPausesTheScheduleOnlyAfterTheOldVersionHasStopped() {
    assertThat(at.one(DECLARE_NONE)).isEqualTo("UNCHANGED");
    stop("old");
    report("new", "nightly", false);
    passAMinute();
    report("new", "nightly", false);
    assertThat(state()).isEqualTo("PAUSED");
    assertThat(at.one(DECLARE)).isEqualTo("CHANGED");
    assertThat(state()).isEqualTo("ACTIVE");

    report("old", "nightly", true);
    stop("old");
    assertThat(at.one(DECLARE_NONE)).isEqualTo("CHANGED");
    assertThat(state()).as("at once").isEqualTo("PAUSED");
  }

  @Test
  void neitherARestartNorAnOutageOfAllInstancesPausesIt() {
    runNewForAMinute();
    stop("old");
    report("new", "other", false);
    report("new", "other", false);
    assertThat(state()).isEqualTo("ACTIVE");
    stop("new");
    passAMinute();
    report("new", "other", false);
    assertThat(state()).as("the other deployment is back first").isEqualTo("ACTIVE");
  }

  @Test
  void aReleasedDispatcherWithTheHandlerKeepsItActive() {
    stop("old");
    at.run(PROCESS.formatted("released", "RUNNING", "nightly"));
    runNewForAMinute();
    assertThat(state()).isEqualTo("ACTIVE");
  }

  @Test
  void anOperatorsPauseAndResumptionStay() {
    stop("old");
    runNewForAMinute();
    assertThat(at.call("resume_schedule", "nightly")).isEqualTo("RESUMED");
    runNewForAMinute();
    assertThat(state()).isEqualTo("ACTIVE");

    report("old", "nightly", true);
    stop("old");
    runNewForAMinute();
    assertThat(at.one("select pause_schedule(:source, 'nightly', 'audit')")).isEqualTo("PAUSED");
    at.run(DECLARE_NONE);
    runNewForAMinute();
    at.run(DECLARE);
    report("old", "nightly", true);
    assertThat(at.read("nightly", "detail")).isEqualTo("audit");
  }

  @Test
  void aDefinedScheduleAndThatOfASqlWorkerNeedNoDispatcher() {
    at.run("select declare_schedule(:source, 'work', p_cron => '@daily')");
    at.run("select define_schedule(:source, 'nightly', 'nightly', p_cron => '@hourly')");
    stop("old");
    runNewForAMinute();
    assertThat(at.run("select state from schedules")).containsExactly("ACTIVE", "ACTIVE");
  }

  @Test
  void aReportDoesNotWaitForALockedSchedule() {
    stop("old");
    try (ScheduleSession open = new ScheduleSession(db, "/shop")) {
      open.run("begin; select run_schedule(:source, 'nightly')");
      at.run("set lock_timeout = '1s'");
      runNewForAMinute();
      open.run("rollback");
    }
    runNewForAMinute();
    assertThat(state()).isEqualTo("PAUSED");
  }

  @Test
  void aLoginReportsOnlyForItsOwnProcessesAndSources() throws SQLException {
    String login = "declarer_" + ProcessHandle.current().pid();
    at.run("create role %s login in role escapement_dispatcher".formatted(login));
    LoginSession.as(db, login, SCHEDULES.formatted("old", "nightly", false));
    assertThat(at.one(DECLARE_NONE)).isEqualTo("UNCHANGED");
    stop("old");
    LoginSession.as(db, login, PROCESS.formatted("foreign", "RUNNING", "other"));
    LoginSession.as(db, login, SCHEDULES.formatted("foreign", "nightly", true));
    assertThat(at.one(DECLARE_NONE)).isEqualTo("CHANGED");
  }

  @Test
  void aScheduleThatIsNotReportedYetSurvivesTheStartOfAnInstanceWithoutIt() {
    stop("old");
    report("new", "nightly", false);
    at.call("delete_schedule", "nightly");
    at.run(DECLARE + ";" + DECLARE_NONE);
    report("old", "nightly", true);

    assertThat(state()).isEqualTo("ACTIVE");
  }

  @Test
  void thePolicyDecidesAboutTheGapIfAnOperatorResumesIt() {
    stop("old");
    runNewForAMinute();
    at.setClock("12:30");
    at.call("resume_schedule", "nightly");
    at.fire();

    assertThat(at.read("nightly", "skipped")).isEqualTo("2");
  }

  private void runNewForAMinute() {
    report("new", "other", false);
    passAMinute();
    report("new", "other", false);
  }

  /** The instance stays alive, however slow the test is. */
  private void report(String instance, String kind, boolean recurring) {
    at.run(PROCESS.formatted(instance, "RUNNING", kind));
    at.run("update process set seen_at = 'infinity' where host = '%s'".formatted(instance));
    at.run(SCHEDULES.formatted(instance, kind, recurring));
  }

  private void stop(String instance) {
    at.run(PROCESS.formatted(instance, "STOPPED", ""));
  }

  private void passAMinute() {
    at.run(
        """
        update process set started_at = started_at - interval '61 seconds';
        update schedule set declared_until = declared_until - interval '61 seconds'
        where isfinite(declared_until)""");
  }

  private String state() {
    return at.read("nightly", "state");
  }
}
