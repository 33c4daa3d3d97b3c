-- A request with the key mode REPLACE meets a rival: the task of its key and kind that was accepted
-- in that mode and was never claimed. The one with the older time is cancelled.

-- Whether a task is claimed, or was before.
create or replace function escapement.was_claimed(t escapement.task) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return t.state = 'CLAIMED' or t.attempt > 0 and exists (
    select from attempt a where a.task_id = t.id and a.action <> 'NONE');
end $$;
revoke all on function escapement.was_claimed from public;

-- Locks a task in order to replace it. Answers false if another transaction is changing it, and null
-- if it was claimed or has ended.
create or replace function escapement.lock_rival(p_task bigint) returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
begin
  return (
    -- The lock may find a later version of the row. A claim would have changed its attempt.
    select exists (select from task l where l.id = t.id and l.attempt = t.attempt and l.state < 'DONE'
                   for update skip locked)
    from task t where t.id = p_task and t.state < 'DONE' and not was_claimed(t));
end $$;
revoke all on function escapement.lock_rival from public;

-- The stored rival of a request, locked if possible; null if there is none. A head that is due and past
-- its longest wait is none: each replacement goes to the end of the queue, so a busy key would never run.
create or replace function escapement.find_rival(p_key uuid, p_kind text) returns escapement.rival
language plpgsql set search_path = escapement, pg_temp as $$
begin
  return (
    select (i.id, t.id, to_micros(i.issued_at), to_micros(k.waits_since),
            case when l.locked then t.bytes end)::rival
    from (select task_id, waits_since from keyed_task
          where key_hash = p_key and kind = p_kind
            and position >= coalesce((select h.position from head_of(p_key) h), 0)
          order by position desc limit 1) k
      cross join lateral (
        select id, intent_id, bytes from task
        where id = k.task_id and (due_at <= now()
          and k.waits_since + (select max_wait from kind where name = p_kind) <= now()) is not true
        offset 0) t
      cross join lateral lock_rival(t.id) l(locked)
      cross join lateral (select id, issued_at from intent where id = t.intent_id offset 0) i
    where l.locked is not null);
end $$;
revoke all on function escapement.find_rival from public;

-- The verdict v with the survivors of the request r and its rivals, and charged for the difference.
-- A locked rival gives nothing back, because it may yet be claimed.
create or replace function escapement.meet_rivals(r escapement.request, v escapement.verdict)
returns escapement.verdict
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_bytes constant int := octet_length(r.value);
  v_rival rival;
  v_freed int;
begin
  foreach v_rival in array v.rivals loop
    if v_rival.issued > r.issued then
      v.survivors := v.survivors || v_rival;
      v_freed := c_bytes;
    else
      v.survivors := v.survivors
        || (v.intent, null, r.issued, coalesce(v_rival.waits_since, r.issued), c_bytes)::rival;
      v_freed := v_rival.bytes;
    end if;
    if v_freed is not null then
      v.added_tasks := v.added_tasks - 1;
      v.added_bytes := v.added_bytes - v_freed;
    end if;
  end loop;
  return v;
end $$;
revoke all on function escapement.meet_rivals from public;

-- Cancels tasks that the caller has locked; p_by has the intents that replace them. Without
-- p_release, the caller has taken them off their budgets already.
create or replace function escapement.cancel_replaced(p_tasks bigint[], p_by bigint[],
  p_release boolean) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  with cancelled as (
    update task t
    set state = 'CANCELLED', due_at = null, cancel_requested = true, attempt = t.attempt + 1
    from unnest(p_tasks, p_by) with ordinality u(task, intent, ord)
    where t.id = u.task
    returning t.*, u.ord, concat('replaced by ',
      (select i.namespace || '|' || i.event_id from intent i where i.id = u.intent)) as detail
  ),
  attempts as (
    insert into attempt (task_id, number, action, finished_at, outcome, detail)
    select id, attempt, 'NONE', clock_timestamp(), 'REPLACED', detail from cancelled
  ),
  slips as (
    insert into release_slip (tenant, state, tasks, bytes, kind, task_ids)
    select case when p_release then tenant end, 'CANCELLED'::task_state, count(*), sum(bytes), null, null
    from cancelled group by 1
    union all
    select tenant, 'CANCELLED', 0, 0, kind, array_agg(id) from cancelled group by tenant, kind
  )
  insert into outbox (events)
  select string_agg(outcome_line('cancelled', t.id, i.namespace, i.event_id, t.tenant, t.kind,
           t.channel, t.attempt, null, t.detail, false, null, i.traceparent), chr(10) order by t.ord)
  from cancelled t cross join lateral (
    select namespace, event_id, traceparent from intent where id = t.intent_id offset 0) i
  having count(*) > 0;
  delete from deferred where task_id = any(p_tasks);
end $$;
revoke all on function escapement.cancel_replaced from public;
