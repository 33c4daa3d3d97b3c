-- The protocol for workers in any language; see docs/reference/worker-protocol.md.

-- Leases up to p_limit due tasks of a queue, and returns a token for each. It also records the
-- outcomes of finished tasks, ends expired leases, and reports the worker to "status". Null p_kinds are
-- all that the login may claim. With p_stop, it leases nothing and removes the worker from "status".
--
-- It has the caller's rights, because only those can end the caller's stale sessions.
create or replace function escapement.worker_fetch(p_worker text, p_queue text, p_limit int default 1,
  p_kinds text[] default null, p_stop boolean default false) returns setof escapement.worker_task
language plpgsql security invoker set search_path = escapement, pg_temp as $$
declare
  c_stale constant int[] := internal_report_worker(p_worker, p_queue, p_kinds, p_stop is true);
begin
  if c_stale <> '{}' and pg_has_role(current_user, session_user, 'usage') then
    perform pg_terminate_backend(pid) from unnest(c_stale) pid;
  end if;
  return query
    select * from internal_worker_tasks(p_worker, p_queue, case when p_stop then 0 else p_limit end, p_kinds);
end $$;
grant execute on function escapement.worker_fetch to escapement_dispatcher;

-- Renews a lease, at most until the kind's timeout. The state is RUNNING, CANCELLED (renewed, but
-- worker_finish() will fail) or LOST. lease_seconds is how long the lease still lasts.
create or replace function escapement.worker_heartbeat(p_token text, out state text,
  out lease_seconds double precision)
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c constant record := read_token(p_token);
  v_id uuid;
begin
  select case r.answer when 'LOST' then 'LOST' when 'CANCEL_REQUESTED' then 'CANCELLED' else 'RUNNING' end,
         case when r.answer = 'LOST' then 0 else r.left_micros / 1e6 end
    into state, lease_seconds
  from renew(known_claims(array[c.task], array[c.attempt], array[c.claimed_at]), array[c.attempt]) r;
  -- A worker that is busy with one long task does not fetch.
  select p.id into v_id from task t join process p on p.id = worker_id(t.lease_owner, t.queue)
  where t.id = c.task and lease_seconds > 0 and p.seen_at < clock_timestamp() - interval '5 seconds';
  if found and try_lock_worker(v_id) then
    update process set seen_at = clock_timestamp() where id = v_id;
  end if;
end $$;
grant execute on function escapement.worker_heartbeat to escapement_dispatcher;

-- Wakes those who wait for a marked task, if nothing else runs in its queue. Otherwise that is left to
-- the next fetch, which wakes for many tasks at once.
create or replace function escapement.wake_waiters_if_quiet(p_task bigint) returns void
language plpgsql set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
begin
  perform from task
  where queue = (select queue from task where id = p_task) and state = 'CLAIMED' and lease_until > now() and id <> p_task
  order by lease_until desc limit 1;
  if not found then
    perform wake_waiters(array[p_task]);
  end if;
end $$;

-- Completes a task in the transaction that has its writes. Raises an error if the token is stale, so
-- that this transaction can't commit. p_result is stored for task_result().
create or replace function escapement.worker_finish(p_token text, p_result text default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_max_result_bytes constant int := 262144;
  c constant record := read_token(p_token);
  c_result constant bytea := convert_to(p_result, 'UTF8');
  v_nothing text;
begin
  if octet_length(c_result) > c_max_result_bytes then
    raise exception 'the result has % bytes, and the limit is %; store it in a table, and return its key',
      octet_length(c_result), c_max_result_bytes using errcode = '54000';
  end if;
  -- Unlike "perform", an assignment needs no plan.
  v_nothing := internal_mark_one(c.task, c.attempt, c.claimed_at, c_result, now(), null, true);
  -- The task stays locked until the commit, and a locked task's lease can't be ended.
  v_nothing := limit_idle();
  if ends_are_awaited() then
    v_nothing := wake_waiters_if_quiet(c.task);
  end if;
end $$;
grant execute on function escapement.worker_finish to escapement_dispatcher;

-- Ends an attempt without completing its task. The task is retried after the kind's backoff, or not
-- at all without p_retry. With p_snooze, it runs again after that time and keeps its try.
--
-- Returns the task's new state, DONE if this attempt has completed it, or LOST if the
-- attempt had ended otherwise. So it is also the call to make after a commit whose answer was lost.
create or replace function escapement.worker_fail(p_token text, p_error text default null,
  p_snooze interval default null, p_retry boolean default true) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c constant record := read_token(p_token);
begin
  perform raise_fault('worker_fail', case
    when p_snooze not between '0' and '7 days' then 'p_snooze must be from 0 to 7 days'
    when p_snooze is not null and not p_retry then 'a snoozed task runs again; leave out p_retry' end);
  -- The libraries may report a timeout just before the lease ends. They don't know where it is set.
  if starts_with(p_error, 'the handler has exceeded its timeout') then
    p_error := coalesce(
      (select internal_timeout_notes(array[c.task], array[c.attempt])) || substring(p_error from '\n.*|$'), p_error);
  end if;
  return (
    select case when o.answer = 'APPLIED' then o.state::text when o.outcome = 'COMPLETED' then 'DONE'
                else 'LOST' end
    from observe(known_claims(array[c.task], array[c.attempt], array[c.claimed_at]), array[c.attempt],
      array[case when p_snooze is not null then 'RELEASED' when not p_retry then 'POISONED' else 'FAILED' end],
      array[p_error], p_retry_after_micros => array[(date_part('epoch', p_snooze) * 1e6)::bigint]) o);
end $$;
grant execute on function escapement.worker_fail to escapement_dispatcher;
