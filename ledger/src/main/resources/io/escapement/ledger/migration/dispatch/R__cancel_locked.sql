-- Cancels tasks that the caller has locked, and skips those that have ended. They must not be running.
-- An uncertain task is parked instead. With p_outcome, each task gets an attempt that records the
-- reason. If p_release is false, the caller has already subtracted the tasks from their budgets.
create or replace function escapement.cancel_locked(p_tasks bigint[], p_details text[],
  p_outcome text default null, p_release boolean default true) returns void
language plpgsql set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_count constant int := (select count(*) from transition(p_tasks,
    array_fill(p_outcome, array[cardinality(p_tasks)]), p_details, p_action => 'CANCEL', p_release => p_release));
begin
  if not p_release then
    insert into release_slip (state, tasks, bytes) values ('CANCELLED', c_count, 0);
  end if;
  delete from deferred where task_id = any(p_tasks);
end $$;
