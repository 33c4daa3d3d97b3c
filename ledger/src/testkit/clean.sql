-- Empties a ledger between tests.
create schema if not exists escapement_test;

-- The tables with requests and tasks. Triggers write to some of them when earlier ones are emptied.
create or replace function escapement_test.work_tables() returns text[]
language sql immutable as $$
  select '{enqueued, reused_id, intent, intent_source, task, deferred, stored_command, attempt, effect,
    refusal, operator_action, release_slip, task_end, minute_total, backlog_sample, keyed_task, key_slip,
    timer_slip, timer_count, timer_total}'::text[];
$$;

create or replace function escapement_test.lock_work() returns void
language plpgsql as $$
begin
  execute 'lock table escapement.' || array_to_string(escapement_test.work_tables(), ', escapement.')
    || ' in exclusive mode';
end $$;

create or replace function escapement_test.refill_limits() returns void
language sql as $$
  select from escapement.dispatch_limit order by id for no key update;
  update escapement.limit_use u set tokens = l.burst, waiters = '{}', full_at = null
  from escapement.dispatch_limit l where l.id = u.limit_id;
$$;

-- Deletes all requests and tasks, and sets the clock of schedules back. Definitions and grants stay.
create or replace function escapement_test.empty_ledger() returns void
language plpgsql as $$
declare
  v_table text;
begin
  foreach v_table in array escapement_test.work_tables() loop
    execute 'delete from escapement.' || v_table;
  end loop;
  update escapement.ended set tasks = 0;
  delete from escapement.budget where tenant <> '' and not configured;
  update escapement.budget set used_tasks = 0, used_bytes = 0, drain_rate = 0;
  update escapement.budget set unused_tasks = reserved_tasks, unused_bytes = reserved_bytes where tenant = '';
  update escapement.limit_use set tasks = '{}';
  update escapement.ledger set clock_ahead = '0';
  update escapement.schedule set last_at = null, last_id = null, fired_at = null, skipped = 0, missed_at = null;
  perform escapement.move_schedule(source, name, escapement.schedule_clock()) from escapement.schedule;
  perform escapement_test.refill_limits();
end $$;
