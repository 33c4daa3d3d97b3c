-- Writes an event for each budget that has changed since its last event. Budgets that are more than
-- a quarter full are repeated every ten seconds. While the global budget is that full, tenants with
-- reservations are repeated too. The leading relay calls this every one to three seconds. The
-- events carry totals instead of changes, so a lost or repeated event can't corrupt a reader's
-- sums.
create or replace function escapement.report_budgets() returns void
language sql security definer set search_path = escapement, pg_temp
  -- Reads both tables once; a look-up for each tenant would cost a hundred times as much.
  set enable_nestloop = off set jit = off
as $$
  with present as materialized (
    select b.tenant, v.used_tasks, v.used_bytes, v.max_tasks, v.max_bytes, b.drain_rate, b.drained_at,
           b.used_tasks - v.used_tasks as unapplied, b.reserved_tasks, b.reserved_bytes,
           v.used_tasks * 4 > v.max_tasks or v.used_bytes * 4 > v.max_bytes as filling
    from budgets v join budget b on b.tenant = coalesce(v.tenant, '')
  ),
  gone as (
    delete from budget_report r where not exists (select from budget b where b.tenant = r.tenant)
    returning tenant, max_tasks, max_bytes
  ),
  changed as (
    insert into budget_report as r (tenant, used_tasks, used_bytes, max_tasks, max_bytes,
      reserved_tasks, reserved_bytes)
    select p.tenant, p.used_tasks, p.used_bytes, p.max_tasks, p.max_bytes, p.reserved_tasks,
           p.reserved_bytes
    from present p left join budget_report r using (tenant)
    where (p.used_tasks, p.used_bytes, p.max_tasks, p.max_bytes, p.reserved_tasks, p.reserved_bytes)
        is distinct from
          (r.used_tasks, r.used_bytes, r.max_tasks, r.max_bytes, r.reserved_tasks, r.reserved_bytes)
      or r.at < now() - interval '10 seconds'
        and (p.filling or greatest(p.reserved_tasks, p.reserved_bytes) > 0
                            and (select filling from present where tenant = ''))
    order by r.at nulls first limit 5000
    on conflict (tenant) do update
      set used_tasks = excluded.used_tasks, used_bytes = excluded.used_bytes,
          max_tasks = excluded.max_tasks, max_bytes = excluded.max_bytes, at = excluded.at,
          reserved_tasks = excluded.reserved_tasks, reserved_bytes = excluded.reserved_bytes
    returning tenant, used_tasks, used_bytes, max_tasks, max_bytes
  )
  insert into outbox (events)
  select string_agg(concat_ws(chr(9), 'B', field(c.tenant), c.used_tasks, c.used_bytes, c.max_tasks,
           c.max_bytes,
           -- includes the ended tasks whose budget deltas are not applied yet
           round(coalesce(decayed(p.drain_rate, p.drained_at) + p.unapplied / 10.0, 0)::numeric, 3),
           case when c.tenant <> '' and greatest(p.reserved_tasks, p.reserved_bytes) > 0
             then p.reserved_tasks || chr(9) || p.reserved_bytes end),
         chr(10))
  from (select * from changed
        union all
        select tenant, 0, 0, max_tasks, max_bytes from gone) c
    left join present p using (tenant)
  having count(*) > 0;
$$;
grant execute on function escapement.report_budgets to escapement_relay;
