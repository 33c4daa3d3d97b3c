-- Lets time pass in a ledger for tests. The database's clock can't move, so the deadlines move earlier
-- instead. A feature that stores a deadline must move it here.
create schema if not exists escapement_test;

-- As in reschedule(), a due time does not move into the past, where no scan would look.
create or replace function escapement_test.shift_tasks(p_step interval) returns void
language sql as $$
  update escapement.enqueued set due_at = due_at - p_step, expires_at = expires_at - p_step;
  with moved as (
    update escapement.task t
    set due_at = case when due_at > now() then greatest(due_at - p_step, now()) else due_at end,
        expires_at = expires_at - p_step, first_sent_at = first_sent_at - p_step,
        record_due = record_due - p_step
    where state < 'DONE'
    returning escapement.task_hint(t) as hint, state, due_at)
  insert into escapement.outbox (events)
  select string_agg(hint, chr(10)) from moved
  where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null having count(*) > 0;
$$;

-- Followers of keys, rate limits and schedules.
create or replace function escapement_test.shift_others(p_step interval) returns void
language sql as $$
  update escapement.keyed_task
  set due_at = due_at - p_step, next_due_at = next_due_at - p_step,
      head_since = head_since - p_step, waits_since = waits_since - p_step;
  select from escapement.dispatch_limit order by id for no key update;
  update escapement.limit_use
  set refilled_at = refilled_at - p_step, taken_at = taken_at - p_step, full_at = full_at - p_step,
      waiters = '{}';
  update escapement.ledger set clock_ahead = clock_ahead + p_step;
$$;

-- When a waiting task is due, and its rate limits have a token.
create or replace function escapement_test.ready_at(p_due timestamptz, p_kind text, p_channel text,
  p_tenant text) returns timestamptz
language sql stable as $$
  select greatest(p_due, max(l.at + make_interval(secs => (1 - l.tokens) / l.per_second)))
  from escapement.limit_state l
  where l.tokens < 1 and (l.scope, l.name) in (('kind', p_kind), ('channel', p_channel), ('tenant', p_tenant));
$$;

-- Each occurrence takes real time, and a schedule may have one every second. So this skips to the last
-- occurrence of each schedule that has more than 100 within a time. Returns their names.
create or replace function escapement_test.thin_out(p_time interval) returns text
language sql as $$
  with trip as (select c as start, c + p_time as finish from escapement.schedule_clock() c),
  thinned as (
    update escapement.schedule s
    set (done_until, next_at, wake_at) = (
      select last - interval '1 second', last, last
      from escapement.find_occurrence(s.recurrence, finish, -1) last)
    from trip
    where next_at <= finish and fault is null and finish >= (
      select at from escapement.preview_schedule((s.recurrence).cron, (s.recurrence).zone,
        (s.recurrence).every, (s.recurrence).anchor, greatest(start, done_until), 101) at
      order by at desc limit 1)
    returning name)
  select string_agg(name, ', ') from thinned;
$$;
