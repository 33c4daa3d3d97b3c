-- How an attempt ended; null if it is running or does not exist. After a COMMIT whose answer was
-- lost, this tells whether it took effect.
create or replace function escapement.outcome(p_task bigint, p_attempt int) returns text
language sql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  select coalesce((select outcome from attempt where task_id = p_task and number = p_attempt),
                  (select 'COMPLETED' from effect where task_id = p_task and attempt = p_attempt))
  where (granted_tasks(array[p_task]))[1] = p_task;
$$;
grant execute on function escapement.outcome to escapement_dispatcher, escapement_operator;
