package io.escapement.ingest;

import io.escapement.embedded.JavaProcess;
import io.escapement.ledger.ChildJvms;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.TopicNames;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.operations.OperatorLedger;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecords;

/**
 * An ingest process of its own. It can be made to wait at a moment, which it reports, until it is
 * sent a line; and it reports when the ledger's position check has refused a batch.
 */
final class IngestChild {

  static final String FENCED = "FENCED";
  static final int HEAP_MEGABYTES = 80;

  private static final ChildJvms JVMS = new ChildJvms(IngestChild.class);

  private static final long LOOK_NANOS = 20_000_000;

  enum Kind {
    REQUESTS,
    /** Its partitions wait for room. */
    HOLDING,
    COMMANDS,
    /** The negative control, {@link UnfencedIngest}. */
    UNFENCED
  }

  enum Pause {
    NEVER,
    /** After the first records were polled. */
    POLLED,
    /** After the ledger's commit, before Kafka's. */
    COMMITTING
  }

  private IngestChild() {}

  /** Starts a process and waits until it pauses. */
  static JavaProcess start(
      Kind kind, Pause pause, String kafka, LedgerConfig ledger, String prefix) {
    JavaProcess process =
        JVMS.start(
            child -> child.name("ingest").heap(HEAP_MEGABYTES + "m"),
            kind,
            pause,
            kafka,
            ledger.url(),
            prefix);
    if (pause != Pause.NEVER) {
      process.awaitLine(pause.name()::equals);
    }
    return process;
  }

  /** Arguments: the kind, the pause, Kafka's address, the ledger's, the topics' prefix. */
  public static void main(String[] args) throws InterruptedException {
    Kind kind = Kind.valueOf(args[0]);
    TopicNames topics = new TopicNames(args[4]);
    Map<String, Object> kafka = IngestFixture.kafka(args[2]);
    LedgerConfig address = LedgerConfig.of(args[3], "postgres", "postgres").withPoolSize(2);
    Ledger ledger = kind == Kind.COMMANDS ? new OperatorLedger(address) : new IngestLedger(address);
    ConsumerHooks hooks = new Pausing(Pause.valueOf(args[1]));
    IngestConfig config =
        switch (kind) {
          case COMMANDS -> IngestConfig.ofCommands(topics);
          case HOLDING -> IngestFixture.config(topics).withHoldTopics(Set.of(topics.requests()));
          case REQUESTS, UNFENCED -> IngestFixture.config(topics);
        };
    if (kind == Kind.UNFENCED) {
      new UnfencedIngest(new IngestLedger(address), kafka, topics.requests(), config.group(), hooks)
          .start();
    } else {
      IngestAssembly ingest =
          new IngestAssembly(ledger, kafka, topics, config, hooks.wrapper(), System::nanoTime);
      Runtime.getRuntime().addShutdownHook(new Thread(ingest::close));
      ingest.start();
      while (ingest.health().fences() == 0) {
        LockSupport.parkNanos(LOOK_NANOS);
      }
      System.out.println(FENCED);
    }
    new CountDownLatch(1).await();
  }

  /** Waits once. */
  private static final class Pausing implements ConsumerHooks {
    private final Pause at;
    private boolean paused;

    Pausing(Pause at) {
      this.at = at;
    }

    @Override
    public void polled(ConsumerRecords<?, ?> records) {
      reached(Pause.POLLED);
    }

    @Override
    public void committing() {
      reached(Pause.COMMITTING);
    }

    private void reached(Pause moment) {
      if (moment == at && !paused) {
        paused = true;
        System.out.println(at);
        try {
          System.in.read();
        } catch (IOException e) {
          throw new IllegalStateException(e);
        }
      }
    }
  }
}
