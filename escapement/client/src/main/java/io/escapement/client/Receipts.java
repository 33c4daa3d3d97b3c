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

  private Receipts() {}

  static Receipt read(Map<?, ?> json, Request request) {
    String decision = String.valueOf(json.get("decision"));
    String reason = json.get("reason") instanceof String text ? text : decision;
    return switch (decision) {
      case "accepted", "executed" -> new Receipt.Accepted(tasks(json, request));
      case "replay" -> new Receipt.Replay(tasks(json, request));
      case "conflict" ->
          new Receipt.Conflict(
              "this source and id were used for a request with other content; use a new id");
      case "tenant_full" -> new Receipt.Refused(Receipt.Budget.TENANT, retryAfter(json));
      case "global_full" -> new Receipt.Refused(Receipt.Budget.LEDGER, retryAfter(json));
      default -> new Receipt.Invalid(decision, reason);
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
