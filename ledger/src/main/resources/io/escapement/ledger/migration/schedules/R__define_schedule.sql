-- Defines, pauses, runs and deletes schedules. Applications may do so for their own sources and the
-- kinds that they may enqueue.
--
-- A change locks one schedule's row, which fire_schedules() skips. That blocks nobody, so the
-- caller's transaction keeps its own idle timeout: each function's setting undoes limit_idle() on
-- return.

-- Builds and checks a definition. A null argument means the default.
create or replace function escapement.schedule_of(p_source text, p_name text, p_kind text,
  p_value text, p_tenant text, p_subject text, p_recurrence escapement.recurrence, p_overlap text,
  p_missed text) returns escapement.schedule
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  s schedule;
begin
  perform raise_fault(concat('schedule ', coalesce(to_json(cut(p_name, 255)), 'null')),
    'the name must have 1 to 255 bytes, without control characters')
  where coalesce(octet_length(p_name), 0) not between 1 and 255 or p_name ~ '[\u0001-\u001f\u007f-\u009f]';
  s.source := p_source;
  s.name := p_name;
  s.kind := p_kind;
  s.value := convert_to(coalesce(p_value, '{}'), 'UTF8');
  s.tenant := coalesce(p_tenant, 'default');
  s.subject := p_subject;
  s.recurrence := p_recurrence;
  s.overlap := upper(coalesce(p_overlap, 'SKIP') collate "C");
  s.missed := upper(coalesce(p_missed, 'LATEST') collate "C");
  perform raise_fault(concat('schedule ', p_name), case
    when s.overlap not in ('SKIP', 'ALLOW')
      then format('overlap %s: must be SKIP or ALLOW', to_json(cut(p_overlap, 255)))
    when s.missed not in ('LATEST', 'NONE', 'ALL')
      then format('missed %s: must be LATEST, NONE or ALL', to_json(cut(p_missed, 255)))
  end);
  return s;
end $$;

-- Raises an error if admission would refuse a schedule's requests.
create or replace function escapement.require_admissible(s escapement.schedule) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  perform raise_fault(concat('schedule ', s.name),
    schedule_fault(s, (select k from kind k where name = s.kind), (select l from ledger l)));
  perform require_topic(s.kind, null, s.value) from kind where name = s.kind and topics is not null;
end $$;

-- Locks a schedule that the session's login may change. All fields are null if there is none.
create or replace function escapement.lock_schedule(p_source text, p_name text)
returns escapement.schedule
language plpgsql set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  s schedule;
begin
  perform require_source(p_source);
  select * into s from schedule where source = p_source and name = p_name for update;
  perform require_kind('enqueue', s.kind) where found;
  return s;
end $$;

-- Makes a locked schedule continue after the instant p_done_until. A paused schedule gets no next
-- occurrence.
create or replace function escapement.move_schedule(p_source text, p_name text,
  p_done_until timestamptz) returns void
language sql set search_path = escapement, pg_temp as $$
  update schedule
  set (next_at, wake_at) = (
        -- Under NONE, the next turn must find out when a waiting occurrence becomes too late, even
        -- during a pause.
        select at, least(case when paused_at is null then wake_time(at, schedule_clock()) end,
          case when missed = 'NONE' and last_at is not null then schedule_clock() end)
        from (select case when paused_at is null
          then find_occurrence(recurrence, greatest(p_done_until, last_at), 1) end) o(at)),
      done_until = greatest(p_done_until, last_at), -- the clock may have been set back
      blocked_since = null, fault = null
  where source = p_source and name = p_name;
$$;

-- Counts the due occurrences of a locked schedule as skipped, before it restarts from now.
create or replace function escapement.count_owed(s escapement.schedule) returns void
language sql set search_path = escapement, pg_temp as $$
  update schedule set skipped = skipped + c.occurrences
  from count_occurrences(s.recurrence, s.next_at, schedule_clock(), 100000) c
  where source = s.source and name = s.name and c.occurrences > 0;
$$;

-- Pauses a locked schedule because nobody declares it, or ends such a pause. The schedule keeps its
-- position, because its application may only be down. The policy for missed occurrences then
-- applies.
create or replace function escapement.set_undeclared(s escapement.schedule, p_undeclared boolean)
returns void
language sql set search_path = escapement, pg_temp as $$
  update schedule
  set undeclared = p_undeclared, paused_at = case when p_undeclared then schedule_clock() end,
      pause_reason = case when p_undeclared then format('no running instance of %s declares it; start'
        ' one that does, or delete it: select escapement.delete_schedule(%1$L, %L);', source, name) end,
      declared_until = case when p_undeclared then declared_until end
  where source = s.source and name = s.name;
  select move_schedule(s.source, s.name, s.done_until);
$$;

-- Stores a definition. Returns CREATED, CHANGED, UNCHANGED or REFUSED. REFUSED means that s is
-- declared and the stored schedule is not. It locks and writes only if something changes.
create or replace function escapement.store_schedule(s escapement.schedule) returns text
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_locked boolean := false;
  v_old schedule;
begin
  perform require_source(s.source);
  perform require_kind('enqueue', s.kind);
  select * into v_old from schedule where source = s.source and name = s.name;
  loop
    if (v_old.kind, v_old.value, v_old.tenant, v_old.subject, v_old.recurrence, v_old.overlap,
        v_old.missed) is not distinct from
       (s.kind, s.value, s.tenant, s.subject, s.recurrence, s.overlap, s.missed)
       and v_old.undeclared is not true then
      return 'UNCHANGED';
    elsif s.declared and not v_old.declared then
      return 'REFUSED';
    end if;
    perform require_admissible(s);
    if v_old.name is null then
      s.done_until := schedule_clock();
      s.next_at := find_occurrence(s.recurrence, s.done_until, 1);
      s.wake_at := wake_time(s.next_at, s.done_until);
      s.created_at := s.done_until;
      s.skipped := 0;
      insert into schedule values (s.*) on conflict do nothing;
      if found then
        return 'CREATED';
      end if;
    elsif v_locked then
      update schedule
      set kind = s.kind, value = s.value, tenant = s.tenant, subject = s.subject,
          recurrence = s.recurrence, overlap = s.overlap, missed = s.missed, declared = s.declared
      where source = s.source and name = s.name;
      perform count_owed(v_old) where not same_times(s.recurrence, v_old.recurrence);
      perform set_undeclared(v_old, false) where v_old.undeclared;
      perform move_schedule(s.source, s.name, case when same_times(s.recurrence, v_old.recurrence)
        then v_old.done_until else schedule_clock() end);
      return 'CHANGED';
    end if;
    -- After the lock, it is compared again, because another instance may have been faster.
    v_old := lock_schedule(s.source, s.name);
    v_locked := true;
  end loop;
end $$;

-- Creates a schedule, or replaces its whole definition; a pause stays. Returns CREATED, CHANGED or
-- UNCHANGED. With new times, it starts from now. docs/guides/schedules.md has the rules.
--
-- Give p_cron with p_zone (UTC), or p_every with p_anchor (the beginning of 1970). Other defaults:
-- p_value '{}', p_tenant 'default', p_overlap SKIP (or ALLOW), p_missed LATEST (or NONE, or ALL).
create or replace function escapement.define_schedule(p_source text, p_name text, p_kind text,
  p_value text default null, p_tenant text default null, p_cron text default null,
  p_zone text default null, p_every interval default null, p_anchor timestamptz default null,
  p_overlap text default null, p_missed text default null, p_subject text default null,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  s schedule := schedule_of(p_source, p_name, p_kind, p_value, p_tenant, p_subject,
    recurrence_of(p_cron, p_zone, p_every, p_anchor), p_overlap, p_missed);
  v_result text;
begin
  s.declared := false;
  v_result := store_schedule(s);
  -- Even an identical definition takes the schedule over from the code. Otherwise it would be
  -- paused once its declaration is removed.
  update schedule set declared = false where source = p_source and name = p_name and declared;
  return record_action('define_schedule', p_source || '|' || p_name, p_reason, v_result);
end $$;
grant execute on function escapement.define_schedule to escapement_app, escapement_operator;

-- Changes when a schedule fires, as define_schedule() would, and keeps the rest. Returns CHANGED,
-- UNCHANGED or NOT_FOUND.
create or replace function escapement.retime_schedule(p_source text, p_name text,
  p_cron text default null, p_zone text default null, p_every interval default null,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  s schedule := lock_schedule(p_source, p_name);
  v_result text := 'NOT_FOUND';
begin
  if s.name is not null then
    s.recurrence := recurrence_of(p_cron, p_zone, p_every,
      case when p_every is not null then (s.recurrence).anchor end);
    s.declared := false;
    v_result := store_schedule(s);
  end if;
  return record_action('retime_schedule', concat(p_source, '|', p_name), p_reason, v_result);
end $$;
grant execute on function escapement.retime_schedule to escapement_operator;

-- Stops a schedule; its requests stay. Returns PAUSED, ALREADY_PAUSED or NOT_FOUND.
create or replace function escapement.pause_schedule(p_source text, p_name text,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  s constant schedule := lock_schedule(p_source, p_name);
  c_result constant text := case when s.name is null then 'NOT_FOUND'
    when s.paused_at is null or s.undeclared then 'PAUSED' else 'ALREADY_PAUSED' end;
begin
  if c_result = 'PAUSED' then
    perform count_owed(s);
    update schedule set paused_at = schedule_clock(), pause_reason = cut(p_reason, 1024), undeclared = false
    where source = p_source and name = p_name;
    perform move_schedule(p_source, p_name, schedule_clock());
  end if;
  return record_action('pause_schedule', concat(p_source, '|', p_name), p_reason, c_result);
end $$;
grant execute on function escapement.pause_schedule to escapement_app, escapement_operator;

-- Starts a paused schedule from now. Returns RESUMED, NOT_PAUSED or NOT_FOUND.
create or replace function escapement.resume_schedule(p_source text, p_name text,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  s constant schedule := lock_schedule(p_source, p_name);
  c_result constant text := case when s.name is null then 'NOT_FOUND'
    when s.paused_at is null then 'NOT_PAUSED' else 'RESUMED' end;
begin
  if c_result = 'RESUMED' then
    update schedule set paused_at = null, pause_reason = null, undeclared = false,
      declared_until = case when undeclared is not true then declared_until end
    where source = p_source and name = p_name;
    perform move_schedule(p_source, p_name,
      case when s.undeclared then s.done_until else schedule_clock() end);
  end if;
  return record_action('resume_schedule', concat(p_source, '|', p_name), p_reason, c_result);
end $$;
grant execute on function escapement.resume_schedule to escapement_app, escapement_operator;

-- Enqueues a schedule's request now, also while it is paused. Its occurrences stay as they are.
-- Returns ENQUEUED, NOT_FOUND, or SKIPPED if the overlap policy forbids it.
create or replace function escapement.run_schedule(p_source text, p_name text,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set idle_in_transaction_session_timeout = '10s'
  set enable_seqscan = off set jit = off
as $$
declare
  s constant schedule := lock_schedule(p_source, p_name);
  c_now constant timestamptz := schedule_clock();
  -- The microseconds distinguish it from the id of an occurrence.
  c_id constant text := p_name || to_char(c_now at time zone 'UTC', '/YYYY-MM-DD"T"HH24:MI:SS.US"Z"');
  c_predecessor constant text := (select p.state from predecessor_of(s) p);
  c_result constant text := case when s.name is null then 'NOT_FOUND'
    when s.overlap = 'SKIP' and c_predecessor is not null then 'SKIPPED' else 'ENQUEUED' end;
begin
  if c_result = 'ENQUEUED' then
    perform require_admissible(s);
    perform enqueue(s.source, c_id, s.kind, convert_from(s.value, 'UTF8'), s.tenant,
      p_subject => s.subject);
    update enqueued set schedule = array[p_source, p_name], enqueued_at = due_at
    where source = p_source and event_id = c_id;
    update schedule
    set last_id = c_id, fired_at = c_now, blocked_since = null, wake_at = least(wake_at, next_at)
    where source = p_source and name = p_name;
  end if;
  return record_action('run_schedule', concat(p_source, '|', p_name), p_reason, c_result);
end $$;
grant execute on function escapement.run_schedule to escapement_app, escapement_operator;

-- Deletes a schedule; its requests stay. Returns DELETED or NOT_FOUND.
create or replace function escapement.delete_schedule(p_source text, p_name text,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  s constant schedule := lock_schedule(p_source, p_name);
  c_result constant text := case when s.name is null then 'NOT_FOUND' else 'DELETED' end;
begin
  delete from schedule where source = s.source and name = s.name;
  return record_action('delete_schedule', concat(p_source, '|', p_name), p_reason, c_result);
end $$;
grant execute on function escapement.delete_schedule to escapement_app, escapement_operator;

-- Release 0.3.0 did not look for late occurrences.
update escapement.schedule s set wake_at = least(wake_at, escapement.schedule_clock())
where missed = 'NONE' and (select state from escapement.predecessor_of(s)) is not null;
