package io.escapement.embedded;

import io.escapement.embedded.EmbeddedStartException.Reason;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A PostgreSQL server as a child process, on loopback, with logical WAL.
 *
 * <p>Takes 3 to 7 seconds to start. Also works as root if user namespaces are allowed. The server
 * keeps running after a {@code kill -9} of this JVM; the next start on the same directory stops it
 * first.
 */
public final class EmbeddedDatabase implements AutoCloseable {

  /** A superuser without a password. */
  public static final String USER = "postgres";

  private static final Logger LOG = LoggerFactory.getLogger(EmbeddedDatabase.class);
  private static final Duration START_TIMEOUT = Duration.ofSeconds(90);
  private static final int MAX_LOG_BYTES = 64 * 1024;

  /** Escapement's own build sets the property, because it also tests with other binaries. */
  private static final String SERVER_VERSION =
      System.getProperty("embedded.postgres.version", "18").replaceFirst("\\..*", "");

  private final EmbeddedPostgres server;
  private final @Nullable Path directory;

  private EmbeddedDatabase(EmbeddedPostgres server, @Nullable Path directory) {
    this.server = server;
    this.directory = directory;
  }

  /** Starts a server in a temporary directory, on a free port. */
  public static EmbeddedDatabase start() {
    return start(null, 0);
  }

  /**
   * Starts a server.
   *
   * @param directory for the data; null for a temporary one, which is deleted on close
   * @param port 0 for any free one
   * @throws EmbeddedStartException if it does not start
   */
  public static EmbeddedDatabase start(@Nullable Path directory, int port) {
    return start(directory, port, Map.of());
  }

  /** Starts a server with additional settings, which override the defaults. */
  public static EmbeddedDatabase start(
      @Nullable Path directory, int port, Map<String, String> settings) {
    int wanted = port == 0 ? Ports.free() : port;
    Path kept = directory == null ? null : directory.toAbsolutePath().normalize();
    if (kept != null) {
      OrphanedServer.stop(kept);
      checkVersion(kept);
    }
    // Otherwise, another server on this port would be mistaken for the new one.
    Ports.require(wanted, Reason.POSTGRES_PORT_TAKEN);
    Path log = kept == null ? null : logFile(kept);
    long logged = size(log);
    try {
      return new EmbeddedDatabase(builder(kept, wanted, settings).start(), kept);
    } catch (IOException | IllegalStateException e) {
      throw new EmbeddedStartException(
          Reason.SERVER_FAILED, "PostgreSQL did not start: " + reason(log, logged, e), e);
    }
  }

  private static EmbeddedPostgres.Builder builder(
      @Nullable Path kept, int port, Map<String, String> settings) {
    EmbeddedPostgres.Builder builder =
        EmbeddedPostgres.builder()
            .setPgBinaryResolver(PostgresBinaries.forThisMachine())
            .setPort(port)
            .setPGStartupWait(START_TIMEOUT)
            .setOverrideWorkingDirectory(binariesDirectory())
            // The locale of the environment may not be installed.
            .setLocaleConfig("locale", "C")
            .setServerConfig("wal_level", "logical")
            .setServerConfig("max_connections", "200")
            .setServerConfig("max_wal_senders", "10")
            .setServerConfig("max_replication_slots", "32")
            .setServerConfig("max_slot_wal_keep_size", "1GB")
            .setServerConfig("shared_buffers", "256MB")
            // A temporary server needs to survive killed processes, but not a power failure.
            .setServerConfig("fsync", kept == null ? "off" : "on")
            .setServerConfig("full_page_writes", kept == null ? "off" : "on")
            .setServerConfig("synchronous_commit", "on")
            // An unusual time zone in tests reveals code that depends on it.
            .setServerConfig("timezone", kept == null ? "America/St_Johns" : "UTC");
    settings.forEach(builder::setServerConfig);
    if (kept != null) {
      ProcessBuilder.Redirect log = ProcessBuilder.Redirect.appendTo(logFile(kept).toFile());
      builder
          .setDataDirectory(kept)
          .setCleanDataDirectory(false)
          .setOutputRedirector(log)
          .setErrorRedirector(log);
    }
    return builder;
  }

  public int port() {
    return server.getPort();
  }

  public String jdbcUrl(String database) {
    return "jdbc:postgresql://127.0.0.1:" + server.getPort() + "/" + database;
  }

  /** Creates a database if it does not exist. */
  public void createDatabase(String name) {
    try (Connection connection = server.getPostgresDatabase().getConnection();
        PreparedStatement look =
            connection.prepareStatement("select from pg_database where datname = ?");
        Statement create = connection.createStatement()) {
      look.setString(1, name);
      try (ResultSet found = look.executeQuery()) {
        if (!found.next()) {
          create.execute("create database " + create.enquoteIdentifier(name, true));
        }
      }
    } catch (SQLException e) {
      throw new EmbeddedStartException(
          Reason.SERVER_FAILED, "database " + name + " could not be created: " + e.getMessage(), e);
    }
  }

  /** Runs SQL statements as the superuser. */
  public void execute(String database, String sql) {
    try (Connection connection = server.getDatabase(USER, database).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    } catch (SQLException e) {
      throw new IllegalStateException("the embedded database failed: " + e.getMessage(), e);
    }
  }

  /** Runs a query that returns one number. */
  public long number(String database, String sql) {
    try (Connection connection = server.getDatabase(USER, database).getConnection();
        Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(sql)) {
      if (!row.next()) {
        throw new IllegalStateException("no row was returned by: " + sql);
      }
      return row.getLong(1);
    } catch (SQLException e) {
      throw new IllegalStateException("the embedded database failed: " + e.getMessage(), e);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    // The call above waits only five seconds, but a checkpoint may take longer.
    if (directory != null) {
      OrphanedServer.awaitStopped(directory);
    }
  }

  /** Next to the data directory, because initdb needs an empty one. */
  static Path logFile(Path kept) {
    return kept.resolveSibling(kept.getFileName() + ".log");
  }

  /** One directory per user, because others may not be able to read files unpacked by root. */
  private static File binariesDirectory() {
    return Path.of(
            System.getProperty("java.io.tmpdir"), "escapement-" + System.getProperty("user.name"))
        .toFile();
  }

  private static void checkVersion(Path kept) {
    Path versionFile = kept.resolve("PG_VERSION");
    try {
      if (Files.exists(versionFile)) {
        String version = Files.readString(versionFile).strip();
        if (!version.equals(SERVER_VERSION)) {
          throw new EmbeddedStartException(
              Reason.DIRECTORY_OF_OTHER_VERSION,
              kept + " was written by PostgreSQL " + version + "; this is " + SERVER_VERSION);
        }
      }
    } catch (IOException e) {
      throw EmbeddedStartException.notWritable(versionFile, e);
    }
  }

  private static long size(@Nullable Path file) {
    return file == null ? 0 : file.toFile().length();
  }

  /** Returns the first error in the server's log after an offset, or the exception's message. */
  private static String reason(@Nullable Path log, long since, Exception e) {
    if (log != null && Files.exists(log)) {
      try (RandomAccessFile file = new RandomAccessFile(log.toFile(), "r")) {
        file.seek(since);
        byte[] tail = new byte[(int) Math.min(file.length() - since, MAX_LOG_BYTES)];
        file.readFully(tail);
        List<String> errors =
            new String(tail, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.contains("FATAL:") || line.contains("could not"))
                .toList();
        if (!errors.isEmpty()) {
          return errors.get(0) + " (see " + log + ")";
        }
      } catch (IOException unreadable) {
        LOG.debug("{} can't be read", log, unreadable);
      }
    }
    return String.valueOf(e.getMessage());
  }
}
