-- The budgets of some tenants, in the same order. A tenant without a budget gets the default limits
-- and a null generation.
create or replace function escapement.budgets_of(p_tenants text[]) returns escapement.budget[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_ledger constant ledger := (select l from ledger l);
  v_default budget;
begin
  v_default.max_tasks := c_ledger.default_tenant_tasks;
  v_default.max_bytes := c_ledger.default_tenant_bytes;
  v_default.used_tasks := 0;
  v_default.used_bytes := 0;
  v_default.reserved_tasks := 0;
  v_default.reserved_bytes := 0;
  v_default.drain_rate := 0;
  return array(select coalesce((select b from budget b where b.tenant = u.tenant), v_default)
               from unnest(p_tenants) with ordinality u(tenant, ord) order by u.ord);
end $$;

-- How many more tenants can get a budget; null if all of p_tenants have one. The caller has locked
-- the budgets.
create or replace function escapement.room_for_tenants(p_tenants text[]) returns bigint
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_new constant bigint := (
    select count(*) from unnest(p_tenants) t
    where not exists (select from budget b where b.tenant = t offset 0));
  v_room bigint;
begin
  if c_new > 0 then
    v_room := (select max_tenants from ledger) - (select count(*) - 1 from budget);
  end if;
  if v_room < c_new then
    -- Forget the tenants that nobody has configured and that have no tasks.
    perform apply_budget_deltas();
    delete from budget
    where not configured and used_tasks = 0 and tenant <> '' and tenant <> all(p_tenants);
    v_room := (select max_tenants from ledger) - (select count(*) - 1 from budget);
  end if;
  return v_room;
end $$;

-- Why a request does not fit: 'global_full' or 'tenant_full'; null if it fits. b is its tenant's
-- budget, and g the global one.
--
-- A request that exceeds its tenant's reservation gets 'tenant_full' while other tenants have
-- unused reserved room. 'global_full' would hold a shared partition, and so block the requests of
-- those tenants.
create or replace function escapement.shortage(g escapement.budget, b escapement.budget,
  tasks bigint, bytes bigint) returns text
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_shared_tasks constant bigint := tasks - within_reservation(b.reserved_tasks, b.used_tasks, tasks);
  c_shared_bytes constant bigint := bytes - within_reservation(b.reserved_bytes, b.used_bytes, bytes);
begin
  if has_room(g, tasks, bytes) then
    return case when not has_room(b, tasks, bytes)
                  or not has_shared_room(g, c_shared_tasks, c_shared_bytes) then 'tenant_full' end;
  end if;
  return case when has_room(g, 1, 1) and greatest(c_shared_tasks, c_shared_bytes) > 0
                and (g.unused_tasks > unused(b.reserved_tasks, b.used_tasks)
                     or g.unused_bytes > unused(b.reserved_bytes, b.used_bytes))
              then 'tenant_full' else 'global_full' end;
end $$;

-- Decides the undecided requests in batch order, by the room in the budgets of p_tenants. The first
-- of those is the global budget. It changes no row.
--
-- A request that does not fit is either refused or 'held'. The hold mode of its partition says when
-- it is held:
--   global  if the global budget is full
--   tenant  also if the tenant's budget is full, or the ledger has reached its limit of tenants
--   always  also if the request is larger than its tenant's whole budget
--
-- A held request gets no receipt. Its partition's position stays before it, so all later requests
-- of the partition are held too. The mode 'always' differs: it holds only the later requests with
-- the same identity or key.
create or replace function escapement.fit_requests(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[], p_tenants text[],
  p_tenant_room bigint) returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_global constant int := 1;
  v_budgets budget[] := budgets_of(p_tenants);
  v_refused bigint[] := '{}';  -- by budget: the tasks that it has refused
  v_stopped boolean[] := '{}'; -- by partition
  v_owners int[] := '{}';      -- by leader: the request that has the identity, accepted or held
  v_key_held text[] := '{}';   -- by first_of_key: why a request of the key is held
  v_latest int[] := '{}';      -- by first_of_kind: the last accepted request
  r request;
  v verdict;
  v_owner request;
  v_hold text;
  v_tasks int;    -- of the request, without subtracting those that it replaces
  v_bytes bigint;
  v_own int;  -- the index of the tenant's budget
  v_full int; -- the index of the budget that is full
  v_over_tenant_limit boolean; -- the tenant has no budget and can't get one
  g budget;
  b budget;
begin
  foreach r in array p_requests loop
    v := p_verdicts[r.ord];
    v_owner := p_requests[v_owners[v.leader]];
    if v_stopped[r.partition_index] or p_verdicts[v_owner.ord].decision = 'held' then
      v.decision := 'held';
    elsif v.decision is not null then
      continue;
    elsif v_owner.ord is not null then
      v.reason := conflict_of(r, v_owner.tenant, v_owner.kind, v_owner.subject, v_owner.content_type,
        v_owner.value);
      v.decision := case when v.reason is null then 'replay' else 'conflict' end;
    elsif v.obstacle is not null then
      v.decision := v.obstacle;
    else
      v_hold := p_partitions[r.partition_index].hold;
      v_tasks := case when r.cancelled then 0 else cardinality(v.channels) end;
      v_bytes := v_tasks * octet_length(r.value)::bigint;
      v.added_tasks := v_tasks;
      v.added_bytes := v_bytes;
      if v.first_of_kind is not null then
        v.rivals := coalesce(p_verdicts[v_latest[v.first_of_kind]].survivors,
          p_verdicts[v.first_of_kind].rivals);
        v := compare_with_predecessors(r, v);
      end if;
      v_own := array_position(p_tenants, r.tenant);
      g := v_budgets[c_global];
      b := v_budgets[v_own];
      v_over_tenant_limit := b.era is null and p_tenant_room <= 0 and r.cancelled is not true;
      v.decision := coalesce(case when v_hold = 'always' then v_key_held[v.first_of_key] end,
        case when v_over_tenant_limit then 'global_full'
             else shortage(g, b, v.added_tasks, v.added_bytes) end);
      if v.decision is null then
        v.decision := 'accepted';
        v_owners[v.leader] := r.ord;
        if v.first_of_kind is not null then
          v_latest[v.first_of_kind] := r.ord;
        end if;
        if b.era is null and r.cancelled is not true then
          p_tenant_room := p_tenant_room - 1;
          b.era := 0;
        end if;
        g.used_tasks := g.used_tasks + v.added_tasks;
        g.used_bytes := g.used_bytes + v.added_bytes;
        g.unused_tasks :=
          g.unused_tasks - within_reservation(b.reserved_tasks, b.used_tasks, v.added_tasks);
        g.unused_bytes :=
          g.unused_bytes - within_reservation(b.reserved_bytes, b.used_bytes, v.added_bytes);
        b.used_tasks := b.used_tasks + v.added_tasks;
        b.used_bytes := b.used_bytes + v.added_bytes;
        v_budgets[c_global] := g;
        v_budgets[v_own] := b;
      elsif v_over_tenant_limit and coalesce(v_hold, 'global') = 'global' then
        v.decision := 'invalid';
        v.reason := 'tenant: unknown, and the ledger has reached its limit of tenants';
      elsif v_hold = 'always' then
        v.reason := v.decision;
        v.decision := 'held';
        v_owners[v.leader] := r.ord;
        if v.first_of_key is not null then
          v_key_held[v.first_of_key] := v.reason;
        end if;
      elsif (v_hold = 'tenant' or v_hold = 'global' and v.decision = 'global_full')
            and v_tasks <= least(g.max_tasks - g.reserved_tasks + b.reserved_tasks, b.max_tasks)
            and v_bytes <= least(g.max_bytes - g.reserved_bytes + b.reserved_bytes, b.max_bytes) then
        v.reason := v.decision;
        v.decision := 'held';
        v_stopped[r.partition_index] := true;
      else
        v_full := case when v.decision = 'global_full' or has_room(b, v.added_tasks, v.added_bytes)
                       then c_global else v_own end;
        if v_full = c_global and v.decision = 'tenant_full' then
          v.reason := 'the ledger has no room beyond what is reserved for other tenants';
        end if;
        b := v_budgets[v_full];
        v_refused[v_full] := coalesce(v_refused[v_full], 0) + v_tasks;
        v.retry_after := retry_after(
          v_refused[v_full] - (b.max_tasks - b.used_tasks - coalesce(b.unused_tasks, 0)),
          decayed(b.drain_rate, b.drained_at));
      end if;
    end if;
    if v.decision <> 'accepted' then
      v.rivals := p_verdicts[r.ord].rivals; -- for the next request of its key
    end if;
    p_verdicts[r.ord] := v;
  end loop;
  return p_verdicts;
end $$;

-- Step 3: locks the budgets, decides the remaining requests, and charges for the accepted ones.
create or replace function escapement.charge_requests(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[]) returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_tenants constant text[] := array(
    select distinct p_requests[ordinality].tenant from unnest(p_verdicts) with ordinality
    where decision is null);
  v_tenant_room bigint;
  v_verdicts verdict[];
  v_charged text[];
  v_tasks bigint[];
  v_bytes bigint[];
begin
  if cardinality(c_tenants) = 0 then
    return p_verdicts;
  end if;
  perform lock_budgets();
  perform from budget where tenant = any(c_tenants) order by tenant for update;
  v_tenant_room := room_for_tenants(c_tenants);
  if exists (select from unnest(p_verdicts) where key_hash is not null) then
    p_verdicts := look_up_keys(p_requests, p_verdicts);
  end if;
  v_verdicts := fit_requests(p_partitions, p_requests, p_verdicts, ''::text || c_tenants,
    v_tenant_room);
  -- Budget deltas may free room, so they are applied before any request is held or refused as full.
  if exists (select from unnest(v_verdicts) where decision in ('held', 'global_full', 'tenant_full'))
  then
    perform apply_budget_deltas();
    v_verdicts := fit_requests(p_partitions, p_requests, p_verdicts, ''::text || c_tenants,
      v_tenant_room);
  end if;

  select array_agg(tenant), array_agg(tasks), array_agg(bytes) into v_charged, v_tasks, v_bytes
  from (select tenant, sum(added_tasks) as tasks, sum(added_bytes) as bytes
        from unnest(v_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r
        where decision = 'accepted' and (cancelled and added_tasks = 0) is not true
        group by tenant order by tenant) s;
  if v_charged is not null then
    if v_tenant_room is not null then
      insert into budget (tenant, max_tasks, max_bytes)
      select t, l.default_tenant_tasks, l.default_tenant_bytes from unnest(v_charged) t, ledger l
      where not exists (select from budget b where b.tenant = t offset 0);
    end if;
    perform charge_budgets(v_charged, v_tasks, v_bytes);
  end if;
  return v_verdicts;
end $$;
