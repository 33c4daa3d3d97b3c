package io.escapement.cli.operator;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.OperatorLedger.Resolution;
import io.escapement.ledger.operations.OperatorLedger.ResolveResult;
import io.escapement.ledger.operations.ParkedCall;
import io.escapement.ledger.operations.ReadLedger;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "settle",
    description = {
      "Lists parked calls: it is unknown whether the provider accepted them.",
      "Look up each call at the provider. Then use --accepted, --send-again or --give-up."
    })
public final class SettleCommand extends OperatorCommand {

  private static final int SHOWN = 20;

  static final class Answer {
    private Resolution resolution = Resolution.DONE;

    @Option(names = "--accepted", description = "The provider accepted it: mark the task as done.")
    void accepted(boolean chosen) {
      resolution = Resolution.DONE;
    }

    @Option(names = "--send-again", description = "It was certainly not accepted: send it again.")
    void sendAgain(boolean chosen) {
      resolution = Resolution.RETRY;
    }

    @Option(names = "--give-up", description = "It is still unknown: mark the task as failed.")
    void giveUp(boolean chosen) {
      resolution = Resolution.FAILED;
    }
  }

  @ArgGroup private @Nullable Answer answer;

  @Parameters(arity = "0..*", paramLabel = "TASK", description = "The tasks to list or resolve.")
  private List<Long> tasks = List.of();

  @Option(names = "--all", description = "Apply to all matching calls.")
  private boolean all;

  @Option(names = "--channel", paramLabel = "NAME", description = "Only calls of this channel.")
  private @Nullable String channel;

  @Option(names = "--outcome", paramLabel = "NAME", description = "Only calls with this outcome.")
  private @Nullable String outcome;

  @Override
  public Integer call() {
    if (answer == null) {
      list();
      return DONE;
    }
    if (all == !tasks.isEmpty()) {
      throw CommandFailure.usageError("give either task ids or --all", null);
    }
    int exit = DONE;
    try (OperatorLedger ledger = new OperatorLedger(config().ledger())) {
      if (all) {
        printBatch(ledger.resolveAll(channel, outcome, answer.resolution, attribution()));
      }
      for (long task : tasks) {
        ResolveResult result = ledger.resolve(task, answer.resolution, attribution());
        print(task + " " + result);
        if (result == ResolveResult.NOT_FOUND || result == ResolveResult.NOT_PARKED) {
          exit = FAILED;
        }
      }
    }
    return exit;
  }

  private void list() {
    List<ParkedCall> calls;
    try (ReadLedger ledger = new ReadLedger(config().ledger())) {
      calls = ledger.parkedCalls(tasks, channel, outcome, SHOWN + 1);
    }
    if (calls.isEmpty()) {
      print("nothing to resolve");
      return;
    }
    for (ParkedCall call : calls.subList(0, Math.min(SHOWN, calls.size()))) {
      print(
          "task %d: channel %s, %s, first sent %s"
              .formatted(call.task(), call.channel(), call.outcome(), call.firstSentAt()),
          "  look up at the provider: key "
              + call.idempotencyKey()
              + (call.messageId() == null
                  ? ""
                  : ", message " + TerminalText.line(call.messageId())),
          "  " + show(call.source(), call.id()));
    }
    if (calls.size() > SHOWN) {
      print("more calls are parked; filter with --channel or --outcome");
    }
    print(
        """

        Then record what you found:
          escapement settle %1$s --accepted     accepted: mark the task as done
          escapement settle %1$s --send-again   certainly not accepted: send it again
          escapement settle %1$s --give-up      still unknown: mark the task as failed
        To resolve all calls of a channel, replace the task by: --all --channel %2$s"""
            .formatted(calls.getFirst().task(), calls.getFirst().channel()));
  }
}
