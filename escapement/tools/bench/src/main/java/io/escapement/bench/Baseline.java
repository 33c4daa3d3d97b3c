package io.escapement.bench;

import io.escapement.bench.sql.BaselineClients;
import io.escapement.bench.sql.FloorConsumer;
import io.escapement.bench.sql.SchedulingConsumer;
import io.escapement.cli.StopSignal;
import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs a program that the pipeline is compared with, like a {@link RepeatedCommand}. */
final class Baseline {

  private Baseline() {}

  /** Arguments: the name of the {@link PipelineSide}, and db-scheduler's number of threads. */
  public static void main(String[] arguments) {
    PipelineSide side = PipelineSide.valueOf(arguments[0]);
    RepeatedCommand.serve(variables -> run(side, Integer.parseInt(arguments[1]), variables));
  }

  private static int run(PipelineSide side, int threads, Map<String, String> variables) {
    StopSignal stop = StopSignal.install();
    Config config = ConfigLoader.load(Optional.empty(), variables, List.of());
    try (BaselineClients kafka =
        new BaselineClients(config.kafkaClient(), config.topics(), stop.requested()::isDone)) {
      System.out.println(side + " runs;");
      if (side == PipelineSide.FLOOR) {
        FloorConsumer.run(config.ledger(), kafka);
      } else {
        SchedulingConsumer.run(config.ledger(), kafka, threads);
      }
    }
    return 0;
  }
}
