-- The clock that decides about due times and leases.
create or replace function escapement.clock() returns timestamptz
language sql volatile security definer set search_path = escapement, pg_temp as $$
  select clock_timestamp();
$$;
grant execute on function escapement.clock
  to escapement_ingest, escapement_relay, escapement_dispatcher, escapement_operator,
     escapement_reader;
