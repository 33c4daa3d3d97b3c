package io.escapement.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Knows whether the transaction of a thread's connection has ended. While callbacks such as
 * AFTER_COMMIT listeners run, Spring reports it as active, but won't commit it again.
 */
record EndedTransactions(DataSource source) implements TransactionExecutionListener {

  /** Weak, because no callback is certain to come when a connection is released. */
  private static final ThreadLocal<Set<ConnectionHolder>> ENDED =
      ThreadLocal.withInitial(() -> Collections.newSetFromMap(new WeakHashMap<>(4)));

  static boolean contains(ConnectionHolder holder) {
    return ENDED.get().contains(holder);
  }

  /** Replaces the manager's list, because other threads may be reading the old one. */
  static void listen(TransactionManager manager, TransactionExecutionListener listener) {
    if (manager instanceof ConfigurableTransactionManager configurable) {
      List<TransactionExecutionListener> listeners =
          new ArrayList<>(configurable.getTransactionExecutionListeners());
      listeners.add(listener);
      configurable.setTransactionExecutionListeners(listeners);
    }
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    if (failure == null
        && transaction.isNewTransaction()
        && TransactionSynchronizationManager.isSynchronizationActive()
        && TransactionSynchronizationManager.getResource(source)
            instanceof ConnectionHolder holder) {
      ENDED.get().remove(holder);
      TransactionSynchronizationManager.registerSynchronization(new EndMark(holder));
    }
  }

  /** Runs before the application's callbacks. */
  record EndMark(ConnectionHolder holder) implements TransactionSynchronization {
    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }

    @Override
    public void afterCommit() {
      ENDED.get().add(holder);
    }

    @Override
    public void afterCompletion(int status) {
      if (status == STATUS_ROLLED_BACK) {
        ENDED.get().add(holder);
      }
    }
  }
}
