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
 * Cancels, runs and retries tasks. The first request answers with their number, and asks for a
 * reason. The second changes exactly the tasks that were counted. If undecided requests were
 * counted too, it first cancels all that match.
 */
final class TaskActions {

  private static final Logger LOG = LoggerFactory.getLogger(TaskActions.class);
  private static final int MAX_TASKS = 1_000;

  /** Each page of a search examines up to 10,000 tasks. */
  private static final int MAX_PAGES = 20;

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
    Set<String> keys = keys(form);
    List<TaskSummary> tasks = unchanged(change, keys);
    StringJoiner message = new StringJoiner("; ");
    if (change == TaskChange.CANCEL && !form.text("undecided").isEmpty()) {
      long requests = operator.cancelUndecided(TaskPages.filter(form), by);
      message.add(Display.count(requests, "undecided request") + ": cancelled");
    }
    return apply(change, tasks, keys.size(), by, back, message);
  }

  private Page ask(TaskChange change, Form form, String back) throws HttpError {
    List<TaskSummary> tasks;
    int selected;
    boolean more = false;
    long undecided = 0;
    Map<String, String> fields = Map.of();
    if (form.text("all").isEmpty()) {
      Set<String> keys = keys(form);
      tasks = unchanged(change, keys);
      selected = keys.size();
    } else {
      TaskFilter filter = TaskPages.filter(form);
      TaskPage page = reader.tasks().pages(filter, null, MAX_TASKS, MAX_PAGES);
      List<TaskSummary> found =
          TaskSelection.dependsOnTheRest(change, page)
              ? TaskSelection.first(change, reader.tasks(), filter, page, MAX_TASKS)
              : page.tasks();
      tasks = found.stream().filter(change::appliesTo).toList();
      selected = found.size();
      more = page.next() != null;
      undecided = change == TaskChange.CANCEL ? operator.countUndecided(filter) : 0;
      fields = Links.fields(filter);
    }
    String label = TaskWords.label(change);
    if (tasks.isEmpty()) {
      throw new HttpError(
          400,
          label
              + " applies to none of the selected tasks as they are now."
              + (more ? " More may match: narrow the filter." : ""));
    }
    return new Page(
            label + ": " + Display.count(tasks.size(), "task"),
            "change",
            Map.of(
                "change",
                change,
                "tasks",
                tasks,
                "skipped",
                selected - tasks.size(),
                "more",
                more,
                "undecided",
                undecided,
                "filter",
                fields,
                "back",
                back))
        .still();
  }

  private static Set<String> keys(Form form) throws HttpError {
    Set<String> keys = new LinkedHashSet<>(form.all("task"));
    if (keys.isEmpty() || keys.size() > MAX_TASKS) {
      throw new HttpError(400, "Select at least one task, and at most 1,000.");
    }
    return keys;
  }

  /** A task that retries quickly is at another attempt by now, and must still be cancelled. */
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
      TaskChange change,
      List<TaskSummary> tasks,
      int selected,
      Attribution by,
      String back,
      StringJoiner message) {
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
    return new Redirect(next, message.toString(), applied == selected);
  }
}
