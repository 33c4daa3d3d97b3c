-- Only of an operator's command; see with_target().
alter table escapement.stored_command
  -- The command's own source. The column "source" then belongs to its target.
  add column sender text,
  -- The kinds and channels that it names.
  add column needs text[];
