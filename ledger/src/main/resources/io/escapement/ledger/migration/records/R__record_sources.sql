-- A cancellation or replacement that was in Kafka before a record's due time must win, in whichever
-- partition it is. So a record with an id is not claimed until ingest has read its whole topic up to
-- that time. And because partitions are read at different speeds, a record can be admitted after the
-- one that replaces it; latest_record remembers that one. See docs/internals/publishing.md.

-- How long a due record waits for ingest at most.
create or replace function escapement.longest_read_wait() returns interval
language sql immutable parallel safe
return interval '5 minutes';

-- Since when a record has waited for ingest. That begins with its first claim, and not at its due time,
-- because after an outage ingest needs its time too.
create or replace function escapement.read_wait_start(t escapement.task) returns timestamptz
language sql stable parallel safe
return case when t.record_waits_since >= t.record_due then t.record_waits_since else now() end;

-- The partition that a due record waits for, or -1 if none is known; null if it does not wait. A
-- record without a delay can't be cancelled before its due time.
create or replace function escapement.unread_partition(t escapement.task) returns int
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (select coalesce(case when s.read_until < t.record_due then coalesce(s.behind, -1) end, (
            select l.partition from latest_record l
            where l.key_hash = t.key_hash and l.pending and l."offset" >= (
              select position from ingest_position p where (p.topic_id, p.partition) = (l.topic_id, l.partition))
            limit 1))
          from (select namespace, issued_at from intent where id = t.intent_id offset 0) i
            join record_source s on s.source = i.namespace
          where t.record_due > i.issued_at and read_wait_start(t) > now() - longest_read_wait());
end $$;

-- The known record that was sent after one with the same id. Within a partition the offsets decide,
-- and otherwise the timestamps.
create or replace function escapement.later_record(p_key uuid, p_topic_id uuid, p_partition int,
  p_offset bigint, p_issued bigint) returns setof escapement.latest_record
language sql stable
begin atomic
  select * from escapement.latest_record l
  where l.key_hash = p_key and not l.pending
    and case when (l.topic_id, l.partition) = (p_topic_id, p_partition) then l."offset" > p_offset
             else l.issued > p_issued end
  limit 1;
end;

-- Whether a record is a dead letter that was sent again. It has the id and the time of its original.
create or replace function escapement.is_resent(p_event_id text, p_partition int, p_offset bigint) returns boolean
language sql stable parallel safe
return not starts_with(p_event_id || '-', concat(p_partition, '-', p_offset, '-'));

-- A record's origin: the array [partition, offset, timestamp] of its first sending, parsed from its id.
-- p_issued can be later than that timestamp, because ingest moves an old one forward so that the record
-- is not refused as too old. A record from SQL or a request has only p_issued. The partition is null if
-- the topic was ever deleted and recreated: offsets then restart, and no longer show the order.
create or replace function escapement.origin_of(p_source text, p_event_id text, p_issued bigint) returns bigint[]
language sql stable parallel safe
begin atomic
  select array[
    (select m[1]::bigint from escapement.ingest_position where topic = substr(p_source, 2)
     having count(distinct topic_id) = 1),
    m[2]::bigint, least(m[3]::bigint * 1000, p_issued)]
  from regexp_match(case when escapement.is_delayed_record(p_source, substr(p_source, 2)) then p_event_id end,
    '^([0-9]{1,9})-([0-9]{1,18})(?:-([0-9]{1,15})|--1)?$') m;
end;

-- Compares two origins. Within a partition the offsets decide, because timestamps can be equal.
create or replace function escapement.is_sent_after(p_one bigint[], p_other bigint[]) returns boolean
language sql immutable parallel safe
return case when p_one[1] = p_other[1] then p_one[2] > p_other[2]
            else (p_one[3], p_one[2]) > (p_other[3], p_other[2]) end;

-- The identity of a stored record or cancellation of a key that was sent after p_origin; null if none is known.
create or replace function escapement.stored_after(p_key uuid, p_kind text, p_origin bigint[]) returns text
language plpgsql stable set search_path = escapement, pg_temp set enable_bitmapscan = off set jit = off as $$
begin
  return (select i.namespace || '|' || i.event_id
          from ((select (t).intent_id from key_predecessors(p_key, p_kind) limit 1)
                union all
                select (select intent_id from task where id = h.task_id)
                from (select task_id from head_of(p_key)
                      union all
                      -- The latest cancellation that never became the head; see track_keyed_task().
                      (select task_id from keyed_task where key_hash = p_key and head_since is not null and position < 0
                       order by position limit 1)) h) k(id),
            lateral (select * from intent where id = k.id offset 0) i
          where is_sent_after(origin_of(i.namespace, i.event_id, to_micros(i.issued_at)), p_origin) limit 1);
end $$;

-- Cancels the undecided records that a later one has overtaken. They lose their key, so that they
-- replace nothing. A later replacement in this batch may yet be refused, so the record only yields to
-- it. It locks the budgets, so that concurrent admissions see each other's records.
create or replace function escapement.cancel_overtaken(p_partitions escapement.batch_partition[],
  inout requests escapement.request[], inout verdicts escapement.verdict[])
language plpgsql set search_path = escapement, pg_temp as $$
declare
  r request;
  v verdict;
  f record;
begin
  perform lock_budgets();
  for f in
    with batch as materialized (
      select u.ord, u.key_hash, u.kind, u.partition_index, u.record_offset, u.issued, u.source, u.event_id,
             u.cancelled, resent, case when resent then origin_of(u.source, u.event_id, u.issued)
               else array[p_partitions[u.partition_index].partition, u.record_offset, u.issued] end as origin
      from unnest(requests, verdicts) u,
        is_resent(u.event_id, p_partitions[u.partition_index].partition, u.record_offset) resent
      where u.decision is null and u.obstacle is null and u.key_hash is not null and is_delayed(u.content_type)
        and p_partitions[u.partition_index].topic_id is not null
    ),
    compared as (
      select *, is_sent_after(first_value(origin) over w, origin)
                  and (resent or first_value(partition_index) over w <> partition_index) as yields,
             first_value(issued) over w as last_issued,
             first_value(case when cancelled then source || '|' || event_id end) over w as last_cancellation
      from batch window w as (partition by key_hash order by origin[3] desc, origin[2] desc, ord)
    )
    select b.ord, b.yields, b.last_issued,
           coalesce(l.source || '|' || l.event_id, case when b.yields then b.last_cancellation end,
             case when b.resent then stored_after(b.key_hash, b.kind, b.origin) end) as later
    from compared b
      left join lateral later_record(b.key_hash, p_partitions[b.partition_index].topic_id,
        p_partitions[b.partition_index].partition, b.record_offset, b.issued) l on true
  loop
    continue when f.later is null and not f.yields;
    r := requests[f.ord];
    v := verdicts[f.ord];
    v.yields := f.yields;
    if f.later is not null then
      r.cancelled := true;
      r.cancel_reason := 'replaced by ' || f.later;
      v.reason := 'already ' || r.cancel_reason;
      v.key_hash := null;
    else
      -- compare_with_predecessors() orders by "issued", so that must be earlier too.
      r.issued := least(r.issued, f.last_issued - 1);
    end if;
    requests[f.ord] := r;
    verdicts[f.ord] := v;
  end loop;
end $$;

-- What the receipt of an accepted record with an id says about the id's earlier record. The
-- replacements of the batch are written. p_ahead is a task that it has cancelled outside its turn.
create or replace function escapement.replacement_text(v escapement.verdict, p_cancels boolean, p_ahead bigint)
returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_verb constant text := case when p_cancels then 'cancelled' else 'replaced' end;
  c_intent constant bigint := coalesce(v.rivals[1].intent, nullif(v.survivors[1].intent, v.intent));
  t record;
begin
  if c_intent is null and p_ahead is null then
    return 'nothing was ' || c_verb;
  elsif v.yields and v.survivors[1].intent = v.rivals[1].intent then
    return 'already ' || replaced_by(c_intent);
  end if;
  select x.id, state_of(x) as state, v.rivals[1].intent is not null or p_ahead is not null as replaced into t from task x
  where x.id = case when v.rivals[1].intent is null and p_ahead is not null then p_ahead
                    else (select first_task from intent where id = c_intent) end;
  return case
    when t.state = 'DONE' then format('nothing was %s: task %s is already published', c_verb, t.id)
    when t.replaced is not true then 'nothing was ' || c_verb
    when t.state in ('CANCELLED', 'FAILED') then format('%s task %s', c_verb, t.id)
    else format('task %s is being published, and is %s only if that fails', t.id, c_verb) end;
end $$;

-- Runs when the tasks of a batch with delayed records are written. Remembers the records with ids, and
-- returns the verdicts with the reasons for their receipts.
create or replace function escapement.note_delayed_records(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[]) returns escapement.verdict[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_with_ids int[];
  v_overtaken bigint[];
  v_overtakers text[];
  v_earlier_topic text;
  v_retargeted text;
  v_source text;
  p batch_partition;
  r request;
  v verdict;
begin
  select array_agg(intent), array_agg(reason) into v_overtaken, v_overtakers from unnest(p_verdicts) with ordinality
  where decision = 'accepted' and yields and reason is not null and p_requests[ordinality].value <> '';

  foreach r in array p_requests loop
    p := p_partitions[r.partition_index];
    continue when (is_delayed(r.content_type) and p.topic_id is not null) is not true;
    v := p_verdicts[r.ord];
    if v.decision in ('tenant_full', 'global_full') then
      v.reason := coalesce(v.reason, case v.decision
        when 'tenant_full' then format('tenant: the budget of %s is full; raise it with set_tenant()', r.tenant)
        else 'the ledger has no room for it; raise its budget with set_limits()' end);
    elsif v.decision = 'oversize' then
      v.reason := format('record as JSON: %s bytes, the limit is %s bytes; raise it with set_limits()',
        octet_length(r.value), (select max_payload_bytes from ledger));
    elsif v.decision = 'accepted' and v.key_hash is not null then
      v_with_ids := v_with_ids || r.ord;
      v.reason := replacement_text(v, r.value = '', coalesce(
        v_overtaken[array_position(v_overtakers, 'already replaced by ' || r.source || '|' || r.event_id)],
        (select replaced from latest_record
         where (key_hash, topic_id, partition, pending, "offset") = (v.key_hash, p.topic_id, p.partition, false, r.record_offset))));
      if v.rivals[1].intent <> v.survivors[1].intent then
        v_earlier_topic := (select record_topic_of(t) from task t
                            where id = (select first_task from intent where id = v.rivals[1].intent));
        if v_earlier_topic <> v.record_topic then
          v_source := r.source;
          v_retargeted := format('the record %s for %s has replaced one for %s, because both have the key %L',
            r.event_id, v.record_topic, v_earlier_topic, cut(r.subject, 255));
        end if;
      end if;
    end if;
    p_verdicts[r.ord] := v;
  end loop;
  if v_with_ids is null then
    return p_verdicts;
  end if;

  with noted as (
    insert into latest_record as l (key_hash, topic_id, partition, "offset", source, event_id, issued)
    select distinct on (1, 2, 3) p_verdicts[n].key_hash, p_partitions[p_requests[n].partition_index].topic_id,
           p_partitions[p_requests[n].partition_index].partition, p_requests[n].record_offset,
           p_requests[n].source, p_requests[n].event_id, p_requests[n].issued
    from unnest(v_with_ids) n order by 1, 2, 3, 4 desc
    on conflict (key_hash, topic_id, partition, pending) do update
    set "offset" = excluded."offset", event_id = excluded.event_id, issued = excluded.issued, replaced = null,
        seen_at = excluded.seen_at
    returning source
  )
  -- "delayed" may be read by an earlier release, which never reports how far it has read.
  insert into record_source (source, read_until)
  select distinct source, case when source like '%.later' then timestamptz 'epoch' end
  from noted n where not exists (select from record_source s where s.source = n.source)
  on conflict do nothing;
  if v_retargeted is not null then
    update record_source set retargeted = v_retargeted, retargeted_at = now() where source = v_source;
  end if;
  return p_verdicts;
end $$;

-- Notes the records with ids that a held partition has behind its position; they are admitted in their
-- turn. A cancellation cancels the stored record of its id now, which makes room.
create or replace function escapement.internal_read_records_ahead(p_topic_id uuid, p_partition int,
  p_offset bigint[], p_source text[], p_event_id text[], p_tenant text[], p_kind text[], p_subject text[],
  p_issued bigint[], p_cancels boolean[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
  c_position constant bigint := (
    select position from ingest_position where topic_id = p_topic_id and partition = p_partition for update);
  v_earlier rival;
  r record;
begin
  perform lock_budgets();
  for r in
    select u.*, key_of(k, u.tenant, u.subject) as key_hash
    from unnest(p_offset, p_source, p_event_id, p_tenant, p_kind, p_subject, p_issued, p_cancels)
        u("offset", source, event_id, tenant, kind, subject, issued, cancels)
      join kind k on k.name = u.kind and k.topics is not null
    where u."offset" >= c_position order by u."offset"
  loop
    continue when exists (select from later_record(r.key_hash, p_topic_id, p_partition, r."offset", r.issued))
      or is_resent(r.event_id, p_partition, r."offset")
        and stored_after(r.key_hash, r.kind, origin_of(r.source, r.event_id, r.issued)) is not null;
    v_earlier := case when r.cancels then find_predecessor(r.key_hash, r.kind) end;
    if v_earlier.bytes is not null then
      perform cancel_locked(array[v_earlier.task], array['replaced by ' || r.source || '|' || r.event_id], 'REPLACED');
    elsif v_earlier.waits_since is not null then
      insert into key_slip (key_hash, replaced) values (r.key_hash, v_earlier.task);
    end if;
    insert into latest_record as l (key_hash, topic_id, partition, "offset", source, event_id, issued, replaced, pending)
    values (r.key_hash, p_topic_id, p_partition, r."offset", r.source, r.event_id, r.issued,
      case when v_earlier.waits_since is not null then v_earlier.task end, not r.cancels)
    on conflict (key_hash, topic_id, partition, pending) do update
    set "offset" = excluded."offset", event_id = excluded.event_id, issued = excluded.issued,
        replaced = coalesce(excluded.replaced, l.replaced), seen_at = excluded.seen_at;
  end loop;
end $$;
grant execute on function escapement.internal_read_records_ahead to escapement_ingest;

-- For each topic of delayed records, when ingest should next find out how far it has read: at the due
-- time of a record with an id, to forget the rows of latest_record, or else for problems().
create or replace function escapement.record_source_checks()
returns table (source text, check_at timestamptz)
language sql stable
begin atomic
  select s.source, case when s.read_until is null then now() else least(s.read_until + interval '10 seconds',
           (select t.record_due from escapement.task t
            where t.key_hash is not null and t.record_due > s.read_until and t.state = 'SCHEDULED'
            order by t.record_due limit 1),
           (select greatest(l.seen_at, s.read_until) + interval '250 milliseconds' from escapement.latest_record l
            where l.source = s.source order by l.seen_at limit 1)) end
  from escapement.record_source s;
end;

-- record_source_checks() with the database's time. From the first call on, the records of p_topics wait
-- for them, also those that an earlier release has stored.
create or replace function escapement.internal_record_sources(p_topics text[])
returns table (topic text, check_at timestamptz, clock timestamptz)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_sort = off set enable_bitmapscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  insert into record_source (source)
  select '/' || t from unnest(p_topics) t
  where case when not exists (select from record_source where source = '/' || t)
          then exists (select from ingest_position p where p.topic = t) end
  on conflict do nothing;
  update record_source set read_until = 'epoch' where read_until is null;
  return query select substr(c.source, 2), c.check_at, clock_timestamp() from record_source_checks() c;
end $$;
grant execute on function escapement.internal_record_sources to escapement_ingest;

-- The caller has seen that a topic's partitions ended at the offsets p_ends, at the time p_at or later.
-- Returns whether ingest has reached them all, and then stores p_at.
create or replace function escapement.internal_records_read(p_topic text, p_topic_id uuid, p_partitions int[],
  p_ends bigint[], p_at timestamptz) returns boolean
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
  c_source constant text := '/' || p_topic;
  v_behind int;
  v_decided boolean;
  v_before timestamptz;
begin
  select min(u.partition) filter (where coalesce(greatest(p.position, p.read_ahead_to), 0) < u.end_offset),
         bool_and(coalesce(p.position, 0) >= u.end_offset) is not false
    into v_behind, v_decided
  from unnest(p_partitions, p_ends) u(partition, end_offset)
    left join ingest_position p on p.topic_id = p_topic_id and p.partition = u.partition;

  -- It waits for no admission, which may have locked both tables.
  select read_until into v_before from record_source where source = c_source for update skip locked;
  update record_source set behind = v_behind, read_until = case when v_behind is null then p_at else read_until end
  where source = c_source and v_before < p_at and (v_behind is null or v_behind is distinct from behind);
  if found and v_behind is null then
    -- Records that were put off for long need not wait that out. Distinct times keep their order.
    with waiting as materialized (
      select row_id, row_number() over (order by record_due desc, id desc) as later from (
        select ctid as row_id, id, record_due from task
        where key_hash is not null and state = 'SCHEDULED' and record_due > v_before and record_due <= p_at
          and attempt = 0 and due_at > now() + interval '100 milliseconds'
        order by record_due limit 20000 for update skip locked) t
    ),
    released as (
      update task t set due_at = now() - w.later * interval '1 microsecond' from waiting w where t.ctid = w.row_id
      returning task_hint(t) as hint
    )
    insert into outbox (events) select string_agg(hint, chr(10)) from released having count(*) > 0;
  end if;
  if v_decided then
    delete from latest_record where ctid = any(array(
      select ctid from latest_record where source = c_source and seen_at < p_at
      order by seen_at limit 10000 for update skip locked));
  end if;
  return v_behind is null;
end $$;
grant execute on function escapement.internal_records_read to escapement_ingest;
