-- Cancels tasks that the caller has locked. They must not be running, and none may have a call that
-- was possibly accepted. With p_outcome, each task gets an attempt that records the reason. If
-- p_release is false, the caller has already subtracted the tasks from their budgets.
create or replace function escapement.cancel_locked(p_tasks bigint[], p_details text[],
  p_outcome text default null, p_release boolean default true) returns void
language plpgsql set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
begin
  with cancelled as (
    update task t
    set state = 'CANCELLED', due_at = null, cancel_requested = true,
        attempt = t.attempt + (p_outcome is not null)::int
    where t.id = any(p_tasks) and t.state < 'DONE'
    returning t.*, cut(p_details[array_position(p_tasks, t.id)], 8192) as detail
  ),
  attempts as (
    insert into attempt (task_id, number, action, finished_at, outcome, detail)
    select id, attempt, 'NONE', clock_timestamp(), p_outcome, detail from cancelled
    where p_outcome is not null
  ),
  deltas as (
    insert into release_slip (tenant, state, tasks, bytes, kind, task_ids)
    select tenant, 'CANCELLED'::task_state, count(*) * p_release::int, sum(bytes) * p_release::int,
           kind, array_agg(id)
    from cancelled group by tenant, kind
    union all
    select null, 'CANCELLED', count(*), 0, null, null from cancelled having not p_release
  )
  insert into outbox (events)
  select string_agg(outcome_line('cancelled', t.id, i.namespace, i.event_id, t.tenant, t.kind,
           t.channel, t.attempt, null, t.detail, false, null, i.traceparent), chr(10)
           order by array_position(p_tasks, t.id))
  from cancelled t cross join lateral (
    select namespace, event_id, traceparent from intent where id = t.intent_id offset 0) i
  having count(*) > 0;
  delete from deferred where task_id = any(p_tasks);
end $$;
