package io.escapement.tasks;

/** The answer to {@code Tasks.reschedule}. Only the first constant means that something changed. */
public enum Rescheduling {
  /** The task has the new due time. */
  RESCHEDULED,
  /** An attempt is running. */
  RUNNING,
  /** The task has ended, or waits for an operator. */
  NOT_WAITING,
  /** The task would expire before the new due time. */
  EXPIRES_EARLIER,
  /** The caller's transaction sees no such task. */
  NOT_FOUND
}
