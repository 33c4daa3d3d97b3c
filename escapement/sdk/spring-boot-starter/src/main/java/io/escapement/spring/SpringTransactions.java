package io.escapement.spring;

import io.escapement.config.ConfigException;
import io.escapement.ledger.dispatch.TransactionRunner;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs handlers in transactions of Spring's transaction manager. It sends no statement of its own:
 * the dispatcher sets the isolation level and the timeouts.
 */
final class SpringTransactions implements TransactionRunner {

  private static final Logger LOG = LoggerFactory.getLogger(SpringTransactions.class);

  /** The longest timeout that fits into JPA's milliseconds. */
  private static final int NO_TIMEOUT_SECONDS = (int) TimeUnit.DAYS.toSeconds(24);

  private static final ThreadLocal<TransactionStatus> CURRENT = new ThreadLocal<>();

  private final ApplicationDatabase database;
  private final PlatformTransactionManager manager;
  private final DefaultTransactionDefinition definition =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

  SpringTransactions(ApplicationDatabase database) {
    this.database = database;
    this.manager = database.manager();
    definition.setName("escapement");
    if (manager instanceof AbstractPlatformTransactionManager known
        && known.getDefaultTimeout() != TransactionDefinition.TIMEOUT_DEFAULT) {
      // The kind's timeout applies, not spring.transaction.default-timeout.
      definition.setTimeout(NO_TIMEOUT_SECONDS);
    }
  }

  @Override
  public void run(Step work, Step last) throws Exception {
    TransactionStatus status = manager.getTransaction(definition);
    Commit commit;
    try {
      CURRENT.set(status);
      Connection connection = connection();
      work.run(connection);
      requireCommittable(status);
      commit = new Commit(status, connection, last);
      // It has the lowest precedence and is registered last, so it runs after all listeners.
      TransactionSynchronizationManager.registerSynchronization(commit);
    } catch (Throwable e) {
      try {
        manager.rollback(status);
      } catch (RuntimeException second) {
        e.addSuppressed(second);
      }
      throw e;
    } finally {
      CURRENT.remove();
    }
    try {
      manager.commit(status);
    } catch (RuntimeException e) {
      if (!commit.committed) {
        throw e instanceof UndeclaredThrowableException && e.getCause() instanceof Exception checked
            ? checked
            : e;
      }
      LOG.error("a task is done, but a callback after its commit failed", e);
    }
    if (!commit.committed) {
      throw rollbackOnly();
    }
  }

  /**
   * Prepares the next task of a shared transaction: that task sees the writes of this one and
   * reloads its entities, as it would in a transaction of its own.
   */
  void endSharedTask() {
    TransactionStatus status = CURRENT.get();
    requireCommittable(status);
    status.flush();
    // A listener that waits for the commit may hold entities and change them.
    if (TransactionSynchronizationManager.getSynchronizations().stream()
        .allMatch(
            one ->
                one instanceof EndedTransactions.EndMark
                    || one instanceof ApplicationWakeUps.AfterCommit)) {
      EntityManagers.detachEntities();
    }
  }

  /** The connection of the transaction that the manager has just begun. */
  private Connection connection() throws SQLException {
    if (TransactionSynchronizationManager.isSynchronizationActive()
        && TransactionSynchronizationManager.getResource(database.source())
            instanceof ConnectionHolder holder
        && !holder.getConnection().getAutoCommit()) {
      // Otherwise a second manager of this DataSource would take the connection and commit it.
      holder.setSynchronizedWithTransaction(true);
      return holder.getConnection();
    }
    throw new ConfigException(
        "the transaction manager '%s' does not share its JDBC connection; use a"
                .formatted(database.managerName())
            + " JdbcTransactionManager, or a JpaTransactionManager with a JpaDialect, with"
            + " transaction synchronization");
  }

  private static void requireCommittable(TransactionStatus status) {
    if (status.isRollbackOnly()) {
      throw rollbackOnly();
    }
  }

  /** Not a TransactionException, because Spring skips the rollback after one of those. */
  private static IllegalStateException rollbackOnly() {
    return new IllegalStateException(
        "the transaction was marked rollback-only, for example by an exception of a @Transactional"
            + " method that the handler caught");
  }

  private static final class Commit implements TransactionSynchronization {
    private final TransactionStatus status;
    private final Connection connection;
    private final Step last;
    private boolean committed;

    Commit(TransactionStatus status, Connection connection, Step last) {
      this.status = status;
      this.connection = connection;
      this.last = last;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      requireCommittable(status);
      status.flush();
      try {
        last.run(connection);
      } catch (RuntimeException e) {
        throw e;
      } catch (Exception e) {
        throw new UndeclaredThrowableException(e);
      }
    }

    /**
     * If a listener throws a TransactionException, Spring does not roll back. It then turns
     * autocommit on, which would commit the writes without the task.
     */
    @Override
    public void afterCompletion(int outcome) {
      committed = outcome == STATUS_COMMITTED;
      try {
        if (!committed && !connection.isClosed() && !connection.getAutoCommit()) {
          connection.rollback();
        }
      } catch (SQLException e) {
        LOG.debug("no rollback; the connection is lost", e);
      }
    }
  }
}
