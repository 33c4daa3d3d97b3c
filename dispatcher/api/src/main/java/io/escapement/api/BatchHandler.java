package io.escapement.api;

import java.sql.Connection;
import java.util.List;

/**
 * A transactional handler that takes many tasks at once, so that it can write their rows with one
 * statement. A batch holds due tasks of one tenant, unless {@link #acrossTenants} is true; nothing
 * waits for it to fill.
 *
 * <p>The writes are committed only if every result is {@link HandlerResult.Done}. Otherwise they
 * are rolled back, the other results are stored, and the handler is called again with the remaining
 * tasks. After an exception the batch is halved until the failing task is alone, and only that task
 * loses a try. A {@link Snooze} postpones the whole batch, which is first halved until it has one
 * tenant.
 *
 * <p>Under a rate limit, the remaining tasks are claimed again instead, and each runs alone.
 */
public interface BatchHandler extends TransactionalHandler {
  /**
   * Does the work of all tasks.
   *
   * @param tasks at least one, and at most {@link #tasksPerTransaction()}
   * @return one result for each task, in the same order
   */
  List<HandlerResult> handleBatch(List<Task> tasks, Connection connection) throws Exception;

  /** The largest batch; 500 by default. */
  @Override
  default int tasksPerTransaction() {
    return 500;
  }

  @Override
  default HandlerResult handle(Task task, Connection connection) throws Exception {
    return handleBatch(List.of(task), connection).getFirst();
  }
}
