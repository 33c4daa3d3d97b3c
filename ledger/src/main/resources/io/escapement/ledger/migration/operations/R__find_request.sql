-- The accepted requests with a source and id. A kind with the routing PREFERENCE has one for each
-- recipient, and p_source may also be the recipient's namespace. With p_tenant, only that tenant's
-- requests are returned.
create or replace function escapement.intents_of(p_source text, p_id text,
  p_tenant text default null)
returns table (id bigint, namespace text, tenant text, kind text, accepted_at timestamptz,
  first_task bigint, task_count int)
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  return query
    select i.id, i.namespace, i.tenant, i.kind, i.accepted_at, i.first_task, i.task_count
    from intent i
    where i.tenant = coalesce(p_tenant, i.tenant) and i.id = any(array(
      select n.id from intent n where n.namespace = p_source and n.event_id = p_id
      union all
      select s.intent_id from intent_source s where s.source = p_source and s.event_id = p_id
      union all
      -- An undecided replay, whose source is not recorded yet.
      select (select n.id from intent n
              where n.namespace = namespace_of(e) and n.event_id = p_id and n.kind = e.kind
                and same_data(n.content_type, n.value, e.content_type, e.value))
      from enqueued e where e.source = p_source and e.event_id = p_id));
end $$;

-- The task ids of intents_of(), except for tasks that an operator has retried.
create or replace function escapement.tasks_of(p_source text, p_id text,
  p_tenant text default null) returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  return array(
    select task
    from intents_of(p_source, p_id, p_tenant), generate_series(first_task, first_task + task_count - 1) task
    where task <> all(array(
      select retry_of from enqueued where source = p_source and event_id = p_id and retry_of is not null))
    order by task);
end $$;

-- Locks the enqueued requests and the tasks with a source and id. "undecided" has the ctids of the
-- requests that are not replays of an accepted one.
create or replace function escapement.lock_request(p_source text, p_id text, p_tenant text,
  out undecided tid[], out tasks bigint[])
language plpgsql set search_path = escapement, pg_temp as $$
begin
  -- Repeats if ingest has decided the request meanwhile, or an operator has retried it.
  loop
    tasks := tasks_of(p_source, p_id, p_tenant);
    undecided := array(
      select ctid from enqueued
      where source = p_source and event_id = p_id and tenant = coalesce(p_tenant, tenant) for update);
    perform from task t where id = any(tasks) and internal_state(t) not in ('MARKED', 'UNFINALIZED')
    order by id for update; -- see lock_task()
    undecided := array(
      select e.ctid from enqueued e
      where e.ctid = any(undecided) and (e.retry_of is not null
        or namespace_of(e) not in (select namespace from intents_of(p_source, p_id, p_tenant))));
    exit when tasks = tasks_of(p_source, p_id, p_tenant);
  end loop;
end $$;

-- Raises an error unless the session's login has a right for the kinds of all requests with a source
-- and id. Call it after reading or locking them, so that it sees at least those.
create or replace function escapement.require_request(p_right text, p_source text, p_id text)
returns void
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  perform require_kind(p_right, r.kind)
  from (select kind from intents_of(p_source, p_id)
        union select kind from enqueued where source = p_source and event_id = p_id) r;
end $$;
