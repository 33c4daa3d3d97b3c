package io.escapement.dev;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.io.ClassPathResource;

/**
 * The development servers of this JVM. They outlive the application's context, because a restart by
 * Spring's developer tools does not load this class again.
 */
final class DevServers {

  private static final Log LOG = LogFactory.getLog(DevServers.class);
  private static final String SUPERUSER = "postgres";
  private static final String SQL = "escapement.dev.sql";
  private static final String DIRECTORY = "escapement.dev.directory";

  /** The servers of the application's last run may still be stopping. */
  private static final Duration LOCK_WAIT = Duration.ofSeconds(60);

  private static final Duration LOCK_CHECK = Duration.ofMillis(100);

  private static @Nullable UpProcess running;

  private DevServers() {}

  /** Starts the servers unless they run, and points the application's properties at them. */
  static synchronized void connect(ConfigurableEnvironment environment) {
    Binder properties = Binder.get(environment);
    ApplicationLogin login = new ApplicationLogin(environment, "");
    UpProcess servers = running;
    Optional<Boolean> kafka = ApplicationLogin.wantsKafka(environment);
    if (servers != null && kafka.orElse(servers.hasKafka()) != servers.hasKafka()) {
      // The property has changed before a restart by the developer tools.
      servers.process().toHandle().destroy();
      servers = null;
    }
    if (servers == null || !servers.process().isAlive()) {
      servers =
          start(
              Path.of(properties.bind(DIRECTORY, String.class).orElse(".escapement"))
                  .toAbsolutePath()
                  .normalize(),
              properties.bind("escapement.dev.postgres-port", Integer.class).orElse(0),
              kafka);
      running = servers;
    }
    environment
        .getPropertySources()
        .addFirst(new MapPropertySource("escapementDev", login.setUp(servers, SUPERUSER, "")));
    if (servers.hasKafka()) {
      ApplicationLogin.offerBroker(environment, servers);
    }
    for (String script : properties.bind(SQL, Bindable.listOf(String.class)).orElseGet(List::of)) {
      execute(servers, SQL + ": " + script, read(script));
    }
    execute(servers, "the channel kafka", ApplicationLogin.ALLOW_TOPICS);
    LOG.info(
        "Development servers: database %s (user %s), Kafka %s, console %s"
            .formatted(
                servers.jdbcUrl(),
                login.name(),
                servers.hasKafka() ? servers.bootstrapServers() : "not used",
                servers.console()));
  }

  private static String read(String script) {
    try {
      return new ClassPathResource(script).getContentAsString(StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new IllegalStateException(SQL + ": " + script + ": " + e.getMessage(), e);
    }
  }

  private static void execute(UpProcess servers, String what, String sql) {
    try (Connection connection = DriverManager.getConnection(servers.jdbcUrl(), SUPERUSER, "");
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException(what + ": " + e.getMessage(), e);
    }
  }

  private static UpProcess start(Path directory, int postgresPort, Optional<Boolean> kafka) {
    LOG.info(
        "Starting PostgreSQL%s and Escapement in %s"
            .formatted(kafka.orElse(true) ? ", Kafka" : "", directory));
    try {
      if (Files.notExists(directory)) {
        Files.writeString(Files.createDirectories(directory).resolve(".gitignore"), "*\n");
      }
      awaitUnlocked(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(
          directory + " can't be written; choose another directory with " + DIRECTORY, e);
    }
    return UpProcess.start(
        List.of(
            "--attached=DEVELOPMENT",
            "--data-dir=" + directory,
            "--up-postgres-port=" + postgresPort,
            "--up-kafka-port=0"),
        kafka.map(enabled -> Map.of("kafka.enabled", enabled.toString())).orElseGet(Map::of),
        LOG::error);
  }

  private static void awaitUnlocked(Path directory) throws IOException {
    long deadlineNanos = System.nanoTime() + LOCK_WAIT.toNanos();
    // Closing the file releases the lock for the new process.
    try (FileChannel lock =
        FileChannel.open(
            directory.resolve("escapement.lock"),
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE)) {
      if (lock.tryLock() != null) {
        return;
      }
      LOG.info("Waiting for the servers of another run to stop");
      while (lock.tryLock() == null) {
        if (System.nanoTime() - deadlineNanos >= 0) {
          throw new IllegalStateException(
              "%s is in use by another run of the application; stop it, or set %s"
                  .formatted(directory, DIRECTORY));
        }
        LockSupport.parkNanos(LOCK_CHECK.toNanos());
      }
    }
  }
}
