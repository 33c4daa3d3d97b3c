package io.escapement.cli.operator;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.LedgerException;
import io.escapement.ledger.Texts;

/** Tells an argument that the ledger has refused from a failure of the ledger. */
final class InvalidArgument {

  private static final String INVALID_PARAMETER = "22023";

  private InvalidArgument() {}

  static boolean caused(LedgerException e) {
    return INVALID_PARAMETER.equals(e.sqlState());
  }

  /** The ledger's own sentence for a refused argument; otherwise the same exception. */
  static RuntimeException explain(LedgerException e) {
    // The message starts with the call's name and the severity.
    return caused(e)
        ? new CommandFailure(
            TerminalText.line(Texts.oneLine(e).replaceFirst("^\\w+: [^:]+: ", "")), e)
        : e;
  }
}
