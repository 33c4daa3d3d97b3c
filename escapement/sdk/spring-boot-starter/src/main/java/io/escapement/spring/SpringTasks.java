package io.escapement.spring;

import io.escapement.tasks.Cancellation;
import io.escapement.tasks.Rescheduling;
import io.escapement.tasks.ScheduledTask;
import io.escapement.tasks.TaskOptions;
import io.escapement.tasks.TaskStatus;
import io.escapement.tasks.Tasks;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/** {@link Tasks} in the caller's Spring transaction. */
final class SpringTasks implements Tasks {

  private final ApplicationTasks application;
  private final JoinedCalls calls;

  SpringTasks(ApplicationTasks application) {
    this.application = application;
    this.calls = new JoinedCalls(application);
  }

  @Override
  public ScheduledTask schedule(Record task, TaskOptions options) {
    return calls.runWithKind(
        task.getClass(),
        connection ->
            application
                .tracing()
                .during(() -> application.jdbc().on(connection).schedule(task, options)));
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

  @Override
  public <R> Optional<R> result(Class<? extends Record> kind, Object id, Class<R> type) {
    return call(tasks -> tasks.result(kind, id, type));
  }

  @Override
  public <R> Optional<R> awaitResult(
      Class<? extends Record> kind, Object id, Class<R> type, Duration timeout)
      throws InterruptedException, TimeoutException {
    return application.jdbc().on(calls.lenderForWaiting()).awaitResult(kind, id, type, timeout);
  }

  private <R> R call(Function<Tasks, R> call) {
    return calls.run(connection -> call.apply(application.jdbc().on(connection)));
  }
}
