-- One row per task, with its status. Look tasks up by their number;
-- find_tasks() finds the numbers.
create or replace view escapement.task_summaries as
  select t.id as task, i.namespace, i.event_id, t.tenant, t.kind, t.channel, t.queue,
         case when t.key_hash is not null then i.subject end as key,
         escapement.internal_status(t) as status, t.attempt,
         coalesce(t.claimed_at,
           case when t.state = 'SCHEDULED' and t.attempt = 0 and t.record_waits_since >= t.record_due then t.record_due end,
           t.due_at,
           case t.state
             when 'SCHEDULED' then coalesce(
               (select d.due_at from escapement.deferred d where d.task_id = t.id),
               (select k.due_at from escapement.keyed_task k where k.task_id = t.id))
             when 'CANCELLED' then (
               select max(o.at) from escapement.operator_action o
               where o.target = i.namespace || '|' || i.event_id || '#' || t.id
                 and o.action = 'cancel' and starts_with(o.result, 'CANCELLED')) end,
           (select a.finished_at from escapement.attempt a
            where a.task_id = t.id and a.number = t.attempt),
           case t.state when 'CANCELLED' then i.accepted_at end) as at,
         i.accepted_at, t.cancel_requested, a.outcome,
         left(split_part(a.detail, chr(10), 1), 300) as detail,
         (select r.copy_id from escapement.retried_task r where r.id = t.id and t.state = 'FAILED'),
         t.key_hash is not null and t.state < 'DONE' and (
           select k.next_due_at from escapement.keyed_task k where k.task_id = t.id) is not null
           as has_followers,
         case when t.record_due is not null then
           coalesce(t.record_topic, (escapement.internal_record_target(i.content_type, i.value))[1]) end as topic,
         case when t.record_key is not null then (escapement.internal_record_target(i.content_type, i.value))[2] end
           as target_key,
         i.subject
  from escapement.task t
    left join escapement.intent i on i.id = t.intent_id
    left join lateral (
      select a.outcome, a.detail from escapement.attempt a
      where a.task_id = t.id and t.attempt > 0 and a.outcome not in ('REDRIVEN', 'MANUAL_RETRY')
      order by a.number desc limit 1) a on true;
grant select on escapement.task_summaries to escapement_operator, escapement_reader;

-- The number of tasks that wait for another attempt.
create or replace view escapement.retrying as
  select kind, count(*) as tasks from escapement.task
  where (state <= 'UNKNOWN' and attempt > 0 or state = 'QUARANTINED') and bytes >= 0
    and state <= 'UNKNOWN' and due_at is not null
  group by kind;
grant select on escapement.retrying to escapement_operator, escapement_reader;
