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
