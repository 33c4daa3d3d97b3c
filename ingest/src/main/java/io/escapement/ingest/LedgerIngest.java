package io.escapement.ingest;

import io.escapement.ingest.decide.IngestStats;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.metrics.Meters;
import io.escapement.ledger.operations.LedgerFigures;
import io.escapement.ledger.operations.ProgressWatch;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Ingest without Kafka: the {@link LedgerJobs}, and the ledger's metrics, which the relay would
 * publish. Failures are retried, and shown by {@link #report}, which any thread can call.
 */
public final class LedgerIngest implements AutoCloseable {

  /** For other jobs, whose first turns are slow. After that, a job opens a further connection. */
  private static final Duration LONGEST_WAIT = Duration.ofMillis(500);

  private final IngestLedger ledger;
  private final List<String> warnings;
  private final Meters meters;
  private final Loops loops;
  private final LedgerJobs jobs;
  private final ProgressWatch deciding;
  private @Nullable Loop figures;

  /**
   * Starts nothing yet.
   *
   * @param ledger the caller closes it
   * @param batch most requests in one transaction
   * @param warnings troubles that last as long as it runs. With {@link ProcessReport#KAFKA_AWAY},
   *     it reports that it waits
   */
  public LedgerIngest(IngestLedger ledger, int batch, List<String> warnings) {
    this(ledger, batch, warnings, System::nanoTime);
  }

  LedgerIngest(IngestLedger ledger, int batch, List<String> warnings, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.warnings = warnings;
    this.meters = new Meters(ledger.meterRegistry());
    this.loops = Loops.oneAtATime(nanoClock, LONGEST_WAIT);
    this.jobs =
        new LedgerJobs(ledger, batch, new IngestStats(meters, "requests"), loops, nanoClock);
    this.deciding = new ProgressWatch(IngestMonitor.STALL, nanoClock);
  }

  public void start() {
    jobs.start(this::report);
    figures = loops.start("escapement-figures", new LedgerFigures(ledger, () -> true));
  }

  /** The status of this process, for the ledger and for monitoring. It has one source to own. */
  public ProcessReport report() {
    List<String> troubles = Stream.concat(loops.troubles().stream(), warnings.stream()).toList();
    boolean stalled = deciding.isStalled(jobs.cantDecideEnqueued(), 0);
    return ProcessReport.of(
        stalled || warnings.contains(ProcessReport.KAFKA_AWAY)
            ? ProcessReport.WAITING
            : IngestHealth.State.RUNNING.name(),
        1,
        troubles);
  }

  @Override
  public void close() {
    meters.close();
    if (figures != null) {
      figures.close();
    }
    jobs.close();
  }
}
