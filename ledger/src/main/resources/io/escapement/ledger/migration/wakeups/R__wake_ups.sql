-- A wake-up is a line: the name of a notification channel without "escapement_", and its payload. A
-- transaction collects its wake-ups in a setting. They are sent at its commit, unless the caller takes
-- them. Any of them may be dropped. See docs/internals/wake-ups.md.
--
--   requests XID [QUEUE...]
--     The transaction XID has enqueued requests. Those of these queues are due.
--   tasks QUEUE [TASK:SLOT:DUE_MICROS:WAIT_MILLIS...]
--     Tasks are due within an hour. Without entries, they are too many to name.
--   ends TOKEN...
--     Attempts or tasks of these requests have ended; see end_token(). The token * stands for any.

create or replace function escapement.queue_send_at_commit(p_last boolean) returns void
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  v_row tid;
begin
  insert into wake_up values (p_last) returning ctid into v_row;
  delete from wake_up where ctid = v_row;
end $$;

-- Adds a wake-up to this transaction. If it has many already, p_short is added instead.
create or replace function escapement.add_wake_up(p_line text, p_short text) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_lines text := coalesce(current_setting('escapement.wake_ups', true), '');
  v_nothing text;
begin
  if octet_length(v_lines) + octet_length(p_line) > 7900 then
    if strpos(chr(10) || v_lines, chr(10) || p_short || chr(10)) > 0 then
      return;
    end if;
    p_line := p_short;
  end if;
  if v_lines = '' then
    v_nothing := queue_send_at_commit(false);
  end if;
  v_lines := set_config('escapement.wake_ups', v_lines || p_line || chr(10), true);
end $$;

-- Returns this transaction's wake-ups, and leaves it to the caller to send them after the commit.
create or replace function escapement.internal_take_wake_ups() returns text
language sql volatile
return case when current_setting('escapement.wake_ups', true) <> ''
  then current_setting('escapement.wake_ups') || set_config('escapement.wake_ups', '', true) else '' end;
grant execute on function escapement.internal_take_wake_ups
  to escapement_app, escapement_ingest, escapement_dispatcher, escapement_operator;

-- Sends wake-ups with this transaction's commit, unless a listener that doesn't read has half filled
-- the server's queue. A full queue would fail the commit.
create or replace function escapement.internal_send_wake_ups(p_lines text) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_line text;
  v_channel text;
  v_nothing text;
begin
  if pg_notification_queue_usage() < 0.5 then
    foreach v_line in array string_to_array(p_lines, chr(10)) loop
      v_channel := split_part(v_line, ' ', 1);
      if v_channel in ('requests', 'tasks', 'ends') and octet_length(v_line) < 8000 then
        v_nothing := pg_notify('escapement_' || v_channel, substr(v_line, length(v_channel) + 2));
      end if;
    end loop;
  end if;
end $$;
grant execute on function escapement.internal_send_wake_ups
  to escapement_app, escapement_ingest, escapement_dispatcher, escapement_operator;

-- The tasks that wake-ups name.
create or replace function escapement.woken_tasks(p_lines text) returns bigint[]
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  v_word text;
  v_tasks bigint[] := '{}';
begin
  foreach v_word in array string_to_array(replace(p_lines, chr(10), ' '), ' ') loop
    if strpos(v_word, ':') > 0 then
      v_tasks := v_tasks || split_part(v_word, ':', 1)::bigint;
    end if;
  end loop;
  return v_tasks;
end $$;

-- Sends the wake-ups that nobody has taken. A commit that notifies holds a lock of the whole server
-- until it is durable. So for each channel only one transaction does so at a time, and the others
-- drop their wake-ups instead of waiting. So does one that may yet be prepared for a two-phase commit,
-- and one that would otherwise not wait for a synchronous standby.
--
-- A lock_timeout could end the wait for that lock, and fail the commit. It is lifted in a second call,
-- which follows all other deferred triggers. That call is nested if the commit is not under way.
create or replace function escapement.send_at_commit() returns trigger
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_lines constant text := internal_take_wake_ups();
  v_lines text[] := '{}';
  v_line text;
  v_tasks bigint[];
  v_nothing text;
begin
  if c_lines = '' or pg_trigger_depth() > 1
     or current_setting('max_prepared_transactions') <> '0' and current_query() !~* '^\s*(commit|end)[\s;]*$'
     or current_setting('synchronous_standby_names') <> '' and current_setting('synchronous_commit') in ('off', 'local') then
    return null;
  end if;
  foreach v_line in array string_to_array(rtrim(c_lines, chr(10)), chr(10)) loop
    if strpos(v_line, ':') > 0 then
      v_tasks := woken_tasks(v_line);
      perform from task where id = any(v_tasks) and lease_until is null limit 1;
      continue when not found; -- this transaction has claimed them too
    end if;
    v_lines := v_lines || v_line;
  end loop;
  if v_lines <> '{}' and current_setting('lock_timeout') <> '0' then
    if not new.last then
      v_nothing := set_config('escapement.wake_ups', array_to_string(v_lines, chr(10)) || chr(10), true);
      v_nothing := queue_send_at_commit(true);
      return null;
    end if;
    v_nothing := set_config('lock_timeout', '0', true);
  end if;
  foreach v_line in array v_lines loop
    if pg_try_advisory_xact_lock(hashtext('escapement wake-ups'), hashtext(split_part(v_line, ' ', 1))) then
      v_nothing := internal_send_wake_ups(v_line);
    end if;
  end loop;
  return null;
exception when others then
  raise debug 'escapement: no wake-up is sent: %', sqlerrm;
  return null;
end $$;

do $$
begin
  if not exists (select from pg_trigger where tgrelid = 'escapement.wake_up'::regclass) then
    create constraint trigger at_commit after insert on escapement.wake_up
      deferrable initially deferred for each row execute function escapement.send_at_commit();
  end if;
end $$;

-- Over all sessions, ingest is woken 100 times a second at most, in bursts of five. Beyond that it is
-- not idle, and polls. This says by how many microseconds the wake-ups are ahead of that rate: from
-- 40,000 on, none is sent. It is much too large after the clock was set back. Every enqueue calls it, so
-- it is inlined.
create or replace function escapement.wake_ups_ahead() returns bigint
language sql volatile
return coalesce(pg_sequence_last_value('escapement.next_wake_up'), 0) - (date_part('epoch', clock_timestamp()) * 1e6)::bigint;

-- Wakes ingest for new requests, and the queues in which a few of them are due. p_ahead is wake_ups_ahead().
create or replace function escapement.wake_ingest(p_requests escapement.request[], p_ahead bigint) returns void
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  c_line constant text := concat_ws(' ', 'requests', pg_current_xact_id(), (
    select string_agg(distinct (select queue from kind where name = r.kind), ' ')
    from unnest(p_requests) r where r.due <= r.issued and cardinality(p_requests) <= 8));
  c_ahead constant bigint := case when p_ahead between 0 and 40000 then p_ahead else 0 end;
  -- If this request came within 0.2 ms after the limit allowed a wake-up, the ledger is busy. Then pause longer.
  c_step constant int := case when c_ahead > 39800 then 200000 else 10000 end;
begin
  if p_ahead not between 40000 and 1000000 and c_line is distinct from current_setting('escapement.last_wake_up', true) then
    perform set_config('escapement.last_wake_up', c_line, true),
      setval('next_wake_up', to_micros(clock_timestamp()) + c_ahead + c_step),
      add_wake_up(c_line, 'requests ' || pg_current_xact_id());
  end if;
end $$;

-- Wakes the queues of the dispatch hints among some lines of the outbox.
create or replace function escapement.wake_queues(p_events text) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_hint constant text := chr(10) || 'D' || chr(9);
  c_names_tasks constant boolean := octet_length(p_events) <= 16384;
  c_now constant bigint := to_micros(clock_timestamp());
  v_queue text;
  v_parts text[];
  v_fields text[];
  v_entries text;
  v_nothing text;
begin
  p_events := chr(10) || p_events;
  while strpos(p_events, c_hint) > 0 loop
    v_queue := split_part(split_part(p_events, c_hint, 2), chr(9), 1);
    v_entries := '';
    if c_names_tasks then
      v_parts := string_to_array(p_events, c_hint || v_queue || chr(9));
      for i in 2 .. cardinality(v_parts) loop
        v_fields := string_to_array(split_part(v_parts[i], chr(10), 1), chr(9));
        if v_fields[4]::bigint < c_now + 3600000000 then -- the longest horizon of a dispatcher
          v_entries := v_entries || ' ' || concat_ws(':', v_fields[1], v_fields[3], v_fields[4],
            greatest(v_fields[4]::bigint - c_now + 999, 0) / 1000);
        end if;
      end loop;
    end if;
    if v_entries <> '' or not c_names_tasks then
      v_nothing := add_wake_up('tasks ' || v_queue || v_entries, 'tasks ' || v_queue);
    end if;
    p_events := replace(p_events, c_hint || v_queue || chr(9), chr(10) || '-');
  end loop;
end $$;

-- Stands for a request in a wake-up, which any login can read. Waiters compute it themselves.
create or replace function escapement.end_token(p_source text, p_id text) returns text
language sql stable
return left(encode(sha256(convert_to(p_source || ' ' || p_id, 'UTF8')), 'hex'), 8);

-- Whether somebody has called internal_poll_result() in the last two seconds.
create or replace function escapement.ends_are_awaited() returns boolean
language sql volatile
return abs(date_part('epoch', clock_timestamp()) * 1e6 - pg_sequence_last_value('escapement.awaited_at')) < 2e6;

-- Wakes those who wait for these tasks. They know a reused id without its suffix.
create or replace function escapement.wake_waiters(p_tasks bigint[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  if cardinality(p_tasks) > 800 then
    perform add_wake_up('ends *', 'ends *');
  else
    perform add_wake_up('ends ' || string_agg(distinct end_token(i.namespace, n.id), ' '), 'ends *')
    from unnest(p_tasks) u(task),
      lateral (select namespace, event_id from intent
               where id = (select intent_id from task where id = u.task) offset 0) i,
      unnest(array[i.event_id, case when substr(right(i.event_id, 16), 1, 1) = '~' then left(i.event_id, -16) end]) n(id)
    where n.id is not null having count(*) > 0;
  end if;
end $$;

-- Wakes those who wait for marked tasks, after the marks' commits. Returns whether anybody waits for any task.
create or replace function escapement.internal_wake_waiters(p_tasks bigint[]) returns boolean
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  if ends_are_awaited() then
    perform wake_waiters(p_tasks);
    -- The commit waits only briefly for another one that notifies.
    perform internal_send_wake_ups(internal_take_wake_ups()), set_config('lock_timeout', '100ms', true);
    return true;
  end if;
  return false;
end $$;
grant execute on function escapement.internal_wake_waiters to escapement_dispatcher;
