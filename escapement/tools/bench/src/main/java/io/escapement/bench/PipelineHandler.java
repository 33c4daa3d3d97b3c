package io.escapement.bench;

import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.api.TransactionalHandler;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * Inserts a row into a table of the application, in shared transactions. {@link ReleasedVersion}
 * loads this class alone, so it uses only the released API; there, no transaction is shared.
 */
public final class PipelineHandler implements TransactionalHandler {

  static final String KIND = "bench.pipeline";
  static final String SIZE_PROPERTY = "bench.tasksPerTransaction";

  @Override
  public String kind() {
    return KIND;
  }

  @Override
  public int tasksPerTransaction() {
    return Integer.getInteger(SIZE_PROPERTY, 100);
  }

  @Override
  public boolean acrossTenants() {
    return true;
  }

  @Override
  public HandlerResult handle(Task task, Connection connection) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("insert into public.effect (job) values (?)")) {
      insert.setLong(1, Long.parseLong(task.eventId()));
      insert.executeUpdate();
    }
    return HandlerResult.done(new byte[0]);
  }
}
