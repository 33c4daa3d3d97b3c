package io.escapement.client;

import org.jspecify.annotations.Nullable;

/**
 * What became of a request.
 *
 * @param detail the error of a task that failed or, if it is open, why outcomes could not be read;
 *     null if there is none
 */
public record Outcome(Receipt receipt, State state, @Nullable String detail) {

  /** If a request has several tasks, the first that is not done counts. */
  public enum State {
    DONE,
    FAILED,
    CANCELLED,
    /** The recipient does not want it, or has no channel for it. */
    SUPPRESSED,
    /** It is unknown whether the provider accepted the call. An operator must resolve it. */
    PARKED,
    /** It does not run until an operator retries it. */
    QUARANTINED,
    /** The request was not accepted; see the receipt. */
    NOT_ACCEPTED,
    /** It has not ended in the given time, or it has no receipt yet and may be accepted. */
    OPEN
  }
}
