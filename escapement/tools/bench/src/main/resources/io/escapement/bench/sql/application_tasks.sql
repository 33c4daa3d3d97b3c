-- Creates accepted tasks whose event ids are the numbers of the jobs.
with made as (
  insert into escapement.intent (id, namespace, event_id, tenant, kind, slot, first_task,
    task_count, content_type, value, issued_at, last_issued_at)
  select j.id, ?, j.number::text, 'tenant-' || j.number % ?, ?, j.id * 7919 % 256, j.id, 1,
         'application/json', j.data, j.due, j.due
  from (select nextval('escapement.task_id') as id, * from pg_temp.jobs(?, ?)) j
  returning id, tenant, kind, slot, issued_at, octet_length(value) as bytes
), tasks as (
  insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
    due_at, tries_left)
  select id, id, tenant, kind, 'local', 'default', slot, bytes, 'SCHEDULED', issued_at, 5 from made
)
update escapement.budget b
set used_tasks = b.used_tasks + s.tasks, used_bytes = b.used_bytes + s.bytes
from (select tenant, count(*) as tasks, sum(bytes) as bytes from made group by tenant
      union all
      select '', count(*), sum(bytes) from made) s
where b.tenant = s.tenant
