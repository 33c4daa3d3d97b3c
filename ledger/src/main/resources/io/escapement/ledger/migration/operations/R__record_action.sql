-- Records an operator's action, limits how long the transaction may be idle, and returns p_result.
-- If the action comes from a command, run_command_once() has stored the command's identity in a
-- setting of the transaction.
drop function if exists escapement.record_action;
create or replace function escapement.record_action(p_action text, p_target text, p_reason text,
  p_result text) returns text
language sql security definer set search_path = escapement, pg_temp as $$
  select limit_idle();
  insert into operator_action (action, target, reason, result, source, event_id, event_digest,
    event_tenant)
  select p_action, cut(p_target, 4096), cut(p_reason, 8192), p_result, c.command ->> 'source',
         c.command ->> 'id', decode(c.command ->> 'digest', 'hex'), c.command ->> 'tenant'
  from (select case when pg_has_role(session_user, 'escapement_ingest', 'member')
                      or pg_has_role(session_user, 'escapement_operator', 'member')
                 then nullif(current_setting('escapement.command', true), '')::jsonb end
                 as command) c
  returning result;
$$;

-- An outcome event for a change that an operator made.
create or replace function escapement.task_outcome(p_change text, t escapement.task, p_observation text,
  p_detail text) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select outcome_line(p_change, t.id, i.namespace, i.event_id, t.tenant, t.kind, t.channel, t.attempt,
    p_observation, cut(p_detail, 8192), false, null, i.traceparent)
  from (select) one left join intent i on i.id = t.intent_id;
$$;

-- A dispatch hint: the task waits until its due time.
create or replace function escapement.task_hint(p_task escapement.task) returns text
language sql stable security definer set search_path = escapement, pg_temp as $$
  select hint_line(p_task.queue, p_task.id, p_task.tenant, p_task.slot,
    (extract(epoch from p_task.due_at) * 1000000)::bigint);
$$;
