package io.escapement.spring;

import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.tasks.Cancellation;
import io.escapement.tasks.Rescheduling;
import io.escapement.tasks.ScheduledTask;
import io.escapement.tasks.TaskException;
import io.escapement.tasks.TaskOptions;
import io.escapement.tasks.TaskStatus;
import io.escapement.tasks.Tasks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Joins the caller's Spring transaction. Without one, each call commits by itself. */
final class SpringTasks implements Tasks {

  private final ApplicationTasks application;

  SpringTasks(ApplicationTasks application) {
    this.application = application;
  }

  @Override
  public ScheduledTask schedule(Record task, TaskOptions options) {
    Class<? extends Record> type = task.getClass();
    if (!application.isUndeclared(type)) {
      return call(tasks -> tasks.schedule(task, options));
    }
    // The application is still starting, or its database was away. A second connection could wait
    // for ever in a full pool, so the kind is declared on the caller's.
    ScheduledTask scheduled =
        onConnection(
            connection -> {
              application.jdbc().kind(type).declare(connection);
              return application.jdbc().on(connection).schedule(task, options);
            });
    afterCommit(() -> application.declared(type));
    return scheduled;
  }

  @Override
  public Cancellation cancel(Class<? extends Record> kind, Object id) {
    return call(tasks -> tasks.cancel(kind, id));
  }

  @Override
  public Rescheduling reschedule(Class<? extends Record> kind, Object id, Duration delay) {
    return call(tasks -> tasks.reschedule(kind, id, delay));
  }

  @Override
  public Rescheduling reschedule(Class<? extends Record> kind, Object id, Instant dueAt) {
    return call(tasks -> tasks.reschedule(kind, id, dueAt));
  }

  @Override
  public <T extends Record> Optional<TaskStatus<T>> find(Class<T> kind, Object id) {
    return call(tasks -> tasks.find(kind, id));
  }

  private <R> R call(Function<Tasks, R> call) {
    return onConnection(connection -> call.apply(application.jdbc().on(connection)));
  }

  private <R> R onConnection(Function<Connection, R> call) {
    ApplicationDatabase database = application.database();
    try {
      // A second connection could wait in a pool that is full of such callers.
      if (TransactionSynchronizationManager.getResource(database.source())
              instanceof ConnectionHolder holder
          && EndedTransactions.contains(holder)) {
        return committed(holder.getConnection(), call);
      }
      Connection joined = callersConnection(database);
      if (joined != null) {
        return call.apply(joined);
      }
      try (Connection own = database.withAutoCommit()) {
        return call.apply(own);
      }
    } catch (SQLException e) {
      throw new TaskException("can't reach the ledger: " + ApplicationCalls.explain(e), e);
    }
  }

  private static <R> R committed(Connection connection, Function<Connection, R> call)
      throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(true);
    try {
      return call.apply(connection);
    } finally {
      connection.setAutoCommit(autoCommit);
    }
  }

  /** Returns null if the caller has no transaction. */
  private static @Nullable Connection callersConnection(ApplicationDatabase database)
      throws SQLException {
    boolean begun = TransactionSynchronizationManager.isActualTransactionActive();
    boolean synchronizes = TransactionSynchronizationManager.isSynchronizationActive();
    if (begun != synchronizes) {
      // A scope such as SUPPORTS without a transaction, or a callback after a failed commit.
      return null;
    }
    // If neither is set, a manager without synchronization may still have bound a connection.
    Connection bound =
        TransactionSynchronizationManager.getResource(database.source())
                instanceof ConnectionHolder holder
            ? holder.getConnection()
            : null;
    if (begun && (bound == null || bound.getAutoCommit())) {
      throw new IllegalTransactionStateException(
          "Tasks can't join this transaction: it is not one of the manager '%s'; call"
                  .formatted(database.managerName())
              + " it in a transaction of that manager, or set "
              + ApplicationDatabase.PROPERTY);
    }
    return bound;
  }

  private static void afterCommit(Runnable action) {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            private boolean undone;

            @Override
            public void savepointRollback(Object savepoint) {
              undone = true;
            }

            @Override
            public void afterCommit() {
              if (!undone) {
                action.run();
              }
            }
          });
    } else {
      action.run();
    }
  }
}
