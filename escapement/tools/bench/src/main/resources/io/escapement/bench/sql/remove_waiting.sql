-- Deletes the scheduled tasks of a kind that were never claimed, and records the changes of the
-- budgets, the keys and the count of followers.
with tasks as (
  delete from escapement.task where kind = ? and state = 'SCHEDULED' and attempt = 0 returning *
), intents as (
  delete from escapement.intent where id in (select intent_id from tasks)
), positions as (
  delete from escapement.keyed_task where task_id in (select id from tasks)
), budgets as (
  insert into escapement.release_slip (tenant, state, tasks, bytes)
  select tenant, 'CANCELLED', count(*), sum(bytes) from tasks group by tenant
), keys as (
  insert into escapement.key_slip (key_hash)
  select distinct key_hash from tasks where key_hash is not null
), followers as (
  insert into escapement.timer_slip
  select queue, kind, channel, state, 'infinity', -count(*) from tasks
  where escapement.is_withheld(key_hash, state, due_at)
  group by queue, kind, channel, state
)
select count(*) from tasks
