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

  private record HorizonRow(@Nullable Instant completeUntil, Horizon.@Nullable Entry entry) {}

  private record ReclaimRow(@Nullable Boolean more, Horizon.@Nullable Entry entry) {}

  private record SearchRow(
      @Nullable String tenant,
      @Nullable Route route,
      Instant since,
      @Nullable String nextAfter,
      @Nullable String epoch) {}

  /** The least limit per slot, so that a low limit for many slots still makes progress. */
  private static final int MIN_PER_SLOT = 16;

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
            "select more, task_id, tenant, slot, due_at, false from escapement.reclaim(?, ?, ?, ?)",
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
    List<HorizonRow> rows =
        sql.list(
            HorizonRow.class,
            """
            select complete_until, task_id, tenant, slot, wake_at, claimed
            from escapement.horizon(p_queue => ?, p_slots => ?, p_kinds => ?, p_channels => ?,
              p_from => ?, p_until => ?, p_per_slot => ?, p_limit => ?, p_after => '',
              p_limited => '{}')""",
            queue,
            Sql.array("int4", slots),
            Sql.array("text", work.kinds()),
            Sql.array("text", work.channels()),
            from,
            until,
            Math.max(MIN_PER_SLOT, limit / Math.max(1, slots.size())),
            limit);
    // The first row has no task.
    return new Horizon(
        rows.stream().map(HorizonRow::entry).filter(Objects::nonNull).toList(),
        Objects.requireNonNullElse(rows.getFirst().completeUntil(), until));
  }

  /**
   * Searches all slots for lanes with due tasks.
   *
   * @param from what was due before may be left out; see {@link #reclaim}
   * @param after the last search's {@link LaneSearch#nextAfter}; empty at first
   */
  public LaneSearch dueLanes(String queue, WorkFilter work, OffsetDateTime from, String after) {
    List<SearchRow> rows =
        sql.list(
            SearchRow.class,
            "select tenant, kind, channel, since, next_after, epoch"
                + " from escapement.internal_due_lanes(?, ?, ?, ?, ?)",
            queue,
            Sql.array("text", work.kinds()),
            Sql.array("text", work.channels()),
            from,
            after);
    // The last row has no lane.
    SearchRow last = rows.removeLast();
    return new LaneSearch(
        rows.stream()
            .map(
                row ->
                    new LaneCursor(Objects.requireNonNull(row.tenant()), row.route(), row.since()))
            .toList(),
        Objects.requireNonNull(last.nextAfter()),
        last.since(),
        Objects.requireNonNull(last.epoch()));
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
