-- The source and name of the schedule that has made the task's request.
alter table escapement.task add column schedule text[],
  -- Only of a record for Kafka: the due time that was asked for, which no retry changes, and the hash of
  -- its key if it has one. See records/R__record_order.sql.
  add column record_due timestamptz, add column record_key bigint;
