-- Chooses the enqueued requests to decide next. These functions run with the planner settings of
-- decide_enqueued(). internal_ingest_work() also calls new_enqueued(), and disables sorts too.
--
-- The table is empty most of the time, and its plans are kept when it grows. For an empty table all
-- indexes cost the same, so each query asks for the order of the index that it needs.

-- The first requests that were committed after a snapshot and do not wait for room.
drop function if exists escapement.new_enqueued;
create or replace function escapement.new_enqueued(p_since pg_snapshot, p_limit int)
returns table (row_id tid, xact bigint)
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  -- One search for each transaction that was open: a single search would read all requests that
  -- were deleted since the oldest one began.
  return query
    select e.ctid, e.xact
    from (select x::text::bigint, x::text::bigint from pg_snapshot_xip(p_since) x
          union all
          select coalesce(pg_snapshot_xmax(p_since)::text::bigint, 0), 9223372036854775807
         ) r(first, last)
      cross join lateral (
        select e.ctid, e.xact from enqueued e
        where not e.waiting and e.xact between r.first and r.last
        order by e.xact, e.tenant, e.id limit p_limit) e
    limit p_limit;
end $$;

-- The next tenants with new or with waiting requests, in round-robin order. All new requests are
-- from the transaction p_from or later ones.
create or replace function escapement.next_tenants(p_waiting boolean, p_limit int, p_from bigint)
returns text[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_last constant text := (select tenant from enqueue_turn where waiting = p_waiting);
  v_tenant text := c_last;
  v_wrapped boolean := false;
  v_tenants text[] := '{}';
begin
  while cardinality(v_tenants) < p_limit loop
    if p_waiting then
      v_tenant := (select e.tenant from enqueued e where e.waiting and e.tenant > v_tenant
                   order by e.tenant, e.id limit 1);
    else
      v_tenant := (select e.tenant from enqueued e
                   where not e.waiting and e.tenant > v_tenant and e.xact >= p_from
                   order by e.tenant, e.xact, e.id limit 1);
    end if;
    if v_tenant is null and not v_wrapped and c_last <> '' then
      v_tenant := '';
      v_wrapped := true;
    elsif v_tenant is null or v_wrapped and v_tenant > c_last then
      return v_tenants;
    else
      v_tenants := v_tenants || v_tenant;
    end if;
  end loop;
  update enqueue_turn set tenant = v_tenant
  where waiting = (select waiting from enqueue_turn where waiting = p_waiting
                   for update skip locked);
  return v_tenants;
end $$;

-- The first transactions from p_from on that have new requests of a tenant.
create or replace function escapement.next_transactions(p_tenant text, p_from bigint, p_limit int)
returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_xact bigint := p_from - 1;
  v_xacts bigint[] := '{}';
begin
  while cardinality(v_xacts) < p_limit loop
    v_xact := (select e.xact from enqueued e
               where not e.waiting and (e.tenant, e.xact) > (p_tenant, v_xact) and e.tenant <= p_tenant
               order by e.tenant, e.xact, e.id limit 1);
    exit when v_xact is null;
    v_xacts := v_xacts || v_xact;
  end loop;
  return v_xacts;
end $$;

-- Chooses new requests. If there are more than p_limit, tenants get equal shares. A tenant's share
-- is divided equally among its first transactions.
create or replace function escapement.choose_new(p_since pg_snapshot, p_limit int) returns tid[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_most_transactions constant int := 64;
  v_chosen tid[];
  v_from bigint;
  v_tenants text[];
  v_share int;
begin
  select coalesce(array_agg(row_id), '{}'), min(xact) into v_chosen, v_from
  from new_enqueued(p_since, p_limit + 1);
  if cardinality(v_chosen) <= p_limit then
    return v_chosen;
  end if;
  v_tenants := next_tenants(false, p_limit, v_from);
  v_share := p_limit / greatest(cardinality(v_tenants), 1);
  v_chosen := array(
    select e.ctid
    from unnest(v_tenants) t
      cross join next_transactions(t, v_from, least(v_share, c_most_transactions)) xacts
      cross join unnest(xacts) x
      cross join lateral (
        select e.ctid, e.source, e.event_id from enqueued e
        where not e.waiting and (e.tenant, e.xact) >= (t, x) and (e.tenant, e.xact) <= (t, x)
        order by e.tenant, e.xact, e.id limit v_share / cardinality(xacts) for update skip locked) e
    -- A request does not overtake another with its id.
    where x = xacts[1] or not exists (
      select from enqueued o where o.source = e.source and o.event_id = e.event_id
        and o.ctid <> e.ctid));
  -- The unused part of the shares goes to the oldest requests.
  return v_chosen || array(
    select e.ctid
    from unnest(v_tenants) t cross join lateral (
      select e.ctid from enqueued e
      where not e.waiting and (e.tenant, e.xact) >= (t, v_from) and e.tenant <= t
        and e.ctid <> all(v_chosen)
      order by e.tenant, e.xact, e.id limit p_limit for update skip locked) e
    limit p_limit - cardinality(v_chosen));
end $$;

-- Chooses waiting requests that now have room, in equal shares by tenant. Also chooses failed
-- requests whose retry is due. A tenant has one share for requests with a key, and one for the
-- others.
create or replace function escapement.choose_waiting(p_limit int) returns tid[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_most_channels constant int := 16;
  c_least_keys constant int := 16;
  c_most_retries constant int := 32; -- each may need a subtransaction
  c_tenants constant text[] := next_tenants(true, p_limit, null);
  v_room record;
  v_share int;
  v_oldest tid[];
  v_chosen tid[] := '{}';
begin
  if cardinality(c_tenants) = 0 then
    return v_chosen;
  end if;
  for v_room in
    select r.*, count(*) filter (where r.tasks > 0) over () as tenants
    from (
      select t as tenant,
             least(available(g.max_tasks - g.used_tasks, g.unused_tasks,
                 unused(b.reserved_tasks, b.used_tasks)),
               coalesce(b.max_tasks - b.used_tasks, l.default_tenant_tasks)) as tasks,
             least(available(g.max_bytes - g.used_bytes, g.unused_bytes,
                 unused(b.reserved_bytes, b.used_bytes)),
               coalesce(b.max_bytes - b.used_bytes, l.default_tenant_bytes)) as bytes
      from unnest(c_tenants) t cross join ledger l
        cross join (select * from budget where tenant = '' order by era desc limit 1) g
        left join lateral (select * from budget where tenant = t order by era desc limit 1) b on true
      where b.tenant is not null or (select tenants_in_use()) < l.max_tenants
    ) r
  loop
    if v_room.tasks <= 0 then -- a cancelled request that has waited for its key needs no room
      v_chosen := v_chosen || choose_keys(v_room.tenant, 0, 0, c_least_keys, 1);
      continue;
    end if;
    v_share := least(p_limit / v_room.tenants, v_room.tasks);
    v_oldest := array(
      select e.ctid
      from (select e.ctid, e.tasks, octet_length(e.value)::bigint as bytes, e.retry_at, e.key_hash
            from enqueued e where e.waiting and e.tenant = v_room.tenant
            order by e.id limit v_share for update skip locked) e
      where e.retry_at is null and e.key_hash is null
        and e.tasks <= v_room.tasks and e.tasks * e.bytes <= v_room.bytes);
    -- The smallest requests are chosen instead of those that do not fit.
    v_chosen := v_chosen || v_oldest || array(
      select e.ctid
      from generate_series(1, least(v_room.tasks, c_most_channels)::int) n cross join lateral (
        select e.ctid from enqueued e
        where e.waiting and e.retry_at is null and e.key_hash is null
          and e.tenant = v_room.tenant and e.tasks = n
          and octet_length(e.value) <= v_room.bytes / n and e.ctid <> all(v_oldest)
        order by octet_length(e.value), e.id limit v_share for update skip locked) e
      limit v_share - cardinality(v_oldest));
    v_chosen := v_chosen || choose_keys(v_room.tenant, v_room.tasks, v_room.bytes,
      greatest(c_least_keys, p_limit / v_room.tenants::int), v_share);
  end loop;
  return v_chosen || array(
    select ctid from enqueued where retry_at <= now()
    order by retry_at limit least(p_limit, c_most_retries));
end $$;

-- The waiting requests that must be decided together with the chosen ones, so that they are not
-- overtaken. These are the requests with the same identity, and one old request of the same tenant
-- for each new request.
create or replace function escapement.choose_earlier(p_chosen tid[]) returns tid[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return array(
    select w.ctid
    from enqueued c cross join lateral (
      select w.ctid from enqueued w
      where w.waiting and w.ctid <> c.ctid and w.event_id = c.event_id and w.source = c.source
        and coalesce(w.subject, '') = coalesce(c.subject, '')
      order by w.id limit 1) w
    where c.ctid = any(p_chosen)
    union all
    select w.ctid
    from (select tenant, count(*) filter (where not waiting) as requests
          from (select tenant, waiting from enqueued where ctid = any(p_chosen)) c
          group by tenant) c
      cross join lateral (
        select w.ctid, w.retry_at from enqueued w
        where w.waiting and w.tenant = c.tenant
        order by w.id limit c.requests) w
    where w.retry_at is null);
end $$;
