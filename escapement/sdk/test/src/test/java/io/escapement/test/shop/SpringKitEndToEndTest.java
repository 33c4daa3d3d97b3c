package io.escapement.test.shop;

import static io.escapement.tasks.TaskOptions.id;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.spring.ApplicationDispatcher;
import io.escapement.tasks.TaskStatus.State;
import io.escapement.tasks.Tasks;
import io.escapement.test.EscapementExtension;
import io.escapement.test.EscapementTest;
import io.escapement.test.TestEscapement;
import io.escapement.test.shop.Shop.Hang;
import io.escapement.test.shop.Shop.Tick;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.ClassOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestClassOrder;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.transaction.annotation.Transactional;

/** Three contexts stay in Spring's cache. Their order matters, because each follows another. */
@Tag("long")
@TestClassOrder(ClassOrderer.OrderAnnotation.class)
class SpringKitEndToEndTest {

  private static final String NAME = "spring.application.name=Shop Front";
  private static final List<ApplicationDispatcher> EARLIER = new ArrayList<>();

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
  @EscapementTest(classes = Shop.class, properties = NAME, sql = "/other.sql")
  class TheAnnotation {

    @Autowired TestEscapement escapement;
    @Autowired Tasks tasks;
    @Autowired Clock clock;
    @Autowired Shop shop;
    @Autowired ApplicationDispatcher dispatcher;

    @BeforeEach
    void nothingIsLeftOfTheLastTest() {
      EARLIER.add(dispatcher);
      shop.ticks.clear();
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
          end $$""");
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
          select escapement.pause('kind', 'shop.tick'), escapement.set_limits(1),
            escapement.set_tenant('default', 0), escapement.set_tenant('vip', 0)""");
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
      classes = {Shop.class, OwnClock.class},
      properties = {NAME, "escapement.ledger.url=jdbc:postgresql:production"})
  class AnotherContext {

    @Autowired TestEscapement escapement;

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
    void itsOwnClockMovesAndKeepsItsZone(@Autowired Clock clock) {
      escapement.advance(ofHours(2));
      assertThat(clock.instant()).isAfter(Instant.now().plus(ofHours(1)));
      assertThat(clock.getZone()).isEqualTo(ZoneId.of("Asia/Tokyo"));
    }
  }

  @Nested
  @Order(4)
  @SpringBootTest(classes = ReleasedApplication.class)
  class TheExtensionAfterTheAnnotation extends ReleasedStyle {}
}
