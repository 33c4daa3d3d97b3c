package io.escapement.demo.sample;

import io.escapement.assembly.Assembly;
import io.escapement.client.ClientConfig.WhenFull;
import io.escapement.client.EscapementClient;
import io.escapement.client.Request;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.operations.OperatorLedger;
import java.time.Duration;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.function.LongSupplier;

/** Sends the sample's requests through Kafka until it is closed. */
public final class SampleTraffic implements AutoCloseable {

  private static final Duration SEND_INTERVAL = Duration.ofMillis(100);
  private static final Duration TIDY_INTERVAL = Duration.ofSeconds(30);

  /** Also bounds the wait for receipts at the stop. */
  private static final Duration RECEIPT_DEADLINE = Duration.ofSeconds(5);

  /** A kind with this many waiting tasks gets no more, for example while it is paused. */
  private static final int MAX_WAITING = 1_000;

  private static final int BLOCK_SIZE = 1_000;

  private final long startNanos = System.nanoTime();
  private final SampleRequests requests = new SampleRequests(new Random(), this::nextNumber);
  private final LongSupplier blocks;
  private final EscapementClient client;
  private final OperatorLedger operator;
  private final Loop sender;
  private final Loop tidier;
  private volatile Set<String> fullKinds = Set.of();
  private long number;

  /**
   * Starts sending.
   *
   * @param blocks returns a new positive number with each call, also after a restart
   * @param tidy ends old quarantined and parked tasks
   */
  public SampleTraffic(Assembly assembly, LongSupplier blocks, Runnable tidy) {
    this.blocks = blocks;
    this.client =
        EscapementClient.create(
            assembly.clientConfig().withWhenFull(WhenFull.FAIL).withDeadline(RECEIPT_DEADLINE));
    this.operator = new OperatorLedger(assembly.config().ledger().withPoolSize(1));
    Loops loops = new Loops(System::nanoTime);
    this.tidier =
        loops.repeat(
            "sample-tidy",
            TIDY_INTERVAL,
            () -> {
              findFullKinds();
              tidy.run();
            });
    this.sender = loops.repeat("sample-send", SEND_INTERVAL, this::send);
  }

  private void findFullKinds() {
    fullKinds =
        new HashSet<>(
            operator.run(
                "select kind from escapement.backlog_by_kind where waiting >= ?", MAX_WAITING));
  }

  private void send() {
    for (Request request :
        requests.due(Duration.ofNanos(System.nanoTime() - startNanos), fullKinds)) {
      // Ignore the receipt. Only the user causes refusals, as by lowering a budget, and the console
      // shows them.
      var _ = client.submit(request);
    }
  }

  private long nextNumber() {
    if (number % BLOCK_SIZE == 0) {
      number = blocks.getAsLong() * BLOCK_SIZE;
    }
    return ++number;
  }

  @Override
  public void close() {
    try (operator;
        client;
        tidier) {
      sender.close();
    }
  }
}
