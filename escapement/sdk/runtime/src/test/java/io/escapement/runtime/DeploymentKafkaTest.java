package io.escapement.runtime;

import static io.escapement.tasks.TaskOptions.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.escapement.api.TaskHandler;
import io.escapement.api.TaskInterceptor;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.dispatcher.Dispatcher;
import io.escapement.kafka.Cluster;
import io.escapement.kafka.Topics;
import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestBroker;
import io.escapement.ledger.TestLedger;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.Recurrence;
import io.escapement.tasks.TaskKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Another version of an application starts. Each test has kinds and queues of its own. */
@Tag("long")
class DeploymentKafkaTest {

  private static final String LOGIN = "deployed_shop";
  private static final List<String> LOG = new CopyOnWriteArrayList<>();
  private static final AppenderBase<ILoggingEvent> APPENDER =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          LOG.add(event.getFormattedMessage());
        }
      };

  private static TestLedger db;
  private static Connection connection;
  private static Config config;

  private final JdbcTasks shop = JdbcTasks.builder("shop").build();
  private final List<Object> ran = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void setUp() throws SQLException {
    APPENDER.start();
    logger().addAppender(APPENDER);
    db = TestLedger.create();
    db.execute("select escapement.setup_application('deployed_shop', p_application => 'shop')");
    connection = LoginSession.connect(db, LOGIN);
    config =
        Config.of(
            Map.of(
                "ledger.url",
                db.config().url(),
                "ledger.user",
                LOGIN,
                "kafka.bootstrap-servers",
                TestBroker.bootstrapServers(),
                "topics.prefix",
                "deployed",
                "topics.partitions",
                "1",
                "dispatcher.sweep",
                "100ms"));
    try (Cluster cluster = Cluster.connect(config)) {
      new Topics(cluster, config).create(List.of("default"), List.of(), 1024);
    }
  }

  @AfterAll
  static void drop() throws SQLException {
    logger().detachAppender(APPENDER);
    connection.close();
    db.drop();
  }

  private static Logger logger() {
    return (Logger) LoggerFactory.getLogger("io.escapement");
  }

  @Test
  void aRunningDispatcherFollowsAMovedKindUnlessItsQueuesAreSet() {
    @TaskKind("invoice.send")
    record Send(int id) {}
    List<TaskHandler> handlers = List.of(shop.handler(Send.class, (task, on) -> ran.add(task)));
    Config fixed = config.with(Key.DISPATCHER_QUEUES, "shop");
    try (Dispatcher following = DispatcherStarter.start(config, handlers, List.of());
        Dispatcher staying = DispatcherStarter.start(fixed, handlers, List.of())) {
      JdbcTasks.builder("shop").queue("dev").build().kind(Send.class).declare(connection);
      schedule(new Send(1));

      await().until(() -> ran.equals(List.of(new Send(1))));
      // It has created the queue's topic, and owns its slots.
      await().until(() -> following.stats().slots() > 256);
      assertThat(following.report().queues()).containsExactly("shop", "dev");
      awaitLog("this start has moved the kind invoice.send from the queue shop to dev");
      awaitLog("the kind invoice.send from the queue shop to dev; this process follows it");
      awaitLog("the kind invoice.send from the queue shop to dev; this process does not follow");
      assertThat(staying.report().queues()).containsExactly("shop");
    }
  }

  @Test
  void aQueueWhoseTopicKafkaRefusesIsServedWithoutItAlsoAfterARestart() {
    @TaskKind("invoice.print")
    record Print(int id) {}
    List<TaskHandler> handlers = List.of(shop.handler(Print.class, (task, on) -> ran.add(task)));
    DispatcherStarter.start(config, handlers, List.of()).close();
    Config refused = config.with(Key.TOPICS_REPLICATION, "3");
    JdbcTasks moving = JdbcTasks.builder("shop").queue("refused").build();
    try (Dispatcher running = DispatcherStarter.start(refused, handlers, List.of())) {
      moving.kind(Print.class).declare(connection);
      schedule(new Print(1));
      await().until(() -> ran.contains(new Print(1)));
      awaitLog("the tasks of the queue refused are run without Kafka");
      assertThat(running.stats().troubles()).doesNotContainKey("escapement-hints-refused");
    }
    shop.on(connection).replace(new Print(2), id(1));
    decide();
    try (Dispatcher restarted = DispatcherStarter.start(refused, handlers, List.of())) {
      await().until(() -> ran.contains(new Print(2)));
      assertThat(restarted.report().queues()).containsExactly("refused", "shop");
    }
  }

  /** The ledger hides the kind's queue from such a login, as if the kind had left it. */
  @Test
  void anInstanceWhoseOnlyKindIsRevokedStartsAndRunsItAfterAGrant() {
    @TaskKind(value = "invoice.void", queue = "voids")
    record Cancel(int id) {}
    shop.kind(Cancel.class).declare(connection);
    schedule(new Cancel(1));
    db.execute("select escapement.revoke_kind('deployed_shop', 'invoice.void')");
    List<TaskHandler> handlers = List.of(shop.handler(Cancel.class, (task, on) -> ran.add(task)));

    try (Dispatcher dispatcher = DispatcherStarter.start(config, handlers, List.of())) {
      await().until(() -> dispatcher.stats().troubles().containsKey("not_granted"));
      db.execute("select escapement.grant_kind('deployed_shop', 'invoice.void')");
      await().until(() -> ran.equals(List.of(new Cancel(1))));
    }
  }

  @Test
  void aRenamedKindRunsTheTasksOfItsFormerNamesInTheirQueuesWithItsSettings() {
    @TaskKind(value = "reminder.send", queue = "reminders")
    record Before(int id) {}
    @TaskKind(
        value = "invoice.remind",
        formerNames = {"reminder.send", "never.declared"},
        timeout = "1h")
    record After(int id) {}
    shop.kind(Before.class).declare(connection);
    schedule(new Before(1));
    List<TaskHandler> handlers = List.of(shop.handler(After.class, (task, on) -> ran.add(task)));
    TaskInterceptor interceptor =
        (task, attempt) -> {
          ran.add(task.kind());
          attempt.proceed();
        };

    try (Dispatcher dispatcher =
        DispatcherStarter.start(config, handlers, List.of(), List.of(), List.of(interceptor))) {
      await().until(() -> ran.equals(List.of("reminder.send", new After(1))));
      await().until(() -> dispatcher.stats().slots() == 512);
      assertThat(dispatcher.stats().troubles()).doesNotContainKey("not_granted");
    }
    assertThat(db.column("select name from escapement.kind where timeout = '1 hour'"))
        .containsExactlyInAnyOrder("invoice.remind", "reminder.send");
    assertThat(LOG).noneMatch(line -> line.contains("never.declared"));
  }

  @Test
  void theScheduleOfAFormerNameStops() {
    @TaskKind("month.close")
    record Before() {}
    @TaskKind(value = "month.end", formerNames = "month.close")
    record After() {}
    JdbcTasks both =
        JdbcTasks.builder("shop").recurring(Before.class, Recurrence.cron("@monthly")).build();
    String active = "select name from escapement.schedules where state = 'ACTIVE'";
    both.kind(Before.class).declare(connection);
    assertThat(db.column(active)).containsExactly("month.close");
    both.kind(After.class).declare(connection);
    assertThat(db.column(active)).isEmpty();

    assertThatThrownBy(
            () ->
                DispatcherStarter.start(
                    config,
                    List.of(),
                    List.of(),
                    List.of(both.kind(Before.class), both.kind(After.class))))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("the former name month.close also belongs to another kind");
  }

  private void schedule(Record task) {
    shop.on(connection).schedule(task, id(1));
    decide();
  }

  private static void decide() {
    await()
        .until(
            () -> {
              db.execute("select escapement.decide_enqueued(null, false, 100)");
              return db.number("select count(*) from escapement.enqueued") == 0;
            });
  }

  private static void awaitLog(String part) {
    await(part).until(() -> LOG.stream().anyMatch(line -> line.contains(part)));
  }
}
