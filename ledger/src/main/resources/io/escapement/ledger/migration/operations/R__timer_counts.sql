-- The backlog views count due tasks, but must not read millions of timers. So tasks that wait for a
-- later minute are counted by that minute. Triggers insert timer deltas, which never wait for a
-- lock, and apply_timer_deltas() adds them to the counts. The count of a minute is exact until that
-- minute begins, and is ignored afterwards. So claims and completions write nothing here.
--
-- Followers wait for the minute 'infinity'. track_keyed_task() counts their changes.

-- Without settings of its own, so that it can be inlined.
create or replace function escapement.minute_of(p_time timestamptz) returns timestamptz
language sql immutable parallel safe
return date_bin('1 minute', p_time, timestamptz 'epoch');

create or replace function escapement.count_timers() returns trigger
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  if tg_op = 'TRUNCATE' then
    truncate timer_slip, timer_count, timer_total;
  elsif tg_op = 'INSERT' then
    -- Setting up the insert costs much more than this check.
    perform from added where due_at is null or minute_of(due_at) > now() limit 1;
    if found then
      insert into timer_slip
      select queue, kind, channel, state, coalesce(minute_of(due_at), 'infinity'), count(*) from added
      where state <= 'UNKNOWN' and minute_of(due_at) > now() or is_withheld(key_hash, state, due_at)
      group by 1, 2, 3, 4, 5;
    end if;
  else
    insert into timer_slip
    select queue, kind, channel, state, minute_of(due_at), tasks
    from (values (old.queue, old.kind, old.channel, old.state, old.due_at, -1),
                 (new.queue, new.kind, new.channel, new.state, new.due_at, 1))
      t(queue, kind, channel, state, due_at, tasks)
    where state <= 'UNKNOWN' and minute_of(due_at) > now();
  end if;
  return null;
end $$;

create or replace trigger timers_added after insert on escapement.task
  referencing new table as added
  for each statement execute function escapement.count_timers();
create or replace trigger timer_changed after update of due_at, queue on escapement.task
  for each row when (greatest(old.due_at, new.due_at) > now())
  execute function escapement.count_timers();
create or replace trigger timer_deleted after delete on escapement.task
  for each row when (old.due_at > now()) execute function escapement.count_timers();
create or replace trigger timers_truncated after truncate on escapement.task
  for each statement execute function escapement.count_timers();

-- Adds the timer deltas to the counts, and deletes the counts of minutes that have begun. Does
-- nothing while another session runs it.
create or replace function escapement.apply_timer_deltas() returns void
language plpgsql set search_path = escapement, pg_temp
  set jit = off -- the estimates grow with the routes, and compiling would take longer than the work
  set plan_cache_mode = force_custom_plan
as $$
declare
  c_most_deltas constant int := 100000;
  v_emptied tid[];
begin
  if not pg_try_advisory_xact_lock(hashtext('escapement timers'), 1) then
    return;
  end if;
  with deltas as (
    delete from timer_slip
    where ctid = any(array(select ctid from timer_slip limit c_most_deltas)) returning *
  ),
  totals as (
    insert into timer_total as t
    select queue, kind, channel, state, sum(tasks) from deltas group by 1, 2, 3, 4
    on conflict (queue, kind, channel, state) do update set tasks = t.tasks + excluded.tasks
  ),
  counts as (
    insert into timer_count as c
    select queue, kind, channel, state, minute, sum(tasks) from deltas group by 1, 2, 3, 4, 5
    on conflict (queue, kind, channel, state, minute) do update set tasks = c.tasks + excluded.tasks
    returning c.ctid as row_id, c.tasks
  )
  select array_agg(row_id) into v_emptied from counts where tasks = 0;

  with ended as (
    delete from timer_count
    where ctid = any(v_emptied || array(
      select c.ctid from timer_total t cross join lateral (
        select c.ctid from timer_count c
        where (c.queue, c.kind, c.channel, c.state) = (t.queue, t.kind, t.channel, t.state)
          and c.minute <= now()
        order by c.minute) c))
    returning *
  )
  insert into timer_total as t
  select queue, kind, channel, state, -sum(tasks) from ended group by 1, 2, 3, 4
  on conflict (queue, kind, channel, state) do update set tasks = t.tasks + excluded.tasks;
end $$;

-- The waiting tasks by queue, kind, channel and state, in several rows each. Reads those that are due
-- within about a minute, and takes the others from the counts.
create or replace view escapement.waiting_counts as
  with
  -- The margin is needed because this statement's snapshot may include a change that began a moment
  -- after it.
  counted(since) as not materialized (
    select date_bin('1 minute', statement_timestamp() + interval '65 seconds', timestamptz 'epoch')
  ),
  later as (
    select queue, kind, channel, state, sum(tasks) as tasks
    from (
      select queue, kind, channel, state, tasks - coalesce((
        select sum(c.tasks) from escapement.timer_count c, counted
        where (c.queue, c.kind, c.channel, c.state) = (t.queue, t.kind, t.channel, t.state)
          and c.minute < since), 0) as tasks
      from escapement.timer_total t
      union all
      select queue, kind, channel, state, tasks from escapement.timer_slip, counted
      where minute >= since) n
    group by 1, 2, 3, 4 having sum(tasks) > 0
  )
  select queue, kind, channel, state, count(*) as tasks,
         count(*) filter (where due_at <= now()) as due, min(due_at) as oldest_due_at
  from escapement.task, counted
  where queue = any(array(select queue from escapement.route))
    and slot = any(array(select generate_series(0, 255))::smallint[])
    and state in ('SCHEDULED', 'UNKNOWN') and due_at < since
  group by 1, 2, 3, 4
  union all
  select queue, kind, channel, 'UNKNOWN', count(*), 0, null
  from escapement.task where state = 'UNKNOWN' and due_at is null group by 1, 2, 3
  union all
  -- Those with a key are among the timers. The records of refused topics count as due.
  select t.queue, t.kind, t.channel, t.state, count(*) filter (where t.key_hash is null),
         count(*) filter (where d.partition = -1 and d.due_at <= now()), min(d.due_at) filter (where d.partition = -1)
  from escapement.deferred d
    cross join lateral (select queue, kind, channel, state, key_hash from escapement.task
                        where id = d.task_id offset 0) t
  where t.key_hash is null or d.partition = -1
  group by 1, 2, 3, 4
  union all
  select l.*, 0, (
    select t.due_at from escapement.task t, counted
    where (t.queue, t.kind, t.channel, t.state) = (l.queue, l.kind, l.channel, l.state)
      and t.state in ('SCHEDULED', 'UNKNOWN') and t.due_at >= since and t.bytes >= 0 -- task_route
    order by t.due_at limit 1)
  from later l;
