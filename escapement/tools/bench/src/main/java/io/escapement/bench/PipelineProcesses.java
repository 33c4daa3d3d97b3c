package io.escapement.bench;

import io.escapement.embedded.JavaProcess;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The processes of each side of the pipeline's benchmark, from its first turn on. */
final class PipelineProcesses implements AutoCloseable {

  private final BenchRun run;
  private final int peerThreads;
  private final @Nullable ReleasedVersion released;
  private final Map<PipelineSide, List<WarmProcess>> bySide = new EnumMap<>(PipelineSide.class);

  PipelineProcesses(BenchRun run, int peerThreads, @Nullable ReleasedVersion released) {
    this.run = run;
    this.peerThreads = peerThreads;
    this.released = released;
  }

  /** A new database and topics, as the side needs them. */
  BenchInstance instance(PipelineSide side) {
    return side == PipelineSide.RELEASED
        ? run.instance(Map.of(), config -> Objects.requireNonNull(released).migrate(config, run))
        : run.instance(Map.of());
  }

  /** Runs a side until the instance is closed. */
  List<WarmProcess> start(PipelineSide side, BenchInstance instance) {
    Map<String, String> settings =
        side == PipelineSide.RELEASED
            ? ReleasedVersion.settings(instance.config())
            : instance.config().values();
    List<WarmProcess> processes = bySide.computeIfAbsent(side, this::launch);
    processes.forEach(process -> instance.own(process.start(settings)));
    return processes;
  }

  /** Runs the command {@code server} with all its parts, until the instance is closed. */
  List<WarmProcess> startWhole(PipelineSide side, BenchInstance instance) {
    bySide.computeIfAbsent(
        side,
        key ->
            List.of(
                new WarmProcess(
                    "server",
                    side == PipelineSide.RELEASED
                        ? Objects.requireNonNull(released).repeated("server", run)
                        : JavaProcess.of(BenchProcess.Repeated.class, "server"),
                    run)));
    return start(side, instance);
  }

  private List<WarmProcess> launch(PipelineSide side) {
    return switch (side) {
      case SERVER -> server(BenchProcess.Repeated.class);
      case SINGLE -> server(BenchProcess.RepeatedUnshared.class);
      case SEPARATE -> parts(part -> JavaProcess.of(BenchProcess.Repeated.class, part));
      case RELEASED -> parts(part -> Objects.requireNonNull(released).repeated(part, run));
      case ALTERNATIVE, FLOOR ->
          List.of(
              new WarmProcess(
                  side.toString(), JavaProcess.of(Baseline.class, side.name(), peerThreads), run));
    };
  }

  private List<WarmProcess> server(Class<?> main) {
    return List.of(
        new WarmProcess("server", JavaProcess.of(main, "server", "--without=views,console"), run));
  }

  private List<WarmProcess> parts(Function<String, JavaProcess.Builder> program) {
    return BenchInstance.PARTS.stream()
        .map(part -> new WarmProcess(part, program.apply(part), run))
        .toList();
  }

  @Override
  public void close() {
    bySide.values().forEach(processes -> processes.forEach(WarmProcess::close));
  }
}
