package io.escapement.ledger.operations;

import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSearch;
import io.escapement.ledger.search.TaskSummary;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Chooses which tasks to change first if more match than fit into one change. The tasks of a key
 * must be cancelled newest first, and its failed tasks must be retried oldest first. Lists of tasks
 * have the opposite order.
 */
public final class TaskSelection {
  private static final Comparator<TaskSummary> LAST_FIRST =
      Comparator.comparing(TaskSummary::hasFollowers)
          .thenComparing(TaskSummary::acceptedAt, Comparator.reverseOrder())
          .thenComparing(TaskSummary::task, Comparator.reverseOrder());
  private static final Comparator<TaskSummary> BY_END =
      Comparator.comparing(TaskSummary::at, Comparator.nullsFirst(Comparator.naturalOrder()));

  private TaskSelection() {}

  /** Whether tasks beyond this page may have to be changed before one on it. */
  public static boolean dependsOnTheRest(TaskChange change, TaskPage page) {
    return page.next() != null && page.tasks().stream().anyMatch(task -> hasOrder(change, task));
  }

  /**
   * Reads on from a page until it knows {@code limit} tasks that can be changed before all others.
   */
  public static List<TaskSummary> first(
      TaskChange change, TaskSearch search, TaskFilter filter, TaskPage start, int limit) {
    Comparator<TaskSummary> order =
        Comparator.comparing((TaskSummary task) -> hasOrder(change, task))
            .thenComparing(change == TaskChange.CANCEL ? LAST_FIRST : BY_END);
    List<TaskSummary> chosen = List.of();
    for (TaskPage page = start; ; page = search.page(filter, page.next(), TaskSearch.MAX_PAGE)) {
      List<TaskSummary> found = page.tasks().stream().filter(change::appliesTo).toList();
      // Skip tasks whose retry was refused, or they would be selected again each time.
      Set<Long> refused = change == TaskChange.RETRY ? search.withRefusedRetry(found) : Set.of();
      chosen =
          Stream.concat(
                  chosen.stream(), found.stream().filter(task -> !refused.contains(task.task())))
              .sorted(order)
              .limit(limit)
              .toList();
      if (page.next() == null || (chosen.size() == limit && !hasOrder(change, chosen.getLast()))) {
        return chosen;
      }
    }
  }

  private static boolean hasOrder(TaskChange change, TaskSummary task) {
    return change.appliesTo(task)
        && (change == TaskChange.CANCEL
            ? task.key() != null
            : task.status() == ListedStatus.FAILED
                && (task.key() != null || task.targetKey() != null));
  }
}
