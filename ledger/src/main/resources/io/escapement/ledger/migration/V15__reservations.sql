-- Capacity that only one tenant can use; see R__04_reservations.sql.
alter table escapement.budget
  -- In the global row: the sums over all tenants.
  add column reserved_tasks bigint not null default 0,
  add column reserved_bytes bigint not null default 0,
  -- Only in the global row: how much of the reservations their tenants do not use.
  add column unused_tasks bigint not null default 0,
  add column unused_bytes bigint not null default 0;

alter table escapement.budget_report
  add column reserved_tasks bigint not null default 0,
  add column reserved_bytes bigint not null default 0;
