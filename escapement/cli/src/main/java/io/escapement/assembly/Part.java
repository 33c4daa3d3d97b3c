package io.escapement.assembly;

import io.escapement.ledger.ProcessReport;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A running ingest, relay, dispatcher or views.
 *
 * @param reports its current status
 * @param failures why it has ended unexpectedly; empty while it works or retries
 * @param stop finishes the work in flight, within the configured time limits
 */
public record Part(
    String name,
    Supplier<ProcessReport> reports,
    Supplier<Optional<String>> failures,
    Runnable stop)
    implements AutoCloseable {

  public ProcessReport report() {
    return reports.get();
  }

  /** Whether it has been assigned work: partitions, slots or the leadership. */
  public boolean isReady() {
    return report().owned() > 0;
  }

  @Override
  public void close() {
    stop.run();
  }
}
