package io.escapement.console;

import io.escapement.console.Reply.Page;
import io.escapement.console.Reply.Redirect;
import io.escapement.console.view.Display;
import io.escapement.console.view.Links;
import io.escapement.console.view.TaskWords;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.LedgerUnavailableException;
import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.operations.TaskSelection;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSummary;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Cancels, runs and retries tasks. The first HTTP request shows their number, and asks for a
 * reason. The second changes exactly the tasks that were counted. If undecided requests were
 * counted too, it selects again, because they may have become tasks.
 */
final class TaskActions {

  private static final Logger LOG = LoggerFactory.getLogger(TaskActions.class);
  private static final int MAX_TASKS = 1_000;

  /** Each page of a search examines up to 10,000 tasks. */
  private static final int MAX_PAGES = 20;

  /** The tasks to which a change applies, out of {@code size} selected ones. */
  private record Selection(List<TaskSummary> tasks, int size, boolean more) {}

  private final ConsoleLedger reader;
  private final OperatorLedger operator;

  TaskActions(ConsoleLedger reader, OperatorLedger operator) {
    this.reader = reader;
    this.operator = operator;
  }

  Reply post(Form form, Attribution by, String back) throws HttpError {
    TaskChange change = form.choice("change", TaskChange.class);
    if (form.text("confirmed").isEmpty()) {
      return ask(change, form, back);
    }
    form.required("reason");
    StringJoiner message = new StringJoiner("; ");
    if (change != TaskChange.CANCEL || form.text("undecided").isEmpty()) {
      return apply(change, named(change, form), by, back, message);
    }
    TaskFilter filter = TaskPages.filter(form);
    long requests = operator.cancelUndecided(filter, by);
    message.add(Display.count(requests, "undecided request") + ": cancelled");
    Selection found = matching(change, filter);
    return apply(
        change,
        new Selection(found.tasks(), found.tasks().size(), found.more()),
        by,
        back,
        message);
  }

  private Selection named(TaskChange change, Form form) throws HttpError {
    Set<String> keys = keys(form);
    return new Selection(unchanged(change, keys), keys.size(), false);
  }

  private Selection matching(TaskChange change, TaskFilter filter) {
    TaskPage page = reader.tasks().pages(filter, null, MAX_TASKS, MAX_PAGES);
    List<TaskSummary> found =
        TaskSelection.dependsOnTheRest(change, page)
            ? TaskSelection.first(change, reader.tasks(), filter, page, MAX_TASKS)
            : page.tasks();
    return new Selection(
        found.stream().filter(change::appliesTo).toList(), found.size(), page.next() != null);
  }

  private Page ask(TaskChange change, Form form, String back) throws HttpError {
    TaskFilter filter = form.text("all").isEmpty() ? null : TaskPages.filter(form);
    // Counted first, so that a request that is decided meanwhile is not missed.
    long undecided =
        filter != null && change == TaskChange.CANCEL ? operator.countUndecided(filter) : 0;
    Selection selection = filter == null ? named(change, form) : matching(change, filter);
    List<TaskSummary> tasks = selection.tasks();
    String label = TaskWords.label(change);
    if (tasks.isEmpty()) {
      throw new HttpError(
          400,
          label
              + " applies to none of the selected tasks as they are now."
              + (selection.more() ? " More may match: narrow the filter." : ""));
    }
    Map<String, String> fields = filter == null ? Map.of() : Links.fields(filter);
    return new Page(
            label + ": " + Display.count(tasks.size(), "task"),
            "change",
            Map.of(
                "change", change,
                "tasks", tasks,
                "skipped", selection.size() - tasks.size(),
                "more", selection.more(),
                "undecided", undecided,
                "filter", fields,
                "back", back))
        .still();
  }

  private static Set<String> keys(Form form) throws HttpError {
    Set<String> keys = new LinkedHashSet<>(form.all("task"));
    if (keys.isEmpty() || keys.size() > MAX_TASKS) {
      throw new HttpError(400, "Select at least one task, and at most 1,000.");
    }
    return keys;
  }

  /**
   * The tasks that are still at the attempt shown. A cancellation ignores the attempt, because a
   * task that retries quickly is at a later one by now.
   */
  private List<TaskSummary> unchanged(TaskChange change, Set<String> keys) throws HttpError {
    List<Long> numbers = new ArrayList<>();
    for (String key : keys) {
      numbers.add(Form.number("task", key.split("/", 2)[0]));
    }
    return reader.tasks().numbered(numbers.stream().distinct().toList()).stream()
        .filter(change::appliesTo)
        .filter(task -> change == TaskChange.CANCEL || keys.contains(TaskWords.key(task)))
        .toList();
  }

  private Redirect apply(
      TaskChange change, Selection selection, Attribution by, String back, StringJoiner message) {
    List<TaskSummary> tasks = selection.tasks();
    int selected = selection.size();
    Map<String, Integer> counts = new LinkedHashMap<>();
    String next = back;
    int applied = 0;
    try {
      for (TaskChange.Answer answer : operator.change(change, tasks, by)) {
        counts.merge(answer.result().text(), 1, Integer::sum);
        applied += answer.result().applied() ? 1 : 0;
        String copy = answer.copy();
        if (selected == 1 && copy != null) {
          next = Links.request(tasks.getFirst().source(), copy);
        }
      }
    } catch (LedgerException | LedgerUnavailableException e) {
      LOG.info("the tasks were not changed", e);
      counts.put(
          e instanceof LedgerException failure && failure.blamesContent()
              ? "not changed: " + OperatorActions.reasonOf(failure)
              : "not confirmed, because the database failed; check again",
          tasks.size());
    }
    if (tasks.size() < selected) {
      counts.merge(TaskChange.Result.CHANGED.text(), selected - tasks.size(), Integer::sum);
    }
    boolean named = selected == 1 && !tasks.isEmpty();
    counts.forEach(
        (text, count) ->
            message.add(
                (named ? tasks.getFirst().id() : Display.count(count, "task")) + ": " + text));
    if (selection.more()) {
      message.add("more tasks may match");
    }
    return new Redirect(next, message.toString(), applied == selected);
  }
}
