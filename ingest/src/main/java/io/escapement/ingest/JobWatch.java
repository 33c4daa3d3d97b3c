package io.escapement.ingest;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.IngestLedger.Work;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Asks the ledger which of ingest's periodic jobs have work, so that the others can sleep. It
 * polls, because a notification would make the commits of applications wait for each other.
 */
final class JobWatch implements Loop.Body {

  /** How long a job without work sleeps, unless it is woken. */
  static final Duration SLEEP = Duration.ofMinutes(1);

  private static final Duration INTERVAL = Duration.ofMillis(250);
  private static final Work UNKNOWN = new Work(true, true, true, true);

  private final IngestLedger ledger;
  private final EnqueuedRequests enqueued;
  private final Consumer<Work> wake;

  JobWatch(IngestLedger ledger, EnqueuedRequests enqueued, Consumer<Work> wake) {
    this.ledger = ledger;
    this.enqueued = enqueued;
    this.wake = wake;
  }

  @Override
  public Duration runOnce() {
    try {
      wake.accept(ledger.work(enqueued.snapshot()));
    } catch (RuntimeException e) {
      // Keep the snapshot after a timeout, because a full search would take even longer.
      if (!(e instanceof LedgerException failure && failure.blamesSize())) {
        enqueued.doubtSnapshot();
      }
      wake.accept(UNKNOWN);
      throw e;
    }
    return INTERVAL;
  }
}
