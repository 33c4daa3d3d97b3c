-- The general path of admission: decides and writes any batch, and returns a verdict for each
-- request. The caller has moved the positions.
--
-- Each step takes the verdicts of the step before, and runs with the planner settings of this
-- function. "offset 0" keeps a look-up from becoming a join, which may read a whole table that was
-- empty when the plan was made.
create or replace function escapement.admit_general(p_partitions escapement.batch_partition[],
  p_requests escapement.request[]) returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set jit = off
  set enable_bitmapscan = on set enable_sort = on set plan_cache_mode = force_generic_plan
as $$
declare
  v_verdicts verdict[];
  v_records boolean;
begin
  v_verdicts := validate_requests(p_requests);
  v_records := exists (select from unnest(v_verdicts) where record_due is not null);
  if v_records then
    select * into p_requests, v_verdicts from prepare_records(p_requests, v_verdicts);
  end if;
  v_verdicts := identify_requests(p_requests, v_verdicts);
  if v_records and p_partitions[1].topic_id is not null then
    if exists (select from unnest(v_verdicts) where record_due is not null and key_hash is not null) then
      select * into p_requests, v_verdicts from cancel_overtaken(p_partitions, p_requests, v_verdicts);
    end if;
  end if;
  v_verdicts := charge_requests(p_partitions, p_requests, v_verdicts);
  perform write_requests(p_partitions, p_requests, v_verdicts);
  return v_verdicts;
end $$;

-- Step 1: decides the requests that are invalid, that the caller has refused, or whose id was
-- cancelled and is not decided yet.
create or replace function escapement.validate_requests(p_requests escapement.request[])
returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(now());
  c_ledger constant ledger := (select l from ledger l);
  v_verdicts verdict[] := '{}';
  v verdict;
  f record;
begin
  for f in
    select r.ord, r.refused, r.refused_for, r.max_attempts, c.*, e.*,
           key_of(k, r.tenant, r.subject) as key_hash,
           case when k.topics is not null then coalesce(r.due, c_now) end as record_due
    from unnest(p_requests) r left join kind k on k.name = r.kind
      cross join lateral validate_request(r, k, c_ledger, c_now) c
      left join lateral (
        select e.cancelled, conflict_of(r, e.tenant, e.kind, e.subject, e.content_type, e.value)
        from enqueued e
        where e.cancelled and e.source || chr(1) || e.event_id = r.source || chr(1) || r.event_id
          and r.cancelled is not true and e.retry_of is null and c.namespace = namespace_of(e)
        limit 1) e(cancelled, conflict) on true
  loop
    -- Only a faulty caller can send these.
    if f.refused not in ('invalid', 'oversize') or f.max_attempts not between 1 and 1000 then
      raise exception 'escapement: admit() got an impossible decision or number of attempts'
        using errcode = 'ES002';
    end if;
    v.decision := coalesce(f.refused, case when f.fault is not null then 'invalid'
      when f.conflict is not null then 'conflict' when f.cancelled then 'replay' end);
    v.reason := case
      when f.refused is not null then f.refused_for
      when f.fault is not null then f.fault
      when f.cancelled then f.conflict
      when f.obstacle = 'invalid' then 'type: this kind is retired'
      when f.obstacle = 'too_old' then 'time: before the replay window; an event without a time has'
        || ' that of its Kafka record'
    end;
    v.obstacle := f.obstacle;
    v.namespace := f.namespace;
    v.channels := f.channels;
    v.key_hash := f.key_hash;
    -- The tasks of a key share a slot, so the dispatcher that ends one can start the next.
    v.slot := coalesce(get_byte(uuid_send(f.key_hash), 0), f.slot);
    v.record_due := case when v.decision is null then from_micros(f.record_due) end;
    v.queue := f.queue;
    v.tries := f.tries;
    v_verdicts[f.ord] := v;
  end loop;
  return v_verdicts;
end $$;
