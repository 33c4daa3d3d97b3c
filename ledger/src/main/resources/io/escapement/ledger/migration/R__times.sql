-- Formats a time as ISO 8601 in UTC. The ids of occurrences contain this format.
create or replace function escapement.iso(p_time timestamptz) returns text
language sql stable
return to_char(p_time at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"');

create or replace function escapement.to_micros(at timestamptz) returns bigint
language sql stable parallel safe
return (extract(epoch from at) * 1000000)::bigint;

create or replace function escapement.from_micros(micros bigint) returns timestamptz
language sql stable parallel safe
return timestamptz 'epoch' + micros * interval '1 microsecond';
