create or replace function escapement.key_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp as $$
  select null, null, null::timestamptz, null, null where false;
$$;
revoke all on function escapement.key_problems from public;

create or replace function escapement.key_figures()
returns table (metric text, help text, labels text[], value double precision)
language sql stable set search_path = escapement, pg_temp as $$
  select null, null, null::text[], null::double precision where false;
$$;
revoke all on function escapement.key_figures from public;

create or replace function escapement.key_violations() returns table (invariant text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  select null, null where false;
$$;
revoke all on function escapement.key_violations from public;

create or replace function escapement.key_wait(t escapement.task) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select null;
$$;
revoke all on function escapement.key_wait from public;
