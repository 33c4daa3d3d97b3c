-- The oldest outbox rows that are older than p_grace and the present end of the WAL. The returned
-- rows were committed before that position: once the relay has passed it, they can be deleted. Ids
-- would not do for this purpose, because they are assigned before the commit.
create or replace function escapement.prunable_outbox(p_grace interval, p_limit int)
returns table (ids bigint[], written text)
language plpgsql volatile security definer set search_path = escapement, pg_temp as $$
begin
  return query select array(select id from outbox where created_at < now() - p_grace order by id limit p_limit),
    pg_current_wal_insert_lsn()::text;
end $$;
grant execute on function escapement.prunable_outbox to escapement_relay;
