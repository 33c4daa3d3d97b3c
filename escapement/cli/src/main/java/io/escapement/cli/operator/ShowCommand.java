package io.escapement.cli.operator;

import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Key.Group;
import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.PayloadText;
import io.escapement.ledger.operations.ReadLedger;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "show",
    description = {
      "Shows the history of a request: its admission, its attempts and operator actions.",
      "Exits with 1 if the request is unknown."
    })
public final class ShowCommand extends ConfiguredCommand {

  @Parameters(paramLabel = "SOURCE", description = "The source of the request's event.")
  private String source = "";

  @Parameters(paramLabel = "ID", description = "The id of the request's event.")
  private String id = "";

  @Option(
      names = "--data",
      description =
          "Also show the first 16 KiB of each task's payload and result. Needs an operator, and is recorded.")
  private boolean data;

  public ShowCommand() {
    super(Group.LEDGER);
  }

  @Override
  public Integer call() {
    List<HistoryEntry> history;
    try (ReadLedger ledger = new ReadLedger(config().ledger())) {
      history = ledger.history(source, id);
    }
    history.forEach(entry -> print(line(entry)));
    if (history.isEmpty()) {
      print(
          "the ledger does not know %s from %s: it never arrived, was refused, or is past the replay window"
              .formatted(id, source));
    }
    if (data) {
      printData(history);
    }
    return history.isEmpty() ? FAILED : DONE;
  }

  private void printData(List<HistoryEntry> history) {
    try (OperatorLedger ledger = new OperatorLedger(config().ledger())) {
      for (long task :
          history.stream().map(HistoryEntry::task).filter(Objects::nonNull).distinct().toList()) {
        printData("payload of task " + task, ledger.payload(task, false, null));
        printData("result of task " + task, ledger.payload(task, true, null));
      }
    }
  }

  private void printData(String title, PayloadText text) {
    if (text.stored().isEmpty()) {
      print("\n" + title + ": none");
    } else {
      print("\n" + title + (text.cut() ? ", first 16 KiB:" : ":"));
      print(TerminalText.lines(text.formatted()).indent(2).stripTrailing());
    }
  }

  private static String line(HistoryEntry entry) {
    String at = entry.at() == null ? "now" : entry.at().truncatedTo(ChronoUnit.MILLIS).toString();
    String task = entry.task() == null ? "" : "task " + entry.task();
    String attempt = entry.attempt() == null ? "" : "attempt " + entry.attempt();
    String details =
        Stream.of(task, attempt, Objects.requireNonNullElse(entry.detail(), ""))
            .filter(part -> !part.isEmpty())
            .collect(Collectors.joining(", "));
    return "%-24s  %-14s  %s".formatted(at, entry.event(), TerminalText.lines(details));
  }
}
