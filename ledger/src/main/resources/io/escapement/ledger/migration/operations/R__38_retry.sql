-- The id of a failed request's copy: order-7 gives order-7/retry-1, and that gives order-7/retry-2.
create or replace function escapement.copy_id_of(i escapement.intent) returns text
language sql immutable set search_path = escapement, pg_temp as $$
  select case when octet_length(c.id) <= 512 then c.id else md5(i.event_id) || '/retry-1' end
  from regexp_match(i.event_id, '^(.*)/retry-([0-9]{1,9})$') m(parts),
    coalesce(m.parts[1] || '/retry-' || m.parts[2]::bigint + 1, i.event_id || '/retry-1') c(id);
$$;
revoke all on function escapement.copy_id_of from public;

-- Whether Tasks.replace has given the id of a request, or of its original, to a newer request.
create or replace function escapement.was_replaced(i escapement.intent) returns boolean
language sql stable set search_path = escapement, pg_temp as $$
  select exists (
    select from regexp_replace(i.event_id, '/retry-[0-9]{1,9}$', '') original(id), reused_id r
    where r.source = i.namespace and r.newest <> original.id
      and r.event_id in (original.id, regexp_replace(original.id, '~[0-9a-f]{15}$', '')));
$$;
revoke all on function escapement.was_replaced from public;

-- Runs a quarantined or failed task again. p_attempt is the task's attempt as the caller has seen it.
--
-- A quarantined task is redriven; see redrive() for the answers. A failed task is final, and its
-- outcome is published. So a copy of its request is enqueued under the id copy_id, due now and
-- without an expiry. The answers are:
--   COPIED
--   ALREADY_COPIED
--   RETIRED     its kind is retired
--   NOT_COPIED  the copy could do harm: a call may have been accepted, a notification would go to all
--               channels again, it would replace a newer request of its key, or its id has a newer task
create or replace function escapement.retry(p_task bigint, p_attempt int, p_reason text default null)
returns table (result text, copy_id text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  t task;
  i intent;
  k kind;
  r request;
begin
  select * into t from task where id = p_task for update;
  if t.state is distinct from 'FAILED' then
    return query select redrive(p_task, p_attempt, p_reason), null;
    return;
  end if;
  select * into i from intent where id = t.intent_id;
  select * into k from kind where name = t.kind;
  r.event_id := copy_id_of(i);
  result := case
    when t.attempt is distinct from p_attempt then 'WRONG_ATTEMPT'
    when exists (select from intent where namespace = i.namespace and event_id = r.event_id)
      or exists (select from enqueued where source = i.namespace and event_id = r.event_id)
      then 'ALREADY_COPIED'
    when k.retired then 'RETIRED'
    when starts_with(i.namespace, 'escapement:') or k.routing = 'PREFERENCE'
      or k.key_mode = 'REPLACE' and i.subject is not null or was_replaced(i)
      or exists (select from attempt a where a.task_id = t.id and (a.outcome = 'MANUAL_FAILED'
                   or a.late_outcome in ('ACCEPTED', 'ACCEPTED_REPLAY', 'QUERY_FOUND')))
      then 'NOT_COPIED'
    else 'COPIED' end;
  if result = 'COPIED' then
    r.ord := 1;
    r.source := i.namespace;
    r.tenant := i.tenant;
    r.kind := i.kind;
    r.subject := i.subject;
    r.issued := to_micros(clock_timestamp());
    r.due := r.issued;
    r.max_attempts := t.max_attempts;
    r.content_type := i.content_type;
    r.value := i.value;
    r.traceparent := i.traceparent;
    r.baggage := i.baggage;
    perform enqueue_requests(array[r]);
  end if;
  copy_id := case when result in ('COPIED', 'ALREADY_COPIED') then r.event_id end;
  perform record_action('retry', p_task || '/' || coalesce(p_attempt::text, ''), p_reason,
    concat_ws(' as ', result, copy_id));
  return next;
end $$;
revoke all on function escapement.retry from public;
grant execute on function escapement.retry to escapement_operator;
