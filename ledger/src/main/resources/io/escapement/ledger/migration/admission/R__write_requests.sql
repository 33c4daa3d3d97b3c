-- Requests are read by subscript here, because unnest() would copy all payloads.

-- Writes the receipts, dispatch hints and dead letters of a batch whose tasks are written.
create or replace function escapement.write_receipts(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  insert into outbox (events)
  select string_agg(concat_ws(chr(10),
           case when r.partition_index is not null then
             receipt_line(v.decision, p.topic, p.partition, r.record_offset, r.tenant, r.kind,
               v.namespace, r.event_id, v.reason, t.states, v.retry_after) end,
           case when v.decision = 'accepted' then t.hints end,
           -- A delayed record's producer reads no receipts, so each refusal is a dead letter.
           case when v.decision = 'invalid' and r.partition_index is not null
                  or v.decision not in ('accepted', 'replay') and is_delayed_record(r.source, p.topic) then
             dead_letter_line(p.topic, p.partition, r.record_offset, coalesce(v.reason, v.decision), r.envelope,
               case when is_delayed(r.content_type) then dead_letter_value(r.source, r.value) else r.value end,
               greatest(l.max_payload_bytes, case when is_delayed_record(r.source, p.topic) then 1048576 end)) end),
         chr(10) order by v.ordinality)
  from ledger l, unnest(p_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r,
    lateral (select (p_partitions[r.partition_index]).*) p,
    lateral (
      select string_agg(concat(t.id, ':', t.state, ':', t.due), ',' order by t.id) as states,
             -- A task with a key gets its hint when it becomes the head.
             string_agg(hint_line(t.queue, t.id, t.tenant, t.slot, t.due), chr(10) order by t.id)
               filter (where v.key_hash is null and t.state < 'DONE') as hints
      from intent i cross join lateral (
        select t.id, s.state, t.queue, t.tenant, t.slot,
               to_micros(case when s.state < 'DONE' then
                 coalesce(t.due_at, case when t.state = 'SCHEDULED' then withheld_due(t.id) end) end) as due
        from task t, lateral (select case v.decision when 'replay' then state_of(t) else t.state end) s(state)
        where t.id >= i.first_task and t.id < i.first_task + i.task_count offset 0) t
      where i.id = v.intent and v.decision in ('accepted', 'replay')) t
  where v.decision <> 'held'
    and (r.partition_index is not null or v.decision = 'accepted' and v.key_hash is null)
  having count(*) > 0;
end $$;

-- Assigns a new task id to a failed request. The new task keeps the idempotency key, unless the
-- provider has rejected the call and would only repeat that answer. The new key depends on nothing
-- that a restore changes.
create or replace function escapement.add_retry(p_intent bigint) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  update intent i
  set retried = retried || first_task, first_task = nextval('task_id'), retry_key = (
    select case when exists (select from attempt where task_id = t.id and outcome = 'REJECTED')
             then idempotency_key(l.id, 'escapement:retry', k.key, i.issued_at, t.channel) else k.key end
    from ledger l, task t, coalesce(i.retry_key,
      case when t.id <= l.last_format1_task then l.id || '-' || t.id end,
      idempotency_key(l.id, i.namespace, i.event_id, i.issued_at, t.channel)) k(key)
    where t.id = i.first_task)
  where i.id = p_intent;
end $$;

-- Step 4: writes what follows from the decisions, apart from the budgets.
create or replace function escapement.write_requests(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(now());
  v_verdict verdict;
  v_keyed boolean := false;
  v_cancelled boolean := false;
  v_records boolean := false;
  v_retried_records bigint[];
begin
  -- A refusal leaves no identity behind.
  delete from intent
  where id = any(array(select intent from unnest(p_verdicts) with ordinality
                       where leader = ordinality and decision <> 'accepted'
                         and p_requests[ordinality].retry_of is null));
  for i in 1 .. cardinality(p_verdicts) loop
    v_verdict := p_verdicts[i];
    v_keyed := v_keyed or v_verdict.decision = 'accepted' and v_verdict.key_hash is not null;
    v_cancelled := v_cancelled or p_requests[i].cancelled;
    v_records := v_records or v_verdict.record_due is not null;
    if v_verdict.decision = 'accepted' and v_verdict.leader <> i then
      -- This request replaces its leader and reuses the intent's id. Other admissions still wait
      -- for the identity.
      v_verdict.decision := null;
      perform insert_intents(array[p_requests[i]], array[v_verdict]);
    elsif v_verdict.decision = 'accepted' and p_requests[i].retry_of is not null then
      perform add_retry(v_verdict.intent);
      if v_verdict.record_due is not null then
        v_retried_records := v_retried_records || v_verdict.intent;
      end if;
    elsif v_verdict.decision = 'replay' then
      update intent set last_issued_at = from_micros(p_requests[i].issued)
      where id = v_verdict.intent and last_issued_at < from_micros(p_requests[i].issued);
    end if;
  end loop;

  insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
    tries_left, max_attempts, expires_at, key_hash, schedule, record_due, record_key, record_topic)
  select i.first_task + c.ord - 1, v.intent, r.tenant, r.kind, c.name, v.queue, v.slot,
         octet_length(r.value), 'SCHEDULED',
         case when v.key_hash is null then from_micros(due_micros(r.due, r.issued, r.schedule, c_now)) end,
         v.tries, r.max_attempts, from_micros(r.expires), v.task_keys[c.ord], r.schedule, v.record_due, v.record_key,
         v.record_topic
  from unnest(p_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r,
    lateral (select first_task from intent where id = v.intent offset 0) i,
    unnest(v.channels) with ordinality c(name, ord)
  where v.decision = 'accepted';
  if v_keyed then
    perform append_to_keys(p_requests, p_verdicts);
  end if;
  if v_cancelled then
    perform cancel_locked(array_agg(t.id), array_agg(p_requests[v.ordinality].cancel_reason), null, false)
    from unnest(p_verdicts) with ordinality v, lateral (
      select generate_series(first_task, first_task + task_count - 1) from intent where id = v.intent) t(id)
    where v.decision = 'accepted' and p_requests[v.ordinality].cancelled having count(*) > 0;
  end if;
  -- A cancellation by key may have overtaken the retry of a record.
  if v_retried_records is not null then
    perform cancel_locked(array_agg(first_task), null) from intent
    where id = any(v_retried_records) and is_withdrawn(retried[cardinality(retried)]) having count(*) > 0;
  end if;

  insert into intent_source (source, event_id, intent_id)
  select r.source, r.event_id, v.intent
  from unnest(p_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r
  where r.source <> v.namespace and v.decision in ('accepted', 'replay') and v.intent is not null
  order by 1, 2, 3 on conflict do nothing;

  if v_records and p_partitions[1].topic_id is not null then
    p_verdicts := note_delayed_records(p_partitions, p_requests, p_verdicts);
  end if;
  perform write_receipts(p_partitions, p_requests, p_verdicts);
  -- The caller of submit() gets the decision as its answer.
  if cardinality(p_partitions) > 0 then
    perform record_refusals(p_partitions[1].topic_id is null, array_agg(v.decision),
      array_agg(v.reason), array_agg(r.source), array_agg(r.event_id), array_agg(r.kind))
    from unnest(p_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r
    where v.decision not in ('accepted', 'replay', 'held')
      and (v.decision not in ('tenant_full', 'global_full') or is_delayed(r.content_type)) having count(*) > 0;
  end if;
  if p_partitions[1].topic_id is not null then
    -- A held partition goes back to its first held record. For other partitions, the hold is cleared.
    update ingest_position x
    set position = coalesce(h.record_offset, x.position), held_for = h.reason,
        held_since = case when h.record_offset is not null then coalesce(x.held_since, clock_timestamp()) end
    from unnest(p_partitions) with ordinality p left join (
      select distinct on (r.partition_index) r.partition_index, r.record_offset, v.reason
      from unnest(p_verdicts) with ordinality v, lateral (select (p_requests[v.ordinality]).*) r
      where v.decision = 'held' order by r.partition_index, r.ord
    ) h on h.partition_index = p.ordinality
    where x.topic_id = p.topic_id and x.partition = p.partition
      and (h.record_offset is not null or x.held_since is not null);
  end if;
end $$;
