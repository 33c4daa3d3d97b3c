-- The column task.state has eight values, but a task has more states. internal_state() names them all.
-- Readers translate these names into their own words. Claims, and queries that select a partial index,
-- test the columns themselves.

-- Whether a task is claimed, or was before.
create or replace function escapement.was_claimed(t escapement.task) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return t.state = 'CLAIMED' or t.attempt > 0 and exists (
    select from attempt a where a.task_id = t.id and a.action <> 'NONE');
end $$;

create or replace function escapement.is_replaceable(t escapement.task) returns boolean
language sql stable
return t.state < 'DONE' and not t.uncertain
  and (t.state = 'QUARANTINED' or t.state = 'SCHEDULED' and t.record_due is not null or not escapement.was_claimed(t));

-- Whether a task was replaced while another transaction had locked it. It counts as cancelled.
create or replace function escapement.is_replaced(t escapement.task) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return exists (select from key_slip where replaced = t.id) and is_replaceable(t);
end $$;

-- What other tables know about a task: whether it is 'marked', 'replaced' or 'deferred'. A view calls
-- functions with its reader's rights. So internal_state() can't read these tables, and everybody may call both.
create or replace function escapement.internal_task_is(t escapement.task, p_what text) returns boolean
language plpgsql stable parallel safe security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  case p_what
    when 'marked' then return exists (select from effect where task_id = t.id);
    when 'replaced' then return is_replaced(t);
    when 'deferred' then return exists (select from deferred where task_id = t.id);
  end case;
end $$;
grant execute on function escapement.internal_task_is to public, escapement_operator, escapement_reader;

-- The state of a task. It is that of its row, or one of these:
--   UNDECIDED    the request has no task yet
--   DEFERRED     scheduled, but waits until ingest has caught up
--   FOLLOWER     scheduled, but waits for an earlier task of its key
--   PARKED       uncertain, and waits for an operator
--   REPLACED     cancelled by a newer request, which could not lock its row
--   CANCELLING   its handler runs, but it will be cancelled whatever the handler reports
--   MARKED       done, but not finalized yet
--   UNFINALIZED  marked, and finalizing it has failed
--
-- It has no settings and no subqueries, so that it is inlined.
create or replace function escapement.internal_state(t escapement.task) returns text
language sql stable parallel safe
return case
  when t.id is null then 'UNDECIDED'
  when t.state >= 'DONE' then t.state::text
  when t.state = 'CLAIMED' then case
    when t.lease_until = '9999-01-01 00:00Z' then 'UNFINALIZED' -- unfinalized_lease()
    when escapement.internal_task_is(t, 'marked') then 'MARKED'
    when t.cancel_requested and t.action = 'RUN' then 'CANCELLING'
    else 'CLAIMED' end
  when t.key_hash is not null and escapement.internal_task_is(t, 'replaced') then 'REPLACED'
  when t.state = 'QUARANTINED' or t.due_at is not null then t.state::text
  when t.state = 'UNKNOWN' then 'PARKED'
  when t.key_hash is null or escapement.internal_task_is(t, 'deferred') then 'DEFERRED'
  else 'FOLLOWER' end;
grant execute on function escapement.internal_state to public, escapement_operator, escapement_reader;

-- internal_state() as one of the eight values.
create or replace function escapement.state_of(t escapement.task) returns escapement.task_state
language sql stable parallel safe
return case escapement.internal_state(t)
  when 'MARKED' then 'DONE' when 'UNFINALIZED' then 'DONE' when 'REPLACED' then 'CANCELLED' else t.state end;

-- internal_state() as the status of task_summaries.
create or replace function escapement.internal_status(t escapement.task) returns text
language sql stable parallel safe
return case escapement.internal_state(t)
  when 'MARKED' then 'DONE' when 'UNFINALIZED' then 'DONE' when 'REPLACED' then 'CANCELLED'
  when 'CLAIMED' then 'RUNNING' when 'CANCELLING' then 'RUNNING'
  when 'SCHEDULED' then case when t.attempt > 0 then 'RETRYING' else 'SCHEDULED' end
  when 'UNKNOWN' then 'RETRYING' when 'PARKED' then 'PARKED'
  else t.state::text end;
grant execute on function escapement.internal_status to public, escapement_operator, escapement_reader;
