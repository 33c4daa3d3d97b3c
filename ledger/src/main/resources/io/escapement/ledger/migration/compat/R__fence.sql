-- Begins a completing transaction: locks the task and renews its lease. Returns HELD, LOST (the
-- lease has expired or the task was claimed again) or CANCEL_REQUESTED (the lease is renewed, but a
-- completion will not count).
create or replace function escapement.fence(p_task bigint, p_attempt int) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform from task
  where id = (granted_tasks(array[p_task]))[1] and attempt = p_attempt and lease_until is not null for update;
  return (select replace(answer, 'RENEWED', 'HELD') from renew(array[p_task], array[p_attempt]));
end $$;
grant execute on function escapement.fence to escapement_dispatcher;

-- Marks and finalizes tasks in one transaction, as dispatchers of earlier versions expect.
create or replace function escapement.complete(p_tasks bigint[], p_attempts int[],
  p_effects bytea[] default null, p_began timestamptz default null, p_ledger uuid default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
begin
  perform internal_mark(p_tasks, p_attempts, null, p_effects, p_began, p_ledger);
  perform transition(p_tasks, null);
end $$;
grant execute on function escapement.complete to escapement_dispatcher;
