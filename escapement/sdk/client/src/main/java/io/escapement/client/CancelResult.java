package io.escapement.client;

import java.util.List;

/**
 * The answer to {@link EscapementClient#cancel}. If a request has several tasks, the least
 * successful one counts.
 */
public sealed interface CancelResult {

  /**
   * Nothing more will be done: all tasks are cancelled, by this call or an earlier one.
   *
   * @param tasks empty if there were none, for example because the client still held the request
   */
  record Cancelled(List<TaskResult> tasks) implements CancelResult {
    public Cancelled {
      tasks = List.copyOf(tasks);
    }
  }

  /**
   * A task is running, or its provider may have accepted a call. No new attempt starts, but the
   * task may still end as done.
   */
  record Requested(List<TaskResult> tasks) implements CancelResult {
    public Requested {
      tasks = List.copyOf(tasks);
    }
  }

  /** A task had already ended: it was done, had failed or was suppressed. */
  record TooLate(List<TaskResult> tasks) implements CancelResult {
    public TooLate {
      tasks = List.copyOf(tasks);
    }
  }

  /** No request has this source and id. One that arrives later is not cancelled. */
  record NotFound() implements CancelResult {}

  /**
   * The ledger has refused the command and changed nothing. If the client still held the request,
   * it is not sent, and the reason says so.
   */
  record Invalid(String reason) implements CancelResult {}

  /** The command was sent, but there is no receipt yet. Cancel again to learn the result. */
  record Unanswered(String reason) implements CancelResult {}

  /** The command was not sent, or Kafka has refused it. The ledger's tasks are unchanged. */
  record Unsent(String reason) implements CancelResult {}
}
