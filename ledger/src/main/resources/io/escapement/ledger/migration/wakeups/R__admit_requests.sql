-- Decides a few requests that were enqueued in the transaction p_xact or later, so that the caller can
-- claim their tasks in the same transaction. Returns those tasks. Call it before anything else in that
-- transaction, and commit soon: other admissions wait for it. It leaves the requests to ingest if it
-- would have to wait for a lock, and after any error, which ingest then reports.
create or replace function escapement.internal_admit_requests(p_xact bigint) returns bigint[]
language plpgsql security definer set search_path = escapement, pg_temp set lock_timeout = '5ms' as $$
declare
  c_most_requests constant int := 8;
  v_nothing text;
begin
  if p_xact is null or current_setting('transaction_isolation') <> 'read committed' then
    return '{}';
  end if;
  begin
    if (decide_enqueued(concat(p_xact, ':', p_xact, ':'), false, c_most_requests)).seen = 0 then
      return '{}';
    elsif coalesce(current_setting('escapement.wake_ups', true), '') = '' then
      perform take_key_events(c_most_requests); -- only then has a task with a key a due time
    end if;
  exception when others then
    return '{}';
  end;
  -- A frozen caller must not keep the budgets locked, be it idle or in the middle of a large result.
  v_nothing := limit_idle();
  if version() like '%-linux%' then
    v_nothing := set_config('tcp_user_timeout', '5s', true);
  end if;
  -- A worker's fetch takes them from this setting.
  return set_config('escapement.admitted',
    woken_tasks(coalesce(current_setting('escapement.wake_ups', true), ''))::text, true);
end $$;
grant execute on function escapement.internal_admit_requests to escapement_dispatcher;
