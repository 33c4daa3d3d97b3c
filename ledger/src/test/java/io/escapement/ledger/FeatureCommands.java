package io.escapement.ledger;

import java.util.SplittableRandom;

/** The commands of an optional feature, which a {@link LedgerScript} mixes with all others. */
interface FeatureCommands {

  /** Switches the feature on before a script's first command, so that short scripts meet it. */
  default void begin() {}

  /** Runs one command. */
  void apply(SplittableRandom random);
}
