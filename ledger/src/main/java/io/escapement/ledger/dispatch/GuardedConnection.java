package io.escapement.ledger.dispatch;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A connection on which a handler can read and write, but not end the transaction. Neither it nor
 * its statements outlive the transaction, because the next task may follow on the same connection.
 */
final class GuardedConnection implements InvocationHandler {

  private static final Set<String> REFUSED =
      Set.of("commit", "rollback", "setAutoCommit", "close", "abort", "unwrap", "setReadOnly");

  private static final int MAX_STATEMENTS = 100;

  private final Connection connection;
  private final List<Statement> statements = new ArrayList<>();
  private boolean changed;
  private volatile boolean ended;

  GuardedConnection(Connection connection) {
    this.connection = connection;
  }

  Connection proxy() {
    return (Connection)
        Proxy.newProxyInstance(
            GuardedConnection.class.getClassLoader(), new Class<?>[] {Connection.class}, this);
  }

  @Override
  public @Nullable Object invoke(Object proxy, Method method, Object @Nullable [] arguments)
      throws Throwable {
    String name = method.getName();
    if (REFUSED.contains(name)) {
      throw new SQLException(
          name
              + " is not allowed: a handler's writes are committed with the completion of its task");
    } else if (ended && name.equals("isClosed")) {
      return true;
    } else if (ended && method.getDeclaringClass() != Object.class) {
      throw new SQLException(
          "the handler's transaction has ended; use the connection only until the handler returns");
    }
    try {
      Object result = method.invoke(connection, arguments);
      note(name, result);
      return result;
    } catch (InvocationTargetException e) {
      throw e.getCause() == null ? e : e.getCause();
    }
  }

  private synchronized void note(String method, @Nullable Object result) throws SQLException {
    changed |= method.startsWith("set");
    if (result instanceof Statement statement) {
      if (!statements.isEmpty() && statements.getLast().isClosed()) {
        statements.removeLast();
      }
      changed |= statements.size() == MAX_STATEMENTS;
      if (!changed) {
        statements.add(statement);
      }
    }
  }

  /** Returns false if the connection has state that only its pool can undo. */
  synchronized boolean end() throws SQLException {
    ended = true;
    for (Statement statement : statements) {
      statement.close();
    }
    return !changed;
  }
}
