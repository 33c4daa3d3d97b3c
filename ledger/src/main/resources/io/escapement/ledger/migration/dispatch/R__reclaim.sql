-- Ends the expired leases and the expired waiting tasks of some slots, at most p_limit of each.
-- This includes paused tasks, and skips locked ones. The first row has no task; its "more" says
-- whether a limit was reached. The other rows are the tasks that wait again, with their due times,
-- if the login may claim them. Expiry depends only on time, so any dispatcher does this for all
-- kinds.
--
-- If a task's rows or definitions make its transition fail, the task is quarantined with the
-- reason. Leases that ended before p_from are skipped; see horizon().
create or replace function escapement.reclaim(p_queue text, p_slots int[], p_limit int,
  p_from timestamptz default '-infinity')
returns table (task_id bigint, tenant text, slot int, due_at timestamptz, more boolean)
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
#variable_conflict use_column
declare
  v_lost bigint[];
  v_found int;
  v_expired bigint[];
  v_seen text[];
  v_granted bigint[];
begin
  -- The limit outside ends the scan as soon as enough tasks are locked.
  v_lost := array(
    select t.id
    from (select s from unnest(p_slots) s order by random()) s(slot) cross join lateral (
      select t.id from task t
      where t.queue = p_queue and t.slot = s.slot and t.state = 'CLAIMED'
        and t.lease_until between p_from and now()
      order by t.lease_until limit p_limit for update skip locked) t
    limit p_limit);
  v_expired := array(
    select t.id
    from (select s from unnest(p_slots) s order by random()) s(slot) cross join lateral (
      select t.id from task t
      where t.queue = p_queue and t.slot = s.slot and t.state in ('SCHEDULED', 'UNKNOWN')
        and t.due_at is not null and t.expires_at <= now()
        and not (t.uncertain and t.record_due is not null) -- as in claim_obstacle()
      order by t.expires_at limit p_limit for update skip locked) t
    limit p_limit);
  v_found := cardinality(v_lost);
  v_lost := fitting_marks(v_lost);
  return query select null::bigint, null::text, null::int, null::timestamptz,
    greatest(v_found, cardinality(v_expired)) >= p_limit or cardinality(v_lost) < v_found;
  if cardinality(v_lost) + cardinality(v_expired) = 0 then
    return;
  end if;

  -- As in claim(), a preference that is switched off has priority over expiry.
  v_seen := array_fill('LEASE_EXPIRED'::text, array[cardinality(v_lost)]) || array(
    select case when k.routing = 'PREFERENCE' and (preference_of(t.intent_id, t.channel)).enabled is not true
             then 'PREFERENCE_OFF' else 'TTL_EXPIRED' end
    from unnest(v_expired) with ordinality e(id, ord)
      cross join lateral (select * from task where id = e.id offset 0) t left join kind k on k.name = t.kind
    order by e.ord);
  v_granted := granted_tasks(v_lost || v_expired);
  return query
    select s.task_id, s.tenant, s.slot::int, s.due_at, null::boolean
    from transition_each(v_lost || v_expired, v_seen) s
    where s.due_at is not null and s.task_id = any(v_granted);
end $$;
grant execute on function escapement.reclaim to escapement_dispatcher;
