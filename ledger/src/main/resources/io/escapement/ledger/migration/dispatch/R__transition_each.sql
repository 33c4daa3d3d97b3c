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
