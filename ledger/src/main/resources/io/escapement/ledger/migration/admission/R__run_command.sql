-- The arguments that a command takes: the parameters of the operator function of that name, without
-- "p_". need: '' (required), 'nullable' (required, but may be null) or 'optional'. Applications may
-- use those that begin with "escapement.", for requests of their own source.
create or replace function escapement.command_parameters(p_type text)
returns table (name text, type text, need text)
language sql stable set search_path = escapement, pg_temp as $$
  select * from (values ('event_id', 'text', ''), ('due', 'timestamptz', ''), ('reason', 'text', 'optional')) p
  where p_type = 'escapement.reschedule' or p_type = 'escapement.cancel' and column1 <> 'due'
  union all
  select substr(proargnames[n], 3), (select typname::text from pg_type where oid = proargtypes[n - 1]),
         case when n > pronargs - pronargdefaults
                or proname ~ '_all$' and proargnames[n] in ('p_kind', 'p_channel', 'p_outcome') then 'optional'
              when proargnames[n] = 'p_address' then 'nullable' else '' end
  from pg_proc, generate_series(1, pronargs) n
  where proname = p_type::name and pronamespace = 'escapement'::regnamespace and p_type in (
    'cancel', 'quarantine', 'redrive', 'redrive_all', 'reschedule', 'resolve', 'resolve_all', 'pause',
    'resume', 'set_limits', 'set_tenant', 'define_kind', 'retire_kind', 'define_channel', 'retire_channel',
    'set_preference', 'move_position', 'define_schedule', 'pause_schedule', 'resume_schedule', 'run_schedule',
    'delete_schedule', 'set_dispatch_limit', 'clear_dispatch_limit', 'set_key_mode', 'retire');
$$;

-- Parses a command's data as a JSON object, and checks that all its strings can be stored.
create or replace function escapement.command_data(p_data text) returns json
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  v_data json;
  v_where text;
begin
  v_data := p_data::json;
  perform raise_fault('data',
    case when p_data is null then 'missing' when json_typeof(v_data) <> 'object' then 'not a JSON object' end);
  -- The cast accepts escapes that PostgreSQL can't store, like \u0000. Listing the keys does not.
  perform json_object_keys(v_data);
  return v_data;
exception
  when invalid_parameter_value then
    raise;
  when data_exception then
    get stacked diagnostics v_where = pg_exception_context; -- begins with the position in the text
    raise exception 'data: not JSON that can be read: % (%)', cut(sqlerrm, 400),
      cut(split_part(v_where, chr(10), 1), 400) using errcode = '22023';
  when program_limit_exceeded then
    raise exception 'data: nested too deeply' using errcode = '22023';
end $$;

-- One argument, as JSON that jsonb_to_record() turns into the parameter's type.
create or replace function escapement.command_argument(p_name text, p_type text, p_value json)
returns jsonb
language plpgsql stable set search_path = escapement, pg_temp
  set intervalstyle = 'postgres'
as $$
declare
  c_time constant text :=
    '^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d:\d\d(\.\d+)?([Zz]|[+-]\d\d(:?\d\d)?)$';
  v_json_type constant text := json_typeof(p_value);
  v_text constant text := p_value #>> '{}';
  v_fits boolean;
begin
  begin
    v_fits := case p_type
      when 'text' then v_json_type = 'string'
      when 'int8' then v_json_type = 'number' and v_text::bigint is not null
      when 'int4' then v_json_type = 'number' and v_text::int is not null
      when 'float8' then v_json_type = 'number' and v_text::float8 is not null
      when 'bool' then v_json_type = 'boolean'
      when 'interval' then v_json_type = 'string' and v_text::interval is not null
        and (v_text ~* '[a-z:]' or v_text::interval = '0') -- a bare number would be seconds
      when 'timestamptz' then
        v_json_type = 'string' and v_text ~ c_time and v_text::timestamptz is not null
      when 'uuid' then v_json_type = 'string' and v_text::uuid is not null
      when '_text' then v_json_type = 'array' and not exists (
        select from json_array_elements(p_value) e where json_typeof(e) <> 'string')
    end;
  exception when data_exception or program_limit_exceeded then
    v_fits := false;
  end;
  if v_fits is not true then
    raise exception '%: not %', p_name, case p_type
        when 'text' then 'a string'
        when 'int8' then 'a whole number, or too large'
        when 'int4' then 'a whole number, or too large'
        when 'float8' then 'a number, or too large'
        when 'bool' then 'true or false'
        when 'interval' then 'a length of time with a unit, like "30 seconds" or "PT30S"'
        when 'timestamptz' then 'a time like "2026-01-31T12:00:00Z"'
        when 'uuid' then 'a UUID'
        when '_text' then 'an array of strings'
      end using errcode = '22023';
  end if;
  return case p_type when '_text' then p_value::jsonb else to_jsonb(v_text) end;
end $$;

-- The arguments in a command's data. Anything wrong is an error 22023 whose text names the
-- argument.
create or replace function escapement.command_arguments(p_type text, p_data text) returns jsonb
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_data json;
  v_parameter record;
  v_value json;
  v_arguments jsonb := '{}';
begin
  perform raise_fault('type', 'there is no command ' || coalesce(cut(p_type, 255), '<NULL>'))
  where not exists (select from command_parameters(p_type));
  v_data := command_data(p_data);
  perform raise_fault(null, (
    select case when p.name is null then cut(g.name, 255) || ': ' || p_type || ' has no such argument'
                else g.name || ': given more than once' end
    from json_object_keys(v_data) with ordinality g(name, ord)
      left join command_parameters(p_type) p on p.name = g.name
    group by g.name, p.name
    having p.name is null or count(*) > 1
    order by min(g.ord) limit 1));

  for v_parameter in select * from command_parameters(p_type) loop
    v_value := v_data -> v_parameter.name;
    if v_value is null and v_parameter.need <> 'optional'
       or json_typeof(v_value) = 'null' and v_parameter.need = '' then
      raise exception '%: missing', v_parameter.name using errcode = '22023';
    elsif json_typeof(v_value) <> 'null' then
      v_arguments := v_arguments || jsonb_build_object(v_parameter.name,
        command_argument(v_parameter.name, v_parameter.type, v_value));
    end if;
  end loop;
  return v_arguments;
end $$;

-- Calls the function that a command names, with null for absent arguments. No text from the
-- record gets into the statement unchecked: command_arguments() has looked up the name, and the
-- parameters come from command_parameters().
--
-- p_tenant is set if the command came from a tenant's topic. It then applies only to that tenant's
-- requests.
create or replace function escapement.run_command(p_source text, p_type text, p_arguments jsonb,
  p_tenant text)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set intervalstyle = 'postgres'
as $$
declare
  c_most_tasks constant int := 500; -- so that their results fit into a receipt
  v_request constant text := p_arguments ->> 'event_id';
begin
  if starts_with(p_type, 'escapement.') then
    -- The timeout is short, because all requests behind this record wait too, including other
    -- applications' requests.
    perform set_config('lock_timeout', '100ms', true);
  end if;
  perform raise_fault('event_id', format('concerns more than %s tasks; call the function in SQL instead', c_most_tasks))
  where c_most_tasks < cardinality(case when v_request is not null
    then tasks_of(coalesce(p_arguments ->> 'namespace', p_source), v_request, p_tenant) end);
  if p_type = 'escapement.cancel' then
    perform cancel_for(p_tenant, p_source, v_request, p_arguments ->> 'reason', false);
  elsif p_type = 'escapement.reschedule' then
    perform reschedule_for(p_tenant, p_source, v_request,
      (p_arguments ->> 'due')::timestamptz, p_arguments ->> 'reason');
  else
    execute (select format('select %I(%s) from jsonb_to_record($1) a(%s)', p_type,
                      string_agg(format('p_%s => a.%I', p.name, p.name), ', '),
                      string_agg(format('%I %s', p.name, p.type), ', '))
             from command_parameters(p_type) p) using p_arguments;
  end if;
end $$;

-- The source under which a command is recorded. Applications' sources get a prefix that no
-- operator's source can have, so that applications can't use up the ids of operators.
create or replace function escapement.command_source(p_source text, p_type text) returns text
language sql immutable
return case when starts_with(p_type, 'escapement.') then 'escapement:' else '' end || p_source;

-- What a command has recorded. The topic of each tenant has its own ids.
create or replace function escapement.command_actions(p_source text, p_event_id text, p_type text,
  p_tenant text) returns setof escapement.operator_action
language plpgsql stable set search_path = escapement, pg_temp set enable_seqscan = off
  set jit = off as $$
begin
  return query
    select * from operator_action
    where source = command_source(p_source, p_type) and event_id = p_event_id
      -- Older rows have no tenant. Such a row with NOT_FOUND may be from another tenant's command.
      and coalesce(event_tenant = coalesce(p_tenant, ''), p_tenant is null or result <> 'NOT_FOUND');
end $$;

-- Executes a command, unless its source and id were used before. Returns 'executed', 'replay' or
-- 'invalid'. Errors that the record did not cause are raised.
create or replace function escapement.run_command_once(p_source text, p_event_id text, p_type text,
  p_data text, p_tenant text, out decision text, out reason text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_lock_class constant int := 1129270605; -- keeps these advisory locks apart from others
  c_source constant text := command_source(p_source, p_type);
  v_arguments jsonb;
  v_digest bytea;
  v_executed bytea;
begin
  -- The same command on another partition waits here, and then is a replay.
  perform pg_advisory_xact_lock(c_lock_class, hashtext(c_source || chr(1) || p_event_id));
  v_arguments := command_arguments(p_type, p_data);
  v_digest := sha256(convert_to(p_type || v_arguments::text, 'UTF8'));
  select a.event_digest into v_executed
    from command_actions(p_source, p_event_id, p_type, p_tenant) a limit 1;
  if not found then
    -- For record_action().
    perform set_config('escapement.command', jsonb_build_object('source', c_source,
      'id', p_event_id, 'digest', encode(v_digest, 'hex'), 'tenant', coalesce(p_tenant, ''))::text,
      true);
    perform run_command(p_source, p_type, v_arguments, p_tenant);
    perform set_config('escapement.command', '', true);
    decision := 'executed';
  elsif v_executed in (v_digest,
      -- The digests of format 1 have this array as a string.
      sha256(convert_to(p_type || jsonb_set(v_arguments, '{channels}',
        to_jsonb(command_data(p_data) ->> 'channels'))::text, 'UTF8'))) then
    decision := 'replay';
  else
    raise exception 'id: this source has used it for another command' using errcode = '22023';
  end if;
exception when others then
  -- An application's command is invalid only if its arguments are wrong. After other errors it is
  -- stored, because dropping it would let its task run.
  if not blames_content(sqlstate) or starts_with(p_type, 'escapement.') and sqlstate not like '22%' then
    raise;
  end if;
  decision := 'invalid';
  reason := sqlerrm;
end $$;
