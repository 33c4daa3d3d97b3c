package io.escapement.relay;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.ChildJvms;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/** A relay as a process of its own, to be killed. */
final class RelayMain {

  /** A careless relay's pause between its two commits, in which it can be killed. */
  private static final Duration LINGER = Duration.ofSeconds(1);

  private static final ChildJvms JVMS = new ChildJvms(RelayMain.class);

  private RelayMain() {}

  static JavaProcess start(String name, RelayConfig config) {
    return start(name, config, false);
  }

  /**
   * Starts one.
   *
   * @param name what PostgreSQL shows as its sessions' application
   * @param careless commits the position on its own, some time after the events
   */
  static JavaProcess start(String name, RelayConfig config, boolean careless) {
    LedgerConfig ledger = config.ledger();
    return JVMS.start(
        child -> child.name(name).log(Path.of("target", name + ".log")),
        ledger.url() + "?ApplicationName=" + name,
        ledger.user(),
        ledger.password(),
        config.bootstrapServers(),
        config.topics().prefix(),
        config.slot(),
        careless,
        config.tuning().silenceLimit());
  }

  /**
   * Arguments: JDBC address, user, password, brokers, topics' prefix, slot, careless, silence
   * limit.
   */
  public static void main(String[] args) throws InterruptedException {
    RelayConfig config =
        new RelayConfig(
            LedgerConfig.of(args[0], args[1], args[2]),
            Map.of("bootstrap.servers", args[3]),
            new TopicNames(args[4]),
            args[5],
            RelayHarness.replacedAfter(Duration.parse(args[7])));
    Relay relay =
        Boolean.parseBoolean(args[6])
            ? RelayHarness.relay(config, sink -> new CarelessSink(sink, RelayMain::linger))
            : RelayHarness.relay(config);
    relay.start();
    Thread.currentThread().join();
  }

  /** A single park may return at once, because of an earlier unpark. */
  private static void linger() {
    long end = System.nanoTime() + LINGER.toNanos();
    while (System.nanoTime() - end < 0) {
      LockSupport.parkNanos(end - System.nanoTime());
    }
  }
}
