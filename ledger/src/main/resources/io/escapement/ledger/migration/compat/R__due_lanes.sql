-- Cursors for the lanes of a queue with due tasks that a worker can claim; see R__claim_next.sql.
-- It reads the first p_per_route tasks of each route that are due from p_from on. If a route has
-- more, or p_after is not empty, it also examines p_lookups lanes, starting with the tenant after
-- p_after.
--
-- The last row has no lane. Its "since" is the database's clock. Its next_after is the next call's
-- p_after, and is empty when no lane is left. "epoch" changes when older tasks may have become
-- claimable: after a change of the pauses, a failover, a restore or a restart of the server.
create or replace function escapement.internal_due_lanes(p_queue text, p_kinds text[], p_channels text[],
  p_from timestamptz, p_after text, p_per_route int default 500, p_lookups int default 1000)
returns table (tenant text, kind text, channel text, since timestamptz, next_after text, epoch text)
language plpgsql stable security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_paused constant text[] := array(select concat(p.scope, ' ', p.name) from pause p order by p.scope, p.name);
  v_backlog boolean := p_after <> '';
  v_after text := '';
  v_read bigint;
  r record;
begin
  for r in
    select * from due_routes(p_queue, p_kinds, p_channels, '{}', p_from, now()) d where d.way <> 'SKIP'
  loop
    continue when not may_use_kind('claim', r.kind);
    kind := r.kind;
    channel := r.channel;
    for tenant, since, v_read in
      select t.tenant, min(t.due_at), sum(count(*)) over ()
      from (select t.tenant, t.due_at from task t
            where t.queue = p_queue and t.kind = r.kind and t.channel = r.channel
              and t.due_at between r.due_since and now()
              and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
            order by t.due_at limit p_per_route) t
      group by t.tenant
    loop
      v_backlog := v_backlog or v_read = p_per_route;
      if not is_paused(p_queue, tenant, kind, channel, c_paused) then
        return next;
      end if;
    end loop;
  end loop;

  if v_backlog then
    for tenant, kind, channel, since in
      select * from open_lanes(p_queue, p_kinds, p_channels,
        -- With "offset 0", the right is checked once per kind, not per route.
        array(select k.kind from (select distinct o.kind from route o where o.queue = p_queue offset 0) k
              where not may_use_kind('claim', k.kind)),
        now(), p_after, p_lookups => p_lookups)
    loop
      if kind is not null then
        return next;
      elsif tenant > p_after then
        v_after := tenant;
      end if;
    end loop;
  end if;

  return query
    select null::text, null::text, null::text, clock_timestamp(), v_after,
           concat_ws('/', extract(epoch from pg_postmaster_start_time()), hashtextextended(c_paused::text, 0),
             (select oid from pg_database where datname = current_database()));
end $$;
grant execute on function escapement.internal_due_lanes to escapement_dispatcher;
