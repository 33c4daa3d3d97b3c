package io.escapement.console.view;

import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.search.TaskSummary;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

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

  private static final Set<String> WAITING = Set.of("SCHEDULED", "UNKNOWN");

  public static TaskDetails of(
      TaskSummary task, List<HistoryEntry> history, List<Rows.Attempt> attempts, Delays delays) {
    String reason =
        switch (task.status()) {
          case QUARANTINED -> "It waits for an operator to retry or cancel it";
          case PARKED -> "The provider may have accepted the call; an operator must resolve it";
          case SCHEDULED, RETRYING -> whyItWaits(task, history, delays);
          default -> "";
        };
    return new TaskDetails(task, reason, attempts);
  }

  private static String whyItWaits(TaskSummary task, List<HistoryEntry> history, Delays delays) {
    HistoryEntry state = states(history).get(task.task());
    // The history was read before the summary, and the task may have had another state then.
    String stored =
        state != null && WAITING.contains(state.event()) ? Display.orEmpty(state.detail()) : "";
    boolean general = stored.isEmpty() || stored.startsWith(UNEXPLAINED) || stored.equals(NOT_DUE);
    String cause = general ? delays.of(task) : "";
    return cause.isEmpty() && !stored.isEmpty() ? "It " + stored : Display.capitalized(cause);
  }

  /** The entries of a history that are neither attempts nor the present states of its tasks. */
  public static List<HistoryEntry> events(List<HistoryEntry> history) {
    Set<HistoryEntry> states = Set.copyOf(states(history).values());
    return history.stream()
        .filter(entry -> entry.attempt() == null && !states.contains(entry))
        .toList();
  }

  /** A task's last entry is its state. */
  private static Map<Long, HistoryEntry> states(List<HistoryEntry> history) {
    Map<Long, HistoryEntry> states = new HashMap<>();
    for (HistoryEntry entry : history) {
      Long task = entry.task();
      if (task != null) {
        states.put(task, entry);
      }
    }
    return states;
  }
}
