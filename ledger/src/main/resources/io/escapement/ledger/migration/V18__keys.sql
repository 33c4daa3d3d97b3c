-- Order and replacement by key; see keys/R__08_keys.sql.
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
