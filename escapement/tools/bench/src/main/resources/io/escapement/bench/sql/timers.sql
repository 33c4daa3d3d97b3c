with made as (
  insert into escapement.intent (id, namespace, event_id, tenant, kind, slot, first_task,
    task_count, content_type, value, issued_at, last_issued_at)
  select n.id, ?, 'timer-' || n.id, 'tenant-' || n.id % ?, ?, hashint8extended(n.id, 3) & 255, n.id,
         1, 'application/octet-stream', convert_to(repeat('x', ?), 'UTF8'), now(), now()
  from (select nextval('escapement.task_id') as id from generate_series(1, ?)) n
  returning id, tenant, kind, slot, octet_length(value) as bytes
), tasks as (
  insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
    due_at, tries_left)
  select id, id, tenant, kind, 'local', 'default', slot, bytes, 'SCHEDULED',
         now() + interval '1 day' + (id::float8 / ?) * interval '30 days', 5
  from made
)
update escapement.budget b
set used_tasks = b.used_tasks + s.tasks, used_bytes = b.used_bytes + s.bytes
from (select coalesce(tenant, '') as tenant, count(*) as tasks, sum(bytes) as bytes from made
      group by rollup (made.tenant)) s
where b.tenant = s.tenant
