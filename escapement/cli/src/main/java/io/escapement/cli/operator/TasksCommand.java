package io.escapement.cli.operator;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.escapement.assembly.CommandFailure;
import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Key.Group;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.ReadLedger;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "tasks",
    description = {
      "Lists tasks by state, kind, tenant, source, id, subject, key or topic.",
      "Without --state, it lists outstanding tasks; with --source, --id-prefix, --subject or --key,"
          + " finished ones too."
    })
public final class TasksCommand extends ConfiguredCommand {

  private static final int DEFAULT_LIMIT = 50;

  @Mixin private SearchOptions search = new SearchOptions();

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of tasks to list. Default: " + DEFAULT_LIMIT)
  private int limit = DEFAULT_LIMIT;

  @Option(names = "--json", description = "Print the tasks and the cursor as one JSON object.")
  private boolean json;

  public TasksCommand() {
    super(Group.LEDGER);
  }

  @Override
  public Integer call() throws JsonProcessingException {
    if (limit < 1 || limit > OperatorLedger.MAX_BATCH) {
      throw CommandFailure.usageError(
          "--limit is %d; it must be from 1 to %d".formatted(limit, OperatorLedger.MAX_BATCH),
          null);
    }
    TaskFilter filter = search.filter(search.namesRequests() ? TaskSet.ALL : TaskSet.OUTSTANDING);
    FoundTasks found;
    try (ReadLedger ledger = new ReadLedger(config().ledger())) {
      found =
          FoundTasks.search(
              ledger.tasks(), filter.withTargetKeys(), search.after(), limit, FoundTasks.MAX_PAGES);
    } catch (LedgerException e) {
      throw InvalidArgument.explain(e);
    }
    if (json) {
      print(TasksJson.of(found));
    } else {
      print(found, filter.state());
    }
    return DONE;
  }

  private void print(FoundTasks found, TaskSet state) {
    if (!found.tasks().isEmpty()) {
      print(TaskTable.lines(found.tasks()));
    } else if (search.hasState() || state == TaskSet.ALL) {
      print("no tasks found");
    } else {
      print("no outstanding tasks found; --state all includes finished ones");
    }
    if (found.next() != null) {
      print(
          "",
          found.whyIncomplete() + " Next page" + sameSettings() + ":",
          "  escapement tasks"
              + (limit == DEFAULT_LIMIT ? "" : " --limit " + limit)
              + search.flagsAfter(found.next()));
    }
  }
}
