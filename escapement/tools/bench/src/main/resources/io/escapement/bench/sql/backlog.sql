-- Creates overdue tasks and their tenants' budgets in an empty ledger. Hashes choose tenants, kinds
-- and slots, so that the tasks of a tenant are scattered over the tables.
with made as (
  insert into escapement.intent (id, namespace, event_id, tenant, kind, slot, first_task,
    task_count, content_type, value, issued_at, last_issued_at)
  select n.id, ?, n.id::text, 'tenant-' || abs(hashint8extended(n.id, 1) % ?),
         ? || abs(hashint8extended(n.id, 2) % ?), hashint8extended(n.id, 3) & 255, n.id, 1,
         'application/octet-stream', convert_to(repeat('x', ?), 'UTF8'), now(), now()
  from (select nextval('escapement.task_id') as id from generate_series(1, ?)) n
  returning id, tenant, kind, slot, octet_length(value) as bytes
), tasks as (
  insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
    due_at, tries_left)
  select id, id, tenant, kind, 'local', 'default', slot, bytes, 'SCHEDULED',
         now() - interval '1 hour' + id * interval '1 microsecond', 5
  from made
), used as (
  select tenant, count(*) as tasks, sum(bytes) as bytes from made group by tenant
), tenants as (
  insert into escapement.budget (tenant, max_tasks, max_bytes, used_tasks, used_bytes)
  select u.tenant, b.max_tasks, b.max_bytes, u.tasks, u.bytes
  from used u join escapement.budget b on b.tenant = ''
)
update escapement.budget
set (used_tasks, used_bytes) = (select sum(tasks), sum(bytes) from used)
where tenant = ''
