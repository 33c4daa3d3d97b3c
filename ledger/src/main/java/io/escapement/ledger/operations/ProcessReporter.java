package io.escapement.ledger.operations;

import io.escapement.ledger.Ledger;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.ProcessReport;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the status of a part in this process to the ledger every ten seconds. Operators and
 * {@code escapement status} read it in the view {@code processes}. The first change after a regular
 * report is reported at once. It also makes the ledger sample the backlog, and finalize the marks
 * of dead dispatchers.
 */
public final class ProcessReporter implements Loop.Body {

  private static final Logger LOG = LoggerFactory.getLogger(ProcessReporter.class);
  private static final String NAME = "escapement-reporter";
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration RETRY = Duration.ofSeconds(1);
  private static final Duration CHECK = Duration.ofMillis(500);

  /** A sample is taken only with a report, so this interval gives at least one in each minute. */
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(40);

  private final Ledger ledger;
  private final String part;
  private final Supplier<ProcessReport> report;
  private final UUID process = UUID.randomUUID();
  private long nextNanos = System.nanoTime();
  private long nextSampleNanos = System.nanoTime();
  private @Nullable ProcessReport last;
  private boolean mayBeEarly;
  private Instant marksFrom = Instant.EPOCH;

  private ProcessReporter(Ledger ledger, String part, Supplier<ProcessReport> report) {
    this.ledger = ledger;
    this.part = part;
    this.report = report;
  }

  /**
   * Starts to report.
   *
   * @param ledger must stay open until the loop is closed
   */
  public static Loop start(
      Loops loops, Ledger ledger, String part, Supplier<ProcessReport> report) {
    return startOn(NAME, loops, ledger, part, report);
  }

  /** The same on a thread that it shares with loops whose turns are short. */
  public static Loop startOn(
      String thread, Loops loops, Ledger ledger, String part, Supplier<ProcessReport> report) {
    return loops.startOn(thread, Duration.ZERO, NAME, new ProcessReporter(ledger, part, report));
  }

  @Override
  public Duration runOnce() {
    ProcessReport current = report.get();
    boolean due = System.nanoTime() - nextNanos >= 0;
    if (due || (mayBeEarly && !current.isLike(last))) {
      ledger.report(process, part, current);
      last = current;
      mayBeEarly = due;
      nextNanos = System.nanoTime() + INTERVAL.toNanos();
      sampleBacklog();
      marksFrom = ledger.sweepMarks(marksFrom);
    }
    return CHECK;
  }

  /** A gap in a chart does not make the process unhealthy. */
  private void sampleBacklog() {
    if (System.nanoTime() - nextSampleNanos >= 0) {
      nextSampleNanos = System.nanoTime() + SAMPLE_INTERVAL.toNanos();
      try {
        ledger.sampleBacklog();
      } catch (LedgerException e) {
        LOG.info("could not sample the backlog: {}", Texts.oneLine(e));
      }
    }
  }

  /** If reports fail, the process keeps working, although it appears to be dead. */
  @Override
  public Optional<Duration> onFailure(Throwable failure, int failuresInRow) {
    return Optional.of(RETRY);
  }

  /** Says that the process has stopped, if the ledger can be reached. */
  @Override
  public void finish() {
    try {
      if (!ledger.isUnreachable()) {
        ledger.report(process, part, ProcessReport.stopped());
      }
    } catch (LedgerException e) {
      LOG.debug("could not report", e);
    }
  }
}
