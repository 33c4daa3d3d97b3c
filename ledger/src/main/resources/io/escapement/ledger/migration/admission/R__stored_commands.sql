-- A command is stored if it can't be executed at its partition's position:
--   - Its target is locked or can't be written. The partition goes on, and the command is tried until it succeeds.
--   - The partition is held before it. It is executed as soon as its request is admitted, and its
--     row stays until the position passes it.
-- A partition's commands for one target keep their order, and each gets one receipt.

-- The id of the request that an application's command concerns; null if the command is malformed.
create or replace function escapement.command_target(p_type text, p_data text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return cut(command_arguments(p_type, p_data) ->> 'event_id', 512);
exception when data_exception then
  return null;
end $$;

-- Stores the commands that a held partition has from offset p_from up to p_next. Does nothing if
-- that would leave a gap, because an operator or a failover has moved the position back.
create or replace function escapement.read_ahead(p_topic_id uuid, p_partition int, p_from bigint,
  p_next bigint, p_tenant text, p_offset bigint[], p_source text[], p_event_id text[],
  p_type text[], p_data text[], p_value bytea[], p_envelope bytea[], p_issued bigint[])
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  v_topic text;
  v_read_to bigint;
begin
  select topic, greatest(position, read_ahead_to) into v_topic, v_read_to
  from ingest_position where topic_id = p_topic_id and partition = p_partition for update;
  if (v_read_to between p_from and p_next) is not true then
    return;
  end if;
  insert into stored_command (topic, topic_id, partition, "offset", tenant, source, event_id, type,
    data, value, envelope, issued_at, target, run_at)
  select v_topic, p_topic_id, p_partition, u."offset", p_tenant, u.source, u.event_id, u.type,
         u.data, u.value, u.envelope, from_micros(u.issued), target,
         case when exists (select from intents_of(u.source, target, p_tenant))
                or exists (select from enqueued e where e.source = u.source and e.event_id = target)
           then now() end
  from unnest(p_offset, p_source, p_event_id, p_type, p_data, p_value, p_envelope, p_issued)
      u("offset", source, event_id, type, data, value, envelope, issued)
    cross join command_target(u.type, u.data) target
  where u."offset" >= v_read_to and starts_with(u.type, 'escapement.') and target is not null
  on conflict do nothing;
  -- If the request has arrived another way meanwhile, its earlier commands must become ready too,
  -- or they would be overtaken.
  update stored_command set run_at = now()
  where ctid = any(array(
    select e.ctid
    from stored_command c cross join lateral (
      select ctid, run_at, decision from stored_command
      where source = c.source and target = c.target offset 0) e
    where c.topic_id = p_topic_id and c.partition = p_partition and c."offset" >= v_read_to
      and c.run_at is not null and e.run_at is null and e.decision is null));
  update ingest_position set read_ahead_to = p_next
  where topic_id = p_topic_id and partition = p_partition;
end $$;
grant execute on function escapement.read_ahead to escapement_ingest;

-- Whether the command at the position is stored, so that run_stored_command() will execute it or
-- already has. Deletes its row if that is no longer needed.
create or replace function escapement.pass_stored(p_command escapement.stored_command)
returns boolean
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  v_stored record;
begin
  -- Kafka may have lost the stored record and given its offset to another.
  select ctid, run_at, decision, (source, event_id) = (p_command.source, p_command.event_id) as same
    into v_stored
  from stored_command
  where topic_id = p_command.topic_id and partition = p_command.partition
    and "offset" = p_command."offset"
  for update;
  if not found then
    return false;
  elsif v_stored.same and v_stored.run_at is not null then
    return true;
  end if;
  delete from stored_command where ctid = v_stored.ctid;
  return coalesce(v_stored.same, false) and v_stored.decision is not null;
end $$;

-- Executes one stored command. Returns its decision, or 'passed' if there is no new receipt.
-- No row: none is ready.
create or replace function escapement.run_stored_command() returns setof text
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  v_row_id tid;
  v_command stored_command;
  v_decision text;
begin
  select c.ctid into v_row_id from stored_command c
  where c.run_at <= now() and not command_waits(c.source, c.target, c)
    and (c.sender is null or pg_has_role(session_user, 'escapement_operator', 'member'))
  order by c.run_at limit 1 for update skip locked;
  if not found then
    return;
  end if;
  select * into v_command from stored_command where ctid = v_row_id;
  begin
    if v_command.decision is null then
      select decision into v_decision from decide_command(v_command, null, null, true);
    elsif v_command.decision <> 'invalid' then
      -- The same source and id were admitted for another recipient since.
      perform run_command(v_command.source, v_command.type,
        command_arguments(v_command.type, v_command.data), v_command.tenant);
    end if;
  exception when others then
    if v_command.decision is null or not blames_content(sqlstate) then
      update stored_command
      set run_at = clock_timestamp()
        + case when sqlstate = '55P03' then interval '200 milliseconds' else '2 seconds' end
      where ctid = v_row_id;
      if sqlstate <> '55P03' then
        raise warning 'command % of % waits: %', v_command.event_id, v_command.source, sqlerrm;
      end if;
      return next 'passed';
      return;
    end if;
  end;
  if v_command."offset" < (select position from ingest_position
                           where topic_id = v_command.topic_id and partition = v_command.partition)
  then
    delete from stored_command where ctid = v_row_id;
  else
    update stored_command set run_at = null, decision = coalesce(decision, v_decision)
    where ctid = v_row_id;
  end if;
  return next coalesce(v_decision, 'passed');
end $$;
grant execute on function escapement.run_stored_command to escapement_ingest;
