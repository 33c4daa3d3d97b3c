-- What the console's charts and its list of finished tasks are made of; see search/R__41_activity.sql.
alter table escapement.release_slip
  -- Null if the slip says nothing about activity.
  add column kind         text,
  add column at           timestamptz,
  add column task_ids     bigint[],
  add column failures     int,
  -- Of the attempts: their number, and the sum and the maximum of the times from due to claimed.
  add column claims       int,
  add column lateness     interval,
  add column max_lateness interval;
-- A separate statement: adding the column with this default would rewrite the table.
alter table escapement.release_slip alter column at set default clock_timestamp();

-- The tasks that ended in one second. A second can have several rows.
create table escapement.task_end (
  at       timestamptz not null,
  state    escapement.task_state not null,
  tenant   text not null,
  kind     text not null,
  task_ids bigint[] not null
) with (autovacuum_vacuum_scale_factor = 0.05, autovacuum_vacuum_cost_delay = 0);
create index task_end_by_kind on escapement.task_end (kind, state, at);
create index task_end_by_tenant on escapement.task_end (tenant, state, at);

-- In both tables, the kind '' has the totals of all kinds.
create table escapement.minute_total (
  kind            text,
  minute          timestamptz,
  done            bigint not null,
  failures        bigint not null,
  claims          bigint not null,
  late_millis     double precision not null,
  max_late_millis double precision not null,
  primary key (kind, minute)
) with (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.05);

create table escapement.backlog_sample (
  kind   text,
  minute timestamptz,
  due    bigint not null,
  primary key (kind, minute)
) with (autovacuum_vacuum_scale_factor = 0.05);

-- The arguments of find_tasks(). Null matches any value.
create type escapement.task_filter as (
  state text, kind text, tenant text, source text, id_prefix text, key text, channel text,
  failure text);

-- A range of an index that holds tasks in the order of a list; see search/R__52_list_ranges.sql.
create type escapement.list_range as (
  queue text, kind text, channel text, tenant text, state escapement.task_state, key_hash uuid);

-- A task and its place in a list: by rank and tie, or by source, id and task.
create type escapement.list_entry as (rank bigint, tie bigint, source text, id text, task bigint);
