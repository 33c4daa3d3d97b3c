package io.escapement.ledger.operations;

import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSearch;
import io.escapement.ledger.search.TaskSummary;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Chooses what to change first if more tasks match than one change takes. A head must be cancelled
 * after its followers, and the failed tasks of a key must be retried oldest first. Lists have the
 * opposite order.
 */
public final class TaskSelection {
  private TaskSelection() {}

  /** Whether tasks beyond this page may have to be changed before one on it. */
  public static boolean dependsOnTheRest(TaskChange change, TaskPage page) {
    return page.next() != null && page.tasks().stream().anyMatch(task -> comesLast(change, task));
  }

  /**
   * Reads on from a page until it knows {@code limit} tasks that can be changed before all others.
   */
  public static List<TaskSummary> first(
      TaskChange change, TaskSearch search, TaskFilter filter, TaskPage start, int limit) {
    Comparator<TaskSummary> order =
        Comparator.comparing((TaskSummary task) -> comesLast(change, task))
            .thenComparing(TaskSummary::at, Comparator.nullsFirst(Comparator.naturalOrder()));
    List<TaskSummary> chosen = List.of();
    for (TaskPage page = start; ; page = search.page(filter, page.next(), TaskSearch.MAX_PAGE)) {
      chosen =
          Stream.concat(chosen.stream(), page.tasks().stream().filter(change::appliesTo))
              .sorted(order)
              .limit(limit)
              .toList();
      if (page.next() == null || (chosen.size() == limit && !comesLast(change, chosen.getLast()))) {
        return chosen;
      }
    }
  }

  private static boolean comesLast(TaskChange change, TaskSummary task) {
    return change.appliesTo(task)
        && switch (change) {
          case CANCEL -> task.hasFollowers();
          case RETRY -> task.key() != null && task.status() == ListedStatus.FAILED;
          case RUN_NOW -> false;
        };
  }
}
