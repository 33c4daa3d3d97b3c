package io.escapement.bench;

import io.escapement.cli.OptionalCommand;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "bench",
    description = {
      "Measures the performance of this version on embedded servers or your own.",
      "A benchmark starts its own PostgreSQL and Kafka broker, runs each part in a separate process,"
          + " prints the medians of all repeats, and deletes its data. All processes share one"
          + " machine: compare ratios, not figures of different machines. docs/benchmarks.md has"
          + " results."
    },
    synopsisSubcommandLabel = "BENCHMARK",
    mixinStandardHelpOptions = true,
    subcommands = {
      IngestBench.class,
      RelayBench.class,
      DispatchBench.class,
      PipelineBench.class,
      LatencyBench.class,
      CommitsBench.class,
      StartupBench.class,
      PressureBench.class,
      SchedulesBench.class,
      LimitsBench.class,
      KeysBench.class,
      PublishBench.class,
      ReservationsBench.class
    })
public final class BenchCommands implements OptionalCommand, Runnable {
  @Spec private @Nullable CommandSpec spec;

  @Override
  public void run() {
    if (spec != null) {
      throw new ParameterException(
          spec.commandLine(), "name a benchmark: " + spec.subcommands().keySet());
    }
  }
}
