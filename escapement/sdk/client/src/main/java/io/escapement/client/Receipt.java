package io.escapement.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The answer to a request. */
public sealed interface Receipt {

  /** The request is stored and will be done. */
  record Accepted(List<Task> tasks) implements Receipt {
    public Accepted {
      tasks = List.copyOf(tasks);
    }

    /** When its first task is due; null if it has none that waits. */
    public @Nullable Instant dueAt() {
      return tasks.stream()
          .map(Task::dueAt)
          .filter(due -> due != null)
          .min(Instant::compareTo)
          .orElse(null);
    }
  }

  /** The same request was accepted before; its tasks show its progress. */
  record Replay(List<Task> tasks) implements Receipt {
    public Replay {
      tasks = List.copyOf(tasks);
    }
  }

  /**
   * The source and id were used for another request. That one stays, so the same work under a new
   * id would be done twice.
   *
   * @param reason says what differs, if the ledger does
   */
  record Conflict(String reason) implements Receipt {}

  /**
   * The request will never be accepted.
   *
   * @param decision invalid, too_old or oversize
   * @param reason names the attribute and the problem
   */
  record Invalid(String decision, String reason) implements Receipt {}

  /**
   * A budget is full, and nothing will be done.
   *
   * @param retryAfter when there may be room
   */
  record Refused(Budget budget, Duration retryAfter) implements Receipt {}

  /**
   * The request was sent, but there is no receipt yet. It may be accepted later; send the same
   * request again to learn how.
   */
  record Unanswered(String reason) implements Receipt {}

  /** The request was not sent, or Kafka has refused it. Nothing will be done. */
  record Unsent(String reason) implements Receipt {

    /** Whether it was cancelled while the client held it. It should not be submitted again. */
    public boolean isCancelled() {
      return reason.equals(Receipts.CANCELLED);
    }
  }

  /** Whose budget is full. */
  enum Budget {
    TENANT,
    LEDGER
  }

  /**
   * A task of the request, when it was decided.
   *
   * @param state as in the ledger, for example SCHEDULED
   * @param dueAt null if it does not wait
   */
  record Task(long id, String state, @Nullable Instant dueAt) {}
}
