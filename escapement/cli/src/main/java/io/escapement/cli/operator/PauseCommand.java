package io.escapement.cli.operator;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.ChannelDefinition;
import io.escapement.ledger.Kind;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Suggestion;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.OperatorLedger.Scope;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Starts or ends a pause. Repeating either is a success. */
public abstract class PauseCommand extends OperatorCommand {

  @Command(
      name = "pause",
      description = {
        "Pauses the tasks of a kind, channel, queue or tenant.",
        "No new attempts start. Running attempts finish, and requests are still accepted."
      })
  public static final class Pause extends PauseCommand {
    @Override
    String apply(OperatorLedger ledger, Scope scope, String name) {
      return ledger.pause(scope, name, attribution()) ? "paused" : "already paused";
    }
  }

  @Command(
      name = "resume",
      description = {
        "Resumes the tasks of a paused kind, channel, queue or tenant.",
        "'escapement status' lists the pauses."
      })
  public static final class Resume extends PauseCommand {
    @Override
    String apply(OperatorLedger ledger, Scope scope, String name) {
      return ledger.resume(scope, name, attribution()) ? "resumed" : "not paused";
    }
  }

  @Parameters(index = "0", paramLabel = "SCOPE", description = "kind, channel, queue or tenant.")
  private String scopeWord = "";

  @Parameters(index = "1", paramLabel = "NAME", description = "Its name.")
  private String target = "";

  private PauseCommand() {}

  abstract String apply(OperatorLedger ledger, Scope scope, String name);

  @Override
  public final Integer call() {
    Scope scope = scope();
    String subject = scope.name().toLowerCase(Locale.ROOT) + " " + TerminalText.line(target);
    try (OperatorLedger ledger = new OperatorLedger(config().ledger())) {
      try {
        print(subject + ": " + apply(ledger, scope, target));
      } catch (LedgerException e) {
        if (InvalidArgument.caused(e)) {
          throw new CommandFailure("there is no " + subject + hint(ledger, scope), e);
        }
        throw e;
      }
    }
    return DONE;
  }

  private Scope scope() {
    for (Scope scope : Scope.values()) {
      if (scope.name().equalsIgnoreCase(scopeWord)) {
        return scope;
      }
    }
    throw CommandFailure.usageError(
        "SCOPE is '%s'; use kind, channel, queue or tenant".formatted(TerminalText.line(scopeWord)),
        null);
  }

  private String hint(OperatorLedger ledger, Scope scope) {
    return switch (scope) {
      case KIND -> hint(ledger.kinds().stream().map(Kind::name).toList(), "kinds");
      case CHANNEL ->
          hint(ledger.channels().stream().map(ChannelDefinition::name).toList(), "channels");
      case QUEUE -> hint(ledger.queues(), "queues");
      case TENANT -> hint(List.of(), "budgets");
    };
  }

  private String hint(List<String> known, String view) {
    String similar = Suggestion.didYouMean(target, known);
    return similar.isEmpty() ? "; the view escapement." + view + " lists the names" : similar;
  }
}
