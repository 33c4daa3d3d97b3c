package io.escapement.tasks;

import java.sql.Connection;
import java.sql.SQLException;

/** Gives each call of {@link Tasks} the connection of the current transaction; for frameworks. */
@FunctionalInterface
public interface ConnectionLender {

  Connection borrow() throws SQLException;

  /** Called after each call, also a failed one. Does nothing by default. */
  default void giveBack(Connection connection) throws SQLException {}
}
