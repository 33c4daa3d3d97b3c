-- Writes the receipts, dispatch hints and dead letters of a batch whose tasks are written.
create or replace function escapement.write_receipts(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  insert into outbox (events)
  select string_agg(concat_ws(chr(10),
           case when u.partition_index is not null then
             receipt_line(u.decision, p.topic, p.partition, u.record_offset, u.tenant, u.kind,
               u.namespace, u.event_id, u.reason, t.states, u.retry_after) end,
           case when u.decision = 'accepted' then t.hints end,
           case when u.decision = 'invalid' and u.partition_index is not null then
             dead_letter_line(p.topic, p.partition, u.record_offset, u.reason, u.envelope, u.value,
               l.max_payload_bytes) end),
         chr(10) order by u.ord)
  from ledger l, unnest(p_requests, p_verdicts) u
    cross join lateral (select (p_partitions[u.partition_index]).*) p
    cross join lateral (
      select string_agg(concat(t.id, ':', t.state, ':', t.due), ',' order by t.id) as states,
             string_agg(hint_line(t.queue, t.id, t.tenant, t.slot, t.due), chr(10) order by t.id)
               as hints
      from intent i cross join lateral (
        select t.id, t.state, t.queue, t.tenant, t.slot, to_micros(
                 coalesce(t.due_at, (select d.due_at from deferred d where d.task_id = t.id))) as due
        from task t where t.id >= i.first_task and t.id < i.first_task + i.task_count offset 0) t
      where i.id = u.intent and u.decision in ('accepted', 'replay')) t
  where u.decision <> 'held' and (u.partition_index is not null or u.decision = 'accepted')
  having count(*) > 0;
end $$;
revoke all on function escapement.write_receipts from public;

-- Step 4: writes what follows from the decisions, apart from the budgets.
create or replace function escapement.write_requests(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_verdicts escapement.verdict[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(now());
  v verdict;
begin
  -- A refusal leaves no identity behind.
  delete from intent
  where id = any(array(
    select intent from unnest(p_requests, p_verdicts) where leader = ord and decision <> 'accepted'));
  for i in 1 .. cardinality(p_verdicts) loop
    v := p_verdicts[i];
    if v.decision = 'accepted' and v.leader <> i then
      -- It takes the place of its leader, with the same id. Others still wait for the identity.
      v.decision := null;
      perform insert_intents(array[p_requests[i]], array[v]);
    elsif v.decision = 'replay' then
      update intent set last_issued_at = from_micros(p_requests[i].issued)
      where id = v.intent and last_issued_at < from_micros(p_requests[i].issued);
    end if;
  end loop;

  insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
    tries_left, max_attempts, expires_at)
  select i.first_task + c.ord - 1, u.intent, u.tenant, u.kind, c.name, u.queue, u.slot,
         octet_length(u.value), 'SCHEDULED', from_micros(greatest(u.due, c_now)), u.tries,
         u.max_attempts, from_micros(u.expires)
  from unnest(p_requests, p_verdicts) u
    cross join lateral (select first_task from intent where id = u.intent offset 0) i
    cross join lateral unnest(u.channels) with ordinality c(name, ord)
  where u.decision = 'accepted';

  insert into intent_source (source, event_id, intent_id)
  select source, event_id, intent from unnest(p_requests, p_verdicts)
  where source <> namespace and decision in ('accepted', 'replay')
  order by 1, 2, 3 on conflict do nothing;

  perform write_receipts(p_partitions, p_requests, p_verdicts);
  -- The caller of submit() gets the decision as its answer.
  if cardinality(p_partitions) > 0 then
    perform record_refusals(p_partitions[1].topic_id is null, array_agg(decision),
      array_agg(reason), array_agg(source), array_agg(event_id), array_agg(kind))
    from unnest(p_requests, p_verdicts) where decision not in ('accepted', 'replay', 'held')
    having count(*) > 0;
  end if;
  if p_partitions[1].topic_id is not null then
    perform hold_positions(array_agg(p.topic_id), array_agg(p.partition),
      array_agg(h.record_offset), array_agg(h.reason))
    from unnest(p_partitions) with ordinality p left join (
      select distinct on (partition_index) partition_index, record_offset, reason
      from unnest(p_requests, p_verdicts) where decision = 'held' order by partition_index, ord
    ) h on h.partition_index = p.ordinality;
  end if;
end $$;
revoke all on function escapement.write_requests from public;
