-- The routes of a queue with due tasks that a worker with these kinds and channels can't run, each
-- with its oldest due time. It skips paused tasks, the lanes in p_limited, and kinds that the login
-- may neither claim nor read.
drop function if exists escapement.unserved(text, text[], text[]);
create or replace function escapement.unserved(p_queue text, p_kinds text[], p_channels text[],
  p_limited escapement.lane[] default '{}')
returns table (kind text, channel text, due_since timestamptz)
language plpgsql stable security definer set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  v_now constant timestamptz := clock_timestamp();
  v_local constant text[] := local_channels();
  v_held constant lane[] := held_lanes(p_queue, p_limited);
begin
  return query
  with due as materialized (
    select * from due_routes(p_queue, null, null, '{}', '-infinity', v_now, p_limited) r
    where not serves(r.kind, r.channel, p_kinds, p_channels, r.channel = any(v_local))
      and may_use_kind('read', r.kind)
  )
  select r.kind, r.channel, t.due_at
  from due r cross join held_tenant_set(v_held, r.kind, r.channel) h(tenants) cross join lateral (
    select t.due_at from task t
    where t.queue = p_queue and t.kind = r.kind and t.channel = r.channel
      and t.due_at between r.due_since and v_now and not h.tenants ? t.tenant
      and t.state in ('SCHEDULED', 'UNKNOWN') and t.bytes >= 0
    order by t.due_at limit 1) t
  where r.way in ('ALL', 'FILTER')
  union all
  select l.kind, l.channel, min(l.due_since)
  from open_lanes(p_queue, null, null, '{}', v_now, p_limited => p_limited) l
  where exists (select from due r where r.way = 'BY_LANE')
    and (l.kind, l.channel) in (select r.kind, r.channel from due r where r.way = 'BY_LANE')
  group by l.kind, l.channel
  order by 3;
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
