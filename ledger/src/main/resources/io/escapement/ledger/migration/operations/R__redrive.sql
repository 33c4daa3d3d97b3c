-- Schedules a quarantined task again, with all its retries. It is due at once. If an earlier
-- call may have been accepted, it is due when that call can be queried or sent again, or it is
-- parked if neither is allowed. A follower keeps its position in its key.
--
-- p_attempt is the task's attempt as the caller has seen it, so that nobody redrives from a stale
-- view.
-- Returns REDRIVEN, WRONG_ATTEMPT, NOT_QUARANTINED or NOT_FOUND.
create or replace function escapement.redrive(p_task bigint, p_attempt int,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  t constant task := (select x from task x where id = p_task for update);
  c_result constant text := case
    when t.id is null then 'NOT_FOUND'
    when internal_state(t) <> 'QUARANTINED' then 'NOT_QUARANTINED'
    when t.attempt is distinct from p_attempt then 'WRONG_ATTEMPT'
    else 'REDRIVEN' end;
begin
  if c_result = 'REDRIVEN' then
    perform transition(array[p_task], '{REDRIVEN}', array[p_reason], p_action => 'REDRIVE',
      p_due => case when not reschedule_follower(p_task, clock_timestamp()) then
        greatest(clock_timestamp(), case when t.uncertain then query_from(p_task, t.channel) end) end);
  end if;
  return record_action('redrive', p_task || '/' || coalesce(p_attempt::text, ''), p_reason, c_result);
end $$;
grant execute on function escapement.redrive to escapement_operator;

-- The first p_limit quarantined or parked tasks that match; null matches anything. It locks those
-- that are free. A task is free if no other transaction has locked it and no stored command waits
-- for it.
create or replace function escapement.lock_stuck(p_action text, p_state escapement.task_state,
  p_kind text, p_channel text, p_outcome text, p_failure text, p_limit int)
returns table (id bigint, attempt int, free boolean)
language plpgsql set search_path = escapement, pg_temp set plan_cache_mode = force_custom_plan as $$
declare
  c_soon constant bigint[] := (select array_agg(data::json ->> 'task') from stored_command
    where run_at is not null and type = 'quarantine' and p_state = 'QUARANTINED');
begin
  perform raise_fault(p_action, 'the limit is from 1 to 10000') where p_limit not between 1 and 10000;
  perform require_known(n.scope, n.name)
  from (values ('kind', p_kind), ('channel', p_channel), ('outcome', p_outcome)) n(scope, name)
  where n.name is not null;
  return query
    select t.*, commanded(array[t.id]) = '{}'
                and exists (select from task l where l.id = t.id for update skip locked)
    from (select t.id, t.attempt
          from task t left join attempt a on a.task_id = t.id and a.number = t.attempt
          where (t.state = p_state and t.due_at is null or t.id = any(c_soon) and c_soon is not null)
            and (p_kind is null or t.kind = p_kind) and (p_channel is null or t.channel = p_channel)
            and (p_outcome is null or p_outcome = a.outcome)
            and (p_failure is null or p_failure = failure_id(t.kind, t.channel, a.outcome, a.detail))
          order by t.id limit p_limit) t;
end $$;

-- Redrives the quarantined tasks that match a kind, a channel, the outcome of the last attempt, and
-- a row of failures(). Null matches anything. It takes the lowest ids first, at most p_limit.
-- Returns one row per task, with BUSY if the task is locked.
create or replace function escapement.redrive_all(p_kind text, p_channel text, p_outcome text,
  p_limit int, p_reason text default null, p_failure text default null)
returns table (task_id bigint, result text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  return query
    select id, case when free then redrive(id, attempt, p_reason)
                    else record_action('redrive', id || '/' || attempt, p_reason, 'BUSY') end
    from lock_stuck('redrive_all', 'QUARANTINED', p_kind, p_channel, p_outcome, p_failure, p_limit);
  perform record_action('redrive_all', concat_ws(' ', 'kind', coalesce(p_kind, 'any'), 'channel',
    coalesce(p_channel, 'any'), 'outcome', coalesce(p_outcome, 'any'), 'failure ' || p_failure), p_reason, 'DONE');
end $$;
grant execute on function escapement.redrive_all to escapement_operator;
