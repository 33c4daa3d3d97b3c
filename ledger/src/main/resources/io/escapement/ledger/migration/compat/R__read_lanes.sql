-- The lanes of a queue that a search must skip: the paused ones, and p_limited, which wait for a limit.
create or replace function escapement.held_lanes(p_queue text, p_limited escapement.lane[])
returns escapement.lane[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return p_limited || array(
    select lane_of(p.scope, p.name) from pause p where p.scope <> 'queue' or p.name = p_queue);
end $$;

-- Whether the tasks of a tenant, kind and channel are held. A null tenant asks about all tenants.
create or replace function escapement.is_held(p_held escapement.lane[], p_tenant text, p_kind text,
  p_channel text) returns boolean
language plpgsql immutable set search_path = escapement, pg_temp as $$
begin
  return exists (select from unnest(p_held) h where in_lane(h, p_tenant, p_kind, p_channel));
end $$;

-- The tenants whose tasks of a kind and channel are held. They are the keys of a JSON object,
-- because there may be thousands.
create or replace function escapement.held_tenant_set(p_held escapement.lane[], p_kind text,
  p_channel text) returns jsonb
language plpgsql immutable set search_path = escapement, pg_temp as $$
begin
  return (select coalesce(jsonb_object_agg(h.tenant, true), '{}') from unnest(p_held) h
          where h.tenant is not null and in_lane(h, h.tenant, p_kind, p_channel));
end $$;

-- The routes of a queue with tasks that are due from p_from to p_until. Each row has the earliest
-- due time, and how to find the tasks that a worker can claim:
--   ALL      it can claim all tasks of the route
--   FILTER   read the route, and skip the few tasks of held tenants; see held_lanes()
--   BY_LANE  held tenants have many tasks, so reading each lane is cheaper; see open_lanes()
--   SKIP     it can claim none: the route is held, in p_without, or not served by the worker
-- Costs one index look-up per route, and one per route and held tenant.
create or replace function escapement.due_routes(p_queue text, p_kinds text[], p_channels text[],
  p_without text[], p_from timestamptz, p_until timestamptz, p_limited escapement.lane[] default '{}')
returns table (kind text, channel text, due_since timestamptz, way text)
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_few constant int := 500;
  v_local constant text[] := local_channels();
  v_held constant lane[] := held_lanes(p_queue, p_limited);
  v_tenants jsonb := '{}';
  v_many bigint;
  v_count bigint;
begin
  for kind, channel, due_since in
    select r.kind, r.channel, t.due_at
    from route r cross join lateral (
      select t.due_at from task t
      where t.queue = p_queue and t.kind = r.kind and t.channel = r.channel
        and t.due_at between p_from and p_until
        and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
      order by t.due_at limit 1) t
    where r.queue = p_queue
  loop
    if v_held <> '{}' then
      v_tenants := held_tenant_set(v_held, kind, channel);
    end if;
    if kind = any(p_without) or v_held <> '{}' and is_held(v_held, null, kind, channel)
       or not serves(kind, channel, p_kinds, p_channels, channel = any(v_local)) then
      way := 'SKIP';
    elsif v_tenants = '{}' then
      way := 'ALL';
    else
      loop
        select count(*) into v_count
        from (select from jsonb_object_keys(v_tenants) p(tenant) cross join lateral (
                select from task t
                where t.queue = p_queue and t.tenant = p.tenant and t.kind = due_routes.kind
                  and t.channel = due_routes.channel and t.due_at between p_from and p_until
                  and t.state in ('SCHEDULED', 'UNKNOWN')
                order by t.due_at limit coalesce(v_many, c_few)) t
              limit coalesce(v_many, c_few)) held;
        exit when v_count < c_few or v_many is not null;
        v_many := greatest(c_few, (select count(*) from budget));
        exit when v_many = c_few;
      end loop;
      way := case when v_count = 0 then 'ALL'
                  when v_count < coalesce(v_many, c_few) then 'FILTER' else 'BY_LANE' end;
    end if;
    return next;
  end loop;
end $$;

-- The lanes of a queue with tasks that are due by p_until and that a worker can claim. These lanes
-- are not held, match the worker's kinds and channels, and have no kind in p_without. Costs one
-- index look-up per lane with a waiting task, so callers prefer due_routes().
--
-- It visits each tenant once, starting after p_after and wrapping around. It skips the tenants that
-- are keys of p_skip. After p_lookups look-ups or p_lanes lanes, it stops between two tenants. The
-- last row then has no kind, and its tenant is the next call's p_after.
drop function if exists escapement.open_lanes(text, text[], text[], text[]);
create or replace function escapement.open_lanes(p_queue text, p_kinds text[],
  p_channels text[], p_without text[] default '{}', p_until timestamptz default 'infinity',
  p_after text default '', p_skip jsonb default '{}', p_lookups int default null,
  p_lanes int default null, p_limited escapement.lane[] default '{}')
returns table (tenant text, kind text, channel text, due_since timestamptz)
language plpgsql stable set search_path = escapement, pg_temp
  set enable_sort = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_local constant text[] := local_channels();
  v_held constant lane[] := held_lanes(p_queue, p_limited);
  -- Held tenants and single lanes are JSON keys, because there may be thousands. v_parts has the
  -- rest.
  v_skip constant jsonb := p_skip || held_tenant_set(v_held, null, null);
  v_single constant jsonb := coalesce(
    (select jsonb_object_agg(h::text, true) from unnest(v_held) h
     where num_nulls(h.tenant, h.kind, h.channel) = 0), '{}');
  v_parts constant lane[] := array(
    select h from unnest(v_held) h
    where (h.kind is not null or h.channel is not null) and num_nulls(h.tenant, h.kind, h.channel) > 0);
  v_tenant text := p_after;
  v_tenant_done boolean := true;
  v_wrapped boolean := false;
  v_lookups int := 0;
  v_lanes int := 0;
begin
  if is_held(v_held, null, null, null) then
    return;
  end if;
  loop
    if v_tenant_done then
      select t.tenant, t.kind, t.channel, t.due_at into tenant, kind, channel, due_since
      from task t
      where t.queue = p_queue and t.tenant > v_tenant
        and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at is not null
      order by t.tenant, t.kind, t.channel, t.due_at limit 1;
    else
      select t.tenant, t.kind, t.channel, t.due_at into tenant, kind, channel, due_since
      from task t
      where t.queue = p_queue
        and (t.tenant, t.kind, t.channel) > (v_tenant, open_lanes.kind, open_lanes.channel)
        and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at is not null
      order by t.tenant, t.kind, t.channel, t.due_at limit 1;
    end if;
    if not found then
      exit when v_wrapped or p_after = '';
      v_wrapped := true;
      v_tenant := '';
      v_tenant_done := true;
      continue;
    end if;
    exit when v_wrapped and tenant > p_after;
    if tenant <> v_tenant and (v_lookups >= p_lookups or v_lanes >= p_lanes) then
      return query select v_tenant, null::text, null::text, null::timestamptz;
      return;
    end if;
    v_lookups := v_lookups + 1;
    v_tenant := tenant;
    v_tenant_done := v_skip ? tenant;
    if not v_tenant_done and due_since <= p_until
       and (kind = any(p_without)) is not true
       and (v_single = '{}' or not v_single ? (tenant, kind, channel)::lane::text)
       and (v_parts = '{}' or not is_held(v_parts, tenant, kind, channel))
       and serves(kind, channel, p_kinds, p_channels, channel = any(v_local)) then
      v_lanes := v_lanes + 1;
      return next;
    end if;
  end loop;
end $$;

-- Whether a scan of a queue's slots could find tasks that it must skip, because they are paused or
-- the worker can't run them. If so, due_routes() says whether any of them are due.
create or replace function escapement.must_skip_lanes(p_queue text, p_kinds text[],
  p_channels text[], p_without text[] default '{}') returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
declare
  v_local constant text[] := local_channels();
begin
  return exists (
      select from route r
      where r.queue = p_queue
        and (r.kind = any(p_without)
             or not serves(r.kind, r.channel, p_kinds, p_channels, r.channel = any(v_local))))
    or exists (
      select from pause p
      where case p.scope
        when 'queue' then p.name = p_queue
        when 'kind' then exists (select from route r where r.queue = p_queue and r.kind = p.name)
        when 'channel' then
          exists (select from route r where r.queue = p_queue and r.channel = p.name)
        else (select true from task t
              where t.queue = p_queue and t.tenant = p.name
                and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at is not null
              order by t.kind, t.channel, t.due_at limit 1)
      end);
end $$;

-- The kinds that the session's login may not claim. It considers the queue's tasks that are due
-- from p_from to p_until, and the tasks in p_slots whose leases end in that time.
create or replace function escapement.denied_in_queue(p_queue text, p_slots int[],
  p_from timestamptz, p_until timestamptz) returns text[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return array(
    select kind from (
      select kind from due_routes(p_queue, null, null, '{}', p_from, p_until)
      union
      select kind from task where queue = p_queue and slot = any(p_slots) and state = 'CLAIMED'
        and lease_until between p_from and p_until
      offset 0) k -- so that the rights are checked once per kind, not per task
    where is_restricted('claim') and not may_use_kind('claim', kind));
end $$;

-- The lanes of the limits that have no room now.
create or replace function escapement.full_lanes() returns escapement.lane[]
language plpgsql stable set search_path = escapement, pg_temp
as $$
begin
  return array(select lane_of(s.scope, s.name) from limit_state s where s.free <= 0);
end $$;

-- The first tasks of some lanes, at most p_limit in total. Without p_tenants, it reads whole routes
-- and skips held tenants. Each lane gets an equal share of what remains of the limit, so callers
-- put the lanes with the oldest tasks last. p_due_since has the earliest due time of each lane.
create or replace function escapement.read_lanes(p_queue text, p_slots int[], p_tenants text[],
  p_kinds text[], p_channels text[], p_due_since timestamptz[], p_until timestamptz, p_limit int,
  p_limited escapement.lane[] default '{}')
returns setof escapement.waiting_task
language plpgsql stable set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  v_held constant lane[] := held_lanes(p_queue, p_limited);
  v_tenants jsonb;
  v_lanes int := cardinality(p_kinds);
  v_left int := p_limit;
  v_share int;
  v_read int;
  l record;
begin
  for l in
    select * from unnest(p_tenants, p_kinds, p_channels, p_due_since) u(tenant, kind, channel, since)
  loop
    v_share := v_left / v_lanes;
    v_lanes := v_lanes - 1;
    if v_share = 0 then
      return next (null, null, null, l.since, 0, true)::waiting_task;
      continue;
    elsif l.tenant is null then
      v_tenants := held_tenant_set(v_held, l.kind, l.channel);
      return query
        select t.*, (row_number() over ())::int, row_number() over () = v_share
        from (select t.id, t.tenant, t.slot::int, t.due_at from task t
              where t.queue = p_queue and t.kind = l.kind and t.channel = l.channel
                and t.due_at between l.since and p_until and t.slot = any(p_slots)
                and not v_tenants ? t.tenant
                and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
              order by t.due_at limit v_share) t;
    else
      return query
        select t.*, (row_number() over ())::int, row_number() over () = v_share
        from (select t.id, t.tenant, t.slot::int, t.due_at from task t
              where t.queue = p_queue and t.tenant = l.tenant and t.kind = l.kind
                and t.channel = l.channel and t.due_at between l.since and p_until
                and t.slot = any(p_slots) and t.state in ('SCHEDULED', 'UNKNOWN')
              order by t.due_at limit v_share) t;
    end if;
    get diagnostics v_read = row_count;
    v_left := v_left - v_read;
  end loop;
end $$;

-- The routes of tasks, for dispatchers that limit concurrency by kind or channel. It omits tasks
-- that do not exist or that the login may not claim.
create or replace function escapement.lanes_of(p_tasks bigint[])
returns table (task_id bigint, kind text, channel text)
language sql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  select t.id, t.kind, t.channel
  from unnest((select granted_tasks(p_tasks))) u(id), lateral (select * from task where id = u.id offset 0) t;
$$;
grant execute on function escapement.lanes_of to escapement_dispatcher;
