-- The next steps of problems() that depend on who runs the work: applications, workers or the distribution.

-- A text as a shell's argument.
create or replace function escapement.shell_word(p_text text) returns text
language sql immutable
return case when p_text ~ '^[A-Za-z0-9_./:@%+=,-]+$' then p_text
  else $q$'$q$ || replace(p_text, $q$'$q$, $q$'\''$q$) || $q$'$q$ end;

-- How to start the first relay, ingest or dispatcher. p_command is the distribution's command for it.
create or replace function escapement.start_advice(p_command text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_most_names constant int := 3;
  c_dispatch constant boolean := p_command = 'dispatch';
  c_sources constant text[] := array(
    select d.source from kind_declaration d join kind k on k.name = d.kind
    where c_dispatch and d.source is not null and not k.retired
    union
    -- "setup --with-server" gives these roles.
    select a.source from application_login a join pg_roles r on r.rolname = a.login
    where pg_has_role(r.oid, to_regrole('escapement_' || p_command), 'member')
    order by 1);
  c_start constant text := concat('start the application ', array_to_string(c_sources[:c_most_names], ', '),
    case when cardinality(c_sources) > c_most_names then ', …' end);
begin
  return case
    when c_sources = '{}' then 'start one: escapement ' || p_command
    when not c_dispatch then c_start || ' with escapement.server.enabled=true, or: escapement ' || p_command
    when exists (select from kind k where not k.retired and k.topics is null and not exists (
                   select from kind_declaration d where d.kind = k.name and d.source is not null))
      then c_start || '; for the kinds that operators have defined: escapement dispatch'
    else c_start end;
end $$;

-- The application whose code runs a kind's tasks on a channel; null if none has declared that.
create or replace function escapement.application_of(p_kind text, p_channel text) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select case when p_channel = any(local_channels()) then (select source from kind_declaration where kind = p_kind)
              else (select source from channel_declaration where channel = p_channel) end;
$$;

-- Why no running process takes the due tasks of a route, and what to do.
create or replace function escapement.unserved_advice(p_queue text, p_kind text, p_channel text,
  out detail text, out next_step text)
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_local constant text[] := local_channels();
  c_source constant text := application_of(p_kind, p_channel);
  c_cancel constant text := 'cancel its tasks: escapement cancel --kind ' || shell_word(p_kind);
  v_able record;
  v_workers boolean;
begin
  select host, version = 'worker' as worker into v_able from processes p
  where part = 'dispatcher' and state <> 'SILENT'
    and serves(p_kind, p_channel, p.kinds, p.channels, p_channel = any(c_local))
  order by 2, 1 limit 1;
  if found then
    detail := format('the %s on %s can run kind %s, but does not serve the queue %s, where its tasks are due',
      case when v_able.worker then 'worker' else 'dispatcher' end, v_able.host, p_kind, p_queue);
    next_step := case when v_able.worker then 'restart that worker, or start one for the queue ' || p_queue
      else format('add %s to its dispatcher.queues (in Spring, escapement.dispatcher.queues)%s', p_queue,
        case when c_source is not null then '; if that is not set, restart it' end) end;
    return;
  end if;

  detail := format('no dispatcher has a handler for kind %s on channel %s, and its tasks are due', p_kind, p_channel);
  -- Whether only workers run the application's other kinds; null if nothing does.
  select bool_and(p.version = 'worker') into v_workers from processes p
  where c_source is not null and p.part = 'dispatcher' and p.state <> 'SILENT'
    and c_source in (select source from kind_declaration where kind = any(p.kinds)
                     union all select source from channel_declaration where channel = any(p.channels));
  next_step := case
    when exists (select from kind where name = p_kind and topics is not null)
      then 'start an application that publishes and may claim the channel, or: escapement dispatch'
    when c_source is null and p_channel <> all(c_local)
      then format('give %s the channel %s, such as by a file in the directory dispatcher.channels', coalesce(
        (select 'the application ' || source from kind_declaration where kind = p_kind), 'a dispatcher'), p_channel)
    when c_source is null
      then 'start its worker, or give a dispatcher its handler (in handlers/): escapement dispatch'
    else concat(case
        when v_workers then format('the workers of %s run without it; start one that has its handler', c_source)
        when not v_workers then format('%s runs without it; if the kind was renamed, add'
          ' @TaskKind(formerNames = "%s") to the new one', c_source, p_kind)
        else 'start the application ' || c_source end,
      '; if the kind was removed, ',
      (select format('delete the schedule %s, and ', s.name) from schedule s
       where (s.source, s.name) = (c_source, p_kind) and s.declared),
      c_cancel) end;
end $$;
