package io.escapement.ledger.dispatch;

import io.escapement.ledger.Sql;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The calls with which the dispatchers of releases find tasks. */
public final class ReleasedCalls {

  /** A result of {@code horizon}; {@code nextAfter} is for the next call. */
  public record Page(List<Horizon.Entry> entries, Instant completeUntil, String nextAfter) {}

  private record HorizonRow(
      @Nullable Instant completeUntil, @Nullable String nextAfter, Horizon.@Nullable Entry entry) {}

  private record LaneRow(
      @Nullable Boolean more, @Nullable String nextAfter, Horizon.@Nullable Entry entry) {}

  private record TaskRoute(long task, Route route) {}

  /** The least limit per slot, so that a low limit for many slots still makes progress. */
  private static final int MIN_PER_SLOT = 16;

  private final Sql sql;

  private ReleasedCalls(Sql sql) {
    this.sql = sql;
  }

  public static ReleasedCalls released(DispatchLedger ledger) {
    return new ReleasedCalls(ledger.discovery().sql);
  }

  /**
   * The tasks in some slots that are due, or whose lease ends, before a time, without those whose
   * limit has no room.
   *
   * @param limit the most tasks to return
   * @param byLane whether kinds and tenants share the limit instead of the slots, so that one
   *     backlog does not hide other tasks
   * @param withoutKinds kinds to leave out
   */
  public Page horizon(
      String queue,
      Collection<Integer> slots,
      WorkFilter work,
      Instant until,
      int limit,
      boolean byLane,
      Collection<String> withoutKinds) {
    return horizon(
        queue, slots, work, until, limit, byLane, withoutKinds, null, OffsetDateTime.MIN, "");
  }

  /**
   * The same, for one of a series of reads.
   *
   * @param limited lanes to leave out; null for those whose limit has no room
   * @param from what was due before may be left out
   * @param after the last read's {@link Page#nextAfter}; empty at first
   */
  public Page horizon(
      String queue,
      Collection<Integer> slots,
      WorkFilter work,
      Instant until,
      int limit,
      boolean byLane,
      Collection<String> withoutKinds,
      @Nullable Collection<TenantLane> limited,
      OffsetDateTime from,
      String after) {
    List<HorizonRow> rows =
        sql.list(
            HorizonRow.class,
            """
            select complete_until, next_after, task_id, tenant, slot, wake_at, claimed
            from escapement.horizon(p_queue => ?, p_slots => ?, p_kinds => ?, p_until => ?,
              p_per_slot => ?, p_channels => ?, p_by_lane => ?, p_without => ?, p_from => ?,
              p_limit => ?, p_after => ?, p_limited => ?::text[]::escapement.lane[])""",
            queue,
            Sql.array("int4", slots),
            Sql.array("text", work.kinds()),
            until,
            Math.max(MIN_PER_SLOT, limit / Math.max(1, slots.size())),
            Sql.array("text", work.channels()),
            byLane,
            Sql.array("text", withoutKinds),
            from,
            limit,
            after,
            literals(limited));
    // The first row has no task.
    HorizonRow first = rows.get(0);
    return new Page(
        rows.stream().map(HorizonRow::entry).filter(Objects::nonNull).toList(),
        Objects.requireNonNullElse(first.completeUntil(), until),
        Objects.requireNonNullElse(first.nextAfter(), after));
  }

  /**
   * The next tasks of one lane that are due until a time.
   *
   * @param limited lanes of single tenants to leave out
   * @param after the last read's {@link LaneTasks#nextAfter}; empty at first
   */
  public LaneTasks laneTasks(
      String queue,
      Collection<Integer> slots,
      TenantLane lane,
      Collection<TenantLane> limited,
      Instant until,
      int limit,
      String after) {
    List<LaneRow> rows =
        sql.list(
            LaneRow.class,
            """
            select more, next_after, task_id, tenant, slot, due_at, false
            from escapement.lane_tasks(?, ?, ?::text::escapement.lane, ?::text[]::escapement.lane[],
              ?, ?, ?)""",
            queue,
            Sql.array("int4", slots),
            lane.literal(),
            literals(limited),
            until,
            limit,
            after);
    // The first row has no task.
    LaneRow first = rows.get(0);
    return new LaneTasks(
        rows.stream().map(LaneRow::entry).filter(Objects::nonNull).toList(),
        Boolean.TRUE.equals(first.more()),
        Objects.requireNonNullElse(first.nextAfter(), after));
  }

  private static Sql.SqlArray literals(@Nullable Collection<TenantLane> lanes) {
    return Sql.array(
        "text", lanes == null ? null : lanes.stream().map(TenantLane::literal).toList());
  }

  /** The kinds and channels of tasks. Unknown tasks are left out. */
  public Map<Long, Route> routesOf(Collection<Long> tasks) {
    String query = "select task_id, kind, channel from escapement.lanes_of(?)";
    Map<Long, Route> routes = new HashMap<>();
    sql.list(TaskRoute.class, query, Sql.array("int8", tasks))
        .forEach(row -> routes.put(row.task(), row.route()));
    return routes;
  }
}
