-- Only of an operator's command; see with_target().
alter table escapement.stored_command
  -- The command's own source. The column "source" then belongs to its target.
  add column sender text,
  -- The kinds, channels and limits that it depends on.
  add column needs text[];

-- See R__declared_schedules.sql.
alter table escapement.schedule
  -- Since when no dispatcher declares it: infinity while one does, null if none is known to have.
  add column declared_until timestamptz,
  -- True while it is paused for that reason only.
  add column undeclared boolean;
-- For each kind that a dispatcher has declared, as "source|kind": whether with a schedule.
alter table escapement.process add column schedules jsonb,
  -- Only of a worker: the tenant after which its next search begins.
  add column next_tenant text;

update escapement.schedule s set declared_until = 'infinity'
from escapement.kind_declaration d where (s.source, s.name) = (d.source, d.kind) and s.declared;

-- See with_earlier_claims(). It replaces recount_until, which released functions use during an upgrade.
alter table escapement.limit_use add column earlier_claims text[];

-- A lane that may have tasks that are due from some time on; see dispatch/R__claim_next.sql.
create type escapement.lane_cursor as (tenant text, kind text, channel text, since timestamptz,
  -- Null unless it stands for this task alone.
  task bigint);

-- A row that admit_fast() inserts. It builds them by position, so another column needs another type.
create type escapement.new_task as (id bigint, intent_id bigint, tenant text, kind text, channel text,
  queue text, slot int, bytes int, due_at timestamptz, tries_left int, max_attempts int,
  expires_at timestamptz, schedule text[]);

-- As in the table task.
alter type escapement.verdict add attribute record_due timestamptz, add attribute record_key bigint;

-- A row of worker_fetch(). New attributes are appended.
create type escapement.worker_task as (token text, kind text, source text, event_id text, tenant text,
  subject text, data bytea, attempt int, tries_left int, due_at timestamptz, idempotency_key text,
  traceparent text, baggage text, lease_seconds double precision, timeout_seconds double precision);
