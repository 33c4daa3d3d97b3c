-- The enqueued requests of one key are decided in the order of their ids. One rule ensures this
-- without a lock on the key: a request is decided only together with, or after, all visible earlier
-- requests of its key. A request that was chosen out of turn is set to waiting, so that it is not
-- chosen as new again. choose_keys() later finds it through the first request of its key.
--
-- The functions that choose and check requests run with the planner settings of decide_enqueued().

-- The ids of the requests that must not be decided yet. Each would overtake an earlier request that
-- is not in p_requests and has the same key or the same identity. A transaction may be cancelling
-- the latter.
create or replace function escapement.out_of_turn(p_requests escapement.enqueued[])
returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return array(
    select id
    from (select tenant, key_hash, array_agg(id) as ids, max(id) as last from unnest(p_requests)
          where key_hash is not null group by tenant, key_hash) k
      cross join lateral (
        select e.id as missing from enqueued e
        where e.tenant = k.tenant and e.key_hash = k.key_hash and e.id < k.last
          and e.id <> all(k.ids)
        order by e.id limit 1) m
      cross join unnest(k.ids) id
    where id > m.missing
    union all
    select r.id from unnest(p_requests) r cross join lateral (
      -- A notification has one id for any number of recipients.
      select id, tenant, subject from enqueued where source = r.source and event_id = r.event_id limit 4) o
    where o.id < r.id and (o.tenant, o.subject) is not distinct from (r.tenant, r.subject)
      and o.id not in (select id from unnest(p_requests)));
end $$;

-- Chooses waiting requests of a tenant's keys, at most p_limit. A key qualifies if its first
-- request waits and fits into the room. The keys get equal shares, the oldest first.
--
-- It examines p_keys keys, starting at a random one and wrapping around. So a blocked key costs one
-- look-up, however many requests it has, and can't hide other keys for long.
create or replace function escapement.choose_keys(p_tenant text, p_tasks bigint, p_bytes bigint,
  p_keys int, p_limit int) returns tid[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_least constant bigint := -9223372036854775808; -- less than every key_hash
  v_from bigint := hashtextextended(random()::text, 0);
  v_first record;
  v_seen bigint[] := '{}';
  v_fitting tid[] := '{}';
  v_keys bigint[];
begin
  while cardinality(v_seen) < p_keys loop
    select e.ctid as row_id, e.key_hash,
           e.waiting and e.retry_at is null and e.tasks <= p_tasks
             and e.tasks * octet_length(e.value)::bigint <= p_bytes as fits
      into v_first
    from enqueued e where e.tenant = p_tenant and e.key_hash > v_from
    order by e.key_hash, e.id limit 1;
    exit when not found and v_from = c_least or v_first.key_hash = v_seen[1];
    v_from := coalesce(v_first.key_hash, c_least);
    continue when not found;
    v_seen := v_seen || v_first.key_hash;
    if v_first.fits then
      v_fitting := v_fitting || v_first.row_id;
    end if;
  end loop;
  v_keys := array(
    select e.key_hash from enqueued e where e.ctid = any(v_fitting)
    order by e.id limit p_limit for update skip locked);
  return array(
    select e.ctid
    from unnest(v_keys) k cross join lateral (
      select e.ctid from enqueued e where e.tenant = p_tenant and e.key_hash = k
      order by e.id limit p_limit / cardinality(v_keys)) e);
end $$;

-- Names the earlier request of its key that an enqueued request waits for; null if there is none.
create or replace function escapement.enqueued_key_wait(e escapement.enqueued) returns text
language sql stable set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
as $$
  select format('waits behind %s of %s, an earlier request of its key that is not decided yet',
           f.event_id, f.source)
  from enqueued f where f.tenant = e.tenant and f.key_hash = e.key_hash and f.id < e.id
  order by f.id limit 1;
$$;
