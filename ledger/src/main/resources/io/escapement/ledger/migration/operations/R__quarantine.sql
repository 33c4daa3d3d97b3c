-- Quarantines a waiting task until it is redriven or cancelled. It still counts in its budget.
-- Returns QUARANTINED, RUNNING, ALREADY_QUARANTINED, NOT_WAITING (ended or parked) or NOT_FOUND.
create or replace function escapement.quarantine(p_task bigint, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  t constant task := lock_task(p_task);
  c_status constant text := internal_status(t);
  c_result constant text := case
    when t.id is null then 'NOT_FOUND'
    when c_status in ('SCHEDULED', 'RETRYING') then 'QUARANTINED'
    when c_status = 'RUNNING' then 'RUNNING'
    when c_status = 'QUARANTINED' then 'ALREADY_QUARANTINED'
    else 'NOT_WAITING' end;
begin
  if c_result = 'QUARANTINED' then
    perform transition(array[p_task], null, array[p_reason], p_action => 'QUARANTINE');
    delete from deferred where task_id = p_task;
  end if;
  return record_action('quarantine', p_task::text, p_reason, c_result);
end $$;
grant execute on function escapement.quarantine to escapement_operator;
