package io.escapement.tasks;

import io.escapement.api.BatchHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Handlers that read the payload, and poison a task if they can't. */
final class RecordHandlers {

  private static final HandlerResult DONE = HandlerResult.done(null);

  private RecordHandlers() {}

  interface Work<T> {
    /** Returns the result, or null. */
    @Nullable Object run(T payload, Task task, Connection connection) throws Exception;
  }

  record OneRecord<T extends Record>(
      DeclaredKind<T> declaredKind, int tasksPerTransaction, boolean acrossTenants, Work<T> work)
      implements TransactionalHandler, TypedHandler {

    OneRecord {
      if (acrossTenants && tasksPerTransaction == 1) {
        throw new IllegalArgumentException(
            "kind '%s': acrossTenants needs shared transactions; set tasksPerTransaction, or remove it"
                .formatted(declaredKind.name()));
      }
    }

    @Override
    public String kind() {
      return declaredKind.name();
    }

    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      T payload;
      try {
        payload = declaredKind.read(task);
      } catch (UnreadablePayloadException e) {
        return poisoned(e);
      }
      return declaredKind.result(work.run(payload, task, connection));
    }
  }

  record ManyRecords<T extends Record>(
      DeclaredKind<T> declaredKind,
      int tasksPerTransaction,
      boolean acrossTenants,
      JdbcTasks.RecordWork<List<T>> work)
      implements BatchHandler, TypedHandler {

    @Override
    public String kind() {
      return declaredKind.name();
    }

    @Override
    public List<HandlerResult> handleBatch(List<Task> tasks, Connection connection)
        throws Exception {
      List<T> payloads = new ArrayList<>();
      List<HandlerResult> results = new ArrayList<>();
      for (Task task : tasks) {
        try {
          payloads.add(declaredKind.read(task));
          results.add(DONE);
        } catch (UnreadablePayloadException e) {
          results.add(poisoned(e));
        }
      }
      if (!payloads.isEmpty()) {
        work.run(payloads, connection);
      }
      return results;
    }
  }

  private static HandlerResult poisoned(UnreadablePayloadException e) {
    return HandlerResult.poisoned(String.valueOf(e.getMessage()));
  }
}
