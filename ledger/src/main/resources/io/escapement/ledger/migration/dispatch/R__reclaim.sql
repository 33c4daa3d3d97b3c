-- Ends the expired leases and the expired waiting tasks of a queue, at most p_limit of each. This
-- includes paused tasks, and skips locked ones. Null slots or kinds mean all. It reads the leases from
-- p_leases_from on, and the others from p_from on. The first row has no task; its "more" says whether
-- tasks were left over. The other rows are the tasks that will be retried, if the login may claim them.
-- Expiry depends only on time, so it needs no grant.
--
-- If a task's rows or definitions make its transition fail, the task is quarantined with the reason.
create or replace function escapement.internal_reclaim(p_queue text, p_slots int[], p_kinds text[],
  p_limit int, p_leases_from timestamptz, p_from timestamptz)
returns table (task_id bigint, tenant text, slot int, due_at timestamptz, more boolean)
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
#variable_conflict use_column
declare
  c_found constant bigint[] := array(
    select id from task
    where queue = p_queue and state = 'CLAIMED' and lease_until between p_leases_from and now()
      and (slot = any(p_slots) and kind = any(p_kinds)) is not false
    order by lease_until limit p_limit for update skip locked);
  c_lost constant bigint[] := fitting_marks(c_found);
  v_expired bigint[];
  v_seen text[];
begin
  -- As in task_obstacle(), a preference that is switched off has priority over expiry.
  select array_agg(t.id), array_agg(case
           when (select routing from kind where name = t.kind) = 'PREFERENCE'
             and (preference_of(t.intent_id, t.channel)).enabled is not true
           then 'PREFERENCE_OFF' else 'TTL_EXPIRED' end)
    into v_expired, v_seen
  from (select * from task
        where queue = p_queue and state in ('SCHEDULED', 'UNKNOWN') and due_at is not null
          and expires_at >= p_from and has_expired(expires_at, uncertain, record_due, now())
          and (slot = any(p_slots) and kind = any(p_kinds)) is not false
        order by expires_at limit p_limit for update skip locked) t;
  more := greatest(cardinality(c_found), cardinality(v_expired)) >= p_limit or c_lost <> c_found;
  return next;
  if c_lost <> '{}' or v_expired is not null then
    return query
      with waiting as materialized (
        select * from transition_each(c_lost || v_expired, array_fill('LEASE_EXPIRED'::text, array[cardinality(c_lost)]) || v_seen)
        where due_at is not null)
      select task_id, tenant, slot::int, due_at, null::boolean from waiting
      where task_id = any((select granted_tasks(array_agg(task_id)) from waiting)::bigint[]);
  end if;
end $$;
grant execute on function escapement.internal_reclaim to escapement_dispatcher;
