-- How a schedule's request holds up its occurrences; null if it does not, or has ended.
create or replace function escapement.schedule_wait(s escapement.schedule) returns text
language sql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
  select format('%s, because its request %s %s',
           case when s.wake_at > s.next_at then 'waits with the occurrence of ' || iso(s.next_at)
                else format('skips occurrences (%s so far)', s.skipped) end,
           p.event_id,
           case p.state when 'UNDECIDED' then 'is not decided yet, or waits for room in a budget'
                        when 'CLAIMED' then 'is running'
                        when 'WAITING' then 'waits to run'
                        else 'waits for another attempt' end)
  from predecessor_of(s) p
  where s.blocked_since is not null and s.fault is null and p.state is not null;
$$;

-- The rows of problems() about schedules.
create or replace function escapement.schedule_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
  (select 'SCHEDULE_LATE', name, wake_at,
          format('due schedules are not fired; the oldest is %s of %s', name, source),
          'see what ingest reports, or end the transaction that has changed the schedule: escapement doctor'
   from schedule where wake_at < (select schedule_clock() - interval '1 minute')
   order by wake_at limit 1)
  union all
  (select 'SCHEDULE_BROKEN', name, null,
          format('schedule %s of %s does not fire: %s', name, source, fault),
          format('remove the cause, or delete it: select escapement.delete_schedule(%L, %L);', source,
            name)
   from schedule where fault is not null order by source, name limit 20)
  union all
  -- A short wait is normal while a schedule catches up.
  (select 'SCHEDULE_BLOCKED', (s).name, (s).blocked_since,
          format('schedule %s of %s %s', (s).name, (s).source, wait),
          format('see the request: select * from escapement.history(%L, %L);', (s).source,
            (select event_id from predecessor_of(s)))
   from (select s, schedule_wait(s) as wait from schedule s
         where blocked_since is not null
           and (wake_at <= next_at or blocked_since < (select schedule_clock() - interval '1 minute'))
         order by blocked_since limit 1000) b
   where wait is not null limit 20);
$$;

-- The rows of figures() about schedules.
create or replace function escapement.schedule_figures()
returns table (metric text, help text, labels text[], value double precision)
language sql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
  select 'schedules.late.seconds', 'Lateness of the oldest schedule that is due and not fired',
         '{}'::text[], greatest(0, date_part('epoch', schedule_clock()
           - (select wake_at from schedule where wake_at is not null order by wake_at limit 1)))
  union all
  select 'schedules.stalled', 'Schedules that do not fire, counted up to 10,000',
         array['state', state], schedules
  from (values
    ('blocked', (select count(*) from (select from schedule where blocked_since is not null limit 10000) b)),
    ('broken', (select count(*) from (select from schedule where fault is not null limit 10000) b)))
    c(state, schedules)
  union all
  (select 'schedule.skipped.occurrences', 'Occurrences that a schedule has skipped or dropped',
          array['source', source, 'name', name], skipped
   from schedule where skipped > 0 order by skipped desc limit 100);
$$;

-- The rows of audit() about schedules. A request counts as an occurrence only if it has the
-- occurrence's id and was issued at its instant, because applications may use such an id too.
create or replace function escapement.schedule_violations() returns table (invariant text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  with clock as materialized (select in_seconds(clock_ahead) as ahead from ledger)
  (select 'I13', format('schedule %s of %s is %s, has fired %s and is done until %s, but wakes at %s',
            name, source, case when paused_at is null then 'active' else 'paused' end,
            coalesce(iso(last_at), 'nothing'), iso(done_until), coalesce(iso(wake_at), 'no time'))
   from schedule
   where (paused_at is null) <> (wake_at is not null) and (paused_at is null or missed <> 'NONE')
     or last_at > done_until
     or wake_at > next_at and blocked_since is null and fault is null
   limit 100)
  union all
  (select 'I13', format('schedule %s of %s would fire its request %s again', s.name, s.source,
            i.event_id)
   from schedule s cross join clock c cross join lateral (
     select event_id, issued_at, accepted_at from intent
     where namespace = s.source and event_id = occurrence_id(s.name, s.next_at) offset 0) i
   where i.issued_at = s.next_at - c.ahead and s.next_at > s.done_until
     -- This excludes a request that a deleted schedule of this name has fired early.
     and i.accepted_at + c.ahead >= s.created_at limit 100)
  union all
  (select 'I13', format('schedule %s of %s is done until %s and has %s undecided occurrences, the'
            ' latest of %s', s.name, s.source, iso(s.done_until), count(*), iso(max(e.at)))
   from (select source, event_id, enqueued_at + ahead as at from enqueued cross join clock
         where retry_of is null and not cancelled) e
     join schedule s on s.source = e.source and s.name = left(e.event_id, -length('/' || iso(e.at)))
   where e.at = date_trunc('second', e.at) and e.event_id = occurrence_id(s.name, e.at)
     and e.at > s.created_at
   group by s.source, s.name having count(*) > 1 or max(e.at) > s.done_until limit 100);
$$;

-- The rows of history() about the schedule with the name p_id. The caller has checked the source.
create or replace function escapement.schedule_history(p_source text, p_id text)
returns table (at timestamptz, rank int, event text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  select h.at, h.rank, h.event, h.detail
  from schedule s join schedules v using (source, name) cross join lateral (values
    (true, s.created_at, 0, 'SCHEDULE', format('kind %s, tenant %s, %s, overlap %s, missed %s', s.kind,
      s.tenant, coalesce('cron ' || v.cron || ' in ' || v.zone, 'every ' || v.every), s.overlap,
      s.missed)),
    (s.last_id is not null, s.fired_at, 1, 'FIRED', 'request ' || s.last_id),
    (s.missed_at is not null, s.missed_at, 1, 'MISSED', 'dropped by the policy NONE'),
    (v.state in ('PAUSED', 'BROKEN'), s.paused_at, 5, v.state, v.detail),
    (schedule_wait(s) is not null, s.blocked_since, 5, 'BLOCKED', schedule_wait(s)),
    (v.next_at is not null, v.next_at, 6, 'NEXT',
      case when s.wake_at < schedule_clock() - interval '1 second'
        then 'is due, but ingest has not fired it' else 'the next occurrence' end))
    h(shown, at, rank, event, detail)
  where s.source = p_source and s.name = p_id and h.shown
    and may_use_kind('read', s.kind);
$$;
