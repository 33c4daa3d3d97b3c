package io.escapement.runtime;

import static io.escapement.ledger.LoginSession.column;
import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.dispatcher.DispatcherException;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.KafkaUnavailableException;
import io.escapement.kafka.Topics;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.Recurrence;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.TaskStatus;
import io.escapement.tasks.Tasks;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.context.Context;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** An application without Spring. Each test has kinds and queues of its own. */
@Tag("long")
class TypedHandlersKafkaTest {

  private static final String LOGIN = "typed_shop";

  private static TestLedger db;
  private static Config config;

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    db.execute("select escapement.setup_application('typed_shop', p_application => 'shop')");
    LoginSession.as(db, LOGIN, "create table written (what text)");
    config =
        Config.of(
            Map.of(
                "ledger.url",
                db.config().url(),
                "ledger.user",
                LOGIN,
                "kafka.bootstrap-servers",
                TestBroker.bootstrapServers(),
                "dispatcher.sweep",
                "100ms"));
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config.with(Key.TOPICS_PARTITIONS, "2"))
          .create(List.of("default"), List.of(), 1024);
    }
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @Test
  void aHandlerReplacesItsOwnTaskWithoutCancellingItself() throws SQLException {
    @TaskKind("poll.one")
    record One(int id, int round) {}
    @TaskKind("poll.many")
    record Many(int id, int round) {}
    JdbcTasks shop = JdbcTasks.builder("shop").queue("polls").build();
    Set<String> keys = ConcurrentHashMap.newKeySet();
    List<TaskHandler> handlers =
        List.of(
            shop.attemptHandler(
                One.class,
                (one, task, on) -> {
                  keys.add(task.idempotencyKey());
                  shop.on(on).schedule(one, id(one.id()));
                  if (one.round() < 3) {
                    shop.on(on).replace(new One(one.id(), -1), id(one.id()));
                    shop.on(on).replace(new One(one.id(), one.round() + 1), id(one.id()));
                  }
                }),
            shop.batchHandler(
                Many.class,
                10,
                (batch, on) ->
                    batch.stream()
                        .filter(one -> one.round() < 3)
                        .forEach(
                            one ->
                                shop.on(on)
                                    .replace(new Many(one.id(), one.round() + 1), id(one.id())))));
    Logger logger = (Logger) LoggerFactory.getLogger(Tasks.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);

    Dispatcher dispatcher = DispatcherStarter.start(config, handlers, List.of());
    try (dispatcher;
        Connection connection = LoginSession.connect(db, LOGIN)) {
      Span request =
          Span.wrap(Tracing.spanOf("00-" + "a".repeat(32) + "-" + "b".repeat(16) + "-01"));
      Runnable first = () -> shop.on(connection).replace(new One(1, 1), id(1));
      Context.root().with(request).wrap(first).run();
      for (int i = 0; i < 9; i++) {
        shop.on(connection).schedule(new Many(i, 1), id(i));
      }
      await()
          .untilAsserted(
              () -> {
                db.execute("select escapement.decide_enqueued(null, false, 100)");
                assertThat(
                        db.column(
                            "select state from escapement.task where queue = 'polls' and attempt > 0"))
                    .hasSize(30)
                    .containsOnly("DONE");
              });
    } finally {
      logger.detachAppender(log);
    }
    assertThat(keys).hasSize(3);
    assertThat(db.column("select state from escapement.task where queue = 'polls' and attempt = 0"))
        .containsExactly("CANCELLED", "CANCELLED");
    assertThat(db.column("select event_id from escapement.intent where traceparent is not null"))
        .as("in the request's trace")
        .containsExactly("poll.one/1");
    assertThat(List.copyOf(log.list))
        .filteredOn(line -> line.getFormattedMessage().contains("poll.one/1 is the one"))
        .hasSize(1);
  }

  @Test
  void aHandlerReturnsAResult() throws Exception {
    @TaskKind(value = "sum", queue = "sums")
    record Sum(int one, int other) {}
    JdbcTasks shop = JdbcTasks.builder("shop").build();
    TaskHandler sum = shop.resultHandler(Sum.class, (task, on) -> task.one() + task.other());
    Dispatcher dispatcher = DispatcherStarter.start(config, List.of(sum), List.of());
    try (dispatcher;
        Connection connection = LoginSession.connect(db, LOGIN)) {
      shop.on(connection).schedule(new Sum(3, 4), id(1));
      db.execute("select escapement.decide_enqueued(null, false, 100)");
      assertThat(shop.on(connection).awaitResult(Sum.class, 1, int.class, Duration.ofMinutes(2)))
          .contains(7);
    }
  }

  @Test
  void aStartOpensOnePoolAndWarnsIfNoServerRuns() {
    @TaskKind(value = "start.once", queue = "once")
    record Once() {}
    List<TaskHandler> handlers =
        List.of(JdbcTasks.builder("shop").build().handler(Once.class, (task, on) -> {}));
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    Logger pools = (Logger) LoggerFactory.getLogger("com.zaxxer.hikari");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    root.addAppender(log);
    pools.setLevel(Level.INFO);
    try {
      DispatcherStarter.start(config, handlers, List.of()).close();
    } finally {
      pools.setLevel(null);
      root.detachAppender(log);
    }

    assertThat(String.join("\n", List.copyOf(log.list).stream().map(Object::toString).toList()))
        .containsOnlyOnce("Start completed")
        .contains("[WARN] no ingest and no relay")
        .doesNotContain("Timed-out");
  }

  @Test
  void handlersOfRecordsRunWithoutADefinitionOrATopic() throws SQLException {
    @TaskKind(value = "booking.close", backoff = "1ms", maxAttempts = 4, timeout = "2m")
    record Close(long id) {}
    @TaskKind("booking.count")
    record Count(long id) {}
    @TaskKind("booking.note")
    record Note(long id) {}
    JdbcTasks shop = JdbcTasks.builder("shop").build();
    List<Close> calls = new CopyOnWriteArrayList<>();
    List<TaskHandler> handlers =
        List.of(
            shop.handler(
                Close.class,
                (task, connection) -> {
                  write(connection, task);
                  calls.add(task);
                  if (calls.size() < 3) {
                    throw new IllegalStateException("not yet");
                  }
                }),
            shop.handler(Note.class, 25, (task, connection) -> write(connection, task)),
            shop.batchHandler(
                Count.class,
                50,
                (batch, connection) -> {
                  for (Count task : batch) {
                    write(connection, task);
                  }
                }));
    assertThat(handlers)
        .extracting(one -> ((TransactionalHandler) one).tasksPerTransaction())
        .containsExactly(1, 25, 50);
    assertThat(handlers).noneMatch(one -> ((TransactionalHandler) one).acrossTenants());
    JdbcTasks mixing = JdbcTasks.builder("shop").acrossTenants(Count.class).build();
    assertThat(mixing.handler(Count.class, 2, (task, on) -> {}).acrossTenants()).isTrue();
    assertThat(mixing.batchHandler(Count.class, 2, (batch, on) -> {}).acrossTenants()).isTrue();
    assertThatThrownBy(() -> mixing.handler(Count.class, (task, on) -> {}))
        .hasMessageContaining("acrossTenants needs shared transactions");

    try (Dispatcher dispatcher = DispatcherStarter.start(config, handlers, List.of());
        Connection connection = LoginSession.connect(db, LOGIN)) {
      assertThat(dispatcher.report().queues()).containsExactly("shop");
      Tasks tasks = shop.on(connection);
      tasks.schedule(new Close(1), id(1));
      tasks.schedule(new Note(1));
      tasks.schedule(new Count(1));
      tasks.schedule(new Count(2));
      for (String kind : List.of("booking.close", "booking.count")) {
        column(
            connection,
            "select escapement.enqueue('/shop', '%s/bad', '%s', '{\"id\":\"x\"}', 'default')"
                .formatted(kind, kind));
      }
      db.execute("select escapement.decide_enqueued(null, false, 100)");
      await()
          .until(
              () ->
                  db.number("select count(*) from escapement.task where state < 'QUARANTINED'")
                      == 0);

      assertThat(column(connection, "select what from written"))
          .containsExactlyInAnyOrder("Close[id=1]", "Note[id=1]", "Count[id=1]", "Count[id=2]");
      assertThat(tasks.find(Close.class, 1).orElseThrow())
          .returns(TaskStatus.State.DONE, TaskStatus::state)
          .returns(3, TaskStatus::attempts);
      for (Class<? extends Record> type : List.of(Close.class, Count.class)) {
        TaskStatus<?> bad = tasks.find(type, "bad").orElseThrow();
        assertThat(bad.state()).isEqualTo(TaskStatus.State.QUARANTINED);
        assertThat(bad.attempts()).isOne();
        assertThat(bad.lastFailure().orElseThrow()).contains("can't be read as", "\"x\"");
      }
    }
    assertThat(
            db.column(
                "select concat_ws(' ', max_attempts, timeout, backoff_base) from escapement.kind"
                    + " where name = 'booking.close'"))
        .containsExactly("4 00:02:00 00:00:00.001");
    try (Cluster cluster = Cluster.connect(config)) {
      String topic = config.topics().dispatch("shop");
      assertThat(cluster.facts(List.of(topic)).get(topic).partitions())
          .as("as many as the installation's topics have")
          .isEqualTo(2);
    }
  }

  @Test
  void formerQueuesAreServedAndOtherHandlersKeepTheDefaultQueue() throws SQLException {
    @TaskKind(value = "moved", queue = "before")
    record Before() {}
    @TaskKind(value = "moved", queue = "after")
    record After() {}
    JdbcTasks shop = JdbcTasks.builder("shop").build();
    try (Connection connection = LoginSession.connect(db, LOGIN)) {
      shop.kind(Before.class).declare(connection);
      shop.on(connection).schedule(new Before(), id(1));
      db.execute("select escapement.decide_enqueued(null, false, 100)");

      // The default pool has room for these threads and one queue only.
      Config busy = config.with(Key.DISPATCHER_THREADS, "17");
      List<TaskHandler> handlers = List.of(shop.handler(After.class, (t, c) -> {}), new Untyped());
      try (Dispatcher dispatcher = DispatcherStarter.start(busy, handlers, List.of())) {
        assertThat(dispatcher.report().queues()).containsExactly("after", "before", "default");
        await()
            .until(
                () -> shop.on(connection).find(After.class, 1).orElseThrow().state(),
                TaskStatus.State.DONE::equals);
      }
      assertThatThrownBy(
              () -> DispatcherStarter.start(busy.with(Key.LEDGER_POOL, "19"), handlers, List.of()))
          .isInstanceOf(ConfigException.class)
          .hasMessageContaining("ledger.pool is 19");
    }
  }

  @Test
  void aDispatcherDeclaresTheScheduleOfAHandlerWhichSeesItsOccurrence() {
    @TaskKind(value = "nightly", queue = "nightly")
    record Nightly() {}
    List<Instant> seen = new CopyOnWriteArrayList<>();
    Function<String, List<TaskHandler>> handlers =
        cron ->
            List.of(
                JdbcTasks.builder("shop")
                    .recurring(Nightly.class, Recurrence.cron(cron))
                    .build()
                    .attemptHandler(
                        Nightly.class,
                        (nightly, task, connection) ->
                            seen.add(task.occurrenceTime().orElseThrow())));
    assertThatThrownBy(
            () -> DispatcherStarter.start(config, handlers.apply("0 0 30 2 *"), List.of()))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("nightly", "0 0 30 2 *");

    try (Dispatcher dispatcher =
        DispatcherStarter.start(config, handlers.apply("@daily"), List.of())) {
      assertThat(dispatcher.report().queues()).containsExactly("nightly");
      long next = db.number("select extract(epoch from next_at)::bigint from escapement.schedule");
      db.execute(
          """
          update escapement.ledger
          set clock_ahead = (select next_at - now() from escapement.schedule);
          select escapement.fire_schedules(1);
          select escapement.decide_enqueued(null, false, 100)""");
      await().untilAsserted(() -> assertThat(seen).containsExactly(Instant.ofEpochSecond(next)));
    }
  }

  @Test
  void aScheduleIsPausedOnlyAfterTheLastInstanceThatDeclaresItHasStopped() {
    @TaskKind(value = "yearly", queue = "nightly")
    record Yearly() {}
    JdbcTasks before =
        JdbcTasks.builder("shop").recurring(Yearly.class, Recurrence.cron("@yearly")).build();
    var after = JdbcTasks.builder("shop").build().kind(Yearly.class);
    String state = "select state from escapement.schedules where name = 'yearly'";
    try (Dispatcher old =
        DispatcherStarter.start(config, List.of(), List.of(), List.of(before.kind(Yearly.class)))) {
      assertThat(old.report().queues()).containsExactly("nightly");
      await().until(() -> db.number("select count(schedules) from escapement.process") > 0);
      db.dispatcher().declare(after::declare);
      assertThat(db.column(state)).containsExactly("ACTIVE");
    }
    db.dispatcher().declare(after::declare);
    assertThat(db.column(state)).containsExactly("PAUSED");
    db.execute("select escapement.delete_schedule('/shop', 'yearly')");
  }

  @Test
  void aKindOutsideTheConfiguredQueuesIsWarnedOf() {
    @TaskKind(value = "outside", queue = "elsewhere")
    record Outside() {}
    Logger logger = (Logger) LoggerFactory.getLogger("io.escapement.startup");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    Config fixed = config.with(Key.DISPATCHER_QUEUES, "default");
    var kinds = List.of(JdbcTasks.builder("shop").build().kind(Outside.class));
    try (Dispatcher dispatcher = DispatcherStarter.start(fixed, List.of(), List.of(), kinds)) {
      assertThat(dispatcher.report().queues()).containsExactly("default");
    } finally {
      logger.detachAppender(log);
    }
    assertThat(log.list)
        .singleElement()
        .extracting(ILoggingEvent::getFormattedMessage)
        .asString()
        .contains("outside", "[elsewhere]", "dispatcher.queues");
  }

  @Test
  void whatPreventsTheStartIsOneLineWithTheFix() {
    @TaskKind(value = "refused", queue = "refused")
    record Refused() {}
    @TaskKind("refused")
    record Twin() {}
    JdbcTasks shop = JdbcTasks.builder("shop").build();
    List<TaskHandler> foreign =
        List.of(JdbcTasks.builder("bank").build().handler(Refused.class, (t, c) -> {}));
    List<TaskHandler> own = List.of(shop.handler(Refused.class, (t, c) -> {}));

    assertThatThrownBy(() -> DispatcherStarter.start(config, foreign, List.of()))
        .isInstanceOf(DispatcherException.class)
        .hasMessageContaining("setup_application('typed_shop', p_application => 'bank')")
        .hasMessageNotContaining("\n");
    assertThatThrownBy(
            () -> DispatcherStarter.start(config, own, List.of(), List.of(shop.kind(Twin.class))))
        .hasMessageContaining("have the same @TaskKind");
    assertThatThrownBy(
            () -> DispatcherStarter.start(config.with(Key.TOPICS_REPLICATION, "3"), own, List.of()))
        .isInstanceOf(KafkaUnavailableException.class)
        .hasMessageContainingAll("can't create the topic", "escapement migrate")
        .hasMessageNotContaining("\n");
    assertThatThrownBy(
            () -> DispatcherStarter.start(config.with(Key.TOPICS_PREFIX, "typo"), own, List.of()))
        .hasMessageContaining("correct topics.prefix");
    try (Cluster cluster = Cluster.connect(config)) {
      assertThat(cluster.topics()).noneMatch(topic -> topic.startsWith("typo"));
    }
  }

  private static void write(Connection connection, Record task) throws SQLException {
    column(connection, "insert into written values ('" + task + "')");
  }

  private static final class Untyped implements TransactionalHandler {
    @Override
    public String kind() {
      return "shop.untyped";
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) {
      return HandlerResult.done(null);
    }
  }
}
