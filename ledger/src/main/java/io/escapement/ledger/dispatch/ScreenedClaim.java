package io.escapement.ledger.dispatch;

/** The answer about one task of a claim that leaves out suspects. */
public sealed interface ScreenedClaim permits ClaimAnswer, Suspect {

  long task();
}
