-- Not in one transaction with intent: ingest and applications lock the two in opposite orders.
alter table escapement.enqueued add column baggage text,
  -- It is admitted like any other, needs no room, and ends at once.
  add column cancelled boolean not null default false,
  add column cancel_reason text,
  -- The failed task that it runs again; see retry().
  add column retry_of bigint,
  -- The source and name of the schedule that has made it.
  add column schedule text[];
