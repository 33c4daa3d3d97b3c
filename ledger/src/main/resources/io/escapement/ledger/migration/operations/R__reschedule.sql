create or replace function escapement.require_due(p_due timestamptz) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  perform raise_fault('reschedule', 'the due time must be within a hundred years')
  where p_due is null or p_due > now() + interval '100 years';
end $$;

-- Changes the due time of a waiting task; a past time means now. A query about an earlier call is
-- not made before query_from(). p_attempt is the task's attempt as the caller has seen it.
-- Returns RESCHEDULED, RUNNING, WRONG_ATTEMPT, NOT_WAITING or NOT_FOUND.
create or replace function escapement.reschedule(p_task bigint, p_attempt int, p_due timestamptz,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  t constant task := lock_task(p_task);
  c_state constant text := internal_state(t);
  v_due timestamptz := greatest(p_due, clock_timestamp());
  c_result constant text := case
    when t.id is null then 'NOT_FOUND'
    when c_state in ('CLAIMED', 'CANCELLING') then 'RUNNING'
    when c_state not in ('SCHEDULED', 'UNKNOWN', 'DEFERRED', 'FOLLOWER') then 'NOT_WAITING'
    when t.attempt is distinct from p_attempt then 'WRONG_ATTEMPT'
    else 'RESCHEDULED' end;
begin
  perform require_due(p_due);
  -- A record that is due and stays due keeps its position in its key.
  if c_result = 'RESCHEDULED' and t.record_due is not null and greatest(p_due, t.record_due) > clock_timestamp() then
    -- Records that are moved to one time keep the order of the moves.
    if exists (select from task where record_key = t.record_key and state <= 'CLAIMED' and record_due = v_due and id <> p_task) then
      v_due := (select record_due + interval '1 microsecond' from task
                where record_key = t.record_key and state <= 'CLAIMED' and record_due < v_due + interval '10 milliseconds'
                order by record_due desc limit 1);
    end if;
    update task set record_due = v_due where id = p_task;
  end if;
  if c_result = 'RESCHEDULED' and c_state in ('DEFERRED', 'FOLLOWER') then
    update deferred set due_at = v_due where task_id = p_task;
    perform reschedule_follower(p_task, v_due);
  elsif c_result = 'RESCHEDULED' then
    update task set due_at = greatest(v_due, case when uncertain then query_from(id, channel) end) where id = p_task;
    insert into outbox (events) select task_hint(x) from task x where id = p_task;
  end if;
  return record_action('reschedule', p_task || '/' || coalesce(p_attempt::text, ''), p_reason, c_result);
end $$;
grant execute on function escapement.reschedule to escapement_operator;

-- reschedule() to now, except that a task that is due already keeps its due time: a later one would
-- put it behind the rest of the backlog.
create or replace function escapement.run_now(p_task bigint, p_attempt int,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  t constant task := lock_task(p_task);
begin
  if state_of(t) <= 'UNKNOWN' and t.attempt = p_attempt and t.due_at <= clock_timestamp() then
    return record_action('reschedule', p_task || '/' || p_attempt, p_reason, 'RESCHEDULED');
  end if;
  return reschedule(p_task, p_attempt, now(), p_reason);
end $$;
grant execute on function escapement.run_now to escapement_operator;

-- Changes the due time of a request that has not started, decided or not; for applications. Returns
-- one row per task, as reschedule() does, or one row without a task.
create or replace function escapement.reschedule_request(p_source text, p_id text,
  p_due timestamptz, p_reason text default null)
returns table (task_id bigint, result text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_source(p_source);
  return query select * from reschedule_for(null, p_source, p_id, p_due, p_reason);
end $$;
grant execute on function escapement.reschedule_request to escapement_app, escapement_operator;

-- reschedule_request() for the requests of one tenant; null means any tenant.
create or replace function escapement.reschedule_for(p_tenant text, p_source text, p_id text,
  p_due timestamptz, p_reason text)
returns table (task_id bigint, result text)
language plpgsql set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  r constant record := lock_request(p_source, p_id, p_tenant);
  c_due constant timestamptz := greatest(p_due, clock_timestamp());
begin
  perform require_request('enqueue', p_source, p_id);
  perform require_due(p_due);
  perform raise_fault('reschedule', 'the request expires before that time')
  where exists (select from enqueued where ctid = any(r.undecided) and not cancelled and expires_at <= c_due)
     or exists (select from task where id = any(r.tasks) and state <= 'UNKNOWN' and expires_at <= c_due);
  update enqueued set due_at = c_due where ctid = any(r.undecided) and not cancelled;
  if found or cardinality(r.tasks) = 0 then
    result := record_action('reschedule', p_source || '|' || p_id, p_reason, case when found then 'RESCHEDULED'
      when cardinality(r.undecided) > 0 then 'NOT_WAITING' else 'NOT_FOUND' end);
    return next;
  end if;
  return query
    select id, reschedule(id, attempt, p_due, p_reason) from task where id = any(r.tasks) order by id;
end $$;
