-- How a claim is divided among lanes. These functions use the planner settings of internal_claim().

-- How many tasks of a lane fit into a room; null if any number does. It is inlined.
create or replace function escapement.room_for(r escapement.claim_room, p_tenant text, p_kind text,
  p_channel text, p_external text[]) returns int
language sql immutable parallel safe
return least(r.tasks, case when p_channel <> all(p_external) then r.handlers end,
  (r.kind_tasks)[array_position(r.kinds, p_kind)], (r.channel_tasks)[array_position(r.channels, p_channel)],
  (r.tenant_tasks)[array_position(r.tenants, p_tenant)]);

-- The room that is left after some tasks of a lane.
create or replace function escapement.room_after(r escapement.claim_room, p_tasks int, p_tenant text,
  p_kind text, p_channel text, p_external text[]) returns escapement.claim_room
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_kind constant int := array_position(r.kinds, p_kind);
  c_channel constant int := array_position(r.channels, p_channel);
  c_tenant constant int := array_position(r.tenants, p_tenant);
begin
  r.tasks := r.tasks - p_tasks;
  r.handlers := r.handlers - case when p_channel <> all(p_external) then p_tasks else 0 end;
  if c_kind is not null then
    r.kind_tasks[c_kind] := r.kind_tasks[c_kind] - p_tasks;
  end if;
  if c_channel is not null then
    r.channel_tasks[c_channel] := r.channel_tasks[c_channel] - p_tasks;
  end if;
  if c_tenant is not null then
    r.tenant_tasks[c_tenant] := r.tenant_tasks[c_tenant] - p_tasks;
  end if;
  return r;
end $$;

-- The room that the ledger's limits leave for some lanes.
create or replace function escapement.room_of_limits(p_lanes escapement.due_lane[], out r escapement.claim_room)
language plpgsql set search_path = escapement, pg_temp as $$
begin
  select null, null,
         array_agg(name) filter (where scope = 'kind'), array_agg(free) filter (where scope = 'kind'),
         array_agg(name) filter (where scope = 'channel'), array_agg(free) filter (where scope = 'channel'),
         array_agg(name) filter (where scope = 'tenant'), array_agg(free) filter (where scope = 'tenant')
    into r
  from (select scope, name, greatest(free, 0) as free from limit_state
        where id = any(array(
          select d.id
          from unnest(p_lanes) l,
            lateral (values ('tenant', l.tenant), ('kind', l.kind), ('channel', l.channel)) n(scope, name),
            lateral (select id from dispatch_limit where scope = n.scope and name = n.name offset 0) d))) s;
end $$;

-- Merges the duplicates of each lane. It is inlined.
create or replace function escapement.merged_lanes(p_lanes escapement.due_lane[])
returns setof escapement.due_lane
language sql immutable
begin atomic
  select tenant, kind, channel, min(since), max(turn), sum(served)::int, max(limit_scope), max(retry_at),
         null::bigint
  from unnest(p_lanes) group by tenant, kind, channel;
end;

-- Whether the limit that has refused a task also applies to a lane. It is inlined.
create or replace function escapement.blocks(x escapement.claim_refusal, l escapement.due_lane) returns boolean
language sql immutable parallel safe
return case x.limit_scope when 'tenant' then x.tenant = l.tenant when 'kind' then x.kind = l.kind
  else x.channel = l.channel end;

-- Separates the lanes of the limits that have refused tasks, and sets when to ask for them again.
create or replace function escapement.block_lanes(p_lanes escapement.due_lane[],
  p_full escapement.claim_refusal[], out open escapement.due_lane[], out blocked escapement.due_lane[])
language plpgsql set search_path = escapement, pg_temp as $$
begin
  select coalesce(array_agg(l) filter (where x.limit_scope is null), '{}'),
         array_agg((l.tenant, l.kind, l.channel, l.since, l.turn, l.served, x.limit_scope,
           clock_timestamp() + x.retry_micros * interval '1 microsecond', null)::due_lane) filter (where x.limit_scope is not null)
    into open, blocked
  from merged_lanes(p_lanes) l left join lateral (
    select * from unnest(p_full) x where blocks(x, l) order by x.retry_micros desc limit 1) x on true;
end $$;

-- The time that is left until p_at; 0 if it has passed or is null.
create or replace function escapement.micros_until(p_at timestamptz) returns bigint
language sql
return greatest(0, date_part('epoch', p_at - clock_timestamp()) * 1000000)::bigint;

-- Returns each lane once, with its number of tasks; null if it has no room. A lane's weight is that of
-- its tenant, divided by the tenant's lanes. Its share is that of the whole room, or of the room for
-- its kind or channel if that is less. The shares lie side by side, and are rounded at one random
-- offset, so they hold on average for any room. Whole routes come last, and count only with p_routes.
-- The lanes are returned in random order, because the first ones get the permits of their tenant's limit.
-- With p_singly, each lane gets one task, and lanes with larger shares are more likely to come first.
create or replace function escapement.draw_shares(p_lanes escapement.due_lane[], p_room escapement.claim_room,
  p_limits escapement.claim_room, p_external text[], p_routes boolean, p_singly boolean,
  out lanes escapement.due_lane[], out counts int[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_routes constant int := 200; -- the weight of all whole routes
  c_offset constant double precision := random();
begin
  with open as (
    select l as lane, l.tenant, l.kind, l.channel,
           case when (l.tenant <> '' or p_routes) and room_for(p_room, l.tenant, l.kind, l.channel, p_external) > 0
                 and (l.retry_at > clock_timestamp() and room_for(p_limits, l.tenant, l.kind, l.channel, p_external) = 0)
                   is not true
             then case when l.tenant = '' then c_routes else coalesce(
               (select weight from budget where tenant = l.tenant order by era desc limit 1), 1) end
           end::double precision as weight
    from merged_lanes(p_lanes) l
  ),
  shared as (
    select lane, weight * least(p_room.tasks / sum(weight) over (),
             least(room_for(p_room, null, kind, null, null), room_for(p_limits, null, kind, null, null))
               / sum(weight) over (partition by kind),
             least(room_for(p_room, null, null, channel, p_external), room_for(p_limits, null, null, channel, null))
               / sum(weight) over (partition by channel)) as share
    from (select lane, kind, channel, weight / count(weight) over (partition by tenant) as weight from open) l
  )
  select array_agg(lane), array_agg(case when p_singly then sign(share)
           else floor(c_offset + until) - floor(c_offset + until - share) end) into lanes, counts
  from (select * from (
          select *, sum(share) over (
            order by (lane).tenant = '', case when p_singly then -ln(1 - random()) / nullif(share, 0) end,
              (lane).channel, (lane).kind, random() rows unbounded preceding) as until from shared) l
        order by (lane).tenant = '', case when p_singly then until else random() end) l;
end $$;

-- Whether a read need not pass over a due task. It passes over those that lease_tasks() would refuse,
-- and with p_max_lost those that have lost more leases in a row, or their last spare try.
create or replace function escapement.is_worth_choosing(t escapement.task, p_max_lost int) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return commanded(array[t.id]) = '{}' and exists (
    select from kind k, channel c,
      task_obstacle(t, k, c, null, null, null,
        case when p_max_lost > 0 and t.tries_left <= 1 then 0 else p_max_lost end, now()) o
    where k.name = t.kind and c.name = t.channel
      and (o.obstacle is null or o.obstacle = 'RECORD_WAITS' or is_final_obstacle(o.obstacle)));
end $$;

-- Locks the oldest tasks of a whole route, and returns where to continue. A backlog of thousands of
-- tenants is read much faster in this order than lane by lane. That is fair only while three in four
-- tasks are of different tenants that are neither paused nor limited. Otherwise it returns nothing.
create or replace function escapement.lock_oldest(f escapement.claim_filter, l escapement.due_lane,
  p_limit int, p_chosen bigint[], p_limited boolean, out tasks bigint[], out since timestamptz)
language plpgsql set search_path = escapement, pg_temp as $$
begin
  select case when count(distinct t.tenant collate "C") filter (where t.free) >= 0.75 * count(*)
           then array_agg(t.id) filter (where t.free) end, max(t.due_at)
    into tasks, since
  from (select t.id, t.tenant, t.due_at,
               is_open_lane(f, t.tenant, l.kind, l.channel) and not (p_limited and exists (
                 select from dispatch_limit where scope = 'tenant' and name = t.tenant)) as free
        from task t
        where waits_in_route(t, f.queue, l.kind, l.channel, l.since, now()) and t.id not in (select unnest(p_chosen))
        order by t.due_at limit p_limit) t;
  tasks := array(select id from task where id = any(tasks) and state <= 'UNKNOWN' for update skip locked);
  since := case when tasks <> '{}' then since end;
end $$;

-- Divides the room among lanes, and chooses their first tasks. It passes over locked and expired tasks.
-- If there are p_refused tasks, it also passes over these, and asks is_worth_choosing(). It returns
-- the lanes and the room that are left, and whether a lane could fill more of that room in the next round.
-- With p_singly, it tries all lanes until the room is full, and returns those of full tenants as blocked.
create or replace function escapement.share_claim(f escapement.claim_filter, p_limited boolean,
  p_routes boolean, p_singly boolean, p_refused bigint[], p_max_lost int, inout lanes escapement.due_lane[],
  inout room escapement.claim_room, out tasks bigint[], out more boolean, out blocked escapement.due_lane[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_limits claim_room := case when p_limited then room_of_limits(lanes) end;
  v_lanes due_lane[] := lanes;
  v_counts int[];
  v_granted text[] := '{}';
  v_room int;
  v_count int;
  v_unlocked int;
  v_free int;
  v_found bigint[];
  l due_lane;
begin
  tasks := '{}';
  more := false;
  -- Hinted tasks come first. If there is nothing else and all fit, their lanes need not be read.
  if cardinality(lanes) > 1 and (lanes[cardinality(lanes)].task is null or cardinality(lanes) > room.tasks) then
    select * into v_lanes, v_counts from draw_shares(lanes, room, v_limits, f.external, p_routes, p_singly);
  end if;
  lanes := '{}';
  for i in 1 .. cardinality(v_lanes) loop
    l := v_lanes[i];
    continue when not is_open_lane(f, l.tenant, l.kind, l.channel);
    if l.kind <> all(v_granted) then
      continue when not may_use_kind('claim', l.kind);
      v_granted := v_granted || l.kind;
    end if;
    v_room := case when v_counts is not null and v_counts[i] is null or l.tenant = '' and not p_routes then 0
      else room_for(room, l.tenant, l.kind, l.channel, f.external) end;
    v_free := room_for(v_limits, l.tenant, l.kind, l.channel, f.external);
    v_count := greatest(0, least(v_room, v_free, v_counts[i]));

    v_found := '{}';
    if l.task is not null and v_room > 0 and (v_free < 0) is not true then
      v_found := array[l.task];
      l.since := null;
    elsif p_singly and v_room > 0 and room_for(v_limits, l.tenant, null, null, null) <= 0 then
      blocked := blocked || (l.tenant, l.kind, l.channel, l.since, l.turn, l.served, 'tenant',
        clock_timestamp() + interval '20 milliseconds', null)::due_lane;
      continue;
    elsif l.tenant = '' and v_count > 0 then
      select * into v_found, l.since from lock_oldest(f, l, v_count, tasks || p_refused, p_limited);
    elsif l.tenant <> '' and v_room > 0 then
      -- Under a limit, acquire_permits() locks the tasks, unless some must be passed over.
      v_unlocked := case when v_free is null or p_refused is not null then 0 else v_count end;
      if v_count > v_unlocked then
        select coalesce(array_agg(t.id), '{}'), case when count(*) = v_count then max(t.due_at) end
          into v_found, l.since
        from (select t.id, t.due_at from task t
              where waits_in_lane(t, f.queue, l.tenant, l.kind, l.channel, l.since, now())
                and has_expired(t.expires_at, t.uncertain, t.record_due, now()) is not true
                and (p_refused is null or t.id <> all(p_refused) and is_worth_choosing(t, p_max_lost))
              order by t.due_at limit v_count for update skip locked) t;
      end if;
      -- A limit is offered one task more than it has room for. The refusal says when to ask again, and
      -- keeps the caller's position among the limit's waiters.
      if v_free = v_count and v_room > v_count and (v_free > 0 or (l.retry_at > clock_timestamp()) is not true) then
        v_unlocked := v_unlocked + 1;
      end if;
      if v_unlocked > 0 and l.since is not null then
        select v_found || array_agg(t.id), case when count(*) = v_unlocked then max(t.due_at) end
          into v_found, l.since
        from (select t.id, t.due_at from task t
              where waits_in_lane(t, f.queue, l.tenant, l.kind, l.channel, l.since, now())
                and t.id <> all(v_found) and has_expired(t.expires_at, t.uncertain, t.record_due, now()) is not true
                and (p_refused is null or t.id <> all(p_refused) and is_worth_choosing(t, p_max_lost))
              order by t.due_at limit v_unlocked) t;
      end if;
    end if;

    if v_found <> '{}' then
      tasks := tasks || v_found;
      room := room_after(room, cardinality(v_found), l.tenant, l.kind, l.channel, f.external);
      if v_free is not null then
        v_limits := room_after(v_limits, cardinality(v_found), l.tenant, l.kind, l.channel, f.external);
      end if;
      l.served := l.served + least(v_count, cardinality(v_found));
      l.turn := least(l.turn, clock_timestamp());
      l.limit_scope := null;
      l.retry_at := null;
    end if;
    if l.since is not null then
      l.task := null;
      lanes := lanes || l;
      more := more or (l.tenant <> '' or p_routes) and (v_free <= cardinality(v_found)) is not true
        and room_for(room, l.tenant, l.kind, l.channel, f.external) >= (room.tasks > 0)::int;
    end if;
  end loop;
end $$;
