package io.escapement.ledger;

/** The state of a task, in the schema's order. */
public enum TaskState {
  SCHEDULED,
  /**
   * A call may have been accepted. The task waits to query or to send again or, if parked, for an
   * operator.
   */
  UNKNOWN,
  /** A worker has a lease on it. */
  CLAIMED,
  /** Not run until an operator redrives or cancels it. */
  QUARANTINED,
  DONE,
  FAILED,
  /** Cancelled, and no call can have been accepted. */
  CANCELLED,
  /** The recipient had switched the channel off before anything was sent. */
  SUPPRESSED
}
