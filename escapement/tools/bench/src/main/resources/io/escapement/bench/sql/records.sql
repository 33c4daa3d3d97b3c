-- Creates accepted records with increasing due times, each with a key of its own. A value begins with its
-- due time in microseconds.
with due as (
  select nextval('escapement.task_id') as id, now() + (? + n * ?) * interval '1 microsecond' as at
  from generate_series(1, ?) n
), made as materialized (
  select *, 'tenant-' || id % ? as tenant, convert_to(json_build_object('topic', ?::text, 'key', id::text,
           'value', rpad(escapement.to_micros(at)::text, greatest(?, 16), 'x'))::text, 'UTF8') as value
  from due
), intents as (
  insert into escapement.intent (id, namespace, event_id, tenant, kind, slot, first_task,
    task_count, content_type, value, issued_at, last_issued_at)
  select id, ?, id::text, tenant, 'kafka', id * 7919 % 256, id, 1, 'application/json', value, now(), now() from made
), tasks as (
  insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
    due_at, tries_left, record_due, record_key)
  select id, id, tenant, 'kafka', 'kafka', 'default', id * 7919 % 256, octet_length(value), 'SCHEDULED', at, 5,
         at, hashtextextended(id::text, 0) | 1
  from made
)
update escapement.budget b
set used_tasks = b.used_tasks + s.tasks, used_bytes = b.used_bytes + s.bytes
from (select coalesce(tenant, '') as tenant, count(*) as tasks, sum(octet_length(value)) as bytes
      from made group by rollup (made.tenant)) s
where b.tenant = s.tenant
