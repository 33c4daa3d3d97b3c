-- Deletes relayed outbox rows; see prunable_outbox(). Remembers the last relayed one (p_last), so that
-- the relay can tell this database from an older copy of it.
create or replace function escapement.prune_outbox(p_ids bigint[], p_last bigint) returns bigint
language plpgsql volatile security definer set search_path = escapement, pg_temp as $$
declare
  v_deleted bigint;
begin
  update relayed r set id = o.id, created_at = o.created_at
  from outbox o where o.id = p_last and o.id = any(p_ids);
  delete from outbox where id = any(p_ids);
  get diagnostics v_deleted = row_count;
  return v_deleted;
end $$;
grant execute on function escapement.prune_outbox to escapement_relay;
