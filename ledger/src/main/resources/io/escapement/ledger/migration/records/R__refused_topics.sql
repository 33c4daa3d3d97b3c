-- While Kafka refuses a target topic, claims defer its due records instead of leasing them. So they use
-- no attempts, and leave the lane that they share with other topics. Dispatchers probe the topic
-- without a record. When it seems to work, one record is released, and a second later the others.

create or replace function escapement.refused_topic_id(p_kind text, p_topic text) returns uuid
language sql stable parallel safe
return escapement.hash_key(p_kind || chr(1) || p_topic);

-- Whether a due record must wait for its target topic, or for ingest.
create or replace function escapement.record_waits(t escapement.task) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return t.key_hash is not null and unread_partition(t) is not null
    or exists (select from refused_topic where id = refused_topic_id(t.kind, record_topic_of(t)) and opened_at is null);
end $$;

-- Takes the records for which record_waits() out of the due tasks, without an attempt. Those of refused
-- topics are deferred. The others become due again after half the time that they have waited, or
-- when internal_records_read() lets them go. Returns the answers of lease_tasks().
create or replace function escapement.put_off_records(p_tasks bigint[]) returns setof escapement.claim_refusal
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_answer claim_refusal;
  v_hints text[];
  r record;
begin
  for r in
    with locked as materialized (
      select t.id, t.intent_id, t.record_due, read_wait_start(t) as waits_since, (
               -- The lock keeps the row until its deferred records are committed.
               select f.id from refused_topic f
               where f.id = refused_topic_id(t.kind, record_topic_of(t)) and f.opened_at is null
               for key share skip locked) as refused
      from task t where t.id = any(p_tasks) and t.state <= 'SCHEDULED' and t.due_at <= now()
      for update of t skip locked
    ),
    added as (
      insert into deferred (task_id, topic_id, partition, due_at, source, event_id)
      select l.id, l.refused, -1, l.record_due, i.namespace, i.event_id
      from locked l, lateral (select namespace, event_id from intent where id = l.intent_id offset 0) i
      where l.refused is not null
    )
    update task t
    set due_at = case when l.refused is null then greatest(clock_timestamp() + interval '25 milliseconds',
      least(now() + (now() - l.waits_since) / 2, l.waits_since + longest_read_wait())) end,
        record_waits_since = l.waits_since
    from locked l where t.id = any(p_tasks) and t.id = l.id
    returning t.id, t.state, t.tenant, t.kind, t.channel, t.slot, t.due_at,
      case when t.due_at is not null then hint_line(t.queue, t.id, t.tenant, t.slot, to_micros(t.due_at)) end as hint
  loop
    select r.id, case when r.due_at is null then 'SETTLED' else 'NOT_DUE' end, r.state, r.tenant, r.kind, r.channel,
           r.slot, r.due_at into v_answer;
    return next v_answer;
    v_hints := case when r.hint is null then v_hints else v_hints || r.hint end;
  end loop;
  if v_hints is not null then
    insert into outbox (events) values (array_to_string(v_hints, chr(10)));
  end if;
end $$;

-- Stores that a record or a probe of p_process has found a topic refused. p_problem is a line of
-- PublishProblems. The time until the next probe doubles whenever a topic that seemed to work is refused
-- again. Dispatchers can have different rights, so a topic stays open while it works for another process.
create or replace function escapement.internal_refuse_topic(p_kind text, p_topic text, p_problem text, p_process text)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  f refused_topic;
begin
  perform require_kind('claim', p_kind);
  insert into refused_topic (id, kind, topic, problem, refused_at, probe_at)
  values (refused_topic_id(p_kind, p_topic), p_kind, p_topic, cut(p_problem, 2048), now(), now() + interval '2 seconds')
  on conflict (id) do update set problem = excluded.problem, probed_at = now()
  returning * into f;
  if f.works_for <> p_process and f.probe_at > now() - interval '15 seconds' then
    update refused_topic set refused_at = now() where id = f.id;
  elsif f.opened_at is not null then
    update refused_topic
    set refused_at = now(), opened_at = null, works_for = null, relapses = relapses + 1,
        probe_at = now() + interval '4 seconds' * (1 << least(relapses, 6))
    where id = f.id;
  end if;
end $$;
grant execute on function escapement.internal_refuse_topic to escapement_dispatcher;

-- The refused topics of some channels, those first that are to be probed next. A topic for which no
-- record waits is forgotten a minute after it was last refused or opened.
create or replace function escapement.internal_refused_topics(p_kinds text[])
returns table (kind text, topic text, wait_micros bigint)
language plpgsql security definer set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
#variable_conflict use_column
declare
  c_kinds constant text[] := kinds_with_right('claim', p_kinds);
  c_idle constant uuid[] := array(
    select id from refused_topic f
    where kind = any(c_kinds) and greatest(opened_at, refused_at) < now() - interval '1 minute'
      and not exists (select from deferred where topic_id = f.id offset 0)
    for update skip locked);
begin
  -- A claim may have deferred a record before the lock.
  delete from refused_topic f
  where id = any(c_idle) and not exists (select from deferred where topic_id = f.id offset 0);
  return query select kind, topic, greatest(to_micros(probe_at) - to_micros(clock_timestamp()), 0)
    from refused_topic where kind = any(c_kinds) order by greatest(probe_at, now()), probed_at limit 100;
end $$;
grant execute on function escapement.internal_refused_topics to escapement_dispatcher;

-- Stores that a probe has found nothing wrong with a topic, and releases its next records, in their order.
create or replace function escapement.internal_resume_topic(p_kind text, p_topic text, p_process text) returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
  c_most constant int := 1000;
  c_id constant uuid := refused_topic_id(p_kind, p_topic);
  v_trial boolean;
  v_tasks bigint[];
begin
  perform require_kind('claim', p_kind);
  select opened_at is null into v_trial from refused_topic
  where id = c_id and probe_at <= now() for no key update skip locked;
  if not found then
    return; -- another dispatcher was faster
  end if;

  v_tasks := array(
    select t.id
    from (select task_id from deferred where topic_id = c_id and partition = -1 order by due_at, task_id + 0) d
      cross join lateral (select id from task where id = d.task_id for update skip locked) t
    limit case when v_trial then 1 else c_most end);
  with gone as (delete from deferred where task_id = any(v_tasks) and topic_id = c_id returning task_id, due_at),
  released as (
    -- Distinct times, so that claims take them in their order.
    update task t
    set due_at = case when g.due_at > now() then g.due_at
      else now() - (cardinality(v_tasks) - array_position(v_tasks, g.task_id)) * interval '1 microsecond' end
    from gone g where t.id = any(v_tasks) and t.id = g.task_id
    returning task_hint(t) as hint
  )
  insert into outbox (events) select string_agg(hint, chr(10)) from released having count(*) > 0;

  update refused_topic
  set opened_at = coalesce(opened_at, now()), works_for = p_process, probed_at = now(),
      probe_at = now() + case when v_trial then interval '1 second' when cardinality(v_tasks) = c_most then '0'
                              else '5 seconds' end
  where id = c_id;
end $$;
grant execute on function escapement.internal_resume_topic to escapement_dispatcher;
