package io.escapement.console;

import io.escapement.console.Reply.Page;
import io.escapement.console.view.Delays;
import io.escapement.console.view.Links;
import io.escapement.console.view.TaskDetails;
import io.escapement.console.view.View;
import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSet;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The list of tasks, and the page of one request. */
final class TaskPages {

  private static final int PAGE = 50;

  /** Of one request: a notification can have a task for each of thousands of recipients. */
  private static final int MAX_TASKS = 20;

  private static final int MAX_ATTEMPTS = 100;

  private final ConsoleLedger ledger;
  private final View view;

  TaskPages(ConsoleLedger ledger, View view) {
    this.ledger = ledger;
    this.view = view;
  }

  /**
   * The reverse of {@link Links#fields}. A filter selects tasks to change, so a value is never
   * dropped. Only the id loses the spaces around it, because ids are usually pasted.
   */
  static TaskFilter filter(Form form) throws HttpError {
    return new TaskFilter(
            form.text("state").isEmpty() ? TaskSet.SCHEDULED : form.choice("state", TaskSet.class),
            form.optionalExact("kind"),
            form.optionalExact("tenant"),
            form.optionalExact("source"),
            form.text("id").isEmpty() ? form.optionalExact("id") : form.text("id"),
            form.optionalExact("key"),
            form.optionalExact("channel"),
            form.optionalExact("failure"),
            form.optionalExact("topic"))
        .withSubject(form.optionalExact("subject"));
  }

  Page list(Form form) throws HttpError {
    TaskFilter filter = filter(form);
    TaskPage page = ledger.tasks().page(filter.withTargetKeys(), form.optional("after"), PAGE);
    return new Page(
        "Tasks",
        "tasks",
        Map.of(
            "filter",
            filter,
            "page",
            page,
            "after",
            form.text("after"),
            "cutShort",
            page.next() != null && page.tasks().size() < PAGE,
            "now",
            ledger.clock()));
  }

  /** The source may be left out if only one source has the id. */
  Page request(Form form) {
    // A link has the exact names. What was typed may have spaces around it.
    String source = form.exact("source");
    String id = form.exact("id");
    List<HistoryEntry> history = source.isEmpty() ? List.of() : ledger.history(source, id);
    List<String> sources = List.of();
    if (history.isEmpty()) {
      id = id.strip();
      sources = source.isBlank() && !id.isEmpty() ? ledger.sourcesOf(id) : List.of();
      source = sources.size() == 1 ? sources.getFirst() : source.strip();
      history = source.isEmpty() ? List.of() : ledger.history(source, id);
    }
    if (history.isEmpty()) {
      return new Page(
          id.isEmpty() ? "Find a request" : id,
          "unknown",
          Map.of("source", source, "id", id, "sources", sources));
    }
    List<Long> tasks =
        history.stream()
            .map(HistoryEntry::task)
            .filter(Objects::nonNull)
            .distinct()
            .sorted()
            .toList();
    Instant now = ledger.clock();
    return new Page(
        id,
        "request",
        Map.of(
            "source",
            source,
            "id",
            id,
            "tasks",
            details(tasks.stream().limit(MAX_TASKS).toList(), history, now),
            "allTasks",
            tasks.size(),
            "events",
            TaskDetails.events(history),
            "now",
            now));
  }

  private List<TaskDetails> details(List<Long> tasks, List<HistoryEntry> history, Instant now) {
    Delays delays = new Delays(ledger.paused(), view.status().problems(), now);
    return ledger.tasks().numbered(tasks).stream()
        .map(t -> TaskDetails.of(t, history, ledger.attempts(t.task(), MAX_ATTEMPTS), delays))
        .toList();
  }
}
