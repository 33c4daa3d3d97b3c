-- Releases deferred tasks. R__defer_late_requests.sql explains why they exist.

-- Defers the tasks of a reschedule command that was executed late.
create or replace function escapement.defer_rescheduled(c escapement.stored_command) returns void
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  c_due constant timestamptz := command_arguments(c.type, c.data) ->> 'due';
  c_tasks constant bigint[] := tasks_of(c.source, c.target, c.tenant);
begin
  if is_late(to_micros(c.issued_at), to_micros(c_due), to_micros(clock_timestamp())) then
    perform defer_tasks(array_agg(id), array_agg(c.topic_id), array_agg(c.partition),
      array_agg(due_at), array_agg(c.source), array_agg(c.target))
    from (select id, coalesce(due_at, withheld_due(id)) as due_at from task
          where id = any(c_tasks) and state <= 'SCHEDULED'
            and not exists (select from deferred where task_id = id offset 0)
          for update) t;
  end if;
end $$;

-- The partitions that are held or have deferred tasks. All commands before "read_to" are executed
-- or stored.
create or replace function escapement.partitions_behind()
returns table (topic text, topic_id uuid, partition int, read_to bigint, held boolean,
  defers boolean, clock timestamptz)
language sql stable security definer set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
as $$
  select * from (
    select p.topic, p.topic_id, p.partition, greatest(p.position, p.read_ahead_to),
           p.held_since is not null and p.stopped is null as held,
           (select d.due_at from deferred d
            where d.topic_id = p.topic_id and d.partition = p.partition
            order by d.due_at desc limit 1) is not null as defers,
           now()
    from ingest_position p) p
  where held or defers;
$$;
grant execute on function escapement.partitions_behind to escapement_ingest;

-- Gives at most p_limit deferred tasks their due times, and returns how many. The caller has seen
-- that the partition ended at the offset p_end, at the time p_at or later. If ingest has reached
-- p_end, the tasks that were due by p_at are released. If p_at is less than a second ago, ingest
-- has caught up, and later tasks are released too, unless they are about to be due.
create or replace function escapement.release_deferred(p_topic_id uuid, p_partition int,
  p_end bigint, p_at timestamptz, p_limit int) returns int
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_until constant timestamptz :=
    case when p_at > clock_timestamp() - interval '1 second' then 'infinity' else p_at end;
  c_soon constant timestamptz := clock_timestamp() + interval '2 seconds';
  v_tasks bigint[];
begin
  if exists (select from ingest_position
             where topic_id = p_topic_id and partition = p_partition
               and greatest(position, read_ahead_to) < p_end) then
    return 0;
  end if;
  v_tasks := array(
    select t.id
    from deferred d
      cross join lateral (select id from task where id = d.task_id for update skip locked) t
    where d.topic_id = p_topic_id and d.partition = p_partition and d.due_at <= c_until
      and (d.due_at <= p_at or d.due_at > c_soon) and not command_waits(d.source, d.event_id)
    order by d.due_at limit p_limit);
  -- Checks again, because a task may have been cancelled or rescheduled before it was locked.
  v_tasks := array(
    select id from unnest(v_tasks) id
    where (select due_at <= p_at or due_at between c_soon and c_until
           from deferred where task_id = id));
  with released as (
    update task t
    set due_at = greatest((select d.due_at from deferred d where d.task_id = t.id), now())
    where t.id = any(v_tasks)
      -- A follower goes on waiting for its turn.
      and (t.key_hash is null or (select k.due_at from keyed_task k where k.task_id = t.id) is null)
    returning task_hint(t) as hint
  )
  insert into outbox (events) select string_agg(hint, chr(10)) from released having count(*) > 0;
  delete from deferred where task_id = any(v_tasks);
  return cardinality(v_tasks);
end $$;
grant execute on function escapement.release_deferred to escapement_ingest;
