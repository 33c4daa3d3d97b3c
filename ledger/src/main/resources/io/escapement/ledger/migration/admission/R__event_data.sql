-- Whether a value of this content type is a whole event: the structured mode.
create or replace function escapement.is_json_event(content_type text) returns boolean
language sql immutable
return (content_type ~* '^\s*application/cloudevents\+json') is true;

-- The data of a request, by the same rules as the Java class EventData. Null if the value should be
-- a JSON event and is not. It is used only for comparisons. Those run in the admitting transaction,
-- also for requests that never pass through Java.
create or replace function escapement.event_data(p_content_type text, p_value bytea) returns bytea
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  v_event json;
  v_data text;
begin
  if not is_json_event(p_content_type) then
    return p_value;
  elsif substr(p_value, 1, 3) = '\xefbbbf' then
    p_value := substr(p_value, 4);
  end if;
  -- The type json keeps the original text, but its operators refuse the escapes of NUL and of
  -- unpaired surrogates. So these are hidden behind a tilde, and restored below. replace() is used
  -- throughout, because a regular expression with many matches is much slower.
  v_event := replace(replace(replace(replace(convert_from(p_value, 'UTF8'), '~', '~~'),
    '\u0000', '\u0020~0'), '\ud', '\u0020~d'), '\uD', '\u0020~D');
  v_data := v_event ->> 'data_base64';
  if v_data is not null then
    return decode(v_data || repeat('=', (4 - length(v_data) % 4) % 4), 'base64');
  end if;
  v_data := replace(replace(replace((v_event -> 'data')::text,
    '\u0020~0', '\u0000'), '\u0020~d', '\ud'), '\u0020~D', '\uD');
  if v_data is null then
    return case when v_event -> 'specversion' is not null then ''::bytea end;
  elsif coalesce(v_event ->> 'datacontenttype', '') !~* '^$|^[^;]*[/+]json\s*(;|$)' then
    if v_data = 'null' then
      return '';
    elsif starts_with(v_data, '"') then
      -- The data is text in a JSON string. The type text can't hold NUL, so NUL stays ~0 until the
      -- conversion to bytes.
      v_data := replace(replace(replace(replace(v_data, '\\', '\u005c'),
        '\u007e', '~~'), '\u007E', '~~'), '\u0000', '~0');
      v_data := encode(convert_to(v_data::json #>> '{}', 'UTF8'), 'escape');
      return decode(replace(replace(v_data, '~~', '\176'), '~0', '\000'), 'escape');
    end if;
  end if;
  return convert_to(replace(v_data, '~~', '~'), 'UTF8');
exception when data_exception or program_limit_exceeded then
  return null;
end $$;

-- Whether two requests carry the same bytes of data. Equal values are not parsed.
create or replace function escapement.same_data(type_a text, value_a bytea, type_b text,
  value_b bytea) returns boolean
language sql immutable
return case
  when value_a = value_b and escapement.is_json_event(type_a) = escapement.is_json_event(type_b)
    then true
  else (escapement.event_data(type_a, value_a) = escapement.event_data(type_b, value_b)) is true
end;

-- Why the request r conflicts with the stored request of the same identity; null for a replay. The
-- message contains no values, and data is not compared across tenants. So no tenant can guess
-- another's data.
create or replace function escapement.conflict_of(r escapement.request, tenant text, kind text,
  subject text, content_type text, value bytea) returns text
language sql stable
return nullif(concat_ws(', ', case when r.tenant <> tenant then 'tenant' end,
    case when r.kind <> kind then 'type' end,
    case when r.subject is distinct from subject then 'subject' end,
    case when r.tenant = tenant and not escapement.same_data(content_type, value, r.content_type, r.value)
      then 'data' end), '')
  || ': not the same as in the request that was accepted with this id';
