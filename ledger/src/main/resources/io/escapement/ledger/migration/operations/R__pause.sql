-- Stops new claims for a queue, kind, channel or tenant. Running attempts go on.
-- Returns PAUSED or ALREADY_PAUSED.
create or replace function escapement.pause(p_scope text, p_name text, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform raise_fault('pause', 'the scope is queue, kind, channel or tenant, not ' || coalesce(p_scope, '<NULL>'))
  where p_scope is null or p_scope not in ('queue', 'kind', 'channel', 'tenant');
  perform require_known(p_scope, p_name);
  insert into pause (scope, name, reason) values (p_scope, p_name, cut(p_reason, 8192))
    on conflict do nothing;
  return record_action('pause', p_scope || ' ' || p_name, p_reason,
    case when found then 'PAUSED' else 'ALREADY_PAUSED' end);
end $$;
grant execute on function escapement.pause to escapement_operator;

-- Ends a pause. Dispatchers find the due tasks with their next sweep. Returns RESUMED or
-- NOT_PAUSED.
create or replace function escapement.resume(p_scope text, p_name text, p_reason text default null)
returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  delete from pause where scope = p_scope and name = p_name;
  if found then
    return record_action('resume', p_scope || ' ' || p_name, p_reason, 'RESUMED');
  end if;
  perform require_known(p_scope, p_name);
  return record_action('resume', p_scope || ' ' || p_name, p_reason, 'NOT_PAUSED');
end $$;
grant execute on function escapement.resume to escapement_operator;

-- Lets a dispatcher pause a channel whose provider rejects its credentials, until an operator
-- resumes it. A restricted login must have the right to claim every kind that uses the channel.
-- Returns PAUSED or ALREADY_PAUSED.
create or replace function escapement.suspend(p_channel text, p_reason text)
returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform raise_fault('suspend', 'there is no external channel ' || coalesce(p_channel, '<NULL>'))
  where not exists (select from channel where name = p_channel and contract <> 'TRANSACTIONAL');
  if is_restricted('claim') and exists (select from kind where name = p_channel and topics is not null) then
    raise exception 'suspend: all publishers share the Kafka channel %; an operator can pause it', p_channel
      using errcode = '28000';
  elsif is_restricted('claim') and (
    select bool_and(may_use_kind('claim', kind)) from route where channel = p_channel) is not true then
    raise exception 'suspend: % may not claim every kind of channel %; an operator can pause it',
      session_user, p_channel using errcode = '28000';
  end if;
  insert into pause (scope, name, reason) values ('channel', p_channel, cut(p_reason, 8192))
    on conflict do nothing;
  return record_action('suspend', 'channel ' || p_channel, p_reason,
    case when found then 'PAUSED' else 'ALREADY_PAUSED' end);
end $$;
grant execute on function escapement.suspend to escapement_dispatcher;
