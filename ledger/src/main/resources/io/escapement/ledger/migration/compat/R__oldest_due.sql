-- The oldest due tasks of a queue for claim_due(), at most p_limit, in order. Held tasks, and those of
-- other kinds and channels, are skipped in the cheapest way; see due_routes().
create or replace function escapement.oldest_due(p_queue text, p_slots int[], p_kinds text[],
  p_channels text[], p_limited escapement.lane[], p_limit int, p_denied text[] default null)
returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  v_slots constant int[] := coalesce(p_slots, array(select generate_series(0, 255)));
  v_denied constant text[] := coalesce(p_denied, '{}');
  v_ways text[] := '{}';
  v_kinds text[];
  v_channels text[];
  v_held lane[];
  v_found bigint[];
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
  if 'BY_LANE' = any(v_ways) then
    v_found := array(
      select d.id
      from open_lanes(p_queue, p_kinds, p_channels, v_denied, now(), p_limited => p_limited) l
      cross join lateral (
        select t.id, t.due_at from task t
        where t.queue = p_queue and t.tenant = l.tenant and t.kind = l.kind
          and t.channel = l.channel and t.due_at <= now() and t.slot = any(v_slots)
          and t.state in ('SCHEDULED', 'UNKNOWN')
        order by t.due_at limit p_limit) d
      order by d.due_at, d.id limit p_limit);
  elsif 'ALL' <> any(v_ways) then
    v_found := array(
      select d.id
      from unnest(v_kinds, v_channels) r(kind, channel)
      cross join held_tenant_set(v_held, r.kind, r.channel) h(tenants) cross join lateral (
        select t.id, t.due_at from task t
        where t.queue = p_queue and t.kind = r.kind and t.channel = r.channel
          and t.due_at <= now() and t.slot = any(v_slots) and not h.tenants ? t.tenant
          and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
        order by t.due_at limit p_limit) d
      order by d.due_at, d.id limit p_limit);
  else
    v_found := array(
      select d.id
      from unnest(v_slots) s(slot) cross join lateral (
        select t.id, t.due_at from task t
        where t.queue = p_queue and t.slot = s.slot and t.due_at <= now()
          and t.state in ('SCHEDULED', 'UNKNOWN')
        order by t.due_at limit p_limit) d
      order by d.due_at, d.id limit p_limit);
  end if;
  -- Most queues hold only kinds that the login may claim. So the denied kinds are listed only after
  -- one is found.
  if p_denied is null and granted_tasks(v_found) <> v_found then
    return oldest_due(p_queue, p_slots, p_kinds, p_channels, p_limited, p_limit,
      denied_in_queue(p_queue, '{}', '-infinity', now()));
  end if;
  return v_found;
end $$;
