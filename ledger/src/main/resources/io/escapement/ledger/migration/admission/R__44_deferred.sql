-- While ingest is behind, the cancellation of a task may wait in Kafka. So a delayed task that is
-- admitted late is deferred: it has no due time, and no dispatcher sees it, until ingest has decided
-- what its partition received before it was due. Locks: the task, then its row in "deferred".

-- Whether a delayed request is decided so late that it could be due before ingest has caught up.
-- Deferring tasks that are due much later would only slow ingest down. Times are in microseconds.
--
-- Without settings of its own, so that it can be inlined.
create or replace function escapement.is_late(issued bigint, due bigint, now bigint)
returns boolean
language sql immutable parallel safe
return due > issued
    and (due <= now or now - issued > 1000000 and due < now + 300000000 + 10 * (now - issued))
  -- The producer's clock is ahead, so the request's age is unknown.
  or issued > now + 1000000 and due <> issued and due < issued + 300000000;
revoke all on function escapement.is_late from public;

-- Defers scheduled tasks that the caller has locked. The arrays are by task.
create or replace function escapement.defer_tasks(p_tasks bigint[], p_topic_ids uuid[],
  p_partitions int[], p_due timestamptz[], p_sources text[], p_event_ids text[]) returns void
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
begin
  insert into deferred (task_id, topic_id, partition, due_at, source, event_id)
  select * from unnest(p_tasks, p_topic_ids, p_partitions, p_due, p_sources, p_event_ids);
  update task set due_at = null where id = any(p_tasks);
end $$;
revoke all on function escapement.defer_tasks from public;

-- Ends an admission: defers the late requests, and lets the commands run that were stored for the
-- accepted ones. It comes after all waits for locks, because they make requests late too.
drop function if exists escapement.defer_late(uuid[], int[], int[], text[], text[], text[], text[],
  text[], text[], bigint[], bigint[]);
create or replace function escapement.defer_late(p_partitions escapement.batch_partition[],
  p_requests escapement.request[], p_decisions text[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(clock_timestamp());
  v_request request;
begin
  perform defer_tasks(array_agg(t.id), array_agg(p_partitions[r.partition_index].topic_id),
    array_agg(p_partitions[r.partition_index].partition), array_agg(from_micros(r.due)),
    array_agg(r.source), array_agg(r.event_id))
  from unnest(p_requests) r
    cross join lateral (
      select generate_series(i.first_task, i.first_task + i.task_count - 1) as id from intent i
      where i.event_id = r.event_id and i.namespace = (
        select identity_namespace(k.routing, r.source, r.tenant, r.subject)
        from kind k where k.name = r.kind)) t
  where case when p_decisions[r.ord] = 'accepted' then is_late(r.issued, r.due, c_now) end
  having count(*) > 0;

  if exists (select from stored_command
             where topic_id = any(array(select p.topic_id from unnest(p_partitions) p))) then
    -- A command that is running now does not see these requests. It is waited for and runs again.
    foreach v_request in array p_requests loop
      update stored_command set run_at = coalesce(run_at, now())
      where p_decisions[v_request.ord] = 'accepted' and source = v_request.source
        and target = v_request.event_id;
    end loop;
  end if;
end $$;
revoke all on function escapement.defer_late from public;

-- Defers the tasks of a reschedule command that was executed late.
create or replace function escapement.defer_rescheduled(c escapement.stored_command) returns void
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  c_due constant timestamptz := command_arguments(c.type, c.data) ->> 'due';
  c_tasks constant bigint[] := tasks_of(c.source, c.target, c.tenant);
begin
  if is_late((extract(epoch from c.issued_at) * 1000000)::bigint,
      (extract(epoch from c_due) * 1000000)::bigint,
      (extract(epoch from clock_timestamp()) * 1000000)::bigint) then
    perform defer_tasks(array_agg(id), array_agg(c.topic_id), array_agg(c.partition),
      array_agg(due_at), array_agg(c.source), array_agg(c.target))
    from (select id, due_at from task
          where id = any(c_tasks) and state <= 'SCHEDULED' and due_at is not null for update) t;
  end if;
end $$;
revoke all on function escapement.defer_rescheduled from public;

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
revoke all on function escapement.partitions_behind from public;
grant execute on function escapement.partitions_behind to escapement_ingest;

-- Gives deferred tasks their due times, and answers how many; at most p_limit. The caller has seen
-- that the partition ended at offset p_end at the time p_at or later. If ingest has come that far,
-- the tasks that were due by then may start. If that was just now, ingest has caught up, and those
-- that are not about to be due need not wait either.
create or replace function escapement.release_deferred(p_topic_id uuid, p_partition int,
  p_end bigint, p_at timestamptz, p_limit int) returns int
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set enable_sort = off set jit = off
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
  -- Again, because a task may have been cancelled or rescheduled before it was locked.
  v_tasks := array(
    select id from unnest(v_tasks) id
    where (select due_at <= p_at or due_at between c_soon and c_until
           from deferred where task_id = id));
  with released as (
    update task t
    set due_at = greatest((select d.due_at from deferred d where d.task_id = t.id), now())
    where t.id = any(v_tasks)
    returning task_hint(t) as hint
  )
  insert into outbox (events) select string_agg(hint, chr(10)) from released having count(*) > 0;
  delete from deferred where task_id = any(v_tasks);
  return cardinality(v_tasks);
end $$;
revoke all on function escapement.release_deferred from public;
grant execute on function escapement.release_deferred to escapement_ingest;
