package io.escapement.spring;

import io.escapement.api.BatchHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.PreparingHandler;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import io.escapement.dispatcher.execution.ManagedHandler;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.TypedHandler;
import io.escapement.tasks.UnreadablePayloadException;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Calls an {@link OnTask} method through the proxy of its bean. */
abstract class MethodHandler implements TransactionalHandler, ManagedHandler, TypedHandler {

  private static final HandlerResult DONE = HandlerResult.done(null);

  final TaskMethod declared;
  private final BeanMethod.Invoker invoker;
  private final DeclaredKind<?> kind;
  private final SpringTransactions transactions;

  private MethodHandler(
      TaskMethod declared, Object bean, DeclaredKind<?> kind, SpringTransactions transactions) {
    this.declared = declared;
    this.invoker =
        declared
            .source()
            .on(bean, declared.form() == TaskMethod.Form.SINGLE && declared.returnsValues());
    this.kind = kind;
    this.transactions = transactions;
  }

  static MethodHandler of(
      TaskMethod method, Object bean, DeclaredKind<?> kind, SpringTransactions transactions) {
    return switch (method.form()) {
      case SINGLE -> new SingleMethod(method, bean, kind, transactions);
      case BATCH -> new BatchMethod(method, bean, kind, transactions);
      case SLOW_WORK_FIRST -> new SlowMethod(method, bean, kind, transactions);
    };
  }

  @Override
  public String kind() {
    return kind.name();
  }

  @Override
  public DeclaredKind<?> declaredKind() {
    return kind;
  }

  @Override
  public SpringTransactions transactions() {
    return transactions;
  }

  @Override
  public boolean acrossTenants() {
    return declared.settings().acrossTenants();
  }

  /** Returns null if the method is void, or has no result for this task. */
  @Nullable Object call(Object payload, Object task) throws Exception {
    return invoker.call(payload, task);
  }

  private static HandlerResult poisoned(UnreadablePayloadException e) {
    return HandlerResult.poisoned(String.valueOf(e.getMessage()));
  }

  private static final class SingleMethod extends MethodHandler {
    SingleMethod(
        TaskMethod method, Object bean, DeclaredKind<?> kind, SpringTransactions transactions) {
      super(method, bean, kind, transactions);
    }

    @Override
    public int tasksPerTransaction() {
      return Math.max(1, declared.settings().tasksPerTransaction());
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      Record payload;
      try {
        payload = declaredKind().read(task);
      } catch (UnreadablePayloadException e) {
        return poisoned(e);
      }
      HandlerResult result = declaredKind().result(call(payload, task));
      if (tasksPerTransaction() > 1 && result instanceof HandlerResult.Done) {
        transactions().endSharedTask();
      }
      return result;
    }
  }

  private static final class BatchMethod extends MethodHandler implements BatchHandler {
    BatchMethod(
        TaskMethod method, Object bean, DeclaredKind<?> kind, SpringTransactions transactions) {
      super(method, bean, kind, transactions);
    }

    @Override
    public int tasksPerTransaction() {
      int most = declared.settings().tasksPerTransaction();
      return most == 0 ? BatchHandler.super.tasksPerTransaction() : most;
    }

    @Override
    public List<HandlerResult> handleBatch(List<Task> tasks, Connection connection)
        throws Exception {
      List<Record> payloads = new ArrayList<>();
      List<Task> readable = new ArrayList<>();
      List<HandlerResult> results = new ArrayList<>();
      for (Task task : tasks) {
        try {
          payloads.add(declaredKind().read(task));
          readable.add(task);
          results.add(DONE);
        } catch (UnreadablePayloadException e) {
          results.add(poisoned(e));
        }
      }
      // Results are matched by position, so the method must not sort the lists.
      if (!payloads.isEmpty()
          && call(Collections.unmodifiableList(payloads), Collections.unmodifiableList(readable))
              instanceof List<?> given) {
        if (given.size() != payloads.size()) {
          throw new IllegalStateException(
              "%s returned %d results for %d tasks"
                  .formatted(declared.source(), given.size(), payloads.size()));
        }
        Iterator<?> next = given.iterator();
        results.replaceAll(
            result -> result instanceof HandlerResult.Done ? resultOf(next.next()) : result);
      }
      return results;
    }

    private HandlerResult resultOf(@Nullable Object element) {
      if (element == null && !declared.returnsValues()) {
        throw new IllegalStateException(declared.source() + " returned a list with null");
      }
      return declaredKind().result(element);
    }
  }

  private static final class SlowMethod extends MethodHandler implements PreparingHandler {
    SlowMethod(
        TaskMethod method, Object bean, DeclaredKind<?> kind, SpringTransactions transactions) {
      super(method, bean, kind, transactions);
    }

    @Override
    public Prepared prepare(Task task) throws Exception {
      Record payload;
      try {
        payload = declaredKind().read(task);
      } catch (UnreadablePayloadException e) {
        return connection -> poisoned(e);
      }
      InTransaction writes = (InTransaction) Objects.requireNonNull(call(payload, task));
      if (writes instanceof WritesWithResult returning) {
        return connection -> declaredKind().result(returning.writes().call());
      }
      return connection -> {
        writes.run();
        return DONE;
      };
    }
  }
}
