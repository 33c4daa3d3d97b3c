-- Limits over all dispatchers; see R__19_take_from_limits.sql.
create table escapement.dispatch_limit (
  id          int generated always as identity primary key,
  scope       text not null check (scope in ('kind', 'channel', 'tenant')),
  name        text not null,
  concurrency int check (concurrency > 0),
  rate        int check (rate > 0),
  per         interval check (per > '0'),
  burst       int check (burst > 0),
  -- Of the application that has declared it. Null: an operator has set it.
  source      text,
  changed_at  timestamptz not null default clock_timestamp(),
  unique (scope, name),
  check (num_nulls(rate, per, burst) in (0, 3) and num_nulls(concurrency, rate) < 2)
);

-- A dispatcher that a limit has refused since some time. The entry lapses at "until".
create type escapement.limit_waiter as (name text, since timestamptz, until timestamptz);

-- What is used of each limit. Whoever writes here holds the lock on the limit's row. There is one row
-- per limit, which moves on to a new era now and then, for the same reason as a budget.
create table escapement.limit_use (
  limit_id      int references escapement.dispatch_limit on delete cascade,
  era           int not null default 0,
  -- For a concurrency: all claimed tasks, and some whose attempts have ended since.
  tasks         bigint[] not null default '{}',
  -- For a rate: how many claims were allowed at refilled_at.
  tokens        double precision,
  refilled_at   timestamptz not null default clock_timestamp(),
  -- When a claim last took from the limit, and when one last left it without room.
  taken_at      timestamptz not null default clock_timestamp(),
  full_at       timestamptz,
  waiters       escapement.limit_waiter[] not null default '{}',
  -- See recount_limits().
  counted_at    timestamptz,
  recount_until timestamptz,
  primary key (limit_id, era)
) with (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);

-- One row, updated with each new limit; see require_current_limits().
create table escapement.limit_added (
  one boolean primary key default true check (one),
  at  timestamptz
);
insert into escapement.limit_added default values;

-- The tasks of a tenant, kind and channel. Null stands for any.
create type escapement.lane as (tenant text, kind text, channel text);

-- A task that a claim wants to take from its limits. A suspect only asks whether there is room.
create type escapement.limit_request as (task bigint, suspect boolean, limits int[]);

-- What one limit says to such a task: TAKEN, KEPT (for a suspect) or REFUSED.
create type escapement.limit_verdict as (task bigint, limit_id int, verdict text);

alter type escapement.claim_answer add attribute limit_scope text, add attribute retry_micros bigint;
