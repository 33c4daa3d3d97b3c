package io.escapement.ledger.search;

import java.util.Locale;

/** The statuses that a list shows: one {@link ListedStatus}, or a group of them. */
public enum TaskSet {
  ALL,
  /** Not finished. */
  OUTSTANDING,
  /** Scheduled, retrying or parked. */
  WAITING,
  /** Scheduled or retrying, and past the due time. */
  DUE,
  SCHEDULED,
  RUNNING,
  RETRYING,
  PARKED,
  QUARANTINED,
  /** Done, failed, cancelled or suppressed. */
  FINISHED,
  DONE,
  FAILED,
  CANCELLED,
  SUPPRESSED;

  /** Its name in SQL, in URLs and on the command line. */
  public String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
