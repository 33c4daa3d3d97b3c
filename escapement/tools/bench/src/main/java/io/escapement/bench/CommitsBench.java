package io.escapement.bench;

import io.escapement.bench.sql.Producers;
import io.escapement.config.Key.Group;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/** The difference is small, so both sides use the same ledger and server in many short turns. */
@Command(
    name = "commits",
    description = {
      "What wake-ups cost applications: the commits per second of connections that only schedule,"
          + " with and without wake-ups.",
      "A server ingests the requests, and nothing runs their tasks. A turn begins when all earlier"
          + " requests are decided."
    })
final class CommitsBench extends BenchCommand {

  private static final String WITH = "with";
  private static final String WITHOUT = "without";

  private final Amount connections =
      amount("--connections", 64, 4, "Connections that each schedule one task per transaction.");
  private final Amount seconds = amount("--seconds", 2, 1, "Duration of a turn.");
  private final Amount warmUp = amount("--warm-up-turns", 10, 1, "Turns that are not measured.");
  private final Amount tenants = tenants();
  private final Amount payload = payload();

  CommitsBench() {
    super(20, Group.LEDGER, Group.KAFKA);
  }

  @Override
  boolean offersNoKafka() {
    return true;
  }

  @Override
  Figures measure(BenchRun run) {
    Figures figures = new Figures("commits");
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      instance.start("server --without=views,console,dispatch");
      try (Producers producers =
          new Producers(
              instance.database(),
              instance.shape(BenchHandler.KIND, tenants.value(), payload.value()),
              connections.value())) {
        for (int turn = 0; turn < warmUp.value(); turn++) {
          var _ = perSecond(instance, producers, WITH);
        }
        inTurns(
            run,
            List.of(WITH, WITHOUT),
            side -> run.printRate(side, perSecond(instance, producers, side)),
            rates -> {
              List.of(WITH, WITHOUT)
                  .forEach(
                      side ->
                          figures.add(
                              side, "commits_per_s", rates.getOrDefault(side, 0.0), "commits/s"));
              figures.addRatio(rates, WITH, WITHOUT);
            });
      }
    }
    figures.addQuartiles(WITH, "ratio_to_" + WITHOUT, "ratio");
    return figures;
  }

  private double perSecond(BenchInstance instance, Producers producers, String side) {
    producers.sendWakeUps(side.equals(WITH));
    double perSecond = producers.commitsPerSecond(Duration.ofSeconds(seconds.value()));
    instance.await("all requests to be decided", producers::areDecided);
    return perSecond;
  }
}
