-- The data of a Kafka channel's task is its record, as JSON; the Java class RecordJson reads the same.

-- Whether ingest has made a request from a record of one of the two delayed topics.
create or replace function escapement.is_delayed(content_type text) returns boolean
language sql immutable parallel safe
return content_type = 'application/vnd.escapement.delayed+json';

-- The same for a request of the topic p_topic that ingest may have refused, and so has no content type.
create or replace function escapement.is_delayed_record(p_source text, p_topic text) returns boolean
language sql immutable parallel safe
return p_source = '/' || p_topic and (p_topic like '%.later' or p_topic like '%.delayed');

create or replace function escapement.no_kafka_channel(p_name text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return coalesce(lack_of_kafka('publishing'), format(
    'channel: there is no Kafka channel %L; an operator defines it with %s', cut(p_name, 128),
    case when p_name = 'kafka' then 'define_kafka_channel(), or with: escapement setup APPLICATION --topic TOPIC'
         else 'define_kafka_channel()' end));
end $$;

-- Null if the request's data is not JSON.
create or replace function escapement.record_of(p_content_type text, p_value bytea) returns jsonb
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return convert_from(event_data(p_content_type, p_value), 'UTF8')::jsonb;
exception when data_exception or program_limit_exceeded then
  return null;
end $$;

-- The bytes of the member p_name, or of the one with the suffix _base64. Raises an error if it is malformed.
create or replace function escapement.record_bytes(p_object jsonb, p_name text) returns bytea
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_text constant jsonb := nullif(p_object -> p_name, 'null');
  c_coded constant jsonb := nullif(p_object -> (p_name || '_base64'), 'null');
begin
  if jsonb_typeof(coalesce(c_text, c_coded)) <> 'string' or c_text is not null and c_coded is not null then
    raise exception 'give either % or %_base64, as a string', p_name, p_name using errcode = '22023';
  end if;
  return coalesce(convert_to(c_text #>> '{}', 'UTF8'), decode(c_coded #>> '{}', 'base64'));
end $$;

-- Kafka's topics, and Escapement's with the default prefix. Ingest and dispatchers check any other prefix.
create or replace function escapement.is_own_topic(topic text) returns boolean
language sql immutable parallel safe
return topic ~ '^(__|escapement\.|escapement-views-)';

-- Why the record of a request is invalid; null if it is valid. A request without data only cancels
-- the record with the same subject.
create or replace function escapement.record_fault(p_channel text, p_topics text[], p_subject text,
  p_content_type text, p_value bytea) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_record constant jsonb := record_of(p_content_type, p_value);
  c_topic constant text := c_record ->> 'topic';
  v_header jsonb;
  v_bytes bytea;
begin
  if p_value = '' and p_subject is not null then
    return null;
  elsif jsonb_typeof(c_record -> 'topic') is distinct from 'string' then
    return 'data: not a record like {"topic": "orders", "key": "17", "value": "paid"}';
  elsif c_record - '{topic, partition, key, key_base64, value, value_base64, headers}'::text[] <> '{}' then
    return 'data: a record has only topic, partition, key, key_base64, value, value_base64 and headers';
  elsif c_topic !~ '^[A-Za-z0-9._-]+$' or length(c_topic) > 249 or c_topic in ('.', '..') then
    return 'topic: a name has letters, digits, ".", "_" and "-", 1 to 249 of them';
  elsif is_own_topic(c_topic) then
    return format('topic: %s belongs to Escapement or Kafka; choose another', c_topic);
  elsif not exists (select from unnest(p_topics) t where covers_kind(t, c_topic)) then
    return format('topic: the channel %s may not write %s; an operator can allow it with define_kafka_channel()%s',
      p_channel, c_topic, case when p_channel = 'kafka' then ', or with: escapement setup APPLICATION --topic ' || c_topic end);
  elsif (c_record -> 'partition')::text !~ '^([0-9]{1,9}|null)$' then
    return 'partition: must be a whole number from 0 on';
  elsif jsonb_typeof(c_record -> 'headers') not in ('array', 'null') then
    return 'headers: must be an array like [{"name": "a", "value": "b"}]';
  end if;
  v_bytes := record_bytes(c_record, 'key');
  v_bytes := record_bytes(c_record, 'value');
  for i in 0 .. coalesce(jsonb_array_length(nullif(c_record -> 'headers', 'null')), 0) - 1 loop
    v_header := c_record #> array['headers', i::text];
    v_bytes := record_bytes(v_header, 'value');
    if record_bytes(v_header, 'name') is null
       or v_header - '{name, name_base64, value, value_base64}'::text[] <> '{}' then
      return 'headers: each must be like {"name": "a", "value": "b"}';
    end if;
  end loop;
  return null;
exception when data_exception then
  return 'data: ' || sqlerrm;
end $$;

-- The hash of a record's topic and key; null without a key. It is odd, like enqueued_key_hash().
create or replace function escapement.record_key_hash(p_tenant text, p_kind text, p_topic text, p_key bytea)
returns bigint
language sql stable parallel safe
return hashtextextended(encode(p_key, 'hex'), hashtextextended(concat_ws(chr(1), p_tenant, p_kind, p_topic), 0)) | 1;

-- record_key_hash() of a valid record.
create or replace function escapement.record_key_of(p_tenant text, p_kind text, p_content_type text,
  p_value bytea) returns bigint
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_record constant jsonb := record_of(p_content_type, p_value);
begin
  return record_key_hash(p_tenant, p_kind, c_record ->> 'topic', record_bytes(c_record, 'key'));
end $$;

-- The topic and the key of a record, for people. A binary key is "base64:" and its Base64. It reads no
-- table, and views call it with their reader's rights.
create or replace function escapement.internal_record_target(p_content_type text, p_value bytea) returns text[]
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
declare
  c_record constant jsonb := record_of(p_content_type, p_value);
begin
  return array[c_record ->> 'topic', coalesce(c_record ->> 'key', 'base64:' || (c_record ->> 'key_base64'))];
end $$;
grant execute on function escapement.internal_record_target to public, escapement_operator, escapement_reader;

-- The hashes of the keys that a person can mean by p_key.
create or replace function escapement.record_keys_named(p_tenant text, p_kind text, p_topic text, p_key text)
returns bigint[]
language sql stable parallel safe
return array[escapement.record_key_hash(p_tenant, p_kind, p_topic, convert_to(p_key, 'UTF8')),
  case when p_key ~ '^base64:([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$'
    then escapement.record_key_hash(p_tenant, p_kind, p_topic, decode(substr(p_key, 8), 'base64')) end];

-- The target topic of a task; null if it is not a record.
create or replace function escapement.record_topic_of(t escapement.task) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if t.record_topic is not null or t.record_due is null then
    return t.record_topic;
  end if;
  return (select record_of(content_type, value) ->> 'topic' from intent where id = t.intent_id);
end $$;

-- The value that a delayed record had, for its dead letter. On the topic "delayed", only a cancellation
-- has none.
create or replace function escapement.dead_letter_value(p_source text, p_value bytea) returns bytea
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return case when p_value <> '' then coalesce(record_bytes(convert_from(p_value, 'UTF8')::jsonb, 'value'),
    case when p_source not like '%.later' then ''::bytea end) end;
exception when data_exception or program_limit_exceeded then
  return p_value; -- another request with that content type
end $$;

-- Remembers the records among some tasks that have just failed, for problems().
create or replace function escapement.note_failed_records(p_tasks bigint[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  insert into failed_record (task_id, topic)
  select t.id, record_topic_of(t) from task t
  where t.id = any(p_tasks) and t.state = 'FAILED' and t.record_due is not null and not t.cancel_requested
  on conflict do nothing;
end $$;
