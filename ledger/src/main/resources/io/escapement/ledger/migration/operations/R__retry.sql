-- Whether a newer request has replaced a failed one, through Tasks.replace or in its key.
drop function if exists escapement.was_replaced(escapement.intent);
create or replace function escapement.was_replaced(i escapement.intent, k escapement.kind)
returns boolean
language sql stable set search_path = escapement, pg_temp as $$
  select exists (
      select from reused_id r
      where r.source = i.namespace and r.newest <> i.event_id and r.event_id in
        (i.event_id, regexp_replace(i.event_id, '(~[0-9a-f]{15}|/retry-[0-9]+)$', '')))
    or k.key_mode = 'REPLACE' and i.subject is not null and (
      i.id is distinct from
        (select (r.t).intent_id from key_predecessors(subject_key(k, i.tenant, i.subject, i.namespace, i.content_type), i.kind) r limit 1)
      -- A cancellation that arrived after the record had failed is the key's head, but not a
      -- predecessor.
      or k.topics is not null and exists (
        select from head_of(subject_key(k, i.tenant, i.subject, i.namespace, i.content_type)) h
        where (select intent_id from task where id = h.task_id) <> i.id)
      or exists (select from enqueued e
                 where e.tenant = i.tenant and e.key_hash = enqueued_key_hash(k, i.subject)
                   and e.kind = i.kind and (k.topics is null or e.source = i.namespace) and not e.cancelled and not exists (
                     select from intent where namespace = e.source and event_id = e.event_id offset 0)));
$$;

-- For each task that an operator has retried, the id under which it runs again. That is the request's
-- own id, except for the copies that release 0.3.0 made.
create or replace view escapement.retried_task as
  select t.id, case when t.id = any(i.retried) then i.event_id else (
           select c.id
           from escapement.operator_action o, substring(o.result from '^COPIED as (.*)') c(id)
           where o.target = t.id || '/' || t.attempt and o.action = 'retry'
             and (exists (select from escapement.intent n
                          where n.namespace = i.namespace and n.event_id = c.id and n.id <> i.id offset 0)
               or exists (select from escapement.enqueued e
                          where e.source = i.namespace and e.event_id = c.id offset 0))
           limit 1) end as copy_id
  from escapement.task t join escapement.intent i on i.id = t.intent_id;

-- Runs a quarantined or failed task again. p_attempt is the task's attempt as the caller has seen it.
--
-- A quarantined task is redriven; see redrive() for the answers. A failed task is final, and its
-- outcome is published. So its request is enqueued for a new task, due now and without an expiry;
-- copy_id is the request's id. The answers are:
--   COPIED
--   ALREADY_COPIED
--   RETIRED     its kind is retired
--   NOT_COPIED  it could do harm: a call may have been accepted, a notification would go to all
--               channels again, it was cancelled, or a newer request has replaced it
create or replace function escapement.retry(p_task bigint, p_attempt int, p_reason text default null)
returns table (result text, copy_id text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off
as $$
declare
  t constant task := (select x from task x where id = p_task for update);
  i constant intent := (select x from intent x where id = t.intent_id);
  k constant kind := (select x from kind x where name = t.kind);
begin
  if t.state is distinct from 'FAILED' then
    return query select redrive(p_task, p_attempt, p_reason), null;
    return;
  end if;
  copy_id := (select r.copy_id from retried_task r where r.id = p_task and t.attempt = p_attempt);
  result := case
    when t.attempt is distinct from p_attempt then 'WRONG_ATTEMPT'
    when copy_id is not null then 'ALREADY_COPIED'
    when k.retired then 'RETIRED'
    when k.routing = 'PREFERENCE' or is_withdrawn(p_task) or was_replaced(i, k)
      or exists (select from attempt a where a.task_id = any(i.retried || t.id)
                   and (a.outcome = 'MANUAL_FAILED'
                        or a.late_outcome in ('ACCEPTED', 'ACCEPTED_REPLAY', 'QUERY_FOUND')))
      then 'NOT_COPIED'
    else 'COPIED' end;
  if result = 'COPIED' then
    -- A transaction whose snapshot hides the retry then fails when it locks the task.
    update task set attempt = attempt where id = p_task;
    delete from failed_record where task_id = p_task;
    insert into enqueued (source, event_id, tenant, kind, subject, due_at, max_attempts, content_type,
      value, key_hash, retry_of, schedule, enqueued_at)
    values (i.namespace, i.event_id, i.tenant, i.kind, i.subject, now(), t.max_attempts,
      i.content_type, i.value, coalesce(enqueued_key_hash(k, i.subject), t.record_key), t.id, t.schedule, now())
    returning event_id into copy_id;
    perform wake_ingest('{}', wake_ups_ahead());
  end if;
  perform record_action('retry', p_task || '/' || coalesce(p_attempt::text, ''), p_reason,
    concat_ws(' as ', result, copy_id));
  return next;
end $$;
grant execute on function escapement.retry to escapement_operator;
