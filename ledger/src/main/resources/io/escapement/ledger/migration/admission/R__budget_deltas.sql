-- The present value of a drain rate: it decays exponentially with a time constant of ten seconds.
create or replace function escapement.decayed(p_rate double precision, p_at timestamptz)
returns double precision
language sql stable
return p_rate
  * exp(-least(extract(epoch from greatest(now() - p_at, '0'))::double precision, 600) / 10);

-- How many milliseconds a refused request should wait for room in its budget. The budget lacks room
-- for p_missing tasks, and drains at p_rate tasks per second. The result is 0.2 to 60 seconds, plus
-- a jitter of up to 50 %, so that requests that were refused together are not retried together.
create or replace function escapement.retry_after(p_missing bigint, p_rate double precision)
returns bigint
language sql volatile
return (1000 * least(greatest(greatest(p_missing, 1) / greatest(p_rate, 0.001), 0.2), 60)
        * (1 + random() / 2))::bigint;

-- Subtracts all visible budget deltas from the global budget and the tenants' budgets. Also updates
-- the drain rates and the numbers of ended tasks. The caller has locked the global row.
create or replace function escapement.apply_budget_deltas() returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- the latest generation of a budget is found by reading its index backwards
  set enable_sort = off set jit = off
as $$
begin
  with gone as (
    delete from release_slip returning tenant, state, tasks, bytes
  ),
  counted as (
    update ended e set tasks = e.tasks + g.tasks
    from (select state, sum(tasks) as tasks from gone group by state) g
    where e.state = g.state
  ),
  tenants as materialized (
    select s.*, x.ctid as at,
           within_reservation(x.reserved_tasks, x.used_tasks, -s.tasks) as own_tasks,
           within_reservation(x.reserved_bytes, x.used_bytes, -s.bytes) as own_bytes
    from (select tenant, sum(tasks)::bigint as tasks, sum(bytes)::bigint as bytes from gone
          where tenant is not null group by tenant) s
      -- see charge_budgets()
      left join lateral (select x.ctid, x.* from budget x where x.tenant = s.tenant
                         order by x.era desc limit 1) x on true
  )
  update budget b
  set used_tasks = b.used_tasks - s.tasks, used_bytes = b.used_bytes - s.bytes,
      unused_tasks = b.unused_tasks - s.own_tasks, unused_bytes = b.unused_bytes - s.own_bytes,
      drain_rate = decayed(b.drain_rate, b.drained_at) + s.tasks / 10.0, drained_at = now()
  from (select at, tasks, bytes, 0 as own_tasks, 0 as own_bytes from tenants
        union all
        select (select x.ctid from budget x where x.tenant = '' order by x.era desc limit 1),
               sum(tasks), sum(bytes), sum(own_tasks), sum(own_bytes)
        from tenants having count(*) > 0) s
  where b.ctid = s.at;
end $$;

-- Applies the budget deltas, unless there are none or an admission has locked the global budget.
-- Returns whether it applied them.
create or replace function escapement.try_apply_budget_deltas() returns boolean
language plpgsql set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
as $$
begin
  if not exists (select from release_slip) then
    return false;
  end if;
  perform limit_idle();
  perform from budget where tenant = '' order by era desc limit 1 for update skip locked;
  if not found then
    return false;
  end if;
  perform apply_budget_deltas();
  return true;
end $$;
