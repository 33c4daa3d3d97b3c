package io.escapement.spring;

import io.escapement.ledger.application.ApplicationCalls;
import io.escapement.tasks.ConnectionLender;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.TaskException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs calls in the caller's Spring transaction. Without one, each call commits by itself. */
final class JoinedCalls {

  private static final Logger LOG = LoggerFactory.getLogger(JoinedCalls.class);

  private final ApplicationTasks application;
  private final AtomicBoolean warnedOfWaiting = new AtomicBoolean();

  JoinedCalls(ApplicationTasks application) {
    this.application = application;
  }

  /** Runs a call that needs the kind of a record in the ledger. */
  <R> R runWithKind(Class<? extends Record> type, Function<Connection, R> call) {
    DeclaredKind<?> undeclared = application.undeclared(type);
    if (undeclared == null) {
      return run(call);
    }
    // The application is still starting, or its database was away. A second connection could wait
    // for ever in a full pool, so the kind is declared on the caller's.
    R result =
        run(
            connection -> {
              application.declareLate(undeclared, connection);
              return call.apply(connection);
            });
    afterCommit(() -> application.declared(type));
    return result;
  }

  <R> R run(Function<Connection, R> call) {
    ConnectionLender lender = lender();
    try {
      Connection connection = lender.borrow();
      try {
        return application.wakeUps().afterCommitOf(connection, () -> call.apply(connection));
      } finally {
        lender.giveBack(connection);
      }
    } catch (SQLException e) {
      throw new TaskException("can't reach the ledger: " + ApplicationCalls.explain(e), e);
    }
  }

  /** Lends one connection at a time, to the calling thread. */
  ConnectionLender lender() {
    return new Lender(application.database(), false);
  }

  /**
   * For a call that waits for a handler. It makes the request give up its connection, because
   * enough waiting requests would leave the handlers none.
   */
  ConnectionLender lenderForWaiting() {
    if (TransactionSynchronizationManager.isActualTransactionActive()
        && !warnedOfWaiting.getAndSet(true)) {
      LOG.warn(
          "awaitResult is called in the transaction {}, which keeps its connection, so that many"
              + " such calls leave the handlers none; call it outside of @Transactional (logged once)",
          TransactionSynchronizationManager.getCurrentTransactionName());
    }
    application.wakeUps().listen();
    return new Lender(application.database(), true);
  }

  private static final class Lender implements ConnectionLender {
    private final ApplicationDatabase database;
    private final boolean waits;
    private boolean own;
    private boolean switchedToAutoCommit;

    Lender(ApplicationDatabase database, boolean waits) {
      this.database = database;
      this.waits = waits;
    }

    @Override
    public Connection borrow() throws SQLException {
      own = false;
      switchedToAutoCommit = false;
      ConnectionHolder holder =
          TransactionSynchronizationManager.getResource(database.source())
                  instanceof ConnectionHolder bound
              ? bound
              : null;
      boolean ended = holder != null && EndedTransactions.contains(holder);
      Connection joined = ended ? null : callersConnection(database);
      if (joined != null) {
        return joined;
      }
      // Waiting for a second connection could hang in a pool that is exhausted by callers like
      // this.
      Connection idle = idleConnection(holder, ended);
      if (idle == null) {
        own = true;
        return database.withAutoCommit();
      }
      switchedToAutoCommit = !idle.getAutoCommit();
      idle.setAutoCommit(true);
      return idle;
    }

    /** A connection that the thread holds outside of a transaction; null if there is none. */
    private @Nullable Connection idleConnection(@Nullable ConnectionHolder holder, boolean ended)
        throws SQLException {
      if (holder != null && (ended || isOfScopeWithoutTransaction(holder))) {
        return holder.getConnection();
      }
      if (TransactionSynchronizationManager.isActualTransactionActive()) {
        return null;
      }
      if (waits) {
        EntityManagers.releaseIdleConnections(database.source());
        return null;
      }
      return EntityManagers.idleConnection(database.source());
    }

    /** In a scope such as SUPPORTS, JdbcTemplate keeps its connection until the scope ends. */
    private static boolean isOfScopeWithoutTransaction(ConnectionHolder holder)
        throws SQLException {
      return holder.getConnectionHandle() != null && holder.getConnection().getAutoCommit();
    }

    @Override
    public void giveBack(Connection connection) throws SQLException {
      if (own) {
        connection.close();
      } else if (switchedToAutoCommit) {
        connection.setAutoCommit(false);
      }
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
