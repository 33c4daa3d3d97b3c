-- Finds the due tasks of a kind and channel, whatever else waits. "bytes >= 0" is always true: only
-- a query that repeats it can use this index, so the planner can't take it in place of task_lane or
-- task_waiting. A failed run leaves an invalid index behind.
drop index concurrently if exists escapement.task_route;
create index concurrently task_route on escapement.task (queue, kind, channel, due_at, slot)
  where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null and bytes >= 0;
