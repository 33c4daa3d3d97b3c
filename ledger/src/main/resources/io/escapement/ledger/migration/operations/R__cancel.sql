-- Cancels the tasks of a request. Returns one row per task:
--   CANCELLED_UNSTARTED  it was never claimed
--   CANCELLED            it was claimed before, but no call can have been accepted
--   REQUESTED            it is running, or an earlier call may have been accepted: no new call will
--                        be made, but queries about the earlier one go on
--   TOO_LATE             it has ended; if it has failed, it can't be retried any more
--   ALREADY_CANCELLED
--   NOT_CANCELLED        it was claimed before, and p_unstarted_only was given
--
-- A request that is not decided yet gives one row without a task. So does an unknown request, with
-- the result NOT_FOUND. A notification is cancelled for all its recipients; without a channel it
-- gives no row.
create or replace function escapement.cancel(p_namespace text, p_event_id text,
  p_reason text default null, p_unstarted_only boolean default false)
returns table (task_id bigint, result text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_source(p_namespace);
  return query select * from cancel_for(null, p_namespace, p_event_id, p_reason, p_unstarted_only);
end $$;
grant execute on function escapement.cancel to escapement_operator, escapement_app;

-- Cancels a task, and returns the same as cancel(). p_source is the one that the caller has named.
create or replace function escapement.cancel_by_number(p_task bigint, p_source text, p_reason text,
  p_unstarted_only boolean) returns text
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  t constant task := lock_task(p_task);
  i constant intent := (select x from intent x where id = t.intent_id);
  c_result constant text := case
    when t.id is null then 'NOT_FOUND'
    when t.state = 'CANCELLED' then 'ALREADY_CANCELLED'
    when t.state >= 'DONE' then 'TOO_LATE'
    when not was_claimed(t) then 'CANCELLED_UNSTARTED'
    when p_unstarted_only then 'NOT_CANCELLED'
    when t.state = 'CLAIMED' or t.uncertain then 'REQUESTED'
    else 'CANCELLED' end;
begin
  -- An uncertain task is parked for an operator, unless a query about it is due.
  if c_result in ('CANCELLED', 'CANCELLED_UNSTARTED')
     or c_result = 'REQUESTED' and (t.state = 'QUARANTINED' or internal_state(t) = 'UNKNOWN'
       and (select contract from channel where name = t.channel) <> 'QUERYABLE') then
    perform cancel_locked(array[p_task], array[p_reason]);
  -- A failed task remembers the cancellation, so that it is not retried.
  elsif c_result = 'REQUESTED' or t.state = 'FAILED' and not (p_unstarted_only is true and was_claimed(t)) then
    update task set cancel_requested = true where id = p_task;
    delete from failed_record where task_id = p_task;
  end if;
  return record_action('cancel',
    concat(coalesce(p_source, i.namespace) || '|' || i.event_id || '#', p_task), p_reason, c_result);
end $$;

-- cancel() for the requests of one tenant; null means any tenant.
drop function if exists escapement.cancel_for(text, text, text, text, boolean, bigint);
create or replace function escapement.cancel_for(p_tenant text, p_namespace text, p_event_id text,
  p_reason text, p_unstarted_only boolean)
returns table (task_id bigint, result text)
language plpgsql set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  r constant record := lock_request(p_namespace, p_event_id, p_tenant);
begin
  perform require_request('enqueue', p_namespace, p_event_id);
  if cardinality(r.undecided) > 0 then
    -- It needs no room now, so ingest must find it among the new requests.
    update enqueued
    set cancelled = true, cancel_reason = cut(p_reason, 8192), xact = default, waiting = false,
        failure = null, retry_at = null
    where ctid = any(r.undecided) and not cancelled;
    result := case when found then 'CANCELLED_UNSTARTED' else 'ALREADY_CANCELLED' end;
  elsif cardinality(r.tasks) = 0 then
    result := case when exists (select from intents_of(p_namespace, p_event_id, p_tenant))
                then 'NO_TASKS' else 'NOT_FOUND' end;
  end if;
  if result is not null then
    perform record_action('cancel', p_namespace || '|' || p_event_id, p_reason, result);
    return query select task_id, result where result <> 'NO_TASKS';
  end if;
  return query select id, cancel_by_number(id, p_namespace, p_reason, p_unstarted_only) from unnest(r.tasks) id;
end $$;

-- Cancels one task, and no other of its request. Returns the same as cancel().
create or replace function escapement.cancel_one(p_task bigint, p_reason text default null)
returns text
language sql security definer set search_path = escapement, pg_temp as $$
  select cancel_by_number(p_task, null, p_reason, false);
$$;
grant execute on function escapement.cancel_one to escapement_operator;
