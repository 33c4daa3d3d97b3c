package io.escapement.ledger.dispatch;

/** How a transaction of handlers has ended. Unless it is committed, its attempts have not ended. */
public sealed interface CompletionAnswer {

  /** All tasks are done. */
  record Committed() implements CompletionAnswer {}

  /** Rolled back: one of the tasks has lost its lease or is cancelled. */
  record Refused() implements CompletionAnswer {}

  /** Rolled back to avoid a deadlock: another transaction has locked one of the tasks. */
  record GaveWay() implements CompletionAnswer {}

  /**
   * The work or the database has failed. If the commit's answer was lost, the tasks may be done.
   *
   * @param deadlock whether PostgreSQL chose this transaction to end a deadlock
   */
  record Aborted(Throwable cause, boolean deadlock) implements CompletionAnswer {}
}
