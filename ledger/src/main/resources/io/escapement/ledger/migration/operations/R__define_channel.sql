create or replace function escapement.require_channel_name(p_name text) returns void
language sql immutable set search_path = escapement, pg_temp as $$
  select raise_fault('channel', 'a name has letters, digits, ".", "_" and "-", 1 to 100 of them')
  where p_name is null or p_name !~ '^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$';
$$;

-- Checks and stores a channel, after lock_channel(). An existing one keeps its contract.
create or replace function escapement.store_channel(p_channel escapement.channel) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_check text;
begin
  insert into channel values (p_channel.*)
  on conflict (name) do update
  set timeout = excluded.timeout, settle = excluded.settle, key_retention = excluded.key_retention,
      retired = excluded.retired;
  perform raise_fault('channel ' || p_channel.name,
    format('the timeout %s must be shorter than the lease of kind %s', p_channel.timeout, name))
  from kind where p_channel.name = any(channels) and lease <= p_channel.timeout;
exception when check_violation then
  get stacked diagnostics v_check = constraint_name;
  perform refuse('channel ' || p_channel.name, 'channel', v_check);
end $$;

-- Creates or changes a channel. A null argument changes nothing. The contract can't change, because the
-- state of uncertain tasks depends on it. A retired channel is active again.
-- These settings take precedence over an application's code, until reset_channel().
--
-- p_timeout: the longest duration of a call; shorter than the lease of every kind that uses the
-- channel.
-- p_settle (QUERYABLE): how long after a call a query is sure to find it.
-- p_key_retention (IDEMPOTENT): how long after the first call the provider remembers a key; if it
-- was never set, for ever.
create or replace function escapement.define_channel(p_name text, p_contract text default null,
  p_timeout interval default null, p_settle interval default null,
  p_key_retention interval default null, p_reason text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_old channel%rowtype;
begin
  perform require_channel_name(p_name);
  perform lock_channel(p_name);
  select * into v_old from channel where name = p_name;
  perform raise_fault('channel ' || p_name, case
    when coalesce(p_contract, v_old.contract) is null then 'a new channel needs a contract'
    when p_contract <> v_old.contract then 'its contract can''t change'
  end);
  perform store_channel(row(p_name, coalesce(p_contract, v_old.contract),
    coalesce(p_timeout, v_old.timeout), coalesce(p_settle, v_old.settle),
    coalesce(p_key_retention, v_old.key_retention), false));
  update channel_declaration
  set overridden = array(
    select f.name
    from (values ('timeout', p_timeout), ('settle', p_settle),
                 ('key_retention', p_key_retention)) f(name, value)
    where f.value is not null or f.name = any(overridden))
  where channel = p_name;
  perform record_action('define_channel', p_name, p_reason, 'DEFINED');
end $$;
grant execute on function escapement.define_channel to escapement_operator;

-- Retires a channel that no kind uses. Existing tasks run. Returns RETIRED or ALREADY_RETIRED.
create or replace function escapement.retire_channel(p_name text, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform lock_channel(p_name);
  perform require_known('channel', p_name);
  perform raise_fault('channel ' || p_name,
    format('kind %s uses it; retire that kind or give it another channel first', name))
  from kind where p_name = any(channels) and not retired;
  update channel set retired = true where name = p_name and not retired;
  return record_action('retire_channel', p_name, p_reason,
    case when found then 'RETIRED' else 'ALREADY_RETIRED' end);
end $$;
grant execute on function escapement.retire_channel to escapement_operator;
