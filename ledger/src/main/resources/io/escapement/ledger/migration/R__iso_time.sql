-- Formats a time as ISO 8601 in UTC. The ids of occurrences contain this format.
create or replace function escapement.iso(p_time timestamptz) returns text
language sql stable
return to_char(p_time at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"');
