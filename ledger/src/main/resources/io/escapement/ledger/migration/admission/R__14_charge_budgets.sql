-- Locks the budgets: whoever changes one holds the lock on the global row. It may have moved on to
-- another era while the caller waited.
create or replace function escapement.lock_budgets() returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
as $$
begin
  loop
    perform from budget where tenant = '' order by era desc limit 1 for update;
    exit when found;
  end loop;
end $$;
revoke all on function escapement.lock_budgets from public;

-- Adds new tasks and their bytes to the global budget and to those of their tenants. If one has no
-- room any more, the call fails with a serialization failure: another admission was faster.
create or replace function escapement.charge_budgets(p_tenants text[], p_tasks bigint[],
  p_bytes bigint[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- the latest era of a budget is found by reading its index backwards
  set enable_bitmapscan = off set enable_sort = off set jit = off
as $$
#variable_conflict use_column
declare
  c_updates_per_era constant int := 200;
  v_charged int;
begin
  -- Twice, because the row may move on to another era while this waits for it.
  for i in 1 .. 2 loop
    update budget b
    set used_tasks = b.used_tasks + u.tasks, used_bytes = b.used_bytes + u.bytes
    from (select sum(tasks)::bigint as tasks, sum(bytes)::bigint as bytes
          from unnest(p_tasks, p_bytes) n(tasks, bytes)) u
    where b.tenant = ''
      and b.era = (select x.era from budget x where x.tenant = '' order by x.era desc limit 1)
      and has_room(b, u.tasks, u.bytes);
    get diagnostics v_charged = row_count;
    exit when v_charged = 1;
  end loop;
  if v_charged = 1 then
    update budget b
    set used_tasks = b.used_tasks + u.tasks, used_bytes = b.used_bytes + u.bytes
    -- By its place, which can't change while this holds the lock on the global row. While an old
    -- transaction keeps vacuum away, the index has thousands of dead entries, and the planner would
    -- rather read all of them once than look up some keys.
    from (select u.*, (select x.ctid from budget x where x.tenant = u.tenant
                       order by x.era desc limit 1) as at
          from unnest(p_tenants, p_tasks, p_bytes) u(tenant, tasks, bytes) offset 0) u
    where b.ctid = u.at and has_room(b, u.tasks, u.bytes);
    get diagnostics v_charged = row_count;
  end if;
  if v_charged <> cardinality(p_tenants) then
    raise exception 'escapement: a budget is full since another admission'
      using errcode = '40001';
  end if;

  if random() * c_updates_per_era < 1 then
    with old as (
      delete from budget b
      using (select (select x.ctid from budget x where x.tenant = n.tenant
                     order by x.era desc limit 1) as at
             from unnest(p_tenants || ''::text) n(tenant) offset 0) u
      where b.ctid = u.at
      returning b.*
    )
    insert into budget (tenant, era, max_tasks, max_bytes, used_tasks, used_bytes, weight,
      configured, drain_rate, drained_at)
    select tenant, era + 1, max_tasks, max_bytes, used_tasks, used_bytes, weight, configured,
           drain_rate, drained_at
    from old;
  end if;
end $$;
revoke all on function escapement.charge_budgets from public;

-- The number of tenants that count against the limit of tenants.
create or replace function escapement.tenants_in_use() returns bigint
language sql stable set search_path = escapement, pg_temp set enable_seqscan = on as $$
  select count(*) from budget where tenant <> '' and (configured or used_tasks > 0);
$$;
revoke all on function escapement.tenants_in_use from public;
