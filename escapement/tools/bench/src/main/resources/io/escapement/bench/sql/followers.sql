-- Appends copies of a request to its key, as admission would. The event id of the head is its key.
with head as (
  select t.*, i.namespace, i.subject, i.value
  from escapement.intent i join escapement.task t on t.id = i.first_task
  where i.namespace = ? and i.event_id = ?
), made as (
  insert into escapement.intent (id, namespace, event_id, tenant, kind, subject, slot, first_task,
    task_count, value, issued_at, last_issued_at)
  select n.id, h.namespace, n.id::text, h.tenant, h.kind, h.subject, h.slot, n.id, 1, h.value, now(),
         now()
  from head h, (select nextval('escapement.task_id') as id from generate_series(1, ?)) n
  returning id
), tasks as (
  insert into escapement.task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state,
    tries_left, key_hash)
  select m.id, m.id, h.tenant, h.kind, h.channel, h.queue, h.slot, h.bytes, 'SCHEDULED',
         h.tries_left, h.key_hash
  from head h, made m
), positions as (
  insert into escapement.keyed_task (task_id, key_hash, position, due_at)
  select m.id, h.key_hash, nextval('escapement.key_position'), now() from head h, made m
), key_change as (
  insert into escapement.key_slip (key_hash) select key_hash from head
)
select m.tasks, escapement.charge_budgets(array[h.tenant], array[m.tasks], array[m.tasks * h.bytes])
from head h, (select count(*) as tasks from made) m
