-- Turns due occurrences into enqueued requests. One transaction locks a schedule, inserts the
-- request and moves the schedule on, so each occurrence has one request, whoever is killed.

create or replace function escapement.occurrence_id(name text, at timestamptz) returns text
language sql stable
return name || '/' || escapement.iso(at);
revoke all on function escapement.occurrence_id from public;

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
revoke all on function escapement.schedule_fault from public;

-- One row with the state of a schedule's latest request: UNDECIDED, the state of a task that has
-- not ended, or null. It is one query, so it finds a request that ingest is deciding.
create or replace function escapement.predecessor_of(s escapement.schedule)
returns table (state text)
language sql stable
begin atomic
  select coalesce(
    (select 'UNDECIDED' from escapement.enqueued e
     where e.source = s.source and e.event_id = s.last_id limit 1),
    (select t.state::text
     -- By its source: the definition, and with it a notification's recipient, may have changed.
     from (select i.id from escapement.intent i
           where i.namespace = s.source and i.event_id = s.last_id
           union all
           select n.intent_id from escapement.intent_source n
           where n.source = s.source and n.event_id = s.last_id) named
       cross join lateral (
         select first_task, task_count from escapement.intent where id = named.id offset 0) i
       cross join lateral (
         select state from escapement.task
         where id >= i.first_task and id < i.first_task + i.task_count offset 0) t
     where t.state < 'DONE' limit 1));
end;
revoke all on function escapement.predecessor_of from public;

-- The occurrence whose turn it is, if one is due, and the one after it. That is the first after
-- p_after, or without p_after the latest.
--
-- They are calculated anew, and not taken from next_at: if the zone's rules have changed, a
-- schedule would fire at the old instant and again at the new one.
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
revoke all on function escapement.due_occurrence from public;

-- When to look at a schedule next. At least daily, because the rules of its zone may change.
create or replace function escapement.wake_time(next_at timestamptz, now timestamptz)
returns timestamptz
language sql stable
return least(next_at, now + interval '24 hours');
revoke all on function escapement.wake_time from public;

-- A schedule after its turn. If last_id has changed, the caller enqueues the occurrence last_at.
create or replace function escapement.take_turn(s escapement.schedule, p_due timestamptz,
  p_following timestamptz, p_fault text, p_retired boolean, p_predecessor text, p_now timestamptz)
returns escapement.schedule
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_grace constant interval := '1 minute'; -- an occurrence that is later than this was missed
  c_retry constant interval := '1 minute';
begin
  s.fault := p_fault;
  if p_fault is not null then
    -- Like a pause, a retired kind leaves nothing to catch up with.
    if p_retired and p_following is not null then
      s.done_until := greatest(s.done_until, p_now);
      s.next_at := greatest(s.next_at, p_following);
    end if;
    s.wake_at := least(p_now + c_retry, case when s.next_at > p_now then s.next_at end);
    return s;
  end if;

  if p_due is null or p_due <= s.done_until then
    null; -- the daily look
  elsif s.missed = 'NONE' and p_due < p_now - c_grace then
    s.missed_at := p_due;
  elsif p_predecessor is null or s.overlap = 'ALLOW' and p_predecessor <> 'UNDECIDED' then
    s.last_at := p_due;
    s.last_id := occurrence_id(s.name, p_due);
    s.fired_at := p_now;
    s.blocked_since := null;
  elsif s.overlap = 'ALLOW' or s.missed = 'ALL'
        and (p_due < p_now - c_grace or p_following <= p_now or p_due <= s.fired_at) then
    -- It waits for its predecessor. The longer that has taken, the less often we look.
    s.blocked_since := coalesce(s.blocked_since, p_now);
    s.next_at := p_due;
    s.wake_at := p_now + least(greatest((p_now - s.fired_at) / 10, '100 milliseconds'), '10 seconds');
    return s;
  else
    s.blocked_since := coalesce(s.blocked_since, p_now);
    s.skipped := s.skipped + 1;
  end if;
  s.done_until := greatest(s.done_until, p_due);
  s.next_at := p_following;
  s.wake_at := wake_time(p_following, p_now);
  return s;
end $$;
revoke all on function escapement.take_turn from public;

-- Gives locked schedules their turn, and answers with the number of requests.
create or replace function escapement.fire_locked(p_places tid[], p_now timestamptz) returns int
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_ledger constant ledger := (select l from ledger l);
  c_oldest constant timestamptz := p_now - in_seconds(c_ledger.replay_window);
  c_ahead constant interval := in_seconds(c_ledger.clock_ahead);
  v_fired int;
begin
  with alike as materialized (
    select recurrence, case when missed = 'ALL' then greatest(done_until, c_oldest) end as after,
           array_agg(ctid) as places
    from schedule where ctid = any(p_places) group by 1, 2
  ),
  timed as materialized (
    select a.places, o.* from alike a cross join due_occurrence(a.recurrence, a.after, p_now) o
  ),
  turn as materialized (
    select place, k, (s).last_id as predecessor_id,
           take_turn(s, t.due, t.following, coalesce(t.fault, schedule_fault(s, k, c_ledger)),
             (k).retired, p.state, p_now) as n
    from timed t cross join unnest(t.places) place
      cross join lateral (
        select s, (select k from kind k where k.name = s.kind) as k
        from schedule s where s.ctid = place offset 0) locked
      cross join predecessor_of(s) p
  ),
  moved as (
    update schedule s
    set done_until = (n).done_until, next_at = (n).next_at, wake_at = (n).wake_at,
        last_at = (n).last_at, last_id = (n).last_id, fired_at = (n).fired_at, skipped = (n).skipped,
        missed_at = (n).missed_at, blocked_since = (n).blocked_since, fault = (n).fault
    from turn where s.ctid = turn.place
  )
  -- The time of issue is part of the idempotency key. With the nominal instant, an occurrence that
  -- fires again after a restore has the same key.
  insert into enqueued (source, event_id, tenant, kind, subject, key_hash, enqueued_at, due_at,
    content_type, value)
  select (n).source, (n).last_id, (n).tenant, (n).kind, (n).subject,
         enqueued_key_hash(k, (n).subject), (n).last_at - c_ahead, (n).last_at - c_ahead,
         'application/json', (n).value
  from turn where (n).last_id is distinct from predecessor_id;
  get diagnostics v_fired = row_count;
  return v_fired;
end $$;
revoke all on function escapement.fire_locked from public;

-- Locks schedules that can be fired before p_at, the instant of their next occurrence. Null unless a
-- crowd is due then: so many would start late if they were admitted only after it. Fired early, their
-- requests wait like any timer.
--
-- Left for later is a schedule whose predecessor may still end in time, and one with a key, because
-- its request would block that key.
create or replace function escapement.choose_early(p_at timestamptz, p_limit int) returns tid[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_crowd constant int := 500;
  v_places tid[];
  v_later tid[];
begin
  perform from schedule where wake_at = p_at and next_at = p_at and not_early is distinct from p_at
  offset c_crowd limit 1;
  if not found then
    return null;
  end if;
  select coalesce(array_agg(place) filter (where free), '{}'), array_agg(place) filter (where not free)
    into v_places, v_later
  from (select place, p.state is null and enqueued_key_hash(k, (s).subject) is null as free
        from (select ctid as place, s, (select k from kind k where k.name = s.kind) as k
              from schedule s
              where wake_at = p_at and next_at = p_at and not_early is distinct from p_at
              limit p_limit for update skip locked) locked
          cross join predecessor_of(s) p
        offset 0) looked;
  update schedule set not_early = p_at where ctid = any(v_later);
  return case when cardinality(v_places || v_later) > 0 then v_places end;
end $$;
revoke all on function escapement.choose_early from public;

-- Fires due schedules, at most p_limit. Skips those that others have locked. Answers with the number
-- of requests, and the microseconds until the next call has work: 0 if it may have some now, null if
-- none is in sight.
create or replace function escapement.fire_schedules(p_limit int, out fired int,
  out wait_micros bigint)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off
  set enable_bitmapscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_bytes constant int := 64 << 20; -- of the values, at most
  c_early constant interval := '10 seconds';
  c_now constant timestamptz := schedule_clock();
  -- Crowds are due at whole minutes.
  c_minute constant timestamptz := date_bin('1 minute', c_now + c_early, timestamptz 'epoch');
  v_next timestamptz :=
    (select wake_at from schedule where wake_at is not null order by wake_at limit 1);
  v_places tid[];
begin
  fired := 0;
  if v_next is null or v_next > greatest(c_now, c_minute) then
    wait_micros := to_micros(v_next) - to_micros(c_now);
    return;
  end if;
  p_limit := least(p_limit, greatest(1, c_bytes / (select max_payload_bytes from ledger)));
  if v_next > c_now then
    v_places := choose_early(c_minute, p_limit);
    if v_places is not null then
      fired := fire_locked(v_places, c_minute);
      v_next := c_now;
    end if;
  else
    v_places := array(
      select ctid from schedule where wake_at <= c_now order by wake_at limit p_limit
      for update skip locked);
    if cardinality(v_places) > 0 then
      fired := fire_locked(v_places, c_now);
      v_next := c_now;
    else
      v_next := (select wake_at from schedule where wake_at > c_now order by wake_at limit 1);
    end if;
  end if;
  wait_micros := to_micros(v_next) - to_micros(c_now);
end $$;
revoke all on function escapement.fire_schedules from public;
grant execute on function escapement.fire_schedules to escapement_ingest;
