-- Turns due occurrences into enqueued requests. One transaction locks a schedule, inserts the
-- request and advances the schedule. So each occurrence has exactly one request, even if a process
-- is killed.

create or replace function escapement.occurrence_id(name text, at timestamptz) returns text
language sql stable
return name || '/' || escapement.iso(at);

-- Why admission would refuse the requests of a schedule; null if it would not. k is its kind.
create or replace function escapement.schedule_fault(s escapement.schedule, k escapement.kind,
  l escapement.ledger) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  r request;
begin
  r.source := s.source;
  r.event_id := s.name;
  r.tenant := s.tenant;
  r.kind := s.kind;
  r.subject := s.subject;
  r.value := s.value;
  r.issued := 0;
  return coalesce(tenant_fault(r.tenant), fault_of(r, k, l, 0), case obstacle_of(r, k, l, 0)
    when 'oversize' then concat('data: more than ', l.max_payload_bytes,
      ' bytes; shorten it, or raise the limit with set_limits()')
    when 'invalid' then concat('type: the kind ', k.name,
      ' is retired; an operator can undo that with define_kind()') end);
end $$;

-- Returns one row: an outstanding request of a schedule, or nulls. The state is UNDECIDED, WAITING
-- (for its start or for a worker), or the state of its task. Tasks that wait for an operator don't
-- count. It is a single query, so it also finds a request that ingest is deciding.
drop function if exists escapement.predecessor_of;
create or replace function escapement.predecessor_of(s escapement.schedule)
returns table (state text, event_id text)
language sql stable
begin atomic
  with tasks as not materialized (
    select case when t.attempt = 0 or coalesce(t.lease_until, t.due_at) <= now() then 'WAITING'
                else t.state::text end as state,
           (select event_id from escapement.intent where id = t.intent_id) as event_id
    from escapement.task t
    where t.schedule = array[s.source, s.name] and t.state <= 'CLAIMED'
      and escapement.internal_state(t) not in ('PARKED', 'MARKED', 'UNFINALIZED')
  )
  select p.* from (select) one left join lateral (
    select * from tasks where state <> 'WAITING' and s.overlap = 'SKIP'
    union all
    select 'UNDECIDED'::text as state, e.event_id from escapement.enqueued e
    where e.schedule = array[s.source, s.name] and not e.cancelled
    union all
    select * from tasks limit 1) p on true;
end;

-- Drops the missed occurrences of a stale schedule. Returns how many it dropped, and whether one
-- was locked. Also returns their earliest due time and the lowest number of an undecided request.
-- The next occurrence inherits both and so keeps their position. Otherwise a backlog could keep all
-- occurrences from running.
create or replace function escapement.drop_missed(s escapement.schedule, p_now timestamptz,
  out dropped int, out busy boolean, out due timestamptz, out number bigint)
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_tasks bigint[];
begin
  with missed as materialized (
    select e.event_id as request, e.due_at, e.id as number, null::bigint as task, e.ctid as row_id,
           exists (select from enqueued l where l.ctid = e.ctid for update skip locked) as free
    from enqueued e
    where schedule = array[s.source, s.name] and is_occurrence(event_id) and retry_of is null and not cancelled
    union all
    select t.intent_id::text, t.due_at, null, t.id, null, exists (
             select from task l where l.id = t.id and l.attempt = t.attempt and l.state = t.state
             for update skip locked)
    from task t where schedule = array[s.source, s.name] and state <= 'CLAIMED' and is_missed(t, s, p_now)
  ),
  deleted as (delete from enqueued where ctid = any(array(select row_id from missed where free)))
  select count(distinct request) filter (where free), not bool_and(free), min(m.due_at), min(m.number),
         array_agg(task) filter (where free and task is not null)
    into dropped, busy, due, number, v_tasks
  from missed m;
  perform cancel_locked(v_tasks, array_fill('dropped by the policy ' || s.missed, array[cardinality(v_tasks)]),
    'MISSED') where v_tasks is not null;
end $$;

-- The number of occurrences from p_from on and before p_until, and the first that is not counted. Those
-- of a cron expression are counted one by one, at most p_limit.
create or replace function escapement.count_occurrences(r escapement.recurrence, p_from timestamptz,
  p_until timestamptz, p_limit int, out occurrences bigint, out reached timestamptz)
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  occurrences := 0;
  reached := p_until;
  if p_from < p_until and r.every is not null then
    occurrences := ceil(extract(epoch from p_until - p_from) / extract(epoch from r.every));
  elsif p_from < p_until then
    reached := find_occurrence(r, p_from - interval '1 second', 1);
    while reached < p_until and occurrences < p_limit loop
      occurrences := occurrences + 1;
      reached := find_occurrence(r, reached, 1);
    end loop;
  end if;
exception when data_exception then
  null; -- its zone no longer exists
end $$;

-- The occurrence to fire now, if one is due, and the one after it. It fires the first occurrence
-- after p_after, or without p_after the latest one.
--
-- Both are calculated again instead of read from next_at. Otherwise a schedule would fire at both
-- the old and the new instant after its zone's rules have changed.
create or replace function escapement.due_occurrence(r escapement.recurrence, p_after timestamptz,
  p_now timestamptz, out due timestamptz, out following timestamptz, out fault text)
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  due := find_occurrence(r, coalesce(p_after, p_now), case when p_after is null then -1 else 1 end);
  if due > p_now then
    following := due;
    due := null;
  else
    following := find_occurrence(r, coalesce(due, p_now), 1);
  end if;
  fault := case when following is null then 'cron: there is no further occurrence' end;
exception when data_exception then
  fault := cut(sqlerrm, 1024) || '; define the schedule with another zone, or update the zone data';
end $$;

-- When to look at a schedule next. At least daily, because the rules of its zone may change.
create or replace function escapement.wake_time(next_at timestamptz, now timestamptz)
returns timestamptz
language sql stable
return least(next_at, now + interval '24 hours');

-- When the policy NONE next looks for a late occurrence. A claimed one may still be released unstarted.
create or replace function escapement.late_check(s escapement.schedule, predecessor text, now timestamptz)
returns timestamptz
language sql stable
return case when s.missed <> 'NONE' then null
  when s.last_at + escapement.grace() > now then s.last_at + escapement.grace()
  when predecessor is not null then now + escapement.grace() end;

-- Returns the schedule n after its turn. If last_at has changed, the caller enqueues that
-- occurrence. due_at and number then give it the position of a dropped occurrence, if there was
-- one. p_passed is the number of occurrences before p_reached, which are dropped.
drop function if exists escapement.take_turn;
create or replace function escapement.take_turn(inout n escapement.schedule, p_due timestamptz,
  p_following timestamptz, p_passed bigint, p_reached timestamptz, p_fault text, p_retired boolean,
  p_predecessor text, p_now timestamptz, out due_at timestamptz, out number bigint)
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_retry constant interval := '1 minute';
  c_waits constant boolean := n.wake_at > n.next_at;
  v_dropped int;
  v_busy boolean;
begin
  n.fault := case when n.paused_at is null then p_fault end;
  if p_passed > 0 and p_fault is null then
    n.skipped := n.skipped + p_passed;
    n.next_at := p_reached;
    n.done_until := p_reached - interval '1 second';
    if p_reached < p_due then
      return; -- the next turn continues the count
    end if;
  end if;
  if p_predecessor is not null and is_stale(n, p_now) then
    select * into v_dropped, v_busy, due_at, number from drop_missed(n, p_now);
    if v_dropped > 0 then
      n.skipped := n.skipped + v_dropped;
      n.missed_at := case when n.missed = 'NONE' then n.last_at else n.missed_at end;
      p_predecessor := (select state from predecessor_of(n));
    end if;
  end if;

  if n.paused_at is not null then
    n.wake_at := late_check(n, p_predecessor, p_now);
    return;
  elsif p_fault is not null then
    -- Like a pause, a retired kind leaves nothing to catch up with.
    if p_retired and p_following is not null then
      n.done_until := greatest(n.done_until, p_now);
      n.next_at := greatest(n.next_at, p_following);
    end if;
    n.wake_at := least(p_now + c_retry, case when n.next_at > p_now then n.next_at end);
    return;
  elsif v_busy or p_due > n.done_until and (case
       when n.missed = 'NONE' and p_due <= p_now - grace() then false
       when n.overlap = 'ALLOW' then p_predecessor = 'UNDECIDED'
       -- An overlap needs a request that runs or backs off. A missed occurrence waits even then.
       else p_predecessor in ('UNDECIDED', 'WAITING') or p_predecessor is not null and n.missed = 'ALL'
         and (c_waits or p_due <= greatest(p_now - grace(), n.fired_at) or p_following <= p_now) end) then
    -- The occurrence waits for its predecessor. The longer it has waited, the less often it is
    -- checked.
    n.blocked_since := coalesce(n.blocked_since, p_now);
    n.wake_at := p_now + least(greatest((p_now - greatest(n.fired_at, n.blocked_since)) / 10,
      '100 milliseconds'), '10 seconds');
    return;
  elsif p_due is null or p_due <= n.done_until then
    n.blocked_since := case when p_predecessor is not null then n.blocked_since end;
  elsif n.missed = 'NONE' and p_due <= p_now - grace() then
    n.missed_at := p_due;
    n.skipped := n.skipped + 1;
  elsif p_predecessor is null or n.overlap = 'ALLOW' then
    n.last_at := p_due;
    n.last_id := occurrence_id(n.name, p_due);
    n.fired_at := p_now;
    n.blocked_since := null;
  else
    n.blocked_since := coalesce(n.blocked_since, p_now);
    n.skipped := n.skipped + 1;
  end if;
  n.done_until := greatest(n.done_until, p_due);
  n.next_at := p_following;
  n.wake_at := least(wake_time(p_following, p_now), late_check(n, p_predecessor, p_now));
end $$;

-- Gives locked schedules their turn, and returns the number of requests.
drop function if exists escapement.fire_locked;
create or replace function escapement.fire_locked(p_row_ids tid[], p_now timestamptz) returns int
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_ledger constant ledger := (select l from ledger l);
  c_oldest constant timestamptz := p_now - in_seconds(c_ledger.replay_window);
  c_ahead constant interval := in_seconds(c_ledger.clock_ahead);
  c_most_counted constant int := 20000;
  v_fired int;
begin
  with alike as materialized (
    select recurrence, case when missed = 'ALL' then greatest(done_until, c_oldest) end as after,
           next_at, array_agg(ctid) as row_ids
    from schedule where ctid = any(p_row_ids) group by 1, 2, 3
  ),
  timed as materialized (
    select a.row_ids, o.*, c.*
    from alike a, due_occurrence(a.recurrence, a.after, p_now) o, count_occurrences(a.recurrence,
      a.next_at, o.due, 1 + c_most_counted / (select count(*)::int from alike)) c
  ),
  turn as materialized (
    select row_id, k, (s).last_at as earlier, x.*
    from timed t cross join unnest(t.row_ids) row_id
      cross join lateral (
        select s, (select k from kind k where k.name = s.kind) as k
        from schedule s where s.ctid = row_id offset 0) locked
      cross join predecessor_of(s) p
      cross join take_turn(s, t.due, t.following, t.occurrences, t.reached,
        coalesce(t.fault, schedule_fault(s, k, c_ledger)), (k).retired, p.state, p_now) x
  ),
  moved as (
    update schedule s
    set done_until = (n).done_until, next_at = (n).next_at, wake_at = (n).wake_at,
        last_at = (n).last_at, last_id = (n).last_id, fired_at = (n).fired_at, skipped = (n).skipped,
        missed_at = (n).missed_at, blocked_since = (n).blocked_since, fault = (n).fault
    from turn where s.ctid = turn.row_id
  )
  -- The time of issue is part of the idempotency key. With the nominal instant, an occurrence that
  -- fires again after a restore has the same key.
  insert into enqueued (source, event_id, tenant, kind, subject, key_hash, enqueued_at, due_at,
    content_type, value, schedule, id) overriding system value
  select (n).source, (n).last_id, (n).tenant, (n).kind, (n).subject,
         enqueued_key_hash(k, (n).subject), (n).last_at - c_ahead, least(due_at, (n).last_at - c_ahead),
         'application/json', (n).value, array[(n).source, (n).name],
         coalesce(number, nextval('enqueued_id_seq'))
  from turn where (n).last_at is distinct from earlier;
  get diagnostics v_fired = row_count;
  return v_fired;
end $$;

-- Locks schedules that can be fired before their next occurrence, p_at. Returns null unless many
-- schedules are due at that instant. If so many were admitted only after p_at, they would start
-- late. Fired early, their requests wait like any timer.
--
-- It skips a schedule whose predecessor may still end in time. It also skips a schedule with a key,
-- because an early request would block that key.
create or replace function escapement.choose_early(p_at timestamptz, p_limit int) returns tid[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_many constant int := 500;
  v_row_ids tid[];
  v_later tid[];
begin
  perform from schedule where wake_at = p_at and next_at = p_at and not_early is distinct from p_at
  offset c_many limit 1;
  if not found then
    return null;
  end if;
  select coalesce(array_agg(row_id) filter (where free), '{}'), array_agg(row_id) filter (where not free)
    into v_row_ids, v_later
  from (select row_id, p.state is null and enqueued_key_hash(k, (s).subject) is null as free
        from (select ctid as row_id, s, (select k from kind k where k.name = s.kind) as k
              from schedule s
              where wake_at = p_at and next_at = p_at and not_early is distinct from p_at
              limit p_limit for update skip locked) locked
          cross join predecessor_of(s) p) looked;
  update schedule set not_early = p_at where ctid = any(v_later);
  return case when cardinality(v_row_ids || v_later) > 0 then v_row_ids end;
end $$;

-- Fires due schedules, at most p_limit, and skips locked ones. Returns the number of requests, and
-- the microseconds until the next call has work: 0 if it may have work now, null if no schedule
-- will become due.
create or replace function escapement.fire_schedules(p_limit int, out fired int,
  out wait_micros bigint)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_bytes constant int := 64 << 20; -- of the values, at most
  c_early constant interval := '10 seconds';
  c_now constant timestamptz := schedule_clock();
  -- Only whole minutes have many schedules that are due at the same instant.
  c_minute constant timestamptz := minute_of(c_now + c_early);
  v_next timestamptz :=
    (select wake_at from schedule where wake_at is not null order by wake_at limit 1);
  v_row_ids tid[];
begin
  fired := 0;
  if v_next is null or v_next > greatest(c_now, c_minute) then
    wait_micros := to_micros(v_next) - to_micros(c_now);
    return;
  end if;
  p_limit := least(p_limit, greatest(1, c_bytes / (select max_payload_bytes from ledger)));
  v_row_ids := case when v_next > c_now then choose_early(c_minute, p_limit) else nullif(array(
    select ctid from schedule where wake_at <= c_now order by wake_at limit p_limit for update skip locked), '{}') end;
  if v_row_ids is not null then
    fired := fire_locked(v_row_ids, case when v_next > c_now then c_minute else c_now end);
    v_next := c_now;
  elsif v_next <= c_now then
    v_next := (select wake_at from schedule where wake_at > c_now order by wake_at limit 1);
  end if;
  wait_micros := to_micros(v_next) - to_micros(c_now);
end $$;
grant execute on function escapement.fire_schedules to escapement_ingest;

-- Release 0.3.0 knew only the latest request of each schedule.
update escapement.enqueued e set schedule = array[s.source, s.name]
from escapement.schedule s where (e.source, e.event_id) = (s.source, s.last_id) and e.schedule is null;
update escapement.task t set schedule = array[s.source, s.name]
from escapement.schedule s, unnest(escapement.tasks_of(s.source, s.last_id)) u(id)
where t.id = u.id and t.schedule is null and t.state not in ('DONE', 'CANCELLED');
