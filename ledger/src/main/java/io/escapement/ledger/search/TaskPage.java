package io.escapement.ledger.search;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A page of a list. A search examines a bounded number of tasks, so a page may be short or empty
 * although more tasks match.
 *
 * @param next where the search continues; null if it has reached the end
 */
public record TaskPage(List<TaskSummary> tasks, @Nullable String next) {}
