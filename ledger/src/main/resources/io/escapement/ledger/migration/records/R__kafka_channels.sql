-- Creates or changes a channel that publishes records to Kafka, and a kind with the same name for its
-- tasks. p_topics are the topics that later records may name: names, or prefixes followed by "*". Without
-- p_queue, the queue stays as it is.
create or replace function escapement.define_kafka_channel(p_name text, p_topics text[],
  p_queue text default null, p_reason text default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  k kind;
begin
  perform raise_fault(null, lack_of_kafka('a Kafka channel'));
  perform require_channel_name(p_name), require_kind_name(p_name);
  perform lock_name('kind', p_name), lock_channel(p_name);
  select * into k from kind where name = p_name;
  perform raise_fault('channel ' || p_name, case
    when k.topics is null and (k.name is not null or exists (select from channel where name = p_name))
      then 'another channel or kind has this name; choose another'
    when p_topics is null then 'name its topics, like ''{orders, shop.*}''' end);
  perform raise_fault('channel ' || p_name, case
    when (t ~ '^[A-Za-z0-9._-]{1,249}\*?$') is not true
      then format('%L is neither a topic nor a prefix followed by *', cut(t, 255))
    when is_own_topic(t) then t || ' belongs to Escapement or Kafka; remove it' end)
  from unnest(p_topics) t;
  -- A query fences the producer, so it need not wait for a call to end.
  perform store_channel(row(p_name, 'QUERYABLE', '50 milliseconds', '0', null, false));
  if k.name is null then
    k.name := p_name;
    k.channels := array[p_name];
    -- The lease is short, because a crash blocks the topics' readers until the query. The attempts
    -- leave three days to create a missing topic.
    k.lease := '10 seconds';
    k.max_attempts := 1000;
    -- The records of a transaction are queried together.
    k.backoff_jitter := 0;
    k := with_key_space(with_key_mode(k, 'REPLACE', null, null), null, p_shared => false);
  end if;
  k.topics := array(select unnest(p_topics));
  k.queue := coalesce(p_queue, k.queue);
  k.retired := false;
  perform store_kind(with_defaults(k));
  perform record_action('define_kafka_channel', p_name, p_reason, 'topics ' || array_to_string(k.topics, ', '));
end $$;
grant execute on function escapement.define_kafka_channel to escapement_operator;

-- The Kafka channels that the login may claim, with each queue in which their tasks can wait.
create or replace function escapement.internal_kafka_channels() returns table (channel text, queue text)
language sql stable security definer set search_path = escapement, pg_temp as $$
  select r.channel, r.queue from kind k join route r on r.kind = k.name
  where k.key_mode is not null and k.topics is not null and may_use_kind('claim', k.name);
$$;
grant execute on function escapement.internal_kafka_channels to escapement_dispatcher;

-- Returns p_name, or raises an error if no Kafka channel has this name.
create or replace function escapement.internal_require_kafka_channel(p_name text) returns text
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
begin
  perform raise_fault(null, no_kafka_channel(p_name))
  where not exists (select from kind where name = p_name and topics is not null);
  return p_name;
end $$;
grant execute on function escapement.internal_require_kafka_channel to escapement_app, escapement_operator;

-- enqueue() for a record: it is published after the caller's commit, at p_due or at once. A null key or
-- value stays null; the parameters with _bytes take binary ones. p_headers is like {"a": "b"}, or like
-- [{"name": "a", "value_base64": "AAE="}].
create or replace function escapement.publish(p_source text, p_id text, p_topic text, p_value text,
  p_key text default null, p_due timestamptz default null, p_headers json default null,
  p_tenant text default 'default', p_channel text default 'kafka', p_partition int default null,
  p_value_bytes bytea default null, p_key_bytes bytea default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  if json_typeof(p_headers) = 'object' then
    p_headers := (select json_agg(json_build_object('name', key, 'value', value) order by ordinality)
                  from json_each_text(p_headers) with ordinality);
  end if;
  perform enqueue(p_source, p_id, internal_require_kafka_channel(p_channel),
    json_strip_nulls(json_build_object('topic', coalesce(p_topic, ''), 'partition', p_partition,
      'key', p_key, 'key_base64', replace(encode(p_key_bytes, 'base64'), chr(10), ''),
      'value', p_value, 'value_base64', replace(encode(p_value_bytes, 'base64'), chr(10), ''),
      'headers', p_headers))::text, p_tenant, p_due);
end $$;
grant execute on function escapement.publish to escapement_app, escapement_operator;
