-- Whether an error was caused by the content of a call, so that the same call would fail again.
create or replace function escapement.blames_content(p_sqlstate text) returns boolean
language sql immutable parallel safe
return left(p_sqlstate, 2) in ('22', '23', '54', 'P0', 'ES');

-- Like transition(), but one faulty task does not fail the others. If a task's rows or a definition
-- make its transition fail, the task is quarantined with the reason. A marked task gets
-- unfinalized_lease() instead. If that fails too, the task stays unchanged. The caller has locked
-- the tasks.
create or replace function escapement.transition_each(p_tasks bigint[], p_seen text[])
returns table (task_id bigint, state escapement.task_state, due_at timestamptz, tenant text,
  slot smallint)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_reason text;
begin
  return query select * from transition(p_tasks, p_seen);
exception when others then
  if not blames_content(sqlstate) then
    raise;
  elsif cardinality(p_tasks) > 1 then
    return query
      select s.* from generate_subscripts(p_tasks, 1) i, transition_each(p_tasks[i:i], p_seen[i:i]) s;
    return;
  end if;
  v_reason := 'can''t be recorded as ' || coalesce(p_seen[1], 'COMPLETED') || ': ' || sqlerrm;
  begin
    if (select state_of(t) from task t where id = p_tasks[1]) = 'DONE' then
      update task set lease_until = unfinalized_lease()
      where id = p_tasks[1] and lease_until < unfinalized_lease();
      raise warning 'task % %', p_tasks[1], v_reason;
    else
      perform set_aside(p_tasks[1], p_seen[1], v_reason);
    end if;
  exception when others then
    if not blames_content(sqlstate) then
      raise;
    end if;
    raise warning 'task % %; nor quarantined: %', p_tasks[1], v_reason, sqlerrm;
  end;
end $$;

-- Ends the attempt of a task and quarantines it, whatever its rule says.
create or replace function escapement.set_aside(p_task bigint, p_seen text, p_reason text)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_task task%rowtype;
begin
  select * into strict v_task from task where id = p_task;
  insert into attempt (task_id, number, worker, action, due_at, claimed_at, finished_at, outcome,
    detail)
  values (p_task, v_task.attempt + (v_task.state <> 'CLAIMED')::int, v_task.lease_owner,
    coalesce(v_task.action, 'NONE'), v_task.due_at, v_task.claimed_at, clock_timestamp(), p_seen,
    cut(p_reason, 8192));
  update task
  set state = 'QUARANTINED', due_at = null, attempt = attempt + (state <> 'CLAIMED')::int,
      uncertain = uncertain or coalesce(action = 'SEND', false),
      action = null, claimed_at = null, lease_owner = null, lease_until = null
  where id = p_task;
  insert into outbox (events) values (task_outcome('quarantined', v_task, p_seen, p_reason));
  perform record_action('quarantine', p_task::text, p_reason, 'QUARANTINED');
end $$;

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
