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
      perform transition(p_tasks, p_seen, array[v_reason], p_action => 'QUARANTINE');
      perform record_action('quarantine', p_tasks[1]::text, v_reason, 'QUARANTINED');
    end if;
  exception when others then
    if not blames_content(sqlstate) then
      raise;
    end if;
    raise warning 'task % %; nor quarantined: %', p_tasks[1], v_reason, sqlerrm;
  end;
end $$;
