-- The rules for occurrences that have not started. Claims and fire_schedules() both use them.

-- The clock of all schedules.
create or replace function escapement.schedule_clock() returns timestamptz
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = on as $$
begin
  return clock_timestamp() + (select in_seconds(clock_ahead) from ledger);
end $$;

-- How late an occurrence may be without counting as missed.
create or replace function escapement.grace() returns interval
language sql immutable parallel safe
return interval '1 minute';

-- Whether a schedule's policy now drops the occurrences that have not started.
create or replace function escapement.is_stale(s escapement.schedule, now timestamptz) returns boolean
language sql stable
return s.missed <> 'ALL' and s.next_at <= now and s.fault is null
  or s.missed = 'NONE' and s.last_at + escapement.grace() <= now;

-- Whether a schedule's request is an occurrence, judging by its id. The ids of run_schedule() have
-- microseconds.
create or replace function escapement.is_occurrence(event_id text) returns boolean
language sql immutable parallel safe
return event_id like '%:__Z';

-- Whether a task is a missed occurrence that has not started. A release with a detail, such as a
-- snooze, counts as a start. Under LATEST, the first occurrence is not missed while other tasks of
-- its key wait behind it. Its successor would go to the end of the key, so a busy key would never
-- run an occurrence.
create or replace function escapement.is_missed(t escapement.task, s escapement.schedule,
  p_now timestamptz) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return t.state = 'SCHEDULED' and is_stale(s, p_now) is true
    and not exists (select from attempt where task_id = t.id and (outcome <> 'RELEASED' or detail is not null))
    and exists (select from intent where id = t.intent_id and retried is null and is_occurrence(event_id))
    and (s.missed = 'NONE' or t.key_hash is null or not exists (
      select from keyed_task k, first_follower(k.key_hash, k.position)
      where k.task_id = t.id and not exists (
        select from task o
        where o.schedule = t.schedule and o.state <= 'SCHEDULED' and o.attempt = 0 and o.key_hash = t.key_hash
          and (select position from keyed_task where task_id = o.id) < k.position)));
end $$;

-- The schedule that keeps a due task from starting, if any. Either the task is missed and ingest
-- has not dropped it yet, or it would overlap another task. Only an operator's retry or a change to
-- SKIP can cause an overlap. This function is inlined, because a call for each task would double
-- the cost of a claim.
create or replace function escapement.holding_schedule(t escapement.task) returns setof text
language sql stable
begin atomic
  -- The clock is volatile, so it is read once, and both conditions see the same time.
  select s.name from escapement.schedule s, (select (select escapement.schedule_clock())) c(at)
  where s.source = t.schedule[1] and s.name = t.schedule[2]
    and (escapement.is_stale(s, at) and escapement.is_missed(t, s, at) or s.overlap = 'SKIP' and exists (
      select from escapement.task o
      where o.schedule = t.schedule and o.state <= 'CLAIMED' and o.intent_id <> t.intent_id
        and escapement.state_of(o) <> 'DONE'
        -- Concurrent claims agree on this order.
        and (o.lease_until is not null or (o.due_at, o.id) < (t.due_at, t.id))));
end;
