package io.escapement.e2e;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.concurrent.CountDownLatch;

/**
 * Writes a task's number into the table {@code step}, in a shared transaction. The first attempt of
 * every fifth number then fails, and that of {@link #HANGS} waits until its process is killed.
 */
public class StepHandler implements TransactionalHandler {

  static final String ORDERED = "test.ordered";
  static final String UNORDERED = "test.unordered";

  /** The id of a request. */
  static final String HANGS = ORDERED + "/enqueue0/7";

  /** The same for a kind without a key mode. */
  public static final class Unordered extends StepHandler {
    @Override
    public String kind() {
      return UNORDERED;
    }
  }

  @Override
  public String kind() {
    return ORDERED;
  }

  @Override
  public int tasksPerTransaction() {
    return 10;
  }

  @Override
  public HandlerResult handle(Task task, Connection connection) throws Exception {
    int number = Integer.parseInt(task.text());
    try (PreparedStatement insert =
        connection.prepareStatement(
            "insert into public.step (kind, key, number, task) values (?, ?, ?, ?)")) {
      insert.setString(1, kind());
      insert.setString(2, task.subject());
      insert.setInt(3, number);
      insert.setLong(4, task.id());
      insert.execute();
    }
    if (task.attempt() == 1 && task.eventId().equals(HANGS)) {
      new CountDownLatch(1).await();
    }
    if (task.attempt() == 1 && number % 5 == 0) {
      throw new IllegalStateException("the first attempt fails");
    }
    return HandlerResult.done(null);
  }
}
