package io.escapement.relay;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.ChildJvms;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.outbox.OutboxEntry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

/** A relay as a process of its own, to be killed or frozen. */
final class RelayMain {

  static final int HEAP_MEGABYTES = 128;

  private static final ChildJvms JVMS = new ChildJvms(RelayMain.class);
  private static final AtomicBoolean PAUSED = new AtomicBoolean();

  /** Where the process prints this name, once, and waits until it is sent a line. */
  enum Pause {
    NEVER,
    /** It has read the first row, and Kafka has nothing of it. */
    STREAMED,
    /** Kafka has committed the first events, and PostgreSQL does not know it. */
    COMMITTED
  }

  private RelayMain() {}

  static JavaProcess start(String name, RelayConfig config) {
    return start(name, config, Pause.NEVER, false);
  }

  /**
   * Starts one.
   *
   * @param name what PostgreSQL shows as its sessions' application
   * @param careless commits the position on its own, after the events
   */
  static JavaProcess start(String name, RelayConfig config, Pause pause, boolean careless) {
    LedgerConfig ledger = config.ledger();
    return JVMS.start(
        child -> child.name(name).heap(HEAP_MEGABYTES + "m").log(Path.of("target", name + ".log")),
        ledger.url() + "?ApplicationName=" + name,
        ledger.user(),
        ledger.password(),
        config.bootstrapServers(),
        config.topics().prefix(),
        config.slot(),
        careless,
        config.tuning().silenceLimit(),
        pause);
  }

  /**
   * Arguments: JDBC address, user, password, brokers, topics' prefix, slot, careless, silence
   * limit, pause.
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
        RelayHarness.relay(
            config,
            kafka -> {
              RelaySink sink = new PausingSink(kafka, Pause.valueOf(args[8]));
              return Boolean.parseBoolean(args[6]) ? new CarelessSink(sink, () -> {}) : sink;
            });
    relay.start();
    Thread.currentThread().join();
  }

  private static final class PausingSink extends ForwardingSink {
    private final Pause at;
    private boolean appended;

    PausingSink(RelaySink sink, Pause at) {
      super(sink);
      this.at = at;
    }

    @Override
    public int append(OutboxEntry row, boolean repeated) {
      appended = true;
      reached(Pause.STREAMED);
      return super.append(row, repeated);
    }

    @Override
    public void commit() {
      super.commit();
      reached(Pause.COMMITTED);
    }

    @Override
    public void commit(RelayPosition relayed) {
      super.commit(relayed);
      reached(Pause.COMMITTED);
    }

    private void reached(Pause moment) {
      if (moment == at && appended && !PAUSED.getAndSet(true)) {
        System.out.println(at);
        try {
          System.in.read();
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }
}
