package io.escapement.spring;

import io.escapement.api.TaskHandler;
import io.escapement.dispatcher.execution.AttemptContext;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.ClassUtils;

/**
 * Warns once for each kind whose {@link TaskHandler} bean begins a Spring transaction. Its author
 * may believe that those writes happen once. Read-only transactions are harmless.
 */
final class OutsideTransactionWarning implements TransactionExecutionListener {

  private static final Logger LOG = LoggerFactory.getLogger(OutsideTransactionWarning.class);

  /** The handler's class name by kind. An entry is removed when its warning is logged. */
  private final Map<String, String> unwarned = new ConcurrentHashMap<>();

  private OutsideTransactionWarning(List<TaskHandler> handlers) {
    handlers.forEach(
        handler ->
            unwarned.put(
                String.valueOf(handler.kind()), ClassUtils.getUserClass(handler).getName()));
  }

  static void install(List<TaskHandler> handlers, Iterable<TransactionManager> managers) {
    if (!handlers.isEmpty()) {
      OutsideTransactionWarning warning = new OutsideTransactionWarning(handlers);
      managers.forEach(manager -> EndedTransactions.listen(manager, warning));
    }
  }

  @Override
  public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
    String kind = AttemptContext.currentKind();
    String handler = kind == null || transaction.isReadOnly() ? null : unwarned.remove(kind);
    if (handler != null) {
      String name = transaction.getTransactionName();
      LOG.warn(
          "the handler of kind '{}', {}, began a Spring transaction{} that commits by itself: its"
              + " writes are repeated by a retry and survive a cancellation. To commit them with the"
              + " task, make the handler an @OnTask method",
          kind,
          handler,
          name.isEmpty() ? "" : " in " + name);
    }
  }
}
