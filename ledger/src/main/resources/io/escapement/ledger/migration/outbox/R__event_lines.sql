-- The format of the outbox: one line per event, fields separated by tabs. The first field is the
-- type: R (receipt of a request), C (receipt of a command), D (dispatch hint), O (outcome), B
-- (budget), X (dead letter).

-- One field, escaped as in COPY: \N is null, and backslashes escape the separators.
create or replace function escapement.field(value text) returns text
language sql immutable parallel safe
return coalesce(
  replace(replace(replace(replace(value, '\', '\\'), chr(9), '\t'), chr(10), '\n'), chr(13), '\r'),
  '\N');

-- Truncates external text to about this many bytes and marks the cut. Recording a failure must not
-- fail because its text is too long.
create or replace function escapement.cut(value text, bytes int) returns text
language sql immutable parallel safe
return case
  when octet_length(value) <= bytes then value
  -- a character has at most 4 bytes in UTF-8
  else left(value, bytes / 4) || ' […]'
end;

create or replace function escapement.outcome_line(change text, task bigint, namespace text,
  event_id text, tenant text, kind text, channel text, attempt int, observation text, detail text,
  cancelled_too_late boolean, late_ms bigint default null,
  traceparent text default null) returns text
language sql stable parallel safe
return concat_ws(chr(9), 'O', change, task, escapement.field(namespace), escapement.field(event_id),
  escapement.field(tenant), escapement.field(kind), escapement.field(channel), attempt,
  escapement.field(observation), escapement.field(detail), cancelled_too_late,
  coalesce(late_ms::text, '\N'), traceparent);

-- The field that follows an outcome_line() if the kind publishes results: the result in Base64, or
-- empty if it is too large. outcome_line() omits a null traceparent, so this adds that field first.
create or replace function escapement.result_field(result bytea, traceparent text) returns text
language plpgsql immutable parallel safe set search_path = escapement, pg_temp as $$
begin
  return concat(case when traceparent is null then chr(9) || '\N' end, chr(9),
    case when octet_length(result) <= 262144 then replace(encode(result, 'base64'), chr(10), '') end);
end $$;

-- tasks: each task's id, state and due time, in the format id:state:microseconds,...
create or replace function escapement.receipt_line(decision text, topic text, partition int,
  "offset" bigint, tenant text, kind text, namespace text, event_id text, reason text, tasks text,
  retry_after bigint) returns text
language sql stable parallel safe
return concat_ws(chr(9), 'R', decision, escapement.field(topic), partition, "offset",
  escapement.field(tenant), escapement.field(kind), escapement.field(namespace),
  escapement.field(event_id), escapement.field(reason), coalesce(tasks, '\N'),
  coalesce(retry_after::text, '\N'));

create or replace function escapement.hint_line(queue text, task bigint, tenant text, slot int,
  due_micros bigint) returns text
language sql stable parallel safe
return concat_ws(chr(9), 'D', escapement.field(queue), task, escapement.field(tenant), slot,
  due_micros);

-- A value over the payload limit is withheld.
create or replace function escapement.dead_letter_line(topic text, partition int, "offset" bigint,
  reason text, envelope bytea, value bytea, max_bytes int) returns text
language sql stable parallel safe
return concat_ws(chr(9), 'X', escapement.field(topic), partition, "offset",
  escapement.field(reason), translate(encode(envelope, 'base64'), chr(10), ''),
  case when value is null or octet_length(value) > max_bytes
    then '\N' else translate(encode(value, 'base64'), chr(10), '') end,
  case when octet_length(value) > max_bytes then 'withheld' else 'whole' end);
