-- Locks the budgets. Every change of a budget holds the lock on the global row. That row may get a
-- new generation while the caller waits, hence the loop.
create or replace function escapement.lock_budgets() returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
begin
  loop
    perform from budget where tenant = '' order by era desc limit 1 for update;
    exit when found;
  end loop;
end $$;

-- Adds new tasks and their bytes to the global budget and to their tenants' budgets. Raises a
-- serialization failure if another admission has used up the room meanwhile. The bytes are negative
-- if replacements have made tasks smaller.
create or replace function escapement.charge_budgets(p_tenants text[], p_tasks bigint[],
  p_bytes bigint[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- the latest generation of a budget is found by reading its index backwards
  set enable_bitmapscan = off set jit = off
as $$
#variable_conflict use_column
declare
  c_updates_per_generation constant int := 200;
  v_charged int := 0;
  v_tasks bigint := 0;
  v_bytes bigint := 0;
  v_own_tasks bigint := 0; -- those within their tenants' reservations
  v_own_bytes bigint := 0;
  g budget; -- the global one
  c record;
begin
  for i in 1 .. cardinality(p_tenants) loop
    v_tasks := v_tasks + p_tasks[i];
    v_bytes := v_bytes + p_bytes[i];
  end loop;
  loop -- as lock_budgets()
    update budget set used_tasks = used_tasks + v_tasks, used_bytes = used_bytes + v_bytes
    where tenant = '' and era = (select era from budget where tenant = '' order by era desc limit 1)
    returning * into g;
    exit when found;
  end loop;
  g.used_tasks := g.used_tasks - v_tasks;
  g.used_bytes := g.used_bytes - v_bytes;
  for c in
    update budget b set used_tasks = b.used_tasks + p_tasks[n], used_bytes = b.used_bytes + p_bytes[n]
    from generate_subscripts(p_tenants, 1) n
    -- The row is found by its ctid, which can't change while the global row is locked. While an old
    -- transaction holds back vacuum, the index has thousands of dead entries. With a join, the
    -- planner would then read all of them instead of looking up a few keys.
    where b.ctid = (select x.ctid from budget x where x.tenant = p_tenants[n] order by x.era desc limit 1)
      and has_room(b, p_tasks[n], p_bytes[n])
    returning n, reserved_tasks, reserved_bytes, used_tasks, used_bytes
  loop
    v_charged := v_charged + 1;
    if c.reserved_tasks > 0 or c.reserved_bytes > 0 then
      v_own_tasks := v_own_tasks - within_reservation(c.reserved_tasks, c.used_tasks, -p_tasks[c.n]);
      v_own_bytes := v_own_bytes - within_reservation(c.reserved_bytes, c.used_bytes, -p_bytes[c.n]);
    end if;
  end loop;
  if v_charged <> cardinality(p_tenants) or not has_room(g, v_tasks, v_bytes)
     or not has_shared_room(g, v_tasks - v_own_tasks, v_bytes - v_own_bytes) then
    raise exception 'escapement: a budget is full since another admission'
      using errcode = '40001';
  elsif v_own_tasks <> 0 or v_own_bytes <> 0 then
    update budget set unused_tasks = unused_tasks - v_own_tasks, unused_bytes = unused_bytes - v_own_bytes
    where tenant = '' and era = g.era;
  end if;

  if random() * c_updates_per_generation < 1 then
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
