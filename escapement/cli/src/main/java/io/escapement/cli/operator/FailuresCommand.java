package io.escapement.cli.operator;

import io.escapement.ledger.operations.Failure;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.OperatorLedger.RedriveResult;
import io.escapement.ledger.operations.ReadLedger;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "failures",
    description = {
      "Lists quarantined tasks and the failed attempts of the last ten minutes, by cause.",
      "With --redrive, quarantined tasks are retried, with all their tries."
    })
public final class FailuresCommand extends OperatorCommand {

  @Option(
      names = "--redrive",
      paramLabel = "FAILURE",
      description = "Retry the quarantined tasks of this failure. Its id starts its line.")
  private @Nullable String redrive;

  @Override
  public Integer call() {
    if (redrive != null) {
      try (OperatorLedger ledger = new OperatorLedger(config().ledger())) {
        Map<RedriveResult, Integer> counts = ledger.redriveAll(redrive, attribution());
        printBatch(counts);
        return counts.isEmpty() ? FAILED : DONE;
      }
    }
    List<Failure> failures;
    try (ReadLedger ledger = new ReadLedger(config().ledger())) {
      failures = ledger.failures();
    }
    for (Failure one : failures) {
      print(
          "%s  kind %s, channel %s: %s %s"
              .formatted(
                  one.failure(),
                  one.kind(),
                  one.channel(),
                  one.outcome() == null ? "quarantined by an operator" : one.outcome(),
                  TerminalText.line(one.cause())),
          "        %d quarantined, %d retried, %d given up; latest: %s"
              .formatted(
                  one.quarantined(),
                  one.retried(),
                  one.givenUp(),
                  show(one.latestSource(), one.latestId())));
    }
    failures.stream()
        .filter(one -> one.quarantined() > 0)
        .findFirst()
        .ifPresentOrElse(
            one -> print("", "Fix the cause, then: escapement failures --redrive " + one.failure()),
            () -> print(failures.isEmpty() ? "no failures" : "", "nothing is quarantined"));
    return DONE;
  }
}
