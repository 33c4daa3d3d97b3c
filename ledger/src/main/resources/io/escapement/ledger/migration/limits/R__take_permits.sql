-- A claim locks a limit and counts the unexpired leases of its tasks. Only claims write to a limit,
-- so no permit can leak. No claim waits for a lock. A limit lists its tasks, because a search would
-- read all claimed tasks, and the ended ones too while an old snapshot exists.

-- How many permits are kept for other dispatchers. A dispatcher whose task has just ended is always
-- the first to ask again, so the others could starve. One permit is therefore kept for each
-- dispatcher that has been refused for a second. A tenant's limit also keeps one for a stored lane that has
-- waited for a second, unless another limit blocks it. p_waits says since when the caller's own lanes wait.
drop function if exists escapement.kept_permits(escapement.limit_state, text);
create or replace function escapement.kept_permits(s escapement.limit_state, p_waiter text,
  p_waits escapement.limit_waiter[] default null) returns int
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_before timestamptz;
  v_kept int;
  l stored_lane;
begin
  select before, (select count(*) from unnest(s.waiters) where since < before) into v_before, v_kept
  from least(s.at - interval '1 second', (select min(since) from unnest(s.waiters) where name = p_waiter),
    (select min(since) from unnest(p_waits) where s.scope = 'tenant' and name = s.name)) before;
  for l in
    select * from stored_lane
    where s.scope = 'tenant' and tenant = s.name and turn > s.at - interval '1.25 seconds' and waits_since < v_before
  loop
    continue when exists (select from (values ('kind', l.kind), ('channel', l.channel)) n(scope, name)
                          where (select free from limit_state where scope = n.scope and name = n.name) <= 0);
    return v_kept + 1;
  end loop;
  return v_kept;
end $$;

-- The seconds after which a refused dispatcher should ask again, if p_kept permits are kept for
-- others. The delay grows with the time since the last permit was taken: such tasks run long, so a
-- late start matters less.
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
    least(c_often / 2, greatest(0.001, c_quiet / 100)) * (1 + random())));
end $$;

-- A claim that began before a limit existed does not add its tasks to the limit's list. So a new
-- limit examines all claimed tasks until the claims that were open at its first use have ended.
-- Then it examines them once more.
create or replace function escapement.with_earlier_claims(p_states escapement.limit_state[])
returns setof escapement.limit_state
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_open text[];
  v_claimed due_lane[];
  s limit_state;
begin
  foreach s in array p_states loop
    if s.exact_since is null and s.concurrency is not null and s.free > 0 then
      if v_open is null then
        v_open := announcers('claim');
        v_claimed := array(
          select new_lane(tenant, kind, channel, null, p_task => id) from task where state = 'CLAIMED');
      end if;
      s.doubtful := array(select t.task from unnest(v_claimed) t
                          where in_lane(lane_of(s.scope, s.name), t.tenant, t.kind, t.channel));
      s.exact_since := case when s.earlier_claims = '{}' then s.at end;
      s.earlier_claims :=
        array(select unnest(coalesce(s.earlier_claims, v_open)) intersect select unnest(v_open));
    end if;
    return next s;
  end loop;
end $$;

-- The tasks of p_tasks whose lease lasts beyond p_at. This includes leases that an uncommitted
-- renewal may still extend.
create or replace function escapement.still_leased(p_tasks bigint[], p_at timestamptz,
  out tasks bigint[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  -- This is read first. The next statement sees earlier renewals, and later renewals find the lease
  -- expired.
  c_renewing constant text[] := array(
    select queue from task where id = any(p_tasks)
    group by queue having announcers('renew ' || queue) <> '{}');
begin
  tasks := array(
    select t.id from task t
    where t.id = any(p_tasks) and state_of(t) = 'CLAIMED'
      and case when t.lease_until > p_at then true
               -- The lock also fails a transaction whose snapshot hides a renewal.
               when exists (select from task where id = t.id and lease_until <= p_at
                            for share skip locked) then false
               else t.queue = any(c_renewing)
                 and t.claimed_at + (select timeout from kind where name = t.kind) > p_at end);
  raise exception 'releases the locks';
exception when raise_exception then
end $$;

-- Locks a limit and reads it again. Null if another transaction has locked or cleared it.
create or replace function escapement.lock_limit(p_seen escapement.limit_state,
  out s escapement.limit_state)
language plpgsql set search_path = escapement, pg_temp as $$
begin
  perform from dispatch_limit where id = p_seen.id for no key update skip locked;
  if found then
    select * into s from limit_state where id = p_seen.id;
    s.exact_since := p_seen.exact_since;
    s.earlier_claims := p_seen.earlier_claims;
    s.doubtful := array(select unnest(s.doubtful || p_seen.doubtful) except select unnest(s.tasks));
    if s.doubtful <> '{}' then
      s.tasks := s.tasks || still_leased(s.doubtful, s.at);
      s.free := least(s.free, s.concurrency - cardinality(s.tasks));
    end if;
  end if;
end $$;

-- Takes permits for the tasks of a claim, in order, for at most p_limit tasks. A task gets a permit
-- from all its limits or from none. A task and its limits are locked only if all the limits seem to
-- have room. So asking a full limit again locks and writes nothing.
--
-- "refused" has complete answers. lease_tasks() answers for the tasks in "others", and leases those in
-- "allowed" from taken_at on.
create or replace function escapement.acquire_permits(p_tasks bigint[], p_kinds text[], p_channels text[],
  p_pauses escapement.scope_names, p_max_lost int, p_waiter text, p_limit int, p_stays_open boolean,
  p_waits escapement.limit_waiter[], out others bigint[], out allowed bigint[], out taken_at timestamptz,
  out refused escapement.claim_refusal[])
language plpgsql set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_variable
declare
  c_updates_per_generation constant int := 200;
  -- A free permit goes to the dispatcher whose task has ended. Others ask rarely until it is their
  -- turn.
  c_before_turn constant double precision := 0.1;
  c_grace constant interval := '500 milliseconds';
  -- Before a dispatcher claims a suspect, it waits up to five seconds for its other tasks.
  c_suspects_grace constant interval := '6 seconds';
  c_suspects constant text := p_waiter || '/suspects';
  c_waiter constant text := case when p_max_lost > 0 then c_suspects else p_waiter end;
  -- A worker claims a suspect in the transaction that has found room for it, so it waits for nobody.
  c_has_turn constant boolean := (p_stays_open and c_waiter = c_suspects) is true;
  -- The tasks are read only once, so that a task that appears later can't bypass its limits.
  c_tasks constant task[] := array(select t from task t where t.id = any(p_tasks));
  v_names scope_names; -- of each limit, at its position in the following arrays
  v_states limit_state[] := array(select task_limits(c_tasks));
  v_room int[];
  v_taken int[];
  v_locked boolean[];
  v_suspect boolean[]; -- whether the limit keeps a permit for a suspect
  v_retry double precision[]; -- null unless the limit has refused a task
  v_refuser int;
  v_entry limit_waiter;
  v_back_at timestamptz;
  n int;
  r record;
  s limit_state;
begin
  if cardinality(v_states) = 0 and p_limit is null then
    allowed := array(select id from unnest(c_tasks));
    others := allowed;
    return;
  end if;
  select array_agg(case when x.scope = 'tenant' then x.name end), array_agg(case when x.scope = 'kind' then x.name end),
         array_agg(case when x.scope = 'channel' then x.name end), array_agg(x),
         array_agg(x.free - case when c_has_turn then 0 else kept_permits(x, c_waiter, p_waits) end),
         array_agg(0), array_agg(false), array_agg(false), array_agg(null::double precision)
    into v_names.tenants, v_names.kinds, v_names.channels, v_states, v_room, v_taken, v_locked, v_suspect, v_retry
  from with_earlier_claims(v_states) x;
  -- A worker in SQL may keep its transaction open. It must not lock a task and then find a limit locked.
  if p_stays_open and 0 < any(v_room) then
    begin
      v_room := array(
        select coalesce((select v_room[x.ordinality] from dispatch_limit l where l.id = x.id and x.free > 0
                         for no key update skip locked), 0)
        from unnest(v_states) with ordinality x);
      raise exception 'releases the locks';
    exception when raise_exception then
    end;
  end if;
  others := '{}';

  for r in
    select t.*, o.obstacle,
           array_remove(array[array_position(v_names.tenants, t.tenant), array_position(v_names.kinds, t.kind),
             array_position(v_names.channels, t.channel)], null) as limits
    from unnest(c_tasks) t join kind k on k.name = t.kind, lateral (select * from channel where name = t.channel offset 0) c,
      task_obstacle(t, k, c, p_kinds, p_channels, p_pauses, p_max_lost, now()) o
    order by array_position(p_tasks, t.id)
  loop
    exit when p_limit <= 0;
    if is_final_obstacle(r.obstacle) then
      r.limits := '{}';
    elsif r.obstacle <> 'SUSPECT' then
      others := others || r.id;
      continue;
    end if;

    if (r.limits <> '{}' or p_limit is not null)
       and least(v_room[r.limits[1]], v_room[r.limits[2]], v_room[r.limits[3]], 1) > 0 then
      perform from task where id = r.id and state <= 'UNKNOWN' and due_at <= now() for update skip locked;
      if not found then
        continue when p_limit is not null;
        others := others || r.id;
        continue;
      end if;
      foreach n in array r.limits loop
        continue when v_locked[n];
        s := lock_limit(v_states[n]);
        v_locked[n] := s.id is not null;
        v_room[n] := coalesce(s.free - case when c_has_turn then 0 else kept_permits(s, c_waiter, p_waits) end, 0);
        v_states[n] := case when v_locked[n] then s else v_states[n] end;
        taken_at := greatest(taken_at, s.at);
        exit when v_room[n] <= 0;
      end loop;
    end if;

    -- Callers skip all tasks of the limit that the answer names. So it names the limit with the
    -- longest wait.
    v_refuser := null;
    foreach n in array r.limits loop
      continue when v_room[n] > 0;
      v_retry[n] := coalesce(v_retry[n], greatest(
        limit_retry(v_states[n], kept_permits(v_states[n], c_waiter, p_waits)),
        case when cardinality(v_states[n].tasks) >= v_states[n].concurrency and (v_taken[n] > 0 or not exists (
               select from unnest(v_states[n].waiters) w
               where w.name = c_waiter and w.since < v_states[n].at - interval '1 second'))
          then c_before_turn end));
      v_refuser := case when v_retry[v_refuser] >= v_retry[n] then v_refuser else n end;
    end loop;
    if v_refuser is not null then
      refused := refused || (r.id, 'LIMITED', r.state, r.tenant, r.kind, r.channel, r.slot, r.due_at, null, null,
        v_states[v_refuser].scope, ceil(v_retry[v_refuser] * 1000000))::claim_refusal;
      continue;
    end if;

    foreach n in array r.limits loop
      v_room[n] := v_room[n] - 1;
      if r.obstacle = 'SUSPECT' then
        v_suspect[n] := not p_stays_open;
      else
        v_taken[n] := v_taken[n] + 1;
        s := v_states[n];
        s.tasks := case when s.concurrency is null then '{}' else s.tasks || r.id end;
        s.tokens := s.tokens - 1;
        s.taken_at := s.at;
        v_states[n] := s;
      end if;
    end loop;
    others := others || r.id;
    if r.obstacle is null then
      allowed := allowed || r.id;
    end if;
    p_limit := p_limit - 1;
  end loop;

  for n in 1 .. coalesce(cardinality(v_states), 0) loop
    s := v_states[n];
    -- A dispatcher that has taken a permit goes to the end of the waiters.
    select * into v_entry from unnest(s.waiters) w where w.name = c_waiter and v_taken[n] = 0;
    v_back_at := case when p_waiter is not null then s.at + make_interval(secs => v_retry[n]) end;
    if not v_locked[n] then
      -- Only the caller's entry can change.
      continue when not found and v_back_at is null or v_entry.until > v_back_at + c_grace / 2;
      s := lock_limit(s);
    end if;
    update limit_use
    set tasks = s.tasks, taken_at = s.taken_at, refilled_at = greatest(s.at, taken_at),
        tokens = least(s.burst - v_taken[n],
          s.tokens + s.per_second * greatest(0, date_part('epoch', taken_at - s.at))),
        full_at = case when s.free <= v_taken[n] then s.at else s.full_at end,
        waiters = array(
          select w from unnest(s.waiters) w
          where w.name is distinct from c_waiter and not (v_suspect[n] and w.name = c_suspects)
          union all
          select (c_waiter, coalesce(v_entry.since, s.at), v_back_at + c_grace)::limit_waiter
          where v_back_at is not null
          union all
          select (c_suspects, '-infinity', s.at + c_suspects_grace)::limit_waiter where v_suspect[n]),
        counted_at = s.exact_since, earlier_claims = s.earlier_claims,
        era = era + (random() * c_updates_per_generation < 1)::int
    where limit_id = s.id and era = s.era;
  end loop;
end $$;
