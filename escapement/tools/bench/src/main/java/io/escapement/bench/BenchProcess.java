package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.cli.Main;
import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import io.escapement.embedded.JavaProcess;
import java.io.IOException;
import java.io.Writer;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Stream;

/** A part or another Java program in its own process, as in production. */
record BenchProcess(JavaProcess process) implements Worker {

  static final Duration START_LIMIT = Duration.ofSeconds(90);

  /**
   * Waits until the part runs. Its settings are written to a file in the directory.
   *
   * @param command with its options, separated by spaces
   */
  static BenchProcess start(String command, Config config, Path directory, BenchRun run) {
    String[] words = command.split(" ", -1);
    String name = words[0];
    BenchProcess child =
        new BenchProcess(
            launch(
                name,
                JavaProcess.of(BenchProcess.class, (Object[]) words),
                Map.of(ConfigLoader.FILE_VARIABLE, write(config.values(), directory).toString())));
    try {
      run.await(
          name + " to run",
          START_LIMIT,
          List.of(child),
          () -> child.process.hasLine(BenchProcess::saysItRuns));
      return child;
    } catch (RuntimeException e) {
      child.close();
      throw e;
    }
  }

  /** Starts a program with the heap that bin/escapement would give it, and the same JVM options. */
  static JavaProcess launch(
      String name, JavaProcess.Builder program, Map<String, String> variables) {
    return program
        .name(name)
        .heap(name.equals("server") ? "1g" : "512m")
        .options(options())
        .environment(
            inherited -> {
              inherited.keySet().removeIf(key -> key.startsWith(ConfigLoader.VARIABLE_PREFIX));
              // For the JPA sides, these would override the benchmark's database and profile.
              inherited.keySet().removeIf(key -> key.startsWith("SPRING_"));
              inherited.putAll(variables);
            })
        .start();
  }

  /** Runs a command with the benchmarks' handlers, which are not on the normal class path. */
  public static void main(String[] arguments) {
    addHandlers();
    Main.main(arguments);
  }

  /** The same for a {@link WarmProcess}. */
  static final class Repeated {
    private Repeated() {}

    public static void main(String[] arguments) {
      addHandlers();
      RepeatedCommand.main(arguments);
    }
  }

  /** The same with a transaction for each task of the pipeline. */
  static final class RepeatedUnshared {
    private RepeatedUnshared() {}

    public static void main(String[] arguments) {
      System.setProperty(PipelineHandler.SIZE_PROPERTY, "1");
      Repeated.main(arguments);
    }
  }

  private static void addHandlers() {
    URL handlers = BenchProcess.class.getResource("handlers/");
    Thread.currentThread()
        .setContextClassLoader(
            new URLClassLoader(new URL[] {handlers}, BenchProcess.class.getClassLoader()));
  }

  static boolean saysItRuns(String line) {
    return line.contains(" runs;");
  }

  /** Writes settings to a file in the directory. */
  static Path write(Map<String, String> settings, Path directory) {
    Properties properties = new Properties();
    properties.putAll(settings);
    try {
      Path file = Files.createTempFile(directory, "part-", ".properties");
      // The file contains the password.
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
      try (Writer writer = Files.newBufferedWriter(file, StandardCharsets.UTF_8)) {
        properties.store(writer, null);
      }
      return file;
    } catch (IOException e) {
      throw new CommandFailure("settings can't be written to " + directory + ": " + e, e);
    }
  }

  /** Measures the CPU time during the next seconds, in percent of one core. */
  double corePercent(BenchRun run, Duration time) {
    long before = cpuNanos();
    long start = System.nanoTime();
    run.sleep(time);
    requireAlive();
    return 100.0 * (cpuNanos() - before) / (System.nanoTime() - start);
  }

  @Override
  public String name() {
    return process.name();
  }

  @Override
  public ProcessHandle handle() {
    return ProcessHandle.of(process.pid())
        .orElseThrow(() -> new CommandFailure(name() + " ended unexpectedly"));
  }

  private long cpuNanos() {
    return cpuNanos(handle())
        .orElseThrow(
            () -> new CommandFailure("this system does not report the CPU time of processes"));
  }

  /** Empty if it has just ended: a connection's process, for example. */
  static Optional<Long> cpuNanos(ProcessHandle process) {
    return process.info().totalCpuDuration().map(Duration::toNanos);
  }

  @Override
  public void requireAlive() {
    if (!process.isAlive()) {
      throw new CommandFailure(process.name() + " ended unexpectedly: " + process.output());
    }
  }

  void kill() {
    process.kill();
  }

  @Override
  public void close() {
    try (process) {
      process.stop();
    }
  }

  /** The same JIT compilers and garbage collector as this process; bin/escapement chooses them. */
  private static String[] options() {
    return Stream.concat(
            Stream.of("-XX:+ExitOnOutOfMemoryError"),
            ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option -> option.matches("-XX:(TieredStopAtLevel=|[+]Use.*GC).*")))
        .toArray(String[]::new);
  }
}
