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

-- Adds new tasks and their bytes to the global budget and to those of their tenants. If one has no
-- room any more, the call fails with a serialization failure: another admission was faster. The
-- bytes are negative if replacements have made tasks smaller.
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
  g budget; -- the global one, before this call
  v_tasks bigint;
  v_bytes bigint;
  v_own_tasks bigint; -- those within their tenants' reservations
  v_own_bytes bigint;
begin
  select sum(tasks), sum(bytes) into v_tasks, v_bytes from unnest(p_tasks, p_bytes) u(tasks, bytes);
  loop -- as lock_budgets()
    select * into g from budget where tenant = '' order by era desc limit 1 for update;
    exit when found;
  end loop;
  with charged as (
    update budget b
    set used_tasks = b.used_tasks + u.tasks, used_bytes = b.used_bytes + u.bytes
    -- By its place, which can't change while this holds the lock on the global row. While an old
    -- transaction keeps vacuum away, the index has thousands of dead entries, and the planner would
    -- rather read all of them once than look up some keys.
    from (select u.*, (select x.ctid from budget x where x.tenant = u.tenant
                       order by x.era desc limit 1) as at
          from unnest(p_tenants, p_tasks, p_bytes) u(tenant, tasks, bytes) offset 0) u
    where b.ctid = u.at and has_room(b, u.tasks, u.bytes)
    returning within_reservation(b.reserved_tasks, b.used_tasks - u.tasks, u.tasks) as tasks,
              within_reservation(b.reserved_bytes, b.used_bytes - u.bytes, u.bytes) as bytes
  )
  select count(*), sum(tasks), sum(bytes) into v_charged, v_own_tasks, v_own_bytes from charged;
  if v_charged <> cardinality(p_tenants) or not has_room(g, v_tasks, v_bytes)
     or not has_shared_room(g, v_tasks - v_own_tasks, v_bytes - v_own_bytes) then
    raise exception 'escapement: a budget is full since another admission'
      using errcode = '40001';
  end if;
  update budget
  set used_tasks = used_tasks + v_tasks, used_bytes = used_bytes + v_bytes,
      unused_tasks = unused_tasks - v_own_tasks, unused_bytes = unused_bytes - v_own_bytes
  where tenant = '' and era = g.era;

  if random() * c_updates_per_era < 1 then
    update budget set era = era + 1
    where ctid = any(array(
      select (select x.ctid from budget x where x.tenant = n.tenant order by x.era desc limit 1)
      from unnest(p_tenants || ''::text) n(tenant)));
  end if;
end $$;

-- The number of tenants that count against the limit of tenants.
create or replace function escapement.tenants_in_use() returns bigint
language sql stable set search_path = escapement, pg_temp set enable_seqscan = on as $$
  select count(*) from budget where tenant <> '' and (configured or used_tasks > 0);
$$;
