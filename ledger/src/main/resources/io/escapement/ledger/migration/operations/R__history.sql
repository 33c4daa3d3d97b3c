-- Which sources have a request with this id; looks at a thousand sources at most.
create or replace function escapement.sources_of(p_id text) returns setof text
language sql stable security definer set search_path = escapement, pg_temp as $$
  with recursive s(source) as (
    (select namespace from intent order by namespace limit 1)
    union all
    select (select i.namespace from intent i where i.namespace > s.source
            order by i.namespace limit 1)
    from s where s.source is not null
  )
  select s.source from (select source from s limit 1000) s
  where exists (select from intent i where i.namespace = s.source and i.event_id = p_id)
  union
  select source from enqueued where event_id = p_id
  union
  select source from refusal where event_id = p_id
  union
  select source from intent_source where event_id = p_id
  limit 20;
$$;
grant execute on function escapement.sources_of to escapement_reader, escapement_operator;

-- The first 16 KiB of a task's payload, or with p_result of its result. The access is recorded in the
-- audit log.
drop function if exists escapement.payload(bigint);
create or replace function escapement.payload(p_task bigint, p_result boolean default false)
returns bytea
language sql security definer set search_path = escapement, pg_temp as $$
  select record_action(case when p_result then 'result' else 'payload' end, p_task::text, null, 'SHOWN');
  select case when p_result then (select substr(bytes, 1, 16384) from effect where task_id = p_task)
              else substr(i.value, 1, 16384) end
  from task t join intent i on i.id = t.intent_id where t.id = p_task;
$$;
grant execute on function escapement.payload to escapement_operator;

-- What has happened to a request, in the order of time; a task that waits comes last, with its due
-- time. No row: the request never arrived, was refused for lack of room, or was forgotten.
-- Applications may ask about their own sources and kinds.
create or replace function escapement.history(p_source text, p_id text)
returns table (at timestamptz, event text, task bigint, attempt int, detail text)
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
#variable_conflict use_column
declare
  v_tasks constant bigint[] := tasks_of(p_source, p_id) || (
    select retried || first_task from intent
    where namespace = p_source and event_id = p_id and task_count > 0);
  v_name constant text := p_source || '|' || p_id;
  v_reader constant boolean := pg_has_role(session_user, 'escapement_reader', 'member');
begin
  if not v_reader then
    perform require_source(p_source);
    perform require_request('read', p_source, p_id);
  end if;
  return query
  select h.at, h.event, h.task, h.attempt, h.detail
  from (
    select e.enqueued_at as at, 0 as rank, 'ENQUEUED' as event, null::bigint as task,
           null::int as attempt,
           case when e.cancelled then 'cancelled, and not decided yet'
                when e.failure is not null then 'can''t be stored and is tried again: ' || e.failure
                when e.waiting then coalesce(enqueued_key_wait(e), room_wait(e))
                else 'not decided yet' end as detail
    from enqueued e where e.source = p_source and e.event_id = p_id
    union all
    select s.at, s.rank, s.event, null, null, s.detail from schedule_history(p_source, p_id) s
    union all
    select r.at, 1, upper(r.decision), null, null, 'refused: ' || r.reason
    from refusal r where r.source = p_source and r.event_id = p_id
      and (r.kind = '' or may_use_kind('read', r.kind))
    union all
    select i.accepted_at, 1, 'ACCEPTED', null, null,
           concat('kind ', i.kind, ', tenant ', i.tenant, ', as ' || nullif(i.namespace, p_source))
    from intents_of(p_source, p_id) i
    union all
    select e.at, e.rank, e.event, a.task_id, a.number, e.detail
    from attempt a cross join lateral (values
      (a.claimed_at is not null, a.claimed_at, 2, a.action::text,
        concat('due ', iso(a.due_at), case when a.claimed_at > a.due_at + interval '1 second'
          then format(', began %s late', regexp_replace(to_char(a.claimed_at - a.due_at,
            'FMDD" days "FMHH24" h "FMMI" min "FMSS" s"'), '^(0 [a-z]+ )+', '')) end, ', by ', a.worker)),
      -- An operator's decision is listed with the actions below.
      (not starts_with(a.outcome, 'MANUAL_'), a.finished_at, 3, a.outcome,
        concat_ws(', ', a.detail, 'message ' || a.message_id,
          (select 'effect of ' || octet_length(f.bytes) || ' bytes' from effect f
           where f.task_id = a.task_id and f.attempt = a.number))),
      (a.late_outcome is not null, a.late_at, 3, a.late_outcome, concat_ws(', ', 'late', a.late_detail)))
      e(shown, at, rank, event, detail)
    where a.task_id = any(v_tasks) and e.shown
    union all
    select o.at, 4, upper(o.action), n.task, null,
           concat_ws(', ', o.result, 'by ' || o.who, o.reason)
    from (
      select null::bigint as task, v_name as target
      union all
      -- What operator functions record as the target of a task.
      select t.id, x.target
      from task t cross join lateral (
        select s.name || '|' || p_id || '#' || t.id as target
        from (select namespace from intent where id = t.intent_id
              union select source from intent_source where intent_id = t.intent_id
              union select p_source) s(name)
        union all select t.id::text
        union all select t.id || '/' || a from generate_series(0, t.attempt) a
        union all select t.id || ' ' || r from unnest(array['DONE', 'FAILED', 'RETRY']) r) x
      where t.id = any(v_tasks)
    ) n join actions o on o.target = n.target
    where o.action in ('cancel', 'quarantine', 'redrive', 'reschedule', 'resolve', 'retry')
    union all
    -- The pauses that have delayed the request.
    select o.at, 4, upper(o.action), t.id, null,
           concat_ws(', ', o.target,
             case when v_reader then concat_ws(', ', 'by ' || o.who, o.reason) end)
    from task t join intent i on i.id = t.intent_id
      cross join lateral (values ('kind ' || t.kind), ('channel ' || t.channel),
        ('queue ' || t.queue), ('tenant ' || t.tenant)) n(target)
      join actions o on o.target = n.target
    where t.id = any(v_tasks) and o.action in ('pause', 'suspend', 'resume')
      and (o.at > i.accepted_at or o.action <> 'resume' and not exists (
        select from operator_action r
        where r.target = o.target and r.action = 'resume'
          and r.at between o.at and i.accepted_at))
      and (t.state < 'DONE'
           or o.at < (select max(a.finished_at) from attempt a where a.task_id = t.id))
    union all
    select coalesce(t.claimed_at, t.due_at, case when t.state = 'SCHEDULED' then withheld_due(t.id) end),
           case when t.due_at is null then 5 else 6 end,
           state_of(t)::text, t.id, case when t.state in ('CLAIMED', 'QUARANTINED') then t.attempt end,
           case when name in ('CLAIMED', 'CANCELLING') then concat('by ', t.lease_owner, ' until ', iso(t.lease_until))
                when name = 'PARKED' then 'waits for an operator: escapement settle'
                when name = 'QUARANTINED' then 'waits for an operator: escapement failures'
                when t.record_due is not null and record_wait(t) is not null then record_wait(t)
                when name = 'DEFERRED' then 'waits until it is due and ingest has caught up'
                when name = 'FOLLOWER' then key_wait(t)
                when name in ('SCHEDULED', 'UNKNOWN') then case when t.due_at > now() then 'waits until it is due'
                  else coalesce(limit_wait(t), 'is due, but no dispatcher has started it') end end
    from task t, internal_state(t) name where t.id = any(v_tasks)
  ) h
  order by h.rank >= 5, h.at, h.rank, h.task;
end $$;
grant execute on function escapement.history
  to escapement_reader, escapement_operator, escapement_app;
