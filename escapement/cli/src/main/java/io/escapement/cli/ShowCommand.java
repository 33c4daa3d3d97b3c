package io.escapement.cli;

import io.escapement.config.Key.Group;
import io.escapement.ledger.operations.HistoryEntry;
import io.escapement.ledger.operations.ReadLedger;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "show",
    description = {
      "Shows what became of a request: its acceptance, every attempt, and what operators did.",
      "Exits with 1 if nothing is known of it."
    })
final class ShowCommand extends ConfiguredCommand {

  @Parameters(paramLabel = "SOURCE", description = "The source of the request's event.")
  private String source = "";

  @Parameters(paramLabel = "ID", description = "The id of the request's event.")
  private String id = "";

  ShowCommand() {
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
          "the ledger does not know "
              + id
              + " of "
              + source
              + ": it never arrived, was refused for lack of room, or was forgotten");
    }
    return history.isEmpty() ? FAILED : DONE;
  }

  private static String line(HistoryEntry entry) {
    String at = entry.at() == null ? "now" : entry.at().truncatedTo(ChronoUnit.MILLIS).toString();
    String task = entry.task() == null ? "" : "task " + entry.task();
    String attempt = entry.attempt() == null ? "" : "attempt " + entry.attempt();
    return "%-24s  %-14s  %s"
        .formatted(
            at,
            entry.event(),
            String.join(
                ", ",
                List.of(task, attempt, Objects.requireNonNullElse(entry.detail(), "")).stream()
                    .filter(part -> !part.isEmpty())
                    .toList()));
  }
}
