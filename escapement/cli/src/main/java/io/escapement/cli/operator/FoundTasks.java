package io.escapement.cli.operator;

import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSearch;
import io.escapement.ledger.search.TaskSummary;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a search.
 *
 * @param next where it continues; null at the end
 * @param moreMatch false if that is not known, because the search stopped before the end
 */
record FoundTasks(List<TaskSummary> tasks, @Nullable String next, boolean moreMatch) {

  /** Bounds the time of a search whose filters match few of many tasks. */
  static final int MAX_PAGES = 200;

  static FoundTasks search(
      TaskSearch search, TaskFilter filter, @Nullable String after, int limit, int maxPages) {
    TaskPage found = search.pages(filter, after, limit, maxPages);
    // A task whose due time changes between two pages is on both.
    Map<Long, TaskSummary> distinct = new LinkedHashMap<>();
    found.tasks().forEach(task -> distinct.put(task.task(), task));
    List<TaskSummary> tasks = List.copyOf(distinct.values());
    if (found.next() == null || found.tasks().size() < limit) {
      return new FoundTasks(tasks, found.next(), false);
    }
    TaskPage rest = search.page(filter, found.next(), 1);
    boolean moreMatch = !rest.tasks().isEmpty();
    return new FoundTasks(tasks, moreMatch ? found.next() : rest.next(), moreMatch);
  }

  /** Why there is a {@link #next}. */
  String whyIncomplete() {
    return moreMatch
        ? "More tasks match."
        : "The search stopped before the end; more tasks may match.";
  }
}
