-- Order and replacement by key; see keys/R__11_keys.sql.
alter table escapement.kind
  -- Null: its requests have no keys.
  add column key_mode  text check (key_mode in ('ORDERED', 'REPLACE')),
  -- The kinds of a group share their keys. Null: the kind's name.
  add column key_group text check (octet_length(key_group) between 1 and 255),
  -- How long replacements can put off a task.
  add column max_wait  interval check (max_wait between '1 millisecond' and '365 days'),
  add constraint key_group_needs_mode check (key_group is null or key_mode is not null),
  add constraint max_wait_needs_replace
    check (max_wait is null or key_mode is not distinct from 'REPLACE');
create index kind_keyed on escapement.kind (name) where key_mode is not null;
comment on constraint kind_key_mode_check on escapement.kind
  is 'the key mode must be NONE, ORDERED or REPLACE';
comment on constraint kind_key_group_check on escapement.kind
  is 'the key group must have 1 to 255 bytes';
comment on constraint kind_max_wait_check on escapement.kind
  is 'the longest wait must be from 1 millisecond to 365 days';
comment on constraint key_group_needs_mode on escapement.kind
  is 'a key group needs the key mode ORDERED or REPLACE';
comment on constraint max_wait_needs_replace on escapement.kind
  is 'a longest wait needs the key mode REPLACE';

-- Drawn under the lock on the budgets, and not cached, so that positions follow the order of commits.
create sequence escapement.key_position as bigint;

-- The tasks of each key: its head and its followers. A head's row stays after the task has ended,
-- until the key gets its next head or the task is forgotten. So a search of the key always ends at a
-- live row, however many deleted ones an old snapshot keeps.
create table escapement.keyed_task (
  task_id     bigint primary key,
  key_hash    uuid not null,
  position    bigint not null,
  -- Only of a follower: when it would be due.
  due_at      timestamptz,
  -- Only of a head: since when it is one, and the due_at of its first follower.
  head_since  timestamptz,
  next_due_at timestamptz,
  -- Only if it can be replaced: its kind, and when its longest wait began.
  kind        text,
  waits_since timestamptz
) with (autovacuum_vacuum_scale_factor = 0.02, autovacuum_vacuum_cost_delay = 0);
-- A look-up by id tests due_at instead of head_since, so that it can't scan one of these.
create index keyed_task_head on escapement.keyed_task (key_hash, position)
  where head_since is not null;
create index keyed_task_follower on escapement.keyed_task (key_hash, position)
  where head_since is null;
create index keyed_task_replaceable on escapement.keyed_task (key_hash, kind, position)
  where kind is not null;
create index keyed_task_blocking on escapement.keyed_task (greatest(head_since, next_due_at))
  where next_due_at is not null;

-- The keys that advance_keys() has to look at.
create table escapement.key_slip (
  at          timestamptz not null default clock_timestamp(),
  key_hash    uuid not null,
  -- A task that was locked when it was replaced, and the intent that has replaced it.
  replaced    bigint,
  replaced_by bigint
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
create index key_slip_age on escapement.key_slip (at);

-- A task that a request can replace. Times are in microseconds since 1970.
create type escapement.rival as (
  intent      bigint,
  -- Null if it is of the same batch.
  task        bigint,
  issued      bigint,
  waits_since bigint,
  -- What its end gives back to the budgets. Null if another transaction has locked it.
  bytes       int
);

alter type escapement.verdict
  -- What it adds to the budgets if it is accepted, less what it replaces.
  add attribute added_tasks int,
  add attribute added_bytes bigint,
  -- From validation: its key, if it has one.
  add attribute key_hash uuid,
  -- By channel: the keys of its tasks.
  add attribute task_keys uuid[],
  -- The first request of the batch with its key and, if it replaces, the first with its kind too.
  add attribute first_of_key int,
  add attribute first_of_kind int,
  -- By channel, if it replaces: the task that waits before it is accepted, and afterwards.
  add attribute rivals escapement.rival[],
  add attribute survivors escapement.rival[];
