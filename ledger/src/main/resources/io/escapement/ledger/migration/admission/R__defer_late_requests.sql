-- While ingest is behind, the cancellation of a task may still wait in Kafka. So a delayed task
-- that is admitted late is deferred: it has no due time, and no dispatcher sees it. It is released
-- once ingest has decided all records that its partition received before the due time. Lock order:
-- the task, then its row in "deferred".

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

-- A delayed record without an id can't be cancelled through its partition. One of the topic "later" has
-- only the bounded wait of R__record_sources.sql.
create or replace function escapement.is_deferrable(r escapement.request) returns boolean
language sql immutable parallel safe
return r.subject is not null and r.source not like '%.later' or escapement.is_delayed(r.content_type) is not true;

-- Defers scheduled tasks that the caller has locked. Each array has one element per task.
create or replace function escapement.defer_tasks(p_tasks bigint[], p_topic_ids uuid[],
  p_partitions int[], p_due timestamptz[], p_sources text[], p_event_ids text[]) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  insert into deferred (task_id, topic_id, partition, due_at, source, event_id)
  select * from unnest(p_tasks, p_topic_ids, p_partitions, p_due, p_sources, p_event_ids);
  update task set due_at = null where id = any(p_tasks);
end $$;

-- The last step of an admission. It defers the late requests, and lets the stored commands for
-- accepted requests run. It comes after all waits for locks, because those can make a request late
-- too.
create or replace function escapement.defer_late_requests(
  p_partitions escapement.batch_partition[], p_requests escapement.request[], p_decisions text[])
returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(clock_timestamp());
  v_request request;
  v_late boolean;
  v_commanded boolean;
  v_topics uuid[];
  p batch_partition;
begin
  foreach v_request in array p_requests loop
    v_late := is_late(v_request.issued, v_request.due, c_now) and is_deferrable(v_request);
    exit when v_late;
  end loop;
  if v_late then
    perform defer_tasks(array_agg(t.id), array_agg(p_partitions[r.partition_index].topic_id),
      array_agg(p_partitions[r.partition_index].partition),
      -- The kind's longest wait may have made the due time earlier.
      array_agg(least(from_micros(r.due), coalesce(t.due_at, withheld_due(t.id)))),
      array_agg(r.source), array_agg(r.event_id))
    from unnest(p_requests) r
      cross join lateral (
        select i.first_task, i.task_count from intent i
        where i.event_id = r.event_id and i.namespace = (
          select identity_namespace(k.routing, r.source, r.tenant, r.subject)
          from kind k where k.name = r.kind) offset 0) i
      -- Only the tasks that no later request of the batch has replaced.
      cross join lateral (
        select id, due_at from task
        where id >= i.first_task and id < i.first_task + i.task_count and state < 'DONE') t
    where case when p_decisions[r.ord] = 'accepted' then is_late(r.issued, r.due, c_now) and is_deferrable(r) end
    having count(*) > 0;
  end if;

  foreach p in array p_partitions loop
    continue when p.topic_id = any(v_topics);
    v_topics := v_topics || p.topic_id;
    perform from stored_command where topic_id = p.topic_id limit 1;
    v_commanded := found;
    exit when found;
  end loop;
  if v_commanded then
    -- A command that is running now does not see these requests. The update waits for it, and makes
    -- it run again.
    foreach v_request in array p_requests loop
      update stored_command set run_at = coalesce(run_at, now())
      where p_decisions[v_request.ord] = 'accepted' and source = v_request.source
        and target = v_request.event_id;
    end loop;
  end if;
end $$;
