-- For the lists of retrying, parked and quarantined tasks. A task whose first attempt succeeds never
-- enters them. "bytes >= 0" keeps other queries away, as in task_route. A failed run leaves an
-- invalid index behind.
drop index concurrently if exists escapement.task_troubled_by_kind;
create index concurrently task_troubled_by_kind on escapement.task (kind, state, due_at, id)
  where (state <= 'UNKNOWN' and attempt > 0 or state = 'QUARANTINED') and bytes >= 0;
drop index concurrently if exists escapement.task_troubled_by_tenant;
create index concurrently task_troubled_by_tenant on escapement.task (tenant, state, due_at, id)
  where (state <= 'UNKNOWN' and attempt > 0 or state = 'QUARANTINED') and bytes >= 0;
