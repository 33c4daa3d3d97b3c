package io.escapement.ledger;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * Statements that run first in the transaction of another part's call, and in its round trip.
 *
 * <p>An application shares it with the class loader of its embedded server, so it has only the
 * JDK's types.
 */
public interface Prelude {
  /** Each ends with a semicolon. The first sets the role. */
  String statements();

  /** Binds the first parameters, and returns their number. */
  int bind(PreparedStatement statement) throws SQLException;

  /** Gets the results of all queries of the transaction. They are closed afterwards. */
  void committed(List<ResultSet> results) throws SQLException;

  /** The server has refused the transaction. Without either call, its outcome is unknown. */
  default void rolledBack() {}
}
