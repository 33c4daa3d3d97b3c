package io.escapement.tasks;

import static io.escapement.tasks.Recurrence.cron;
import static io.escapement.tasks.Recurrence.every;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import io.escapement.ledger.application.ApplicationCalls;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What an application defines and declares with its own login. The tests share no kind. */
class SchedulesPostgresTest {

  @TaskKind("shop.report")
  record Report(long account) {}

  private static final JdbcTasks SHOP = JdbcTasks.builder("shop").build();

  private static TestLedger db;
  private static Connection connection;
  private static Schedules schedules;

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    db.execute("select escapement.setup_application('schedules_shop', p_application => 'shop')");
    connection = LoginSession.connect(db, "schedules_shop");
    SHOP.kind(Report.class).declare(connection);
    schedules = SHOP.schedules(connection);
  }

  @AfterAll
  static void drop() throws SQLException {
    connection.close();
    db.drop();
  }

  @Test
  void aScheduleIsDefinedPausedRunAndDeleted() {
    Instant anchor = Instant.parse("2100-01-01T00:00:07Z");
    Recurrence recurrence =
        every(Duration.ofHours(36)).anchor(anchor).tenant("acme").key(17).missed(Missed.ALL);
    assertThat(schedules.define("r", new Report(1), cron("@daily")))
        .isEqualTo(ScheduleChange.CREATED);
    assertThat(schedules.define("r", new Report(17), recurrence)).isEqualTo(ScheduleChange.CHANGED);
    ScheduleStatus found = schedules.find("r").orElseThrow();
    assertThat(found.kind()).isEqualTo("shop.report");
    assertThat(found.nextAt()).contains(anchor);
    assertThat(found.recurrence()).usingRecursiveComparison().isEqualTo(recurrence);
    assertThat(schedules.define("r", new Report(17), found.recurrence()))
        .isEqualTo(ScheduleChange.UNCHANGED);

    assertThat(schedules.pause("r")).isTrue();
    assertThat(schedules.find("r").orElseThrow().isPaused()).isTrue();
    assertThat(schedules.runNow("r")).isTrue();
    assertThat(schedules.runNow("r")).as("it would overlap").isFalse();
    assertThat(
            db.column(
                "select concat_ws(' ', tenant, subject, encode(value, 'escape'))"
                    + " from escapement.enqueued"))
        .containsExactly("acme 17 {\"account\":17}");
    assertThat(schedules.resume("r")).isTrue();
    assertThat(schedules.find("r").orElseThrow().isPaused()).isFalse();

    assertThat(schedules.delete("r")).isTrue();
    assertThat(schedules.find("r")).isEmpty();
    assertThat(
            List.of(
                schedules.pause("r"),
                schedules.resume("r"),
                schedules.runNow("r"),
                schedules.delete("r")))
        .containsOnly(false);
  }

  @Test
  void aScheduleThatNamesNoTenantHasThatOfTheResolver() {
    Schedules ofAcme =
        JdbcTasks.builder("shop").tenantResolver(() -> "acme").build().schedules(connection);
    ofAcme.define("resolved", new Report(1), cron("@yearly"));
    ofAcme.define("named", new Report(2), cron("@yearly").tenant("globex"));
    assertThat(
            db.column(
                "select tenant from escapement.schedules where name in ('named', 'resolved') order by name"))
        .containsExactly("globex", "acme");
  }

  @Test
  void aPreviewShowsTheTimesOrTheMistake() {
    Recurrence nightly = cron("30 2 * * *").zone("Europe/Berlin");
    assertThat(schedules.preview(nightly, Instant.parse("2027-03-28T01:10:00Z"), 2))
        .map(Instant::toString)
        .containsExactly("2027-03-28T01:30:00Z", "2027-03-29T00:30:00Z");
    assertThatThrownBy(() -> schedules.preview(nightly.zone("Mars/Olympus"), 1))
        .isInstanceOf(TaskException.class)
        .hasMessageContaining("Mars/Olympus");
  }

  @Test
  void theLimitTheKeyModeAndTheScheduleFollowTheCode() {
    @TaskKind(
        value = "shop.sync",
        concurrency = 5,
        rate = "100/2s",
        burst = 7,
        key = KeyMode.REPLACE,
        keyGroup = "account",
        maxWait = "10s")
    record With() {}
    @TaskKind("shop.sync")
    record Without() {}
    declare(
        With.class,
        cron("0 9 * * *").zone("Asia/Tokyo").overlap(Overlap.ALLOW).missed(Missed.NONE));
    assertThat(stored("shop.sync"))
        .containsExactly(
            "REPLACE account 00:00:10", "5 100 00:00:02 7", "0 9 * * * Asia/Tokyo ALLOW NONE");

    SHOP.kind(Without.class).declare(connection);
    assertThat(stored("shop.sync")).containsExactly("");
  }

  @Test
  void whatAnOperatorHasSetStaysAndIsLogged() {
    @TaskKind(value = "shop.set", concurrency = 5, key = KeyMode.ORDERED)
    record Overridden() {}
    declare(Overridden.class, cron("@daily"));
    db.execute(
        """
        select escapement.set_dispatch_limit('kind', 'shop.set', 1),
          escapement.set_key_mode('shop.set', 'REPLACE'),
          escapement.define_schedule('/shop', 'shop.set', 'shop.set', p_cron => '@yearly')""");
    Logger logger = (Logger) LoggerFactory.getLogger(ApplicationCalls.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(log);
    try {
      declare(Overridden.class, cron("@daily"));
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    assertThat(stored("shop.set")).containsExactly("REPLACE", "1", "@yearly UTC SKIP LATEST");
    assertThat(log.list.toString())
        .contains("reset_kind", "clear_dispatch_limit", "delete_schedule");
  }

  @Test
  void anAmbiguousExpressionIsLoggedInWords() {
    @TaskKind("shop.ambiguous")
    record Ambiguous() {}
    Logger logger =
        (Logger) LoggerFactory.getLogger("io.escapement.ledger.application.ScheduleCalls");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      declare(Ambiguous.class, cron("0 15 10 ? * 2"));
      schedules.define("ambiguous", new Ambiguous(), cron("0 15 10 ? * 3"));
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list.toString()).containsOnlyOnce("on Tuesday").containsOnlyOnce("on Wednesday");
  }

  @Test
  void nothingIsDeclaredIfAPartIsInvalid() {
    @TaskKind("shop.invalid")
    record Invalid() {}
    @TaskKind(value = "shop.invalid", concurrency = 1_000_000)
    record TooMany() {}
    for (String cron : List.of("0 0 30 2 *", "15 * * * * *")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> declare(Invalid.class, cron(cron)))
          .withMessageContainingAll("shop.invalid", cron)
          .withMessageNotContaining("\n");
    }
    assertThatThrownBy(() -> declare(TooMany.class, cron("@daily")))
        .hasMessageContaining("1000000");
    assertThat(stored("shop.invalid")).isEmpty();
  }

  private static void declare(Class<? extends Record> type, Recurrence recurrence) {
    JdbcTasks.builder("shop").recurring(type, recurrence).build().kind(type).declare(connection);
  }

  /** The kind's key mode, then its limit and its schedule if it has them. */
  private static List<String> stored(String kind) {
    return db.column(
        """
        select what from (
          select 1, name, concat_ws(' ', key_mode, key_group, max_wait) from escapement.kind
          union all
          select 2, name, concat_ws(' ', concurrency, rate, per, burst)
          from escapement.dispatch_limit
          union all
          select 3, name, concat_ws(' ', cron, zone, overlap, missed) from escapement.schedules
        ) stored (place, name, what) where name = '%s' order by place"""
            .formatted(kind));
  }
}
