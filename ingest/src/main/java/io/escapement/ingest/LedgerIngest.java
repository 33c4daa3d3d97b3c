package io.escapement.ingest;

import io.escapement.ingest.decide.IngestStats;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.operations.ProgressWatch;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Ingest without Kafka: the {@link LedgerJobs} alone. Failures are retried, and shown by {@link
 * #report}, which any thread can call.
 */
public final class LedgerIngest implements AutoCloseable {

  private final Meters meters;
  private final Loops loops;
  private final LedgerJobs jobs;
  private final ProgressWatch deciding;

  /**
   * Starts nothing yet.
   *
   * @param ledger the caller closes it
   * @param batch most requests in one transaction
   */
  public LedgerIngest(IngestLedger ledger, int batch) {
    this(ledger, batch, System::nanoTime);
  }

  LedgerIngest(IngestLedger ledger, int batch, LongSupplier nanoClock) {
    this.meters = new Meters(ledger.meterRegistry());
    this.loops = new Loops(nanoClock);
    this.jobs =
        new LedgerJobs(ledger, batch, new IngestStats(meters, "requests"), loops, nanoClock);
    this.deciding = new ProgressWatch(IngestMonitor.STALL, nanoClock);
  }

  public void start() {
    jobs.start(this::report);
  }

  /** The status of this process, for the ledger and for monitoring. It has one source to own. */
  public ProcessReport report() {
    List<String> troubles = loops.troubles();
    boolean stalled = deciding.isStalled(jobs.cantDecideEnqueued(), 0);
    return ProcessReport.of(
        stalled ? ProcessReport.WAITING : IngestHealth.State.RUNNING.name(), 1, troubles);
  }

  @Override
  public void close() {
    meters.close();
    jobs.close();
  }
}
