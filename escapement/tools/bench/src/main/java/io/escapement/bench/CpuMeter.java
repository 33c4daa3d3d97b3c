package io.escapement.bench;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Measures CPU time since its creation: of workers, of this process, and of all PostgreSQL servers
 * on this machine. Processes that end meanwhile are left out, and so are the threads that generate
 * the load: the caller's, and those with {@link #LOAD} in their names.
 */
final class CpuMeter {

  static final String LOAD = "bench-load-";

  private final List<? extends Worker> workers;
  private final String ownName;
  private final Map<ProcessHandle, Long> before = new HashMap<>();
  private final Map<Long, Long> loadBefore = loadNanos();

  /** This process is reported under {@code ownName}; it runs the embedded Kafka. */
  CpuMeter(List<? extends Worker> workers, String ownName) {
    this.workers = workers;
    this.ownName = ownName;
    processes()
        .keySet()
        .forEach(one -> BenchProcess.cpuNanos(one).ifPresent(nanos -> before.put(one, nanos)));
  }

  /** By the name of the process. */
  Map<String, Double> millisPerTask(long tasks) {
    Map<String, Double> millis = new LinkedHashMap<>();
    processes()
        .forEach(
            (process, name) ->
                BenchProcess.cpuNanos(process)
                    .map(now -> now - before.getOrDefault(process, 0L))
                    .ifPresent(nanos -> millis.merge(name, nanos / 1e6 / tasks, Double::sum)));
    loadNanos()
        .forEach(
            (thread, now) ->
                millis.merge(
                    ownName,
                    (loadBefore.getOrDefault(thread, 0L) - now) / 1e6 / tasks,
                    Double::sum));
    return millis;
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
        .forEach(one -> processes.put(one, "PostgreSQL"));
    return processes;
  }
}
