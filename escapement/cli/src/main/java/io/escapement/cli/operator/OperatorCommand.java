package io.escapement.cli.operator;

import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Key.Group;
import io.escapement.ledger.operations.Attribution;
import io.escapement.ledger.operations.OperatorLedger;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Lists the tasks that need an operator, or changes them. */
abstract class OperatorCommand extends ConfiguredCommand {

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "Reason for the change, stored in escapement.actions with your login.")
  private @Nullable String reason;

  OperatorCommand() {
    super(Group.LEDGER);
  }

  final Attribution attribution() {
    return Attribution.because(reason);
  }

  /** Only one batch is run, because a task that fails again at once should be inspected first. */
  final void printBatch(Map<?, Integer> counts) {
    counts.forEach((result, tasks) -> print(tasks + " " + result));
    int total = counts.values().stream().mapToInt(Integer::intValue).sum();
    if (total == 0) {
      print("nothing to change");
    } else if (total == OperatorLedger.MAX_BATCH) {
      print("More tasks may match. Check them, and run the command again.");
    }
  }

  static String show(String source, String id) {
    return "escapement show "
        + (source.startsWith("-") || id.startsWith("-") ? "-- " : "")
        + TerminalText.shellWord(source)
        + " "
        + TerminalText.shellWord(id);
  }
}
