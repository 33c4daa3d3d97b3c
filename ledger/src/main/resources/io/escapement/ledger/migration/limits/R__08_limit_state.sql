-- Each limit with what is used of it now. It calls no function of the schema, because whoever reads a
-- view needs the right to execute those.
create or replace view escapement.limit_state as
  with clock as materialized (select clock_timestamp() as at)
  select l.id, l.scope, l.name, l.concurrency, l.rate, l.per, l.burst, l.source, l.changed_at,
         u.era, clock.at, r.per_second, n.tasks, n.tokens, f.free, u.taken_at, u.full_at,
         -- Unlike "free", it does not flicker while a backlog takes each place that becomes free.
         f.free <= 0 or (u.full_at > clock.at - interval '5 seconds') is true as reached,
         array(select w from unnest(u.waiters) w where w.until > clock.at) as waiters,
         case when u.counted_at >= u.recount_until then u.counted_at end as exact_since
  from clock cross join escapement.dispatch_limit l
    cross join lateral (select * from escapement.limit_use u where u.limit_id = l.id
                        order by u.era desc limit 1) u
    cross join lateral (select l.rate / date_part('epoch', l.per) as per_second) r
    cross join lateral (
      select array(select t.id from escapement.task t
                   where t.id = any(u.tasks) and t.lease_until is not null) as tasks,
             least(l.burst, u.tokens
               + r.per_second * greatest(0, date_part('epoch', clock.at - u.refilled_at))) as tokens
      offset 0) n
    cross join lateral (
      select least(l.concurrency - cardinality(n.tasks), floor(n.tokens)::int) as free) f;

-- The limits of a task, at most three.
create or replace function escapement.limits_of(t escapement.task) returns table (id int)
language sql stable
begin atomic
  select l.id from escapement.dispatch_limit l where l.scope = 'tenant' and l.name = t.tenant
  union all
  select l.id from escapement.dispatch_limit l where l.scope = 'kind' and l.name = t.kind
  union all
  select l.id from escapement.dispatch_limit l where l.scope = 'channel' and l.name = t.channel;
end;
revoke all on function escapement.limits_of from public;

-- Whether any of some tenants, kinds and channels has a limit.
create or replace function escapement.has_limit(p_tenants text[], p_kinds text[], p_channels text[])
returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return exists (select from dispatch_limit where scope = 'tenant' and name = any(p_tenants))
    or exists (select from dispatch_limit where scope = 'kind' and name = any(p_kinds))
    or exists (select from dispatch_limit where scope = 'channel' and name = any(p_channels));
end $$;
revoke all on function escapement.has_limit from public;

-- The lanes of the limits that have no room now.
create or replace function escapement.full_lanes() returns escapement.lane[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
as $$
begin
  return array(select lane_of(s.scope, s.name) from limit_state s where s.free <= 0);
end $$;
revoke all on function escapement.full_lanes from public;

-- Lists the claimed tasks of locked limits anew, if the limits have changed lately. A claim that was
-- under way then has not listed its tasks. Claims call this for a minute from the first one that has
-- seen the change, and once more after that. It reads all claimed tasks.
create or replace function escapement.recount_limits(p_limits int[]) returns void
language plpgsql set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
  set enable_hashjoin = off set enable_mergejoin = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_claimed task[];
  l record;
begin
  for l in
    select s.id, s.era, lane_of(s.scope, s.name) as lane from limit_state s
    where s.id = any(p_limits) and s.concurrency is not null and s.exact_since is null
  loop
    v_claimed := coalesce(v_claimed, array(select t from task t where t.state = 'CLAIMED'));
    update limit_use
    set tasks = array(select t.id from unnest(v_claimed) t
                      where in_lane(l.lane, t.tenant, t.kind, t.channel)),
        counted_at = now(),
        recount_until = coalesce(recount_until, clock_timestamp() + interval '1 minute')
    where limit_id = l.id and era = l.era;
  end loop;
end $$;
revoke all on function escapement.recount_limits from public;

-- Fails with a serialization failure if the transaction's snapshot hides a new limit, which can't
-- happen in READ COMMITTED. If it hides a change or a use of a known limit, the claim fails likewise
-- when it locks or updates that.
create or replace function escapement.require_current_limits() returns void
language sql set search_path = escapement, pg_temp as $$
  select from limit_added for share skip locked;
$$;
revoke all on function escapement.require_current_limits from public;
