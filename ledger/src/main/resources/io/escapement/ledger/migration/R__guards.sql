-- Lets the server end the session if this transaction is idle for 10 seconds. Functions that people
-- call use it if they hold locks until the commit, so that a forgotten commit does not block
-- others.
create or replace function escapement.limit_idle() returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_value text := current_setting('idle_in_transaction_session_timeout');
begin
  if v_value::interval not between '1 millisecond' and '10 seconds' then
    -- Unlike "perform", an assignment needs no plan.
    v_value := set_config('idle_in_transaction_session_timeout', '10s', true);
  end if;
end $$;

-- Raises an error about an invalid argument, unless p_fault is null. p_subject may be null.
create or replace function escapement.raise_fault(p_subject text, p_fault text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if p_fault is not null then
    raise exception '%', concat_ws(': ', p_subject, p_fault) using errcode = '22023';
  end if;
end $$;

-- Raises an error that describes a violated constraint in a sentence. Operator functions use it,
-- because their callers don't know the tables.
create or replace function escapement.refuse(p_subject text, p_table text, p_constraint text)
returns void
language sql stable set search_path = escapement, pg_temp as $$
  select raise_fault(p_subject, coalesce((
    select obj_description(oid, 'pg_constraint') from pg_constraint
    where conrelid = p_table::regclass and conname = p_constraint), p_constraint));
$$;

-- Raises an error unless a queue, kind, channel, tenant or outcome with this name exists.
create or replace function escapement.require_known(p_scope text, p_name text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  perform raise_fault(null,
    format('there is no %s %s', coalesce(cut(p_scope, 255), 'null'), coalesce(cut(p_name, 255), 'null')))
  where case p_scope
    when 'queue' then exists (select from route where queue = p_name)
    when 'kind' then exists (select from kind where name = p_name)
    when 'channel' then exists (select from channel where name = p_name)
    when 'tenant' then exists (select from budget where tenant = p_name and tenant <> '')
    when 'outcome' then p_name = 'REDRIVEN' or exists (select from rule where observation = p_name)
  end is not true;
end $$;

-- Null if the ledger uses Kafka. Otherwise why p_feature is refused, as in the Java class KafkaMode.
create or replace function escapement.lack_of_kafka(p_feature text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (select p_feature || ' needs Kafka, but kafka.enabled is false; to add Kafka, run: escapement migrate --kafka-enabled=true'
          from kafka_mode where not kafka);
end $$;
