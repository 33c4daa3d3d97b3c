package io.escapement.spring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.zaxxer.hikari.HikariDataSource;
import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.tasks.TaskKind;
import io.escapement.tasks.Tasks;
import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** What is decided at the start, without a database. The module's acceptance tests run tasks. */
class OnTaskTest {

  private static final String URL = "jdbc:postgresql://" + ClosedPort.ADDRESS + "/shop";

  @TaskKind("close")
  record Close(long id) {}

  record Unnamed(long id) {}

  @EnableTransactionManagement
  static class Proxies {}

  private final ApplicationContextRunner withoutManager =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(EscapementAutoConfiguration.class))
          .withPropertyValues(
              "spring.application.name=shop", "escapement.dispatcher.enabled=false");

  final ApplicationContextRunner application = withManager(withoutManager, "main");

  private static ApplicationContextRunner withManager(ApplicationContextRunner to, String name) {
    return to.withBean(
        name,
        JdbcTransactionManager.class,
        () -> new JdbcTransactionManager(new DriverManagerDataSource(URL)));
  }

  static void assertRefused(ApplicationContextRunner runner, String... words) {
    runner.run(
        context -> {
          assertThat(context).hasFailed();
          assertThat(
                  Stream.iterate(context.getStartupFailure(), e -> e != null, Throwable::getCause))
              .filteredOn(ConfigException.class::isInstance)
              .singleElement()
              .satisfies(e -> assertThat(e.getMessage()).contains(words).hasLineCount(1));
        });
  }

  @Test
  void anMdcKeyThatCannotBeCarriedIsRefused() {
    String property = "escapement.tasks.mdc-keys";
    assertRefused(application.withPropertyValues(property + "=user,id"), property, "'id'");
    assertRefused(application.withPropertyValues(property + "[0]=a;b"), property, "'a;b'");
  }

  static class Valid {
    @OnTask(tasksPerTransaction = 7, acrossTenants = true)
    @Transactional(transactionManager = "main", isolation = Isolation.READ_COMMITTED)
    void close(Close task) {}
  }

  static class NoRecord {
    @OnTask
    void close(String task) {}
  }

  static class NoKind {
    @OnTask
    void close(Unnamed task) {}
  }

  static class NoParameter {
    @OnTask
    void close() {}
  }

  static class OneTaskForMany {
    @OnTask
    void close(List<Close> tasks, Task task) {}
  }

  static class OtherResult {
    @OnTask
    CompletableFuture<String> close(Close task) {
      return new CompletableFuture<>();
    }
  }

  static class AnyResult {
    @OnTask
    Object close(Close task) {
      return task;
    }
  }

  static class OneResultForMany {
    @OnTask
    int close(List<Close> tasks) {
      return tasks.size();
    }
  }

  static class Static {
    @OnTask
    static void close(Close task) {}
  }

  static class NothingToShare {
    @OnTask(acrossTenants = true)
    void close(Close task) {}
  }

  static class TooMany {
    @OnTask(tasksPerTransaction = 5_001)
    void close(Close task) {}
  }

  static class SlowAndShared {
    @OnTask(tasksPerTransaction = 2)
    InTransaction close(Close task) {
      return () -> {};
    }
  }

  @Transactional
  static class SlowInATransaction {
    @OnTask
    InTransaction close(Close task) {
      return () -> {};
    }
  }

  static class Asynchronous {
    @OnTask
    @Async
    void close(Close task) {}
  }

  static class Retries {
    @OnTask
    @Retryable
    void close(Close task) {}
  }

  static class RequiresNew {
    @OnTask
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    void close(Close task) {}
  }

  @Transactional(propagation = Propagation.NOT_SUPPORTED)
  static class NotSupported {
    @OnTask
    void close(Close task) {}
  }

  static class Never {
    @OnTask
    @Transactional(propagation = Propagation.NEVER)
    void close(Close task) {}
  }

  static class OtherManager {
    @OnTask
    @Transactional("other")
    void close(Close task) {}
  }

  static class OtherIsolation {
    @OnTask
    @Transactional(isolation = Isolation.SERIALIZABLE)
    void close(Close task) {}
  }

  static class OwnTimeout {
    @OnTask
    @Transactional(timeout = 5)
    void close(Close task) {}
  }

  static class NoRollback {
    @OnTask
    @Transactional(noRollbackFor = IllegalStateException.class)
    void close(Close task) {}
  }

  @Transactional
  static class FinalOnAProxy {
    @OnTask
    final void close(Close task) {}
  }

  static class HiddenByAnInterface implements Runnable {
    @OnTask
    void close(Close task) {}

    @Override
    @Transactional
    public void run() {}
  }

  static class Plain implements EffectHandler {
    @Override
    public String kind() {
      return "close";
    }

    @Override
    public HandlerResult handle(Task task) {
      return HandlerResult.done(null);
    }
  }

  static Stream<Arguments> mistakes() {
    return Stream.of(
        Arguments.of(NoRecord.class, "NoRecord.close: its first parameter must be a record"),
        Arguments.of(NoParameter.class, "its first parameter must be a record"),
        Arguments.of(NoKind.class, "annotate the record with @TaskKind"),
        Arguments.of(OneTaskForMany.class, "List<io.escapement.api.Task>"),
        Arguments.of(OtherResult.class, "CompletableFuture can't be a result"),
        Arguments.of(AnyResult.class, "Object can't be a result"),
        Arguments.of(OneResultForMany.class, "a List with one result for each task"),
        Arguments.of(ScheduleWithComponents.class, "has components, for which a schedule in code"),
        Arguments.of(Static.class, "must not be static"),
        Arguments.of(NothingToShare.class, "acrossTenants needs shared"),
        Arguments.of(TooMany.class, "from 1 to 5000"),
        Arguments.of(SlowAndShared.class, "remove tasksPerTransaction"),
        Arguments.of(SlowInATransaction.class, "the slow work would run in a transaction"),
        Arguments.of(Asynchronous.class, "remove @Async"),
        Arguments.of(Retries.class, "set maxAttempts in @TaskKind"),
        Arguments.of(RequiresNew.class, "propagation"),
        Arguments.of(NotSupported.class, "propagation"),
        Arguments.of(Never.class, "propagation"),
        Arguments.of(OtherManager.class, "another manager than 'main'"),
        Arguments.of(OtherIsolation.class, "READ COMMITTED"),
        Arguments.of(OwnTimeout.class, "set it in @TaskKind"),
        Arguments.of(NoRollback.class, "noRollbackFor"),
        Arguments.of(FinalOnAProxy.class, "must not be private or final"),
        Arguments.of(HiddenByAnInterface.class, "proxy-target-class"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void aMistakeEndsTheStartWithOneLine(Class<?> bean, String words) {
    assertRefused(application.withUserConfiguration(Proxies.class).withBean(bean), words);
  }

  @TaskKind("purge")
  record Purge() {}

  static class Purges {
    @OnTask(cron = "${cron:}", zone = "${zone:}", every = "${every:}")
    void purge(Purge task) {}
  }

  static class ScheduleWithComponents {
    @OnTask(every = "1h")
    void close(Close task) {}
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          cron=0 0 * * *,every=1h    | cron is '0 0 * * *' and every is '1h'; set only one
          every=15                   | every is '15'; write a number with its unit
          every=0s                   | every is '0s'; the interval is PT0S; make it longer
          every=1h,zone=Europe/Paris | the zone is 'Europe/Paris', but an interval has none
          """)
  void aWrongScheduleEndsTheStartWithTheMethodAndTheValue(String properties, String words) {
    assertRefused(
        application.withPropertyValues(properties.split(",", -1)).withBean(Purges.class),
        "Purges.purge: " + words);
  }

  @Test
  void aKindHasOneHandler() {
    ApplicationContextRunner one = application.withBean("first", Valid.class);
    assertRefused(one.withBean("second", Valid.class), "two handlers", "'first'", "'second'");
    assertRefused(one.withBean("plain", Plain.class), "two handlers", "'first'", "'plain'");
  }

  @Test
  void ofSeveralManagersOneMustBeNamed() {
    ApplicationContextRunner two = withManager(application, "other").withBean(Valid.class);
    assertRefused(two, "escapement.tasks.transaction-manager is not set", "[main, other]");
    assertRefused(
        two.withPropertyValues("escapement.tasks.transaction-manager=other"),
        "another manager than 'other'");
    two.withPropertyValues("escapement.tasks.transaction-manager=main")
        .run(
            context ->
                assertThat(context.getBean(ApplicationTasks.class).handlers())
                    .singleElement()
                    .returns(true, one -> ((TransactionalHandler) one).acrossTenants())
                    .returns(7, one -> ((TransactionalHandler) one).tasksPerTransaction()));
  }

  record UsesTasks(Tasks tasks) {}

  @Test
  void aManagerAndANameAreOnlyNeededForTypedTasks() {
    withoutManager
        .withPropertyValues("spring.application.name=")
        .withBean(Plain.class)
        .run(context -> assertThat(context).hasNotFailed());
    assertRefused(withoutManager.withBean(UsesTasks.class), "JdbcTransactionManager");
    assertRefused(
        application.withPropertyValues("spring.application.name=").withBean(Valid.class),
        "spring.application.name is not set");
    assertRefused(
        application.withPropertyValues("escapement.tasks.queue=a b").withBean(Valid.class),
        "escapement.tasks.queue");
  }

  @Test
  void handlersGetHalfOfThePoolUnlessThreadsAreSet() {
    Logger logger = (Logger) LoggerFactory.getLogger(ApplicationTasks.class);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    try {
      assertThat(threads(10, Config.defaults())).isEqualTo(5);
      assertThat(threads(100, Config.defaults())).isEqualTo(16);
      assertThat(log.list.toString()).doesNotContain("maximum-pool-size");
      assertThat(threads(10, Config.defaults().with(Key.DISPATCHER_THREADS, "16"))).isEqualTo(16);
      assertThat(log.list.toString()).contains("spring.datasource.hikari.maximum-pool-size to 32");
    } finally {
      logger.detachAppender(log);
    }
  }

  private int threads(int connections, Config config) {
    List<Integer> threads = new ArrayList<>();
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setMaximumPoolSize(connections);
      withoutManager
          .withBean(
              "main",
              JdbcTransactionManager.class,
              () -> new JdbcTransactionManager(new LazyConnectionDataSourceProxy(pool)))
          .withBean(Valid.class)
          .run(
              context ->
                  threads.add(
                      context
                          .getBean(ApplicationTasks.class)
                          .withThreads(config)
                          .number(Key.DISPATCHER_THREADS)));
    }
    return threads.getFirst();
  }

  /** Runs in a class loader without Spring's data access, Actuator and Jackson 3. */
  public static class SmallApplication implements Callable<List<String>> {
    static class Handler {
      @OnTask
      void close(Close task) {}
    }

    @Override
    public List<String> call() {
      return List.of(start(Object.class), start(Handler.class));
    }

    private static String start(Class<?> bean) {
      try (AnnotationConfigApplicationContext context =
          new AnnotationConfigApplicationContext(EscapementAutoConfiguration.class, bean)) {
        return "running: " + context.getBean(ApplicationDispatcher.class).isRunning();
      } catch (RuntimeException e) {
        return NestedExceptionUtils.getMostSpecificCause(e).toString();
      }
    }
  }

  @Test
  void withoutSpringsJdbcAnApplicationStartsUnlessItHasAnOnTaskMethod() throws Exception {
    List<URL> jars = new ArrayList<>();
    for (String jar : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!jar.matches(".*(spring-(boot-)?(tx|jdbc|orm|health|actuator)-|tools.jackson).*")) {
        jars.add(new File(jar).toURI().toURL());
      }
    }
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    try (URLClassLoader small =
        new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader())) {
      thread.setContextClassLoader(small);
      Callable<?> starts =
          (Callable<?>)
              small.loadClass(SmallApplication.class.getName()).getConstructor().newInstance();
      assertThat(starts.call().toString()).contains("running: true", "spring-boot-starter-jdbc");
    } finally {
      thread.setContextClassLoader(before);
    }
  }
}
