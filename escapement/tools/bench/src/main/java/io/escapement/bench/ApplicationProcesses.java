package io.escapement.bench;

import io.escapement.bench.sql.DbScheduler;
import io.escapement.cli.StopSignal;
import io.escapement.config.Config;
import io.escapement.config.ConfigLoader;
import io.escapement.config.Key;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.LedgerConfig;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The processes of an {@link ApplicationCase}. The relay and each side in Java keep their JVM, and
 * so their compiled code, for all turns. Not thread-safe.
 */
final class ApplicationProcesses implements AutoCloseable {

  private final ApplicationCase of;
  private final Map<Side, WarmProcess> sides = new EnumMap<>(Side.class);
  private @Nullable WarmProcess relay;

  ApplicationProcesses(ApplicationCase of) {
    this.of = of;
  }

  /** Starts a turn, which ends when the instance is closed. */
  void start(Side side, BenchInstance instance, LedgerConfig login) {
    if (side.isEscapement() && of.run().usesKafka()) {
      if (relay == null) {
        relay = new WarmProcess("relay", command("relay"), of.run());
      }
      instance.own(relay.start(instance.config().values()));
      instance.awaitLeadingRelay();
    }
    if (side.isScript()) {
      instance.own(
          ScriptSide.work(
              side,
              Objects.requireNonNull(of.peers()),
              login,
              of.tuning().batch(),
              of.tuning().concurrency()));
      return;
    }
    Config config =
        instance
            .config()
            .with(Key.LEDGER_USER, login.user())
            .with(Key.LEDGER_PASSWORD, login.password());
    instance.own(
        sides
            .computeIfAbsent(side, this::launch)
            .start(side.usesJpa() ? springSettings(side, config) : config.values()));
  }

  private WarmProcess launch(Side side) {
    if (side.usesJpa()) {
      return WarmProcess.stoppedByLine(
          side.toString(), JavaProcess.ofJar(Objects.requireNonNull(of.jpa())), of.run());
    } else if (side == Side.DB_SCHEDULER) {
      return new WarmProcess(
          side.toString(), JavaProcess.of(Peer.class, of.tuning().peerThreads()), of.run());
    }
    int size = side == Side.BATCH ? of.tuning().batch() : of.tuning().shared();
    return new WarmProcess(
        "dispatch",
        command("dispatch"),
        Map.of(TransactionalBenchHandler.SIZE_VARIABLE, "" + size),
        of.run());
  }

  private static JavaProcess.Builder command(String name) {
    return JavaProcess.of(BenchProcess.Repeated.class, name);
  }

  private Map<String, String> springSettings(Side side, Config config) {
    return Map.of(
        "spring.profiles.active",
        side == Side.JPA_SINGLE ? "jpa,single" : side.toString(),
        "spring.datasource.url",
        config.text(Key.LEDGER_URL),
        "spring.datasource.username",
        config.text(Key.LEDGER_USER),
        "spring.datasource.password",
        config.text(Key.LEDGER_PASSWORD),
        "BENCH_PEER_THREADS",
        "" + of.tuning().peerThreads(),
        "BENCH_KAFKA",
        config.text(Key.KAFKA_BOOTSTRAP_SERVERS),
        "BENCH_KAFKA_ENABLED",
        "" + of.run().usesKafka(),
        "BENCH_TOPICS",
        config.text(Key.TOPICS_PREFIX),
        "BENCH_THREADS",
        "" + config.number(Key.DISPATCHER_THREADS),
        "BENCH_POOL",
        "" + config.number(Key.LEDGER_POOL));
  }

  @Override
  public void close() {
    sides.values().forEach(WarmProcess::close);
    if (relay != null) {
      relay.close();
    }
  }

  /** Runs db-scheduler like a {@link RepeatedCommand}. Its argument is the number of threads. */
  static final class Peer {
    private Peer() {}

    public static void main(String[] arguments) {
      RepeatedCommand.serve(
          variables -> {
            DbScheduler.run(
                ConfigLoader.load(Optional.empty(), variables, List.of()).ledger(),
                Integer.parseInt(arguments[0]),
                StopSignal.install().requested());
            return 0;
          });
    }
  }
}
