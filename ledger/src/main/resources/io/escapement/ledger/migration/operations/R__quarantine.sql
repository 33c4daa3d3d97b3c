-- Quarantines a waiting task until it is redriven or cancelled. It still counts in its budget.
-- Returns QUARANTINED, RUNNING, ALREADY_QUARANTINED, NOT_WAITING (ended or parked) or NOT_FOUND.
create or replace function escapement.quarantine(p_task bigint, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  v_task task%rowtype;
  v_result text;
begin
  v_task := lock_task(p_task);
  v_result := case
    when v_task.id is null then 'NOT_FOUND'
    when v_task.state = 'CLAIMED' then 'RUNNING'
    when v_task.state = 'QUARANTINED' then 'ALREADY_QUARANTINED'
    when v_task.due_at is null and v_task.state <> 'SCHEDULED' then 'NOT_WAITING'
    else 'QUARANTINED'
  end;
  if v_result = 'QUARANTINED' then
    perform transition(array[p_task], null, array[p_reason], p_action => 'QUARANTINE');
    delete from deferred where task_id = p_task;
  end if;
  return record_action('quarantine', p_task::text, p_reason, v_result);
end $$;
grant execute on function escapement.quarantine to escapement_operator;
