package io.escapement.embedded;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A main class in a new JVM, with the Java runtime and class path of this one. Can be suspended and
 * killed.
 *
 * <p>The process ends within seconds after this JVM, even if this JVM is killed. Standard output
 * and error are read as one stream. A wait fails after {@link #LIMIT} with an {@link
 * IllegalStateException} that quotes the last lines.
 */
public final class JavaProcess implements AutoCloseable {

  /** Generous, because tests run on busy machines. */
  public static final Duration LIMIT = Duration.ofMinutes(2);

  /** Older lines are discarded, even if they were not read. */
  private static final int MAX_LINES = 10_000;

  private static final int QUOTED_LINES = 30;
  private static final Duration OUTPUT_DELAY = Duration.ofSeconds(2);

  /** Killed at the end of this JVM, which a suspended process can't notice. */
  private static final Set<Process> SUSPENDED = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> SUSPENDED.forEach(Process::destroyForcibly)));
  }

  private final String name;
  private final Process process;
  private final List<String> lines = new ArrayList<>();
  private int nextLine;
  private boolean outputEnded;

  private JavaProcess(String name, Process process, @Nullable PrintWriter log) {
    this.name = name;
    this.process = process;
    Thread.ofPlatform().daemon().name("output-of-" + name).start(() -> read(log));
  }

  /** Prepares a process; {@link Builder#start} starts it. */
  public static Builder of(Class<?> main, Object... arguments) {
    return new Builder(main.getName(), System.getProperty("java.class.path"), arguments)
        .name(main.getSimpleName());
  }

  /** Prepares a process that runs an executable jar, without the libraries of this JVM. */
  public static Builder ofJar(Path jar, Object... arguments) {
    try (JarFile file = new JarFile(jar.toFile())) {
      Manifest manifest = file.getManifest();
      String main = manifest == null ? null : manifest.getMainAttributes().getValue("Main-Class");
      if (main == null) {
        throw new IllegalArgumentException(jar + " is not executable: it has no Main-Class");
      }
      return on(List.of(jar), main, arguments);
    } catch (IOException e) {
      throw new IllegalArgumentException(jar + " can't be read as a jar: " + e.getMessage(), e);
    }
  }

  /** Prepares a process with another class path than that of this JVM. */
  public static Builder on(List<Path> classPath, String main, Object... arguments) {
    try {
      Path own =
          Path.of(JavaProcess.class.getProtectionDomain().getCodeSource().getLocation().toURI());
      List<String> entries = new ArrayList<>(classPath.stream().map(Path::toString).toList());
      entries.add(own.toString());
      return new Builder(main, String.join(File.pathSeparator, entries), arguments);
    } catch (URISyntaxException e) {
      throw new IllegalStateException("the launcher's own classes can't be found", e);
    }
  }

  /** The entry point of the new JVM. Arguments: the parent's pid, the main class, its arguments. */
  public static void main(String[] arguments) throws Throwable {
    long parent = Long.parseLong(arguments[0]);
    Thread.ofPlatform().daemon().name("end-with-parent").start(() -> endAfter(parent));
    Class<?> main = Class.forName(arguments[1]);
    MethodHandles.privateLookupIn(main, MethodHandles.lookup())
        .findStatic(main, "main", MethodType.methodType(void.class, String[].class))
        .invokeExact(Arrays.copyOfRange(arguments, 2, arguments.length));
  }

  private static void endAfter(long parent) {
    ProcessHandle.of(parent).ifPresent(process -> process.onExit().join());
    Runtime.getRuntime().halt(1);
  }

  public String name() {
    return name;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Throws if the process has ended. */
  public void requireAlive() {
    if (!process.isAlive()) {
      throw failure("has ended with exit code " + process.exitValue());
    }
  }

  /** Waits for the next matching line and returns it; skips the lines before it. */
  public String awaitLine(Predicate<String> wanted) {
    long deadlineNanos = System.nanoTime() + LIMIT.toNanos();
    String line = readLine(deadlineNanos);
    while (!wanted.test(line)) {
      line = readLine(deadlineNanos);
    }
    return line;
  }

  /** Whether {@link #awaitLine} would return at once. */
  public synchronized boolean hasLine(Predicate<String> wanted) {
    return lines.subList(nextLine, lines.size()).stream().anyMatch(wanted);
  }

  /** The output so far; complete if the process has ended. */
  public String output() {
    return lastLines(MAX_LINES);
  }

  /** Writes a line to the process's standard input. */
  public void send(String line) {
    try {
      process.outputWriter(StandardCharsets.UTF_8).append(line).append('\n').flush();
    } catch (IOException e) {
      throw new UncheckedIOException(name, e);
    }
  }

  /** Sends SIGSTOP. */
  public void suspend() {
    SUSPENDED.add(process);
    signal("STOP", process.pid());
    requireAlive();
  }

  /** Sends SIGCONT. */
  public void resume() {
    signal("CONT", process.pid());
    SUSPENDED.remove(process);
  }

  /** Sends a signal to any process; does nothing if it has ended. */
  public static void signal(String signal, long pid) {
    try {
      // The shell's kill, because small systems have no program of that name.
      int exit =
          new ProcessBuilder("/bin/sh", "-c", "kill -$1 $2", "sh", signal, Long.toString(pid))
              .start()
              .onExit()
              .join()
              .exitValue();
      if (exit != 0 && ProcessHandle.of(pid).isPresent()) {
        throw new IllegalStateException("can't send SIG" + signal + " to process " + pid);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sends SIGTERM and returns the exit code. */
  public int stop() {
    process.destroy();
    return awaitExit();
  }

  /** Waits for the end of the process and returns the exit code. */
  public int awaitExit() {
    try {
      if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
        throw failure("did not end in time");
      }
      return process.exitValue();
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  /** Sends SIGKILL, which also ends a suspended process, and waits for the end. */
  public void kill() {
    process.destroyForcibly().onExit().join();
    SUSPENDED.remove(process);
  }

  /** The same as {@link #kill}. */
  @Override
  public void close() {
    kill();
  }

  private void read(@Nullable PrintWriter log) {
    try (log;
        BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        if (log != null) {
          log.println(line);
        }
        add(line);
      }
    } catch (IOException e) {
      // The process has ended.
    }
    endOutput();
  }

  private synchronized void add(String line) {
    if (lines.size() == MAX_LINES) {
      lines.removeFirst();
      nextLine = Math.max(0, nextLine - 1);
    }
    lines.add(line);
    notifyAll();
  }

  private synchronized void endOutput() {
    outputEnded = true;
    notifyAll();
  }

  private synchronized String readLine(long deadlineNanos) {
    while (nextLine == lines.size()) {
      if (outputEnded || !awaitOutput(deadlineNanos)) {
        throw failure(outputEnded ? "has ended" : "did not print the expected line in time");
      }
    }
    return lines.get(nextLine++);
  }

  /** Waits briefly if the process has ended, because its last lines may not be read yet. */
  private synchronized String lastLines(int limit) {
    long deadlineNanos = System.nanoTime() + OUTPUT_DELAY.toNanos();
    while (!process.isAlive() && !outputEnded && awaitOutput(deadlineNanos)) {}
    return String.join("\n", lines.subList(Math.max(0, lines.size() - limit), lines.size()));
  }

  private boolean awaitOutput(long deadlineNanos) {
    try {
      TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
      return deadlineNanos - System.nanoTime() > 0;
    } catch (InterruptedException e) {
      throw interrupted(e);
    }
  }

  private IllegalStateException failure(String what) {
    return new IllegalStateException(
        name + " " + what + "; its last lines:\n" + lastLines(QUOTED_LINES));
  }

  private IllegalStateException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new IllegalStateException("interrupted while waiting for " + name, e);
  }

  public static final class Builder {

    private final String main;
    private final String classPath;
    private final List<String> arguments;
    private final ProcessBuilder process = new ProcessBuilder().redirectErrorStream(true);
    private List<String> options = quickStart();
    private String name;
    private String heap = "256m";
    private @Nullable Path log;

    private Builder(String main, String classPath, Object... arguments) {
      this.main = main;
      this.classPath = classPath;
      this.arguments = Arrays.stream(arguments).map(String::valueOf).toList();
      this.name = main;
    }

    /**
     * Escapement's own build sets the property. The starter would refuse a name like escapement.*.
     */
    private static List<String> quickStart() {
      String options = System.getProperty("child.jvm.options", "");
      return options.isBlank()
          ? List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:MetaspaceSize=128m")
          : List.of(options.strip().split(" +"));
    }

    /** Sets the name in errors; the default is the main class. */
    public Builder name(String value) {
      name = value;
      return this;
    }

    /** Sets the maximum heap, as for {@code -Xmx}. */
    public Builder heap(String value) {
      heap = value;
      return this;
    }

    /** Replaces the default JVM options, which are for a quick start. */
    public Builder options(String... values) {
      options = List.of(values);
      return this;
    }

    /** Adds JVM options. */
    public Builder moreOptions(String... values) {
      options = Stream.concat(options.stream(), Stream.of(values)).toList();
      return this;
    }

    /** Changes the environment, a copy of this process's. */
    public Builder environment(Consumer<Map<String, String>> change) {
      change.accept(process.environment());
      return this;
    }

    /** Also writes the output to a file. */
    public Builder log(Path file) {
      log = file;
      return this;
    }

    public JavaProcess start() {
      List<String> command = new ArrayList<>();
      command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
      command.add("-Xmx" + heap);
      command.add("--enable-native-access=ALL-UNNAMED");
      command.addAll(options);
      for (String property : List.of("logback.configurationFile", "user.timezone")) {
        String value = System.getProperty(property);
        if (value != null) {
          command.add("-D" + property + "=" + value);
        }
      }
      command.addAll(ClassPathOption.of(classPath));
      command.add(JavaProcess.class.getName());
      command.add(Long.toString(ProcessHandle.current().pid()));
      command.add(main);
      command.addAll(arguments);
      try {
        PrintWriter writer =
            log == null ? null : new PrintWriter(Files.newBufferedWriter(log), true);
        return new JavaProcess(name, process.command(command).start(), writer);
      } catch (IOException e) {
        throw new UncheckedIOException(name + " can't be started", e);
      }
    }
  }
}
