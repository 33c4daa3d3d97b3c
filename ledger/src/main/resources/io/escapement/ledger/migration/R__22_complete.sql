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
  -- no plans with scans of whole tables; see R__04_settle.sql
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
    exit when v_try >= c_short_tries and (c_count > 1 or exists (
      select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))));
    perform pg_sleep(case when v_try < c_short_tries then 0.005 else 0.05 end);
  end loop;
  raise exception 'gave way to a transaction that has locked the task' using errcode = 'ES004';
end $$;
revoke all on function escapement.complete from public;
grant execute on function escapement.complete to escapement_dispatcher;
