alter table escapement.task
  -- The attempt whose worker was still renewing its lease at the kind's timeout; see renew().
  add column timed_out_attempt int,
  -- When the transaction of a slow handler began; see old_transactions().
  add column transaction_began timestamptz;

-- An uncertain task stays uncertain if it is quarantined by an action.
alter table escapement.rule
  drop constraint rule_check2,
  add constraint uncertain_only_unknown_or_quarantined
    check (next_uncertain = (next_state = 'UNKNOWN' or observation = 'QUARANTINE' and uncertain));

-- When the latest failed attempt of the minute ended.
alter table escapement.minute_total add column failed_at timestamptz;

-- The types and tables of internal_claim(); see docs/internals/dispatch.md.

-- Some queues, tenants, kinds and channels, such as the paused ones.
create type escapement.scope_names as (queues text[], tenants text[], kinds text[], channels text[]);

-- The tasks that a caller can run; see serves(). "external" has the channels that need no handler.
create type escapement.claim_filter as (queue text, kinds text[], channels text[], external text[],
  pauses escapement.scope_names);

-- The most tasks that a claim may take: in all, for handlers, and of some kinds, channels and
-- tenants. Null means any number.
create type escapement.claim_room as (tasks int, handlers int, kinds text[], kind_tasks int[],
  channels text[], channel_tasks int[], tenants text[], tenant_tasks int[]);

-- A lane that may have due tasks. The tenant '' stands for a whole route.
create type escapement.due_lane as (tenant text, kind text, channel text,
  -- Its tasks are read from this due time on.
  since timestamptz,
  -- Its position in the order of turns. Null for a new lane.
  turn timestamptz,
  -- The tasks that it has got in this turn.
  served int,
  -- The scope of the limit for which it waits, and when to ask that limit again.
  limit_scope text, retry_at timestamptz,
  -- Not null if it stands for this task alone.
  task bigint);

-- What one claim passes on to the next. Null is a valid first cursor.
create type escapement.claim_cursor as (lanes escapement.due_lane[],
  -- Whether stored_lane had lanes for the caller, and the turn from which to read it.
  stored boolean, first_turn timestamptz,
  -- The due time up to which searches have read, and whether that is behind the clock.
  read_until timestamptz, behind boolean,
  -- The next and the last search from the oldest task on.
  rewind_at timestamptz, rewound_at timestamptz,
  -- The walk over all lanes: its position, the start of its round, and its next step.
  walked_to escapement.lane, walk_began timestamptz, walk_at timestamptz,
  -- If one of these changes, old tasks may have become claimable.
  pauses bigint, server text);

-- A leased task, with everything that is needed to run it. New attributes are appended.
create type escapement.task_lease as (task_id bigint, attempt int, tenant text, kind text, channel text,
  slot int, action escapement.task_action, uncertain boolean, address text, lease_micros bigint,
  timeout_micros bigint, due_at timestamptz, claimed_at timestamptz, tries_left int,
  idempotency_key text, namespace text, event_id text, subject text, content_type text, value bytea,
  accepted_at timestamptz, traceparent text, baggage text);

-- A task that was not leased; lease_tasks() lists the reasons.
create type escapement.claim_refusal as (task_id bigint, reason text, state escapement.task_state,
  tenant text, kind text, channel text, slot int, due_at timestamptz,
  lost_leases int, spare_tries int, limit_scope text, retry_micros bigint);

-- A lane that may have more due tasks, or without a tenant the stored lanes of a route. If it waits
-- for a limit, it has that limit's scope.
create type escapement.lane_backlog as (tenant text, kind text, channel text, limit_scope text,
  wait_micros bigint);

-- How far a claim has got. Lanes were read until read_until. If the search is not complete,
-- search_micros says when to continue it.
create type escapement.claim_progress as (cursor escapement.claim_cursor, read_until timestamptz,
  search_micros bigint);

create table escapement.stored_lane (
  queue   text not null,
  tenant  text not null,
  kind    text not null,
  channel text not null,
  since   timestamptz not null,
  turn    timestamptz not null,
  served  int not null,
  waits_since timestamptz -- for its tenant's limit
) with (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
-- No index is unique, because a claim must not wait for another. A lane's duplicates are merged.
create index stored_lane_turn on escapement.stored_lane (queue, kind, channel, turn);
create index stored_lane_tenant on escapement.stored_lane (tenant, turn);
alter table escapement.stored_lane replica identity full;
comment on table escapement.stored_lane is
  'The lanes with due tasks that do not fit into a cursor. Searches find deleted ones again.';

create table escapement.worker_cursor (
  workers       uuid not null,
  id            bigint generated always as identity,
  cursor        escapement.claim_cursor,
  -- The marks of these transactions, and of those from next_xact on, are not finalized yet.
  open_xacts    bigint[],
  next_xact     bigint,
  expired_until timestamptz not null,
  stored_at     timestamptz not null default clock_timestamp(),
  server_start  timestamptz not null default pg_postmaster_start_time(),
  primary key (workers, id)
) with (autovacuum_vacuum_cost_delay = 0, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);
comment on table escapement.worker_cursor is
  'What a fetch passes on to the next one of the same login, queue and kinds. The latest row counts.';
