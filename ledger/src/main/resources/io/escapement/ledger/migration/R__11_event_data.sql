-- The data of a request, by the rules of the Java class EventData; null if the value should be a
-- JSON event and is none. Only for comparisons: they happen in the admitting transaction, also for
-- requests that never pass through Java.
create or replace function escapement.event_data(p_content_type text, p_value bytea) returns bytea
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  v_event json;
  v_data text;
begin
  if (p_content_type ~* '^\s*application/cloudevents\+json') is not true then
    return p_value;
  elsif substr(p_value, 1, 3) = '\xefbbbf' then
    p_value := substr(p_value, 4);
  end if;
  -- The type json keeps the original text, but its operators refuse the escapes of NUL and of
  -- unpaired surrogates. So these are hidden behind a tilde, and restored below.
  v_event := regexp_replace(replace(convert_from(p_value, 'UTF8'), '~', '~~'),
    '\\u(0000|[dD][89a-fA-F])', '\\u0020~\1', 'g');
  v_data := v_event ->> 'data_base64';
  if v_data is not null then
    return decode(v_data || repeat('=', (4 - length(v_data) % 4) % 4), 'base64');
  end if;
  v_data := replace(regexp_replace((v_event -> 'data')::text, '\\u0020~([0dD])', '\\u\1', 'g'),
    '~~', '~');
  if v_data is null then
    return '';
  elsif coalesce(v_event ->> 'datacontenttype', '') ~* '^$|^[^;]*[/+]json\s*(;|$)' then
    return convert_to(v_data, 'UTF8');
  elsif v_data = 'null' then
    return '';
  elsif not starts_with(v_data, '"') then
    return convert_to(v_data, 'UTF8');
  end if;
  -- A string that stands for text. It is decoded in pieces, because text can't hold NUL.
  return coalesce((
    select string_agg(convert_to(concat('"', p.piece, '"')::json #>> '{}', 'UTF8'), '\x00'
             order by p.ord)
    from string_to_table(replace(substr(v_data, 2, length(v_data) - 2), '\\', '\u005c'), '\u0000')
      with ordinality p(piece, ord)), '');
exception when data_exception or program_limit_exceeded then
  return null;
end $$;
revoke all on function escapement.event_data from public;

-- Whether two requests carry the same bytes of data. Equal values are not parsed.
create or replace function escapement.same_data(type_a text, value_a bytea, type_b text,
  value_b bytea) returns boolean
language sql immutable
return case when value_a = value_b then true
  else coalesce(escapement.event_data(type_a, value_a) = escapement.event_data(type_b, value_b),
    false) end;
revoke all on function escapement.same_data from public;

-- The reason of a conflict, from what is the same in both requests; null for a replay. It names no
-- values, because the accepted request can be another tenant's.
create or replace function escapement.conflict_reason(tenant boolean, kind boolean, subject boolean,
  data boolean) returns text
language sql stable
return nullif(concat_ws(', ', case when not tenant then 'tenant' end,
    case when not kind then 'type' end, case when not subject then 'subject' end,
    case when not data then 'data' end), '')
  || ': not the same as in the request that was accepted with this id';
revoke all on function escapement.conflict_reason from public;
