package io.escapement.ingest;

import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.admission.IngestLedger.Firing;
import io.escapement.ledger.loop.Loop;
import java.time.Duration;
import java.time.temporal.ChronoUnit;

/**
 * Lets the ledger fire the schedules that are due, and sleeps until the next one is. Every ingest
 * process does this: the ledger's row locks divide the work.
 */
final class DueSchedules implements Loop.Body {

  private final IngestLedger ledger;
  private final int batch;
  private final Runnable onEnqueued;

  DueSchedules(IngestLedger ledger, int batch, Runnable onEnqueued) {
    this.ledger = ledger;
    this.batch = batch;
    this.onEnqueued = onEnqueued;
  }

  @Override
  public Duration runOnce() {
    Firing firing = ledger.fireSchedules(batch);
    if (firing.fired() > 0) {
      onEnqueued.run();
    }
    Long waitMicros = firing.waitMicros();
    long longest = JobWatch.SLEEP.toNanos() / 1000;
    return Duration.of(
        waitMicros == null ? longest : Math.min(waitMicros, longest), ChronoUnit.MICROS);
  }
}
