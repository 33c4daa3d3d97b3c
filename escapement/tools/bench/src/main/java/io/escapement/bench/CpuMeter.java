package io.escapement.bench;

import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures CPU time since its creation: of workers, of this process, and of all PostgreSQL servers
 * on this machine. Only on Linux, PostgreSQL's time includes processes that end meanwhile, such as
 * those of autovacuum. The threads that generate the load are left out: the caller's, and those
 * with {@link #LOAD} in their names.
 */
final class CpuMeter {

  static final String LOAD = "bench-load-";

  private static final String POSTGRES = "PostgreSQL";

  /** In /proc/PID/stat after the name: the user time of ended children, then their system time. */
  private static final int CHILDREN_FIELD = 13;

  private static final int OWN_FIELD = 11;

  private static final long NANOS_PER_TICK = 10_000_000;

  private final List<? extends Worker> workers;
  private final String ownName;
  private final Map<ProcessHandle, Long> before = new HashMap<>();
  private final Map<ProcessHandle, ProcessHandle> postgresParents = new HashMap<>();
  private final Map<ProcessHandle, Long> endedBefore = new HashMap<>();
  private final Map<Long, Long> loadBefore = loadNanos();
  private final Map<File, Long> compilersBefore;

  /** This process is reported under {@code ownName}; it runs the embedded Kafka. */
  CpuMeter(List<? extends Worker> workers, String ownName) {
    this.workers = workers;
    this.ownName = ownName;
    this.compilersBefore = compilerNanos();
    Map<ProcessHandle, String> processes = processes();
    processes.forEach(
        (one, name) -> {
          BenchProcess.cpuNanos(one).ifPresent(nanos -> before.put(one, nanos));
          one.parent()
              .filter(parent -> POSTGRES.equals(processes.get(parent)))
              .ifPresent(parent -> postgresParents.put(one, parent));
        });
    for (ProcessHandle server : Set.copyOf(postgresParents.values())) {
      endedChildrenNanos(server).ifPresent(nanos -> endedBefore.put(server, nanos));
    }
  }

  /** By the name of the process. */
  Map<String, Double> millisPerTask(long tasks) {
    Map<Long, Long> load = loadNanos();
    Map<String, Double> millis = new LinkedHashMap<>();
    processes()
        .forEach(
            (process, name) ->
                BenchProcess.cpuNanos(process)
                    .map(now -> now - before.getOrDefault(process, 0L))
                    .ifPresent(nanos -> millis.merge(name, nanos / 1e6 / tasks, Double::sum)));
    millis.computeIfPresent(POSTGRES, (name, living) -> living + endedNanos() / 1e6 / tasks);
    load.forEach(
        (thread, now) ->
            millis.merge(
                ownName, (loadBefore.getOrDefault(thread, 0L) - now) / 1e6 / tasks, Double::sum));
    // The time of a process is counted in ticks, and may be less than that of its threads.
    millis.replaceAll((name, value) -> Math.max(0, value));
    return millis;
  }

  /**
   * What PostgreSQL's processes that have ended meanwhile have used since this meter's creation.
   */
  private long endedNanos() {
    Map<ProcessHandle, Long> byServer = new HashMap<>();
    endedBefore.forEach(
        (server, then) ->
            endedChildrenNanos(server).ifPresent(now -> byServer.put(server, now - then)));
    postgresParents.forEach(
        (child, server) -> {
          if (!child.isAlive()) {
            byServer.computeIfPresent(
                server, (key, nanos) -> nanos - before.getOrDefault(child, 0L));
          }
        });
    return byServer.values().stream().mapToLong(nanos -> Math.max(0, nanos)).sum();
  }

  private static Optional<Long> endedChildrenNanos(ProcessHandle process) {
    return statNanos(Path.of("/proc", Long.toString(process.pid())), "", CHILDREN_FIELD);
  }

  /**
   * Empty if the system does not tell, or if the process or thread has ended or has another name.
   */
  private static Optional<Long> statNanos(Path directory, String partOfName, int field) {
    try {
      String stat = Files.readString(directory.resolve("stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      long ticks = Long.parseLong(fields[field]) + Long.parseLong(fields[field + 1]);
      return stat.contains(partOfName) ? Optional.of(ticks * NANOS_PER_TICK) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * The part of {@link #millisPerTask} that JIT compilers took, without threads that have ended.
   * Empty if the system does not tell.
   */
  Optional<Double> compilerMillisPerTask(long tasks) {
    return compilerNanos().entrySet().stream()
        .map(one -> (one.getValue() - compilersBefore.getOrDefault(one.getKey(), 0L)) / 1e6 / tasks)
        .reduce(Double::sum);
  }

  /** By thread, of the workers and this process. */
  private Map<File, Long> compilerNanos() {
    Map<File, Long> nanos = new HashMap<>();
    Stream.concat(workers.stream().map(Worker::handle), Stream.of(ProcessHandle.current()))
        .flatMap(one -> Stream.ofNullable(new File("/proc/" + one.pid() + "/task").listFiles()))
        .flatMap(Arrays::stream)
        .forEach(
            thread ->
                statNanos(thread.toPath(), " CompilerThre", OWN_FIELD)
                    .ifPresent(own -> nanos.put(thread, own)));
    return nanos;
  }

  static double total(Map<String, Double> millis) {
    return millis.values().stream().mapToDouble(Double::doubleValue).sum();
  }

  static String describe(Map<String, Double> values) {
    return values.entrySet().stream()
        .map(one -> String.format(Locale.ROOT, "%s %.3f", one.getKey(), one.getValue()))
        .collect(Collectors.joining(", "));
  }

  /** By the thread's id. */
  private static Map<Long, Long> loadNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    Map<Long, Long> nanos = new HashMap<>();
    for (ThreadInfo thread : threads.getThreadInfo(threads.getAllThreadIds())) {
      if (thread != null
          && (thread.getThreadName().contains(LOAD)
              || thread.getThreadId() == Thread.currentThread().threadId())) {
        nanos.put(
            thread.getThreadId(), Math.max(0, threads.getThreadCpuTime(thread.getThreadId())));
      }
    }
    return nanos;
  }

  private Map<ProcessHandle, String> processes() {
    Map<ProcessHandle, String> processes = new LinkedHashMap<>();
    workers.forEach(worker -> processes.put(worker.handle(), worker.name()));
    processes.put(ProcessHandle.current(), ownName);
    ProcessHandle.allProcesses()
        .filter(one -> one.info().command().orElse("").endsWith("postgres"))
        .forEach(one -> processes.put(one, POSTGRES));
    return processes;
  }
}
