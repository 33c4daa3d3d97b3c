create or replace function escapement.schedule_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp as $$
  select null, null, null::timestamptz, null, null where false;
$$;
revoke all on function escapement.schedule_problems from public;

create or replace function escapement.schedule_figures()
returns table (metric text, help text, labels text[], value double precision)
language sql stable set search_path = escapement, pg_temp as $$
  select null, null, null::text[], null::double precision where false;
$$;
revoke all on function escapement.schedule_figures from public;

create or replace function escapement.schedule_violations() returns table (invariant text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  select null, null where false;
$$;
revoke all on function escapement.schedule_violations from public;

create or replace function escapement.schedule_history(p_source text, p_id text)
returns table (at timestamptz, rank int, event text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  select null::timestamptz, null::int, null, null where false;
$$;
revoke all on function escapement.schedule_history from public;
