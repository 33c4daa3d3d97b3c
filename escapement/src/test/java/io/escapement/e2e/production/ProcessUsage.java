package io.escapement.e2e.production;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The threads of a process, and its CPU time over some seconds. Needs Linux.
 *
 * @param threads how many have each name, without digits
 * @param cpuPercent of one core
 */
record ProcessUsage(Map<String, Integer> threads, double cpuPercent) {

  private static final Duration WINDOW = Duration.ofSeconds(2);

  /** For the JIT compiler and periodic work. A thread that spins takes many times as much. */
  private static final double CPU_ALLOWANCE_PERCENT = 5;

  /** Measures all processes at the same time. */
  static Map<Long, ProcessUsage> of(List<Long> pids) throws IOException, InterruptedException {
    Map<Long, Duration> before = new HashMap<>();
    long startNanos = System.nanoTime();
    pids.forEach(pid -> before.put(pid, cpuTime(pid)));
    Thread.sleep(WINDOW);
    Map<Long, ProcessUsage> usage = new HashMap<>();
    for (long pid : pids) {
      double nanos = (double) cpuTime(pid).minus(before.get(pid)).toNanos();
      double percent = 100 * nanos / (double) (System.nanoTime() - startNanos);
      usage.put(pid, new ProcessUsage(threads(pid), percent));
    }
    return usage;
  }

  /** For two processes that can swap their roles, such as that of the leading relay. */
  ProcessUsage max(ProcessUsage other) {
    Map<String, Integer> most = new TreeMap<>(threads);
    other.threads.forEach((name, count) -> most.merge(name, count, Math::max));
    return new ProcessUsage(most, Math.max(cpuPercent, other.cpuPercent));
  }

  /** What has not returned to the baseline. */
  List<String> excessOver(ProcessUsage baseline) {
    List<String> excess = new ArrayList<>();
    threads.forEach(
        (name, count) -> {
          // The JDK starts its poller when a virtual thread first waits for a socket.
          int before = baseline.threads.getOrDefault(name, name.equals("MasterPoller") ? 1 : 0);
          if (count > before) {
            excess.add("%d threads '%s' instead of %d".formatted(count, name, before));
          }
        });
    if (cpuPercent > baseline.cpuPercent + CPU_ALLOWANCE_PERCENT) {
      excess.add("%.0f %% CPU instead of %.0f".formatted(cpuPercent, baseline.cpuPercent));
    }
    return excess;
  }

  @Override
  public String toString() {
    int count = threads.values().stream().mapToInt(Integer::intValue).sum();
    return "%d threads, %.1f %% CPU".formatted(count, cpuPercent);
  }

  private static Duration cpuTime(long pid) {
    return ProcessHandle.of(pid).orElseThrow().info().totalCpuDuration().orElseThrow();
  }

  private static Map<String, Integer> threads(long pid) throws IOException {
    Map<String, Integer> threads = new TreeMap<>();
    try (Stream<Path> tasks = Files.list(Path.of("/proc", Long.toString(pid), "task"))) {
      for (Path task : tasks.toList()) {
        try {
          String name = Files.readString(task.resolve("comm"));
          threads.merge(name.replaceAll("\\d", "").strip(), 1, Integer::sum);
        } catch (IOException e) {
          // The thread has ended.
        }
      }
    }
    return threads;
  }
}
