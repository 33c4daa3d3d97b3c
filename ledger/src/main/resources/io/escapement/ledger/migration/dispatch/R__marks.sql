-- A handler's transaction locks its task and inserts the effect. An effect whose task is still
-- claimed is a mark: the task is done. transition() finalizes it as completed, whatever the
-- observation is.
--
-- A mark does not change the task's row. So a function that decides about a claimed task must lock
-- it first, and then look for a mark in a new statement.

-- Raises a serialization failure if the transaction's snapshot hides the mark of a locked task.
-- Only an insert into the unique index can detect such a mark.
create or replace function escapement.require_visible_marks(p_tasks bigint[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_probes tid[];
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    with probe as (
      insert into effect (task_id, attempt, bytes)
      select id, attempt, '' from task where id = any(p_tasks) and action = 'RUN'
      on conflict do nothing returning ctid
    )
    select array_agg(ctid) into v_probes from probe;
    delete from effect where ctid = any(v_probes);
  end if;
end $$;

-- The first of p_tasks, as many as one transaction may finalize. The relay holds a whole
-- transaction in memory. So if any kind publishes results, the results of these marks are limited
-- to 8 MiB.
create or replace function escapement.fitting_marks(p_tasks bigint[]) returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if cardinality(p_tasks) <= 32 or not exists (select from kind where publish_result) then
    return p_tasks;
  end if;
  return p_tasks[:(
    select count(*) from (
      select sum((select least(octet_length(bytes), 262144) from effect where task_id = u.task))
        over (order by u.ord) as bytes
      from unnest(p_tasks) with ordinality u(task, ord)) s
    where coalesce(s.bytes, 0) <= 8388608)];
end $$;

-- The lease_until of a marked task that transition() could not finalize. This lease never expires,
-- so only internal_sweep_marks() retries the task. problems() finds the task by this value.
create or replace function escapement.unfinalized_lease() returns timestamptz
language sql immutable
return timestamptz '9999-01-01 00:00Z';

-- Locks a task and returns it. A marked task is returned as DONE. If the mark is visible already,
-- the task is not locked: the mark is final, and a lock would delay finalizing it.
create or replace function escapement.lock_task(p_task bigint, out t escapement.task)
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
begin
  select * into t from task where id = p_task;
  if internal_state(t) not in ('MARKED', 'UNFINALIZED') then
    select * into t from task where id = p_task for update;
    perform require_visible_marks(array[p_task]);
  end if;
  if state_of(t) = 'DONE' then
    t.state := 'DONE';
    t.due_at := null;
  end if;
end $$;
