-- The three ways into admission. Each turns its arguments into values of the type "request".

-- Null unless the header has W3C's format. A malformed header does not make its request invalid.
create or replace function escapement.valid_traceparent(header text) returns text
language sql immutable parallel safe
-- Counts in the regular expression would be several times slower.
return case when header like '00-' || repeat('_', 32) || '-' || repeat('_', 16) || '-__'
             and header ~ '^00-[0-9a-f]+-[0-9a-f]+-[0-9a-f]+$' then header end;

-- Null unless it is short and printable ASCII. Budgets don't count it.
create or replace function escapement.valid_baggage(header text) returns text
language sql immutable parallel safe
return case when octet_length(header) <= 1024 and header ~ '^[ -~]+$' then header end;

-- Decides every record of a batch, and writes intents, tasks, budgets, positions and receipts in
-- one transaction. Returns one row per record, in batch order. If another process has moved a
-- position, it changes nothing, and returns one row 'fenced' for each such partition. The reason is
-- then the partition's index, from 1. A record without a position gets no receipt.
--
-- It takes an array for each field, because drivers send arrays in binary form. Call it with named
-- arguments. Lock order: positions, identities (sorted), the global budget, the tenants' budgets
-- (sorted).
drop function if exists escapement.admit(text[], uuid[], int[], bigint[], bigint[], int[], int[],
  bigint[], text[], text[], text[], text[], text[], text[], text[], bigint[], bigint[], bigint[],
  int[], text[], bytea[], bytea[], text[]),
  escapement.admit(text[], uuid[], int[], bigint[], bigint[], int[], int[], bigint[], text[], text[],
  text[], text[], text[], text[], text[], bigint[], bigint[], bigint[], int[], text[], bytea[],
  bytea[], text[], text[]),
  escapement.admit(text[], uuid[], int[], bigint[], bigint[], int[], int[], bigint[], text[], text[],
  text[], text[], text[], text[], text[], bigint[], bigint[], bigint[], int[], text[], bytea[],
  bytea[], text[], text[], boolean);
create or replace function escapement.admit(
  -- the partitions of the batch
  p_topics text[], p_topic_ids uuid[], p_partitions int[], p_expected bigint[], p_next bigint[],
  p_epochs int[],
  -- the records; the caller has already decided those with p_refused
  p_position int[], p_offset bigint[], p_refused text[], p_reason text[],
  p_namespace text[], p_event_id text[], p_tenant text[], p_kind text[], p_subject text[],
  p_issued bigint[], p_due bigint[], p_expires bigint[], p_max_attempts int[],
  p_content_type text[], p_value bytea[], p_envelope bytea[],
  -- by partition: null, 'global' or 'tenant'; see fit_requests()
  p_hold text[] default null,
  -- by record
  p_traceparent text[] default null,
  -- whether late requests are deferred; the caller must then call release_deferred()
  p_defer boolean default false,
  -- by record
  p_baggage text[] default null)
returns table (decision text, reason text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_fenced constant int[] :=
    advance_positions(p_topics, p_topic_ids, p_partitions, p_expected, p_next, p_epochs);
  v_partitions batch_partition[] := '{}';
  v_requests request[] := '{}';
  v_decisions text[];
  v_reasons text[];
  p batch_partition;
  r request;
begin
  if cardinality(c_fenced) > 0 then
    return query select 'fenced', f::text from unnest(c_fenced) f;
    return;
  end if;
  for i in 1 .. cardinality(p_partitions) loop
    p.topic := p_topics[i];
    p.topic_id := p_topic_ids[i];
    p.partition := p_partitions[i];
    p.next_offset := p_next[i];
    p.hold := p_hold[i];
    v_partitions[i] := p;
  end loop;
  for i in 1 .. coalesce(cardinality(p_offset), 0) loop
    r.ord := i;
    r.partition_index := p_position[i];
    r.record_offset := p_offset[i];
    r.envelope := p_envelope[i];
    r.refused := p_refused[i];
    r.refused_for := p_reason[i];
    r.source := p_namespace[i];
    r.event_id := p_event_id[i];
    r.tenant := p_tenant[i];
    r.kind := p_kind[i];
    r.subject := p_subject[i];
    r.issued := p_issued[i];
    r.due := p_due[i];
    r.expires := p_expires[i];
    r.max_attempts := p_max_attempts[i];
    r.content_type := p_content_type[i];
    r.value := p_value[i];
    r.traceparent := valid_traceparent(p_traceparent[i]);
    r.baggage := valid_baggage(p_baggage[i]);
    v_requests[i] := r;
  end loop;

  if admit_fast(v_partitions, v_requests) then
    v_decisions := array_fill('accepted'::text, array[cardinality(v_requests)]);
  else
    select array_agg(v.decision order by v.ordinality), array_agg(v.reason order by v.ordinality)
      into v_decisions, v_reasons
    from unnest(admit_general(v_partitions, v_requests)) with ordinality v;
  end if;
  if p_defer and cardinality(v_requests) > 0 then
    perform defer_late_requests(v_partitions, v_requests, v_decisions);
  end if;
  return query select * from unnest(v_decisions, v_reasons);
end $$;
grant execute on function escapement.admit to escapement_ingest;

-- Submits one request from SQL. It is decided like a record of a requests topic, but the decision
-- is returned instead of sent as a receipt. Defaults: due now, no expiry, issued now. To repeat a
-- call whose answer was lost, pass the same p_issued and data each time.
--
-- Other admissions wait until the transaction ends, so it may be idle for at most 10 seconds.
drop function if exists escapement.submit(text, text, text, text, bytea, text, timestamptz,
  timestamptz, int, timestamptz, text),
  escapement.submit(text, text, text, text, bytea, text, timestamptz, timestamptz, int, timestamptz,
  text, text);
create or replace function escapement.submit(p_source text, p_id text, p_tenant text, p_kind text,
  p_value bytea, p_subject text default null, p_due timestamptz default null,
  p_expires timestamptz default null, p_max_attempts int default null,
  p_issued timestamptz default null, p_content_type text default null,
  p_traceparent text default null, p_baggage text default null)
returns table (decision text, reason text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  r request;
begin
  perform limit_idle();
  r.ord := 1;
  r.refused_for := tenant_fault(p_tenant);
  r.refused := case when r.refused_for is not null then 'invalid' end;
  r.source := p_source;
  r.event_id := p_id;
  r.tenant := p_tenant;
  r.kind := p_kind;
  r.subject := p_subject;
  r.issued := to_micros(coalesce(p_issued, now()));
  r.due := to_micros(p_due);
  r.expires := to_micros(p_expires);
  r.max_attempts := p_max_attempts;
  r.content_type := p_content_type;
  r.value := p_value;
  r.traceparent := valid_traceparent(p_traceparent);
  r.baggage := valid_baggage(p_baggage);
  -- The fast path fails if another transaction uses up a budget's room. The general path waits
  -- instead.
  return query select v.decision, v.reason from unnest(admit_general('{}', array[r])) v;
end $$;
grant execute on function escapement.submit to escapement_ingest, escapement_operator;

-- Admits enqueued requests like the records of a topic, and returns their decisions.
create or replace function escapement.admit_enqueued(p_requests escapement.enqueued[])
returns text[]
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(now());
  v_requests request[] := '{}';
  p batch_partition;
  r request;
  e enqueued;
begin
  p.topic := 'enqueue';
  p.partition := 0;
  p.hold := 'always';
  r.partition_index := 1;
  r.committed := true;
  r.envelope := '\xffffffff00000000'; -- of RecordEnvelope: no key and no headers
  foreach e in array p_requests loop
    r.ord := cardinality(v_requests) + 1;
    r.record_offset := e.id;
    r.source := e.source;
    r.event_id := e.event_id;
    r.tenant := e.tenant;
    r.kind := e.kind;
    r.subject := e.subject;
    -- A server clock that was set back does not make a request invalid.
    r.issued := least(to_micros(e.enqueued_at), c_now + 300000000);
    r.due := to_micros(e.due_at);
    r.expires := to_micros(e.expires_at);
    r.max_attempts := e.max_attempts;
    r.content_type := e.content_type;
    r.value := e.value;
    r.traceparent := e.traceparent;
    r.baggage := e.baggage;
    r.cancelled := e.cancelled;
    r.cancel_reason := e.cancel_reason;
    r.retry_of := e.retry_of;
    r.schedule := e.schedule;
    v_requests[r.ord] := r;
  end loop;
  begin
    if admit_fast(array[p], v_requests) then
      return array_fill('accepted'::text, array[cardinality(v_requests)]);
    end if;
  exception when unique_violation or serialization_failure then
    null; -- another admission was faster
  end;
  return array(select v.decision from unnest(admit_general(array[p], v_requests)) with ordinality v
               order by v.ordinality);
end $$;
