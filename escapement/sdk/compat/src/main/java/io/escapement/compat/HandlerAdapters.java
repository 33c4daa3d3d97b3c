package io.escapement.compat;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TaskHandler;
import io.escapement.api.TransactionalHandler;
import io.escapement.dispatcher.execution.RawEventReceiver;
import io.escapement.ledger.Role;
import java.sql.Connection;
import java.sql.Statement;
import java.util.Objects;

/** Runs deprecated handlers. Their exceptions pass through unchanged. */
@SuppressWarnings("deprecation")
final class HandlerAdapters {

  private HandlerAdapters() {}

  static TaskHandler adapt(io.escapement.dispatcher.TaskHandler handler) {
    return switch (handler) {
      case io.escapement.dispatcher.EffectHandler old -> new Effect(old.kind(), old);
      case io.escapement.dispatcher.TransactionalHandler old -> new Transactional(old.kind(), old);
    };
  }

  private record Effect(String kind, io.escapement.dispatcher.EffectHandler old)
      implements EffectHandler, RawEventReceiver {
    @Override
    public HandlerResult handle(Task task) throws Exception {
      return result(old.handle(oldTask(task)));
    }
  }

  private record Transactional(String kind, io.escapement.dispatcher.TransactionalHandler old)
      implements TransactionalHandler, RawEventReceiver {
    @Override
    public HandlerResult handle(Task task, Connection connection) throws Exception {
      // The handler's tables are granted to the role, and the login may not inherit the role's
      // rights.
      try (Statement statement = connection.createStatement()) {
        statement.execute("set local role " + Role.DISPATCHER.sqlName());
      }
      return result(old.handle(oldTask(task), connection));
    }
  }

  /** Converts a task that was made for a {@link RawEventReceiver}. */
  static io.escapement.dispatcher.Task oldTask(Task task) {
    return new io.escapement.dispatcher.Task(
        task.id(),
        task.attempt(),
        task.triesLeft(),
        task.tenant(),
        task.kind(),
        task.source(),
        task.eventId(),
        task.subject(),
        task.dueAt(),
        task.claimedAt(),
        task.idempotencyKey(),
        task.dataContentType(),
        task.data());
  }

  private static HandlerResult result(io.escapement.dispatcher.HandlerResult result) {
    return switch (Objects.requireNonNull(result, "the handler returned null")) {
      // Only io.escapement.api accepts null for an empty effect.
      case io.escapement.dispatcher.HandlerResult.Done done ->
          HandlerResult.done(Objects.requireNonNull(done.effect(), "the handler's effect is null"));
      case io.escapement.dispatcher.HandlerResult.Failed failed ->
          HandlerResult.failed(failed.why());
      case io.escapement.dispatcher.HandlerResult.Poisoned poisoned ->
          HandlerResult.poisoned(poisoned.why());
    };
  }
}
