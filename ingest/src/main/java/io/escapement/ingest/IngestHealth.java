package io.escapement.ingest;

import java.util.Map;

/**
 * The state of ingest and its counters since the process started.
 *
 * @param lastError the last failure, even if it is over; empty if there was none
 * @param decisions decided records by decision
 * @param batches committed transactions
 * @param fences partitions whose records were dropped because another process had moved the
 *     position
 * @param failures failures of Kafka or the ledger that were retried
 * @param isolatedRecords records that the ledger could not store and that were refused
 * @param waitingPartitions partitions whose position is not read yet
 * @param heldPartitions partitions that wait for room in a budget, with the details
 * @param stoppedPartitions stopped partitions, with the reason and the fix
 * @param unreadRecords records in Kafka that this process has not read yet
 * @param delayMillis from the last decided record to its decision
 */
public record IngestHealth(
    State state,
    String lastError,
    Map<String, Long> decisions,
    long batches,
    long fences,
    long failures,
    long isolatedRecords,
    int partitions,
    int waitingPartitions,
    Map<String, String> heldPartitions,
    Map<String, String> stoppedPartitions,
    long unreadRecords,
    long delayMillis) {

  public enum State {
    RUNNING,
    /** Something fails or a partition is stopped; everything else continues. */
    DEGRADED,
    /** The database can't be reached; other processes get the partitions meanwhile. */
    WAITING,
    CLOSED,
    /** The thread has ended with an error. */
    FAILED
  }

  /** All decided records. */
  public long decided() {
    return decisions.values().stream().mapToLong(Long::longValue).sum();
  }
}
