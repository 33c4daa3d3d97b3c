-- The channels that applications have declared; see R__channel_declarations.sql. A channel
-- without a row here is an operator's.
create table escapement.channel_declaration (
  channel    text primary key,
  -- Of the application. Null after reset_channel(), until the channel is declared.
  source     text,
  -- The columns of the table channel that an operator has set since.
  overridden text[] not null default '{}'
);

-- The ids that Tasks.replace has used; see application/R__reused_ids.sql.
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

-- Context for the logs of a request's handler, as W3C's header.
alter table escapement.intent add column baggage text,
  -- The failed tasks that an operator has retried; first_task is then the latest retry.
  add column retried bigint[],
  -- Only of a retried request: the idempotency key of its latest task.
  add column retry_key text;
alter type escapement.request add attribute baggage text,
  -- Whether it comes from the table enqueued, which describes the rest.
  add attribute committed boolean, add attribute cancelled boolean, add attribute cancel_reason text,
  add attribute retry_of bigint, add attribute schedule text[];
alter type escapement.claim_answer add attribute baggage text;
