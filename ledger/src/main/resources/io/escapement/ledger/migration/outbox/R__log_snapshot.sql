-- Writes a record of the running transactions to the WAL, if possible. A replication slot releases
-- WAL only up to such a record, and the server writes one only every 15 seconds, which is too rare
-- under load. Returns false on PostgreSQL 15, which has no function for it, and if the owner of
-- this function lacks the right.
create or replace function escapement.log_snapshot() returns boolean
language plpgsql volatile security definer set search_path = escapement, pg_temp as $$
begin
  if has_function_privilege(to_regprocedure('pg_catalog.pg_log_standby_snapshot()'), 'execute') is not true then
    return false;
  end if;
  perform pg_log_standby_snapshot();
  return true;
end $$;
grant execute on function escapement.log_snapshot to escapement_relay;
