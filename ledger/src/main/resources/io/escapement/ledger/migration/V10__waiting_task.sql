-- A task that a search has found. "last" marks a task behind which the search was cut short. A row
-- without an id says that tasks from due_at on were not read at all.
create type escapement.waiting_task as
  (id bigint, tenant text, slot int, due_at timestamptz, nth int, last boolean);
