package io.escapement.api;

import java.sql.Connection;

/**
 * A handler that writes its own tables, in the ledger's database, in the transaction that completes
 * its task. By default, each task takes one connection and one transaction.
 *
 * <p>The connection has the rights of the dispatcher's login. The writes are rolled back unless the
 * handler returns {@link HandlerResult.Done}, and also if the lease was lost or the task was
 * cancelled meanwhile.
 */
public non-sealed interface TransactionalHandler extends TaskHandler {
  /**
   * Does the work.
   *
   * @param connection belongs to the completing transaction: commit, rollback, close and a change
   *     of autocommit throw an exception
   */
  HandlerResult handle(Task task, Connection connection) throws Exception;

  /**
   * How many tasks may share a transaction, from 1 to 5,000. Sharing saves commits while tasks wait
   * for a thread; use it for handlers that take milliseconds.
   *
   * <p>Tasks of one tenant then run one after the other, and share locks, settings and {@code
   * now()}. If one fails, the others are rolled back and run again, which costs them no try.
   */
  default int tasksPerTransaction() {
    return 1;
  }

  /**
   * Whether tasks of different tenants may share a transaction, which makes groups larger. One
   * tenant's slow task then delays those of others, and they see each other's settings and
   * uncommitted writes.
   */
  default boolean acrossTenants() {
    return false;
  }
}
