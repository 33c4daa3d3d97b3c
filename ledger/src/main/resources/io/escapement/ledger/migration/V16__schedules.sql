-- When a schedule fires: by a cron expression in a zone, or at an interval from an anchor. See
-- recurrence_of().
create type escapement.recurrence as (
  cron       text,
  zone       text,
  every      interval,
  anchor     timestamptz,
  -- The values of the expression's fields, sorted. Day 32 is the last of a month; Sunday is 0.
  minutes    smallint[],
  hours      smallint[],
  days       smallint[],
  months     smallint[],
  weekdays   smallint[],
  -- Whether a date needs only one of day and weekday to match.
  either_day boolean,
  -- Whether the hour field begins with "*": the expression then matches real instants.
  any_hour   boolean
);

-- All times are by schedule_clock(). See R__35_fire_schedules.sql.
create table escapement.schedule (
  source        text not null,
  name          text not null,
  kind          text not null,
  tenant        text not null,
  subject       text,
  value         bytea not null,
  recurrence    escapement.recurrence not null,
  overlap       text not null,
  missed        text not null,
  -- By declare_schedule(), which changes no other schedule.
  declared      boolean not null,
  created_at    timestamptz not null,
  paused_at     timestamptz,
  pause_reason  text,
  -- The occurrences up to this instant are fired or dropped.
  done_until    timestamptz not null,
  -- The occurrence after it, and when fire_schedules() looks at the row again. Null while paused.
  next_at       timestamptz,
  wake_at       timestamptz,
  -- The latest occurrence that was fired.
  last_at       timestamptz,
  -- The latest request, also of run_schedule(), and when it was enqueued.
  last_id       text,
  fired_at      timestamptz,
  -- The number of occurrences that were skipped because of their predecessors.
  skipped       bigint not null default 0,
  -- The latest occurrence that the policy NONE has dropped.
  missed_at     timestamptz,
  -- Since when the request last_id makes occurrences wait or be skipped.
  blocked_since timestamptz,
  -- Why it can't fire.
  fault         text,
  -- The latest occurrence that could not be fired early; see choose_early().
  not_early     timestamptz,
  primary key (source, name)
) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
create index schedule_wake on escapement.schedule (wake_at) where wake_at is not null;
create index schedule_blocked on escapement.schedule (blocked_since) where blocked_since is not null;
create index schedule_broken on escapement.schedule (source, name) where fault is not null;

-- How far the schedules' clock is ahead of the database's. Only tests set it, to let time pass.
alter table escapement.ledger add column clock_ahead interval not null default '0';
