-- Locks the tasks of an operator's change, so that none starts before the commit. Answers with them in
-- the order in which to change them: that of each key, or with p_backwards the reverse. A task is busy
-- if it, or one before it in that order of its key, stays locked by another transaction for a second.
create or replace function escapement.internal_lock_tasks(p_tasks bigint[], p_backwards boolean)
returns table (task_id bigint, busy boolean)
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_busy bigint[] := p_tasks;
begin
  perform limit_idle();
  -- It never waits in the lock manager: a deadlock could end an application's transaction.
  for i in 1 .. 20 loop
    v_busy := array(
      select t.id from task t where t.id = any(v_busy)
        and not exists (select from task l where l.id = t.id for update skip locked));
    exit when v_busy = '{}';
    perform pg_sleep(0.05);
  end loop;
  return query
    select o.id, bool_or(o.id = any(v_busy)) over (partition by o.key order by o.place)
    from (select t.id, coalesce(t.key_hash::text, t.id::text) as key,
                 -- The tasks of a key end in their order.
                 row_number() over (order by a.finished_at, k.position, t.id)
                   * case when p_backwards then -1 else 1 end as place
          from task t left join keyed_task k on k.task_id = t.id
            left join attempt a on a.task_id = t.id and a.number = t.attempt and t.state = 'FAILED'
          where t.id = any(p_tasks)) o
    order by o.place;
end $$;
grant execute on function escapement.internal_lock_tasks to escapement_operator;
