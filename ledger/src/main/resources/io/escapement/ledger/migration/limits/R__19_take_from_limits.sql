-- How a claim takes from limits. Only claims write: a place is free again as soon as its task is no
-- longer claimed, so nothing can leak. No lock is waited for.
--
-- The dispatcher whose task has just ended is the first to ask for its place. So that the others do
-- not starve, one place is kept for each that has been refused for a second, in turn.

-- How many places of a limit are kept for others who have waited longer than since p_since.
create or replace function escapement.kept_places(s escapement.limit_state, p_since timestamptz)
returns int
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_patience constant interval := '1 second';
begin
  return (select count(*) from unnest(s.waiters) w where w.since < least(s.at - c_patience, p_since));
end $$;
revoke all on function escapement.kept_places from public;

-- In how many seconds a refused dispatcher should ask again, if p_kept places are kept for others.
-- The longer nothing was taken, the longer the tasks run, and the less a later start matters.
create or replace function escapement.limit_retry(s escapement.limit_state, p_kept int)
returns double precision
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_often constant double precision := 0.02;
  c_rarely constant double precision := 1; -- a changed limit is noticed within this time
  c_quiet constant double precision := date_part('epoch', s.at - s.taken_at);
begin
  return least(c_rarely, coalesce(
    greatest(
      case when s.concurrency - cardinality(s.tasks) <= p_kept then greatest(c_often, c_quiet / 50) end,
      -- At a high rate it waits for several tokens, but never until the bucket overflows.
      case when s.tokens < p_kept + 1 then
        greatest(p_kept + 1 - s.tokens, least(s.burst / 2.0 - s.tokens, c_often * s.per_second))
          / s.per_second end),
    -- There is room, but the limit was locked.
    least(c_often, greatest(0.001, c_quiet / 100)) * (1 + random())));
end $$;
revoke all on function escapement.limit_retry from public;

-- The name under which a dispatcher waits when it claims suspects.
create or replace function escapement.suspects_of(p_waiter text) returns text
language sql immutable
return p_waiter || '/suspects';
revoke all on function escapement.suspects_of from public;

-- The state of a limit after the verdicts of one claim, whether it must be stored, and when to ask
-- again if the limit has refused a task.
create or replace function escapement.after_verdicts(s escapement.limit_state, p_waiter text,
  p_verdicts escapement.limit_verdict[], out state escapement.limit_state, out changed boolean,
  out retry double precision)
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_grace constant interval := '500 milliseconds';
  -- Before a dispatcher claims a suspect, it waits up to five seconds for its other tasks.
  c_suspects_grace constant interval := '6 seconds';
  v_taken bigint[];
  v_kept boolean;
  v_refused boolean;
  v_entry limit_waiter;
  v_back_at timestamptz;
begin
  select coalesce(array_agg(v.task) filter (where v.verdict = 'TAKEN'), '{}'),
         bool_or(v.verdict = 'KEPT'), bool_or(v.verdict = 'REFUSED')
    into v_taken, v_kept, v_refused
  from unnest(p_verdicts) v where v.limit_id = s.id;
  select * into v_entry from unnest(s.waiters) w where w.name = p_waiter;
  changed := v_taken <> '{}' or found and v_refused is not true;

  if v_taken <> '{}' then
    s.tasks := case when s.concurrency is null then '{}' else s.tasks || v_taken end;
    s.tokens := s.tokens - cardinality(v_taken);
    s.free := s.free - cardinality(v_taken);
    s.taken_at := s.at;
    v_entry := null;
  end if;
  if s.free <= 0 then
    s.full_at := s.at;
  end if;

  s.waiters := array(select w from unnest(s.waiters) w
                     where w.name is distinct from p_waiter
                       and (v_kept and w.name = suspects_of(p_waiter)) is not true);
  if v_kept and p_waiter is not null then
    s.waiters :=
      s.waiters || (suspects_of(p_waiter), '-infinity', s.at + c_suspects_grace)::limit_waiter;
    changed := true;
  end if;
  if v_refused then
    retry := limit_retry(s, kept_places(s, v_entry.since));
    v_back_at := s.at + make_interval(secs => retry);
    if p_waiter is not null then
      s.waiters :=
        s.waiters || (p_waiter, coalesce(v_entry.since, s.at), v_back_at + c_grace)::limit_waiter;
      changed := changed or (v_entry.until > v_back_at + c_grace / 2) is not true;
    end if;
  end if;
  state := s;
end $$;
revoke all on function escapement.after_verdicts from public;

-- Gives the room of some limits to requests, in their order. Each takes from all its limits or none.
create or replace function escapement.share_room(p_requests escapement.limit_request[],
  p_limits int[], p_room int[]) returns escapement.limit_verdict[]
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  v_verdicts limit_verdict[] := '{}';
  v_fits boolean;
  v_limit int;
  v_at int; -- null if the limit has just been cleared
  r limit_request;
begin
  foreach r in array p_requests loop
    v_fits := true;
    foreach v_limit in array r.limits loop
      if p_room[array_position(p_limits, v_limit)] <= 0 then
        v_verdicts := v_verdicts || (r.task, v_limit, 'REFUSED')::limit_verdict;
        v_fits := false;
      end if;
    end loop;
    continue when not v_fits;
    foreach v_limit in array r.limits loop
      v_verdicts := v_verdicts
        || (r.task, v_limit, case when r.suspect then 'KEPT' else 'TAKEN' end)::limit_verdict;
      v_at := array_position(p_limits, v_limit);
      if v_at is not null then
        p_room[v_at] := p_room[v_at] - 1;
      end if;
    end loop;
  end loop;
  return v_verdicts;
end $$;
revoke all on function escapement.share_room from public;

-- Takes a place and a token for each request whose limits have room. Answers with those tasks, which
-- are locked and must be leased as of taken_at, and with claim()'s answer for each refused task.
--
-- It decides up to three times. Each decision reads the limits again, and so sees what the last holder
-- of their locks has done.
--   1. Without locks. If nothing changes, as is usual for a full limit, it has locked and written nothing.
--   2. With the tasks locked, and the limits that the first decision would change.
--   3. With all limits of the tasks locked, if the second decision would change further ones.
-- A limit that another transaction has locked refuses its tasks.
create or replace function escapement.take_from_limits(p_waiter text,
  p_requests escapement.limit_request[], out taken bigint[], out taken_at timestamptz,
  out refused escapement.claim_answer[])
language plpgsql set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_hashjoin = off
  set enable_mergejoin = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_updates_per_era constant int := 200;
  v_limits int[] := array(select unnest(r.limits) from unnest(p_requests) r);
  v_wanted int[];
  v_tried int[] := '{}';
  v_locked int[];
  v_busy int[] := '{}'; -- locked by other transactions
  v_states limit_state[];
  v_room int[];
  v_verdicts limit_verdict[];
  v_retries double precision[];
  v_changed limit_state[];
  s limit_state;
  a claim_answer;
begin
  loop
    v_states := array(select x from limit_state x where x.id = any(v_limits));
    select array_agg(x.id),
           array_agg(case when x.id = any(v_busy) then 0 else x.free - kept_places(x,
             (select w.since from unnest(x.waiters) w where w.name = p_waiter)) end)
      into v_limits, v_room
    from unnest(v_states) x;
    v_verdicts := share_room(p_requests, v_limits, v_room);
    select array_agg(n.retry), array_agg(n.state) filter (where n.changed)
      into v_retries, v_changed
    from unnest(v_states) x, after_verdicts(x, p_waiter, v_verdicts) n;
    v_wanted := array(select id from unnest(v_changed));
    exit when v_wanted <@ v_tried;

    if v_tried = '{}' then
      p_requests := array(
        select r from unnest(p_requests) r
        where (select true from task t
               where t.id = r.task and t.state <= 'UNKNOWN' and t.due_at <= now()
               for update skip locked));
    else
      v_wanted := v_limits;
    end if;
    v_tried := v_tried || v_wanted;
    v_locked := array(
      select l.id from dispatch_limit l where l.id = any(v_tried)
      order by l.id for no key update skip locked);
    v_busy := array(select t from unnest(v_tried) t where t <> all(v_locked));
    perform recount_limits(v_locked);
  end loop;

  foreach s in array coalesce(v_changed, '{}') loop
    update limit_use
    set tasks = s.tasks, tokens = s.tokens, refilled_at = s.at, taken_at = s.taken_at,
        full_at = s.full_at, waiters = s.waiters, era = era + (random() * c_updates_per_era < 1)::int
    where limit_id = s.id and era = s.era and s.id = any(v_locked);
  end loop;

  taken := array(select v.task from unnest(v_verdicts) v where v.verdict = 'TAKEN');
  taken_at := (v_states[1]).at;
  refused := '{}';
  a.answer := case when p_waiter is null then 'PAUSED' else 'LIMITED' end;
  -- Callers skip all tasks of the named limit. So name a full one before a busy one, and then the one
  -- with the longest wait.
  for a.task_id, a.state, a.tenant, a.kind, a.channel, a.slot, a.due_at, a.limit_scope,
      a.retry_micros in
    select t.id, t.state, t.tenant, t.kind, t.channel, t.slot, t.due_at, (v_states[w.nth]).scope,
           ceil(v_retries[w.nth] * 1000000)
    from (select distinct on (v.task) v.task, p.nth
          from unnest(v_verdicts) v, array_position(v_limits, v.limit_id) p(nth)
          where v.verdict = 'REFUSED'
          order by v.task, v.limit_id = any(v_busy), v_retries[p.nth] desc) w,
      lateral (select * from task where id = w.task offset 0) t
  loop
    refused := refused || a;
  end loop;
end $$;
revoke all on function escapement.take_from_limits from public;
