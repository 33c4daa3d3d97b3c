-- Each limit with its current use. The view calls no function of the schema, because its readers
-- would need the right to execute that function.
create or replace view escapement.limit_state as
  with clock as materialized (select clock_timestamp() as at)
  select l.id, l.scope, l.name, l.concurrency, l.rate, l.per, l.burst, l.source, l.changed_at,
         u.era, clock.at, r.per_second, n.tasks, n.tokens, f.free, u.taken_at, u.full_at,
         -- Unlike "free", this stays stable while a backlog takes each permit as soon as it is free.
         f.free <= 0 or (u.full_at > clock.at - interval '5 seconds') is true as reached,
         array(select w from unnest(u.waiters) w where w.until > clock.at) as waiters,
         case when u.earlier_claims = '{}' then u.counted_at end as exact_since, u.earlier_claims,
         n.doubtful -- claimed tasks that are not counted; see still_leased()
  from clock cross join escapement.dispatch_limit l
    cross join lateral (select * from escapement.limit_use u where u.limit_id = l.id
                        order by u.era desc limit 1) u
    cross join lateral (select l.rate / date_part('epoch', l.per) as per_second) r
    cross join lateral (
      select coalesce(array_agg(t.id) filter (where t.lease_until > clock.at), '{}') as tasks,
             array_agg(t.id) filter (where t.lease_until <= clock.at) as doubtful,
             least(l.burst, u.tokens
               + r.per_second * greatest(0, date_part('epoch', clock.at - u.refilled_at))) as tokens
      from escapement.task t
      where t.id = any(u.tasks) and not exists (select from escapement.effect where task_id = t.id offset 0)) n
    cross join lateral (
      select least(l.concurrency - cardinality(n.tasks), floor(n.tokens)::int) as free) f;

-- The limits of some tasks. A task has at most three.
create or replace function escapement.task_limits(p_tasks escapement.task[])
returns setof escapement.limit_state
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_ids constant int[] := array(
    select l.id
    from (select distinct tenant, kind, channel from unnest(p_tasks)) t,
      lateral (values ('tenant', t.tenant), ('kind', t.kind), ('channel', t.channel)) n(scope, name),
      lateral (select id from dispatch_limit where scope = n.scope and name = n.name offset 0) l);
begin
  if c_ids <> '{}' then
    return query select * from limit_state where id = any(c_ids);
  end if;
end $$;

-- Whether a rate applies to any of some tasks.
create or replace function escapement.internal_has_rate(p_tasks bigint[]) returns boolean
language sql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  select count(rate) > 0
  from task_limits(array(select t from task t where id = any((select granted_tasks(p_tasks))::bigint[])));
$$;
grant execute on function escapement.internal_has_rate to escapement_dispatcher;

-- Makes this transaction's activity visible to others until it ends. It writes nothing and blocks
-- nobody.
create or replace function escapement.announce(p_what text) returns boolean
return pg_try_advisory_xact_lock_shared(hashtext('escapement limits'), hashtext(p_what));

-- The other open transactions that have announced something.
create or replace function escapement.announcers(p_what text) returns text[]
language sql set search_path = escapement, pg_temp as $$
  select array(
    select l.virtualtransaction from pg_locks l join pg_database d on d.oid = l.database
    where d.datname = current_database() and l.pid is distinct from pg_backend_pid()
      and l.classid = hashtext('escapement limits')::oid and l.objid = hashtext(p_what)::oid);
$$;

-- Raises a serialization failure if the transaction's snapshot hides a new limit. That can't happen
-- in READ COMMITTED. If the snapshot hides a change or a use of a known limit, the claim fails in
-- the same way when it locks or updates that limit.
create or replace function escapement.require_current_limits() returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  perform from limit_added for share skip locked;
  raise exception 'releases the lock';
exception when raise_exception then
end $$;

-- Runs when a new limit is committed, so that an open transaction does not block other new limits.
create or replace function escapement.publish_limit() returns trigger
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  update limit_added set at = clock_timestamp();
  update limit_use set earlier_claims = null where limit_id = new.id;
  return null;
end $$;
drop trigger if exists limit_added on escapement.dispatch_limit;
create constraint trigger limit_added after insert on escapement.dispatch_limit
  initially deferred for each row execute function escapement.publish_limit();
