-- The request with a source and id, and its task; no row if there is none. For kinds with the routing
-- FIXED. It is one query, so it finds a request that ingest is deciding. The data is null unless
-- the request has the kind p_kind.
create or replace function escapement.stored_request(p_source text, p_id text, p_kind text)
returns table (state text, due_at timestamptz, tenant text, kind text, subject text, data bytea,
  attempts int, failure text, expires_at timestamptz, undecided boolean)
language plpgsql stable set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_request record;
  v_task task%rowtype;
begin
  select * into v_request
  from (
    select 1 as priority, 0::bigint as turn, i.tenant, i.kind, i.subject, i.content_type, i.value,
           i.first_task, null::timestamptz as due_at, null::timestamptz as expires_at, false as cancelled
    from intent i where i.namespace = p_source and i.event_id = p_id
    union all
    select case when e.retry_of is not null then 0 when e.cancelled then 2 else 3 end, e.id, e.tenant,
           e.kind, e.subject, e.content_type, e.value, null, e.due_at, e.expires_at, e.cancelled
    from enqueued e where e.source = p_source and e.event_id = p_id
  ) r
  order by r.priority, r.turn limit 1;
  if not found then
    return;
  end if;
  tenant := v_request.tenant;
  kind := v_request.kind;
  subject := v_request.subject;
  data := case when kind = p_kind then event_data(v_request.content_type, v_request.value) end;
  select * into v_task from task t where t.id = v_request.first_task;
  undecided := v_request.first_task is null;
  state := case internal_state(v_task)
    when 'UNDECIDED' then case when v_request.cancelled then 'CANCELLED' else 'SCHEDULED' end
    when 'CLAIMED' then 'RUNNING' when 'CANCELLING' then 'CANCELLED' when 'SUPPRESSED' then 'FAILED'
    else state_of(v_task)::text end;
  if state in ('SCHEDULED', 'UNKNOWN') then
    due_at := case when undecided then v_request.due_at else coalesce(v_task.due_at, withheld_due(v_task.id)) end;
  end if;
  expires_at := coalesce(v_task.expires_at, v_request.expires_at);
  attempts := coalesce(v_task.attempt, 0);
  if attempts > 0 then
    failure := (
      select coalesce(a.detail, a.outcome) from attempt a
      where a.task_id = v_task.id
        and (is_failure(a.outcome) or a.outcome in ('TTL_EXPIRED', 'KEY_EXPIRED'))
      order by a.number desc limit 1);
  end if;
  return next;
end $$;

-- Raises an error unless a kind exists with one task for each request, and the session's login has
-- the source and a right for the kind.
create or replace function escapement.require_task_kind(p_right text, p_source text, p_kind text)
returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_routing constant text := (select routing from kind where name = p_kind);
begin
  perform require_source(p_source);
  if c_routing is null then
    raise exception 'the kind % is not declared; start the application that has its handler or channel',
      cut(p_kind, 255) using errcode = '22023';
  elsif c_routing <> 'FIXED' then
    raise exception 'the kind % is routed by preference; use escapement.enqueue() for it', p_kind
      using errcode = '22023';
  end if;
  perform require_kind(p_right, p_kind);
end $$;

-- The request with a source, id and kind, decided or not; no row if there is none. The state is
-- SCHEDULED, RUNNING, UNKNOWN, QUARANTINED, DONE, FAILED or CANCELLED. Takes no lock.
create or replace function escapement.find_task(p_source text, p_id text, p_kind text)
returns table (state text, due_at timestamptz, tenant text, kind text, subject text, data bytea,
  attempts int, failure text)
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
begin
  perform require_task_kind('read', p_source, p_kind);
  return query
    select r.state, r.due_at, r.tenant, r.kind, r.subject, r.data, r.attempts, r.failure
    from stored_request(p_source, newest_id(p_source, p_id), p_kind) r where r.kind = p_kind;
end $$;
grant execute on function escapement.find_task to escapement_app, escapement_operator;

-- Whether this transaction or one of its savepoints has written a visible row with this xmin.
create or replace function escapement.is_own_write(p_xmin xid) returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_own constant bigint := pg_current_xact_id_if_assigned()::text::bigint;
  -- A savepoint has a later id than its transaction. xmin has only the lower 32 bits.
  c_later constant bigint := (p_xmin::text::bigint - c_own) & 4294967295;
begin
  return case when c_later < 16777216 then pg_xact_status((c_own + c_later)::text::xid8) = 'in progress'
              else false end;
end $$;

-- The state and last failure of a request as in find_task(), and its result: null unless it is DONE and
-- its handler has returned one.
--
-- With p_wait, it first waits at most so long until the task has ended or waits for an operator, also
-- for a request that has not arrived yet. Unless the task has ended, it then raises the error 25000 if
-- the caller's transaction could never see the end. A p_wait of 0 only checks that. The wait holds the
-- caller's snapshot, which blocks vacuum; a p_wait of more than a few seconds is deprecated.
create or replace function escapement.task_result(p_source text, p_id text, p_kind text,
  p_wait interval default null)
returns table (state text, result bytea, failure text)
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_end constant timestamptz := clock_timestamp() + interval '1 second' * extract(epoch from p_wait);
  v_pause interval := '10 milliseconds';
  v_known record;
begin
  perform require_task_kind('read', p_source, p_kind);
  loop
    -- One statement, so that all of it is from one snapshot.
    select r.state, r.failure, r.due_at, r.kind,
           case when r.state = 'DONE' then
             (select f.bytes from effect f where f.task_id = n.task and f.bytes <> '') end as result,
           case when r.undecided then
                  (select e.xmin from enqueued e where e.source = p_source and e.event_id = n.id
                   order by e.retry_of is null, e.id limit 1)
                else (select t.xmin from task t where t.id = n.task) end as writer
      into v_known
    from (select x.id, (select i.first_task from intent i where i.namespace = p_source and i.event_id = x.id)
          from newest_id(p_source, p_id) x(id)) n(id, task),
      stored_request(p_source, n.id, null) r
    where r.kind = p_kind or not r.undecided;
    exit when p_wait is null or v_known.kind <> p_kind or v_known.state in ('DONE', 'FAILED', 'CANCELLED');
    if current_setting('transaction_isolation') in ('repeatable read', 'serializable') then
      raise exception 'a transaction at % never sees the task end; wait outside of it, or at READ COMMITTED',
        upper(current_setting('transaction_isolation')) using errcode = '25000';
    elsif is_own_write(v_known.writer) then
      raise exception 'the task can''t run before the transaction that scheduled it commits; commit first, then wait'
        using errcode = '25000';
    end if;
    exit when v_known.state = 'QUARANTINED' or v_known.state = 'UNKNOWN' and v_known.due_at is null
      or clock_timestamp() >= c_end;
    perform pg_sleep_for(least(v_pause, c_end - clock_timestamp()));
    v_pause := least(2 * v_pause, '250 milliseconds');
  end loop;
  return query select v_known.state, v_known.result, v_known.failure where v_known.kind = p_kind;
end $$;
grant execute on function escapement.task_result to escapement_app, escapement_operator;

-- Waits like task_result(), but commits every second, so it keeps no old snapshot. Call it outside of a
-- transaction, without the last three arguments. They are null if there is no such request.
--
-- A procedure that commits can have neither settings nor its owner's rights.
create or replace procedure escapement.await_result(p_source text, p_id text, p_kind text, p_wait interval,
  inout state text default null, inout result bytea default null, inout failure text default null)
language plpgsql as $$
declare
  c_end constant timestamptz := clock_timestamp() + interval '1 second' * extract(epoch from p_wait);
  v_until timestamptz;
begin
  loop
    commit;
    set transaction isolation level read committed;
    v_until := least(c_end, clock_timestamp() + interval '1 second');
    select r.* into state, result, failure
    from escapement.task_result(p_source, p_id, p_kind, case when p_wait is not null then v_until - clock_timestamp() end) r;
    exit when (clock_timestamp() between v_until and c_end) is not true;
  end loop;
end $$;
grant execute on procedure escapement.await_result to escapement_app, escapement_operator;

-- enqueue(), unless the source and id are known. Returns the state NEW for a new request. For a
-- known one it returns the same as find_task(), and the caller compares that with its own request.
-- If the known request has another kind, it returns only that kind's name. p_delay counts from now,
-- and p_ttl from the due time. It takes no lock that others wait for, unless the id was reused and
-- its newest request is deleted.
drop function if exists escapement.schedule_task(text, text, text, text, text, text, timestamptz,
  interval, timestamptz, interval);
create or replace function escapement.schedule_task(p_source text, p_id text, p_kind text,
  p_value text, p_tenant text, p_subject text default null, p_due timestamptz default null,
  p_delay interval default null, p_expires timestamptz default null, p_ttl interval default null,
  p_traceparent text default null, p_baggage text default null)
returns table (state text, due_at timestamptz, tenant text, kind text, subject text, data bytea,
  attempts int, failure text)
language plpgsql security definer set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_now constant timestamptz := clock_timestamp();
  c_due constant timestamptz := greatest(c_now, coalesce(p_due, c_now + p_delay));
  v_id text := newest_id(p_source, p_id);
  v_known record;
begin
  select * into v_known from stored_request(p_source, v_id, p_kind);
  if not found and v_id <> p_id then
    -- Retention has deleted the newest request, and must not delete the id's row now.
    v_id := lock_newest_id(p_source, p_id);
    select * into v_known from stored_request(p_source, v_id, p_kind);
  end if;
  if found then
    perform require_task_kind('enqueue', p_source, p_kind);
    if v_known.kind = p_kind then
      return query select v_known.state, v_known.due_at, v_known.tenant, v_known.kind,
        v_known.subject, v_known.data, v_known.attempts, v_known.failure;
    else
      return query select 'UNKNOWN', null::timestamptz, p_tenant, v_known.kind, null::text,
        null::bytea, 0, null::text;
    end if;
    return;
  end if;
  -- enqueue() checks the rights of the ordinary case.
  if not exists (select from kind k where k.name = p_kind and k.routing = 'FIXED' and not k.retired)
  then
    perform require_task_kind('enqueue', p_source, p_kind);
    raise exception 'the kind % is retired; an operator can undo that with define_kind()', p_kind
      using errcode = '22023';
  end if;
  perform enqueue(p_source, v_id, p_kind, p_value, p_tenant, c_due, p_subject,
    coalesce(p_expires, c_due + p_ttl), p_traceparent => p_traceparent, p_baggage => p_baggage);
  return query select 'NEW', c_due, p_tenant, p_kind, p_subject, null::bytea, 0, null::text;
end $$;
grant execute on function escapement.schedule_task to escapement_app, escapement_operator;

-- cancel(), with a result that says whether the task has an effect:
--   CANCELLED       there will be none; also if a handler is running, or it was cancelled before
--   TOO_LATE        it is done
--   ALREADY_FAILED
--   REQUESTED       a call to an external system is under way or may have been accepted
--   NOT_FOUND
--
-- The caller's transaction keeps its own limit on idle time.
create or replace function escapement.cancel_task(p_source text, p_id text, p_kind text)
returns text
language plpgsql security definer set search_path = escapement, pg_temp
  -- Undoes limit_idle() on return.
  set idle_in_transaction_session_timeout = '10s'
  set enable_seqscan = off set jit = off
as $$
declare
  v_id text;
  v_state text;
begin
  perform require_task_kind('enqueue', p_source, p_kind);
  -- Repeats if a replacement, or the same request from Kafka, was committed meanwhile.
  loop
    v_id := lock_newest_id(p_source, p_id);
    if not exists (select from stored_request(p_source, v_id, null) r where r.kind = p_kind) then
      return 'NOT_FOUND';
    end if;
    perform cancel_for(null, p_source, v_id, null, false);
    v_state := (select r.state from stored_request(p_source, v_id, null) r);
    exit when v_state <> 'SCHEDULED' and newest_id(p_source, p_id) = v_id;
  end loop;
  return case v_state when 'CANCELLED' then 'CANCELLED' when 'DONE' then 'TOO_LATE'
                      when 'FAILED' then 'ALREADY_FAILED' else 'REQUESTED' end;
end $$;
grant execute on function escapement.cancel_task to escapement_app, escapement_operator;

-- reschedule_request() to p_due, or to p_delay from now. Returns RESCHEDULED, RUNNING, NOT_WAITING,
-- EXPIRES_EARLIER or NOT_FOUND. The caller's transaction keeps its own limit on idle time.
create or replace function escapement.reschedule_task(p_source text, p_id text, p_kind text,
  p_due timestamptz default null, p_delay interval default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  -- Undoes limit_idle() on return.
  set idle_in_transaction_session_timeout = '10s'
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_due constant timestamptz := coalesce(p_due, clock_timestamp() + p_delay);
  v_id text;
  v_request record;
begin
  perform require_task_kind('enqueue', p_source, p_kind);
  perform require_due(c_due);
  -- This check takes no lock, because a lock would keep the attempt from renewing its lease.
  if (select r.state from stored_request(p_source, newest_id(p_source, p_id), null) r
      where r.kind = p_kind) = 'RUNNING' then
    return 'RUNNING';
  end if;
  v_id := lock_newest_id(p_source, p_id);
  perform lock_request(p_source, v_id, null);
  if newest_id(p_source, p_id) <> v_id then
    return reschedule_task(p_source, p_id, p_kind, c_due);
  end if;
  select * into v_request from stored_request(p_source, v_id, null) r where r.kind = p_kind;
  if not found then
    return 'NOT_FOUND';
  elsif v_request.state = 'RUNNING' then
    return 'RUNNING';
  elsif v_request.due_at is null then
    return 'NOT_WAITING';
  elsif v_request.expires_at <= greatest(c_due, clock_timestamp()) then
    return 'EXPIRES_EARLIER';
  end if;
  return (select min(r.result) from reschedule_for(null, p_source, v_id, c_due, null) r);
end $$;
grant execute on function escapement.reschedule_task to escapement_app, escapement_operator;

-- schedule_task() for an id that may be in use. The old task is cancelled, unless it has ended or
-- is in p_running. Those are the requests whose handler is making this call. The new request's id
-- then gets a random suffix. A counter would restart after retention, and could collide with a task
-- that still exists.
create or replace function escapement.internal_replace_task(p_source text, p_id text, p_kind text,
  p_value text, p_tenant text, p_subject text, p_due timestamptz, p_delay interval,
  p_expires timestamptz, p_ttl interval, p_traceparent text, p_baggage text, p_running text[])
returns table (state text, due_at timestamptz, tenant text, kind text, subject text, data bytea,
  attempts int, failure text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_id text;
begin
  perform require_task_kind('enqueue', p_source, p_kind);
  insert into reused_id as r values (p_source, p_id, p_id)
  on conflict (source, event_id) do update set newest = r.newest returning r.newest into v_id;
  -- The loop runs twice if the id is in use.
  loop
    select * into state, due_at, tenant, kind, subject, data, attempts, failure
    from schedule_task(p_source, p_id, p_kind, p_value, p_tenant, p_subject, p_due, p_delay,
      p_expires, p_ttl, p_traceparent, p_baggage);
    exit when state = 'NEW' or kind <> p_kind;
    -- A failed task is cancelled too, because an operator may be retrying it.
    if state not in ('DONE', 'CANCELLED') and v_id <> all(p_running) then
      perform cancel_task(p_source, p_id, p_kind);
    end if;
    -- Unlike an update, this always uses the index.
    insert into reused_id
    values (p_source, p_id, p_id || '~' || right(replace(gen_random_uuid()::text, '-', ''), 15))
    on conflict (source, event_id) do update set newest = excluded.newest;
  end loop;
  return next;
end $$;
grant execute on function escapement.internal_replace_task to escapement_app, escapement_operator;

-- Converts what release 0.3.0 has stored, together with the last functions that use it.
do $$
begin
  if to_regclass('escapement.cancelled_request') is not null then
    lock table escapement.cancelled_request;
    -- Requests with a subject get the oldest time, so they lose against every predecessor and
    -- replace nothing.
    insert into escapement.enqueued (source, event_id, tenant, kind, subject, content_type, value,
      cancelled, enqueued_at)
    select source, event_id, tenant, kind, subject, 'application/json', coalesce(data, ''), true,
           case when subject is null then now() else 'epoch' end
    from escapement.cancelled_request;
    drop table escapement.cancelled_request;
    -- An id stands for its latest copy.
    insert into escapement.reused_id (source, event_id, newest)
    select distinct on (1, 2) i.namespace, regexp_replace(i.event_id, '/retry-[0-9]+$', ''), r.copy_id
    from escapement.operator_action o, escapement.retried_task r join escapement.task t using (id)
      join escapement.intent i on i.id = t.intent_id
    where r.id = substring(o.target from '^([0-9]{1,18})/')::bigint and o.action = 'retry'
      and r.copy_id <> i.event_id
    order by 1, 2, length(r.copy_id) desc, r.copy_id desc on conflict do nothing;
  end if;
end $$;
