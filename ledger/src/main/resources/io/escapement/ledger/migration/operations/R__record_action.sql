-- Records an operator's action, limits how long the transaction may be idle, and returns p_result.
-- If the action comes from a command, run_command_once() has stored the command's identity in a
-- setting of the transaction.
drop function if exists escapement.record_action;
create or replace function escapement.record_action(p_action text, p_target text, p_reason text,
  p_result text) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_command constant jsonb := case
    when pg_has_role(session_user, 'escapement_ingest', 'member') or pg_has_role(session_user, 'escapement_operator', 'member')
    then nullif(current_setting('escapement.command', true), '') end;
begin
  perform limit_idle();
  insert into operator_action (action, target, reason, result, source, event_id, event_digest, event_tenant)
  values (p_action, cut(p_target, 4096), cut(p_reason, 8192), p_result, c_command ->> 'source',
    c_command ->> 'id', decode(c_command ->> 'digest', 'hex'), c_command ->> 'tenant');
  return p_result;
end $$;

-- A dispatch hint: the task waits until its due time.
create or replace function escapement.task_hint(p_task escapement.task) returns text
language sql stable
return escapement.hint_line(p_task.queue, p_task.id, p_task.tenant, p_task.slot, escapement.to_micros(p_task.due_at));
