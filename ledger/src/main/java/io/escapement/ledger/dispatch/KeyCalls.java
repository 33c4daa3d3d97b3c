package io.escapement.ledger.dispatch;

import io.escapement.ledger.Sql;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A dispatcher's call that lets the next tasks of keys run. */
public final class KeyCalls {

  /**
   * What {@link #advance} has done.
   *
   * @param byQueue the tasks that can be claimed from their due times on
   * @param more whether there may be more to do now
   */
  public record AdvancedKeys(Map<String, List<Horizon.Entry>> byQueue, boolean more) {}

  private record AdvanceRow(
      @Nullable Boolean more, @Nullable String queue, Horizon.@Nullable Entry entry) {}

  private final Sql sql;

  KeyCalls(Sql sql) {
    this.sql = sql;
  }

  /** Gives a due time to the tasks that have become the first of their keys. */
  public AdvancedKeys advance(int limit) {
    List<AdvanceRow> rows =
        sql.list(
            AdvanceRow.class,
            "select more, queue, task_id, tenant, slot, due_at, false from escapement.advance_keys(?)",
            limit);
    Map<String, List<Horizon.Entry>> byQueue = new HashMap<>();
    for (AdvanceRow row : rows) {
      // The first row has no task.
      if (row.entry() != null) {
        byQueue.computeIfAbsent(row.queue(), queue -> new ArrayList<>()).add(row.entry());
      }
    }
    return new AdvancedKeys(byQueue, Boolean.TRUE.equals(rows.getFirst().more()));
  }
}
