-- Needs a strong lock on the busiest table. Calls of the dropped function fail until
-- R__lanes_of.sql has run.
alter table escapement.task
  add column priority smallint not null default 0 check (priority between 0 and 9);
drop function escapement.lanes_of(bigint[]);
