-- Locks the oldest due tasks of a queue for claim_due(), at most p_limit, and returns them in order.
--
-- Held tasks, and those of other kinds and channels, are skipped in the cheapest way; see
-- due_routes(). Locked tasks are skipped too, and those for which a stored command waits.
create or replace function escapement.lock_due(p_queue text, p_slots int[], p_kinds text[],
  p_channels text[], p_limited escapement.lane[], p_limit int) returns bigint[]
language plpgsql set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_rounds constant int := 5;
  v_slots constant int[] := coalesce(p_slots, array(select generate_series(0, 255)));
  v_denied constant text[] := denied_kinds();
  v_ways text[] := '{}';
  v_kinds text[];
  v_channels text[];
  v_held lane[];
  v_wanted int;
  v_found bigint[];
  v_locked bigint[];
  v_got bigint[] := '{}';
  v_busy bigint[] := '{}';
begin
  if p_limited <> '{}' or must_skip_lanes(p_queue, p_kinds, p_channels, v_denied) then
    select array_agg(r.way), array_agg(r.kind) filter (where r.way <> 'SKIP'),
           array_agg(r.channel) filter (where r.way <> 'SKIP')
      into v_ways, v_kinds, v_channels
    from due_routes(p_queue, p_kinds, p_channels, v_denied, '-infinity', now(), p_limited) r;
    if v_kinds is null then
      return '{}';
    end if;
    v_held := held_lanes(p_queue, p_limited);
  end if;
  for i in 1 .. c_rounds loop
    v_wanted := p_limit + cardinality(v_busy);
    if 'BY_LANE' = any(v_ways) then
      v_found := array(
        select d.id
        from open_lanes(p_queue, p_kinds, p_channels, v_denied, now(), p_limited => p_limited) l
        cross join lateral (
          select t.id, t.due_at from task t
          where t.queue = p_queue and t.tenant = l.tenant and t.kind = l.kind
            and t.channel = l.channel and t.due_at <= now() and t.slot = any(v_slots)
            and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at is not null
          order by t.due_at limit v_wanted) d
        order by d.due_at limit v_wanted);
    elsif 'ALL' <> any(v_ways) then
      v_found := array(
        select d.id
        from unnest(v_kinds, v_channels) r(kind, channel)
        cross join held_tenants(v_held, r.kind, r.channel) h(tenants) cross join lateral (
          select t.id, t.due_at from task t
          where t.queue = p_queue and t.kind = r.kind and t.channel = r.channel
            and t.due_at <= now() and t.slot = any(v_slots) and t.tenant <> all(h.tenants)
            and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
          order by t.due_at limit v_wanted) d
        order by d.due_at limit v_wanted);
    else
      v_found := array(
        select d.id
        from unnest(v_slots) s(slot) cross join lateral (
          select t.id, t.due_at from task t
          where t.queue = p_queue and t.slot = s.slot and t.due_at <= now()
            and t.state in ('SCHEDULED', 'UNKNOWN')
          order by t.due_at limit v_wanted) d
        order by d.due_at limit v_wanted);
    end if;
    v_found := array(select f from unnest(v_found) f where f <> all(v_busy) and f <> all(v_got));
    exit when cardinality(v_found) = 0;
    -- Tasks that were claimed since the query above no longer match; locked ones are skipped.
    v_locked := array(
      select l.id
      from (select t.id, t.due_at from task t
            where t.id = any(v_found) and t.state <= 'UNKNOWN' and t.due_at <= now()
              and t.id <> all((select commanded(v_found))::bigint[])
            order by t.id for update skip locked) l
      order by l.due_at, l.id);
    v_busy := v_busy || array(select f from unnest(v_found) f where f <> all(v_locked));
    v_got := v_got || v_locked;
    exit when cardinality(v_got) >= p_limit;
  end loop;
  return v_got[1:p_limit];
end $$;
revoke all on function escapement.lock_due from public;
