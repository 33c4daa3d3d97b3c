package io.escapement.cli.operator;

import io.escapement.cli.base.ConfiguredCommand;
import io.escapement.config.Key.Group;
import io.escapement.ledger.operations.AuditStep;
import io.escapement.ledger.operations.ReadLedger;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "audit",
    description = {
      "Checks all rows of the ledger and prints the inconsistencies.",
      "Checks budgets and outstanding tasks first, then the history. Exits with 1 if it finds any."
    })
public final class AuditCommand extends ConfiguredCommand {

  @Option(
      names = "--from",
      paramLabel = "ID",
      defaultValue = "0",
      description = "Check the history from this id, to resume an earlier audit. Default: 0")
  private long from;

  private int found;

  public AuditCommand() {
    super(Group.LEDGER);
  }

  @Override
  public Integer call() {
    try (ReadLedger ledger = new ReadLedger(config().ledger())) {
      ledger.audit(from, this::show);
      print(found == 0 ? "audit: nothing found" : "audit: found " + found);
      return found == 0 ? DONE : FAILED;
    }
  }

  private void show(AuditStep step) {
    found += step.found().size();
    step.found().forEach(one -> print(one.invariant() + ": " + one.detail()));
    if (step.next() > from && step.next() < step.end()) {
      progress("checked up to id " + step.next() + " of " + step.end());
    }
  }
}
