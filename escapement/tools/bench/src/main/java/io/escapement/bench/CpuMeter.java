package io.escapement.bench;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Measures CPU time since its creation: of workers, of this process, and of all PostgreSQL servers
 * on this machine. Processes that end meanwhile are left out.
 */
final class CpuMeter {

  private final List<? extends Worker> workers;
  private final String ownName;
  private final Map<ProcessHandle, Long> before = new HashMap<>();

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
    return millis;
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
