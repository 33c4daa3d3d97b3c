package io.escapement.spring;

import io.escapement.api.TaskHandler;
import io.escapement.api.TaskInterceptor;
import io.escapement.boot.ApplicationPool;
import io.escapement.boot.ApplicationServer;
import io.escapement.config.Config;
import io.escapement.config.ConfigException;
import io.escapement.config.Key;
import io.escapement.dispatcher.tracing.Tracing;
import io.escapement.event.RecordJson;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.JdbcTasks;
import io.escapement.tasks.Publisher;
import io.escapement.tasks.Schedules;
import io.escapement.tasks.TaskException;
import io.escapement.tasks.Tasks;
import io.escapement.tasks.TypedHandler;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * The kinds and channels that the application defines in code, and their {@link OnTask} methods.
 * They are checked and declared before anything else starts, such as a web server. An application
 * that has none, and injects neither {@link Tasks} nor {@link Schedules}, needs neither a
 * DataSource nor a name.
 */
final class ApplicationTasks implements SmartLifecycle {

  private static final Logger LOG = LoggerFactory.getLogger(ApplicationTasks.class);

  private final ConfigurableApplicationContext context;

  // Looked up late: beans that the transaction manager needs may inject Tasks.
  private final SingletonSupplier<ApplicationDatabase> database;
  private final SingletonSupplier<JdbcTasks> jdbc;
  private final SingletonSupplier<Tracing> tracing;

  private final Loops loops = new Loops(System::nanoTime);
  private final ApplicationWakeUps wakeUps;
  private final Set<Class<?>> declared = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Map<Class<?>, DeclaredKind<?>> kinds;
  private volatile @Nullable ApplicationChannels channels;
  private volatile List<TaskHandler> handlers = List.of();
  private volatile @Nullable Supplier<TaskHandler> listenerRetries;
  private volatile boolean injected;
  private volatile boolean publishes;
  private volatile boolean running;

  ApplicationTasks(ConfigurableApplicationContext context) {
    this.context = context;
    this.database = SingletonSupplier.of(() -> ApplicationDatabase.of(context).watched());
    this.jdbc =
        SingletonSupplier.of(
            () ->
                TaskSettings.builder(context, BeanMethod.findAll(context.getBeanFactory()))
                    .build());
    this.tracing = SingletonSupplier.of(() -> TracingSettings.of(context));
    this.wakeUps =
        new ApplicationWakeUps(
            () -> context.getBean(Config.class),
            () -> database().withAutoCommit(),
            this::startLoop);
  }

  Tasks newTasks() {
    requireSpringJdbc();
    injected = true;
    return new SpringTasks(this);
  }

  <K, V> Publisher<K, V> newPublisher() {
    requireSpringJdbc();
    if (!ClassUtils.isPresent(
        "org.springframework.kafka.core.ProducerFactory", context.getClassLoader())) {
      throw new ConfigException("Publisher uses Spring Kafka's serializers; add spring-kafka");
    }
    injected = true;
    publishes = true;
    return new SpringPublisher<>(
        this,
        SingletonSupplier.of(() -> ApplicationSerializers.<K, V>of(context))::obtain,
        RecordJson.DEFAULT_CHANNEL);
  }

  /** Whether the dispatcher is to serve the Kafka channels that the login may claim. */
  boolean publishes() {
    return publishes || hostsServer();
  }

  boolean hostsServer() {
    return context.getEnvironment().getProperty(ApplicationServer.ENABLED, Boolean.class, false);
  }

  Schedules newSchedules() {
    requireSpringJdbc();
    injected = true;
    return new SpringSchedules(this);
  }

  /** Adds a {@link TypedHandler} that is created at the start, when all listeners exist. */
  void retryListeners(Supplier<TaskHandler> handler) {
    if (listenerRetries != null || kinds != null) {
      throw new ConfigException(
          "a ListenerRetries bean is lazy, or there are two; declare one with @Lazy(false), and give it to each container factory");
    }
    listenerRetries = handler;
  }

  /** Whether the application schedules or handles tasks through its own DataSource. */
  boolean isUsed() {
    return injected || !handlers.isEmpty();
  }

  ApplicationDatabase database() {
    return database.obtain();
  }

  /** The loops that borrow the application's connections share a thread. */
  Loop startLoop(String name, Loop.Body body) {
    return loops.startOn("escapement-application", Duration.ZERO, name, body);
  }

  ApplicationWakeUps wakeUps() {
    return wakeUps;
  }

  Tracing tracing() {
    return tracing.obtain();
  }

  /** For scheduling and changing tasks. Its kinds lack their schedules, so don't declare them. */
  JdbcTasks jdbc() {
    return jdbc.obtain();
  }

  /** Those of the {@link OnTask} methods, and of {@link ListenerRetries}. */
  List<TaskHandler> handlers() {
    return handlers;
  }

  /** In Spring's order. */
  List<TaskInterceptor> interceptors() {
    return context.getBeanProvider(TaskInterceptor.class).orderedStream().toList();
  }

  /** The kinds that name one of some channels. */
  List<DeclaredKind<?>> kindsOn(Predicate<String> names) {
    Map<Class<?>, DeclaredKind<?>> all = kinds;
    return all == null
        ? List.of()
        : all.values().stream()
            .filter(
                kind -> ApplicationChannels.namesChannel(kind.type()) && names.test(kind.channel()))
            .toList();
  }

  /** The kind, if this application defines it and may not have declared it yet. */
  @Nullable DeclaredKind<?> undeclared(Class<? extends Record> type) {
    if (declared.contains(type)) {
      return null;
    }
    Map<Class<?>, DeclaredKind<?>> all = kinds;
    if (all == null) {
      all = findKinds(TaskMethod.among(BeanMethod.findAll(context.getBeanFactory())), channels());
    }
    return all.get(type);
  }

  /** Before the start, they are looked up anew: the types of some beans may not be known yet. */
  ApplicationChannels channels() {
    ApplicationChannels known = channels;
    return known != null
        ? known
        : new ApplicationChannels(
            context, jdbc::obtain, BeanMethod.findAll(context.getBeanFactory()));
  }

  /** Declares a kind that the start has not declared, after its channel. */
  void declareLate(DeclaredKind<?> kind, Connection connection) {
    channels().declare(kind.channel(), connection);
    kind.declare(connection);
  }

  void declared(Class<? extends Record> type) {
    declared.add(type);
  }

  @Override
  public void start() {
    LOG.debug("tasks carry the MDC keys {}", tracing().mdcKeys());
    if (kinds == null) {
      List<BeanMethod> all = BeanMethod.findAll(context.getBeanFactory());
      List<TaskMethod> methods = TaskMethod.among(all);
      ApplicationChannels own = new ApplicationChannels(context, jdbc::obtain, all);
      Map<Class<?>, DeclaredKind<?>> found = new HashMap<>(findKinds(methods, own));
      TaskHandler retries = listenerRetries == null ? null : listenerRetries.get();
      if (retries instanceof TypedHandler typed) {
        found.put(typed.declaredKind().type(), typed.declaredKind());
      }
      if (injected || !found.isEmpty()) {
        requireSpringJdbc();
        // Fails now instead of at the first call.
        LOG.debug("tasks of {} join the manager '{}'", jdbc().source(), database().managerName());
      }
      handlers =
          Stream.concat(
                  methods.stream().map(method -> handler(method, found)),
                  Stream.ofNullable(retries))
              .toList();
      channels = own;
      kinds = found;
      if (!found.isEmpty() || (injected && own.declaresAny())) {
        declare(found.values(), methods);
      }
    }
    wakeUps.start();
    running = true;
  }

  private Map<Class<?>, DeclaredKind<?>> findKinds(
      List<TaskMethod> methods, ApplicationChannels own) {
    if (!methods.isEmpty()) {
      requireSpringJdbc();
    }
    return new KindFinder(context).find(methods, own);
  }

  private TaskHandler handler(TaskMethod method, Map<Class<?>, DeclaredKind<?>> found) {
    TransactionalAnnotation.check(method, database(), context.getBeanFactory());
    return MethodHandler.of(
        method,
        context.getBean(method.source().beanName()),
        Objects.requireNonNull(found.get(method.payload())),
        new SpringTransactions(database()));
  }

  /** After a failure, the dispatcher declares them when it starts, and so does {@code schedule}. */
  private void declare(Collection<DeclaredKind<?>> all, List<TaskMethod> methods) {
    try (Connection connection = database().withAutoCommit()) {
      Set<String> reasons = new HashSet<>();
      Set<String> failed = channels().declareAtStart(connection);
      for (DeclaredKind<?> kind : all) {
        if (failed.contains(kind.channel())) {
          continue;
        }
        try {
          kind.declare(connection);
          declared(kind.type());
        } catch (TaskException e) {
          // Without a ledger, all kinds fail for one reason.
          if (reasons.add(String.valueOf(e.getCause()))) {
            LOG.warn("{}", e.getMessage());
          }
        } catch (IllegalArgumentException invalidSchedule) {
          throw methods.stream()
              .filter(method -> method.payload() == kind.type())
              .findFirst()
              .orElseThrow()
              .refusal(String.valueOf(invalidSchedule.getMessage()));
        }
      }
    } catch (ConfigException e) {
      throw e;
    } catch (SQLException | RuntimeException e) {
      LOG.warn("kinds are declared when the database is back: {}", Texts.oneLine(e));
    }
  }

  private void requireSpringJdbc() {
    if (!ClassUtils.isPresent(
        "org.springframework.jdbc.datasource.ConnectionHolder", context.getClassLoader())) {
      throw new ConfigException(
          "@OnTask and Tasks need Spring's JDBC support; add spring-boot-starter-data-jpa or"
              + " spring-boot-starter-jdbc");
    }
  }

  /**
   * Handlers get half of the application's pool by default. The other half is for requests, and for
   * the second connection of {@code REQUIRES_NEW}.
   */
  Config withThreads(Config config) {
    if (handlers.isEmpty()) {
      return config;
    }
    Key key = Key.DISPATCHER_THREADS;
    OptionalInt pool = database().poolSize();
    int half = Math.max(1, pool.orElse(ApplicationPool.USUAL_SIZE) / 2);
    int threads = config.number(key);
    if (threads <= half) {
      return config;
    }
    if (config.isDefault(key)) {
      LOG.info("{} handlers run at once, which is half of the connection pool", half);
      return config.with(key, Integer.toString(half));
    }
    if (pool.isPresent()) {
      LOG.warn(
          "escapement.dispatcher.threads is {}, but the pool has only {} connections: requests may"
              + " wait for handlers, and REQUIRES_NEW may find no connection; lower it to {}, or"
              + " raise spring.datasource.hikari.maximum-pool-size to {}",
          threads,
          pool.getAsInt(),
          half,
          2 * threads);
    }
    return config;
  }

  @Override
  public void stop() {
    running = false;
    wakeUps.stop();
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Before beans with the default phase 0 of {@code Lifecycle}. */
  @Override
  public int getPhase() {
    return -1;
  }
}
