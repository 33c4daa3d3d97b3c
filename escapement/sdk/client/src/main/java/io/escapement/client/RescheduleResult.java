package io.escapement.client;

import java.util.List;

/**
 * The answer to {@link EscapementClient#reschedule}. If a request has several tasks, the least
 * successful one counts.
 */
public sealed interface RescheduleResult {

  /**
   * All tasks have the new due time.
   *
   * @param tasks empty if the request was enqueued and is not decided yet
   */
  record Rescheduled(List<TaskResult> tasks) implements RescheduleResult {
    public Rescheduled {
      tasks = List.copyOf(tasks);
    }
  }

  /** A task is running, has ended or needs an operator. Those that waited have the new due time. */
  record TooLate(List<TaskResult> tasks) implements RescheduleResult {
    public TooLate {
      tasks = List.copyOf(tasks);
    }
  }

  /** No request with this source and id has a task. */
  record NotFound() implements RescheduleResult {}

  /**
   * The ledger has refused the command and changed nothing, for example because the request expires
   * before the new time.
   */
  record Invalid(String reason) implements RescheduleResult {}

  /** The command was sent, but its result is not known yet. Reschedule again to learn it. */
  record Unanswered(String reason) implements RescheduleResult {}

  /** The command was not sent, or Kafka has refused it. The due time is unchanged. */
  record Unsent(String reason) implements RescheduleResult {}
}
