package io.escapement.ledger.operations;

import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskSummary;
import org.jspecify.annotations.Nullable;

/** What an operator can do with one task. */
public enum TaskChange {
  CANCEL,
  RUN_NOW,
  /** Redrives a quarantined task. A failed one is final, so its request gets a new task. */
  RETRY;

  /** What became of a change. */
  public enum Result {
    CANCELLED(true, "cancelled"),
    CANCEL_REQUESTED(true, "cancellation requested; an attempt is running or may have succeeded"),
    DISMISSED(true, "cancelled; the record stays failed, and can't be retried"),
    DUE_NOW(true, "due now"),
    RETRIED(true, "queued for retry"),
    COPIED(true, "queued for retry as a new task"),
    RECORD_COPIED(
        true,
        "queued for retry as a new task; it arrives after the later records of its key that are already published"),
    ALREADY_COPIED(false, "not changed: already retried as a new task"),
    NOT_COPIED(
        false,
        "not changed: a retry is not safe for a notification, a cancelled or replaced task,"
            + " or a call that may have been accepted"),
    RETIRED(false, "not changed: the kind is retired"),
    CHANGED(false, "not changed: the state has changed in the meantime"),
    BUSY(false, "not changed: locked by another transaction, or its key is; try again");

    private final boolean applied;
    private final String text;

    Result(boolean applied, String text) {
      this.applied = applied;
      this.text = text;
    }

    public boolean applied() {
      return applied;
    }

    /** Follows a request's id or a count, after a colon. */
    public String text() {
      return text;
    }
  }

  /**
   * The result for one task.
   *
   * @param copy the id under which a failed task runs again, if it does
   */
  public record Answer(Result result, @Nullable String copy) {}

  /** Whether the task's status allows it. Parked calls are resolved instead. */
  public boolean appliesTo(TaskSummary task) {
    ListedStatus status = task.status();
    return switch (this) {
      case CANCEL ->
          (isFailedRecord(task) || !status.isFinished())
              && status != ListedStatus.PARKED
              && !task.cancelRequested();
      case RUN_NOW -> status == ListedStatus.SCHEDULED || status == ListedStatus.RETRYING;
      case RETRY ->
          status == ListedStatus.QUARANTINED
              || (status == ListedStatus.FAILED && task.copyId() == null);
    };
  }

  /** Such a record is a problem until it is retried or cancelled. */
  private static boolean isFailedRecord(TaskSummary task) {
    return task.status() == ListedStatus.FAILED && task.topic() != null && task.copyId() == null;
  }

  /** The answer as it applies to a task. */
  public static Answer explained(Answer answer, TaskSummary task) {
    if (answer.result() == Result.DISMISSED && !isFailedRecord(task)) {
      return new Answer(Result.CHANGED, null);
    }
    return answer.result() == Result.COPIED && task.targetKey() != null
        ? new Answer(Result.RECORD_COPIED, answer.copy())
        : answer;
  }
}
