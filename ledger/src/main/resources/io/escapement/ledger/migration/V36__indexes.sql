-- A failed run leaves an invalid index behind.
drop index concurrently if exists escapement.task_leased;
create index concurrently task_leased on escapement.task (queue, lease_until) where state = 'CLAIMED';
drop index concurrently if exists escapement.task_expiring;
create index concurrently task_expiring on escapement.task (queue, expires_at)
  where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null and expires_at is not null;
drop index concurrently if exists escapement.effect_of_worker;
create index concurrently effect_of_worker on escapement.effect (queue, xact) where queue is not null;
drop index concurrently if exists escapement.task_claimed;
drop index concurrently if exists escapement.task_expiring_waiting;

drop index concurrently if exists escapement.task_cancellable_record;
create index concurrently task_cancellable_record on escapement.task (record_due)
  where key_hash is not null and record_due is not null and state = 'SCHEDULED';

-- With an expression, so that the planner can't use it instead of the primary key.
drop index concurrently if exists escapement.deferred_order;
create index concurrently deferred_order on escapement.deferred (topic_id, partition, due_at, (task_id + 0));
drop index concurrently if exists escapement.deferred_due;

-- For searches by subject. A subject can be long, so they hold its hash. The subject of a delayed
-- record is only its key, so it gets no entry; the condition is that of is_delayed().
drop index concurrently if exists escapement.intent_subject;
create index concurrently intent_subject on escapement.intent (hashtextextended(subject, 0), tenant, (-id))
  where subject is not null and (content_type = 'application/vnd.escapement.delayed+json') is not true;
drop index concurrently if exists escapement.enqueued_subject;
create index concurrently enqueued_subject on escapement.enqueued (hashtextextended(subject, 0))
  where subject is not null;
