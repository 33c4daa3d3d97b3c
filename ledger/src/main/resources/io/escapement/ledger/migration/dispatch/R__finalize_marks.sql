-- Finalizes marked tasks. Returns the tasks that are left, because another transaction has locked
-- them or their results don't fit into this transaction. A mark is final, so this needs neither a
-- lease nor a grant. It fails if a claimed task has no mark.
create or replace function escapement.internal_finalize_marks(p_tasks bigint[]) returns setof bigint
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_locked constant bigint[] := fitting_marks(array(
    select id from task where id = any(p_tasks) and lease_until is not null for update skip locked));
begin
  perform transition(c_locked, null);
  if cardinality(c_locked) < cardinality(p_tasks) then
    return query select id from task where id = any(p_tasks) and lease_until is not null;
  end if;
end $$;
grant execute on function escapement.internal_finalize_marks to escapement_dispatcher;

-- Finalizes the marks that their dispatchers have left behind, and returns the next call's p_from.
-- Leases that ended before p_from are skipped, because an old snapshot keeps all former claims in
-- the index.
create or replace function escapement.internal_sweep_marks(p_from timestamptz) returns timestamptz
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
  c_limit constant int := 10000;
  c_commit constant interval := '1 minute'; -- from a mark to its commit, at most
  -- Marks that could not be finalized come last, in random order.
  c_marked constant bigint[] := array(
    select id from task t where state = 'CLAIMED' and lease_until >= p_from
      and exists (select from effect where task_id = t.id offset 0)
    order by lease_until, random() limit c_limit);
  c_fitting constant bigint[] := fitting_marks(c_marked);
begin
  if c_marked <> '{}' then
    perform transition_each(array(
      select id from task where id = any(c_fitting) and lease_until is not null for update skip locked), null);
  end if;
  return case when cardinality(c_marked) = c_limit then p_from
    else least(now() - c_commit, (select min(lease_until) from task where id = any(c_marked))) end;
end $$;
grant execute on function escapement.internal_sweep_marks
  to escapement_ingest, escapement_relay, escapement_dispatcher;
