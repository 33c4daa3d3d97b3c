-- A failed run leaves an invalid index behind. Targets may be too long for a btree, and a hash index
-- reads all earlier rows of a target to add one.
drop index concurrently if exists escapement.operator_action_by_target;
create index concurrently operator_action_by_target on escapement.operator_action using spgist (target);
drop index concurrently if exists escapement.operator_action_target;
drop index concurrently if exists escapement.task_of_schedule;
create index concurrently task_of_schedule on escapement.task (schedule)
  where schedule is not null and state <= 'CLAIMED';
drop index concurrently if exists escapement.enqueued_of_schedule;
create index concurrently enqueued_of_schedule on escapement.enqueued (schedule)
  where schedule is not null;
drop index concurrently if exists escapement.schedule_skipping;
create index concurrently schedule_skipping on escapement.schedule (skipped) where skipped > 0;
-- By an expression, so that the planner can't use enqueued_identity instead.
drop index concurrently if exists escapement.enqueued_cancelled;
create index concurrently enqueued_cancelled on escapement.enqueued ((source || chr(1) || event_id))
  where cancelled;
drop index concurrently if exists escapement.task_of_record_key;
create index concurrently task_of_record_key on escapement.task (record_key, record_due, id)
  where record_key is not null and state <= 'CLAIMED';
