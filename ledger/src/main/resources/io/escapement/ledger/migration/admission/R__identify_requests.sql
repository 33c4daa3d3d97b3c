-- Inserts an intent for each undecided request without an obstacle, unless its identity has one,
-- and returns their ids. Of several requests with one identity, the first wins. The unique
-- index decides between concurrent admissions.
create or replace function escapement.insert_intents(p_requests escapement.request[],
  p_verdicts escapement.verdict[]) returns bigint[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_inserted bigint[];
begin
  with added as (
    insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task,
      task_count, content_type, value, issued_at, last_issued_at, traceparent, baggage)
    select coalesce(r.intent, r.id), r.namespace, r.event_id, r.tenant, r.kind, r.subject, r.slot,
           r.id, cardinality(r.channels), r.content_type, r.value, from_micros(r.issued),
           from_micros(r.issued), r.traceparent, r.baggage
    -- Ids are assigned in batch order. Identities are locked in sorted order.
    from (select *, case when cardinality(channels) <= 1 then coalesce(intent, nextval('task_id'))
                         else task_ids(cardinality(channels)) end as id
          from unnest(p_requests, p_verdicts) where decision is null and obstacle is null) r
    order by r.namespace, r.event_id, r.ord
    on conflict (namespace, event_id) do nothing
    returning id
  )
  select array_agg(id) into v_inserted from added;
  return v_inserted;
end $$;

-- Step 2: decides the requests whose identity is known from an earlier batch, and the new ones that
-- have an obstacle. Each other request gets an intent. write_requests() deletes it if the request
-- is refused.
create or replace function escapement.identify_requests(p_requests escapement.request[],
  p_verdicts escapement.verdict[]) returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_rounds constant int := 5;
  v_verdicts verdict[] := p_verdicts;
  v_inserted bigint[] := '{}';
  v_leaders int[]; -- by index in v_inserted
  v_replayed bigint[];
  v_latest bigint; -- when the latest replay was issued
  v_vanished boolean; -- forget() has deleted an intent that this call relies on
  v verdict;
  f record;
begin
  for v_round in 1 .. c_rounds loop
    -- Sorted, so that width_bucket() is a binary search.
    v_inserted := array(select unnest(v_inserted || insert_intents(p_requests, p_verdicts)) order by 1);
    v_leaders := '{}';
    v_replayed := '{}';
    v_vanished := false;
    for f in
      select u.ord, i.id, n.inserted, i.first_task = u.retry_of as retries,
             case when n.inserted is null and i.id is not null then
               conflict_of(p_requests[u.ord], i.tenant, i.kind, i.subject, i.content_type, i.value)
             end as conflict
      from unnest(p_requests, p_verdicts) u left join lateral (
        select * from intent i where i.namespace = u.namespace and i.event_id = u.event_id
        offset 0) i on true
        left join lateral (select b from width_bucket(i.id, v_inserted) b where v_inserted[b] = i.id)
          n(inserted) on true
      where u.decision is null order by u.ord
    loop
      v := p_verdicts[f.ord];
      v.intent := f.id;
      if f.id is null then
        v.decision := v.obstacle;
        v_vanished := v_vanished or v.obstacle is null;
      elsif f.inserted is not null then
        v.leader := coalesce(v_leaders[f.inserted], case when v.obstacle is null then f.ord end);
        v_leaders[f.inserted] := v.leader;
      elsif f.conflict is null then
        -- An operator's retry stays undecided, because it needs a new task.
        v.leader := case when f.retries then f.ord end;
        v.decision := case when v.leader is null then 'replay' end;
        v.reason := null;
        v_replayed := v_replayed || f.id;
        v_latest := greatest(v_latest, p_requests[f.ord].issued);
      else
        v.decision := 'conflict';
        v.reason := f.conflict;
      end if;
      v_verdicts[f.ord] := v;
    end loop;
    exit when not v_vanished;
  end loop;

  -- write_requests() updates the intents of replays. They are locked here, because identities are
  -- locked before budgets.
  if cardinality(v_replayed) > 0 and not v_vanished then
    perform from intent i where i.id = any(v_replayed) and i.last_issued_at < from_micros(v_latest)
    order by i.namespace || '', i.event_id for update; -- sorted, not read from the whole index
    v_vanished := exists (select from unnest(v_replayed) r(id)
                          where not exists (select from intent i where i.id = r.id offset 0));
  end if;
  if v_vanished then
    raise exception 'escapement: identities were deleted during their admission'
      using errcode = '40001';
  end if;
  return v_verdicts;
end $$;
