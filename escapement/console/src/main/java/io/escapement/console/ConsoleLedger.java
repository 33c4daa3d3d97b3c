package io.escapement.console;

import io.escapement.console.view.Rows;
import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.operations.ReadLedger;
import io.escapement.ledger.search.TaskSearch;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The queries of the pages. */
final class ConsoleLedger extends ReadLedger {

  private static final String SCHEDULES =
      """
      select s.source, s.name, s.kind, s.tenant, s.cron, s.zone, s.every::text, s.overlap, s.missed,
        s.declared, s.state, s.detail, s.next_at, s.last_id, s.skipped, t.status, t.at
      from escapement.schedules s left join lateral (
        select t.status, t.at from escapement.requests r
          cross join lateral (select * from escapement.task_summaries where task = r.task offset 0) t
        where r.namespace = s.source and r.event_id = s.last_id limit 1) t on true
      """;

  ConsoleLedger(LedgerConfig config) {
    super(config);
  }

  String database() {
    return sql.one(String.class, "select current_database()::text");
  }

  List<Rows.Work> work() {
    return sql.list(
        Rows.Work.class,
        """
        select queue, kind, channel, waiting, running, due, oldest_due_at
        from escapement.backlog_by_kind
        order by due desc, waiting desc, queue, kind, channel limit 500""");
  }

  List<Rows.Pause> paused() {
    return sql.list(
        Rows.Pause.class,
        "select scope, name, since, reason from escapement.paused order by since");
  }

  /** The fullest ones, or those whose name begins with a text. */
  List<Rows.Tenant> tenants(String prefix, int limit) {
    return sql.list(
        Rows.Tenant.class,
        """
        select tenant, used_tasks, max_tasks, used_bytes, max_bytes, drain_rate
        from escapement.budgets where starts_with(tenant, ?)
        order by greatest(used_tasks::float8 / greatest(max_tasks, 1),
          used_bytes::float8 / greatest(max_bytes, 1)) desc, tenant limit ?""",
        prefix,
        limit);
  }

  List<Rows.Slot> slots() {
    return sql.list(
        Rows.Slot.class,
        """
        select slot_name, active,
          coalesce(pg_wal_lsn_diff(pg_current_wal_insert_lsn(), confirmed_flush_lsn), 0)::bigint,
          coalesce(pg_wal_lsn_diff(pg_current_wal_insert_lsn(), restart_lsn), 0)::bigint,
          safe_wal_size
        from pg_replication_slots
        where plugin = 'pgoutput' and database = current_database() order by slot_name""");
  }

  /** How much log the server has ever written. */
  long writtenBytes() {
    return sql.one(
        Long.class, "select pg_wal_lsn_diff(pg_current_wal_insert_lsn(), '0/0')::bigint");
  }

  List<Rows.ParkedGroup> parkedGroups() {
    return sql.list(
        Rows.ParkedGroup.class,
        """
        select channel, outcome, count(*) from escapement.needs_review
        group by channel, outcome order by 3 desc, 1, 2""");
  }

  long retrying() {
    return sql.one(Long.class, "select coalesce(sum(tasks), 0)::bigint from escapement.retrying");
  }

  List<Rows.KindChannels> kindChannels() {
    return sql.list(
        Rows.KindChannels.class, "select name, channels from escapement.kinds order by name");
  }

  List<Rows.Minute> activity(@Nullable String kind, Instant since) {
    return sql.list(
        Rows.Minute.class,
        """
        select minute, done, failures, due, claims, mean_late_millis, max_late_millis
        from escapement.activity(?, ?)""",
        kind,
        since);
  }

  /** The latest first. */
  List<Rows.Attempt> attempts(long task, int limit) {
    return sql.list(
        Rows.Attempt.class,
        """
        select number, action, worker, due_at, claimed_at, finished_at, outcome, detail, message_id,
          late_outcome, late_detail
        from escapement.attempts where task = ? order by number desc limit ?""",
        task,
        limit);
  }

  /** Those after a source and name whose names begin with a text. */
  List<Rows.Schedule> schedules(String prefix, String afterSource, String afterName, int limit) {
    return sql.list(
        Rows.Schedule.class,
        SCHEDULES
            + "where starts_with(s.name, ?) and (s.source, s.name) > (?, ?) order by 1, 2 limit ?",
        prefix,
        afterSource,
        afterName,
        limit);
  }

  Optional<Rows.Schedule> schedule(String source, String name) {
    return sql
        .list(Rows.Schedule.class, SCHEDULES + "where s.source = ? and s.name = ?", source, name)
        .stream()
        .findFirst();
  }

  /**
   * Explains when a cron expression fires if other systems interpret it differently; else empty.
   */
  String cronWarning(@Nullable String cron) {
    String query = "select coalesce(escapement.internal_cron_warning(?::text), '')";
    return sql.one(String.class, query, cron);
  }

  /** None if the schedule is paused or broken. */
  List<Instant> nextRuns(String source, String name, int count) {
    return sql.list(
        Instant.class,
        """
        select escapement.preview_schedule(cron, zone, every, anchor,
          next_at - interval '1 microsecond', ?)
        from escapement.schedules
        where source = ? and name = ? and state in ('ACTIVE', 'BLOCKED') and next_at is not null""",
        count,
        source,
        name);
  }

  List<Rows.Limit> limits(String afterScope, String afterName, int limit) {
    return sql.list(
        Rows.Limit.class,
        """
        select scope, name, concurrency, rate, per::text, burst, running, tokens, reached, declared_by
        from escapement.dispatch_limits where (scope, name) > (?, ?) order by 1, 2 limit ?""",
        afterScope,
        afterName,
        limit);
  }

  boolean hasLimit(String scope, String name) {
    return sql.one(
        Boolean.class,
        "select exists (select from escapement.dispatch_limits where scope = ? and name = ?)",
        scope,
        name);
  }

  /** The longest blocked first. */
  List<Rows.BlockedKey> blockedKeys(Instant afterSince, long afterTask, int limit) {
    return sql.list(
        Rows.BlockedKey.class,
        """
        select b.reason, b.since, %s
        from (select reason, since, task from escapement.blocked_keys
              where since >= ? and (since, task) > (?, ?) order by since, task limit ?) b
          cross join lateral (select * from escapement.task_summaries where task = b.task offset 0) s
        order by b.since, b.task"""
            .formatted(TaskSearch.COLUMNS),
        afterSince,
        afterSince,
        afterTask,
        limit);
  }

  /** Which sources have a request with this id. */
  List<String> sourcesOf(String id) {
    return sql.list(String.class, "select * from escapement.sources_of(?)", id);
  }
}
