-- Resolves a parked task as an operator has decided:
--   DONE    a call was accepted
--   FAILED  give up
--   RETRY   no call was accepted: send it again, with all its tries, or cancel the task if that was
--           requested
-- Returns the new state, NOT_PARKED or NOT_FOUND.
create or replace function escapement.resolve(p_task bigint, p_resolution text,
  p_note text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_task task%rowtype;
begin
  perform raise_fault('resolve', 'DONE, FAILED or RETRY, not ' || coalesce(p_resolution, '<NULL>'))
  where p_resolution is null or p_resolution not in ('DONE', 'FAILED', 'RETRY');
  select * into v_task from task where id = p_task for update;
  return record_action('resolve', p_task || ' ' || p_resolution, p_note, case
    when not found then 'NOT_FOUND'
    when internal_state(v_task) <> 'PARKED' then 'NOT_PARKED'
    else (select s.state::text from transition(array[p_task], array['MANUAL_' || p_resolution], array[p_note]) s)
  end);
end $$;
grant execute on function escapement.resolve to escapement_operator;

-- Resolves the parked tasks that match a kind, a channel and the outcome of the last attempt. Null
-- matches anything. It takes the lowest ids first, at most p_limit. Returns one row per task, with
-- BUSY if the task is locked.
create or replace function escapement.resolve_all(p_resolution text, p_kind text, p_channel text,
  p_outcome text, p_limit int, p_note text default null)
returns table (task_id bigint, result text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform raise_fault('resolve_all', 'DONE, FAILED or RETRY, not ' || coalesce(p_resolution, '<NULL>'))
  where p_resolution is null or p_resolution not in ('DONE', 'FAILED', 'RETRY');
  return query
    select id, case when free then resolve(id, p_resolution, p_note)
                    else record_action('resolve', id || ' ' || p_resolution, p_note, 'BUSY') end
    from lock_stuck('resolve_all', 'UNKNOWN', p_kind, p_channel, p_outcome, null, p_limit);
  perform record_action('resolve_all', concat_ws(' ', p_resolution, 'kind', coalesce(p_kind, 'any'),
    'channel', coalesce(p_channel, 'any'), 'outcome', coalesce(p_outcome, 'any')), p_note, 'DONE');
end $$;
grant execute on function escapement.resolve_all to escapement_operator;
