package io.escapement.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes commands and interprets their receipts. Inside the client, a command is a {@link Request},
 * and its receipt has one {@link Receipt.Task} for each result, with the result as its state.
 */
final class Commands {

  /** Kinds can't begin like this. */
  static final String PREFIX = "escapement.";

  static final String CANCEL = PREFIX + "cancel";
  static final String RESCHEDULE = PREFIX + "reschedule";

  /** The task id of a result that concerns the whole request. */
  private static final long NO_TASK = 0;

  private static final String NOT_FOUND = "NOT_FOUND";
  private static final String REQUESTED = "REQUESTED";
  private static final String RESCHEDULED = "RESCHEDULED";
  private static final Set<String> CANCELLED =
      Set.of("CANCELLED_UNSTARTED", "CANCELLED", "ALREADY_CANCELLED", "NO_TASKS");

  /** The receipt of a cancellation whose request was still in the client. */
  private static final Receipt WITHDRAWN =
      new Receipt.Accepted(List.of(new Receipt.Task(NO_TASK, "CANCELLED_UNSTARTED", null)));

  private Commands() {}

  static Request cancel(Request target, @Nullable String reason) {
    if (reason == null) {
      return command(CANCEL, target, "");
    }
    // PostgreSQL can't store NUL, and a reason must not make the cancellation fail.
    return command(CANCEL, target, ",\"reason\":" + Json.quote(reason.replace('\0', ' ')));
  }

  static Request reschedule(Request target, Instant due) {
    return command(RESCHEDULE, target, ",\"due\":" + Json.quote(due.toString()));
  }

  private static Request command(String type, Request target, String arguments) {
    String source = target.attributes().get("source");
    String id = target.attributes().get("id");
    if (source == null || id == null) {
      throw new IllegalArgumentException("the event has no source or no id");
    }
    Request command =
        Request.of(type).source(source).data("{\"event_id\":" + Json.quote(id) + arguments + "}");
    String key = target.attributes().get(Request.PARTITION_KEY);
    return key == null ? command : command.with(Request.PARTITION_KEY, key);
  }

  /** The field "results" of a receipt. */
  static List<Receipt.Task> read(List<?> results, Request command) {
    String request = command.identity();
    List<Receipt.Task> tasks = new ArrayList<>();
    for (Object one : results) {
      if (one instanceof Map<?, ?> json && json.get("target") instanceof String target) {
        tasks.add(
            new Receipt.Task(taskId(target, request), String.valueOf(json.get("result")), null));
      }
    }
    return tasks;
  }

  /** A target is "source|id", "source|id#task" or "task/attempt". */
  private static long taskId(String target, @Nullable String request) {
    String digits =
        request != null && target.startsWith(request)
            ? target.substring(request.length()).replace("#", "")
            : target.split("/", -1)[0];
    return digits.matches("\\d{1,18}") ? Long.parseLong(digits) : NO_TASK;
  }

  static boolean foundNothing(Receipt receipt) {
    List<Receipt.Task> results = Receipts.tasks(receipt);
    return !results.isEmpty() && results.stream().allMatch(one -> one.state().equals(NOT_FOUND));
  }

  /** The answer to a cancellation that has ended a held request, given the ledger's receipt. */
  static Receipt afterWithdrawal(Receipt receipt) {
    if (receipt instanceof Receipt.Invalid invalid) {
      return new Receipt.Invalid(
          invalid.decision(),
          invalid.reason() + "; the client still held the request and will not send it");
    }
    return receipt instanceof Receipt.Accepted && foundNothing(receipt) ? WITHDRAWN : receipt;
  }

  static CancelResult cancelResult(Receipt receipt) {
    if (!Receipts.isAccepted(receipt)) {
      return switch (receipt) {
        case Receipt.Unanswered unanswered -> new CancelResult.Unanswered(unanswered.reason());
        case Receipt.Unsent unsent -> new CancelResult.Unsent(unsent.reason());
        default -> new CancelResult.Invalid(reason(receipt));
      };
    }
    if (foundNothing(receipt)) {
      return new CancelResult.NotFound();
    }
    List<String> failures = failures(receipt);
    if (failures.isEmpty()) {
      return new CancelResult.Cancelled(taskResults(receipt));
    }
    return failures.equals(List.of(REQUESTED))
        ? new CancelResult.Requested(taskResults(receipt))
        : new CancelResult.TooLate(taskResults(receipt));
  }

  static RescheduleResult rescheduleResult(Receipt receipt) {
    if (!Receipts.isAccepted(receipt)) {
      return switch (receipt) {
        case Receipt.Unanswered unanswered -> new RescheduleResult.Unanswered(unanswered.reason());
        case Receipt.Unsent unsent -> new RescheduleResult.Unsent(unsent.reason());
        default -> new RescheduleResult.Invalid(reason(receipt));
      };
    }
    if (foundNothing(receipt)) {
      return new RescheduleResult.NotFound();
    }
    return failures(receipt).isEmpty()
        ? new RescheduleResult.Rescheduled(taskResults(receipt))
        : new RescheduleResult.TooLate(taskResults(receipt));
  }

  /** For a command that was submitted like a request: accepted only if it had its full effect. */
  static Receipt receipt(Receipt receipt) {
    if (failures(receipt).isEmpty()) {
      return receipt;
    }
    String results =
        Receipts.tasks(receipt).stream()
            .map(Receipt.Task::state)
            .distinct()
            .collect(Collectors.joining(", "));
    return new Receipt.Invalid(
        "invalid", receipt instanceof Receipt.Replay ? results + " (replay)" : results);
  }

  private static List<String> failures(Receipt receipt) {
    return Receipts.tasks(receipt).stream()
        .map(Receipt.Task::state)
        .filter(result -> !CANCELLED.contains(result) && !result.equals(RESCHEDULED))
        .distinct()
        .toList();
  }

  private static List<TaskResult> taskResults(Receipt receipt) {
    return Receipts.tasks(receipt).stream()
        .filter(task -> task.id() != NO_TASK)
        .map(task -> new TaskResult(task.id(), task.state()))
        .toList();
  }

  private static String reason(Receipt refusal) {
    return refusal instanceof Receipt.Invalid invalid ? invalid.reason() : refusal.toString();
  }
}
