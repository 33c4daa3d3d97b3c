package io.escapement.ledger.admission;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The ledger's answer to one record of the commands topic. */
public sealed interface CommandAnswer {

  /**
   * Committed; the receipt is in the outbox.
   *
   * @param reason why the command was refused; null if it was not
   * @param results in the order of execution; empty if the command was refused
   */
  record Decided(CommandDecision decision, @Nullable String reason, List<CommandResult> results)
      implements CommandAnswer {}

  /** The position has moved past offsets without a record, or past a stored command. */
  record Passed() implements CommandAnswer {}

  /** Nothing was done, because another process has moved the position. Read it again. */
  record Fenced() implements CommandAnswer {}
}
