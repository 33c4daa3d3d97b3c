package io.escapement.embedded;

import io.escapement.embedded.EmbeddedStartException.Reason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * A PostgreSQL server with one database and a Kafka broker, in one data directory. They start in
 * parallel, in 5 to 10 seconds.
 */
public final class EmbeddedStack implements AutoCloseable {

  /**
   * The options of a stack.
   *
   * @param database created if it does not exist
   * @param postgresPort 0 for any free one
   * @param kafkaPort 0 for any free one
   * @param temporary whether the directory is deleted on close
   * @param createsTopics whether the broker creates the topics that clients ask for
   * @param withBroker false: the broker starts only with {@link EmbeddedStack#startBroker}
   */
  public record Config(
      Path directory,
      String database,
      int postgresPort,
      int kafkaPort,
      boolean temporary,
      boolean createsTopics,
      boolean withBroker) {

    public Config(
        Path directory, String database, int postgresPort, int kafkaPort, boolean temporary) {
      this(directory, database, postgresPort, kafkaPort, temporary, false, true);
    }

    public Config creatingTopics() {
      return new Config(directory, database, postgresPort, kafkaPort, temporary, true, withBroker);
    }

    public Config withoutBroker() {
      return new Config(
          directory, database, postgresPort, kafkaPort, temporary, createsTopics, false);
    }

    /** Whether PostgreSQL has run in the directory, and no broker has. */
    public boolean hasOnlyPostgres() {
      return Files.exists(directory.resolve(POSTGRES)) && Files.notExists(directory.resolve(KAFKA));
    }
  }

  private static final String POSTGRES = "postgres";
  private static final String KAFKA = "kafka";

  /** One class of each server; a distribution may have been built without them. */
  private static final List<String> SERVERS =
      List.of(
          "io.zonky.test.db.postgres.embedded.EmbeddedPostgres", "kafka.server.KafkaRaftServer");

  private final Config config;
  private final DataDirectory directory;
  private final EmbeddedDatabase database;
  private @Nullable EmbeddedBroker broker;

  private EmbeddedStack(
      Config config,
      DataDirectory directory,
      EmbeddedDatabase database,
      @Nullable EmbeddedBroker broker) {
    this.config = config;
    this.directory = directory;
    this.database = database;
    this.broker = broker;
  }

  /**
   * Starts both servers.
   *
   * @throws EmbeddedStartException if one does not start; the other is stopped
   */
  public static EmbeddedStack start(Config config) {
    return start(config, Map.of());
  }

  /** Starts both servers, PostgreSQL with additional settings. */
  public static EmbeddedStack start(Config config, Map<String, String> settings) {
    requireServers();
    DataDirectory directory = DataDirectory.lock(config.directory());
    try {
      // Fails before the broker starts if this platform has no PostgreSQL.
      PostgresBinaries.forThisMachine();
      Path postgres = directory.subdirectory(POSTGRES);
      OrphanedServer.stop(postgres);
      // Checked before a server starts, because it would have to be stopped again.
      Ports.require(config.postgresPort(), Reason.POSTGRES_PORT_TAKEN);
      if (config.withBroker()) {
        Ports.require(config.kafkaPort(), Reason.KAFKA_PORT_TAKEN);
      }
      return start(config, settings, directory, postgres);
    } catch (RuntimeException e) {
      release(e, config, directory);
      throw e;
    }
  }

  private static EmbeddedStack start(
      Config config, Map<String, String> settings, DataDirectory directory, Path postgres) {
    CompletableFuture<EmbeddedDatabase> databaseStart =
        CompletableFuture.supplyAsync(
            () -> EmbeddedDatabase.start(postgres, config.postgresPort(), settings),
            EmbeddedStack::runInThread);
    EmbeddedBroker broker = null;
    try {
      broker = config.withBroker() ? newBroker(config, directory) : null;
      EmbeddedDatabase database = databaseStart.join();
      database.createDatabase(config.database());
      return new EmbeddedStack(config, directory, database, broker);
    } catch (RuntimeException e) {
      RuntimeException cause = e instanceof CompletionException wrapped ? unwrap(wrapped) : e;
      stop(cause, broker, databaseStart);
      throw cause;
    }
  }

  private static EmbeddedBroker newBroker(Config config, DataDirectory directory) {
    return EmbeddedBroker.start(
        directory.subdirectory(KAFKA),
        config.kafkaPort(),
        Map.of("auto.create.topics.enable", String.valueOf(config.createsTopics())));
  }

  /** Does nothing if it runs. */
  public void startBroker() {
    if (broker == null) {
      broker = newBroker(config, directory);
    }
  }

  private static void requireServers() {
    for (String server : SERVERS) {
      try {
        Class.forName(server, false, EmbeddedStack.class.getClassLoader());
      } catch (ClassNotFoundException e) {
        throw new EmbeddedStartException(
            Reason.SERVERS_LEFT_OUT, "this distribution has no embedded PostgreSQL and Kafka", e);
      }
    }
  }

  public String jdbcUrl() {
    return database.jdbcUrl(config.database());
  }

  public String bootstrapServers() {
    return Objects.requireNonNull(broker, "no broker was started").bootstrapServers();
  }

  public int postgresPort() {
    return database.port();
  }

  /** Runs SQL statements as the superuser. */
  public void execute(String sql) {
    database.execute(config.database(), sql);
  }

  /** Runs a query that returns one number. */
  public long number(String sql) {
    return database.number(config.database(), sql);
  }

  public Path directory() {
    return directory.path();
  }

  @Override
  public void close() throws IOException {
    try (DataDirectory held = directory) {
      if (broker != null) {
        broker.close();
      }
      database.close();
      if (config.temporary()) {
        held.delete();
      }
    }
  }

  private static void runInThread(Runnable work) {
    Thread.ofPlatform().daemon().name("postgres-start").start(work);
  }

  private static RuntimeException unwrap(CompletionException wrapped) {
    return wrapped.getCause() instanceof RuntimeException cause
        ? cause
        : new EmbeddedStartException(Reason.SERVER_FAILED, "PostgreSQL did not start", wrapped);
  }

  private static void stop(
      RuntimeException cause,
      @Nullable EmbeddedBroker broker,
      CompletableFuture<EmbeddedDatabase> databaseStart) {
    try {
      if (broker != null) {
        broker.close();
      }
      EmbeddedDatabase started = databaseStart.exceptionally(failed -> null).join();
      if (started != null) {
        started.close();
      }
    } catch (IOException | RuntimeException e) {
      cause.addSuppressed(e);
    }
  }

  private static void release(RuntimeException cause, Config config, DataDirectory directory) {
    try (DataDirectory held = directory) {
      if (config.temporary()) {
        held.delete();
      }
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
  }
}
