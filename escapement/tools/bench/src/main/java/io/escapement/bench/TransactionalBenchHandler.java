package io.escapement.bench;

import io.escapement.api.BatchHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

/** Inserts a row into a table of the application, in a transaction for each task. */
public class TransactionalBenchHandler implements TransactionalHandler {

  static final String KIND = "bench.transactional";

  /** The environment variable with the number of tasks in a shared transaction or a batch. */
  static final String SIZE_VARIABLE = "BENCH_TASKS_PER_TRANSACTION";

  private static final int SIZE =
      Integer.parseInt(System.getenv().getOrDefault(SIZE_VARIABLE, "1"));

  @Override
  public String kind() {
    return KIND;
  }

  @Override
  public final HandlerResult handle(Task task, Connection connection) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into public.effect (job) values (?)")) {
      insert.setLong(1, job(task));
      insert.executeUpdate();
    }
    return HandlerResult.done(BenchHandler.EFFECT);
  }

  private static long job(Task task) {
    return Long.parseLong(task.eventId());
  }

  /** The same in shared transactions. */
  public static final class Shared extends TransactionalBenchHandler {

    static final String KIND = "bench.shared";

    @Override
    public String kind() {
      return KIND;
    }

    @Override
    public int tasksPerTransaction() {
      return SIZE;
    }

    @Override
    public boolean acrossTenants() {
      return true;
    }
  }

  /** Inserts the rows of a batch with one statement, as sides.mjs does. */
  public static final class Batch implements BatchHandler {

    static final String KIND = "bench.batch";

    @Override
    public String kind() {
      return KIND;
    }

    @Override
    public int tasksPerTransaction() {
      return SIZE;
    }

    @Override
    public boolean acrossTenants() {
      return true;
    }

    @Override
    public List<HandlerResult> handleBatch(List<Task> tasks, Connection connection)
        throws SQLException {
      try (PreparedStatement insert =
          connection.prepareStatement(
              "insert into public.effect (job) select unnest(?::bigint[])")) {
        insert.setObject(1, tasks.stream().mapToLong(TransactionalBenchHandler::job).toArray());
        insert.executeUpdate();
      }
      return Collections.nCopies(tasks.size(), HandlerResult.done(BenchHandler.EFFECT));
    }
  }
}
