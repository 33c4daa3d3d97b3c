-- Reads the waiting tasks of horizon() route by route. So each route gets a share of p_limit, and
-- skipped routes cost nothing.
--
-- If tasks remain unread, up to half of the limit goes to the tenants that got few tasks or none,
-- so that a backlog does not hide them. For this, a call examines a bounded number of lanes,
-- starting with the tenant after p_after. next_after is the next call's p_after. If p_after is
-- null, it starts with the first tenant and continues until it has enough.
create or replace function escapement.read_routes(p_queue text, p_slots int[], p_kinds text[],
  p_channels text[], p_without text[], p_from timestamptz, p_until timestamptz, p_limit int,
  p_after text, p_limited escapement.lane[] default '{}', out tasks escapement.waiting_task[],
  out complete_until timestamptz, out next_after text)
language plpgsql stable set search_path = escapement, pg_temp set enable_sort = on set jit = off
as $$
declare
  c_least_lookups constant int := 1000;
  c_recent constant interval := '15 seconds';
  v_routes record;
  v_lanes record;
  v_well_served jsonb := '{}';
  v_largest_share bigint := p_limit;
  v_fair_limit int := greatest(1, p_limit / 2);
  v_fair waiting_task[];
begin
  next_after := p_after;
  select array_agg(r.kind) filter (where r.way <> 'BY_LANE') as kinds,
         array_agg(r.channel) filter (where r.way <> 'BY_LANE') as channels,
         array_agg(r.due_since) filter (where r.way <> 'BY_LANE') as due_since,
         array_agg(r.kind) filter (where r.way = 'BY_LANE') as unread_kinds,
         array_agg(r.channel) filter (where r.way = 'BY_LANE') as unread_channels,
         min(r.due_since) filter (where r.way = 'BY_LANE') as unread_since
    into v_routes
  from (select *
        from due_routes(p_queue, p_kinds, p_channels, p_without, p_from, p_until, p_limited) r
        where r.way <> 'SKIP' order by r.due_since desc) r;
  select coalesce(array_agg(t) filter (where t.id is not null), '{}'),
         min(t.due_at) filter (where t.last)
    into tasks, complete_until
  from read_lanes(p_queue, p_slots, null, v_routes.kinds, v_routes.channels, v_routes.due_since,
    p_until, p_limit, p_limited) t;
  if complete_until is null and v_routes.unread_since is null then
    return;
  end if;

  if v_routes.unread_since is null then
    -- A tenant is well served if it got at least half of the average number of tasks.
    select coalesce(jsonb_object_agg(c.tenant, true) filter (where 2 * c.tasks >= c.average), '{}'),
           coalesce(max(c.tasks), p_limit)
      into v_well_served, v_largest_share
    from (select t.tenant, count(*) as tasks, avg(count(*)) over () as average
          from unnest(tasks) t group by t.tenant) c;
  else
    v_fair_limit := greatest(v_fair_limit, p_limit - cardinality(tasks));
  end if;
  select array_agg(l.tenant) filter (where l.kind is not null) as tenants,
         array_agg(l.kind) filter (where l.kind is not null) as kinds,
         array_agg(l.channel) filter (where l.kind is not null) as channels,
         array_agg(greatest(l.due_since, p_from)) filter (where l.kind is not null) as due_since,
         min(l.tenant) filter (where l.kind is null) as stopped_after
    into v_lanes
  from (select * from open_lanes(p_queue, p_kinds, p_channels, p_without, p_until,
          coalesce(p_after, ''), v_well_served,
          case when p_after is not null then greatest(c_least_lookups, p_limit / 10) end,
          v_fair_limit, p_limited) l
        order by l.due_since desc) l;
  next_after := coalesce(v_lanes.stopped_after, p_after);
  v_fair := array(
    select t from read_lanes(p_queue, p_slots, v_lanes.tenants, v_lanes.kinds, v_lanes.channels,
      v_lanes.due_since, p_until,
      least(v_fair_limit,
        v_largest_share * (select count(distinct u) from unnest(v_lanes.tenants) u))::int) t);
  if v_routes.unread_since is not null and v_lanes.stopped_after is null then
    complete_until :=
      least(complete_until, (select min(t.due_at) from unnest(v_fair) t where t.last));
  elsif v_routes.unread_since is not null then
    complete_until := least(complete_until, v_routes.unread_since);
    -- Visiting all tenants takes several calls. Tasks that have just become due must not wait that
    -- long.
    v_fair := v_fair || array(
      select t from read_lanes(p_queue, p_slots, null, v_routes.unread_kinds,
        v_routes.unread_channels,
        array_fill(now() - c_recent, array[cardinality(v_routes.unread_kinds)]), p_until,
        v_fair_limit, p_limited) t);
  end if;
  if cardinality(v_fair) = 0 then
    return;
  end if;

  -- To make room for these tasks, the routes lose their last tasks evenly.
  select coalesce(array_agg(u.task) filter (where u.ordinal <= p_limit), '{}'),
         least(complete_until, min((u.task).due_at) filter (where u.ordinal > p_limit))
    into tasks, complete_until
  from (select d.task, row_number() over (order by d.turn) as ordinal
        from (select distinct on (b.id) b.task, b.turn
              from (select t.id, t, 0 from unnest(v_fair) t where t.id is not null
                    union all
                    select t.id, t, t.nth from unnest(tasks) t) b(id, task, turn)
              order by b.id, b.turn) d) u;
end $$;

-- The tasks in some slots for which a worker must wake up by p_until. These are the waiting tasks
-- that it can run (see serves()), by due time, and the claimed tasks, by the end of their lease. It
-- skips the kinds in p_without and those that the login may not claim. It returns at most p_limit
-- tasks, by default p_per_slot for each slot. At most half of them are leases.
--
-- The first row has no task. Its wake_at is the database's clock. It is "truncated" if tasks were
-- skipped because they are paused, limited or not for this worker. If p_limit has cut off tasks,
-- the result is complete before this row's complete_until, and the tasks from that time on are
-- "truncated".
--
-- Tasks that were due before p_from may be omitted. If the caller knows that there are none, this
-- avoids reading the index entries of ended tasks, which stay while a long transaction is open.
--
-- p_limited has lanes to skip because they wait for a limit; the caller reads them with
-- lane_tasks(). The default is the lanes whose limit has no room now.
--
-- Waiting tasks are read slot by slot, at most p_per_slot of each. With p_by_lane, or if due tasks
-- must be skipped, read_routes() reads them instead. It also explains p_after and next_after.
drop function if exists escapement.horizon(text, int[], text[], timestamptz, int, text[], boolean,
  text[], timestamptz);
create or replace function escapement.horizon(p_queue text, p_slots int[], p_kinds text[],
  p_until timestamptz, p_per_slot int, p_channels text[] default null,
  p_by_lane boolean default false, p_without text[] default '{}',
  p_from timestamptz default '-infinity', p_limit int default null, p_after text default null,
  p_limited escapement.lane[] default null)
returns table (task_id bigint, tenant text, slot int, wake_at timestamptz, claimed boolean,
  truncated boolean, complete_until timestamptz, next_after text)
language plpgsql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  c_most constant int := 100000000;
  v_limit constant int :=
    least(coalesce(p_limit, p_per_slot::bigint * cardinality(p_slots)), c_most);
  v_denied constant text[] := denied_in_queue(p_queue, p_slots, p_from, p_until);
  v_without constant text[] := coalesce(p_without, '{}') || v_denied;
  v_limited constant lane[] := coalesce(p_limited, full_lanes());
  v_skips boolean := v_limited <> '{}' or must_skip_lanes(p_queue, p_kinds, p_channels, v_without);
  v_after text := p_after;
  v_leases waiting_task[];
  v_leases_until timestamptz;
  v_waiting waiting_task[];
  v_until timestamptz;
begin
  if v_skips then
    v_skips := exists (
      select from due_routes(p_queue, p_kinds, p_channels, v_without, p_from, p_until, v_limited) r
      where r.way <> 'ALL');
  end if;

  select coalesce(array_agg(u.task) filter (where u.ordinal <= (v_limit + 1) / 2), '{}'),
         min((u.task).due_at) filter (where u.ordinal > (v_limit + 1) / 2)
    into v_leases, v_leases_until
  from (select (t.id, t.tenant, t.slot, t.lease_until, 1, false)::waiting_task,
               row_number() over (order by t.lease_until)
        from task t
        where t.queue = p_queue and t.slot = any(p_slots) and t.state = 'CLAIMED'
          and t.lease_until between p_from and p_until and t.kind <> all(v_denied)
        order by t.lease_until limit (v_limit + 1) / 2 + 1) u(task, ordinal);

  if v_skips or p_by_lane then
    select r.tasks, r.complete_until, r.next_after into v_waiting, v_until, v_after
    from read_routes(p_queue, p_slots, p_kinds, p_channels, v_without, p_from, p_until,
      v_limit - cardinality(v_leases), p_after, v_limited) r;
  else
    select array_agg(u.task) filter (where u.ordinal <= v_limit - cardinality(v_leases)),
           min((u.task).due_at)
             filter (where (u.task).last or u.ordinal > v_limit - cardinality(v_leases))
      into v_waiting, v_until
    from (select (t.id, t.tenant, s.slot, t.due_at, t.nth, t.nth = p_per_slot)::waiting_task,
                 row_number() over (order by t.due_at)
          from unnest(p_slots) s(slot) cross join lateral (
            select t.id, t.tenant, t.due_at, row_number() over (order by t.due_at) as nth
            from task t
            where t.queue = p_queue and t.slot = s.slot and t.state in ('SCHEDULED', 'UNKNOWN')
              and t.due_at between p_from and p_until
            order by t.due_at limit p_per_slot) t) u(task, ordinal);
  end if;
  v_until := least(v_until, v_leases_until);

  return query
    select null::bigint, null::text, null::int, clock_timestamp(), null::boolean, v_skips, v_until,
           v_after;
  -- The last task is flagged as truncated too, for callers that read only these flags.
  return query
    select t.id, t.tenant, t.slot, t.due_at, t.claimed,
           v_until is not null and t.due_at >= least(v_until, max(t.due_at) over ()),
           null::timestamptz, null::text
    from (select w.*, false as claimed from unnest(v_waiting) w
          union all
          select l.*, true from unnest(v_leases) l) t;
end $$;
grant execute on function escapement.horizon to escapement_dispatcher;

-- The next tasks of one lane in some slots that are due by p_until, at most p_limit. It serves a
-- dispatcher that excludes the lane from horizon(). p_lane has a kind and a channel. Without a
-- tenant it is a whole route: all tenants get a share as in read_routes(), except for the lanes in
-- p_limited.
--
-- The first row has no task. It says whether there are more, and has the next_after of read_routes().
create or replace function escapement.lane_tasks(p_queue text, p_slots int[], p_lane escapement.lane,
  p_limited escapement.lane[], p_until timestamptz, p_limit int, p_after text)
returns table (task_id bigint, tenant text, slot int, due_at timestamptz, more boolean,
  next_after text)
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
declare
  c_granted constant boolean := may_use_kind('claim', p_lane.kind);
  v_tasks waiting_task[];
  v_until timestamptz;
  v_after text := p_after;
begin
  if c_granted and p_lane.tenant is null then
    select * into v_tasks, v_until, v_after
    from read_routes(p_queue, p_slots, null, array[p_lane.channel],
      array(select r.kind from route r where r.queue = p_queue and r.kind <> p_lane.kind),
      '-infinity', p_until, p_limit, p_after, p_limited);
  elsif c_granted
        and not is_held(held_lanes(p_queue, '{}'), p_lane.tenant, p_lane.kind, p_lane.channel) then
    select array_agg(t), min(t.due_at) filter (where t.last) into v_tasks, v_until
    from read_lanes(p_queue, p_slots, array[p_lane.tenant], array[p_lane.kind],
      array[p_lane.channel], '{-infinity}', p_until, p_limit) t;
  end if;
  return query select null::bigint, null::text, null::int, null::timestamptz, v_until is not null, v_after;
  return query select t.id, t.tenant, t.slot, t.due_at, null::boolean, null::text from unnest(v_tasks) t;
end $$;
grant execute on function escapement.lane_tasks to escapement_dispatcher;
