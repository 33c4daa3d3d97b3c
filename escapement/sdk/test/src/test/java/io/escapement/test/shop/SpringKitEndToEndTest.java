package io.escapement.test.shop;

import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskOptions.newId;
import static java.time.Duration.ZERO;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.client.EscapementClient;
import io.escapement.spring.ApplicationDispatcher;
import io.escapement.tasks.Publisher;
import io.escapement.tasks.Recurrence;
import io.escapement.tasks.Schedules;
import io.escapement.tasks.TaskStatus.State;
import io.escapement.tasks.Tasks;
import io.escapement.test.EscapementExtension;
import io.escapement.test.EscapementTest;
import io.escapement.test.FailedTask;
import io.escapement.test.TestEscapement;
import io.escapement.test.shop.BackOffice.Credit;
import io.escapement.test.shop.BackOffice.Debit;
import io.escapement.test.shop.BackOffice.Index;
import io.escapement.test.shop.BackOffice.Poll;
import io.escapement.test.shop.BackOffice.Purge;
import io.escapement.test.shop.BackOffice.Refund;
import io.escapement.test.shop.BackOffice.Report;
import io.escapement.test.shop.BackOffice.Run;
import io.escapement.test.shop.BackOffice.Sms;
import io.escapement.test.shop.Shop.Hang;
import io.escapement.test.shop.Shop.Tick;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.PropertySource;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.TestContextManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Three contexts stay in Spring's cache. Their order matters, because each follows another. */
@Tag("long")
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class SpringKitEndToEndTest {

  private static final String NAME = "spring.application.name=Shop Front";
  private static final List<ApplicationDispatcher> EARLIER = new ArrayList<>();
  private static final ZoneId PURGE_ZONE = ZoneId.of("Asia/Kolkata");

  /** Half a day away, so that the same tests advance past it whenever they run. */
  @SuppressWarnings("TimeInStaticInitializer") // All contexts declare the same schedule.
  private static final LocalTime PURGE_TIME =
      LocalTime.now(PURGE_ZONE).plusHours(12).truncatedTo(ChronoUnit.MINUTES);

  @DynamicPropertySource
  static void purge(DynamicPropertyRegistry properties) {
    properties.add(
        "shop.purge", () -> PURGE_TIME.getMinute() + " " + PURGE_TIME.getHour() + " * * *");
  }

  /** As documented in the releases. */
  abstract static class ReleasedStyle {

    @RegisterExtension
    static final EscapementExtension escapement = EscapementExtension.withSql("/released.sql");

    @Autowired JdbcClient jdbc;
    @Autowired ApplicationDispatcher dispatcher;

    @DynamicPropertySource
    static void servers(DynamicPropertyRegistry properties) {
      properties.add("spring.datasource.url", escapement::jdbcUrl);
      properties.add("spring.datasource.username", () -> "old");
      properties.add("escapement.kafka.bootstrap-servers", escapement::bootstrapServers);
      properties.add("escapement.topics.prefix", escapement::topicsPrefix);
    }

    @Test
    void aHandlerBeanRunsWhatWasEnqueuedWithSql() {
      EARLIER.add(dispatcher);
      jdbc.sql("delete from closed").update();
      jdbc.sql(
              """
              select escapement.enqueue('/old', ?, 'old.close', '17', 'default',
                p_due => now() + interval '30 minutes')""")
          .param(getClass().getName())
          .query()
          .singleRow();
      escapement.advance(ofMinutes(29));
      assertThat(jdbc.sql("table closed").query().singleColumn()).isEmpty();
      escapement.advance(ofMinutes(1));
      assertThat(jdbc.sql("table closed").query().singleColumn()).containsExactly(17);
    }
  }

  @EnableAutoConfiguration
  static class ReleasedApplication implements TransactionalHandler {
    @Override
    public String kind() {
      return "old.close";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws SQLException {
      try (Statement statement = connection.createStatement()) {
        statement.execute("insert into closed values (" + Integer.parseInt(task.text()) + ")");
      }
      return HandlerResult.done(null);
    }
  }

  /** Spring loads such a file after the test kit's first look at the properties. */
  @PropertySource("/production.properties")
  static class Production {}

  static class OwnClock {
    @Bean
    @Primary
    Clock clock() {
      return Clock.fixed(Instant.EPOCH, ZoneId.of("Asia/Tokyo"));
    }
  }

  @Nested
  @Order(1)
  @SpringBootTest(classes = ReleasedApplication.class)
  class TheExtension extends ReleasedStyle {}

  @Nested
  @Order(2)
  @EscapementTest(
      classes = {Shop.class, BackOffice.class},
      properties = NAME,
      sql = "/other.sql")
  class TheAnnotation {

    @Autowired TestEscapement escapement;
    @Autowired Tasks tasks;
    @Autowired Clock clock;
    @Autowired Shop shop;
    @Autowired BackOffice office;
    @Autowired Schedules schedules;
    @Autowired ApplicationDispatcher dispatcher;

    /** Otherwise the dispatcher would follow a DataSource with its own URL to the real database. */
    @Test
    void theLedgerIsNamedWhateverTheDataSourceIs(@Autowired Environment environment) {
      assertThat(environment.getProperty("escapement.ledger.url"))
          .isNotNull()
          .isEqualTo(environment.getProperty("spring.datasource.url"));
      assertThat(environment.getProperty("escapement.kafka.security.protocol"))
          .isEqualTo("PLAINTEXT");
    }

    @BeforeEach
    void nothingIsLeftOfTheLastTest() {
      EARLIER.add(dispatcher);
      shop.ticks.clear();
      office.forget();
      assertThat(shop.hanging).hasValue(0);
      assertThat(clock.instant()).isBeforeOrEqualTo(Instant.now());
      escapement.execute(
          """
          do $$ begin
            assert not exists (table escapement.task), 'tasks';
            assert not exists (table escapement.enqueued), 'requests';
            assert not exists (table escapement.pause), 'pauses';
            assert not exists (select from escapement.audit()), 'audit';
            assert array(select tenant || max_tasks from escapement.budget order by tenant)
              = '{5000,vip7}', 'budgets';
            assert array(select name from escapement.schedules) = '{shop.purge}', 'schedules';
            assert array(select name || concurrency from escapement.dispatch_limits)
              = '{shop.sms2}', 'limits';
          end $$""");
      assertThat(schedules.find("shop.purge").orElseThrow().nextAt().orElseThrow())
          .isBetween(Instant.now().minusSeconds(60), Instant.now().plus(ofDays(1)));
    }

    @RepeatedTest(2)
    void anIdCanBeUsedAgainAndLimitsAndPausesEndWithTheTest() {
      assertThat(tasks.schedule(new Tick(0), id("done")).isNew()).isTrue();
      escapement.advance(Duration.ZERO);
      assertThat(shop.ticks).hasSize(1);
      assertThat(tasks.schedule(new Tick(0), id("cancelled").in(ofHours(1))).isNew()).isTrue();
      tasks.cancel(Tick.class, "cancelled");
      assertThat(tasks.schedule(new Tick(0), id("waits").in(ofHours(1))).isNew()).isTrue();
      escapement.execute(
          """
          select escapement.pause('kind', 'shop.tick'), escapement.set_limits(3),
            escapement.set_tenant('default', 0), escapement.set_tenant('vip', 3)""");
    }

    @Test
    void aResultCanBeAwaitedOrReadAfterAnAdvance() throws Exception {
      tasks.schedule(new Tick(0), id("now"));
      assertThat(tasks.awaitResult(Tick.class, "now", Integer.class, ofMinutes(2))).contains(0);

      tasks.schedule(new Tick(7), id("later").in(ofHours(1)));
      assertThat(tasks.result(Tick.class, "later", Integer.class)).isEmpty();
      escapement.advance(ofHours(1));
      assertThat(tasks.result(Tick.class, "later", Integer.class)).contains(7);
    }

    @Test
    void theLoginRunsTheMigrationsOfADatabasesOwner(@Autowired JdbcClient jdbc) {
      jdbc.sql(
              """
              create extension pg_trgm;
              create schema billing;
              create table public.t (id int);
              comment on schema public is 'ours';
              create role reporting;
              grant select on public.t to reporting""")
          .update();
      assertThatThrownBy(() -> jdbc.sql("delete from escapement.task").update())
          .hasStackTraceContaining("permission denied");
    }

    @Test
    void theApplicationsOwnKafkaClientsGetTheBroker(@Autowired Environment environment) {
      assertThat(environment.getProperty("spring.kafka.bootstrap-servers"))
          .isEqualTo(environment.getRequiredProperty("escapement.kafka.bootstrap-servers"));
    }

    @Test
    void theKitReplacesASessionThatATestHasEnded() {
      tasks.schedule(new Tick(0), id(1).in(ofHours(1)));
      escapement.execute(
          """
          do $$ begin
            assert (select bool_or(pg_terminate_backend(pid, 60000)) from pg_stat_activity
                    where usename = user and datname = current_database() and state = 'idle'
                      and application_name = current_setting('application_name'));
          end $$""");

      escapement.advance(ofHours(1));

      assertThat(shop.ticks).hasSize(1);
    }

    /** Ingest accepts a request at any moment of the query that looks for work. */
    @Test
    void advanceWaitsForEachNewRequest() {
      for (int round = 1; round <= 20; round++) {
        tasks.schedule(new Tick(0));
        escapement.advance(Duration.ZERO);
        assertThat(shop.ticks).hasSize(round);
      }
    }

    @RepeatedTest(2)
    void aRunningHandlerEndsWithItsTest() {
      tasks.schedule(new Hang());
      await().until(() -> shop.hanging.get() == 1);
    }

    @Test
    void handlersSeeTheClockAtTheirDueTimes() {
      escapement.advance(Duration.ofDays(3));
      Instant start = clock.instant();
      assertThat(start).isAfter(Instant.now().plus(ofHours(71)));
      tasks.schedule(new Tick(5), id(1).at(start.plus(ofHours(1))));

      escapement.advance(ofMinutes(210));

      assertThat(shop.ticks)
          .map(tick -> Duration.between(start, tick).toMinutes() / 10)
          .containsExactly(6L, 12L, 18L);
      assertThat(Duration.between(start, clock.instant()))
          .isBetween(ofMinutes(210), ofMinutes(220));
    }

    @Test
    void pausedTasksDoNotDelayAdvanceAndExpire() {
      escapement.advance(Duration.ofDays(3));
      escapement.execute("select escapement.pause('kind', 'shop.tick')");
      tasks.schedule(new Tick(0), id("short").expiresAt(clock.instant().plus(ofHours(2))));
      tasks.schedule(new Tick(0), id("long").expiresAfter(ofHours(5)));

      escapement.advance(ofHours(1));
      assertThat(state("short")).isEqualTo(State.SCHEDULED);
      escapement.advance(ofHours(1));
      assertThat(state("short")).isEqualTo(State.FAILED);

      escapement.execute("select escapement.resume('kind', 'shop.tick')");
      escapement.advance(Duration.ZERO);
      assertThat(state("long")).isEqualTo(State.DONE);
      assertThat(shop.ticks).hasSize(1);
    }

    @Test
    void tasksOfOtherServicesDoNotDelayAdvance() {
      escapement.execute(
          """
          select escapement.enqueue('/other', kind, kind, '1', 'default')
          from unnest(array['other.here', 'other.call', 'other.elsewhere', 'old.close']) kind""");
      tasks.schedule(new Tick(0), id(1).in(ofHours(1)));

      escapement.advance(ofHours(1));

      assertThat(shop.ticks).hasSize(1);
      escapement.execute(
          """
          do $$ begin
            assert (select count(*) from escapement.outstanding where attempt = 0) = 4;
          end $$""");
    }

    @RepeatedTest(2)
    void aDeclaredScheduleFiresInTurnByTheTestsClock() {
      Instant first = schedules.find("shop.purge").orElseThrow().nextAt().orElseThrow();
      assertThat(first.atZone(PURGE_ZONE).toLocalTime()).isEqualTo(PURGE_TIME);

      escapement.advance(Duration.between(clock.instant(), first).plus(ofHours(49)));

      assertThat(office.runs(Purge.class))
          .allSatisfy(
              run ->
                  assertThat(Duration.between(run.occurrence(), run.at()))
                      .isBetween(ZERO, ofMinutes(10)))
          .map(Run::occurrence)
          .containsExactly(first, first.plus(ofDays(1)), first.plus(ofDays(2)));
      assertThat(schedules.find("shop.purge").orElseThrow().nextAt())
          .contains(first.plus(ofDays(3)));
      schedules.delete("shop.purge");
    }

    @Test
    void aScheduleIsDefinedInATransactionAndCanBePausedAndRun(
        @Autowired TransactionTemplate transaction) {
      escapement.advance(ofHours(5));
      Instant start = clock.instant().truncatedTo(ChronoUnit.SECONDS);
      Recurrence hourly = Recurrence.every(ofHours(1)).anchor(start);
      transaction.executeWithoutResult(
          status -> {
            schedules.define("undone", new Report(1), hourly);
            status.setRollbackOnly();
          });
      schedules.define("report", new Report(2), hourly);
      assertThat(schedules.preview(hourly, 1)).containsExactly(start.plus(ofHours(1)));

      escapement.advance(ofMinutes(90));
      schedules.pause("report");
      escapement.advance(ofHours(2));
      schedules.resume("report");
      escapement.advance(ofHours(1));
      schedules.runNow("report");
      escapement.advance(ZERO);

      assertThat(office.runs(Report.class))
          .allMatch(run -> run.task().equals(new Report(2)))
          .map(run -> Duration.between(start, run.occurrence()).toMinutes() / 10)
          .containsExactly(6L, 24L, 27L);
    }

    /** The second run finds the limit's tokens as they were before the first. */
    @RepeatedTest(2)
    void aRateLimitLetsTasksGoAsTimePasses() {
      Instant start = clock.instant();
      for (int i = 0; i < 4; i++) {
        tasks.schedule(new Sms(i));
      }
      escapement.advance(ZERO);
      assertThat(office.runs(Sms.class)).hasSize(1);

      escapement.advance(ofMinutes(150));

      assertThat(office.runs(Sms.class))
          .map(run -> Duration.between(start, run.at()).toMinutes() / 10)
          .containsExactly(0L, 6L, 12L);
      escapement.execute(
          """
          select escapement.set_dispatch_limit('kind', 'shop.sms', 9),
            escapement.set_dispatch_limit('tenant', 'default', 1)""");
    }

    @Test
    void aKeyWaitsForItsRetriesAndABlockedKeyDoesNotDelayAdvance() {
      tasks.schedule(new Debit("z", 1), newId().key(1));
      tasks.schedule(new Credit("a"), newId().key(1));
      tasks.schedule(new Debit("m", 0), newId().key(1));
      tasks.schedule(new Debit("quarantined", 3), newId().key(2));
      tasks.schedule(new Credit("blocked"), id("blocked").key(2).expiresAfter(ofHours(1)));
      tasks.schedule(new Credit("free"), newId().key(3));
      escapement.advance(ZERO);
      assertThat(office.runs(Debit.class, Credit.class))
          .map(Run::task)
          .containsExactly(new Credit("free"));

      escapement.advance(ofHours(5));

      assertThat(office.runs(Debit.class, Credit.class))
          .map(Run::task)
          .containsExactly(
              new Credit("free"), new Debit("z", 1), new Credit("a"), new Debit("m", 0));
      assertThat(tasks.find(Credit.class, "blocked").orElseThrow().state())
          .isEqualTo(State.SCHEDULED);
    }

    @Test
    void theDelayOfATaskPassesWhileItWaitsForItsKey() {
      Instant start = clock.instant();
      tasks.schedule(new Credit("head"), newId().key(1).in(ofHours(2)));
      tasks.schedule(new Credit("next"), newId().key(1).in(ofHours(3)));
      escapement.advance(ofHours(4));
      assertThat(office.runs(Credit.class))
          .map(run -> Duration.between(start, run.at()).toMinutes() / 10)
          .containsExactly(12L, 18L);
    }

    @Test
    void recordsOfAKeyArePublishedInTheOrderOfTheTestsClock(@Autowired Environment environment)
        throws Exception {
      String broker = environment.getRequiredProperty("spring.kafka.bootstrap-servers");
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker))) {
        admin.createTopics(List.of(new NewTopic("shop.paid", 1, (short) 1))).all().get();
      }
      String publish =
          "select escapement.publish('/shop', '%s', 'shop.paid', 'v', 'k', now() + '%s min')";
      escapement.execute(publish.formatted("first", 60));
      escapement.advance(ofMinutes(30));
      escapement.execute(publish.formatted("second", 45));

      escapement.advance(ofMinutes(35));

      escapement.execute(
          """
          do $$ begin
            assert array(select state::text from escapement.task order by id) = '{DONE,SCHEDULED}',
              array(select kind || ' ' || state from escapement.task order by id);
          end $$""");
    }

    @Test
    void aDebounceEndsAtItsLongestWait() {
      Instant start = clock.instant();
      List<Duration> pauses = List.of(ofHours(4), ofHours(4), ofMinutes(90), ofHours(6));
      for (int version = 0; version < pauses.size(); version++) {
        tasks.schedule(new Index(version), newId().key("page").in(ofHours(5)));
        escapement.advance(pauses.get(version));
      }
      assertThat(office.runs(Index.class))
          .singleElement()
          .returns(new Index(3), Run::task)
          .returns(60L, run -> Duration.between(start, run.at()).toMinutes() / 10);
    }

    /** The audit before the next test compares the unused reservations with the empty ledger. */
    @RepeatedTest(2)
    void aReservationIsUnusedAgainAfterTheTest() {
      tasks.schedule(new Tick(0), newId().tenant("vip").in(ofHours(1)));
      escapement.advance(ZERO);
      escapement.execute(
          """
          do $$ begin
            assert (select unused_tasks from escapement.budget where tenant = '') = 2;
            perform escapement.set_tenant('other', 10, p_reserved_tasks => 10);
          end $$""");
    }

    @Test
    @Transactional
    void advanceRefusesWhatCouldNotWork() {
      assertThatIllegalStateException()
          .isThrownBy(() -> escapement.advance(Duration.ZERO))
          .withMessageContaining("remove @Transactional");
      assertThatIllegalArgumentException().isThrownBy(() -> escapement.advance(ofHours(-1)));
    }

    private State state(String id) {
      return tasks.find(Tick.class, id).orElseThrow().state();
    }
  }

  @Nested
  @Order(3)
  @EscapementTest(
      classes = {Shop.class, BackOffice.class, OwnClock.class, Production.class, Inbox.class},
      properties = {
        NAME,
        "escapement.ledger.url=jdbc:postgresql:production",
        "shop.poll=1s",
        "escapement.server.enabled=true"
      },
      failOnQuarantine = true)
  class AnotherContext {

    @Autowired TestEscapement escapement;

    @Test
    void noPropertyLeadsToTheRealDatabase(@Autowired Environment environment) {
      assertThat(
              List.of(
                  "spring.flyway.url",
                  "spring.liquibase.url",
                  "spring.datasource.hikari.jdbc-url",
                  "spring.datasource.tomcat.url",
                  "escapement.ledger.url",
                  "escapement.ledger.direct-url"))
          .map(environment::getProperty)
          .containsOnly(environment.getProperty("spring.datasource.url"));
    }

    @Test
    void advanceFailsOnceForAQuarantine(@Autowired Tasks tasks) {
      tasks.schedule(new Refund(), id(17));
      assertThatThrownBy(() -> escapement.advance(ZERO))
          .isInstanceOf(AssertionError.class)
          .hasMessageContainingAll("shop.refund/17 is quarantined", "the bank is closed");
      escapement.advance(ZERO);

      escapement.execute(
          "select escapement.retry(id, attempt) from escapement.task where state = 'QUARANTINED'");
      assertThatThrownBy(() -> escapement.advance(ZERO)).isInstanceOf(AssertionError.class);
    }

    @Test
    void tasksThatTheTestHasListedAreExpected(@Autowired Tasks tasks) {
      escapement.execute("select escapement.pause('kind', 'shop.tick')");
      tasks.schedule(new Tick(0), id("expires").expiresAfter(Duration.ofSeconds(1)));
      escapement.advance(Duration.ofSeconds(1));
      tasks.schedule(new Refund(), id(17).in(ofHours(1)));
      tasks.replace(new Refund(), id(17));

      assertThat(escapement.failedTasksAfter(ZERO))
          .extracting(FailedTask::kind, FailedTask::id, FailedTask::isQuarantined)
          .containsExactly(tuple("shop.tick", "expires", false), tuple("shop.refund", "17", true));
      assertThat(escapement.failedTasks().getLast().lastFailure()).contains("the bank is closed");
      escapement.advance(ZERO);
    }

    /** Ends itself early, as Spring does after a test. */
    @Test
    void theEndOfATestFailsForAQuarantineAndCleansUp(@Autowired Tasks tasks, TestInfo test)
        throws Exception {
      TestContextManager spring = new TestContextManager(getClass());
      Method method = test.getTestMethod().orElseThrow();
      spring.beforeTestMethod(this, method);
      tasks.schedule(new Refund(), id(1));
      await().until(() -> tasks.find(Refund.class, 1).orElseThrow().state() == State.QUARANTINED);

      assertThatThrownBy(() -> spring.afterTestMethod(this, method, null))
          .hasMessageContaining("shop.refund/1 is quarantined");
      assertThat(escapement.failedTasks()).isEmpty();
    }

    @Nested
    class WithAListener extends ListenerCases {}

    /** The script of the first context has defined it. */
    @Test
    void aScriptsKafkaChannelKeepsItsTopics() {
      assertThatThrownBy(
              () -> escapement.execute("select escapement.publish('/shop', '1', 'other', 'v')"))
          .hasMessageContaining("may not write other");
    }

    @Test
    void runsAllItsTasksItself(@Autowired Tasks tasks, @Autowired Shop shop) {
      assertThat(EARLIER).isNotEmpty().noneMatch(ApplicationDispatcher::isRunning);
      for (int i = 0; i < 20; i++) {
        tasks.schedule(new Tick(0));
      }
      escapement.advance(Duration.ZERO);
      assertThat(shop.ticks).hasSize(20);
    }

    @Test
    void aScheduleEverySecondFiresInTurnUnlessThatWouldTakeTooLong(
        @Autowired BackOffice office, @Autowired Clock clock) {
      Instant start = clock.instant();
      escapement.advance(Duration.ofSeconds(3));
      assertThat(office.runs(Poll.class)).anyMatch(run -> run.at().isAfter(start));

      office.forget();
      escapement.advance(ofDays(3));
      assertThat(office.runs(Purge.class)).hasSize(3);
      assertThat(office.runs(Poll.class))
          .hasSizeLessThan(1000)
          .anyMatch(run -> run.at().isAfter(start.plus(ofDays(3))));
    }

    @Test
    void itsOwnClockMovesAndKeepsItsZone(@Autowired Clock clock) {
      escapement.advance(ofHours(2));
      assertThat(clock.instant()).isAfter(Instant.now().plus(ofHours(1)));
      assertThat(clock.getZone()).isEqualTo(ZoneId.of("Asia/Tokyo"));
    }
  }

  /** It has servers of its own, and the next class is back on the first ones. */
  @Nested
  @Order(4)
  @EscapementTest(
      classes = Shop.class,
      properties = {NAME, "escapement.kafka.enabled=false"})
  class WithoutKafka {

    @Test
    void tasksRunAsTimePasses(
        @Autowired TestEscapement escapement, @Autowired Tasks tasks, @Autowired Shop shop) {
      tasks.schedule(new Tick(2), id("first").in(ofHours(1)));
      escapement.advance(ofMinutes(150));
      assertThat(shop.ticks).hasSize(2);
      escapement.execute(
          """
          do $$ begin
            assert not (select kafka from escapement.settings), 'mode';
            assert not exists (table escapement.outbox), 'events';
          end $$""");
    }

    @Test
    void theClientAndThePublisherAreRefused(
        @Autowired ApplicationContext context, @Autowired Publisher<String, String> publisher) {
      assertThatThrownBy(() -> context.getBean(EscapementClient.class))
          .hasMessageContaining("EscapementClient needs Kafka, but kafka.enabled is false");
      assertThatThrownBy(() -> publisher.publish(new ProducerRecord<>("shop.paid", "paid")))
          .hasMessageContaining("publishing needs Kafka, but kafka.enabled is false");
    }
  }

  @Nested
  @Order(5)
  @SpringBootTest(classes = ReleasedApplication.class)
  class TheExtensionAfterTheAnnotation extends ReleasedStyle {

    @Test
    void advanceMovesSchedulesAndRateLimits() {
      jdbc.sql("delete from closed").update();
      escapement.execute(
          """
          select escapement.set_dispatch_limit('kind', 'old.close', null, 1, interval '2 hours'),
            escapement.define_schedule('/old', 'hourly', 'old.close', '18',
              p_every => interval '1 hour', p_anchor => escapement.schedule_clock(),
              p_overlap => 'ALLOW')""");
      try {
        escapement.advance(ofMinutes(270));
        assertThat(jdbc.sql("table closed").query().singleColumn()).containsExactly(18, 18);
      } finally {
        escapement.execute(
            """
            select escapement.clear_dispatch_limit('kind', 'old.close'),
              escapement.delete_schedule('/old', 'hourly')""");
      }
    }
  }
}
