package io.escapement.bench;

import java.util.Map;

/** Prints the results of an {@link ApplicationCase}, and adds them to the figures. */
record ApplicationReport(BenchRun run, Figures figures) {

  /** Returns the side's jobs per second. */
  double add(Side side, ApplicationCase.Result result) {
    figures.add(side.toString(), "tasks_per_s", result.perSecond(), "tasks/s");
    double cpuMillis = CpuMeter.total(result.cpuMillis());
    figures.add(side.toString(), "cpu_ms_per_task", cpuMillis, "ms");
    result
        .compilerMillis()
        .ifPresent(millis -> figures.add(side.toString(), "jit_ms_per_task", millis, "ms"));
    String awaited = run.usesKafka() ? "the relay's lag" : "finalization";
    run.print(
        "  %s: %.0f tasks/s%s",
        side,
        result.perSecond(),
        side.isEscapement() ? ", with " + result.lagMillis() + " ms for " + awaited : "");
    result
        .cpuMillis()
        .forEach(
            (process, millis) ->
                run.print("    %.3f ms of CPU time for each task: %s", millis, process));
    return result.perSecond();
  }

  void discarded(Side side, ApplicationCase.Result result) {
    run.print(
        "  %s: JIT compilers took %.0f %%; repeating the turn", side, 100 * result.compilerShare());
  }

  void addRatios(Map<Side, Double> rates) {
    for (Side side : Side.values()) {
      Side peer = side.peer().orElse(null);
      if (peer != null && rates.containsKey(side) && rates.containsKey(peer)) {
        double ratio = Figures.ratio(rates, side, peer);
        figures.add(side.toString(), "ratio_to_" + peer, ratio, "ratio");
        run.print("  %s: %.2f times %s", side, ratio, peer);
      }
    }
  }
}
