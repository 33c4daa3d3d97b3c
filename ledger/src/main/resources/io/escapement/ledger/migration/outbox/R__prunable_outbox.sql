-- The oldest outbox rows that are older than p_grace, and the current end of the WAL. The rows were
-- committed before that position, so they can be deleted once the relay has passed it. Ids can't
-- serve as the position, because they are assigned before the commit.
create or replace function escapement.prunable_outbox(p_grace interval, p_limit int)
returns table (ids bigint[], written text)
language plpgsql volatile security definer set search_path = escapement, pg_temp as $$
begin
  return query select array(select id from outbox where created_at < now() - p_grace order by id limit p_limit),
    pg_current_wal_insert_lsn()::text;
end $$;
grant execute on function escapement.prunable_outbox to escapement_relay;
