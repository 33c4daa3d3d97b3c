-- Records an action of an operator, and limits how long its transaction may be idle. If a command
-- requested it, run_command_once() has put the command's identity into a setting of the transaction.
create or replace function escapement.record_action(p_action text, p_target text, p_reason text,
  p_result text) returns void
language sql security definer set search_path = escapement, pg_temp as $$
  select limit_idle();
  insert into operator_action (action, target, reason, result, source, event_id, event_digest,
    event_tenant)
  select p_action, cut(p_target, 4096), cut(p_reason, 8192), p_result, c.command ->> 'source',
         c.command ->> 'id', decode(c.command ->> 'digest', 'hex'), c.command ->> 'tenant'
  from (select case when pg_has_role(session_user, 'escapement_ingest', 'member')
                      or pg_has_role(session_user, 'escapement_operator', 'member')
                 then nullif(current_setting('escapement.command', true), '')::jsonb end
                 as command) c;
$$;
revoke all on function escapement.record_action from public;

-- An outcome event for a change that an operator made.
create or replace function escapement.task_line(p_change text, p_task escapement.task,
  p_intent escapement.intent, p_observation text, p_detail text) returns text
language sql stable security definer set search_path = escapement, pg_temp as $$
  select outcome_line(p_change, p_task.id, p_intent.namespace, p_intent.event_id, p_task.tenant,
    p_task.kind, p_task.channel, p_task.attempt, p_observation, cut(p_detail, 8192), false,
    null, p_intent.traceparent);
$$;
revoke all on function escapement.task_line from public;

-- A dispatch hint: the task waits until its due time.
create or replace function escapement.task_hint(p_task escapement.task) returns text
language sql stable security definer set search_path = escapement, pg_temp as $$
  select hint_line(p_task.queue, p_task.id, p_task.tenant, p_task.slot,
    (extract(epoch from p_task.due_at) * 1000000)::bigint);
$$;
revoke all on function escapement.task_hint from public;

-- Cancels the tasks of a request. Answers with one row per task:
--   CANCELLED_UNSTARTED  it was never claimed
--   CANCELLED            it was claimed before, but no call can have been accepted
--   REQUESTED            it is running, or an earlier call may have been accepted: no new call will
--                        be made, but queries about the earlier one go on
--   TOO_LATE             it has ended
--   ALREADY_CANCELLED
--   NOT_CANCELLED        it was claimed before, and p_unstarted_only was given
--
-- A request that was enqueued and is not decided yet is deleted, and gives one row
-- CANCELLED_UNSTARTED without a task. An unknown request gives one row NOT_FOUND without a task. A
-- notification is cancelled for all its recipients; without a channel it has no tasks and no row.
create or replace function escapement.cancel(p_namespace text, p_event_id text,
  p_reason text default null, p_unstarted_only boolean default false)
returns table (task_id bigint, result text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_source(p_namespace);
  return query select * from cancel_for(null, p_namespace, p_event_id, p_reason, p_unstarted_only);
end $$;
revoke all on function escapement.cancel from public;
grant execute on function escapement.cancel to escapement_operator, escapement_app;

-- cancel() for the requests of one tenant; null: of any. With p_task, only for that task.
drop function if exists escapement.cancel_for(text, text, text, text, boolean);
create or replace function escapement.cancel_for(p_tenant text, p_namespace text, p_event_id text,
  p_reason text, p_unstarted_only boolean, p_task bigint default null)
returns table (task_id bigint, result text)
language plpgsql set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off
as $$
#variable_conflict use_column
declare
  c_undecided constant tid[] := lock_undecided(p_namespace, p_event_id, p_tenant);
  c_tasks constant bigint[] := tasks_of(p_namespace, p_event_id, p_tenant);
  v_intent intent%rowtype;
  v_task task%rowtype;
  v_result text;
  v_parks boolean;
  v_claimed boolean; -- now or before
  v_events text[] := '{}';
begin
  perform require_request('enqueue', p_namespace, p_event_id);
  v_result := case
    when cardinality(c_undecided) > 0 and p_task is null then 'CANCELLED_UNSTARTED'
    when cardinality(c_tasks) > 0 then null
    when exists (select from intents_of(p_namespace, p_event_id, p_tenant)) then 'NO_TASKS'
    else 'NOT_FOUND'
  end;
  if v_result is not null then
    perform record_action('cancel', p_namespace || '|' || p_event_id, p_reason, v_result);
    return query select null::bigint, v_result where v_result <> 'NO_TASKS';
  end if;
  -- Repetitions too: one that outlasted the identity would be a new request.
  delete from enqueued
  where source = p_namespace and event_id = p_event_id and tenant = coalesce(p_tenant, tenant)
    and v_result is distinct from 'NOT_FOUND' and (p_task is null or ctid <> all(c_undecided))
    and cardinality(kinds_with_right('enqueue', array[kind])) > 0;
  for v_task in
    select * from task where id = any(c_tasks) and id = coalesce(p_task, id) order by id for update
  loop
    select * into v_intent from intent where id = v_task.intent_id;
    v_claimed := was_claimed(v_task);
    v_result := case
      when v_task.state = 'CANCELLED' then 'ALREADY_CANCELLED'
      when v_task.state >= 'DONE' then 'TOO_LATE'
      when p_unstarted_only and v_claimed then 'NOT_CANCELLED'
      when v_task.state = 'CLAIMED' or v_task.uncertain then 'REQUESTED'
      when v_claimed then 'CANCELLED'
      else 'CANCELLED_UNSTARTED'
    end;
    if v_result = 'REQUESTED' then
      -- An uncertain task is parked for an operator, unless its channel can be queried.
      v_parks := v_task.state = 'QUARANTINED' or v_task.state = 'UNKNOWN'
        and v_task.due_at is not null
        and (select contract from channel where name = v_task.channel) <> 'QUERYABLE';
      update task
      set cancel_requested = true,
          state = case when v_parks then 'UNKNOWN' else state end,
          due_at = case when v_parks then null else due_at end
      where id = v_task.id and attempt = v_task.attempt;
      if v_parks then
        v_events := v_events || task_line('parked', v_task, v_intent, null, p_reason);
      end if;
    elsif v_result in ('CANCELLED', 'CANCELLED_UNSTARTED') then
      update task set state = 'CANCELLED', due_at = null, cancel_requested = true
        where id = v_task.id and attempt = v_task.attempt;
      delete from deferred where task_id = v_task.id;
      insert into release_slip (tenant, state, tasks, bytes, kind, task_ids)
        values (v_task.tenant, 'CANCELLED', 1, v_task.bytes, v_task.kind, array[v_task.id]);
      v_events := v_events || task_line('cancelled', v_task, v_intent, null, p_reason);
    end if;
    perform record_action('cancel', p_namespace || '|' || p_event_id || '#' || v_task.id, p_reason,
      v_result);
    return query select v_task.id, v_result;
  end loop;
  if cardinality(v_events) > 0 then
    insert into outbox (events) values (array_to_string(v_events, chr(10)));
  end if;
end $$;
revoke all on function escapement.cancel_for from public;

-- Cancels one task, and no other of its request. Answers as cancel() does.
create or replace function escapement.cancel_one(p_task bigint, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_result text;
begin
  select c.result into v_result
  from task t join intent i on i.id = t.intent_id
    cross join lateral cancel_for(i.tenant, i.namespace, i.event_id, p_reason, false, t.id) c
  where t.id = p_task;
  if not found then
    perform record_action('cancel', coalesce(p_task::text, ''), p_reason, 'NOT_FOUND');
  end if;
  return coalesce(v_result, 'NOT_FOUND');
end $$;
revoke all on function escapement.cancel_one from public;
grant execute on function escapement.cancel_one to escapement_operator;
