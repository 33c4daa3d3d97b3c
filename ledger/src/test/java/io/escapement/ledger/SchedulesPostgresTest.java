package io.escapement.ledger;

import static io.escapement.ledger.LoginSession.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What schedules fire. Each test has a source of its own, and begins at 09:50. */
class SchedulesPostgresTest {

  private static final String HOURLY = "p_cron => '0 * * * *'";
  private static final String ALLOW = HOURLY + ", p_overlap => 'ALLOW'";

  private static TestLedger db;
  private static int sources;

  private String source;
  private ScheduleSession at;

  @BeforeAll
  static void create() {
    db = TestLedger.createShared();
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @BeforeEach
  void open() {
    source = "/s" + ++sources;
    at = new ScheduleSession(db, source);
    at.setClock("09:50");
  }

  @AfterEach
  void auditAndClear() {
    try (ScheduleSession closing = at) {
      List<String> violations = closing.violations();
      closing.run("delete from schedule; delete from enqueued");
      closing.work();
      assertThat(violations).isEmpty();
    }
  }

  @Test
  void anOccurrenceIsAnOrdinaryRequestThatIsIssuedAndDueAtItsInstant() {
    assertThat(at.define("n", "'{\"a\": 1}', 'acme', p_subject => 'ann', " + HOURLY))
        .isEqualTo("CREATED");
    at.fireAt("09:59");
    assertThat(at.requests()).isEmpty();
    assertThat(at.owner().number("select wait_micros from fire_schedules(1)"))
        .isBetween(1L, 60_000_000L);
    at.setClock("10:00");
    at.fire();
    at.fire();
    assertThat(
            at.run(
                """
                select concat_ws(' ', event_id, kind, tenant, subject, content_type,
                  convert_from(value, 'UTF8'), due_at = enqueued_at,
                  extract(epoch from '2027-01-04T10:00Z' - enqueued_at) = extract(epoch from clock_ahead))
                from enqueued, ledger"""))
        .containsExactly("n/2027-01-04T10:00:00Z work acme ann application/json {\"a\": 1} t t");
    at.decide();
    at.work();
    assertThat(at.one("select state from find_task(:source, 'n/2027-01-04T10:00:00Z', 'work')"))
        .isEqualTo("DONE");
    assertThat(at.read("n", "concat_ws(' ', state, iso(last_at), iso(next_at))"))
        .isEqualTo("ACTIVE 2027-01-04T10:00:00Z 2027-01-04T11:00:00Z");
  }

  @Tag("long")
  @Test
  void manySchedulesOfOneInstantAreFiredEarlyAndWaitLikeTimers() {
    at.run("select define_kind('keyed'), set_key_mode('keyed', 'ORDERED')");
    defineMany(1, 500);
    assertThat(firedAt("09:59:50")).as("too few").isEmpty();
    at.setClock("09:50");
    defineMany(501, 600);
    at.run("select run_schedule(source, name) from schedule where name like '%1'");
    assertThat(firedAt("09:58")).as("too early").isEmpty();
    List<String> early = firedAt("09:59:50");
    assertThat(early)
        .hasSizeGreaterThan(1)
        .as("neither keyed nor busy")
        .allMatch(n -> n.matches(".*[2-9]"));
    assertThat(
            at.run(
                "select distinct iso(due_at + clock_ahead) from enqueued, ledger where event_id like '%:00Z'"))
        .containsExactly("2027-01-04T10:00:00Z");
    decideAll();
    assertThat(at.define(early.get(0), "'[]', " + HOURLY)).isEqualTo("CHANGED");
    at.call("delete_schedule", early.get(1));
    at.define(early.get(1), HOURLY);
    assertThat(at.violations()).isEmpty();

    at.work();
    at.fireAt("10:00");
    decideAll();
    assertThat(at.requests())
        .filteredOn(id -> id.endsWith("/10:00"))
        .hasSize(600)
        .doesNotHaveDuplicates();
    at.run("select cancel(namespace, event_id) from intent where namespace = :source");
  }

  private void decideAll() {
    at.run("do $$ begin while (decide_enqueued(null, false, 1000)).more loop end loop; end $$");
  }

  /** Those whose names end with 0 have keys. */
  private void defineMany(int first, int last) {
    at.run(
        """
        select define_schedule(:source, 'n' || n, case n %% 10 when 0 then 'keyed' else 'work' end,
          p_subject => 'k' || n, %s) from generate_series(%d, %d) n"""
            .formatted(HOURLY, first, last));
  }

  /** The names of the schedules that have fired by a time. */
  private List<String> firedAt(String time) {
    at.setClock(time);
    at.fire();
    return at.run("select name from schedule where last_at is not null");
  }

  @Test
  void afterAnOutageTheLatestOccurrenceRunsOrNone() {
    at.define("latest", HOURLY);
    at.define("every", "p_every => '25 minutes', p_anchor => '2027-01-04T12:00Z'");
    at.define("none", HOURLY + ", p_missed => 'NONE'");
    at.fireAt("13:10");
    assertThat(at.requests()).containsExactly("every/12:50", "latest/13:00");
    assertThat(history("none")).contains("MISSED dropped by the policy NONE");
    at.fireAt("14:01:01");
    assertThat(at.read("none", "iso(missed_at)")).isEqualTo("2027-01-04T14:00:00Z");
    at.fireAt("16:00:20");
    assertThat(at.requests()).filteredOn(id -> id.startsWith("none")).containsExactly("none/16:00");
  }

  @Test
  void allMissedOccurrencesRunInTurnAndAnOverlapIsSkippedOnlyAfterThem() {
    at.define("n", HOURLY + ", p_missed => 'ALL'");
    at.fireAt("12:00:00");
    at.fireAt("12:00:11");
    assertThat(at.requests()).containsExactly("n/10:00");
    assertThat(history("n"))
        .anyMatch(line -> line.startsWith("BLOCKED waits with the occurrence of 2027-01-04T11:00"));
    assertThat(at.problems()).as("a short wait").isEmpty();
    at.work();
    at.fireAt("12:00:22");
    assertThat(at.requests()).containsExactly("n/10:00", "n/11:00");
    at.fireAt("12:02");
    assertThat(at.problems()).singleElement().asString().startsWith("SCHEDULE_BLOCKED");
    at.work();
    at.fireAt("12:03");
    at.run("select claim_next('me', 'default', 1)");
    at.fireAt("13:00");
    assertThat(at.requests()).containsExactly("n/10:00", "n/11:00", "n/12:00");
    assertThat(at.read("n", "skipped")).isEqualTo("1");
  }

  @Test
  void allReachesBackAsFarAsTheReplayWindow() {
    at.define("n", "p_cron => '@daily', p_missed => 'ALL'");
    at.fireAt("2027-01-20T12:00");
    assertThat(at.requests()).containsExactly("n/2027-01-14T00:00");
  }

  @Test
  void anOccurrenceIsSkippedAndCountedWhileItsPredecessorRunsOrRetries() {
    at.define("n", HOURLY);
    at.fireAt("10:00");
    String task = at.one("select task_id from claim_next('me', 'default', 1)");
    at.fireAt("13:00");
    assertSkipping(3, "is running");
    at.run(
        "select observe('{%s}', '{1}', '{FAILED}', null, null, null, '{3600000000}')"
            .formatted(task));
    at.fireAt("14:00");
    assertSkipping(4, "waits for another attempt");
    assertThat(figure("blocked")).isEqualTo("1");
    assertThat(at.read("n", "state")).isEqualTo("BLOCKED");

    at.run("select cancel(:source, 'n/2027-01-04T10:00:00Z')");
    assertThat(at.problems()).isEmpty();
    at.fireAt("15:00");
    assertThat(at.requests()).containsExactly("n/10:00", "n/15:00");
    assertThat(at.read("n", "state")).isEqualTo("ACTIVE");
  }

  private void assertSkipping(int count, String why) {
    String wait =
        "skips occurrences (%d so far), because its request n/2027-01-04T10:00:00Z %s"
            .formatted(count, why);
    assertThat(at.problems())
        .containsExactly("SCHEDULE_BLOCKED: schedule n of %s %s".formatted(source, wait));
    assertThat(history("n")).contains("BLOCKED " + wait);
  }

  @Test
  void thePredecessorOfANotificationIsFoundEvenIfTheDefinitionChanges() {
    at.run(
        """
        select define_channel('mail', 'IDEMPOTENT', '1 second');
        select define_kind('digest', 'digests', '{mail}', 'PREFERENCE');
        select set_preference('default', 'ann', 'mail', 'ann@example.com', true);
        select define_schedule(:source, 'n', 'digest', p_subject => 'ann', p_cron => '@hourly')""");
    at.fireAt("10:00");
    at.fireAt("11:00");
    assertThat(at.read("n", "skipped")).isEqualTo("1");
    at.define("n", HOURLY);
    at.fireAt("12:00");
    assertThat(at.read("n", "skipped")).isEqualTo("2");
  }

  @Test
  void occurrencesMayOverlapButOnlyOneWaitsForRoom() {
    at.run("select set_tenant('small', p_max_tasks => 2)");
    at.define("n", ALLOW + ", p_tenant => 'small', p_missed => 'ALL'");
    List.of("10:00", "11:00", "12:00", "13:00").forEach(at::fireAt);
    assertThat(at.requests()).containsExactly("n/10:00", "n/11:00", "n/12:00");
    assertThat(at.run("select waiting from enqueued")).containsExactly("t");
    at.work();
    at.decide();
    at.fireAt("13:01");
    assertThat(at.requests()).containsExactly("n/10:00", "n/11:00", "n/12:00", "n/13:00");
  }

  @Test
  void aRunNowWakesAnOccurrenceThatWaits() {
    at.run("select set_tenant('single', p_max_tasks => 1)");
    at.define("n", ALLOW + ", p_tenant => 'single', p_missed => 'ALL'");
    List.of("10:00", "11:00", "12:00").forEach(at::fireAt);
    at.work();
    at.decide();
    assertThat(at.call("run_schedule", "n")).isEqualTo("ENQUEUED");
    assertThat(at.violations()).isEmpty();
  }

  @Test
  void anIdenticalDefinitionKeepsADueOccurrenceAndNewTimesStartFromNow() {
    at.define("same", HOURLY);
    at.define("changed", HOURLY);
    at.setClock("10:00:01");
    at.define("late", HOURLY);
    assertThat(at.define("same", HOURLY + ", p_zone => 'UTC'")).isEqualTo("UNCHANGED");
    assertThat(at.define("changed", ALLOW + ", p_zone => 'Asia/Tokyo'")).isEqualTo("CHANGED");
    at.fire();
    assertThat(at.define("same", HOURLY)).isEqualTo("UNCHANGED");
    at.fireAt("10:30");
    assertThat(at.requests()).containsExactly("same/10:00");
    assertThat(at.define("changed", HOURLY)).as("replaces everything").isEqualTo("CHANGED");
    assertThat(at.read("changed", "overlap")).isEqualTo("SKIP");
  }

  @Test
  void aChangeThatKeepsTheTimesKeepsTheOwedOccurrences() {
    String all = ", p_missed => 'ALL'";
    List.of("data", "policy", "spelling").forEach(name -> at.define(name, HOURLY + all));
    at.define("anchor", "p_every => '1h'" + all);
    at.setClock("12:30");
    assertThat(
            List.of(
                at.define("data", "'[]', " + HOURLY + all),
                at.define("policy", ALLOW + all),
                at.define("spelling", "p_cron => '@hourly'" + all),
                at.define("anchor", "p_every => '60m', p_anchor => '2020-01-01Z'" + all)))
        .containsOnly("CHANGED");
    at.fire();
    assertThat(at.requests())
        .containsExactly("anchor/10:00", "data/10:00", "policy/10:00", "spelling/10:00");
  }

  @Test
  void policiesMayBeWrittenInLowerCase() {
    at.define("n", HOURLY + ", p_overlap => 'allow', p_missed => 'Latest'");
    assertThat(at.define("n", ALLOW)).isEqualTo("UNCHANGED");
  }

  @Test
  void aPauseOutlastsADefinitionAndLeavesNothingToCatchUpWith() {
    at.define("n", HOURLY);
    assertThat(at.call("resume_schedule", "n")).isEqualTo("NOT_PAUSED");
    assertThat(at.one("select pause_schedule(:source, 'n', 'audit')")).isEqualTo("PAUSED");
    assertThat(at.call("pause_schedule", "n")).isEqualTo("ALREADY_PAUSED");
    at.define("n", HOURLY + ", p_missed => 'ALL'");
    at.fireAt("12:10");
    assertThat(history("n")).last().isEqualTo("PAUSED audit");
    assertThat(at.call("resume_schedule", "n")).isEqualTo("RESUMED");
    assertThat(history("n")).last().isEqualTo("NEXT the next occurrence");
    at.fireAt("13:00");
    assertThat(at.call("delete_schedule", "n")).isEqualTo("DELETED");
    at.work();
    at.fireAt("14:00");
    assertThat(at.requests()).containsExactly("n/13:00");
    assertThat(List.of("pause", "resume", "run", "delete"))
        .allMatch(verb -> at.call(verb + "_schedule", "n").equals("NOT_FOUND"));
    assertThat(actions("n"))
        .startsWith(
            "define_schedule CREATED",
            "resume_schedule NOT_PAUSED",
            "pause_schedule PAUSED audit",
            "pause_schedule ALREADY_PAUSED",
            "define_schedule CHANGED",
            "resume_schedule RESUMED",
            "delete_schedule DELETED")
        .contains("run_schedule NOT_FOUND");
  }

  @Test
  void aRunNowObeysTheOverlapPolicyAndIsTheNextPredecessor() {
    at.define("n", HOURLY);
    assertThat(at.call("run_schedule", "n")).isEqualTo("ENQUEUED");
    assertThat(at.call("run_schedule", "n")).isEqualTo("SKIPPED");
    at.decide();
    at.fireAt("10:00");
    assertThat(at.requests()).singleElement().asString().matches("n/09:5.:..\\.\\d{6}Z");
    at.work();
    at.call("pause_schedule", "n");
    assertThat(at.call("run_schedule", "n")).isEqualTo("ENQUEUED");
    at.define("n", ALLOW);
    assertThat(at.call("run_schedule", "n")).isEqualTo("ENQUEUED");
    assertThat(at.requests()).hasSize(3).doesNotHaveDuplicates();
  }

  @Test
  void aRequestThatHasTakenAnOccurrencesIdStandsForIt() {
    List.of("same", "other", "cancelled").forEach(name -> at.define(name, HOURLY));
    at.run(
        """
        select enqueue(:source, name || '/2027-01-04T10:00:00Z', 'work', value, 'default')
        from (values ('same', '{}'), ('other', '1'), ('cancelled', '{}')) r(name, value);
        select cancel_task(:source, 'cancelled/2027-01-04T10:00:00Z', 'work')""");
    at.decide();
    assertThat(at.violations()).isEmpty();
    at.fireAt("10:00");
    assertThat(at.requests()).containsExactly("cancelled/10:00", "other/10:00", "same/10:00");
    assertThat(at.run("select event_id || ' ' || decision from refusals where source = :source"))
        .containsExactly("other/2027-01-04T10:00:00Z conflict");
    at.work();
    at.fireAt("11:00");
    assertThat(at.requests()).contains("cancelled/11:00", "other/11:00", "same/11:00");
  }

  @Test
  void aClockThatIsSetBackRepeatsNothing() {
    at.define("n", HOURLY);
    at.setClock("10:00");
    at.fire();
    at.setClock("09:55");
    at.define("n", HOURLY + ", p_zone => 'Asia/Tokyo'");
    assertThat(at.read("n", "iso(next_at)")).isEqualTo("2027-01-04T11:00:00Z");
  }

  @Test
  void aBrokenScheduleStopsNoOtherAndGoesOnWhenItIsRepaired() {
    at.run(
        "select define_kind('old'); select define_schedule(:source, 'old', 'old', " + HOURLY + ")");
    at.define("large", "repeat('1', 2000), " + HOURLY);
    at.define("zone", HOURLY + ", p_zone => 'Asia/Tokyo'");
    at.define("sound", HOURLY);
    at.run(
        """
        select retire_kind('old'), set_limits(p_max_payload_bytes => 1000);
        update schedule set recurrence.zone = 'Asia/Gone' where name = 'zone'""");
    assertThat(at.read("old", "state || ' ' || detail")).isEqualTo("PAUSED its kind is retired");
    at.fireAt("10:00");
    List<String> problems = at.problems();
    String large = at.read("large", "state");
    at.run("select define_kind('old'), set_limits(p_max_payload_bytes => 262144)");

    assertThat(at.requests()).containsExactly("sound/10:00");
    assertThat(large).isEqualTo("BROKEN");
    assertThat(figure("broken")).isEqualTo("3");
    assertThat(problems)
        .allMatch(line -> line.startsWith("SCHEDULE_BROKEN"))
        .satisfiesExactly(
            line -> assertThat(line).contains("schedule large", "more than 1000 bytes"),
            line -> assertThat(line).contains("schedule old", "the kind old is retired"),
            line -> assertThat(line).contains("schedule zone", "Asia/Gone"));
    at.define("zone", HOURLY);
    at.fireAt("10:02");
    assertThat(at.requests()).containsExactly("large/10:00", "sound/10:00");
    assertThat(at.problems()).isEmpty();
    at.fireAt("11:00");
    assertThat(at.requests()).contains("old/11:00", "zone/11:00");
  }

  /** Another zone stands for new rules of the same one. */
  @Test
  void newZoneRulesMoveTheNextOccurrenceWithinADayAndNeverDoubleIt() {
    at.define("weekly", "p_cron => '0 9 * * FRI', p_zone => 'America/Los_Angeles'");
    at.define("daily", "p_cron => '0 9 * * *', p_zone => 'America/Chicago', p_overlap => 'ALLOW'");
    at.run("update schedule set recurrence.zone = 'America/Phoenix'");
    at.fireAt("15:00");
    at.fireAt("16:00");
    assertThat(at.requests()).containsExactly("daily/16:00");
    at.fireAt("2027-01-05T10:00");
    assertThat(at.read("weekly", "iso(next_at)")).isEqualTo("2027-01-08T16:00:00Z");
  }

  @Test
  void anOpenTransactionHoldsUpOnlyTheScheduleThatItHasChanged() {
    List.of("changed", "same", "other").forEach(name -> at.define(name, ALLOW));
    try (ScheduleSession open = new ScheduleSession(db, source)) {
      open.run("begin");
      open.define("changed", HOURLY);
      open.define("same", ALLOW);
      open.define("new", HOURLY);
      assertThat(open.one("show idle_in_transaction_session_timeout")).isEqualTo("0");
      at.run("set lock_timeout = '1s'");
      at.define("another", HOURLY);
      at.fireAt("10:02");
      assertThat(at.requests()).containsExactly("another/10:00", "other/10:00", "same/10:00");
      assertThat(at.owner().number("select wait_micros from fire_schedules(1)")).isPositive();
      assertThat(at.problems()).singleElement().asString().contains("SCHEDULE_LATE", "changed");
      assertThat(history("changed")).last().isEqualTo("NEXT is due, but ingest has not fired it");
      assertThat(at.one("select value >= 120 from figures() where metric ~ 'schedules.late'"))
          .isEqualTo("t");
      open.run("rollback");
    }
    at.fire();
    assertThat(at.requests()).contains("changed/10:00").hasSize(4);
  }

  @Test
  void aDeclarationFollowsTheCodeUntilADefinitionChangesIt() {
    String declare = "select declare_schedule(:source, 'work', p_every => %s)";
    assertThat(at.one(declare.formatted("null"))).isEqualTo("UNCHANGED");
    assertThat(at.one(declare.formatted("'1h'"))).isEqualTo("CREATED");
    assertThat(at.run("begin;" + declare.formatted("'1h'"))).containsExactly("UNCHANGED");
    assertThat(at.run("select pg_current_xact_id_if_assigned() is null; commit"))
        .containsExactly("t");
    assertThat(at.one(declare.formatted("'2h'"))).isEqualTo("CHANGED");
    at.fireAt("10:00");
    assertThat(at.requests()).containsExactly("work/10:00");
    assertThat(at.one(declare.formatted("null"))).isEqualTo("DELETED");
    assertThat(actions("work"))
        .containsExactly(
            "declare_schedule CREATED", "declare_schedule CHANGED", "declare_schedule DELETED");

    at.run(declare.formatted("'1h'"));
    at.define("work", HOURLY);
    assertThat(at.one(declare.formatted("'2h'"))).isEqualTo("REFUSED");
    assertThat(at.one(declare.formatted("null"))).isEqualTo("UNCHANGED");
    assertThat(at.read("work", "cron")).isEqualTo("0 * * * *");
    at.run("select define_kind('gone'); select retire_kind('gone')");
    assertThat(at.one("select declare_schedule(:source, 'gone', p_every => '1h')"))
        .isEqualTo("REFUSED");
  }

  @Test
  void aDefinitionWhoseRequestsWouldBeRefusedIsRefused() {
    assertRefused("'n', 'unknown'", "schedule n: type: no kind 'unknown' is defined");
    assertRefused("'', 'work'", "the name must have 1 to 255 bytes");
    assertRefused("e'a\\nb', 'work'", "schedule \"a\\nb\": the name");
    assertRefused("'n', 'work', repeat('1', 300000)", "data: more than 262144 bytes");
    assertRefused("'n', 'work', p_tenant => 'acme '", "tenant: begins or ends with a space");
    assertRefused("'n', 'work', p_overlap => 'queue'", "overlap \"queue\": must be SKIP or ALLOW");
    assertRefused(
        "'n', 'work', p_missed => 'some'", "missed \"some\": must be LATEST, NONE or ALL");
    assertRefused("'n', 'work', p_zone => 'Mars/Olympus'", "zone \"Mars/Olympus\"");
  }

  private void assertRefused(String arguments, String message) {
    assertThatThrownBy(
            () -> at.run("select define_schedule(:source, %s, %s)".formatted(arguments, HOURLY)))
        .hasMessageContaining(message);
  }

  @Test
  void anApplicationUsesOnlyItsOwnSourcesAndKindsAndItsSchedulesOutliveItsRights()
      throws SQLException {
    String login = "scheduler_" + ProcessHandle.current().pid() + "_" + sources;
    at.run(
        """
        create role %1$s login in role escapement_app;
        select define_kind('secret'), grant_source('%1$s', :source), grant_kind('%1$s', 'work');
        select define_schedule('/other', 'own', 'work', p_cron => '@yearly'),
          define_schedule(:source, 'secret', 'secret', p_cron => '@yearly')"""
            .formatted(login));
    List<String> calls =
        List.of(
            "define_schedule(%s, 'work', p_cron => '@hourly')",
            "run_schedule(%s)",
            "pause_schedule(%s)",
            "resume_schedule(%s)",
            "find_schedule(%s)",
            "delete_schedule(%s)");
    String own = "'%s', 'own'".formatted(source);
    String secret = "'%s', 'secret'".formatted(source);
    for (String call : calls) {
      assertThat(as(db, login, "select escapement." + call.formatted(own))).hasSize(1);
      assertDenied(login, call.formatted("'/other', 'own'"));
      assertDenied(login, call.formatted(secret));
    }
    assertDenied(login, "define_schedule(%s, 'secret', p_cron => '@daily')".formatted(own));
    assertDenied(login, "declare_schedule('/other', 'work', p_cron => '@daily')");
    assertDenied(login, "declare_schedule(%s, p_cron => '@daily')".formatted(secret));
    assertDenied(login, "history('/other', 'own')");
    assertThat(as(db, login, "select escapement.history(%s)".formatted(secret))).isEmpty();
    at.run("select declare_schedule('/other', 'work', p_cron => '@yearly')");
    assertThat(as(db, login, "select escapement.declare_schedule('/other', 'work')"))
        .containsExactly("UNCHANGED");

    at.decide();
    at.work();
    as(db, login, "select escapement." + calls.getFirst().formatted(own));
    assertThat(as(db, login, "select event from escapement.history(%s)".formatted(own)))
        .containsExactly("SCHEDULE", "NEXT");
    at.run("select revoke_source('%s', :source)".formatted(login));
    assertDenied(login, "pause_schedule(%s)".formatted(own));
    at.fireAt("10:00");
    assertThat(at.requests()).contains("own/10:00");
  }

  private static void assertDenied(String login, String call) {
    assertThatThrownBy(() -> as(db, login, "select escapement." + call))
        .as(call)
        .isInstanceOfSatisfying(
            SQLException.class, e -> assertThat(e.getSQLState()).isEqualTo("28000"));
  }

  @Test
  void anOccurrenceKeepsItsPositionAmongTheRequestsOfItsKey() {
    at.run(
        """
        select define_kind('keyed', 'keyed'); select set_key_mode('keyed', 'ORDERED');
        select define_schedule(:source, 'n', 'keyed', p_subject => 'ann', p_cron => '@hourly');
        select enqueue(:source, 'a', 'keyed', '{}', 'default', p_subject => 'ann')""");
    at.setClock("10:00");
    at.fire();
    assertThat(at.run("select count(*) from enqueued where key_hash is not null group by key_hash"))
        .containsExactly("2");
  }

  @Test
  void theAuditFindsAScheduleThatIsStuckOrWouldFireAgain() {
    at.define("n", HOURLY);
    at.setClock("10:00");
    at.fire();
    String back =
        "update schedule set last_at = null, done_until = done_until - interval '1 min', ";
    assertViolation("update schedule set wake_at = null", "is active");
    assertViolation(back + "next_at = last_at", "has 1 undecided occurrences");
    at.decide();
    assertViolation(back + "next_at = last_at, wake_at = last_at", "would fire its request");
  }

  private void assertViolation(String damage, String detail) {
    at.run("begin;" + damage);
    List<String> found = at.violations();
    at.run("rollback");
    assertThat(found).anyMatch(line -> line.startsWith("I13") && line.contains(detail));
  }

  @Test
  void theWorkOfACallDependsOnlyOnTheSchedulesThatAreDue() {
    String define =
        "select define_schedule(:source, '%s' || n, 'work', %s) from generate_series(1, %d) n";
    // A new session, because plans that earlier tests have made could read more.
    at.close();
    db.sessions.close();
    at = new ScheduleSession(db, source);
    at.run("truncate schedule"); // the index entries of earlier tests would count
    at.run(define.formatted("later", "p_every => '1 day'", 1_000));
    at.run(define.formatted("soon", HOURLY + ", p_zone => 'Europe/Berlin'", 50));
    assertThat(at.owner().rowsRead("select fire_schedules(100)", "^schedule")).isEqualTo(1);
    assertThat(at.owner().rowsRead("select schedule_problems(), schedule_figures()", "^schedule"))
        .isLessThan(100);

    at.setClock("10:00");
    at.run("set track_functions = 'pl'; begin");
    assertThat(at.one("select fired from fire_schedules(40)")).isEqualTo("40");
    assertThat(
            at.one(
                "select calls from pg_stat_xact_user_functions where funcname = 'cron_occurrence'"))
        .as("the latest and the next, once for all")
        .isEqualTo("2");
    at.run("commit");
    assertThat(at.owner().rowsRead("select fire_schedules(100)")).isLessThan(500);
    assertThat(at.requests()).hasSize(50);
  }

  private List<String> history(String name) {
    return at.run("select event || ' ' || detail from history(:source, '%s')".formatted(name));
  }

  private List<String> actions(String name) {
    return at.run(
        "select concat_ws(' ', action, result, reason) from actions where target = :source || '|%s' order by id"
            .formatted(name));
  }

  private String figure(String state) {
    return at.one(
        "select value from figures() where metric = 'schedules.stalled' and labels[2] = '%s'"
            .formatted(state));
  }
}
