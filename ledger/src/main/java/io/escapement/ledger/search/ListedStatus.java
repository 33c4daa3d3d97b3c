package io.escapement.ledger.search;

/** A task's state as operators see it. */
public enum ListedStatus {
  /** Waits for its first attempt, or for its turn in its key. */
  SCHEDULED,
  RUNNING,
  /** Waits for another attempt. */
  RETRYING,
  PARKED,
  QUARANTINED,
  DONE,
  FAILED,
  CANCELLED,
  SUPPRESSED;

  public boolean isFinished() {
    return compareTo(DONE) >= 0;
  }
}
