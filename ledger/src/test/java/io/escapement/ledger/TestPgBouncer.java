package io.escapement.ledger;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escapement.embedded.TestPorts;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A real PgBouncer in transaction mode, on a free loopback port. It starts in milliseconds. Without
 * the program the test is skipped; with {@code CI=true} it fails.
 */
public final class TestPgBouncer implements AutoCloseable {

  /** What to start. */
  public static final class Builder {
    private final Map<String, String> databases = new LinkedHashMap<>();
    private final Map<String, String> logins = new LinkedHashMap<>();
    private final Map<String, String> settings = new LinkedHashMap<>();

    private Builder() {
      settings.put("listen_addr", "127.0.0.1");
      settings.put("unix_socket_dir", "");
      settings.put("pool_mode", "transaction");
      settings.put("auth_type", "scram-sha-256");
      settings.put("max_client_conn", "300");
      settings.put("log_connections", "0");
      settings.put("log_disconnections", "0");
    }

    /**
     * Adds a line to {@code [databases]}.
     *
     * @param name {@code *} for all databases
     * @param backend such as {@code host=127.0.0.1 port=5432 dbname=shop}
     */
    public Builder database(String name, String backend) {
      databases.put(name, backend);
      return this;
    }

    public Builder login(String user, String password) {
      logins.put(user, password);
      return this;
    }

    /** A setting whose name ends in {@code _file} names a file, which is copied for PgBouncer. */
    public Builder set(String name, String value) {
      settings.put(name, value);
      return this;
    }

    public TestPgBouncer start() {
      try {
        return new TestPgBouncer(this, program());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private final Path directory;
  private final Process process;
  private final Thread stopAtExit;
  private final int port;

  private TestPgBouncer(Builder builder, Path program) throws IOException {
    directory = Files.createTempDirectory("pgbouncer");
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
    Map<String, String> settings = new LinkedHashMap<>(builder.settings);
    for (Map.Entry<String, String> setting : settings.entrySet()) {
      if (setting.getKey().endsWith("_file")) {
        setting.setValue(write(setting.getKey(), Files.readString(Path.of(setting.getValue()))));
      }
    }
    settings.putIfAbsent("listen_port", Integer.toString(TestPorts.free()));
    settings.putIfAbsent("auth_file", write("logins", lines("\"%s\" \"%s\"%n", builder.logins)));
    port = Integer.parseInt(settings.get("listen_port"));
    List<String> command = new ArrayList<>(List.of(program.toString()));
    if (System.getProperty("user.name").equals("root")) {
      // PgBouncer refuses to run as root.
      command.add("--user=nobody");
    }
    command.add(
        write(
            "pgbouncer.ini",
            "[databases]\n"
                + lines("%s = %s%n", builder.databases)
                + "[pgbouncer]\n"
                + lines("%s = %s%n", settings)));
    process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("log").toFile())
            .start();
    stopAtExit = new Thread(process::destroyForcibly);
    Runtime.getRuntime().addShutdownHook(stopAtExit);
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> !process.isAlive() || log().contains("process up"));
    assertThat(process.isAlive()).withFailMessage("PgBouncer has ended: %s", log()).isTrue();
  }

  public static Builder builder() {
    return new Builder();
  }

  /** For all databases of a configuration's server, and for its login. */
  public static Builder inFrontOf(LedgerConfig server) {
    URI address = URI.create(server.url().substring("jdbc:".length()));
    return builder()
        .database("*", "host=%s port=%d".formatted(address.getHost(), address.getPort()))
        .login(server.user(), server.password());
  }

  public ProcessHandle process() {
    return process.toHandle();
  }

  public int port() {
    return port;
  }

  public String jdbcUrl(String database) {
    return "jdbc:postgresql://127.0.0.1:" + port + "/" + database;
  }

  /** The same database, login and URL parameters, through this PgBouncer. */
  public LedgerConfig pooled(LedgerConfig direct) {
    return direct.withUrl(direct.url().replaceFirst("//[^/]*", "//127.0.0.1:" + port));
  }

  /** What PgBouncer has logged so far. */
  public String log() {
    try {
      return Files.readString(directory.resolve("log"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Kills it, which closes all its connections. */
  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
    if (Runtime.getRuntime().removeShutdownHook(stopAtExit)) {
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.toList()) {
          Files.delete(file);
        }
        Files.delete(directory);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private String write(String name, String text) throws IOException {
    Path file = Files.writeString(directory.resolve(name), text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    return file.toString();
  }

  private static String lines(String format, Map<String, String> entries) {
    return entries.entrySet().stream()
        .map(entry -> format.formatted(entry.getKey(), entry.getValue()))
        .collect(joining());
  }

  private static Path program() {
    String path = System.getenv("PATH") + File.pathSeparator + "/usr/sbin";
    Optional<Path> found =
        Stream.of(path.split(File.pathSeparator, -1))
            .map(directory -> Path.of(directory, "pgbouncer"))
            .filter(Files::isExecutable)
            .findFirst();
    String missing = "pgbouncer is missing; install the package pgbouncer";
    assumeTrue(found.isPresent() || Boolean.parseBoolean(System.getenv("CI")), missing);
    return found.orElseThrow(() -> new AssertionError(missing));
  }
}
