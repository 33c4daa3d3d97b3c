-- Checks and executes a command, and writes its receipt. Returns the same as command().
create or replace function escapement.decide_command(c escapement.stored_command, p_refused text,
  p_reason text, p_defer boolean)
returns table (decision text, reason text, targets text[], results text[])
language plpgsql set search_path = escapement, pg_temp as $$
#variable_conflict use_column
declare
  c_control constant text := '[\u0001-\u001f\u007f-\u009f]';
  v_ledger constant ledger := (select l from ledger l);
  v_decision text := p_refused;
  v_reason text := p_reason;
  v_targets text[] := '{}';
  v_results text[] := '{}';
begin
  if c.sender is not null then
    c.source := c.sender;
    perform set_config('lock_timeout', '100ms', true); -- after a timeout, the command is stored
  end if;
  if v_decision is null then
    v_reason := case
      when c.source ~ c_control then 'source: has control characters'
      when c.event_id ~ c_control then 'id: has control characters'
      when coalesce(octet_length(c.source), 0) not between 1 and 1024
        then 'source: must have 1 to 1024 bytes'
      when coalesce(octet_length(c.event_id), 0) not between 1 and 512
        then 'id: must have 1 to 512 bytes'
      when starts_with(c.source, 'escapement:') then 'source: must not begin with escapement:'
      when c.type is null then 'type: missing'
      when not starts_with(c.type, 'escapement.')
        and not pg_has_role(session_user, 'escapement_operator', 'member')
        then 'type: only operators may use it'
      -- The audit log may have forgotten that it was executed.
      when c.issued_at < now() - v_ledger.replay_window then 'time: older than the replay window'
      when c.issued_at > now() + interval '5 minutes'
        then 'time: more than 5 minutes ahead of the database''s clock'
    end;
    v_decision := case
      when v_reason is not null then 'invalid'
      when octet_length(c.value) > v_ledger.max_payload_bytes then 'oversize'
    end;
  end if;
  if v_decision is null then
    select r.decision, r.reason into v_decision, v_reason
    from run_command_once(c.source, c.event_id, c.type, c.data, c.tenant) r;
    if v_decision <> 'invalid' then
      select array_agg(a.target order by a.id), array_agg(a.result order by a.id)
        into v_targets, v_results
      from command_actions(c.source, c.event_id, c.type, c.tenant) a;
    end if;
    if p_defer and v_decision = 'executed' and c.type = 'escapement.reschedule' then
      perform defer_rescheduled(c);
    elsif v_decision = 'executed' and c.type = 'define_schedule' then
      v_reason := internal_cron_warning(c.data::json ->> 'cron');
    end if;
  end if;

  v_reason := cut(v_reason, 4096);
  insert into outbox (events)
  values (concat_ws(chr(10),
    concat_ws(chr(9), 'C', v_decision, field(c.topic), c.partition, c."offset", field(c.type),
      field(c.source), field(c.event_id), field(v_reason), cardinality(v_targets),
      (select string_agg(field(t) || chr(9) || field(r), chr(9) order by ord)
       from unnest(v_targets, v_results) with ordinality u(t, r, ord))),
    case when v_decision = 'invalid' then
      dead_letter_line(c.topic, c.partition, c."offset", v_reason, c.envelope, c.value,
        v_ledger.max_payload_bytes)
    end));
  return query select v_decision, v_reason, v_targets, v_results;
end $$;

-- Adds the target to an operator's command, if an application's transaction can lock that target.
-- The command can then be stored. Only later commands that change or need the same target wait for
-- it.
create or replace function escapement.with_target(c escapement.stored_command)
returns escapement.stored_command
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  a jsonb;
  i intent;
begin
  a := command_arguments(c.type, c.data);
  select * into i from intent where id = (select intent_id from task where id = (a ->> 'task')::bigint);
  c.target := cut(coalesce(i.event_id, a ->> 'event_id', a ->> 'name', a ->> 'subject',
    case c.type when 'set_key_mode' then a ->> 'kind' end), 512);
  if c.target is not null then
    c.sender := c.source;
    c.source := cut(coalesce(i.namespace, a ->> 'namespace', concat('escapement:',
      substring(c.type from 'schedule|preference'), a ->> 'source')), 1024);
    c.target := cut(concat_ws(' ', substring(c.type from 'limit'), a ->> 'scope', c.target), 512);
    c.needs := array[a ->> 'name', a ->> 'kind', a ->> 'channel',
        case c.type when 'resume' then 'limit ' || c.target end]
      || array(select jsonb_array_elements_text(a -> 'channels'));
  end if;
  return c;
exception when data_exception then
  return c;
end $$;

-- Processes one command that came through Kafka in one transaction: moves the position, calls the
-- function that the record names, and writes the receipt. The decisions:
--   executed  the function was called; targets and results are what it recorded
--   replay    this source has sent the same command before; targets and results are from that call
--   invalid   nothing was done; the reason names the attribute or argument
--   oversize  nothing was done; the value is over the payload limit
--   fenced    another process has moved the position; nothing was done, and there is no receipt
--   passed    only the position was moved: there was no record (p_offset is null), or the command
--             is stored; see R__stored_commands.sql
--
-- Errors that the record did not cause (locks, connections, resources) undo the whole call. It can
-- then be made again.
--
-- Locks: the position; the stored command; the source and id; then those of the operator function.
drop function if exists escapement.command(text, uuid, int, bigint, bigint, bigint, text, text, text,
  text, text, text, bytea, bytea, timestamptz, int, text);
create or replace function escapement.command(
  p_topic text, p_topic_id uuid, p_partition int, p_expected bigint, p_next bigint,
  -- The record. With p_refused, the caller has already decided it.
  p_offset bigint, p_refused text, p_reason text, p_source text, p_event_id text, p_type text,
  p_data text, p_value bytea, p_envelope bytea, p_issued timestamptz, p_epoch int,
  p_tenant text default null,
  -- whether the caller also calls run_stored_command() and release_deferred()
  p_defer boolean default false)
returns table (decision text, reason text, targets text[], results text[])
language plpgsql security definer set search_path = escapement, pg_temp as $$
#variable_conflict use_column
declare
  c_none constant text[] := '{}';
  c stored_command;
begin
  if p_refused not in ('invalid', 'oversize') or p_next < p_expected then
    raise exception 'escapement: command() got an impossible decision or position'
      using errcode = 'ES002';
  end if;
  if cardinality(advance_positions(array[p_topic], array[p_topic_id], array[p_partition],
      array[p_expected], array[p_next], array[p_epoch])) > 0 then
    return query select 'fenced', null::text, c_none, c_none;
    return;
  end if;
  select p_topic, p_topic_id, p_partition, p_offset, p_tenant, p_source, p_event_id, p_type, p_data,
         p_value, p_envelope, p_issued, now(), now()
    into c.topic, c.topic_id, c.partition, c."offset", c.tenant, c.source, c.event_id, c.type, c.data,
         c.value, c.envelope, c.issued_at, c.run_at, c.stored_at;
  if p_defer and p_refused is null and starts_with(p_type, 'escapement.') then
    c.target := command_target(p_type, p_data);
  -- A stored command may be executed by another login.
  elsif p_defer and p_refused is null and p_source is not null
        and pg_has_role(session_user, 'escapement_operator', 'member') then
    c := with_target(c);
  end if;

  if p_offset is not null and not pass_stored(c) then
    if not command_waits(c.source, c.target, c) then
      begin
        return query select * from decide_command(c, p_refused, p_reason, p_defer);
        return;
      exception when others then
        if c.target is null or sqlstate <> '55P03' and (c.sender is not null or not blames_content(sqlstate)) then
          raise;
        end if;
      end;
    end if;
    insert into stored_command select (c).*;
  end if;
  return query select 'passed', null::text, c_none, c_none;
end $$;
grant execute on function escapement.command to escapement_operator, escapement_ingest;
