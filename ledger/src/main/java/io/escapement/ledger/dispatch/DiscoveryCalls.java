package io.escapement.ledger.dispatch;

import io.escapement.ledger.Sql;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The calls with which a dispatcher finds the tasks that it has to claim. */
public final class DiscoveryCalls {

  private record ReclaimRow(@Nullable Boolean more, Horizon.@Nullable Entry entry) {}

  final Sql sql;

  DiscoveryCalls(Sql sql) {
    this.sql = sql;
  }

  /**
   * Ends expired leases and expired waiting tasks of some slots, at most {@code limit} of each.
   *
   * @param from leases that ended earlier are left out, so that the scan skips dead index entries
   *     while a long transaction blocks vacuum
   */
  public Reclaimed reclaim(
      String queue, Collection<Integer> slots, int limit, OffsetDateTime from) {
    List<ReclaimRow> rows =
        sql.list(
            ReclaimRow.class,
            "select more, task_id, tenant, slot, due_at, false"
                + " from escapement.internal_reclaim(?, ?, null, ?, ?, '-infinity')",
            queue,
            Sql.array("int4", slots),
            limit,
            from);
    // The first row has no task.
    return new Reclaimed(
        rows.stream().map(ReclaimRow::entry).filter(Objects::nonNull).toList(),
        Boolean.TRUE.equals(rows.get(0).more()));
  }

  /** At most {@code limit} tasks in some slots that are due, or whose lease ends, in a period. */
  public Horizon horizon(
      String queue,
      Collection<Integer> slots,
      WorkFilter work,
      Instant from,
      Instant until,
      int limit) {
    List<Horizon.Entry> entries =
        sql.list(
            Horizon.Entry.class,
            "select task_id, tenant, slot, wake_at, claimed"
                + " from escapement.internal_timers(?, ?, ?, ?, ?, ?, ?)",
            queue,
            Sql.array("int4", slots),
            Sql.array("text", work.kinds()),
            Sql.array("text", work.channels()),
            from,
            until,
            limit);
    return new Horizon(entries, entries.size() < limit ? until : entries.getLast().wakeAt());
  }

  /** Whether a running dispatcher of the queue can't run some of this work. */
  public boolean sharesQueue(String queue, WorkFilter work) {
    return sql.one(
        Boolean.class,
        "select escapement.shares_queue(?, ?, ?)",
        queue,
        Sql.array("text", work.kinds()),
        Sql.array("text", work.channels()));
  }

  /** The kinds and channels of a queue with due tasks that this worker can't run. */
  public List<UnservedRoute> unserved(String queue, WorkFilter work) {
    if (work.kinds() == null || work.channels() == null) {
      return List.of();
    }
    return sql.list(
        UnservedRoute.class,
        "select kind, channel, due_since from escapement.unserved(?, ?, ?)",
        queue,
        Sql.array("text", work.kinds()),
        Sql.array("text", work.channels()));
  }
}
