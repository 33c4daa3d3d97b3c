create or replace function escapement.require_kind_name(p_name text) returns void
language sql immutable set search_path = escapement, pg_temp as $$
  select raise_fault('kind', 'a name is required, without control characters')
  where p_name is null or p_name ~ '[\u0001-\u001f\u007f-\u009f]';
  select raise_fault('kind ' || p_name, 'must not begin with escapement., which is reserved for commands')
  where starts_with(p_name, 'escapement.');
$$;

-- p_kind, with the defaults in place of nulls.
create or replace function escapement.with_defaults(p_kind escapement.kind) returns escapement.kind
language plpgsql immutable set search_path = escapement, pg_temp as $$
begin
  p_kind.queue := coalesce(p_kind.queue, 'default');
  p_kind.channels := coalesce(p_kind.channels, '{local}');
  p_kind.routing := coalesce(p_kind.routing, 'FIXED');
  p_kind.max_attempts := coalesce(p_kind.max_attempts, 20);
  p_kind.lease := coalesce(p_kind.lease, '30 seconds');
  p_kind.timeout := coalesce(p_kind.timeout, '10 minutes');
  p_kind.backoff_base := coalesce(p_kind.backoff_base, '1 second');
  p_kind.backoff_cap := coalesce(p_kind.backoff_cap, '5 minutes');
  p_kind.backoff_jitter := coalesce(p_kind.backoff_jitter, 0.2);
  p_kind.exhaustion := coalesce(p_kind.exhaustion, 'QUARANTINED');
  p_kind.retired := coalesce(p_kind.retired, false);
  p_kind.publish_result := coalesce(p_kind.publish_result, false);
  return p_kind;
end $$;

-- Checks and stores a kind and its routes, after lock_kind().
create or replace function escapement.store_kind(p_kind escapement.kind) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_check text;
begin
  perform raise_fault('kind ' || p_kind.name, coalesce(
    (select 'its routing can''t change' from kind where name = p_kind.name and routing <> p_kind.routing),
    (select case when c.name is null then 'there is no channel ' || coalesce(n.name, 'without a name')
                 when c.retired then 'the channel ' || n.name || ' is retired'
                 else 'the timeout of channel ' || n.name || ' is ' || c.timeout
                   || ' and must be shorter than the lease, ' || p_kind.lease end
     from unnest(p_kind.channels) n(name) left join channel c on c.name = n.name
     where c.name is null or c.retired or c.timeout >= p_kind.lease limit 1),
    (select 'only the kind of that name can use the Kafka channel ' || name from kind
     where name = any(p_kind.channels) and name <> p_kind.name and topics is not null limit 1),
    case when p_kind.topics is not null
           and (p_kind.channels <> array[p_kind.name] or p_kind.key_mode is distinct from 'REPLACE')
      then 'it belongs to a Kafka channel, so its channel and key mode can''t change' end,
    (select 'names a channel twice' from unnest(p_kind.channels) n having count(*) <> count(distinct n))));

  delete from kind where name = p_kind.name;
  insert into kind values (p_kind.*);
  insert into route select p_kind.queue, p_kind.name, n from unnest(p_kind.channels) n
    on conflict do nothing;
exception when check_violation then
  get stacked diagnostics v_check = constraint_name;
  perform refuse('kind ' || p_kind.name, 'kind', v_check);
end $$;

-- Creates or changes a kind of task. A null argument changes nothing; a new kind gets the defaults.
-- Tasks that were accepted before keep their queue and channel. A retired kind is active again.
-- These settings take precedence over an application's code, until reset_kind().
--
-- By default, a task is tried 20 times, which takes about an hour, and is then QUARANTINED: an
-- operator can redrive it. With p_exhaustion FAILED it ends.
--
-- p_routing FIXED: every task goes to the one channel. PREFERENCE: one task for each of the
-- channels that the recipient (the request's subject) has switched on. The routing can't change,
-- because the identity of a request depends on it.
--
-- p_publish_result: whether the outcome "done" has the handler's result.
drop function if exists escapement.define_kind(text, text, text[], text, int, interval, interval,
  interval, interval, double precision, text, text);
create or replace function escapement.define_kind(p_name text, p_queue text default null,
  p_channels text[] default null, p_routing text default null, p_max_attempts int default null,
  p_lease interval default null, p_timeout interval default null,
  p_backoff_base interval default null, p_backoff_cap interval default null,
  p_backoff_jitter double precision default null, p_exhaustion text default null,
  p_reason text default null, p_publish_result boolean default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_given constant jsonb := jsonb_strip_nulls(jsonb_build_object('name', p_name, 'retired', false,
    'queue', p_queue, 'channels', p_channels, 'routing', p_routing, 'lease', p_lease, 'timeout', p_timeout,
    'max_attempts', p_max_attempts, 'exhaustion', p_exhaustion, 'publish_result', p_publish_result,
    'backoff_base', p_backoff_base, 'backoff_cap', p_backoff_cap, 'backoff_jitter', p_backoff_jitter));
begin
  perform require_kind_name(p_name);
  perform lock_kind(p_name, p_channels);
  perform store_kind(with_defaults(jsonb_populate_record((select k from kind k where name = p_name), c_given)));
  update kind_declaration
  set overridden = array(
    select f
    from unnest('{queue, channels, max_attempts, lease, timeout, backoff_base, backoff_cap, key_mode,
      publish_result}'::text[]) f
    where c_given ? f or f = any(overridden))
  where kind = p_name;
  perform record_action('define_kind', p_name, p_reason, 'DEFINED');
end $$;
grant execute on function escapement.define_kind to escapement_operator;

-- Retires a kind: new requests are invalid, existing tasks run. Returns RETIRED or ALREADY_RETIRED.
create or replace function escapement.retire_kind(p_name text, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_known('kind', p_name);
  perform lock_kind(p_name);
  update kind set retired = true where name = p_name and not retired;
  return record_action('retire_kind', p_name, p_reason,
    case when found then 'RETIRED' else 'ALREADY_RETIRED' end);
end $$;
grant execute on function escapement.retire_kind to escapement_operator;
