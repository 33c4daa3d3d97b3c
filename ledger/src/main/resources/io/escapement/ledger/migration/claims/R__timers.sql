-- The times from p_from to p_until at which a dispatcher must wake up for some slots: the due times of
-- the tasks that it can run (see serves()) and the ends of leases. It returns the first p_limit, in
-- order, and only those of kinds that the login may claim. It leaves out paused tasks.
create or replace function escapement.internal_timers(p_queue text, p_slots int[], p_kinds text[],
  p_channels text[], p_from timestamptz, p_until timestamptz, p_limit int)
returns table (task_id bigint, tenant text, slot int, wake_at timestamptz, claimed boolean)
language plpgsql stable security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
as $$
#variable_conflict use_column
declare
  c_granted constant text[] := case when is_restricted('claim') then kinds_with_right('claim', array(
    select r.kind from route r, due_times(r, null, p_from, p_until, 1) where r.queue = p_queue
    union
    select kind from task where queue = p_queue and state = 'CLAIMED' and lease_until between p_from and p_until)) end;
  c_local constant text[] := local_channels();
  c_pauses constant scope_names := (select p from current_pauses() p);
begin
  return query
    select t.id, t.tenant, t.slot::int, t.due_at, false
    from route r cross join lateral (
      select t.id, t.tenant, t.slot, t.due_at from task t
      where waits_in_route(t, p_queue, r.kind, r.channel, p_from, p_until) and t.slot = any(p_slots)
        and (t.tenant = any(c_pauses.tenants)) is not true
      order by t.due_at limit p_limit) t
    where r.queue = p_queue and (r.kind = any(c_granted)) is not false
      and not is_named(c_pauses, p_queue, null, r.kind, r.channel)
      and serves(r.kind, r.channel, p_kinds, p_channels, r.channel = any(c_local))
    union all
    (select id, tenant, slot, lease_until, true from task
     where queue = p_queue and state = 'CLAIMED' and lease_until between p_from and p_until
       and slot = any(p_slots) and (kind = any(c_granted)) is not false
     order by lease_until limit p_limit)
    order by 4 limit p_limit;
end $$;
grant execute on function escapement.internal_timers to escapement_dispatcher;
