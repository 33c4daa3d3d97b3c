-- The key of a request with a subject. The subjects of an application's records belong to its source, so
-- that it can't replace another's record. Operators and the producers of Kafka share theirs. A source
-- keeps a key that it has stored, also from an earlier release or other grants.
create or replace function escapement.subject_key(k escapement.kind, p_tenant text, p_subject text,
  p_source text, p_content_type text) returns uuid
language plpgsql stable set search_path = escapement, pg_temp set enable_bitmapscan = off set jit = off as $$
declare
  c_shared constant uuid := key_of(k, p_tenant, p_subject);
  c_own constant uuid := key_of(k, p_tenant, p_subject || chr(1) || p_source);
begin
  return case
    when k.topics is null or is_delayed(p_content_type) then c_shared
    when exists (select from head_of(c_own)) then c_own
    when p_source = (select (select namespace from intent where id = (select intent_id from task where id = h.task_id))
                     from head_of(c_shared) h) then c_shared
    when exists (select from source_grant where starts_with(p_source, prefix)) then c_own
    else c_shared end;
end $$;

-- Runs after validate_requests() if a batch has records. Sets each record's topic and keys, and flags
-- cancellations.
create or replace function escapement.prepare_records(inout requests escapement.request[],
  inout verdicts escapement.verdict[])
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_keys bigint[] := '{}';
  v_record jsonb;
  r request;
  v verdict;
begin
  for i in 1 .. cardinality(verdicts) loop
    v := verdicts[i];
    continue when v.record_due is null;
    r := requests[i];
    if v.key_hash is not null and is_delayed(r.content_type) is not true then
      v.key_hash := subject_key((select k from kind k where name = r.kind), r.tenant, r.subject, r.source, r.content_type);
    end if;
    if r.value = '' then
      r.cancelled := true;
      requests[i] := r;
    else
      v_record := record_of(r.content_type, r.value);
      v.record_topic := v_record ->> 'topic';
      v.record_key := record_key_hash(r.tenant, r.kind, v.record_topic, record_bytes(v_record, 'key'));
    end if;
    if v.record_key is not null then
      -- The records of a key share a slot, so one dispatcher gets their hints. first_of_key keeps a
      -- small record from overtaking one that waits for room.
      v.slot := (v.record_key >> 8) & 255;
      if v.key_hash is null then
        v_keys[i] := v.record_key;
        v.first_of_key := array_position(v_keys, v.record_key);
      end if;
    end if;
    verdicts[i] := v;
  end loop;
end $$;
