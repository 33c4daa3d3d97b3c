-- Locks a name, which may not exist yet, until the transaction ends. Null locks nothing.
create or replace function escapement.lock_name(p_scope text, p_name text) returns void
language sql
return pg_advisory_xact_lock(hashtextextended('escapement ' || p_scope || ' ' || p_name, 0));

-- Locks a kind. Call it before reading a kind in order to change it. It also keeps the kind's
-- channels and p_channels from changing.
create or replace function escapement.lock_kind(p_name text, p_channels text[] default null)
returns void
language sql set search_path = escapement, pg_temp as $$
  select lock_name('kind', p_name);
  select from channel
  where name = any(p_channels || (select channels from kind where name = p_name)) for share;
$$;

-- Locks a channel. Call it before reading a channel in order to change it. It waits for changes of
-- the channel's kinds.
create or replace function escapement.lock_channel(p_name text) returns void
language sql set search_path = escapement, pg_temp as $$
  select lock_name('channel', p_name);
  select from channel where name = p_name for no key update;
$$;
