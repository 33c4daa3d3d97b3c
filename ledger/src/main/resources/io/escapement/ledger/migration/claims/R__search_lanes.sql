-- How a claim finds the lanes for which it has no hint. These functions use the planner settings of
-- internal_claim().

-- The index entries that this transaction's claims have read, including those of dead rows. A page
-- of task_route counts as one more, because a scan skips the entries that it knows to be dead.
create or replace function escapement.entries_read() returns bigint
language plpgsql set search_path = escapement, pg_temp as $$
begin
  return pg_stat_get_xact_blocks_fetched('task_route'::regclass)
    + pg_stat_get_xact_tuples_returned('task_route'::regclass)
    + pg_stat_get_xact_tuples_returned('task_lane'::regclass)
    + pg_stat_get_xact_tuples_returned('task_leased'::regclass)
    + pg_stat_get_xact_tuples_returned('task_expiring'::regclass)
    + pg_stat_get_xact_tuples_returned('stored_lane_turn'::regclass);
end $$;

-- A search from the oldest task on passes all that is locked or expired, and all that an old snapshot
-- keeps. So if a claim has read many index entries in vain, each of them postpones the next such
-- search by half a millisecond. Other claims bring it forward. A leased task accounts for four entries.
create or replace function escapement.postponed_rewind(c escapement.claim_cursor, p_entries bigint, p_leased int)
returns timestamptz
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_wasted constant bigint := p_entries - 4 * p_leased;
begin
  return least(c.rewound_at + interval '10 minutes', greatest(c.rewind_at, clock_timestamp())
    + case when c_wasted > 1000 then c_wasted else least(c_wasted, 0) - 50 end * interval '500 microseconds');
end $$;

create or replace function escapement.may_rewind(c escapement.claim_cursor, p_now timestamptz) returns boolean
language sql immutable parallel safe
return (p_now between c.rewound_at and c.rewind_at) is not true;

-- The lanes of the first p_limit tasks of each route that became due after p_after and by p_until.
-- It reads up to p_with_ties tasks if further ones have the same due time as the last.
create or replace function escapement.lanes_of_routes(f escapement.claim_filter, p_after timestamptz,
  p_until timestamptz, p_limit int, p_with_ties int, out lanes escapement.due_lane[],
  out cut_at timestamptz)
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  r record;
begin
  for r in
    select o.kind, o.channel, l.*
    from route o cross join lateral (
      select array_agg(new_lane(l.tenant, o.kind, o.channel, l.first))
               filter (where is_open_lane(f, l.tenant, o.kind, o.channel)) as lanes,
             sum(l.tasks) as tasks, min(l.first) as first, max(l.last) as last
      from (select t.tenant, count(*) as tasks, min(t.due_at) as first, max(t.due_at) as last
            from (select * from (
                    select t.tenant, t.due_at from task t
                    where waits_in_route(t, f.queue, o.kind, o.channel, p_after + interval '1 microsecond', p_until)
                      and has_expired(t.expires_at, t.uncertain, t.record_due, now()) is not true
                    order by t.due_at fetch first p_limit rows with ties) t
                  limit p_with_ties) t
            group by t.tenant) l) l
    where o.queue = f.queue and is_open_lane(f, null, o.kind, o.channel) and l.tasks > 0
  loop
    continue when not may_use_kind('claim', r.kind);
    lanes := lanes || r.lanes;
    if r.tasks >= p_limit then
      lanes := lanes || new_lane('', r.kind, r.channel, r.first);
      cut_at := least(cut_at, r.last);
    end if;
  end loop;
end $$;

-- One step of the walk over all lanes that have waiting tasks, in the order of their tenants.
create or replace function escapement.walk_lanes(f escapement.claim_filter, p_lookups int,
  inout c escapement.claim_cursor, out lanes escapement.due_lane[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_read constant bigint := entries_read();
  r record;
begin
  c.walk_began := case when c.walked_to is null then now() else c.walk_began end;
  select array_agg(new_lane(l.tenant, l.kind, l.channel, l.due_at)) filter (where l.open) as lanes,
         array_agg(distinct l.kind) filter (where l.open) as kinds,
         (array_agg((l.tenant, l.kind, l.channel)::lane))[p_lookups] as last
    into r
  from (select *, due_at <= now() and is_open_lane(f, tenant, kind, channel) as open
        from waiting_lanes(f.queue, coalesce(c.walked_to, ('', '', '')::lane)) limit p_lookups) l;
  c.walked_to := r.last;
  lanes := array(select l from unnest(r.lanes) l where l.kind = any((select kinds_with_right('claim', r.kinds))::text[]));
  c.walk_at := clock_timestamp() + (entries_read() - c_read - 2 * p_lookups) * interval '500 microseconds';
  if c.walked_to is null then
    c.read_until := greatest(c.read_until, c.walk_began);
  end if;
end $$;

-- Searches for lanes with due tasks. It stops after the first of these steps that has seen them all:
--   1. the oldest tasks of each route, unless postponed_rewind() says otherwise;
--   2. a step of the walk over all lanes;
--   3. the tasks that have become due since the last search.
-- If step 3 can't keep up, the cursor is "behind", and the walk takes long steps until it has caught up.
create or replace function escapement.search_lanes(f escapement.claim_filter, p_limit int, p_worker boolean,
  inout c escapement.claim_cursor, out lanes escapement.due_lane[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_oldest constant int := 32;
  c_long_step constant int := 1000;
  c_new constant int := 500;
  c_new_with_ties constant int := 20000;
  -- A task can be committed after its due time. So each period is read again after these delays.
  c_delays constant interval[] := '{0, 0.25, 2, 15}';
  c_rewinds constant boolean := may_rewind(c, clock_timestamp());
  -- 500 lanes for each second since the last step. Workers search often, so their steps are short.
  c_step constant int := least(c_long_step, greatest(c_oldest, 2 * p_limit,
    least(500 * date_part('epoch', clock_timestamp() - c.rewound_at), case when p_worker then 128 end)));
  v_until timestamptz := now();
  v_delay interval;
  r record;
begin
  if c_rewinds then
    c.rewound_at := clock_timestamp();
    c.rewind_at := null;
    c.first_turn := '-infinity';
    r := lanes_of_routes(f, '-infinity', now(), c_oldest, c_oldest);
    lanes := r.lanes;
    if r.cut_at is null then
      c.read_until := now();
      c.behind := false;
      c.walked_to := null;
      return;
    end if;
  end if;

  if c_rewinds or c.behind and (clock_timestamp() between c.rewound_at and c.walk_at) is not true then
    r := walk_lanes(f, case when c.behind then c_long_step else c_step end, c);
    c := r.c;
    lanes := lanes || r.lanes;
  end if;

  if c.read_until < now() then
    foreach v_delay in array c_delays loop
      r := lanes_of_routes(f, c.read_until - v_delay, now() - v_delay, c_new, c_new_with_ties);
      lanes := lanes || r.lanes;
      v_until := least(v_until, r.cut_at + v_delay);
      exit when c.read_until < now() - 2 * c_delays[cardinality(c_delays)];
    end loop;
  end if;
  c.behind := v_until < now();
  c.read_until := v_until;
end $$;

-- The lanes of some tenants with tasks that are due from p_since on, which has a time for each tenant.
-- Costs one index look-up per route, and one per tenant and route with such tasks.
create or replace function escapement.lanes_of_tenants(f escapement.claim_filter, p_tenants text[],
  p_since bigint[]) returns escapement.due_lane[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_first constant bigint := case when cardinality(p_since) > 1 then (select min(s) from unnest(p_since) s) end;
begin
  return array(
    select new_lane(l.tenant, r.kind, r.channel, l.due_at)
    from route r cross join lateral (
      select p_tenants[i] as tenant, t.due_at
      from generate_subscripts(p_tenants, 1) i, due_times(r, p_tenants[i], from_micros(p_since[i]), now(), 1) t
      where c_first is null or (select true from due_times(r, null, from_micros(c_first), now(), 1))
      offset 0) l
    where r.queue = f.queue and is_open_lane(f, null, r.kind, r.channel));
end $$;
