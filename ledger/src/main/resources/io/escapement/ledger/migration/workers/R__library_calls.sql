-- What the Python and Node libraries share, beyond the worker protocol.

-- Declares a kind with the libraries' options, which have the names of Python's. With p_handled, the
-- caller has the kind's handler, so its options, limit and schedule replace the declared ones. Other
-- callers may not know these options, so they only create a missing kind.
create or replace function escapement.internal_declare(p_source text, p_name text, p_options json,
  p_handled boolean, out queues text[], out note text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_old constant kind := (select k from kind k where name = p_name);
  o record;
begin
  if not p_handled then
    perform lock_name('source', p_source), lock_kind(p_name, '{local}')
    where not exists (select from kind where name = p_name);
    queues := array(select distinct queue from route where kind = p_name order by 1);
    if queues <> '{}' then
      perform require_task_kind('enqueue', p_source, p_name);
      return;
    end if;
  end if;

  select * into o from json_to_record(p_options) x(queue text, max_attempts int, lease interval,
    timeout interval, backoff interval, max_backoff interval, key text, key_group text, max_wait interval,
    publish_result boolean, concurrency int, rate int, per interval, cron text, zone text, every interval,
    overlap text, missed text);
  select d.queues, d.note into queues, note
  from declare_kind(p_source, p_name, o.queue, null, o.max_attempts, o.lease, o.timeout, o.backoff,
    o.max_backoff, o.key, o.key_group, o.max_wait, coalesce(o.publish_result, false)) d;
  perform declare_dispatch_limit(p_source, p_name, o.concurrency, o.rate, o.per);
  if exists (select from kind k where name = p_name
             and (k.max_attempts < c_old.max_attempts or c_old.key_mode is null and k.key_mode is not null)) then
    note := coalesce(note, (select 'its waiting tasks keep their earlier tries and key mode'
                            from task where queue = any(queues) and kind = p_name and state = 'SCHEDULED' limit 1));
  end if;
  -- A schedule that no program has reported is from a call of declare_schedule() in SQL.
  if p_handled and (o.cron is not null or o.every is not null or exists (
       select from schedule where source = p_source and name = p_name and declared_until is not null)) then
    if declare_schedule(p_source, p_name, 'default', o.cron, o.zone, o.every, o.overlap, o.missed) = 'REFUSED' then
      note := coalesce(note, 'define_schedule() has set its schedule');
    end if;
  end if;
end $$;
grant execute on function escapement.internal_declare to escapement_app, escapement_dispatcher;

-- internal_report_schedules() for a worker. p_recurring are the kinds that have a schedule in its code,
-- also those that it leaves to other workers.
create or replace function escapement.internal_report_worker_schedules(p_worker text, p_queues text[],
  p_source text, p_kinds text[], p_recurring text[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_kinds constant text[] := p_kinds || p_recurring;
begin
  perform internal_report_schedules(worker_id(p_worker, queue), array_fill(p_source, array[cardinality(c_kinds)]),
    c_kinds, array(select kind = any(p_recurring) from unnest(c_kinds) kind))
  from unnest(p_queues) queue;
end $$;
grant execute on function escapement.internal_report_worker_schedules to escapement_dispatcher;

-- worker_fetch() for a worker that can start only p_free of the tasks at once. A crash costs the others a
-- try, so none of them may be on its last. If one is, the call leases only p_free tasks, and turns the
-- setting escapement.last_try on.
create or replace function escapement.internal_worker_prefetch(p_worker text, p_queue text, p_limit int,
  p_kinds text[], p_free int) returns setof escapement.worker_task
language plpgsql security invoker set search_path = escapement, pg_temp as $$
declare
  v_tasks worker_task[];
begin
  -- A release would put the task at the end of its lane, so the claim is rolled back instead.
  begin
    v_tasks := array(select t from worker_fetch(p_worker, p_queue, p_limit, p_kinds) t);
    for i in p_free + 1 .. cardinality(v_tasks) loop
      if v_tasks[i].tries_left = 0 then
        raise sqlstate 'ES099';
      end if;
    end loop;
  exception when sqlstate 'ES099' then
    perform set_config('escapement.last_try', 'on', true);
    v_tasks := array(select t from worker_fetch(p_worker, p_queue, p_free, p_kinds) t);
  end;
  return query select * from unnest(v_tasks);
end $$;
grant execute on function escapement.internal_worker_prefetch to escapement_dispatcher;

-- The request of a source whose handler has this transaction, as an array; see "Frozen handlers" in
-- docs/reference/worker-protocol.md.
create or replace function escapement.internal_handled_requests(p_source text) returns text[]
language plpgsql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_name constant text := current_setting('application_name');
begin
  if c_name !~ '^escapement:[0-9]{1,18}:[0-9]{1,9}:[0-9]{1,17}$' or not may_use_source(p_source) then
    return '{}';
  end if;
  return array(
    select i.event_id from read_token(c_name) c, task t join intent i on i.id = t.intent_id
    where t.id = c.task and t.claimed_at = c.claimed_at and i.namespace = p_source);
end $$;
grant execute on function escapement.internal_handled_requests to escapement_app, escapement_operator;
