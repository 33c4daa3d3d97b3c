-- The ids that Tasks.replace has used; see application/R__41_reused_ids.sql.
create table escapement.reused_id (
  source     text,
  event_id   text,
  -- The event_id of the request that the id stands for now.
  newest     text not null,
  -- When retention last found the row in use.
  checked_at timestamptz not null default now(),
  primary key (source, event_id)
) with (fillfactor = 80);
create index reused_id_age on escapement.reused_id (checked_at);
