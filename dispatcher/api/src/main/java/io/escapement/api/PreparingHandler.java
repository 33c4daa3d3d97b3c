package io.escapement.api;

import java.sql.Connection;

/**
 * A transactional handler that does slow work before its transaction begins, so that it holds no
 * connection and no lock meanwhile. Each task has a transaction of its own.
 */
public interface PreparingHandler extends TransactionalHandler {

  /** The writes that follow the slow work. */
  @FunctionalInterface
  interface Prepared {
    /** Runs in the completing transaction, like {@link TransactionalHandler#handle}. */
    HandlerResult write(Connection connection) throws Exception;
  }

  /** Runs without a transaction, and again for each retry. */
  Prepared prepare(Task task) throws Exception;

  @Override
  default HandlerResult handle(Task task, Connection connection) throws Exception {
    return prepare(task).write(connection);
  }
}
