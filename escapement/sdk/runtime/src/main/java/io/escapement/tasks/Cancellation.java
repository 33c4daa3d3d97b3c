package io.escapement.tasks;

/** The answer to {@link Tasks#cancel}. */
public enum Cancellation {
  /**
   * The task will have no effect. If its handler is running, the handler's writes are rolled back.
   * This is also the answer if the task was cancelled before.
   */
  CANCELLED,
  /** The task is done, and its writes are committed. */
  TOO_LATE,
  /** The task has failed permanently or has expired. It has had no effect. */
  ALREADY_FAILED,
  /** A call to an external system is under way, or may have been accepted. No new call is made. */
  REQUESTED,
  /** The caller's transaction sees no such task. */
  NOT_FOUND
}
