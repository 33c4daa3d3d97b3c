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
  for i in 1..cardinality(p_tasks) loop
    continue when p_claimed_at[i] is null;
    perform from task
    where id = p_tasks[i] and attempt = p_attempts[i] and claimed_at = p_claimed_at[i];
    continue when found;
    perform from attempt
    where task_id = p_tasks[i] and number = p_attempts[i] and claimed_at = p_claimed_at[i];
    if not found then
      p_tasks[i] := null;
    end if;
  end loop;
  return p_tasks;
end $$;
grant execute on function escapement.known_claims to escapement_dispatcher;
