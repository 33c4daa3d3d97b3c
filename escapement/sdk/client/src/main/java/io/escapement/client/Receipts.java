package io.escapement.client;

import io.escapement.client.Outcome.State;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads what the relay writes. */
final class Receipts {

  /** Why a request was not sent. */
  static final String CANCELLED = "it was cancelled while the client held it";

  /** For a receipt that does not say what differs. */
  private static final String CONFLICT =
      "this source and id belong to an accepted request with other content; if this is a retry of"
          + " it, do not send it again; use a new id only for other work";

  private Receipts() {}

  static Receipt read(Map<?, ?> json, Request request) {
    String decision = String.valueOf(json.get("decision"));
    String reason = json.get("reason") instanceof String text ? text : null;
    return switch (decision) {
      case "accepted", "executed" -> new Receipt.Accepted(tasks(json, request));
      case "replay" -> new Receipt.Replay(tasks(json, request));
      case "conflict" -> new Receipt.Conflict(reason == null ? CONFLICT : reason);
      case "tenant_full" -> new Receipt.Refused(Receipt.Budget.TENANT, retryAfter(json));
      case "global_full" -> new Receipt.Refused(Receipt.Budget.LEDGER, retryAfter(json));
      default -> new Receipt.Invalid(decision, reason == null ? decision : reason);
    };
  }

  static boolean isAccepted(Receipt receipt) {
    return receipt instanceof Receipt.Accepted || receipt instanceof Receipt.Replay;
  }

  /** Empty if it was not accepted. */
  static List<Receipt.Task> tasks(Receipt receipt) {
    return switch (receipt) {
      case Receipt.Accepted accepted -> accepted.tasks();
      case Receipt.Replay replay -> replay.tasks();
      default -> List.of();
    };
  }

  private static List<Receipt.Task> tasks(Map<?, ?> json, Request request) {
    if (json.get("results") instanceof List<?> results) {
      return Commands.read(results, request);
    }
    List<Receipt.Task> tasks = new ArrayList<>();
    if (json.get("tasks") instanceof List<?> all) {
      for (Object one : all) {
        if (one instanceof Map<?, ?> task && task.get("task") instanceof Long id) {
          Instant dueAt = task.get("dueAt") instanceof String text ? Instant.parse(text) : null;
          tasks.add(new Receipt.Task(id, String.valueOf(task.get("state")), dueAt));
        }
      }
    }
    return tasks;
  }

  private static Duration retryAfter(Map<?, ?> json) {
    return json.get("retryAfterMs") instanceof Long millis
        ? Duration.ofMillis(millis)
        : Duration.ofSeconds(1);
  }

  /** What a state of the ledger, or a change, means for the caller; empty if the task goes on. */
  static Optional<Outcome> ended(String change, @Nullable String detail, Receipt receipt) {
    return switch (change.toUpperCase(Locale.ROOT)) {
      case "DONE", "FAILED", "CANCELLED", "SUPPRESSED", "PARKED", "QUARANTINED" ->
          Optional.of(new Outcome(receipt, State.valueOf(change.toUpperCase(Locale.ROOT)), detail));
      default -> Optional.empty();
    };
  }
}
