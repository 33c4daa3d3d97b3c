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

/** The calls with which a dispatcher finds the tasks that it has to claim. */
public final class DiscoveryCalls {

  private record HorizonRow(
      Instant at,
      @Nullable Boolean skipped,
      @Nullable Instant completeUntil,
      @Nullable String nextAfter,
      @Nullable String database,
      Horizon.@Nullable Entry entry) {}

  private record ReclaimRow(@Nullable Boolean more, Horizon.@Nullable Entry entry) {}

  private record LaneRow(
      @Nullable Boolean more, @Nullable String nextAfter, Horizon.@Nullable Entry entry) {}

  private record TaskLane(long task, Lane lane) {}

  private record Weight(String tenant, int weight) {}

  /** The least limit per slot, so that a low limit for many slots still makes progress. */
  private static final int MIN_PER_SLOT = 16;

  private final Sql sql;

  DiscoveryCalls(Sql sql) {
    this.sql = sql;
  }

  /**
   * Settles expired leases and expired waiting tasks of some slots, at most {@code limit} of each.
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

  /**
   * The tasks in some slots that are due, or whose lease ends, before a time, without those whose
   * limit has no room.
   *
   * @param limit the most tasks to return
   * @param byLane whether kinds and tenants share the limit instead of the slots, so that one
   *     backlog does not hide other tasks
   * @param withoutKinds kinds to leave out
   */
  public Horizon horizon(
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
   * @param from what was due before may be left out; see {@link #reclaim}
   * @param after the last read's {@link Horizon#nextAfter}; empty at first
   */
  public Horizon horizon(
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
            select wake_at, truncated, complete_until, next_after,
              case when task_id is null then concat(extract(epoch from pg_postmaster_start_time()), '/',
                (select oid from pg_database where datname = current_database())) end,
              task_id, tenant, slot, wake_at, claimed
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
    return new Horizon(
        rows.stream().map(HorizonRow::entry).filter(Objects::nonNull).toList(),
        Objects.requireNonNullElse(first.completeUntil(), until),
        first.at(),
        Boolean.TRUE.equals(first.skipped()),
        Objects.requireNonNullElse(first.nextAfter(), after),
        Objects.requireNonNull(first.database()));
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

  /** Whether a running dispatcher of the queue can't run some of this work. */
  public boolean sharesQueue(String queue, WorkFilter work) {
    return sql.one(
        Boolean.class,
        "select escapement.shares_queue(?, ?, ?)",
        queue,
        Sql.array("text", work.kinds()),
        Sql.array("text", work.channels()));
  }

  /** The kinds and channels of tasks. Unknown tasks are left out. */
  public Map<Long, Lane> lanesOf(Collection<Long> tasks) {
    String query = "select task_id, kind, channel from escapement.lanes_of(?)";
    Map<Long, Lane> lanes = new HashMap<>();
    sql.list(TaskLane.class, query, Sql.array("int8", tasks))
        .forEach(row -> lanes.put(row.task(), row.lane()));
    return lanes;
  }

  /** The kinds and channels of a queue with due tasks that this worker can't run. */
  public List<UnservedLane> unserved(String queue, WorkFilter work) {
    if (work.kinds() == null || work.channels() == null) {
      return List.of();
    }
    return sql.list(
        UnservedLane.class,
        "select kind, channel, due_since from escapement.unserved(?, ?, ?)",
        queue,
        Sql.array("text", work.kinds()),
        Sql.array("text", work.channels()));
  }

  /** The weights for fair scheduling; those of other tenants are 1. */
  public Map<String, Integer> tenantWeights() {
    Map<String, Integer> weights = new HashMap<>();
    sql.list(Weight.class, "select tenant, weight from escapement.tenants")
        .forEach(row -> weights.put(row.tenant(), row.weight()));
    return weights;
  }
}
