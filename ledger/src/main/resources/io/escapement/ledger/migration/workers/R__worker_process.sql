-- A worker is a process with the part 'dispatcher' and the version 'worker', one for each queue.

create or replace function escapement.worker_id(p_worker text, p_queue text) returns uuid
language sql stable
return escapement.hash_key(concat_ws(' ', session_user, p_queue, p_worker));

-- Whether this transaction may write a worker's row. Several connections can share a worker's name, and
-- none must wait for another.
create or replace function escapement.try_lock_worker(p_id uuid) returns boolean
language sql volatile
return pg_try_advisory_xact_lock(hashtextextended('escapement worker ' || p_id::text, 0));

-- The task, attempt and time of the claim that a token stands for. The time distinguishes it from a
-- claim with the same numbers after a failover; see known_claims().
create or replace function escapement.read_token(p_token text, out task bigint, out attempt int,
  out claimed_at timestamptz)
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if (p_token ~ '^escapement:[0-9]+:[0-9]+:[0-9]+$') is not true then
    raise exception '% is not a token; pass the column "token" of worker_fetch() unchanged',
      quote_nullable(cut(p_token, 100)) using errcode = '22023';
  end if;
  task := split_part(p_token, ':', 2);
  attempt := split_part(p_token, ':', 3);
  claimed_at := from_micros(split_part(p_token, ':', 4)::bigint);
end $$;

-- The login's sessions that are named after the token of an ended attempt. A frozen or hanging handler
-- keeps its row locks there, and the task's next attempt would wait for them.
create or replace function escapement.stale_sessions() returns int[]
language plpgsql set search_path = escapement, pg_temp as $$
begin
  perform pg_stat_clear_snapshot();
  return array(
    select s.pid
    from (select pid, application_name from pg_stat_activity
          where usename = session_user and datname = current_database() and pid <> pg_backend_pid()
            and application_name ~ '^escapement:[0-9]{1,18}:[0-9]{1,9}:[0-9]{1,17}$' offset 0) s,
      read_token(s.application_name) c
    -- A session keeps the name for a moment after its commit.
    where (select a.claimed_at = c.claimed_at and a.finished_at < clock_timestamp() - interval '1 second'
           from attempt a where a.task_id = c.task and a.number = c.attempt));
end $$;

-- The work that worker_fetch() does every two seconds: it reports the worker. Returns
-- stale_sessions(), or null if it ran less than two seconds ago.
create or replace function escapement.internal_report_worker(p_worker text, p_queue text, p_kinds text[],
  p_stop boolean) returns int[]
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_id constant uuid := worker_id(p_worker, p_queue);
  c_seen_at constant timestamptz := (select seen_at from process where id = c_id);
  v_name text[];
begin
  if c_seen_at is null and not p_stop then
    perform raise_fault(null, 'a worker''s name has 1 to 255 bytes')
    where (octet_length(p_worker) between 1 and 255) is not true;
    perform require_known('queue', p_queue);
    perform require_known('kind', k), require_kind('claim', k) from unnest(p_kinds) k;
  end if;
  if c_seen_at between clock_timestamp() - interval '2 seconds' and clock_timestamp() and not p_stop
     or not try_lock_worker(c_id) then
    return null;
  end if;
  v_name := regexp_match(p_worker, '^([0-9]{1,18})@([^/]+)');
  perform report_process(c_id, 'dispatcher', coalesce(v_name[2], p_worker), coalesce(v_name[1]::bigint, 0),
    'worker', case when p_stop then 'STOPPED' else 'RUNNING' end, 0, array[p_queue],
    coalesce(p_kinds, array(select distinct kind from route where queue = p_queue)), local_channels(),
    '{}', '{}', '{}', '{}');
  return stale_sessions();
end $$;
grant execute on function escapement.internal_report_worker to escapement_dispatcher;
