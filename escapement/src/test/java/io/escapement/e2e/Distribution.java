package io.escapement.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** The assembled distribution; commands run as processes, in an environment without settings. */
public final class Distribution {

  public static final String JAVA_OPTIONS = "ESCAPEMENT_JAVA_OPTS";

  /** These processes end before the second JIT compiler pays for its CPU time. */
  public static final String JIT = "-XX:TieredStopAtLevel=1";

  /** Numbers the files that commands print to. */
  private static final AtomicInteger RUNS = new AtomicInteger();

  private final Path home;
  private final Path scratch;
  private final Map<String, String> environment = new HashMap<>();

  private Distribution(Path home, Path scratch) {
    this.home = home;
    this.scratch = scratch;
    environment.put("ESCAPEMENT_KAFKA_TIMEOUT", "2m");
    // New data wakes the relay; an idle one should leave the CPU to other tests.
    environment.put("ESCAPEMENT_RELAY_POLL_INTERVAL", "100ms");
  }

  /** With the embedded servers; what commands print goes to files in a directory. */
  static Distribution full(Path scratch) {
    return of("escapement.distribution", "target/escapement", scratch);
  }

  /** Without the embedded servers. */
  public static Distribution slim(Path scratch) {
    return of("escapement.distribution.slim", "target/escapement-slim", scratch);
  }

  private static Distribution of(String property, String usual, Path scratch) {
    Path home = Path.of(System.getProperty(property, usual));
    assertThat(home.resolve("bin/escapement")).isExecutable();
    return new Distribution(home.toAbsolutePath(), scratch);
  }

  Path home() {
    return home;
  }

  /** Another version with the same settings. */
  Distribution at(Path otherHome) {
    Distribution other = new Distribution(otherHome, scratch);
    other.environment.putAll(environment);

    return other;
  }

  /** Sets a variable for all commands that follow. */
  public Distribution with(String variable, String value) {
    environment.put(variable, value);
    return this;
  }

  /** Gives a setting its default. */
  public Distribution without(String variable) {
    environment.remove(variable);
    return this;
  }

  /** The settings that its commands get. */
  Config config() {
    return ConfigLoader.load(Optional.empty(), environment, List.of());
  }

  /** The options that make its processes start quickly. */
  String javaOptions() {
    return JIT + ClassArchives.options(home);
  }

  /** The same, once the classes of a server are recorded. */
  public String javaOptionsOfParts() throws Exception {
    ClassArchives.recordParts();
    return javaOptions();
  }

  /** Runs a command until it ends or the test times out. */
  Result run(String... arguments) throws IOException, InterruptedException {
    Started started = start(arguments);
    try {
      started.process().waitFor();
    } catch (InterruptedException timeout) {
      started.process().destroyForcibly();
      throw new AssertionError(
          String.join(" ", arguments) + " does not end; it said: " + started.read(), timeout);
    }
    return started.read();
  }

  /**
   * Like {@link #run}, but in a {@link CommandJvm}: without the launcher, its heap limit, {@code
   * ESCAPEMENT_CLASSPATH} and a working directory. Another version gets its own process.
   */
  public Result call(String... arguments) throws IOException, InterruptedException {
    Distribution slim = slim(scratch);
    if (!home.equals(slim.home) && !home.equals(full(scratch).home)) {
      return run(arguments);
    }
    Map<String, String> variables = new HashMap<>(environment);
    variables.put("ESCAPEMENT_HOME", home.toString());
    return CommandJvm.call(slim, variables, arguments);
  }

  /** Starts a command. */
  public Started start(String... arguments) throws IOException {
    return start(home.resolve("bin/escapement"), arguments);
  }

  /** Starts a command by some other path to the launcher. */
  Started start(Path launcher, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(launcher.toString()));
    command.addAll(List.of(arguments));
    String name = "run-" + RUNS.incrementAndGet();
    Path out = scratch.resolve(name + ".out");
    Path err = scratch.resolve(name + ".err");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(scratch.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().keySet().removeIf(variable -> variable.startsWith("ESCAPEMENT_"));
    if (!environment.containsKey(JAVA_OPTIONS)) {
      builder.environment().put(JAVA_OPTIONS, javaOptions());
    }
    builder.environment().putAll(environment);
    return new Started(builder.start(), out, err);
  }

  /** A command that was started, and where it prints to. */
  public record Started(Process process, Path out, Path err) {
    public Result read() throws IOException {
      int exit = process.isAlive() ? -1 : process.exitValue();
      return new Result(exit, Files.readString(out), Files.readString(err));
    }
  }

  /**
   * What a command came to.
   *
   * @param exit its code; -1 if it still runs
   */
  public record Result(int exit, String out, String err) {}
}
