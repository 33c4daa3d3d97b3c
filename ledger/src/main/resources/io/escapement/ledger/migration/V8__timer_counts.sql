-- The number of tasks that wait for a later minute; see R__46_timer_counts.sql.
create table escapement.timer_slip (
  queue    text not null,
  kind     text not null,
  channel  text not null,
  state    escapement.task_state not null,
  minute   timestamptz not null,
  tasks    bigint not null
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);

create table escapement.timer_count (
  like escapement.timer_slip,
  primary key (queue, kind, channel, state, minute)
) with (fillfactor = 80);

-- The sums of timer_count.
create table escapement.timer_total (
  queue   text,
  kind    text,
  channel text,
  state   escapement.task_state,
  tasks   bigint not null,
  primary key (queue, kind, channel, state)
) with (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);
