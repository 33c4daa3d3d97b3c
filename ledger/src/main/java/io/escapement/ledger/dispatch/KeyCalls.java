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
   * @param locked whether a key was left for later because of a lock
   */
  public record AdvancedKeys(
      Map<String, List<Horizon.Entry>> byQueue, boolean more, boolean locked) {}

  private record AdvanceRow(
      @Nullable Boolean more,
      boolean locked,
      @Nullable String queue,
      Horizon.@Nullable Entry entry) {}

  private final Sql sql;

  KeyCalls(Sql sql) {
    this.sql = sql;
  }

  /** Gives a due time to the tasks that have become the first of their keys. */
  public AdvancedKeys advance(int limit) {
    List<AdvanceRow> rows =
        sql.list(
            AdvanceRow.class,
            """
            select more, task_id is null and due_at is not null, queue, task_id, tenant, slot,
                   case when task_id is not null then due_at end, false
            from escapement.advance_keys(?)""",
            limit);
    Map<String, List<Horizon.Entry>> byQueue = new HashMap<>();
    for (AdvanceRow row : rows) {
      // The first row has no task.
      if (row.entry() != null) {
        byQueue.computeIfAbsent(row.queue(), queue -> new ArrayList<>()).add(row.entry());
      }
    }
    AdvanceRow first = rows.getFirst();
    return new AdvancedKeys(byQueue, Boolean.TRUE.equals(first.more()), first.locked());
  }
}
