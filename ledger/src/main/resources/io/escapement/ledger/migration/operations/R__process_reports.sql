-- The processes that have reported in the last hour and were not stopped. One that was silent for 13
-- seconds was killed, is frozen, or can't reach the database.
create or replace view escapement.processes as
  select id, part, host, pid, version, started_at, seen_at,
         case when seen_at > clock_timestamp() - interval '13 seconds' then state else 'SILENT' end
           as state,
         owned, queues, kinds, channels, troubles, limits, outages, failing
  from escapement.process
  where seen_at > clock_timestamp() - interval '1 hour';
grant select on escapement.processes to escapement_operator, escapement_reader;

-- Stores that a process is running, and its status. Each process calls this every ten seconds. The
-- state STOPPED deletes its row. A new process replaces a silent one with the same part, host and
-- queues. A restricted login changes only its own rows, and reports only what it may claim.
create or replace function escapement.report_process(p_id uuid, p_part text, p_host text,
  p_pid bigint, p_version text, p_state text, p_owned int, p_queues text[], p_kinds text[],
  p_channels text[], p_troubles text[], p_limits text[], p_outages text[], p_failing text[])
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_restricted constant boolean := is_restricted('claim');
begin
  if c_restricted then
    if p_part is distinct from 'dispatcher' then
      raise exception 'report_process: % is restricted to some kinds and may run only dispatchers',
        session_user using errcode = '28000';
    elsif exists (select from process where id = p_id and login <> session_user) then
      return;
    end if;
    p_kinds := granted_kinds(p_kinds);
    p_channels := array(
      select c from unnest(p_channels) c
      where exists (select from route r where r.channel = c and may_use_kind('claim', r.kind) offset 0));
  end if;
  if p_state = 'STOPPED' then
    delete from process where id = p_id;
    return;
  end if;
  update process
  set seen_at = clock_timestamp(), state = p_state, owned = p_owned, troubles = p_troubles,
      limits = p_limits, outages = p_outages, failing = p_failing,
      kinds = p_kinds, channels = p_channels, login = session_user
  where id = p_id;
  if found then
    return;
  end if;
  delete from process
  where seen_at < clock_timestamp() - interval '1 hour'
    or id = (select s.id from processes s join process p using (id)
             where s.part = p_part and s.host = p_host and s.state = 'SILENT'
               -- Relays of released versions report no slot.
               and (s.queues <@ p_queues and s.queues @> p_queues or s.queues = '{}')
               and (not c_restricted or p.login = session_user)
             order by s.seen_at limit 1);
  insert into process (id, part, host, pid, version, seen_at, state, owned, queues, kinds, channels,
    troubles, limits, outages, failing, login)
  values (p_id, p_part, p_host, p_pid, p_version, clock_timestamp(), p_state, p_owned, p_queues,
    p_kinds, p_channels, p_troubles, p_limits, p_outages, p_failing, session_user);
end $$;
grant execute on function escapement.report_process
  to escapement_ingest, escapement_relay, escapement_dispatcher;

-- The parts among ingest and the relay that no process runs. The health checks of applications use
-- it.
create or replace function escapement.internal_missing_parts() returns setof text
language sql security definer set search_path = escapement, pg_temp as $$
  select needed from unnest(array['ingest', 'relay']) needed
  where (needed <> 'relay' or (select kafka from kafka_mode))
    and not exists (select from processes p
                    where p.part = needed and p.state not in ('SILENT', 'WAITING')
                      -- A standby is about to take over, unless a leader holds the slot and waits.
                      and (p.state <> 'STANDBY' or not exists (
                        select from processes where part = needed and state = 'WAITING')))
$$;
grant execute on function escapement.internal_missing_parts to escapement_app, escapement_dispatcher;
