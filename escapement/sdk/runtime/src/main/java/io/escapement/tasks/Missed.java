package io.escapement.tasks;

/** Which of the occurrences that a schedule has missed during an outage run afterwards. */
public enum Missed {
  /** Only the latest. */
  LATEST,
  /** None. */
  NONE,
  /** All within the ledger's replay window, in turn. */
  ALL
}
