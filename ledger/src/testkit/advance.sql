-- advance() of the Python and Node libraries, which have no server in tests. It calls begin_advance(), and
-- then runs the tasks of next_task() until there is none. All of that may be in one open transaction.

-- The current call of advance(). "until" is the ledger's clock_ahead at its end. Occurrences after
-- "cutoff" wait for the next step, or a frequent schedule might never leave the ledger idle.
create table escapement_test.advance (kinds text[], until interval, cutoff timestamptz, attempts int,
  application_name text, idle_timeout text);

create function escapement_test.begin_advance(p_kinds text[], p_time interval) returns void
language plpgsql as $$
begin
  perform escapement.raise_fault('advance', 'time can''t go back') where p_time < '0';
  delete from escapement_test.advance;
  insert into escapement_test.advance
  select p_kinds, clock_ahead + escapement.in_seconds(p_time), escapement.schedule_clock(), 0,
         current_setting('application_name'), current_setting('idle_in_transaction_session_timeout')
  from escapement.ledger;
end $$;

-- What ingest does.
create function escapement_test.ingest(p_cutoff timestamptz) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  perform internal_sweep_marks('-infinity');
  while exists (select from schedule where wake_at <= p_cutoff) and (fire_schedules(1000)).wait_micros = 0 loop
  end loop;
  while (decide_enqueued(null, false, 256)).more or (decide_enqueued(null, true, 256)).more loop
  end loop;
  while (select bool_or(more) from advance_keys(1000)) loop
  end loop;
end $$;

-- Leases the task that is due first. Claims compare with now(), which stands still in a transaction. So
-- deadlines that have passed by p_clock move before it, in their order.
create function escapement_test.lease_one(p_kinds text[], p_clock timestamptz)
returns escapement.worker_task
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_queue text;
  v_task worker_task;
begin
  update task t set due_at = now() - d.later * interval '1 microsecond'
  from (select id, row_number() over (order by due_at desc, id desc) as later, max(due_at) over () as last
        from task where state = 'SCHEDULED' and due_at between now() - interval '1 second' and p_clock) d
  where t.id = d.id and d.last >= now();
  update task set expires_at = now() where state = 'SCHEDULED' and expires_at > now() and expires_at <= p_clock;
  -- Without cursors, a fetch examines all tasks.
  delete from worker_cursor;
  delete from stored_lane;
  for v_queue in
    select queue from task where state <= 'CLAIMED' and kind = any(p_kinds) group by queue order by min(due_at), min(id)
  loop
    select * into v_task from internal_worker_tasks('test', v_queue, 1, p_kinds);
    exit when found;
  end loop;
  return v_task;
end $$;

-- The next task to run, after as much time as it needs has passed. No row at the end of the time.
create function escapement_test.next_task() returns setof escapement.worker_task
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_most_attempts constant int := 10000;
  a escapement_test.advance := (select x from escapement_test.advance x);
  v_clock timestamptz;
  v_next timestamptz;
  v_left interval;
  v_step interval;
  v_task worker_task;
begin
  loop
    -- Twice, because a fetch that ends an expired task makes room for others.
    for v_round in 1 .. 2 loop
      perform escapement_test.ingest(a.cutoff);
      v_clock := clock_timestamp();
      v_next := (
        select min(at) from task t, escapement_test.ready_at(t.due_at, t.kind, t.channel, t.tenant) at
        where t.state = 'SCHEDULED' and t.due_at is not null and t.kind = any(a.kinds) and at > v_clock);
      v_task := escapement_test.lease_one(a.kinds, v_clock);
      exit when v_task.token is not null;
    end loop;
    v_left := a.until - (select clock_ahead from ledger);
    exit when v_task.token is not null or v_left <= '0';

    perform escapement_test.thin_out(v_left);
    v_step := in_seconds(least(v_left, greatest('1 millisecond', least(v_next - clock_timestamp(),
      -- A later wake_at means that the occurrence waits for its predecessor.
      (select min(next_at) from schedule where wake_at <= next_at and fault is null) - schedule_clock(), v_left))));
    perform escapement_test.shift_tasks(v_step), escapement_test.shift_others(v_step);
    a.cutoff := schedule_clock();
  end loop;

  update escapement_test.advance set cutoff = a.cutoff, attempts = attempts + 1;
  -- An attempt's settings would last until the test's transaction ends.
  perform set_config('application_name', a.application_name, true),
    set_config('idle_in_transaction_session_timeout', a.idle_timeout, true);
  if v_task.token is null then
    return;
  elsif a.attempts >= c_most_attempts then
    perform raise_fault('advance', format('%s attempts have run, and %s is still due; does it snooze or'
      ' schedule itself without a delay? Otherwise advance in smaller steps', c_most_attempts, v_task.event_id));
  end if;
  -- Nothing renews the lease, and a debugger may hold the handler.
  v_task.lease_seconds := 86400;
  v_task.timeout_seconds := 86400;
  update task set lease_until = clock_timestamp() + interval '24 hours' where id = (read_token(v_task.token)).task;
  return next v_task;
end $$;
