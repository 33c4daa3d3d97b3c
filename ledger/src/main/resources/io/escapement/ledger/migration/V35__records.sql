alter table escapement.task
  -- The target topic of a record. It is null in those that earlier releases have admitted.
  add column record_topic text,
  -- When a claim has first put the record off, to wait for ingest or for its topic.
  add column record_waits_since timestamptz;

alter type escapement.verdict add attribute record_topic text,
  -- Whether a record loses against a later one of its batch, if that is accepted first.
  add attribute yields boolean;

-- See records/R__record_sources.sql.
create table escapement.record_source (
  -- "/" and the name of the topic.
  source        text primary key,
  -- Null until an ingest process keeps it current.
  read_until    timestamptz,
  -- A partition that ingest has not read to its end.
  behind        int,
  -- The latest replacement that has changed a record's target topic.
  retargeted    text,
  retargeted_at timestamptz
) with (fillfactor = 10);
comment on table escapement.record_source is
  'The topics of delayed records. Ingest has read all that they received before read_until.';

create table escapement.latest_record (
  key_hash  uuid not null,
  topic_id  uuid not null,
  partition int not null,
  "offset"  bigint not null,
  source    text not null,
  event_id  text not null,
  -- The record's timestamp, in microseconds since 1970.
  issued    bigint not null,
  -- The task that it has cancelled before its turn, while its partition was held.
  replaced  bigint,
  -- A replacement that was read ahead. It may yet be refused, so its predecessor only waits.
  pending   boolean not null default false,
  seen_at   timestamptz not null default clock_timestamp(),
  primary key (key_hash, topic_id, partition, pending)
) with (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
create index latest_record_age on escapement.latest_record (source, seen_at);
comment on table escapement.latest_record is
  'The last record of each id in each partition, while an earlier one of that id may still be undecided.';

-- See records/R__refused_topics.sql.
create table escapement.refused_topic (
  -- Its records are in "deferred" with this topic_id, and the partition -1.
  id         uuid primary key,
  kind       text not null,
  topic      text not null,
  problem    text not null,
  refused_at timestamptz not null,
  -- When it is probed again at the earliest, and when it last was.
  probe_at   timestamptz not null,
  probed_at  timestamptz not null default now(),
  -- Since when it seems to take records again, and how often that has turned out wrong.
  opened_at  timestamptz,
  relapses   int not null default 0,
  -- The process whose probe has last succeeded.
  works_for  text
);
comment on table escapement.refused_topic is 'The target topics that Kafka does not let a channel write.';

create table escapement.failed_record (
  task_id   bigint primary key,
  topic     text not null,
  failed_at timestamptz not null default now()
);
comment on table escapement.failed_record is
  'The failed records that nobody has retried, replaced or cancelled. Retention keeps their tasks.';

create table escapement.topic_grant (
  login  name not null,
  kind   text not null,
  topics text[] not null,
  primary key (login, kind)
);
comment on table escapement.topic_grant is 'The logins that may publish only to some topics of a Kafka channel.';

-- See docs/internals/wake-ups.md. Nothing here needs to survive a crash.
create unlogged table escapement.wake_up (last boolean not null);
comment on table escapement.wake_up is
  'Always empty. A row that is inserted and deleted makes a trigger send wake-ups at the commit.';
create unlogged sequence escapement.next_wake_up;
comment on sequence escapement.next_wake_up is
  'The state of the rate limit for waking ingest: a time, in microseconds since 1970.';
create unlogged sequence escapement.awaited_at;
comment on sequence escapement.awaited_at is
  'When somebody last waited for the end of a task, in microseconds since 1970.';

-- Not in the table "ledger", which every transaction that has enqueued keeps from being altered.
create table escapement.kafka_mode (
  one            boolean primary key default true check (one),
  kafka          boolean not null default true,
  -- Null unless the ledger has run without Kafka before.
  kafka_added_at timestamptz
);
comment on table escapement.kafka_mode is 'Whether events are written for the relay.';
insert into escapement.kafka_mode default values;
