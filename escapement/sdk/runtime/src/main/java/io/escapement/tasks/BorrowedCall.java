package io.escapement.tasks;

import io.escapement.ledger.Sql;
import io.escapement.ledger.application.ApplicationCalls;
import java.sql.Connection;
import java.sql.SQLException;

/** A call of the ledger on a borrowed connection. */
final class BorrowedCall {

  private BorrowedCall() {}

  /** {@code action} follows "can't" in the message of a {@link TaskException}. */
  static <R> R run(ConnectionLender lender, String action, Sql.Statements<R> call) {
    try {
      Connection connection = lender.borrow();
      try {
        return call.run(connection);
      } finally {
        lender.giveBack(connection);
      }
    } catch (SQLException e) {
      throw new TaskException("can't " + action + ": " + ApplicationCalls.explain(e), e);
    }
  }
}
