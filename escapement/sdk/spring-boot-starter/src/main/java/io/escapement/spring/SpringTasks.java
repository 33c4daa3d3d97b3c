package io.escapement.spring;

import io.escapement.tasks.Cancellation;
import io.escapement.tasks.DeclaredKind;
import io.escapement.tasks.NewTask;
import io.escapement.tasks.Rescheduling;
import io.escapement.tasks.ScheduledTask;
import io.escapement.tasks.TaskList;
import io.escapement.tasks.TaskOptions;
import io.escapement.tasks.TaskQuery;
import io.escapement.tasks.TaskStatus;
import io.escapement.tasks.Tasks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;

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
  public List<ScheduledTask> scheduleAll(List<NewTask> all) {
    // One after the other: outside of a transaction, nested calls would each hold a connection.
    all.stream()
        .map(one -> one.task().getClass())
        .distinct()
        .filter(type -> application.undeclared(type) != null)
        .forEach(type -> calls.runWithKind(type, connection -> type));
    return call(tasks -> application.tracing().during(() -> tasks.scheduleAll(all)));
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
  public <T extends Record> TaskList<T> list(TaskQuery<T> query) {
    return call(tasks -> tasks.list(query.readAs(ownRecords())));
  }

  /** The records that the application handles or sends; none before it has started. */
  private List<Class<? extends Record>> ownRecords() {
    Stream<DeclaredKind<?>> handled =
        application.handlers().stream()
            .filter(MethodHandler.class::isInstance)
            .map(handler -> ((MethodHandler) handler).declaredKind());
    return Stream.concat(handled, application.kindsOn(channel -> true).stream())
        .<Class<? extends Record>>map(DeclaredKind::type)
        .toList();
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
