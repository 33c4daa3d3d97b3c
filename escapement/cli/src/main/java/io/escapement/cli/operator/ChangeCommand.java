package io.escapement.cli.operator;

import static io.escapement.cli.operator.TerminalText.count;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.TaskChange;
import io.escapement.ledger.operations.TaskChange.Result;
import io.escapement.ledger.operations.TaskSelection;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSet;
import io.escapement.ledger.search.TaskSummary;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Changes the tasks of a request, tasks by their numbers, or a selection, in one transaction. */
public abstract class ChangeCommand extends OperatorCommand {

  private static final String TARGETS =
      "Give SOURCE ID, or --task, or filters. With filters, it prints the count and changes"
          + " nothing until you add --yes and --reason; at most 10,000 tasks at a time.";
  private static final String EXIT = "Exits with 1 if nothing was changed, or a task was locked.";

  private static final int PREVIEWED = 5;

  @Command(
      name = "cancel",
      description = {
        "Cancels tasks. A running attempt is not undone.",
        TARGETS,
        "Without --state, filters select outstanding tasks; --state failed selects failed records.",
        EXIT
      })
  public static final class Cancel extends ChangeCommand {
    public Cancel() {
      super(TaskChange.CANCEL, "cancel", TaskSet.OUTSTANDING);
    }
  }

  @Command(
      name = "retry",
      description = {
        "Runs quarantined or failed tasks again.",
        "A failed task is final, so its request gets a new task under the same id.",
        TARGETS,
        "Without --state, filters select quarantined tasks; --state failed selects failed ones.",
        EXIT
      })
  public static final class Retry extends ChangeCommand {
    public Retry() {
      super(TaskChange.RETRY, "retry", TaskSet.QUARANTINED);
    }
  }

  @Command(
      name = "run-now",
      description = {
        "Makes scheduled or retrying tasks due now.",
        "Pauses, limits and the order of a key still apply.",
        TARGETS,
        "Without --state, filters select waiting tasks.",
        EXIT
      })
  public static final class RunNow extends ChangeCommand {
    public RunNow() {
      super(TaskChange.RUN_NOW, "run-now", TaskSet.WAITING);
    }
  }

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "SOURCE",
      description = "The source of a request.")
  private @Nullable String source;

  @Parameters(index = "1", arity = "0..1", paramLabel = "ID", description = "Its id.")
  private @Nullable String id;

  @Option(
      names = "--task",
      paramLabel = "N",
      description = "A task's number, as 'escapement tasks' prints it. Can be repeated.")
  private List<Long> numbers = List.of();

  @Mixin private SearchOptions search = new SearchOptions();

  @Option(names = "--yes", description = "Change the tasks that the filters select.")
  private boolean confirmed;

  private final TaskChange change;
  private final String name;
  private final TaskSet defaultState;
  private final ChangeCounts counts = new ChangeCounts();

  private ChangeCommand(TaskChange change, String name, TaskSet defaultState) {
    this.change = change;
    this.name = name;
    this.defaultState = defaultState;
  }

  @Override
  public final Integer call() {
    checkArguments();
    TaskFilter filter = search.filter(defaultState);
    try (OperatorLedger ledger = new OperatorLedger(config().ledger())) {
      if (source != null && id != null) {
        changeRequest(ledger, source, id);
      } else if (!numbers.isEmpty()) {
        changeNamed(ledger, numbered(ledger));
      } else {
        changeSelection(ledger, filter);
      }
    } catch (LedgerException e) {
      throw InvalidArgument.explain(e);
    }
    return counts.succeeded() ? DONE : FAILED;
  }

  private void checkArguments() {
    if (source != null && id == null) {
      throw usage("give a request as SOURCE ID, or a task as --task N");
    }
    long targets =
        Stream.of(source != null, !numbers.isEmpty(), search.hasFilter()).filter(is -> is).count();
    if (targets != 1) {
      throw usage(
          (targets == 0 ? "give" : "give only one of")
              + " SOURCE ID, --task N, or filters such as --kind and --state");
    }
    if (search.after() != null && !search.hasFilter()) {
      throw usage("--after continues a selection; give its filters, or omit it");
    }
    String reason = attribution().reason();
    if (search.hasFilter() && confirmed && (reason == null || reason.isBlank())) {
      throw usage("a selection needs a reason; add --reason TEXT");
    }
  }

  private static CommandFailure usage(String message) {
    return CommandFailure.usageError(message, null);
  }

  private void changeRequest(OperatorLedger ledger, String source, String id) {
    // The history is read first, so that a request that is decided meanwhile is not missed.
    List<HistoryEntry> history = ledger.history(source, id);
    if (change != TaskChange.RETRY
        && history.stream().anyMatch(entry -> entry.event().equals("ENQUEUED"))) {
      for (Result result :
          UndecidedRequests.change(ledger, change, source, id, attribution().reason())) {
        counts.add(result);
        print(TerminalText.line(id) + ": " + result.text());
      }
      return;
    }
    List<TaskSummary> tasks = ledger.tasks().ofRequest(source, id);
    if (tasks.isEmpty()) {
      String request = TerminalText.line(id + " from " + source);
      throw new CommandFailure(
          history.isEmpty()
              ? "the ledger does not know %s; search with: escapement tasks %s"
                  .formatted(request, TerminalText.option("--id-prefix", id))
              : "%s has no task; see why: %s".formatted(request, show(source, id)));
    }
    // Leave out tasks that were retried as a copy: the id refers to the latest copy.
    List<TaskSummary> current = tasks.stream().filter(task -> task.copyId() == null).toList();
    changeNamed(ledger, current.isEmpty() ? tasks : current);
  }

  private List<TaskSummary> numbered(OperatorLedger ledger) {
    Set<Long> missing = new LinkedHashSet<>(numbers);
    List<TaskSummary> tasks = ledger.tasks().numbered(List.copyOf(missing));
    tasks.forEach(task -> missing.remove(task.task()));
    if (!missing.isEmpty()) {
      throw new CommandFailure(
          "there is no task %d, so nothing was changed; escapement tasks lists the numbers"
              .formatted(missing.iterator().next()));
    }
    return tasks;
  }

  /** Prints a line for each task. */
  private void changeNamed(OperatorLedger ledger, List<TaskSummary> tasks) {
    List<String> results = apply(ledger, tasks);
    for (int i = 0; i < tasks.size(); i++) {
      TaskSummary task = tasks.get(i);
      String label = task.id() + (tasks.size() == 1 ? "" : " (task " + task.task() + ")");
      print(TerminalText.line(label) + ": " + results.get(i));
    }
  }

  /** Changes the tasks whose states allow that, and describes the result of each. */
  private List<String> apply(OperatorLedger ledger, List<TaskSummary> tasks) {
    List<TaskSummary> applicable = tasks.stream().filter(change::appliesTo).toList();
    Iterator<TaskChange.Answer> answers =
        ledger.change(change, applicable, attribution()).iterator();
    List<String> results = new ArrayList<>();
    for (TaskSummary task : tasks) {
      results.add(countResult(task, change.appliesTo(task) ? answers.next() : null));
    }
    return results;
  }

  private String countResult(TaskSummary task, TaskChange.@Nullable Answer answer) {
    if (answer == null) {
      counts.skip(obstacle(task));
      String copy = task.copyId();
      return ChangeCounts.skipped(obstacle(task))
          + (copy == null ? "" : ": " + show(task.source(), copy));
    }
    counts.add(answer.result());
    return answer.result().text()
        + (answer.copy() == null ? "" : ": " + show(task.source(), answer.copy()));
  }

  private static String obstacle(TaskSummary task) {
    return task.copyId() == null ? TaskTable.state(task) : "failed and already retried";
  }

  private void changeSelection(OperatorLedger ledger, TaskFilter filter) {
    if (change == TaskChange.CANCEL) {
      cancelUndecided(ledger, filter);
    }
    // All of it is read first: a changed task could move to a later page, and be found again.
    FoundTasks found =
        FoundTasks.search(
            ledger.tasks(), filter, search.after(), OperatorLedger.MAX_BATCH, FoundTasks.MAX_PAGES);
    TaskPage page = new TaskPage(found.tasks(), found.next());
    boolean reordered = TaskSelection.dependsOnTheRest(change, page);
    if (reordered) {
      List<TaskSummary> first =
          TaskSelection.first(change, ledger.tasks(), filter, page, OperatorLedger.MAX_BATCH);
      found =
          new FoundTasks(first, first.size() < OperatorLedger.MAX_BATCH ? null : page.next(), true);
    }
    List<TaskSummary> applicable = found.tasks().stream().filter(change::appliesTo).toList();
    if (found.tasks().isEmpty()) {
      print(
          noneFound(filter)
              + (filter.key() != null && filter.topic() == null
                  ? "; for the target key of records, add --topic"
                  : ""));
    } else if (!confirmed && !applicable.isEmpty()) {
      preview(found, applicable);
      throw new CommandFailure(
          "nothing was changed; to change %s, add --yes and --reason TEXT"
              .formatted(count(applicable.size(), "task")));
    } else if (found.tasks().size() == 1) {
      changeNamed(ledger, found.tasks());
    } else {
      apply(ledger, found.tasks());
      print(counts.lines());
    }
    if (found.next() != null && reordered) {
      print("", found.whyIncomplete() + " Run the same command again.");
    } else if (found.next() != null) {
      print(
          "",
          found.whyIncomplete() + " Continue" + sameSettings() + ":",
          "  escapement " + name + search.flagsAfter(found.next()));
    }
  }

  private void cancelUndecided(OperatorLedger ledger, TaskFilter filter) {
    long requests =
        confirmed ? ledger.cancelUndecided(filter, attribution()) : ledger.countUndecided(filter);
    if (requests > 0 && confirmed) {
      counts.addUnlisted();
      print(count(requests, "undecided request") + ": cancelled");
    } else if (requests > 0) {
      print(count(requests, "undecided request") + " would be cancelled with --yes");
    }
  }

  private String noneFound(TaskFilter filter) {
    TaskSet state = filter.state();
    return "no %stasks found".formatted(state == TaskSet.ALL ? "" : state.word() + " ")
        + ((change == TaskChange.RETRY || (change == TaskChange.CANCEL && filter.topic() != null))
                && !search.hasState()
            ? "; --state failed selects failed ones"
            : "");
  }

  private void preview(FoundTasks found, List<TaskSummary> applicable) {
    boolean all = applicable.size() <= PREVIEWED;
    print(
        count(applicable.size(), "task")
            + " would be changed"
            + (all ? ":" : "; the first " + PREVIEWED + ":"));
    print(TaskTable.lines(all ? applicable : applicable.subList(0, PREVIEWED)));
    found.tasks().stream()
        .filter(task -> !change.appliesTo(task))
        .forEach(task -> counts.skip(obstacle(task)));
    print(counts.lines());
    if (found.next() != null) {
      print(found.whyIncomplete() + " With --yes, it prints the command for the rest.");
    }
  }
}
