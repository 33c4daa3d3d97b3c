package io.escapement.ledger.dispatch;

import io.escapement.ledger.TaskState;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** The ledger's answer to one observation. */
public sealed interface ObserveAnswer {

  long task();

  /**
   * The observation was applied.
   *
   * @param state the task's new state
   * @param dueAt null unless the task waits
   */
  record Applied(long task, int attempt, TaskState state, @Nullable Instant dueAt)
      implements ObserveAnswer {}

  /**
   * The lease had expired or another worker has claimed the task. The observation is stored with
   * the attempt but does not change the task.
   *
   * @param dueAt null unless the task waits
   */
  record Late(long task, int attempt, TaskState state, @Nullable Instant dueAt)
      implements ObserveAnswer {}

  /** Another transaction has locked the task. Nothing was done; try again. */
  record Busy(long task, int attempt) implements ObserveAnswer {}

  /** The attempt has ended before, with this outcome. */
  record Repeated(long task, int attempt, TaskState state, String outcome)
      implements ObserveAnswer {}

  /**
   * The attempt does not exist: a programming error, or the task was deleted after the replay
   * window.
   */
  record NoSuchAttempt(long task, int attempt) implements ObserveAnswer {}
}
