-- The fence of a completion. Without settings of its own, so that it is inlined.
create or replace function escapement.may_complete(t escapement.task, p_attempt int,
  p_claimed_at timestamptz, p_now timestamptz) returns boolean
language sql stable
return t.attempt = p_attempt and t.action = 'RUN' and t.lease_until > p_now
  and not t.cancel_requested and t.claimed_at = coalesce(p_claimed_at, t.claimed_at);

-- Marks tasks in the transaction that holds their handlers' writes: all of them, or none. It
-- refuses by raising an error, so the caller can commit without reading a result:
--   ES003  an attempt has ended, its lease has expired, its task is cancelled, or the login may not
--          claim it
--   23505  a task is marked already
--   ES004  another transaction has locked a task
--
-- It never blocks on a task's lock. A transaction that holds the lock to cancel the task may be
-- waiting for a row that the handler has written. PostgreSQL could resolve that deadlock by
-- aborting the cancellation. So this function retries for 50 ms, which is enough for a renewal. For
-- a single task, it retries for up to five seconds while nobody waits for this transaction.
--
-- p_claimed_at is as in known_claims(). p_began is now() of the transaction's first statement.
-- p_ledger is the id of the ledger in which the tasks were claimed.
create or replace function escapement.internal_mark(p_tasks bigint[], p_attempts int[],
  p_claimed_at timestamptz[], p_effects bytea[], p_began timestamptz, p_ledger uuid)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_count constant int := cardinality(p_tasks);
  c_short_tries constant int := 10;
  c_all_tries constant int := 110;
  v_held int;
  v_kinds text[];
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
  for v_try in 1..c_all_tries loop
    with held as materialized (
      select t.id, t.attempt, t.kind, u.effect
      from unnest(p_tasks, p_attempts, p_claimed_at, p_effects) u(task, attempt, claimed_at, effect)
        cross join lateral (
          select id, attempt, kind from task t
          where id = u.task and may_complete(t, u.attempt, u.claimed_at, clock_timestamp())
          for update skip locked) t
    ),
    marks as (
      insert into effect (task_id, attempt, bytes, created_at)
      select id, attempt, coalesce(effect, ''), clock_timestamp() from held
      where (select count(*) from held) = c_count
    )
    select count(*), array_agg(distinct kind) into v_held, v_kinds from held;
    if v_held = c_count and not exists (select from unnest(v_kinds) k where not may_use_kind('claim', k)) then
      return;
    elsif v_held = c_count or c_count > (
        select count(*) from unnest(p_tasks, p_attempts, p_claimed_at) u(task, attempt, claimed_at)
        where (select may_complete(t, u.attempt, u.claimed_at, clock_timestamp()) from task t where id = u.task)) then
      raise exception 'the lease expired or the task was cancelled while the handler ran'
        using errcode = 'ES003';
    end if;
    exit when v_try = c_all_tries or v_try >= c_short_tries and (c_count > 1 or exists (
      select from pg_locks where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))));
    perform pg_sleep(case when v_try < c_short_tries then 0.005 else 0.05 end);
  end loop;
  raise exception 'gave way to a transaction that has locked the task' using errcode = 'ES004';
end $$;
grant execute on function escapement.internal_mark to escapement_dispatcher;

-- internal_mark() for one task. For a single row, most of the time goes into setting up the plans,
-- and several small statements cost less than one with subqueries. With p_worker, the next fetch finds the mark.
drop function if exists escapement.internal_mark_one(bigint, int, timestamptz, bytea, timestamptz, uuid);
create or replace function escapement.internal_mark_one(p_task bigint, p_attempt int,
  p_claimed_at timestamptz, p_effect bytea, p_began timestamptz, p_ledger uuid, p_worker boolean default false)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_kind text;
  v_queue text;
begin
  select kind, queue into v_kind, v_queue from task t
  where id = p_task and may_complete(t, p_attempt, p_claimed_at, clock_timestamp()) for update skip locked;
  if (found and p_began = transaction_timestamp() and may_use_kind('claim', v_kind)) is not true then
    perform internal_mark(array[p_task], array[p_attempt], array[p_claimed_at], array[p_effect],
      p_began, p_ledger);
    update effect set queue = (select queue from task where id = p_task), xact = pg_current_xact_id()::text::bigint
    where task_id = p_task and p_worker;
  elsif p_worker then
    insert into effect (task_id, attempt, bytes, created_at, queue, xact)
    values (p_task, p_attempt, coalesce(p_effect, ''), clock_timestamp(), v_queue, pg_current_xact_id()::text::bigint);
  else
    insert into effect (task_id, attempt, bytes, created_at)
    values (p_task, p_attempt, coalesce(p_effect, ''), clock_timestamp());
  end if;
end $$;
grant execute on function escapement.internal_mark_one to escapement_dispatcher;
