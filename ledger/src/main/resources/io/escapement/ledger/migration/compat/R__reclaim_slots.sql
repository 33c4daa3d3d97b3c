-- internal_reclaim() for all kinds of some slots. Leases that ended before p_from are skipped.
create or replace function escapement.reclaim(p_queue text, p_slots int[], p_limit int,
  p_from timestamptz default '-infinity')
returns table (task_id bigint, tenant text, slot int, due_at timestamptz, more boolean)
language sql security definer set search_path = escapement, pg_temp as $$
  select * from internal_reclaim(p_queue, coalesce(p_slots, '{}'), null, p_limit, p_from, '-infinity');
$$;
grant execute on function escapement.reclaim to escapement_dispatcher;
