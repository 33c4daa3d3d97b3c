package io.escapement.test;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Escapement in a process of its own, so that the versions of its libraries don't matter. It stops
 * when this JVM ends, even if that is killed.
 */
record Servers(ServerChoice choice, String jdbcUrl, String bootstrapServers, String topicsPrefix) {

  private static final String FAILURE = "escapement: ";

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

  /** Connects as the superuser. */
  Connection connect() throws SQLException {
    return DriverManager.getConnection(jdbcUrl, choice.user(), choice.password());
  }

  private static Servers start(ServerChoice choice) {
    Map<String, String> settings = new HashMap<>(choice.settings());
    if (choice.source() == ServerChoice.Source.CONTAINERS) {
      requireTestcontainers();
      settings.putAll(Containers.start());
    }
    try {
      Process process = command(choice.source(), settings).start();
      Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(process, choice.source())));
      return await(process, choice);
    } catch (IOException e) {
      throw new UncheckedIOException("Escapement did not start: " + e, e);
    }
  }

  private static void requireTestcontainers() {
    if (Servers.class.getResource("/org/testcontainers/kafka/KafkaContainer.class") == null) {
      throw new IllegalStateException(
          "escapement-test.servers is containers, but Testcontainers is missing; add the test"
              + " dependency org.testcontainers:testcontainers-kafka");
    }
  }

  private static ProcessBuilder command(ServerChoice.Source source, Map<String, String> settings)
      throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx1g",
            "-XX:TieredStopAtLevel=1",
            "-XX:+ExitOnOutOfMemoryError",
            "--enable-native-access=ALL-UNNAMED",
            "-Dstdout.encoding=UTF-8",
            "-Dstderr.encoding=UTF-8",
            "-cp",
            BundledJars.classPath(),
            "io.escapement.cli.Main",
            "test-kit",
            source.name());
    // Not as arguments, where other users could read a password.
    Map<String, String> environment = command.environment();
    environment.keySet().removeIf(name -> name.startsWith("ESCAPEMENT_"));
    settings.forEach(
        (name, value) ->
            environment.put(
                "ESCAPEMENT_" + name.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_"), value));
    return command.redirectErrorStream(true);
  }

  private static Servers await(Process process, ServerChoice choice) throws IOException {
    BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
    List<String> seen = new ArrayList<>();
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      String[] fields = line.split("\t", -1);
      if (fields[0].equals("ready")) {
        Thread.ofPlatform().daemon().name("escapement-output").start(() -> printFailures(output));
        return new Servers(choice, fields[1], fields[2], fields[3]);
      }
      seen.add(line);
    }
    throw new IllegalStateException(
        "Escapement did not start: "
            + seen.stream()
                .filter(line -> line.startsWith(FAILURE))
                .map(line -> line.substring(FAILURE.length()))
                .findFirst()
                .orElseGet(() -> String.join("\n", seen)));
  }

  private static void printFailures(BufferedReader output) {
    output.lines().filter(line -> line.startsWith(FAILURE)).forEach(System.err::println);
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
