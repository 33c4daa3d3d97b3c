package io.escapement.ledger.dispatch;

import java.sql.Connection;
import java.util.List;

/** Work that writes its own tables in the transaction that completes its tasks. */
@FunctionalInterface
public interface TransactionalWork {
  /**
   * Runs in the completing transaction, which an exception rolls back.
   *
   * @param connection refuses to end the transaction
   * @return a COMPLETED observation for each task that was done
   */
  List<Observation> run(Connection connection) throws Exception;
}
