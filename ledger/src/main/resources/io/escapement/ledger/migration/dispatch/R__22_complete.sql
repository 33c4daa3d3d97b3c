-- settle_completed() for one task, at a fraction of the cost: for a single row, most of the time goes
-- into setting up a plan, so these are as small as can be. Also checks the login's grant.
--
-- Has no settings for the planner, because complete() calls it and has set them.
create or replace function escapement.settle_one(p_task bigint, p_attempt int, p_effect bytea)
returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
declare
  t record;
  i record;
begin
  select intent_id, tenant, kind, channel, bytes, due_at, lease_owner, claimed_at into t
  from task
  where id = p_task and attempt = p_attempt and action = 'RUN'
    and lease_until > clock_timestamp() and not cancel_requested
  for update skip locked;
  if not found or not may_use_kind('claim', t.kind) then
    return false;
  end if;
  update task
  set state = 'DONE', due_at = null, action = null, claimed_at = null, lease_owner = null,
      lease_until = null
  where id = p_task;
  insert into attempt (task_id, number, worker, action, due_at, claimed_at, finished_at,
    outcome)
  values (p_task, p_attempt, t.lease_owner, 'RUN', t.due_at, t.claimed_at, clock_timestamp(),
    'COMPLETED');
  insert into effect (task_id, attempt, bytes)
  values (p_task, p_attempt, coalesce(p_effect, ''));
  insert into release_slip (tenant, state, tasks, bytes, kind, task_ids, failures, claims, lateness,
    max_lateness)
  values (t.tenant, 'DONE', 1, t.bytes, t.kind, array[p_task], 0, 1, t.claimed_at - t.due_at,
    t.claimed_at - t.due_at);
  select namespace, event_id, traceparent into i from intent where id = t.intent_id;
  insert into outbox (events)
  values (outcome_line('done', p_task, i.namespace, i.event_id, t.tenant, t.kind,
    t.channel, p_attempt, 'COMPLETED', null, false,
    (extract(epoch from t.claimed_at - t.due_at) * 1000)::bigint, i.traceparent));
  return true;
end $$;

-- Completes tasks in the transaction that holds their handlers' writes: all of them, or none. It
-- refuses with an error, so that a commit may follow without a look at the answer:
--   ES003  an attempt has ended, its lease has expired, its task is cancelled, or the login may not
--          claim it
--   ES004  another transaction has locked a task
--
-- It never waits for a task's lock. Whoever holds that, to cancel the task, may be waiting for a row
-- that the handler has written, and PostgreSQL could end the deadlock at that side's expense. So it
-- tries again: for 50 ms, which is enough for a renewal, and for a single task up to five seconds
-- while nobody waits for this transaction.
--
-- p_began: now() as the transaction's first statement saw it. p_ledger: where the tasks were claimed.
create or replace function escapement.complete(p_tasks bigint[], p_attempts int[],
  p_effects bytea[] default null, p_began timestamptz default null, p_ledger uuid default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_count constant int := cardinality(p_tasks);
  c_short_tries constant int := 10;
  c_all_tries constant int := 110;
begin
  if p_began <> transaction_timestamp() then
    raise exception 'the handler has ended its transaction; remove its commit or rollback'
      using errcode = 'ES002';
  end if;
  if p_ledger is not null then
    if not exists (select from ledger where id = p_ledger) then
      raise exception 'the handler''s transaction is in the database %, which has another ledger; use the database of ledger.url',
        current_database() using errcode = 'ES002';
    end if;
  end if;
  if c_count = 1 and settle_one(p_tasks[1], p_attempts[1], p_effects[1]) then
    return;
  end if;
  p_tasks := granted_tasks(p_tasks);
  for v_try in 1..c_all_tries loop
    if settle_completed(p_tasks, p_attempts, array_fill('COMPLETED'::text, array[c_count]), null,
                        p_effects, null) then
      return;
    end if;
    if (select count(*) from unnest(p_tasks, p_attempts) u(task, attempt)
          join task t on t.id = u.task and t.attempt = u.attempt
        where t.action = 'RUN' and t.lease_until > clock_timestamp()
          and not t.cancel_requested) < c_count then
      raise exception 'the lease expired or the task was cancelled while the handler ran'
        using errcode = 'ES003';
    end if;
    exit when v_try = c_all_tries or v_try >= c_short_tries and (c_count > 1 or exists (
      select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))));
    perform pg_sleep(case when v_try < c_short_tries then 0.005 else 0.05 end);
  end loop;
  raise exception 'gave way to a transaction that has locked the task' using errcode = 'ES004';
end $$;
grant execute on function escapement.complete to escapement_dispatcher;
