-- The source and name of the schedule that has made the task's request.
alter table escapement.task add column schedule text[];
