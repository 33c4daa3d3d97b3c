package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.bench.sql.BenchDatabase;
import io.escapement.bench.sql.BenchSql;
import io.escapement.config.Key.Group;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;

/**
 * The difference is smaller than that between two processes or two ledgers, so both sides use the
 * same ones in many short rounds. As in {@link IngestBench}, a lock blocks ingest until a round's
 * records are in Kafka.
 */
@Command(
    name = "reservations",
    description = {
      "Accepted tasks per second of one ingest process if every tenant is within its reservation,"
          + " compared with the same tenants without reservations.",
      "The reservations add up to the global limit, so no request is admitted without one. The"
          + " sides alternate in short rounds; the quartiles of their ratios show the spread."
    })
final class ReservationsBench extends BenchCommand {

  private enum Capacity {
    shared,
    reserved
  }

  private static final int REPEATS = 16;
  private static final int LINGER_MILLIS = 5;

  private final Amount records = amount("--records", 10_000, 200, "Records of one round.");
  private final Amount warmUp =
      amount("--warm-up", 25_000, 50, "Records of the warm-up, for each side.");
  private final Amount tenants = amount("--tenants", 1_000, 10, "Number of tenants.");
  private final Amount payload = payload();

  private final Figures figures = new Figures("reservations");
  private long sent;

  ReservationsBench() {
    super(REPEATS, Group.LEDGER, Group.KAFKA, Group.INGEST);
  }

  @Override
  Figures measure(BenchRun run) {
    try (BenchInstance instance = run.instance(Map.of())) {
      instance.setUp(tenants.value());
      instance.start("ingest");
      try (RequestProducer producer =
          new RequestProducer(instance, tenants.value(), payload.value(), LINGER_MILLIS)) {
        run.print("warm-up");
        for (Capacity capacity : Capacity.values()) {
          instance.database().reserveAll(capacity == Capacity.reserved);
          send(producer, warmUp.value());
          awaitDecided(instance);
        }
        instance.database().vacuum();
        inTurns(
            run,
            List.of(Capacity.values()),
            capacity -> run.printRate(capacity.name(), perSecond(instance, producer, capacity)),
            rates -> figures.addRatio(rates, Capacity.reserved, Capacity.shared));
      }
      long accepted = instance.database().outstanding("");
      if (accepted != sent) {
        throw new CommandFailure(accepted + " of " + sent + " requests were accepted");
      }
      instance.requireConsistent();
    }
    figures.addQuartiles(Capacity.reserved.name(), "ratio_to_" + Capacity.shared, "ratio");
    return figures;
  }

  private double perSecond(BenchInstance instance, RequestProducer producer, Capacity capacity) {
    BenchDatabase database = instance.database();
    database.reserveAll(capacity == Capacity.reserved);
    try (BenchSql gate = database.closeGate()) {
      send(producer, records.value());
      instance.await("ingest to wait for the lock", () -> gate.number("gate_waiting") > 0);
    }
    long start = System.nanoTime();
    awaitDecided(instance);
    double perSecond = records.value() * 1e9 / (System.nanoTime() - start);
    figures.add(capacity.name(), "tasks_per_s", perSecond, "tasks/s");
    return perSecond;
  }

  private void send(RequestProducer producer, int count) {
    producer.send(count, i -> Long.toString(sent + i));
    producer.finish();
    sent += count;
  }

  private void awaitDecided(BenchInstance instance) {
    String topic = instance.names().requests();
    instance.await("all records to be decided", () -> instance.database().decided(topic) >= sent);
  }
}
