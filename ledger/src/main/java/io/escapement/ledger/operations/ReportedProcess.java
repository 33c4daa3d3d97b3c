package io.escapement.ledger.operations;

import java.time.Instant;
import java.util.List;

/**
 * A process, as it last reported.
 *
 * @param state SILENT if it has not reported for 13 seconds
 * @param owned how many partitions or slots it has
 * @param troubles what fails again and again
 * @param limits the settings, kinds and channels whose limits keep due tasks waiting
 * @param outages channels whose provider does not answer
 */
public record ReportedProcess(
    String part,
    String host,
    long pid,
    String version,
    Instant startedAt,
    Instant seenAt,
    String state,
    int owned,
    List<String> troubles,
    List<String> limits,
    List<String> outages) {

  /** The part, as people call it. A worker reports itself as a dispatcher of the version worker. */
  public String role() {
    return version.equals("worker") ? version : part;
  }
}
