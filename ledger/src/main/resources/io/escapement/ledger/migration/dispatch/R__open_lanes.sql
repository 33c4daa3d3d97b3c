-- A route is a kind and channel in a queue. A lane is one tenant's tasks of a route.
-- Functions without settings of their own are inlined.
--
-- Each index of waiting tasks has a different order. With enable_sort off, "order by" determines
-- the index of a query, even if its plan was made while the table was empty.

-- Whether a task of a route waits, and is due from p_from to p_until. "bytes" selects the index task_route.
create or replace function escapement.waits_in_route(t escapement.task, p_queue text, p_kind text,
  p_channel text, p_from timestamptz, p_until timestamptz) returns boolean
language sql immutable parallel safe
return t.queue = p_queue and t.kind = p_kind and t.channel = p_channel
  and t.due_at between p_from and p_until and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0;

-- The same for a lane, with the index task_lane.
create or replace function escapement.waits_in_lane(t escapement.task, p_queue text, p_tenant text, p_kind text,
  p_channel text, p_from timestamptz, p_until timestamptz) returns boolean
language sql immutable parallel safe
return t.queue = p_queue and t.tenant = p_tenant and t.kind = p_kind and t.channel = p_channel
  and t.due_at between p_from and p_until and t.state in ('SCHEDULED', 'UNKNOWN');

-- The first p_limit due times of those tasks. A null tenant stands for the whole route.
create or replace function escapement.due_times(r escapement.route, p_tenant text, p_from timestamptz,
  p_until timestamptz, p_limit bigint) returns table (due_at timestamptz)
language sql stable
begin atomic
  (select t.due_at from escapement.task t
   where p_tenant is null and escapement.waits_in_route(t, r.queue, r.kind, r.channel, p_from, p_until)
   order by t.due_at limit p_limit)
  union all
  (select t.due_at from escapement.task t
   where p_tenant is not null and escapement.waits_in_lane(t, r.queue, p_tenant, r.kind, r.channel, p_from, p_until)
   order by t.due_at limit p_limit);
end;

-- Whether a worker with these kinds and channels can run a task; null means any. p_channels are the
-- channels that the worker can call, for tasks of any kind. p_kinds are the kinds that it has
-- handlers for; they matter for a transactional channel (p_local) only, or if p_channels is null.
create or replace function escapement.serves(p_kind text, p_channel text, p_kinds text[],
  p_channels text[], p_local boolean)
returns boolean
language sql immutable parallel safe
return (p_channels is null or p_channel = any(p_channels))
  and (p_kinds is null or p_kind = any(p_kinds)
       or p_channels is not null and not p_local);

-- The tasks of a kind, channel or tenant; all tasks for another scope.
create or replace function escapement.lane_of(p_scope text, p_name text) returns escapement.lane
language sql immutable parallel safe
return row(case when p_scope = 'tenant' then p_name end, case when p_scope = 'kind' then p_name end,
           case when p_scope = 'channel' then p_name end)::escapement.lane;

create or replace function escapement.in_lane(l escapement.lane, p_tenant text, p_kind text,
  p_channel text) returns boolean
language sql immutable parallel safe
return (l.tenant is null or l.tenant = p_tenant) and (l.kind is null or l.kind = p_kind)
  and (l.channel is null or l.channel = p_channel);

create or replace function escapement.new_lane(p_tenant text, p_kind text, p_channel text, p_since timestamptz,
  p_turn timestamptz default null, p_served int default 0, p_task bigint default null) returns escapement.due_lane
language sql immutable parallel safe
return (p_tenant, p_kind, p_channel, p_since, p_turn, p_served, null, null, p_task)::escapement.due_lane;

-- The transactional channels.
create or replace function escapement.local_channels() returns text[]
language sql stable set search_path = escapement, pg_temp
  set enable_seqscan = on as $$
  select array(select name from channel where contract = 'TRANSACTIONAL');
$$;

-- The lanes of a queue after p_after that have waiting tasks, in order, each with its first due time.
-- Costs one index look-up for each row that the caller reads.
create or replace function escapement.waiting_lanes(p_queue text, p_after escapement.lane)
returns table (tenant text, kind text, channel text, due_at timestamptz)
language sql stable
begin atomic
  with recursive l as (
    select p_after.tenant, p_after.kind, p_after.channel, null::timestamptz as due_at
    union all
    select t.* from l cross join lateral (
      select t.tenant, t.kind, t.channel, t.due_at from escapement.task t
      where t.queue = p_queue and (t.tenant, t.kind, t.channel) > (l.tenant, l.kind, l.channel)
        and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at is not null
      order by t.tenant, t.kind, t.channel, t.due_at limit 1) t)
  select * from l where due_at is not null;
end;
