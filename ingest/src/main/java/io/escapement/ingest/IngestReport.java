package io.escapement.ingest;

import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.operations.ProgressWatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Combines the states of the consumer and the jobs. Ingest is WAITING if it makes no progress. */
final class IngestReport {

  /** Longer than a single failure is reported. */
  private static final Duration STALL = Duration.ofSeconds(15);

  private final IngestLoop loop;
  private final ProgressWatch batches;

  IngestReport(IngestLoop loop, LongSupplier nanoClock) {
    this.loop = loop;
    this.batches = new ProgressWatch(STALL, nanoClock);
  }

  /**
   * Returns the current report.
   *
   * @param cantDecideEnqueued whether the job that decides enqueued requests fails
   * @param otherTroubles those of the jobs and of commands, which don't affect the state
   */
  ProcessReport get(boolean cantDecideEnqueued, List<String> otherTroubles) {
    IngestHealth health = loop.health();
    ProcessReport report = health.report();
    List<String> troubles = new ArrayList<>();
    Optional<String> kafka = loop.kafkaTrouble();
    kafka.ifPresent(troubles::add);
    DeniedReads.Troubles denied = loop.denials();
    troubles.addAll(denied.lines());
    troubles.addAll(report.troubles());
    boolean stalled = batches.isStalled(loop.isBusy() || cantDecideEnqueued, health.batches());
    boolean explained =
        cantDecideEnqueued || denied.blocking() || troubles.size() > denied.lines().size();
    if (stalled && !explained) {
      troubles.add(
          "PostgreSQL has not decided a batch for %d s; look for locks and for a missing synchronous standby"
              .formatted(STALL.toSeconds()));
    }
    troubles.addAll(otherTroubles);
    boolean runs =
        health.state() == IngestHealth.State.RUNNING
            || health.state() == IngestHealth.State.DEGRADED;
    boolean waits = stalled || kafka.isPresent() || denied.blocking();
    String state = report.state();
    if (runs && waits) {
      state = ProcessReport.WAITING;
    } else if (runs && !denied.lines().isEmpty()) {
      state = IngestHealth.State.DEGRADED.name();
    }
    return ProcessReport.of(state, report.owned(), troubles);
  }
}
