package io.escapement.console.view;

import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskSet;
import io.escapement.ledger.search.TaskSummary;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** The labels of lists of tasks, and of what can be done with them. */
public final class TaskWords {

  /** The lists that are counted. */
  public static final List<TaskSet> COUNTED =
      List.of(
          TaskSet.SCHEDULED,
          TaskSet.RUNNING,
          TaskSet.RETRYING,
          TaskSet.PARKED,
          TaskSet.QUARANTINED,
          TaskSet.FAILED);

  private TaskWords() {}

  /** A list that a link leads to, such as the due tasks, gets a tab while it is shown. */
  public static List<TaskSet> tabs(TaskSet shown) {
    return Stream.concat(COUNTED.stream(), Stream.of(TaskSet.FINISHED, TaskSet.ALL, shown))
        .distinct()
        .toList();
  }

  public static String label(Enum<?> constant) {
    return Display.capitalized(Display.words(constant.name()));
  }

  /** What a task's time means. */
  public static String timeLabel(ListedStatus status) {
    return switch (status) {
      case SCHEDULED, RETRYING -> "Next run";
      case RUNNING -> "Started";
      case PARKED, QUARANTINED -> "Last attempt";
      case DONE, FAILED, CANCELLED, SUPPRESSED -> "Finished";
    };
  }

  /** The heading of a list's column of times. */
  public static String timeLabel(List<TaskSummary> tasks) {
    List<String> labels = tasks.stream().map(task -> timeLabel(task.status())).distinct().toList();
    return labels.size() == 1 ? labels.getFirst() : "Time";
  }

  /** The changes that apply to at least one of some tasks. */
  public static List<TaskChange> changes(List<TaskSummary> tasks) {
    return Arrays.asList(TaskChange.values()).reversed().stream()
        .filter(change -> tasks.stream().anyMatch(change::appliesTo))
        .toList();
  }

  /** Names a task in a form, with the attempt that the person has seen. */
  public static String key(TaskSummary task) {
    return task.task() + "/" + task.attempt();
  }

  /** What a person should know before confirming a change. */
  public static List<String> consequences(TaskChange change, List<TaskSummary> tasks) {
    boolean overtaken =
        change == TaskChange.RETRY && tasks.stream().anyMatch(task -> task.targetKey() != null);
    return Stream.concat(
            tasks.stream().map(task -> consequence(change, task.status())).distinct(),
            Stream.of(
                    "A record arrives after the later ones of its key that are already published.")
                .filter(text -> overtaken))
        .toList();
  }

  private static String consequence(TaskChange change, ListedStatus status) {
    return switch (change) {
      case CANCEL ->
          status == ListedStatus.RUNNING
              ? "A running handler's writes are rolled back. A call that was sent may still succeed."
              : status == ListedStatus.FAILED
                  ? "A failed record stays failed, and can't be retried any more."
                  : "A cancelled task can't be brought back.";
      case RUN_NOW -> "The due time becomes now. Pauses, limits and the order of keys still apply.";
      case RETRY ->
          status == ListedStatus.QUARANTINED
              ? "A quarantined task runs again, with all its tries."
              : "A failed task stays failed. Its request gets a new task, without an expiry.";
    };
  }
}
