-- How a dispatcher of release 0.4.0 claims during an upgrade.
--
-- A cursor says that a lane may have tasks that are due from some time on. A cursor without a kind
-- and a channel stands for all lanes of its tenant. A cursor with the tenant '' stands for a whole
-- route. Reads begin at a cursor, so they skip the index entries of ended tasks, which stay while
-- an old transaction is open.
--
-- The functions before internal_claim_next() use its planner settings.

-- Whether a task must not be claimed. p_paused has an element like 'kind mail' for each pause.
create or replace function escapement.is_paused(p_queue text, p_tenant text, p_kind text,
  p_channel text, p_paused text[]) returns boolean
language sql immutable parallel safe
return p_paused && array['queue ' || p_queue, 'tenant ' || p_tenant, 'kind ' || p_kind,
                         'channel ' || p_channel];

-- The lanes of some tenants with tasks that are due from p_since on, which has a time for each tenant.
-- Costs one index look-up per route, and one per tenant and route with such tasks.
create or replace function escapement.tenant_lanes(p_queue text, p_kinds text[], p_channels text[],
  p_external text[], p_tenants text[], p_since timestamptz[]) returns escapement.lane_cursor[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_first timestamptz;
  v_one timestamptz;
begin
  foreach v_one in array p_since loop
    v_first := least(v_first, v_one);
  end loop;
  return array(
    select (l.tenant, r.kind, r.channel, l.due_at, null)::lane_cursor
    from route r cross join lateral (
      select p_tenants[i] as tenant, t.due_at
      from generate_subscripts(p_tenants, 1) i cross join lateral (
        select t.due_at from task t
        where t.queue = p_queue and t.tenant = p_tenants[i] and t.kind = r.kind and t.channel = r.channel
          and t.due_at between p_since[i] and now() and t.state in ('SCHEDULED', 'UNKNOWN')
        order by t.due_at limit 1) t
      where cardinality(p_tenants) = 1 or (
        select true from task t
        where t.queue = p_queue and t.kind = r.kind and t.channel = r.channel
          and t.due_at between v_first and now() and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
        order by t.due_at limit 1)) l
    where r.queue = p_queue and serves(r.kind, r.channel, p_kinds, p_channels, r.channel <> all(p_external)));
end $$;

-- Returns each lane once, with its tenant's weight and its share. The share is that weight divided
-- by the number of the tenant's lanes. The order is random and weighted by share, so claims of a
-- single task are fair too. Whole routes come last.
create or replace function escapement.draw_lanes(p_lanes escapement.lane_cursor[],
  out lanes escapement.lane_cursor[], out weights int[], out shares double precision[],
  out total double precision)
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_routes constant int := 200; -- the weight of all whole routes
begin
  select array_agg(lane), array_agg(weight), array_agg(share), sum(share) into lanes, weights, shares, total
  from (
    select *
    from (
      select (l.tenant, l.kind, l.channel, min(l.since), null)::lane_cursor as lane, w.weight,
             case when l.tenant = '' then c_routes else coalesce(w.weight, 1) end::double precision
               / count(*) over (partition by l.tenant) as share
      from unnest(p_lanes) l
        left join lateral (select weight from budget where tenant = l.tenant order by era desc limit 1) w on true
      group by l.tenant, l.kind, l.channel, w.weight) l
    order by (lane).tenant = '', -ln(1 - random()) / share) l;
end $$;

-- The ids of the limits of some lanes, by names like 'kind mail'.
create or replace function escapement.lane_limits(p_lanes escapement.lane_cursor[]) returns jsonb
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (select jsonb_object_agg(n.scope || ' ' || n.name, d.id)
          from unnest(p_lanes) l,
            lateral (values ('tenant', l.tenant), ('kind', l.kind), ('channel', l.channel)) n(scope, name),
            lateral (select id from dispatch_limit where scope = n.scope and name = n.name offset 0) d);
end $$;

-- The oldest tasks of a route, at most p_limit, and the route's next cursor. A backlog of thousands
-- of tenants is read much faster in this order than lane by lane. That is fair only if nearly every
-- task belongs to a different tenant that is neither paused nor limited. Otherwise "tasks" is null.
create or replace function escapement.oldest_of_route(p_queue text, l escapement.lane_cursor, p_slots int[],
  p_limit int, p_skip jsonb, p_chosen bigint[], p_paused text[], p_limited boolean, out tasks bigint[],
  out since timestamptz)
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  select case when count(distinct t.tenant collate "C") filter (where t.free) >= 0.75 * count(*)
           then array_agg(t.id) filter (where t.free) end,
         case when count(distinct t.tenant collate "C") filter (where t.free) >= 0.75 * count(*)
           then max(t.due_at) else min(t.due_at) end
    into tasks, since
  from (select t.id, t.tenant, t.due_at,
               'tenant ' || t.tenant <> all(p_paused) and not (p_limited and exists (
                 select from dispatch_limit where scope = 'tenant' and name = t.tenant)) as free
        from task t
        where t.queue = p_queue and t.kind = l.kind and t.channel = l.channel
          and t.due_at between l.since and now() and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
          and (p_slots is null or t.slot = any(p_slots)) and (p_skip = '{}' or not p_skip ? t.id::text)
          and t.id not in (select unnest(p_chosen))
        order by t.due_at limit p_limit) t;
end $$;

-- Chooses the tasks of internal_claim_next(), and returns the cursors that remain.
create or replace function escapement.choose_tasks(p_queue text, p_lanes escapement.lane_cursor[],
  p_slots int[], p_any_slot text[], p_external text[], p_limit int, p_room jsonb, p_skip jsonb,
  p_paused text[], p_limited boolean, out tasks bigint[], out remaining escapement.claim_answer[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_weights int[];
  v_shares double precision[] := '{1}';
  v_total double precision := 1;
  v_granted text[] := '{}';
  v_denied text[] := '{}';
  v_limits jsonb := case when p_limited then lane_limits(p_lanes) end; -- those that p_room lacks
  v_names text[];
  v_name text;
  v_count int;
  v_found bigint[];
  l lane_cursor;
  a claim_answer;
begin
  tasks := '{}';
  remaining := '{}';
  -- Hinted tasks come first in p_lanes. If there is nothing else, their lanes need not be read.
  if cardinality(p_lanes) > 1 and p_lanes[cardinality(p_lanes)].task is null then
    select * into p_lanes, v_weights, v_shares, v_total from draw_lanes(p_lanes);
  end if;
  for i in 1 .. cardinality(p_lanes) loop
    l := p_lanes[i];
    v_count := least(p_limit, greatest(1, floor(p_limit * v_shares[i] / v_total + random())));
    v_total := v_total - v_shares[i];
    continue when p_paused <> '{}' and is_paused(p_queue, l.tenant, l.kind, l.channel, p_paused);
    if l.kind <> all(v_granted) then
      if l.kind = any(v_denied) or not may_use_kind('claim', l.kind) then
        v_denied := v_denied || l.kind;
        continue;
      end if;
      v_granted := v_granted || l.kind;
    end if;

    v_names := array['tenant ' || l.tenant, 'kind ' || l.kind, 'channel ' || l.channel,
                     case when l.channel <> all(p_external) then 'handlers' else 'calls' end];
    foreach v_name in array v_names loop
      if v_count > 0 and v_limits ? v_name then
        -- One extra task is requested. Its refusal says when to ask again, and keeps the caller's
        -- position among the waiters.
        p_room := p_room || jsonb_build_object(v_name, least((p_room ->> v_name)::int,
          (select greatest(free, 0) + 1 from limit_state where id = (v_limits ->> v_name)::int)));
        v_limits := v_limits - v_name;
      end if;
      v_count := least(v_count, (p_room ->> v_name)::int);
    end loop;

    v_found := null;
    if v_count > 0 and l.task is not null then
      v_found := array[l.task];
      l.since := null;
    elsif v_count > 0 and l.tenant = '' then
      select * into v_found, l.since
      from oldest_of_route(p_queue, l, p_slots, v_count, p_skip, tasks, p_paused, p_limited);
      v_weights[i] := (v_found is not null)::int;
    elsif v_count > 0 then
      select (array_agg(t.id))[:v_count], case when count(*) > v_count then max(t.due_at) end
        into v_found, l.since
      from (select t.id, t.due_at from task t
            where t.queue = p_queue and t.tenant = l.tenant and t.kind = l.kind and t.channel = l.channel
              and t.due_at between l.since and now() and t.state in ('SCHEDULED', 'UNKNOWN')
              and (p_slots is null or l.tenant = any(p_any_slot) or t.slot = any(p_slots))
              and (p_skip = '{}' or not p_skip ? t.id::text)
            order by t.due_at limit v_count + 1) t;
    end if;
    if v_found is not null then
      tasks := tasks || v_found;
      p_limit := p_limit - cardinality(v_found);
      foreach v_name in array v_names loop
        if p_room ? v_name then
          p_room := p_room || jsonb_build_object(v_name, (p_room ->> v_name)::int - cardinality(v_found));
        end if;
      end loop;
    end if;
    if l.since is not null then
      a.answer := 'MORE';
      a.tenant := l.tenant;
      a.kind := l.kind;
      a.channel := l.channel;
      a.due_at := l.since;
      a.attempt := v_weights[i];
      remaining := remaining || a;
    end if;
  end loop;
end $$;

-- Claims up to p_limit due tasks from the lanes of some cursors and hinted tasks. Each lane is read
-- in the order of due times. Tenants share the claim by their weights, and a tenant's lanes get
-- equal shares. Returns the same as claim(), and:
--   CLOCK        the first row; due_at is the time until which the lanes were read
--   MORE         the cursor of a lane that has more due tasks; "attempt" is its tenant's weight, or 0
--                for a route whose oldest tasks can't be taken in their order
--   NOT_VISIBLE  a task of p_hinted does not exist yet: a commit is streamed before others can see it
--
-- p_external: the channels of p_channels that are not transactional. p_slots: it takes only tasks
-- of these slots, except for the tenants in p_any_slot; null means all. p_rooms: the most tasks for
-- each of p_room_names, which are like 'kind mail' and 'channel smtp', or 'handlers' for all
-- transactional channels. p_since is in microseconds since 1970. p_skip: tasks to skip.
create or replace function escapement.internal_claim_next(p_owner text, p_waiter text, p_queue text,
  p_kinds text[], p_channels text[], p_external text[], p_slots int[], p_any_slot text[], p_limit int,
  p_room_names text[], p_rooms text[], p_tenants text[], p_lane_kinds text[], p_lane_channels text[],
  p_since bigint[], p_hinted bigint[], p_skip bigint[])
returns setof escapement.claim_answer
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off
  set enable_sort = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_paused text[];
  v_limited boolean;
  v_visible bigint[];
  v_lanes lane_cursor[];
  v_tenants text[];
  v_since timestamptz[];
  v_chosen record;
  a claim_answer;
begin
  -- This runs before the lanes are read, so that they contain every task that it finds.
  select array(select concat(scope, ' ', name) from pause), exists (select from dispatch_limit),
         coalesce(array_agg(t.id), '{}'),
         coalesce(array_agg((t.tenant, t.kind, t.channel, t.due_at, t.id)::lane_cursor) filter (
           where t.state <= 'UNKNOWN' and t.due_at <= now() and t.queue = p_queue
             and serves(t.kind, t.channel, p_kinds, p_channels, t.channel <> all(p_external))), '{}')
    into v_paused, v_limited, v_visible, v_lanes
  from task t where t.id = any(p_hinted);
  a.answer := 'CLOCK';
  a.due_at := now();
  return next a;
  a.answer := 'NOT_VISIBLE';
  foreach a.task_id in array p_hinted loop
    continue when a.task_id = any(v_visible);
    return next a;
  end loop;

  for i in 1 .. cardinality(p_tenants) loop
    if p_lane_kinds[i] is null then
      v_tenants := v_tenants || p_tenants[i];
      v_since := v_since || from_micros(p_since[i]);
    else
      v_lanes := v_lanes
        || (p_tenants[i], p_lane_kinds[i], p_lane_channels[i], from_micros(p_since[i]), null)::lane_cursor;
    end if;
  end loop;
  if v_tenants is not null then
    v_lanes := v_lanes || tenant_lanes(p_queue, p_kinds, p_channels, p_external, v_tenants, v_since);
  end if;
  v_chosen := choose_tasks(p_queue, v_lanes, p_slots, p_any_slot, p_external, p_limit,
    jsonb_object(p_room_names, p_rooms), jsonb_object(p_skip::text[], p_skip::text[]), v_paused, v_limited);
  foreach a in array v_chosen.remaining loop
    return next a;
  end loop;
  if v_chosen.tasks <> '{}' then
    return query
      select x.* from current_pauses() p,
        lease_tasks(p_owner, p_waiter, v_chosen.tasks, p_kinds, p_channels, p, 0, null) c,
        answer_of(c.leased, c.refused, p_waiter) x;
  end if;
end $$;
grant execute on function escapement.internal_claim_next to escapement_dispatcher;
