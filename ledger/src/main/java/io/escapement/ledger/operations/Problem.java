package io.escapement.ledger.operations;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A condition that needs an operator.
 *
 * @param problem a fixed name for programs, for example NO_RELAY
 * @param since null if it is not known
 * @param detail a sentence for people
 * @param nextStep what to do, mostly a command
 */
public record Problem(
    Severity severity,
    String problem,
    String subject,
    @Nullable Instant since,
    String detail,
    String nextStep) {

  public enum Severity {
    /** Something is wrong; the rest goes on. */
    LOOK,
    /** Work stands still, or will soon. */
    ACT
  }
}
