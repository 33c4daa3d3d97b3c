package io.escapement.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/**
 * Schedules and changes tasks. Each call is one statement in the caller's transaction, and takes
 * effect with its commit. {@link #awaitResult} repeats its statement; {@link #scheduleAll} and
 * {@link #list} rarely do.
 *
 * <p>A task is a record with {@link TaskKind}. Its id is a string, a whole number, a UUID or an
 * enum constant, and is unique within the kind and the application. Ids are compared as text.
 *
 * <p>All methods throw an {@link IllegalArgumentException} for an invalid record, id or time, and a
 * {@link TaskException} if the database refuses the call.
 */
public interface Tasks {

  /** Schedules a task with a new id, due now. */
  default ScheduledTask schedule(Record task) {
    return schedule(task, TaskOptions.newId());
  }

  /**
   * Schedules a task, unless its id is known. A known task stays as it is, even if it is done or
   * cancelled: see {@link ScheduledTask#isNew()}. To use an id again, call {@link #replace}.
   *
   * @throws TaskConflictException if the id is known with other data, tenant or subject
   */
  ScheduledTask schedule(Record task, TaskOptions options);

  /**
   * Does what {@link #schedule(Record, TaskOptions)} would do for each task in turn, but with one
   * statement. The tasks may have different kinds. If the call throws, it has scheduled none. The
   * default implementation is only a loop, and promises neither.
   *
   * @param tasks at most 10,000, with at most 64 MiB of payloads
   * @return an answer for each task, in their order
   * @throws TaskConflictException if an id is known, or occurs earlier in the list, with other
   *     data, tenant or subject
   */
  default List<ScheduledTask> scheduleAll(List<NewTask> tasks) {
    return tasks.stream().map(one -> schedule(one.task(), one.options())).toList();
  }

  /**
   * Schedules a new task under an id that may be known. The id's earlier task is {@linkplain
   * #cancel cancelled}, unless it has ended or this thread is running it. From then on, the id
   * means the new task. Locks the id until the caller's transaction ends.
   *
   * @param options with an {@linkplain TaskOptions#id id}
   */
  default ScheduledTask replace(Record task, TaskOptions options) {
    return schedule(task, options.replacing());
  }

  /** Cancels a task, also a running one. The answer holds if the caller's transaction commits. */
  Cancellation cancel(Class<? extends Record> kind, Object id);

  /** Makes a waiting task due after a delay from now, by the database's clock. */
  Rescheduling reschedule(Class<? extends Record> kind, Object id, Duration delay);

  /** Makes a waiting task due at a time; a past time means now. */
  Rescheduling reschedule(Class<? extends Record> kind, Object id, Instant dueAt);

  /** Looks a task up, without locking it. Ended tasks are found until the ledger deletes them. */
  <T extends Record> Optional<TaskStatus<T>> find(Class<T> kind, Object id);

  /**
   * Reads a page of the tasks that {@link #find} would find, without locking them. A task keeps its
   * place in the list whatever happens to it, so you can change tasks between pages.
   */
  default <T extends Record> TaskList<T> list(TaskQuery<T> query) {
    throw new UnsupportedOperationException(getClass().getName() + " does not list tasks");
  }

  /**
   * Reads what a task's handler has returned; empty unless the task is done and has a result.
   *
   * @throws TaskException if the result does not fit the type
   */
  default <R> Optional<R> result(Class<? extends Record> kind, Object id, Class<R> type) {
    throw new UnsupportedOperationException(getClass().getName() + " does not read results");
  }

  /**
   * Waits until a task is done, and reads its {@link #result}; empty if it has none. The task may
   * have ended earlier, and its request may still be on its way. Outside of a transaction, the call
   * holds no connection while it waits.
   *
   * @throws TimeoutException if the task has not ended in time; it goes on
   * @throws TaskException if the task has failed, was cancelled or waits for an operator; also if
   *     the caller's transaction has scheduled the task, or is above {@code READ COMMITTED}
   */
  default <R> Optional<R> awaitResult(
      Class<? extends Record> kind, Object id, Class<R> type, Duration timeout)
      throws InterruptedException, TimeoutException {
    throw new UnsupportedOperationException(getClass().getName() + " does not read results");
  }
}
