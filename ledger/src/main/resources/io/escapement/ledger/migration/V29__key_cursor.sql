-- The transaction that has inserted the key event.
alter table escapement.key_slip add column xact bigint not null default 0;
alter table escapement.key_slip alter column xact set default pg_current_xact_id()::text::bigint;
drop index escapement.key_slip_age;
create index key_slip_xact on escapement.key_slip (xact);
create index key_slip_replaced on escapement.key_slip (replaced) where replaced is not null;

-- Which transactions can have key events: the open ones, and all from first_xact on. Every row is true
-- until the server stops, and the latest is the cheapest to use; see pending_key_events().
create table escapement.key_cursor (
  id           bigint generated always as identity primary key,
  first_xact   bigint not null,
  open         bigint[] not null,
  -- Whether its writer found no event to take.
  idle         boolean not null,
  server_start timestamptz not null default pg_postmaster_start_time()
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);
