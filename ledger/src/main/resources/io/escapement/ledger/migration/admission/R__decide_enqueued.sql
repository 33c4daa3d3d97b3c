-- Sets locked requests to waiting, for room or for an earlier request of their key.
drop function if exists escapement.hold_enqueued;
create or replace function escapement.hold_enqueued(p_row_ids tid[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  update enqueued e
  set waiting = true, failure = null, retry_at = null, tasks = tasks_needed(e)
  where e.ctid = any(p_row_ids)
    and (not e.waiting or e.retry_at is not null or e.tasks <> tasks_needed(e));
end $$;

-- Deletes the locked requests that are decided, and holds the others. Returns how many it has deleted.
create or replace function escapement.settle_enqueued(p_row_ids tid[], p_decisions text[]) returns int
language plpgsql set search_path = escapement, pg_temp as $$
begin
  if 'held' = any(p_decisions) then
    perform hold_enqueued(array(
      select row_id from unnest(p_row_ids, p_decisions) u(row_id, decision) where decision = 'held'));
    p_row_ids := array(
      select row_id from unnest(p_row_ids, p_decisions) u(row_id, decision) where decision <> 'held');
  end if;
  -- By ctid, because a join that was planned for an empty table would read the whole table.
  delete from enqueued where ctid = any(p_row_ids);
  return cardinality(p_row_ids);
end $$;

-- Decides locked requests and deletes their rows, whose ctids are p_row_ids. Returns how many it
-- has deleted. The others are held, or could not be stored. Those are retried after 10 seconds:
-- enqueue() has checked them, so the fault is in the ledger.
drop function if exists escapement.decide_chosen;
create or replace function escapement.decide_chosen(p_requests escapement.enqueued[],
  p_row_ids tid[]) returns int
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_half constant int := cardinality(p_row_ids) / 2;
  c_out_of_turn constant bigint[] := out_of_turn(p_requests);
  v_held tid[];
  v_decisions text[];
  v_decided int;
begin
  if cardinality(c_out_of_turn) > 0 then
    select array_agg(p_row_ids[i]) filter (where held),
           array_agg(p_row_ids[i] order by i) filter (where not held),
           array_agg(p_requests[i] order by i) filter (where not held)
      into v_held, p_row_ids, p_requests
    from generate_subscripts(p_row_ids, 1) i,
      lateral (select p_requests[i].id = any(c_out_of_turn) as held) h;
    perform hold_enqueued(v_held);
    return case when p_row_ids is null then 0 else decide_chosen(p_requests, p_row_ids) end;
  end if;

  begin
    v_decisions := admit_enqueued(p_requests);
  exception when others then
    if not blames_content(sqlstate) then
      raise;
    elsif c_half > 0 then
      v_decided := decide_chosen(p_requests[:c_half], p_row_ids[:c_half]);
      return v_decided + decide_chosen(p_requests[c_half + 1:], p_row_ids[c_half + 1:]);
    end if;
    delete from enqueued where ctid = p_row_ids[1] and cancelled; -- an operator has cancelled it
    update enqueued
    set waiting = true, failure = cut(sqlerrm, 1024), retry_at = now() + interval '10 seconds'
    where ctid = p_row_ids[1];
    return 0;
  end;

  return settle_enqueued(p_row_ids, v_decisions);
end $$;

-- The number of tasks that a request needs room for: at least 1, unless it is cancelled.
create or replace function escapement.tasks_needed(p_request escapement.enqueued) returns int
language sql stable set search_path = escapement, pg_temp as $$
  select (not p_request.cancelled)::int * greatest(1, (
    select cardinality(enabled_channels(channels, p_request.tenant, p_request.subject))
    from kind where name = p_request.kind and routing = 'PREFERENCE'));
$$;

-- Null for a snapshot from the future. Such a snapshot comes from a server that has failed.
create or replace function escapement.past_snapshot(snapshot text, now pg_snapshot) returns pg_snapshot
language sql stable
return case when pg_snapshot_xmax(snapshot::pg_snapshot) <= pg_snapshot_xmax(now) then snapshot::pg_snapshot end;

-- Decides requests that applications have enqueued and committed. Tenants take turns. It skips
-- requests that another process is deciding. Returns how many it has examined, whether there may be
-- more, and a snapshot. With that snapshot, the next call skips the transactions that have no new
-- request left.
--
-- p_since is the snapshot of the last call; null means all requests. A snapshot is invalid after a
-- failover. With p_waiting, it instead decides the requests that no longer have to wait for room or
-- for their key. p_refused is deprecated and has no effect.
--
-- In the receipts, the topic is 'enqueue' and the offset is the number of the request. Lock order:
-- the requests, then as in admit().
create or replace function escapement.decide_enqueued(p_since text, p_waiting boolean, p_limit int,
  p_refused text default null, out seen int, out more boolean, out snapshot text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see R__choose_enqueued.sql
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off
  set enable_incremental_sort = off set plan_cache_mode = force_generic_plan set jit = off
as $$
declare
  c_bytes constant int := 64 << 20; -- of the chosen values, at most
  c_limit constant int :=
    least(p_limit, greatest(1, c_bytes / (select max_payload_bytes from ledger)));
  c_now constant pg_snapshot := pg_current_snapshot(); -- before the requests are read
  c_since constant pg_snapshot := past_snapshot(p_since, c_now);
  c_chosen constant tid[] :=
    case when p_waiting then choose_waiting(c_limit) else choose_new(c_since, c_limit) end;
  v_row_ids tid[];
  v_requests enqueued[];
  v_decided int := 0;
  v_left xid8;
begin
  seen := 0;
  if cardinality(c_chosen) > 0 then
    v_row_ids := c_chosen || choose_earlier(c_chosen);
    with locked as materialized (
      select e as request, e.ctid as row_id, e.tenant, e.id, e.waiting, e.key_hash
      from enqueued e where e.ctid = any(v_row_ids) for update skip locked
    )
    select array_agg(request order by turn, id), array_agg(row_id order by turn, id),
           count(*) filter (where waiting = p_waiting)
      into v_requests, v_row_ids, seen
    -- Waiting requests come first. If the ledger has little room, each tenant has the same chance.
    -- A new request with a key stays before the waiting ones that may follow it.
    from (select *, case when waiting or key_hash is not null
                           and id < max(id) filter (where waiting) over (partition by tenant)
                         then rank() over (partition by tenant order by id) + random() end as turn
          from locked) l;
  end if;
  if seen > 0 then
    v_decided := decide_chosen(v_requests, v_row_ids);
  end if;

  if p_waiting then
    more := v_decided > 0;
    snapshot := p_since;
    if (select true from enqueued where waiting order by tenant, id limit 1) then
      perform try_apply_budget_deltas(); -- for the next call
    end if;
    return;
  end if;
  more := seen >= c_limit;
  -- This includes requests that other processes are deciding, because those could be killed.
  v_left := (select xact::text from new_enqueued(c_since, 1));
  if v_left is null or v_left >= pg_snapshot_xmax(c_now) then
    snapshot := c_now;
  elsif v_left <= pg_snapshot_xmax(c_since) then
    snapshot := c_since;
  else
    select concat(coalesce(min(x), v_left), ':', v_left, ':', string_agg(x::text, ',' order by x))
      into snapshot
    from pg_snapshot_xip(c_now) x where x < v_left;
  end if;
end $$;
grant execute on function escapement.decide_enqueued to escapement_ingest;
