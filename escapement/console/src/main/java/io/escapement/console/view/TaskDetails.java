package io.escapement.console.view;

import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.search.TaskSummary;
import java.util.ArrayList;
import java.util.List;

/**
 * A task on its request's page.
 *
 * @param waitsFor why it does not run; empty if it runs or has finished
 * @param attempts the latest first
 */
public record TaskDetails(TaskSummary task, String waitsFor, List<Rows.Attempt> attempts) {

  /** What {@code history()} says of a due task if it knows no cause. */
  private static final String UNEXPLAINED = "is due, but";

  private static final String NOT_DUE = "waits until it is due";

  public static TaskDetails of(
      TaskSummary task, List<HistoryEntry> history, List<Rows.Attempt> attempts, Delays delays) {
    String reason =
        switch (task.status()) {
          case QUARANTINED -> "It waits for an operator to retry or cancel it";
          case PARKED -> "The provider may have accepted the call; an operator must settle it";
          case SCHEDULED, RETRYING -> {
            String stored = Display.orEmpty(stateOf(task.task(), history).detail());
            boolean general = stored.startsWith(UNEXPLAINED) || stored.equals(NOT_DUE);
            String cause = general ? delays.of(task) : "";
            yield cause.isEmpty() ? "It " + stored : Display.capitalized(cause);
          }
          default -> "";
        };
    return new TaskDetails(task, reason, attempts);
  }

  /** The entries of a history that are neither attempts nor the present states of its tasks. */
  public static List<HistoryEntry> events(List<HistoryEntry> history) {
    List<HistoryEntry> events = new ArrayList<>();
    for (HistoryEntry entry : history) {
      Long task = entry.task();
      if (entry.attempt() == null && (task == null || !stateOf(task, history).equals(entry))) {
        events.add(entry);
      }
    }
    return events;
  }

  /** A task's last entry is its state. */
  private static HistoryEntry stateOf(long task, List<HistoryEntry> history) {
    return history.reversed().stream()
        .filter(entry -> Long.valueOf(task).equals(entry.task()))
        .findFirst()
        .orElseThrow();
  }
}
