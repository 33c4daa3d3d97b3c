-- The sources that have sent a request of a kind with the routing PREFERENCE, whose namespace is
-- its recipient.
create table escapement.intent_source (
  source    text not null,
  event_id  text not null,
  intent_id bigint not null,
  primary key (event_id, source, intent_id)
);
create index intent_source_intent on escapement.intent_source (intent_id);

-- The latest requests that were refused for their content or as conflicts; see record_refusals().
create table escapement.refusal (
  enqueued boolean not null,
  -- '' if there is no such kind.
  kind     text not null,
  id       bigint generated always as identity,
  at       timestamptz not null default clock_timestamp(),
  source   text not null,
  event_id text not null,
  decision text not null,
  reason   text not null,
  primary key (enqueued, kind, id)
);
create index refusal_identity on escapement.refusal (event_id, source);

-- The tenant whose enqueued requests had the last turn; one row for new and one for waiting ones.
create table escapement.enqueue_turn (
  waiting boolean primary key,
  tenant  text not null
);
insert into escapement.enqueue_turn values (false, ''), (true, '');

-- The due times of tasks that wait until ingest has caught up with a partition. Meanwhile such a
-- task is SCHEDULED without a due time; see R__44_deferred.sql.
create table escapement.deferred (
  task_id   bigint primary key,
  topic_id  uuid not null,
  partition int not null,
  due_at    timestamptz not null,
  source    text not null,
  event_id  text not null
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
create index deferred_due on escapement.deferred (topic_id, partition, due_at);

-- Commands of applications that are executed before or after their partition's position passes
-- them; see R__45_stored_commands.sql.
create table escapement.stored_command (
  topic     text not null,
  topic_id  uuid not null,
  partition int not null,
  "offset"  bigint not null,
  tenant    text,
  source    text not null,
  event_id  text not null,
  type      text not null,
  data      text not null,
  value     bytea,
  envelope  bytea,
  issued_at timestamptz,
  -- The id of the request that it concerns.
  target    text not null,
  -- Null while there is nothing to do.
  run_at    timestamptz,
  -- Null until it has its receipt.
  decision  text,
  stored_at timestamptz not null default now(),
  primary key (topic_id, partition, "offset")
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
create index stored_command_target on escapement.stored_command (source, target);
create index stored_command_ready on escapement.stored_command (run_at) where run_at is not null;

-- The commands between the position and this offset are in stored_command.
alter table escapement.ingest_position add column read_ahead_to bigint;

-- The tenant on whose topic a command came; '' for other topics. Null if it was not recorded.
alter table escapement.operator_action add column event_tenant text;
