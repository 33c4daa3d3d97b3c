-- A list of tasks consists of sections, such as "running" or "timers". A section is the merge of
-- ranges of indexes that are already in its order. So a page costs one look-up for each range and a
-- few for each task, however many tasks there are.

-- Orders the waiting tasks of one due time as their indexes do. Sorting by id would read all of them.
drop function if exists escapement.index_order;
create or replace function escapement.index_order(slot smallint, row_id tid) returns bigint
language sql immutable parallel safe
return (slot::bigint << 48) | ((row_id::text::point)[0]::bigint << 16) | (row_id::text::point)[1]::bigint;

-- The ranges of a section that can hold matching tasks.
create or replace function escapement.list_ranges(p_section text, f escapement.task_filter)
returns setof escapement.list_range
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_none constant text := null;
  c_states constant task_state[] := case p_section
    when 'retrying' then '{SCHEDULED,UNKNOWN}'
    when 'parked' then '{UNKNOWN}'
    when 'quarantined' then '{QUARANTINED}'
    else array(select s from unnest(enum_range('DONE'::task_state, null)) s
               where f.state in ('all', 'finished', lower(s::text))) end;
begin
  if p_section = 'timers' then
    return query select r.queue, r.kind, r.channel, f.tenant, null::task_state, null::uuid
      from route r where r.kind = coalesce(f.kind, r.kind) and r.channel = coalesce(f.channel, r.channel);
  elsif p_section = 'withheld' then
    return query select distinct r.queue, c_none, c_none, c_none, null::task_state, null::uuid
      from route r where r.kind = coalesce(f.kind, r.kind);
  elsif p_section = 'key' then
    return query
      select c_none, c_none, c_none, c_none, null::task_state, h.key_hash
      from (select distinct s.space, r.channel
            from kind k left join route r on r.kind = k.name and k.routing = 'PREFERENCE',
              unnest(k.former_key_spaces || key_space_of(k)) s(space)
            where s.space is not null and k.name = coalesce(f.kind, k.name)) g
        cross join (select f.tenant where f.tenant is not null
                    union all select b.tenant from budget b where f.tenant is null) t(tenant)
        cross join hash_key(concat_ws(chr(1), t.tenant, g.space, f.key)) request_key
        cross join coalesce(hash_key(request_key || g.channel), request_key) h(key_hash)
      where exists (select from head_of(h.key_hash))
         or exists (select from first_follower(h.key_hash, null));
  elsif p_section <> 'running' then
    return query
      select c_none, k.name, c_none, f.tenant, s.state, null::uuid
      from unnest(c_states) s(state) cross join (
        select c_none where f.tenant is not null
        union all
        select name from kind where f.tenant is null and name = coalesce(f.kind, name)) k(name);
  end if;
  -- A range without a state has the running tasks, or the tasks in budget deltas that are not
  -- applied yet.
  return query select c_none, f.kind, c_none, f.tenant, null::task_state, null::uuid
    where p_section in ('running', 'ended');
end $$;

-- The first p_limit entries of a range after the entry a, up to the rank p_until. Null is no bound.
create or replace function escapement.range_entries(p_section text, l escapement.list_range,
  a escapement.list_entry, p_until bigint, p_limit int)
returns table (rank bigint, tie bigint, task bigint)
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_most constant bigint := 9223372036854775807;
  c_rank constant bigint := coalesce(a.rank, -c_most);
  c_tie constant bigint := coalesce(a.tie, -c_most);
  c_until constant bigint := coalesce(p_until, c_most);
  c_slot constant smallint := coalesce(a.tie >> 48, 0);
  c_from constant timestamptz := coalesce(from_micros(case when p_section = 'ended' then -p_until
    when p_section in ('timers', 'retrying') then a.rank end), '-infinity');
  c_to constant timestamptz := coalesce(from_micros(case when p_section = 'ended' then -a.rank
    when p_section in ('timers', 'retrying') then p_until end), 'infinity');
begin
  if p_section = 'running' then
    return query select to_micros(t.claimed_at), t.id, t.id from task t
      where t.state = 'CLAIMED' and t.kind = coalesce(l.kind, t.kind)
        and t.tenant = coalesce(l.tenant, t.tenant)
        and (to_micros(t.claimed_at), t.id) > (c_rank, c_tie)
      order by 1, 2 limit p_limit;
  elsif p_section = 'timers' and l.tenant is null then
    return query select to_micros(t.due_at), index_order(t.slot, t.ctid), t.id from task t
      where (t.queue, t.kind, t.channel) = (l.queue, l.kind, l.channel)
        and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0 -- task_route
        and (t.due_at, t.slot) >= (c_from, c_slot) and t.due_at <= c_to
        and (t.due_at > c_from or index_order(t.slot, t.ctid) > c_tie)
      order by t.due_at, t.slot limit p_limit;
  elsif p_section = 'timers' then
    return query select to_micros(t.due_at), index_order(t.slot, t.ctid), t.id from task t
      where (t.queue, t.tenant, t.kind, t.channel) = (l.queue, l.tenant, l.kind, l.channel)
        and t.state in ('SCHEDULED', 'UNKNOWN') -- task_lane
        and (t.due_at, t.slot) >= (c_from, c_slot) and t.due_at <= c_to
        and (t.due_at > c_from or index_order(t.slot, t.ctid) > c_tie)
      order by t.due_at, t.slot limit p_limit;
  elsif p_section = 'withheld' then
    return query select 0::bigint, t.tie, t.id
      from generate_series(c_slot, 255) s(slot) cross join lateral (
        -- Parked tasks are here too, and have a section of their own.
        select index_order(t.slot, t.ctid) as tie, case t.state when 'SCHEDULED' then t.id end as id
        from task t
        where t.queue = l.queue and t.slot = s.slot and t.due_at is null
          and t.state in ('SCHEDULED', 'UNKNOWN') -- task_waiting
          and index_order(t.slot, t.ctid) > c_tie
        order by t.due_at limit p_limit) t
      limit p_limit;
  elsif p_section = 'retrying' and l.tenant is null then
    return query select to_micros(t.due_at), t.id, t.id from task t
      where (t.state <= 'UNKNOWN' and t.attempt > 0 or t.state = 'QUARANTINED') and t.bytes >= 0
        and t.kind = l.kind and t.state = l.state
        and (t.due_at, t.id) > (c_from, c_tie) and t.due_at <= c_to
      order by t.due_at, t.id limit p_limit;
  elsif p_section = 'retrying' then
    return query select to_micros(t.due_at), t.id, t.id from task t
      where (t.state <= 'UNKNOWN' and t.attempt > 0 or t.state = 'QUARANTINED') and t.bytes >= 0
        and t.tenant = l.tenant and t.state = l.state
        and (t.due_at, t.id) > (c_from, c_tie) and t.due_at <= c_to
      order by t.due_at, t.id limit p_limit;
  elsif p_section in ('parked', 'quarantined') and l.tenant is null then
    return query select -t.id, 0::bigint, t.id from task t
      where (t.state <= 'UNKNOWN' and t.attempt > 0 or t.state = 'QUARANTINED') and t.bytes >= 0
        and t.kind = l.kind and t.state = l.state and t.due_at is null
        and t.id < -c_rank and t.id >= -c_until
      order by t.due_at desc, t.id desc limit p_limit;
  elsif p_section in ('parked', 'quarantined') then
    return query select -t.id, 0::bigint, t.id from task t
      where (t.state <= 'UNKNOWN' and t.attempt > 0 or t.state = 'QUARANTINED') and t.bytes >= 0
        and t.tenant = l.tenant and t.state = l.state and t.due_at is null
        and t.id < -c_rank and t.id >= -c_until
      order by t.due_at desc, t.id desc limit p_limit;
  elsif p_section = 'key' then
    return query
      select k.position, k.task_id, k.task_id
      from (select h.position, h.task_id from head_of(l.key_hash) h
            where (select t.state from task t where t.id = h.task_id) < 'DONE'
            union all
            (select k.position, k.task_id from keyed_task k
             where k.key_hash = l.key_hash and k.head_since is null and k.position >= c_rank
             order by k.position limit p_limit + 1)) k
      where (k.position, k.task_id) > (c_rank, c_tie)
      order by 1, 2 limit p_limit;
  elsif l.state is null then
    return query select e.rank, -e.id, e.id
      from (select -to_micros(date_bin('1 second', s.at, timestamptz 'epoch')) as rank,
                   unnest(s.task_ids) as id
            from release_slip s
            where s.kind = coalesce(l.kind, s.kind) and s.tenant = coalesce(l.tenant, s.tenant)) e
      where (e.rank, -e.id) > (c_rank, c_tie)
      order by 1, 2 limit p_limit;
  elsif l.tenant is null then
    return query select -to_micros(e.at), -t.id, t.id
      from task_end e cross join lateral unnest(e.task_ids) t(id)
      where e.kind = l.kind and e.state = l.state and e.at between c_from and c_to
        and (e.at < c_to or -t.id > c_tie)
      order by e.at desc, t.id desc limit p_limit;
  else
    return query select -to_micros(e.at), -t.id, t.id
      from task_end e cross join lateral unnest(e.task_ids) t(id)
      where e.tenant = l.tenant and e.state = l.state and e.at between c_from and c_to
        and (e.at < c_to or -t.id > c_tie)
      order by e.at desc, t.id desc limit p_limit;
  end if;
end $$;

-- The first p_limit entries of a section after the entry a. The ranges are read in the order of their
-- first entries, each only as far as it can still improve the result.
create or replace function escapement.merged_entries(p_section text, f escapement.task_filter,
  a escapement.list_entry, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_until constant bigint := case when f.state = 'due' and p_section <> 'key' then to_micros(now()) end;
  v_best list_entry[] := '{}';
  v_last list_entry;
  v_head record;
begin
  for v_head in
    select l as index_range, e.rank, e.tie
    from list_ranges(p_section, f) l cross join lateral range_entries(p_section, l, a, c_until, 1) e
    order by e.rank, e.tie limit p_limit
  loop
    exit when (v_head.rank, v_head.tie) > (v_last.rank, v_last.tie);
    v_best := array(
      select (e.rank, e.tie, null, null, e.task)::list_entry
      from (select b.rank, b.tie, b.task from unnest(v_best) b
            union all
            select * from range_entries(p_section, v_head.index_range, a, coalesce(v_last.rank, c_until),
              p_limit)) e
      order by e.rank, e.tie limit p_limit);
    v_last := v_best[p_limit];
  end loop;
  return v_best;
end $$;
