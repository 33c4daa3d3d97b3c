package io.escapement.ledger.dispatch;

import java.sql.Connection;

/** An application's own way to begin and end transactions, such as Spring's transaction manager. */
public interface TransactionRunner {

  /** Statements of one transaction. */
  @FunctionalInterface
  interface Step {
    void run(Connection connection) throws Exception;
  }

  /**
   * Begins a transaction on this thread, runs the work, sends all pending writes to the database,
   * runs the last step on the same connection, and commits.
   *
   * @param work gets a connection without autocommit, on which no query has run in this transaction
   * @throws Exception whenever the transaction was not committed, or that is unknown. It has then
   *     ended. What a step throws is passed on, by itself or as a cause
   */
  void run(Step work, Step last) throws Exception;
}
