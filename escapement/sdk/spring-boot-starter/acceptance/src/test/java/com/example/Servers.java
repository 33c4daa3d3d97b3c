package com.example;

import io.escapement.api.Task;
import io.escapement.embedded.stub.StubProcess;
import io.escapement.tasks.TaskStatus;
import io.escapement.tasks.Tasks;
import io.escapement.test.EscapementExtension;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.logging.LoggingApplicationListener;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.test.util.ReflectionTestUtils;

/** What all tests of this JVM share. Nothing is reset between them: each uses new ids. */
public final class Servers {

  /** What a handler does for one task. */
  public interface Script {
    void run(Task attempt) throws Exception;
  }

  private static final EscapementExtension ESCAPEMENT = EscapementExtension.withSql("/setup.sql");
  private static final AtomicLong IDS = new AtomicLong();
  private static final Map<Long, Script> SCRIPTS = new ConcurrentHashMap<>();

  /** Another session than the application's, so it sees only what is committed. */
  public static final JdbcClient admin =
      JdbcClient.create(new SingleConnectionDataSource(url(), "postgres", "", true));

  private Servers() {}

  public static String url() {
    return ESCAPEMENT.jdbcUrl();
  }

  public static DriverManagerDataSource unpooled(String url) {
    return new DriverManagerDataSource(url, "shop", "shop");
  }

  public static StubProcess hotel() {
    return ESCAPEMENT.provider();
  }

  /** Only Spring's own properties name the servers. */
  public static Map<String, Object> properties() {
    return Map.of(
        "spring.datasource.url", url(),
        "spring.kafka.bootstrap-servers", ESCAPEMENT.bootstrapServers(),
        "escapement.topics.prefix", ESCAPEMENT.topicsPrefix());
  }

  public static SpringApplicationBuilder application(Class<?>... sources) {
    SpringApplicationBuilder builder =
        new SpringApplicationBuilder(sources).properties(properties()).registerShutdownHook(false);
    builder
        .application()
        .setListeners(
            builder.application().getListeners().stream()
                .map(one -> one instanceof LoggingApplicationListener ? new LoggingInTurns() : one)
                .toList());
    return builder;
  }

  /** Each application configures the JVM's one Logback, which fails if two do so at once. */
  private static final class LoggingInTurns extends LoggingApplicationListener {
    @Override
    public void onApplicationEvent(ApplicationEvent event) {
      synchronized (LoggingInTurns.class) {
        super.onApplicationEvent(event);
      }
    }
  }

  public static long newId() {
    return IDS.incrementAndGet();
  }

  /** Returns a new id. */
  public static long scripted(LongFunction<Script> script) {
    long id = newId();
    SCRIPTS.put(id, script.apply(id));
    return id;
  }

  public static Script script(long id) {
    return SCRIPTS.getOrDefault(id, attempt -> {});
  }

  public static int feesOf(long booking) {
    return admin
        .sql("select count(*) from shop.fee where booking_id = ?")
        .param(booking)
        .query(Integer.class)
        .single();
  }

  public static ConditionFactory await() {
    return Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50));
  }

  public static <T extends Record> TaskStatus<T> awaitState(
      Tasks tasks, Class<T> kind, long id, TaskStatus.State state) {
    return await().until(() -> tasks.find(kind, id).orElseThrow(), task -> task.state() == state);
  }

  /** The status and the details of Actuator's component, whose types differ between Boots. */
  public static String health(ApplicationContext context) {
    Object component =
        ReflectionTestUtils.invokeMethod(
            context.getBean("healthEndpoint"),
            "healthForPath",
            (Object) new String[] {"escapement"});
    BeanWrapperImpl health = new BeanWrapperImpl(component);
    return health.getPropertyValue("status") + " " + health.getPropertyValue("details");
  }
}
