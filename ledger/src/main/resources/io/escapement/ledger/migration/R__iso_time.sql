-- A time in the form that logs and browsers have. The ids of occurrences contain it.
create or replace function escapement.iso(p_time timestamptz) returns text
language sql stable
return to_char(p_time at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"');
