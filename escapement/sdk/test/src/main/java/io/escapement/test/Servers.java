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

/** The servers that all tests of a JVM share, and SQL on them as the superuser. */
record Servers(ServerChoice choice, UpProcess up) {

  /** How long a test waits for tasks. */
  static final Duration LIMIT = Duration.ofSeconds(60);

  private static final Duration CHECK = Duration.ofMillis(20);
  private static final Set<String> EXECUTED = new HashSet<>();

  /** For the kit's own queries: a new session would compile the ledger's functions again. */
  private static final Queue<Connection> IDLE = new ConcurrentLinkedQueue<>();

  /** Less than the 30 seconds that Surefire gives a JVM to end. The process goes on stopping. */
  private static final int STOP_SECONDS = 20;

  private static @Nullable Servers running;
  private static @Nullable String failure;

  /** The servers of this JVM, started by the first call. If that failed, every call says why. */
  static synchronized Servers running() {
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
    if (running == null) {
      try {
        running = start(ServerChoice.of(System.getProperties()));
      } catch (RuntimeException e) {
        failure = e.getMessage();
        throw e;
      }
    }
    return running;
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

  /** Executes a script unless this JVM has done so before. */
  void executeOnce(String script) {
    synchronized (EXECUTED) {
      if (!EXECUTED.contains(script)) {
        execute(script);
        EXECUTED.add(script);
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
      Connection connection = IDLE.poll();
      if (connection == null || !connection.isValid(0)) {
        connection = connect();
      }
      try {
        return query(connection, sql, arguments);
      } finally {
        IDLE.add(connection);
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
      settings.putAll(Containers.start());
    }
    UpProcess up =
        UpProcess.start(List.of("--attached=" + choice.source()), settings, System.err::println);
    Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(up.process(), choice.source())));
    return new Servers(choice, up);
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
