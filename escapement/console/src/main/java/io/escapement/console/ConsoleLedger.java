package io.escapement.console;

import io.escapement.ledger.LedgerConfig;
import io.escapement.ledger.operations.ReadLedger;
import java.util.List;

/** The queries of the pages. */
final class ConsoleLedger extends ReadLedger {

  ConsoleLedger(LedgerConfig config) {
    super(config);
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

  /** Which sources have a request with this id. */
  List<String> sourcesOf(String id) {
    return sql.list(String.class, "select * from escapement.sources_of(?)", id);
  }
}
