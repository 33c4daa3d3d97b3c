package io.escapement.test;

import io.escapement.dev.UpProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The servers that the tests of a JVM share, and SQL on them as the superuser. A ledger has one
 * mode, so tests with Kafka and tests without it have separate servers.
 */
final class Servers {

  /** How long a test waits for tasks. */
  static final Duration LIMIT = Duration.ofSeconds(60);

  private static final Duration CHECK = Duration.ofMillis(20);

  /** Less than the 30 seconds that Surefire gives a JVM to end. The process goes on stopping. */
  private static final int STOP_SECONDS = 20;

  /** By whether they have Kafka. */
  private static final Map<Boolean, Servers> STARTED = new HashMap<>();

  private static final Map<Boolean, String> FAILURES = new HashMap<>();
  private static volatile @Nullable Servers current;

  private final ServerChoice choice;
  private final UpProcess up;
  private final Set<String> executed = new HashSet<>();

  /** For the kit's own queries: a new session would compile the ledger's functions again. */
  private final Queue<Connection> idle = new ConcurrentLinkedQueue<>();

  private Servers(ServerChoice choice, UpProcess up) {
    this.choice = choice;
    this.up = up;
  }

  /**
   * The first call starts them. If that failed, every call says why.
   *
   * @param kafka the application's wish, which a system property overrides
   */
  static synchronized Servers of(boolean kafka) {
    ServerChoice choice = ServerChoice.of(System.getProperties(), kafka);
    String failure = FAILURES.get(choice.hasKafka());
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
    try {
      return STARTED.computeIfAbsent(choice.hasKafka(), _ -> start(choice));
    } catch (RuntimeException e) {
      FAILURES.put(choice.hasKafka(), String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /** Those that the system properties alone ask for. */
  static Servers standard() {
    return of(true);
  }

  /** Those of the current {@link EscapementTest}. */
  static Servers running() {
    Servers servers = current;
    return servers == null ? standard() : servers;
  }

  void makeCurrent() {
    current = this;
  }

  ServerChoice choice() {
    return choice;
  }

  UpProcess up() {
    return up;
  }

  /** Reads a script from the class path. */
  static String script(String resource) {
    try (InputStream file = Servers.class.getResourceAsStream(resource)) {
      if (file == null) {
        throw new IllegalArgumentException(resource + " is not on the class path");
      }
      return new String(file.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(resource, e);
    }
  }

  /** Executes a script unless it has run on these servers before. */
  void executeOnce(String script) {
    synchronized (executed) {
      if (!executed.contains(script)) {
        execute(script);
        executed.add(script);
      }
    }
  }

  void execute(String sql) {
    try (Connection connection = connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  /** Returns the first value of the first row. */
  @Nullable String query(String sql, Object... arguments) {
    try {
      Connection connection = idle.poll();
      if (connection == null || !connection.isValid(0)) {
        connection = connect();
      }
      try {
        return query(connection, sql, arguments);
      } finally {
        idle.add(connection);
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  /** Repeats a query for unfinished work until it returns nothing. */
  void awaitNone(String sql, Object... arguments) {
    long deadlineNanos = System.nanoTime() + LIMIT.toNanos();
    for (String found = query(sql, arguments); found != null; found = query(sql, arguments)) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw new IllegalStateException("still to do after " + LIMIT.toSeconds() + " s: " + found);
      }
      LockSupport.parkNanos(CHECK.toNanos());
    }
  }

  Connection connect() throws SQLException {
    return DriverManager.getConnection(up.jdbcUrl(), choice.user(), choice.password());
  }

  static @Nullable String query(Connection connection, String sql, Object... arguments)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < arguments.length; i++) {
        statement.setObject(i + 1, arguments[i]);
      }
      try (ResultSet rows = statement.executeQuery()) {
        return rows.next() ? rows.getString(1) : null;
      }
    }
  }

  private static Servers start(ServerChoice choice) {
    Map<String, String> settings = new HashMap<>(choice.settings());
    if (choice.source() == ServerChoice.Source.CONTAINERS) {
      requireTestcontainers();
      settings.putAll(Containers.start(choice.hasKafka()));
    }
    UpProcess up =
        UpProcess.start(List.of("--attached=" + choice.source()), settings, System.err::println);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(up.process(), choice.source())));
    Servers servers = new Servers(choice, up);
    servers.execute(script("time.sql") + script("clean.sql"));
    return servers;
  }

  private static void requireTestcontainers() {
    if (Servers.class.getResource("/org/testcontainers/kafka/KafkaContainer.class") == null) {
      throw new IllegalStateException(
          "escapement-test.servers is containers, but Testcontainers is missing; add the test"
              + " dependency org.testcontainers:testcontainers-kafka");
    }
  }

  private static void stop(Process process, ServerChoice.Source source) {
    if (source == ServerChoice.Source.CONTAINERS) {
      // There is nothing to remove, and the parts would wait for containers that are gone.
      process.toHandle().destroyForcibly();
      return;
    }
    try {
      process.getOutputStream().close();
      process.waitFor(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (IOException | InterruptedException e) {
      process.destroy();
    }
  }
}
