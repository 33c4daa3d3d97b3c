-- A cursor holds a few lanes. If there are more, they take turns in the table stored_lane, which all
-- callers share. A claim deletes the lanes that it takes, and inserts those that have more tasks.
-- Reads begin at p_from, because an old snapshot keeps the rows of earlier turns.
--
-- These functions use the planner settings of internal_claim().

-- The caller's routes that have stored lanes, each with the first turn.
create or replace function escapement.stored_routes(f escapement.claim_filter, p_from timestamptz)
returns escapement.due_lane[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return array(
    select new_lane('', r.kind, r.channel, null, s.turn)
    from route r cross join lateral (
      select turn, may_use_kind('claim', s.kind) as granted from stored_lane s
      where s.queue = f.queue and s.kind = r.kind and s.channel = r.channel and s.turn >= p_from
      order by s.turn limit 1) s
    where r.queue = f.queue and is_open_lane(f, null, r.kind, r.channel) and s.granted);
end $$;

-- Splits found lanes into new ones, oldest first, and stored ones whose turn has come. A stored lane
-- keeps its turn, and goes back to the task that was found. If the end of a task has not woken its
-- tenant's lanes, because they were locked, that happens now.
create or replace function escapement.match_stored_lanes(p_queue text, p_found escapement.due_lane[],
  p_from timestamptz, out new_lanes escapement.due_lane[], out waiting escapement.due_lane[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_missed text[];
begin
  with matched as materialized (
    select new_lane(l.tenant, l.kind, l.channel, l.since, s.turn) as lane, s.*
    from (select tenant, kind, channel, min(since) as since from unnest(p_found) group by 1, 2, 3) l
      left join lateral (
        select s.ctid as row_id, s.turn, s.since > l.since as passed from stored_lane s
        where s.tenant = l.tenant and s.turn >= p_from
          -- As one value, so that the other index is not used.
          and array[s.queue, s.kind, s.channel] = array[p_queue, l.kind, l.channel]
        order by s.turn desc limit 1) s on true
  ),
  rewound as (
    update stored_lane s set since = (m.lane).since
    from matched m
    where m.passed and s.ctid = (select ctid from stored_lane where ctid = m.row_id for update skip locked)
  )
  select array_agg(lane order by (lane).tenant <> '', (lane).since) filter (where row_id is null),
         array_agg(lane) filter (where turn <= clock_timestamp()),
         array_agg((lane).tenant) filter (where turn > now() + interval '1 second' and tenant_room_at((lane).tenant) is null)
    into new_lanes, waiting, v_missed
  from matched;
  if v_missed is not null then
    perform wake_lanes(v_missed, false);
  end if;
end $$;

-- Takes the stored lanes whose turn has come, about as many as can be served, from p_least to p_most.
-- New lanes among p_lanes must not crowd them out. It takes a tenant's lanes together, because they
-- share its weight. p_routes are those of stored_routes(), and p_full the refusals of limits.
--
-- A lane of p_waiting with an earlier turn is locked, perhaps by an open transaction. It is returned too.
-- "waits" says since when the tenants' lanes have waited for their limits.
create or replace function escapement.next_turns(f escapement.claim_filter, p_routes escapement.due_lane[],
  p_lanes escapement.due_lane[], p_waiting escapement.due_lane[], p_room escapement.claim_room,
  p_limited boolean, p_full escapement.claim_refusal[], p_least int, p_most int, p_from timestamptz,
  out lanes escapement.due_lane[], out waits escapement.limit_waiter[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_limits constant claim_room := case when p_limited then room_of_limits(p_routes) end;
  c_now constant timestamptz := clock_timestamp();
  v_turns int;
begin
  select array_agg(r.route), least(p_most, greatest(p_least, max(least(r.room, r.free + 1)),
           (select count(*) from unnest(p_lanes) l where l.turn is null and l.tenant <> '')))
    into p_routes, v_turns
  from (select r as route, room_for(p_room, null, r.kind, r.channel, f.external) as room,
               room_for(c_limits, null, r.kind, r.channel, f.external) as free
        from unnest(p_routes) r
        where r.turn <= c_now and not exists (select from unnest(p_full) x where blocks(x, r))) r
  where r.room > 0;
  if p_routes is null then
    return;
  end if;
  with first as (
    select s.* from unnest(p_routes) r cross join lateral (
      select tenant, turn from stored_lane s
      where s.queue = f.queue and s.kind = r.kind and s.channel = r.channel and s.turn between p_from and c_now
      order by s.turn limit v_turns for update skip locked) s
    order by s.turn limit v_turns
  ),
  taken as (
    delete from stored_lane where ctid = any(array(
      select s.ctid from (select tenant from first group by tenant order by min(turn)) t cross join lateral (
        select ctid from stored_lane s
        where s.tenant = t.tenant and s.turn >= p_from
          and (s.queue, s.kind, s.channel) in (select f.queue, kind, channel from unnest(p_routes) offset 0) is true
        for update skip locked) s
      limit p_most))
    returning *
  )
  select array_agg(new_lane(tenant, kind, channel, since, turn, served)) || nullif(array(
           select w from unnest(p_waiting) w
           where (w.turn >= (select min(turn) from first)) is not true
             and (w.kind, w.channel) in (select kind, channel from unnest(p_routes))), '{}'),
         array_agg((tenant, waits_since, null)::limit_waiter) filter (where waits_since is not null)
    into lanes, waits
  from taken;
end $$;

-- When a tenant's limit may have room again; null if it has room. The wait can be long, because
-- wake_lanes() ends it.
create or replace function escapement.tenant_room_at(p_tenant text) returns timestamptz
language plpgsql set search_path = escapement, pg_temp as $$
begin
  return (
    select s.at + least(interval '1 minute', greatest(
      case when cardinality(s.tasks) >= s.concurrency then greatest(interval '1 second', (s.at - s.taken_at) / 2) end,
      case when s.tokens < 1 then make_interval(secs => least(60, (1 - s.tokens) / s.per_second)) end))
    from limit_state s where s.scope = 'tenant' and s.name = p_tenant and s.free <= 0);
end $$;

-- Returns the lanes that stay in a cursor, and stores the others. All stay if they are at most p_most
-- and no lane of p_routes waits for its turn. Otherwise only new lanes and whole routes stay. Beside
-- stored lanes, those that wait for a limit are stored too. A tenant keeps its turn until it has got
-- as many tasks as its weight. p_waits says since when tenants have waited for their limits. Permits are
-- kept for at most p_waiters lanes, so that a slow caller does not hold up all tenants.
create or replace function escapement.keep_lanes(p_queue text, p_lanes escapement.due_lane[], p_most int,
  p_routes escapement.due_lane[], p_limited boolean, p_from timestamptz, p_waits escapement.limit_waiter[],
  p_waiters int, out kept escapement.due_lane[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant timestamptz := clock_timestamp();
  v_stored due_lane[];
begin
  select coalesce(array_agg(lane) filter (where stays), '{}'),
         array_agg(lane) filter (where not stays and (lane).tenant <> '')
    into kept, v_stored
  from (select l as lane,
               case when count(*) filter (where l.tenant <> '') over () > p_most
                      or exists (select from unnest(p_routes) r where r.turn <= c_now)
                 then l.tenant = '' or l.turn is null and row_number() over (
                   order by l.tenant = '' or l.turn is not null, l.since) <= p_most
                 else l.tenant <> '' and (p_routes = '{}' or (l.retry_at > c_now) is not true) end as stays
        from merged_lanes(p_lanes) l) l;
  if v_stored is null then
    return;
  end if;
  insert into stored_lane (queue, tenant, kind, channel, since, turn, served, waits_since)
  select p_queue, l.tenant, l.kind, l.channel, l.since,
         greatest(l.turn, p_from, t.room_at, case when l.turn is null or not t.keeps_turn then t.at end),
         case when t.keeps_turn then l.served else 0 end,
         case when row_number() over (order by waits_since) <= p_waiters then waits_since end
  from (select t.*, clock_timestamp() as at, case when p_limited then tenant_room_at(t.tenant) end as room_at,
               t.served < coalesce((select weight from budget where tenant = t.tenant order by era desc limit 1), 1)
                 as keeps_turn
        from (select l.tenant, array_agg(l) as lanes, sum(l.served) as served from unnest(v_stored) l
              group by l.tenant order by min(l.turn), min(l.since)) t) t,
    unnest(t.lanes) l,
    coalesce((select min(since) from unnest(p_waits) where name = t.tenant), case when t.room_at is not null then t.at end) waits_since;
end $$;
