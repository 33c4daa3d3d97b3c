-- p_tasks, with null for each attempt that was not claimed at the given time. A null time is not
-- checked. After a failover or a restore that has lost commits, the same task id and attempt number
-- can belong to another claim, even for another request. The result can't change later, so it needs
-- no lock.
create or replace function escapement.known_claims(p_tasks bigint[], p_attempts int[],
  p_claimed_at timestamptz[]) returns bigint[]
language plpgsql stable security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  return array(
    select case when u.claimed_at is null
        or exists (select from task where id = u.task and attempt = u.attempt and claimed_at = u.claimed_at offset 0)
        or exists (select from attempt where task_id = u.task and number = u.attempt and claimed_at = u.claimed_at offset 0)
      then u.task end
    from unnest(p_tasks, p_attempts, p_claimed_at) with ordinality u(task, attempt, claimed_at, ord) order by u.ord);
end $$;
grant execute on function escapement.known_claims to escapement_dispatcher;
