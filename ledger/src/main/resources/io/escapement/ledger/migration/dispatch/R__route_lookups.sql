-- The routes of a queue with due tasks that a worker with these kinds and channels can't run, each
-- with its oldest due time. It skips paused tasks, the lanes in p_limited, and kinds that the login
-- may neither claim nor read.
drop function if exists escapement.unserved(text, text[], text[]);
create or replace function escapement.unserved(p_queue text, p_kinds text[], p_channels text[],
  p_limited escapement.lane[] default '{}')
returns table (kind text, channel text, due_since timestamptz)
language plpgsql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_few constant int := 500;
  c_local constant text[] := local_channels();
  c_held constant lane[] := p_limited || array(
    select lane_of(p.scope, p.name) from pause p where p.scope <> 'queue' or p.name = p_queue);
  v_tenants text[];
  v_held boolean;
  v_lanes due_lane[];
begin
  for kind, channel, due_since in
    select r.kind, r.channel, t.due_at from route r, due_times(r, null, '-infinity', now(), 1) t
    where r.queue = p_queue and not serves(r.kind, r.channel, p_kinds, p_channels, r.channel = any(c_local))
    order by t.due_at
  loop
    v_tenants := array(select h.tenant from unnest(c_held) h where in_lane(h, h.tenant, unserved.kind, unserved.channel));
    continue when array_position(v_tenants, null) is not null or not may_use_kind('read', kind);
    if v_tenants <> '{}' then
      select t.due_at, t.tenant = any(v_tenants) into due_since, v_held
      from (select t.tenant, t.due_at, row_number() over (order by t.due_at) as nth from task t
            where waits_in_route(t, p_queue, unserved.kind, unserved.channel, due_since, now())
            order by t.due_at) t
      where t.tenant not in (select unnest(v_tenants))
        -- Behind a backlog of held tenants, reading each lane is cheaper.
        or t.nth > c_few and t.nth > (select count(*) from budget)
      limit 1;
      if v_held then
        v_lanes := coalesce(v_lanes, array(
          select new_lane(l.tenant, l.kind, l.channel, l.due_at)
          from waiting_lanes(p_queue, ('', '', '')) l where l.due_at <= now()));
        select min(l.since) into due_since from unnest(v_lanes) l
        where l.kind = unserved.kind and l.channel = unserved.channel and l.tenant not in (select unnest(v_tenants));
      end if;
    end if;
    continue when due_since is null;
    return next;
  end loop;
end $$;
grant execute on function escapement.unserved
  to escapement_dispatcher, escapement_operator, escapement_reader;

-- Whether another running dispatcher of a queue can't run some tasks that this worker can. Such
-- tasks wait in that dispatcher's slots until another dispatcher takes them over.
create or replace function escapement.shares_queue(p_queue text, p_kinds text[], p_channels text[])
returns boolean
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
declare
  v_local constant text[] := local_channels();
begin
  return exists (
    select from processes p cross join route r
    where p.part = 'dispatcher' and p.state <> 'SILENT' and p_queue = any(p.queues)
      and r.queue = p_queue and may_use_kind('claim', r.kind)
      and serves(r.kind, r.channel, p_kinds, p_channels, r.channel = any(v_local))
      and not serves(r.kind, r.channel, p.kinds, p.channels, r.channel = any(v_local)))
    -- A process reports its channels, but not which kinds its login may claim on them.
    or exists (
      select from processes p join process o using (id)
        cross join (select distinct login from kind_grant) g
      where p.part = 'dispatcher' and p.state <> 'SILENT' and p_queue = any(p.queues)
        and o.login <> session_user
        and (o.login = g.login or pg_has_role(to_regrole(quote_ident(o.login)),
                                     to_regrole(quote_ident(g.login)), 'member')));
end $$;
grant execute on function escapement.shares_queue to escapement_dispatcher;
