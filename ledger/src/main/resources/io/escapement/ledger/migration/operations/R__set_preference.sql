-- Switches a channel on or off for a recipient and sets the address. Returns SET, or STALE if
-- p_version is not higher than the stored version: late and repeated messages change nothing.
-- Without p_version, the stored one is incremented.
create or replace function escapement.set_preference(p_tenant text, p_subject text,
  p_channel text, p_address text, p_enabled boolean, p_version bigint default null,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_check text;
begin
  perform require_known('channel', p_channel);
  perform raise_fault('preference', 'a tenant, a subject and on or off are required')
  where p_tenant is null or p_subject is null or p_enabled is null;
  insert into preference as p (tenant, subject, channel, address, enabled, version)
  values (p_tenant, p_subject, p_channel, p_address, p_enabled, coalesce(p_version, 1))
  on conflict (tenant, subject, channel) do update
  set address = excluded.address, enabled = excluded.enabled, updated_at = clock_timestamp(),
      version = coalesce(p_version, p.version + 1)
  where p_version is null or p_version > p.version;
  return record_action('set_preference', p_tenant || '|' || p_subject || '|' || p_channel,
    p_reason,
    case when found then 'SET' else 'STALE' end);
exception when check_violation then
  get stacked diagnostics v_check = constraint_name;
  perform refuse('preference', 'preference', v_check);
end $$;
grant execute on function escapement.set_preference to escapement_operator;
