package io.escapement.bench;

import io.escapement.config.Config;
import io.escapement.config.Key;
import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.LedgerConfig;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The processes of each {@link LatencySide}. The server and the Spring applications keep their JVM,
 * and so their compiled code, for all turns. Not thread-safe.
 */
final class LatencyProcesses implements AutoCloseable {

  private final BenchRun run;
  private final @Nullable Path peers;
  private final @Nullable Path jpa;
  private final Map<LatencySide, WarmProcess> applications = new EnumMap<>(LatencySide.class);
  private @Nullable WarmProcess server;
  private long ownThreads;

  LatencyProcesses(BenchRun run, @Nullable Path peers, @Nullable Path jpa) {
    this.run = run;
    this.peers = peers;
    this.jpa = jpa;
  }

  /** Whether a turn of this side would start a JVM. */
  boolean isCold(LatencySide side) {
    return (side.needsServer() && server == null)
        || (side.isSpring() && !applications.containsKey(side));
  }

  /** The threads of the Spring application while neither a dispatcher nor a server runs in it. */
  long ownThreads() {
    return ownThreads;
  }

  /** Starts a turn, which ends when the instance is closed. */
  LatencyProgram start(LatencySide side, BenchInstance instance, LedgerConfig login) {
    if (side.needsServer()) {
      if (server == null) {
        server =
            new WarmProcess(
                "server",
                JavaProcess.of(RepeatedCommand.class, "server", "--without=views,console"),
                run);
      }
      instance.own(server.start(instance.config().values()));
    }
    if (!side.isSpring()) {
      ScriptSide script =
          instance.own(ScriptSide.timed(side, Objects.requireNonNull(peers), login));
      script.awaitLine(side + " runs;");
      return new LatencyProgram(script::send, script::awaitLine);
    }
    Map<String, String> settings = springSettings(side, instance.config(), login);
    WarmProcess application = applications.computeIfAbsent(side, _ -> launch(side, settings));
    instance.own(application.start(settings));
    return new LatencyProgram(application::send, application::awaitLine);
  }

  private WarmProcess launch(LatencySide side, Map<String, String> settings) {
    WarmProcess application =
        WarmProcess.stoppedByLine(
            side.toString(), JavaProcess.ofJar(Objects.requireNonNull(jpa)), run);
    Map<String, String> without = new HashMap<>(settings);
    without.putAll(Map.of("BENCH_SERVER", "false", "BENCH_DISPATCHER", "false"));
    try (Worker _ = application.start(without)) {
      ownThreads = new LatencyProgram(application::send, application::awaitLine).threads();
      return application;
    } catch (RuntimeException e) {
      application.close();
      throw e;
    }
  }

  private Map<String, String> springSettings(LatencySide side, Config config, LedgerConfig login) {
    return Map.of(
        "spring.profiles.active", "latency",
        "spring.datasource.url", login.url(),
        "spring.datasource.username", login.user(),
        "spring.datasource.password", login.password(),
        "BENCH_SERVER", "" + !side.needsServer(),
        "BENCH_DISPATCHER", "true",
        "BENCH_KAFKA", config.text(Key.KAFKA_BOOTSTRAP_SERVERS),
        "BENCH_KAFKA_ENABLED", "" + run.usesKafka(),
        "BENCH_TOPICS", config.text(Key.TOPICS_PREFIX));
  }

  @Override
  public void close() {
    applications.values().forEach(WarmProcess::close);
    if (server != null) {
      server.close();
    }
  }
}
