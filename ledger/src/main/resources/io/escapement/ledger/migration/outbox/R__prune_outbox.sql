-- Deletes relayed outbox rows; see prunable_outbox(). Remembers the last relayed one (p_last), so that
-- the relay can tell this database from an older copy of it.
create or replace function escapement.prune_outbox(p_ids bigint[], p_last bigint) returns bigint
language sql volatile security definer set search_path = escapement, pg_temp as $$
  update relayed r set id = o.id, created_at = o.created_at
  from outbox o where o.id = p_last and o.id = any(p_ids);
  with deleted as (delete from outbox where id = any(p_ids) returning id)
  select count(*) from deleted;
$$;
grant execute on function escapement.prune_outbox to escapement_relay;
