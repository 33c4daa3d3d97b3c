-- The ledger's schema as the migrations make it. Generated; to be read and compared, not run.
-- After a change of the schema:
--   mvn -pl escapement/tools/embedded,ledger test -Dtest=SchemaDumpPostgresTest \
--     -Dsurefire.failIfNoSpecifiedTests=false -Dschema.write=true

schema escapement
grant usage to escapement_app
grant usage to escapement_dispatcher
grant usage to escapement_ingest
grant usage to escapement_operator
grant usage to escapement_reader
grant usage to escapement_relay

type escapement.task_action as enum ('RUN', 'SEND', 'QUERY', 'NONE')

type escapement.task_state as enum ('SCHEDULED', 'UNKNOWN', 'CLAIMED', 'QUARANTINED', 'DONE', 'FAILED', 'CANCELLED', 'SUPPRESSED')

type escapement.batch_partition as (
  topic text,
  topic_id uuid,
  partition integer,
  next_offset bigint,
  hold text
)

type escapement.claim_answer as (
  task_id bigint,
  answer text,
  state escapement.task_state,
  attempt integer,
  tenant text,
  kind text,
  channel text,
  slot integer,
  action escapement.task_action,
  uncertain boolean,
  address text,
  lease_micros bigint,
  timeout_micros bigint,
  due_at timestamp with time zone,
  claimed_at timestamp with time zone,
  tries_left integer,
  idempotency_key text,
  namespace text,
  event_id text,
  subject text,
  content_type text,
  value bytea,
  accepted_at timestamp with time zone,
  traceparent text,
  limit_scope text,
  retry_micros bigint,
  baggage text
)

type escapement.claim_cursor as (
  lanes escapement.due_lane[],
  stored boolean,
  first_turn timestamp with time zone,
  read_until timestamp with time zone,
  behind boolean,
  rewind_at timestamp with time zone,
  rewound_at timestamp with time zone,
  walked_to escapement.lane,
  walk_began timestamp with time zone,
  walk_at timestamp with time zone,
  pauses bigint,
  server text
)

type escapement.claim_filter as (
  queue text,
  kinds text[],
  channels text[],
  external text[],
  pauses escapement.scope_names
)

type escapement.claim_progress as (
  cursor escapement.claim_cursor,
  read_until timestamp with time zone,
  search_micros bigint
)

type escapement.claim_refusal as (
  task_id bigint,
  reason text,
  state escapement.task_state,
  tenant text,
  kind text,
  channel text,
  slot integer,
  due_at timestamp with time zone,
  lost_leases integer,
  spare_tries integer,
  limit_scope text,
  retry_micros bigint
)

type escapement.claim_room as (
  tasks integer,
  handlers integer,
  kinds text[],
  kind_tasks integer[],
  channels text[],
  channel_tasks integer[],
  tenants text[],
  tenant_tasks integer[]
)

type escapement.due_lane as (
  tenant text,
  kind text,
  channel text,
  since timestamp with time zone,
  turn timestamp with time zone,
  served integer,
  limit_scope text,
  retry_at timestamp with time zone,
  task bigint
)

type escapement.lane as (
  tenant text,
  kind text,
  channel text
)

type escapement.lane_backlog as (
  tenant text,
  kind text,
  channel text,
  limit_scope text,
  wait_micros bigint
)

type escapement.lane_cursor as (
  tenant text,
  kind text,
  channel text,
  since timestamp with time zone,
  task bigint
)

type escapement.limit_waiter as (
  name text,
  since timestamp with time zone,
  until timestamp with time zone
)

type escapement.list_entry as (
  rank bigint,
  tie bigint,
  source text,
  id text,
  task bigint
)

type escapement.list_range as (
  queue text,
  kind text,
  channel text,
  tenant text,
  state escapement.task_state,
  key_hash uuid
)

type escapement.new_task as (
  id bigint,
  intent_id bigint,
  tenant text,
  kind text,
  channel text,
  queue text,
  slot integer,
  bytes integer,
  due_at timestamp with time zone,
  tries_left integer,
  max_attempts integer,
  expires_at timestamp with time zone,
  schedule text[]
)

type escapement.recurrence as (
  cron text,
  zone text,
  every interval,
  anchor timestamp with time zone,
  minutes smallint[],
  hours smallint[],
  days smallint[],
  months smallint[],
  weekdays smallint[],
  either_day boolean,
  any_hour boolean
)

type escapement.request as (
  ord integer,
  partition_index integer,
  record_offset bigint,
  envelope bytea,
  refused text,
  refused_for text,
  source text,
  event_id text,
  tenant text,
  kind text,
  subject text,
  issued bigint,
  due bigint,
  expires bigint,
  max_attempts integer,
  content_type text,
  value bytea,
  traceparent text,
  baggage text,
  committed boolean,
  cancelled boolean,
  cancel_reason text,
  retry_of bigint,
  schedule text[]
)

type escapement.rival as (
  intent bigint,
  task bigint,
  issued bigint,
  waits_since bigint,
  bytes integer
)

type escapement.scope_names as (
  queues text[],
  tenants text[],
  kinds text[],
  channels text[]
)

type escapement.task_filter as (
  state text,
  kind text,
  tenant text,
  source text,
  id_prefix text,
  key text,
  channel text,
  failure text
)

type escapement.task_lease as (
  task_id bigint,
  attempt integer,
  tenant text,
  kind text,
  channel text,
  slot integer,
  action escapement.task_action,
  uncertain boolean,
  address text,
  lease_micros bigint,
  timeout_micros bigint,
  due_at timestamp with time zone,
  claimed_at timestamp with time zone,
  tries_left integer,
  idempotency_key text,
  namespace text,
  event_id text,
  subject text,
  content_type text,
  value bytea,
  accepted_at timestamp with time zone,
  traceparent text,
  baggage text
)

type escapement.verdict as (
  decision text,
  reason text,
  obstacle text,
  namespace text,
  channels text[],
  slot integer,
  queue text,
  tries integer,
  intent bigint,
  leader integer,
  retry_after bigint,
  added_tasks integer,
  added_bytes bigint,
  key_hash uuid,
  task_keys uuid[],
  first_of_key integer,
  first_of_kind integer,
  rivals escapement.rival[],
  survivors escapement.rival[],
  record_due timestamp with time zone,
  record_key bigint,
  record_topic text,
  yields boolean
)

type escapement.waiting_task as (
  id bigint,
  tenant text,
  slot integer,
  due_at timestamp with time zone,
  nth integer,
  last boolean
)

type escapement.worker_task as (
  token text,
  kind text,
  source text,
  event_id text,
  tenant text,
  subject text,
  data bytea,
  attempt integer,
  tries_left integer,
  due_at timestamp with time zone,
  idempotency_key text,
  traceparent text,
  baggage text,
  lease_seconds double precision,
  timeout_seconds double precision
)

sequence escapement.awaited_at as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1
comment When somebody last waited for the end of a task, in microseconds since 1970.

sequence escapement.dispatch_limit_id_seq as integer increment 1 minvalue 1 maxvalue 2147483647 start 1 cache 1 owned by escapement.dispatch_limit.id

sequence escapement.enqueued_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.enqueued.id

sequence escapement.key_cursor_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.key_cursor.id

sequence escapement.key_position as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1

sequence escapement.next_wake_up as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1
comment The state of the rate limit for waking ingest: a time, in microseconds since 1970.

sequence escapement.operator_action_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.operator_action.id

sequence escapement.outbox_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.outbox.id

sequence escapement.refusal_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.refusal.id

sequence escapement.release_slip_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.release_slip.id

sequence escapement.task_id as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 32

sequence escapement.worker_cursor_id_seq as bigint increment 1 minvalue 1 maxvalue 9223372036854775807 start 1 cache 1 owned by escapement.worker_cursor.id

table escapement.application_login (
  login name not null,
  source text not null
)
constraint application_login_pkey PRIMARY KEY (login, source)
CREATE UNIQUE INDEX application_login_pkey ON escapement.application_login USING btree (login, source)

table escapement.attempt (
  task_id bigint not null,
  number integer not null,
  worker text,
  action escapement.task_action not null,
  due_at timestamp with time zone,
  claimed_at timestamp with time zone,
  finished_at timestamp with time zone not null,
  outcome text not null,
  detail text,
  message_id text,
  late_outcome text,
  late_detail text,
  late_at timestamp with time zone
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_insert_scale_factor=0.05, autovacuum_vacuum_scale_factor=0.05)
constraint attempt_pkey PRIMARY KEY (task_id, number)
CREATE INDEX attempt_finished ON escapement.attempt USING brin (finished_at) WITH (pages_per_range='32', autosummarize='on')
CREATE INDEX attempt_late ON escapement.attempt USING btree (task_id) WHERE (late_outcome IS NOT NULL)
CREATE UNIQUE INDEX attempt_pkey ON escapement.attempt USING btree (task_id, number)

table escapement.backlog_sample (
  kind text not null,
  minute timestamp with time zone not null,
  due bigint not null
) with (autovacuum_vacuum_scale_factor=0.05)
constraint backlog_sample_pkey PRIMARY KEY (kind, minute)
CREATE UNIQUE INDEX backlog_sample_pkey ON escapement.backlog_sample USING btree (kind, minute)

table escapement.budget (
  tenant text not null,
  era integer not null default 0,
  max_tasks bigint not null,
  max_bytes bigint not null,
  used_tasks bigint not null default 0,
  used_bytes bigint not null default 0,
  weight integer not null default 1,
  configured boolean not null default false,
  drain_rate double precision not null default 0,
  drained_at timestamp with time zone not null default now(),
  reserved_tasks bigint not null default 0,
  reserved_bytes bigint not null default 0,
  unused_tasks bigint not null default 0,
  unused_bytes bigint not null default 0
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000, fillfactor=50)
constraint budget_pkey PRIMARY KEY (tenant, era)
CREATE UNIQUE INDEX budget_pkey ON escapement.budget USING btree (tenant, era)
comment era: the generation of the row

table escapement.budget_report (
  tenant text not null,
  used_tasks bigint not null,
  used_bytes bigint not null,
  max_tasks bigint not null,
  max_bytes bigint not null,
  at timestamp with time zone not null default now(),
  reserved_tasks bigint not null default 0,
  reserved_bytes bigint not null default 0
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint budget_report_pkey PRIMARY KEY (tenant)
CREATE UNIQUE INDEX budget_report_pkey ON escapement.budget_report USING btree (tenant)

table escapement.channel (
  name text not null,
  contract text not null,
  timeout interval,
  settle interval,
  key_retention interval,
  retired boolean not null default false
)
constraint channel_contract_check CHECK ((contract = ANY (ARRAY['TRANSACTIONAL'::text, 'IDEMPOTENT'::text, 'QUERYABLE'::text, 'OPAQUE'::text])))
constraint channel_key_retention_check CHECK (((key_retention >= '00:00:01'::interval) AND (key_retention <= '10 years'::interval)))
constraint channel_name_check CHECK (((octet_length(name) >= 1) AND (octet_length(name) <= 128)))
constraint channel_pkey PRIMARY KEY (name)
constraint channel_settle_check CHECK (((settle >= '00:00:00'::interval) AND (settle <= '7 days'::interval)))
constraint channel_timeout_check CHECK (((timeout >= '00:00:00.001'::interval) AND (timeout <= '01:00:00'::interval)))
constraint key_retention_only_idempotent CHECK (((contract = 'IDEMPOTENT'::text) OR (key_retention IS NULL)))
constraint settle_iff_queryable CHECK (((contract = 'QUERYABLE'::text) = (settle IS NOT NULL)))
constraint timeout_iff_external CHECK (((contract = 'TRANSACTIONAL'::text) = (timeout IS NULL)))
CREATE UNIQUE INDEX channel_pkey ON escapement.channel USING btree (name)

table escapement.channel_declaration (
  channel text not null,
  source text,
  overridden text[] not null default '{}'::text[]
)
constraint channel_declaration_pkey PRIMARY KEY (channel)
CREATE UNIQUE INDEX channel_declaration_pkey ON escapement.channel_declaration USING btree (channel)

table escapement.deferred (
  task_id bigint not null,
  topic_id uuid not null,
  partition integer not null,
  due_at timestamp with time zone not null,
  source text not null,
  event_id text not null
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint deferred_pkey PRIMARY KEY (task_id)
CREATE INDEX deferred_order ON escapement.deferred USING btree (topic_id, partition, due_at, ((task_id + 0)))
CREATE UNIQUE INDEX deferred_pkey ON escapement.deferred USING btree (task_id)

table escapement.dispatch_limit (
  id integer not null generated always as identity,
  scope text not null,
  name text not null,
  concurrency integer,
  rate integer,
  per interval,
  burst integer,
  source text,
  changed_at timestamp with time zone not null default clock_timestamp()
)
constraint dispatch_limit_burst_check CHECK ((burst > 0))
constraint dispatch_limit_check CHECK (((num_nulls(rate, per, burst) = ANY (ARRAY[0, 3])) AND (num_nulls(concurrency, rate) < 2)))
constraint dispatch_limit_concurrency_check CHECK ((concurrency > 0))
constraint dispatch_limit_per_check CHECK ((per > '00:00:00'::interval))
constraint dispatch_limit_pkey PRIMARY KEY (id)
constraint dispatch_limit_rate_check CHECK ((rate > 0))
constraint dispatch_limit_scope_check CHECK ((scope = ANY (ARRAY['kind'::text, 'channel'::text, 'tenant'::text])))
constraint dispatch_limit_scope_name_key UNIQUE (scope, name)
constraint limit_added TRIGGER DEFERRABLE INITIALLY DEFERRED
CREATE UNIQUE INDEX dispatch_limit_pkey ON escapement.dispatch_limit USING btree (id)
CREATE UNIQUE INDEX dispatch_limit_scope_name_key ON escapement.dispatch_limit USING btree (scope, name)
CREATE CONSTRAINT TRIGGER limit_added AFTER INSERT ON escapement.dispatch_limit DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION escapement.publish_limit()

table escapement.effect (
  task_id bigint not null,
  attempt integer not null,
  bytes bytea not null,
  created_at timestamp with time zone not null default now(),
  queue text,
  xact bigint
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_insert_scale_factor=0.05, autovacuum_vacuum_scale_factor=0.05)
constraint effect_pkey PRIMARY KEY (task_id)
CREATE INDEX effect_of_worker ON escapement.effect USING btree (queue, xact) WHERE (queue IS NOT NULL)
CREATE UNIQUE INDEX effect_pkey ON escapement.effect USING btree (task_id)

table escapement.ended (
  state escapement.task_state not null,
  tasks bigint not null
)
constraint ended_pkey PRIMARY KEY (state)
CREATE UNIQUE INDEX ended_pkey ON escapement.ended USING btree (state)

table escapement.enqueue_turn (
  waiting boolean not null,
  tenant text not null
)
constraint enqueue_turn_pkey PRIMARY KEY (waiting)
CREATE UNIQUE INDEX enqueue_turn_pkey ON escapement.enqueue_turn USING btree (waiting)

table escapement.enqueued (
  xact bigint not null default ((pg_current_xact_id())::text)::bigint,
  id bigint not null generated always as identity,
  source text not null,
  event_id text not null,
  tenant text not null,
  kind text not null,
  subject text,
  enqueued_at timestamp with time zone not null default clock_timestamp(),
  due_at timestamp with time zone,
  expires_at timestamp with time zone,
  max_attempts integer,
  content_type text,
  value bytea not null,
  waiting boolean not null default false,
  traceparent text,
  tasks integer not null default 1,
  failure text,
  retry_at timestamp with time zone,
  key_hash bigint,
  baggage text,
  cancelled boolean not null default false,
  cancel_reason text,
  retry_of bigint,
  schedule text[]
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint enqueued_pkey PRIMARY KEY (xact, id)
CREATE INDEX enqueued_by_key ON escapement.enqueued USING btree (tenant, key_hash, id) WHERE (key_hash IS NOT NULL)
CREATE INDEX enqueued_cancelled ON escapement.enqueued USING btree ((((source || chr(1)) || event_id))) WHERE cancelled
CREATE INDEX enqueued_failed ON escapement.enqueued USING btree (retry_at) WHERE (retry_at IS NOT NULL)
CREATE INDEX enqueued_identity ON escapement.enqueued USING btree (source, event_id)
CREATE INDEX enqueued_new ON escapement.enqueued USING btree (xact, tenant, id) WHERE (NOT waiting)
CREATE INDEX enqueued_new_by_tenant ON escapement.enqueued USING btree (tenant, xact, id) WHERE (NOT waiting)
CREATE INDEX enqueued_of_schedule ON escapement.enqueued USING btree (schedule) WHERE (schedule IS NOT NULL)
CREATE INDEX enqueued_subject ON escapement.enqueued USING btree (hashtextextended(subject, (0)::bigint)) WHERE (subject IS NOT NULL)
CREATE INDEX enqueued_unkeyed_by_size ON escapement.enqueued USING btree (tenant, tasks, octet_length(value), id) WHERE (waiting AND (retry_at IS NULL) AND (key_hash IS NULL))
CREATE INDEX enqueued_waiting ON escapement.enqueued USING btree (tenant, id) WHERE waiting
CREATE INDEX enqueued_waiting_identity ON escapement.enqueued USING btree (event_id, source, COALESCE(subject, ''::text), id) WHERE waiting
CREATE UNIQUE INDEX enqueued_pkey ON escapement.enqueued USING btree (xact, id)

table escapement.failed_record (
  task_id bigint not null,
  topic text not null,
  failed_at timestamp with time zone not null default now()
)
constraint failed_record_pkey PRIMARY KEY (task_id)
CREATE UNIQUE INDEX failed_record_pkey ON escapement.failed_record USING btree (task_id)
comment The failed records that nobody has retried, replaced or cancelled. Retention keeps their tasks.

table escapement.ingest_position (
  topic_id uuid not null,
  partition integer not null,
  topic text not null,
  "position" bigint not null,
  epoch integer,
  updated_at timestamp with time zone not null default now(),
  stopped text,
  held_since timestamp with time zone,
  held_for text,
  read_ahead_to bigint
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000, fillfactor=50)
constraint ingest_position_pkey PRIMARY KEY (topic_id, partition, "position")
CREATE UNIQUE INDEX ingest_position_pkey ON escapement.ingest_position USING btree (topic_id, partition, "position")

table escapement.intent (
  id bigint not null,
  namespace text not null,
  event_id text not null,
  tenant text not null,
  kind text not null,
  subject text,
  slot smallint not null,
  first_task bigint not null,
  task_count integer not null,
  content_type text,
  value bytea not null,
  issued_at timestamp with time zone not null,
  last_issued_at timestamp with time zone not null,
  accepted_at timestamp with time zone not null default now(),
  traceparent text,
  baggage text,
  retried bigint[],
  retry_key text
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_insert_scale_factor=0.05, autovacuum_vacuum_scale_factor=0.05)
constraint intent_pkey PRIMARY KEY (id)
CREATE INDEX intent_subject ON escapement.intent USING btree (hashtextextended(subject, (0)::bigint), tenant, ((- id))) WHERE ((subject IS NOT NULL) AND ((content_type = 'application/vnd.escapement.delayed+json'::text) IS NOT TRUE))
CREATE UNIQUE INDEX intent_identity ON escapement.intent USING btree (namespace, event_id)
CREATE UNIQUE INDEX intent_pkey ON escapement.intent USING btree (id)

table escapement.intent_source (
  source text not null,
  event_id text not null,
  intent_id bigint not null
)
constraint intent_source_pkey PRIMARY KEY (event_id, source, intent_id)
CREATE INDEX intent_source_intent ON escapement.intent_source USING btree (intent_id)
CREATE UNIQUE INDEX intent_source_pkey ON escapement.intent_source USING btree (event_id, source, intent_id)

table escapement.kafka_mode (
  one boolean not null default true,
  kafka boolean not null default true,
  kafka_added_at timestamp with time zone
)
constraint kafka_mode_one_check CHECK (one)
constraint kafka_mode_pkey PRIMARY KEY (one)
CREATE UNIQUE INDEX kafka_mode_pkey ON escapement.kafka_mode USING btree (one)
comment Whether events are written for the relay.

table escapement.key_cursor (
  id bigint not null generated always as identity,
  first_xact bigint not null,
  open bigint[] not null,
  idle boolean not null,
  server_start timestamp with time zone not null default pg_postmaster_start_time()
) with (autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint key_cursor_pkey PRIMARY KEY (id)
CREATE UNIQUE INDEX key_cursor_pkey ON escapement.key_cursor USING btree (id)

table escapement.key_slip (
  at timestamp with time zone not null default clock_timestamp(),
  key_hash uuid not null,
  replaced bigint,
  replaced_by bigint,
  xact bigint not null default ((pg_current_xact_id())::text)::bigint
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
CREATE INDEX key_slip_replaced ON escapement.key_slip USING btree (replaced) WHERE (replaced IS NOT NULL)
CREATE INDEX key_slip_xact ON escapement.key_slip USING btree (xact)
comment Key events: a task of a key was added, changed or has ended. advance_keys() takes them.

table escapement.keyed_task (
  task_id bigint not null,
  key_hash uuid not null,
  "position" bigint not null,
  due_at timestamp with time zone,
  head_since timestamp with time zone,
  next_due_at timestamp with time zone,
  kind text,
  waits_since timestamp with time zone
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0.02)
constraint keyed_task_pkey PRIMARY KEY (task_id)
CREATE INDEX keyed_task_blocking ON escapement.keyed_task USING btree (GREATEST(head_since, next_due_at)) WHERE (next_due_at IS NOT NULL)
CREATE INDEX keyed_task_follower ON escapement.keyed_task USING btree (key_hash, "position") WHERE (head_since IS NULL)
CREATE INDEX keyed_task_head ON escapement.keyed_task USING btree (key_hash, "position") WHERE (head_since IS NOT NULL)
CREATE INDEX keyed_task_replaceable ON escapement.keyed_task USING btree (key_hash, kind, "position") WHERE (kind IS NOT NULL)
CREATE UNIQUE INDEX keyed_task_pkey ON escapement.keyed_task USING btree (task_id)

table escapement.kind (
  name text not null,
  queue text not null,
  routing text not null,
  channels text[] not null,
  max_attempts integer not null,
  lease interval not null,
  timeout interval not null,
  backoff_base interval not null,
  backoff_cap interval not null,
  backoff_jitter double precision not null,
  exhaustion text not null,
  retired boolean not null default false,
  key_mode text,
  key_group text,
  max_wait interval,
  key_space text,
  former_key_spaces text[],
  topics text[],
  publish_result boolean default false
)
constraint channels_fit_routing CHECK ((((cardinality(channels) >= 1) AND (cardinality(channels) <= 16)) AND (array_position(channels, NULL::text) IS NULL) AND ((routing = 'PREFERENCE'::text) OR (cardinality(channels) = 1))))
constraint key_group_needs_mode CHECK (((key_group IS NULL) OR (key_mode IS NOT NULL)))
constraint kind_backoff_base_check CHECK (((backoff_base >= '00:00:00'::interval) AND (backoff_base <= '7 days'::interval)))
constraint kind_backoff_jitter_check CHECK (((backoff_jitter >= (0)::double precision) AND (backoff_jitter <= (1)::double precision)))
constraint kind_check CHECK (((timeout >= lease) AND (timeout <= '7 days'::interval)))
constraint kind_check1 CHECK (((backoff_cap >= backoff_base) AND (backoff_cap <= '7 days'::interval)))
constraint kind_exhaustion_check CHECK ((exhaustion = ANY (ARRAY['FAILED'::text, 'QUARANTINED'::text])))
constraint kind_key_group_check CHECK (((octet_length(key_group) >= 1) AND (octet_length(key_group) <= 255)))
constraint kind_key_mode_check CHECK ((key_mode = ANY (ARRAY['ORDERED'::text, 'REPLACE'::text])))
constraint kind_lease_check CHECK (((lease >= '00:00:00.1'::interval) AND (lease <= '01:00:00'::interval)))
constraint kind_max_attempts_check CHECK (((max_attempts >= 1) AND (max_attempts <= 1000)))
constraint kind_max_wait_check CHECK (((max_wait >= '00:00:00.001'::interval) AND (max_wait <= '365 days'::interval)))
constraint kind_name_check CHECK (((octet_length(name) >= 1) AND (octet_length(name) <= 255)))
constraint kind_pkey PRIMARY KEY (name)
constraint kind_queue_check CHECK ((queue ~ '^[a-z0-9][a-z0-9_-]{0,99}$'::text))
constraint kind_routing_check CHECK ((routing = ANY (ARRAY['FIXED'::text, 'PREFERENCE'::text])))
constraint max_wait_needs_replace CHECK (((max_wait IS NULL) OR (NOT (key_mode IS DISTINCT FROM 'REPLACE'::text))))
CREATE INDEX kind_keyed ON escapement.kind USING btree (name) WHERE (key_mode IS NOT NULL)
CREATE UNIQUE INDEX kind_pkey ON escapement.kind USING btree (name)

table escapement.kind_declaration (
  kind text not null,
  source text,
  overridden text[] not null default '{}'::text[],
  released boolean not null default false
)
constraint kind_declaration_pkey PRIMARY KEY (kind)
CREATE UNIQUE INDEX kind_declaration_pkey ON escapement.kind_declaration USING btree (kind)

table escapement.kind_grant (
  login name not null,
  pattern text not null,
  may_enqueue boolean not null,
  may_claim boolean not null,
  may_read boolean not null,
  source text
)
constraint kind_grant_pkey PRIMARY KEY (login, pattern)
CREATE INDEX kind_grant_reduced ON escapement.kind_grant USING btree (login) WHERE (NOT (may_enqueue AND may_claim))
CREATE UNIQUE INDEX kind_grant_pkey ON escapement.kind_grant USING btree (login, pattern)

table escapement.latest_record (
  key_hash uuid not null,
  topic_id uuid not null,
  partition integer not null,
  "offset" bigint not null,
  source text not null,
  event_id text not null,
  issued bigint not null,
  replaced bigint,
  pending boolean not null default false,
  seen_at timestamp with time zone not null default clock_timestamp()
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=5000)
constraint latest_record_pkey PRIMARY KEY (key_hash, topic_id, partition, pending)
CREATE INDEX latest_record_age ON escapement.latest_record USING btree (source, seen_at)
CREATE UNIQUE INDEX latest_record_pkey ON escapement.latest_record USING btree (key_hash, topic_id, partition, pending)
comment The last record of each id in each partition, while an earlier one of that id may still be undecided.

table escapement.ledger (
  one boolean not null default true,
  id uuid not null default gen_random_uuid(),
  replay_window interval not null default '7 days'::interval,
  max_payload_bytes integer not null default 262144,
  default_tenant_tasks bigint not null default 100000,
  default_tenant_bytes bigint not null default 1073741824,
  max_tenants integer not null default 10000,
  action_retention interval not null default '30 days'::interval,
  last_format1_task bigint,
  clock_ahead interval not null default '00:00:00'::interval
)
constraint actions_outlive_replays CHECK ((action_retention >= replay_window))
constraint ledger_default_tenant_bytes_check CHECK ((default_tenant_bytes >= 0))
constraint ledger_default_tenant_tasks_check CHECK ((default_tenant_tasks >= 0))
constraint ledger_max_payload_bytes_check CHECK (((max_payload_bytes >= 1) AND (max_payload_bytes <= 10485760)))
constraint ledger_max_tenants_check CHECK ((max_tenants > 0))
constraint ledger_one_check CHECK (one)
constraint ledger_pkey PRIMARY KEY (one)
constraint ledger_replay_window_check CHECK ((replay_window > '00:00:00'::interval))
CREATE UNIQUE INDEX ledger_pkey ON escapement.ledger USING btree (one)

table escapement.limit_added (
  one boolean not null default true,
  at timestamp with time zone
)
constraint limit_added_one_check CHECK (one)
constraint limit_added_pkey PRIMARY KEY (one)
CREATE UNIQUE INDEX limit_added_pkey ON escapement.limit_added USING btree (one)

table escapement.limit_use (
  limit_id integer not null,
  era integer not null default 0,
  tasks bigint[] not null default '{}'::bigint[],
  tokens double precision,
  refilled_at timestamp with time zone not null default clock_timestamp(),
  taken_at timestamp with time zone not null default clock_timestamp(),
  full_at timestamp with time zone,
  waiters escapement.limit_waiter[] not null default '{}'::escapement.limit_waiter[],
  counted_at timestamp with time zone,
  recount_until timestamp with time zone,
  earlier_claims text[]
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000, fillfactor=50)
constraint limit_use_limit_id_fkey FOREIGN KEY (limit_id) REFERENCES escapement.dispatch_limit(id) ON DELETE CASCADE
constraint limit_use_pkey PRIMARY KEY (limit_id, era)
CREATE UNIQUE INDEX limit_use_pkey ON escapement.limit_use USING btree (limit_id, era)
comment era: the generation of the row

table escapement.minute_total (
  kind text not null,
  minute timestamp with time zone not null,
  done bigint not null,
  failures bigint not null,
  claims bigint not null,
  late_millis double precision not null,
  max_late_millis double precision not null,
  failed_at timestamp with time zone
) with (autovacuum_vacuum_scale_factor=0.05, fillfactor=80)
constraint minute_total_pkey PRIMARY KEY (kind, minute)
CREATE UNIQUE INDEX minute_total_pkey ON escapement.minute_total USING btree (kind, minute)

table escapement.operator_action (
  id bigint not null generated always as identity,
  at timestamp with time zone not null default clock_timestamp(),
  session_role text not null default SESSION_USER,
  action text not null,
  target text not null,
  reason text,
  result text not null,
  source text,
  event_id text,
  event_digest bytea,
  event_tenant text
)
constraint operator_action_pkey PRIMARY KEY (id)
CREATE INDEX operator_action_by_target ON escapement.operator_action USING spgist (target)
CREATE INDEX operator_action_event ON escapement.operator_action USING btree (source, event_id) WHERE (event_id IS NOT NULL)
CREATE UNIQUE INDEX operator_action_pkey ON escapement.operator_action USING btree (id)

table escapement.outbox (
  id bigint not null generated always as identity,
  created_at timestamp with time zone not null default now(),
  events text storage e not null
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0.02)
constraint outbox_pkey PRIMARY KEY (id)
CREATE UNIQUE INDEX outbox_pkey ON escapement.outbox USING btree (id)
CREATE TRIGGER writer BEFORE INSERT ON escapement.outbox FOR EACH ROW EXECUTE FUNCTION escapement.write_outbox()
grant select to escapement_relay
comment Events for Kafka, in the order of their commits. The relay reads them from the log.
comment id: the unique id
comment created_at: when the row was written
comment events: lines that the relay turns into records

table escapement.pause (
  scope text not null,
  name text not null,
  since timestamp with time zone not null default clock_timestamp(),
  reason text
)
constraint pause_name_check CHECK (((octet_length(name) >= 1) AND (octet_length(name) <= 255)))
constraint pause_pkey PRIMARY KEY (scope, name)
constraint pause_scope_check CHECK ((scope = ANY (ARRAY['queue'::text, 'kind'::text, 'channel'::text, 'tenant'::text])))
CREATE UNIQUE INDEX pause_pkey ON escapement.pause USING btree (scope, name)

table escapement.preference (
  tenant text not null,
  subject text not null,
  channel text not null,
  address text,
  enabled boolean not null,
  version bigint not null,
  updated_at timestamp with time zone not null default clock_timestamp()
)
constraint preference_address_check CHECK (((octet_length(address) >= 1) AND (octet_length(address) <= 2048)))
constraint preference_channel_fkey FOREIGN KEY (channel) REFERENCES escapement.channel(name)
constraint preference_pkey PRIMARY KEY (tenant, subject, channel)
constraint preference_subject_check CHECK (((octet_length(subject) >= 1) AND (octet_length(subject) <= 1024)))
constraint preference_tenant_check CHECK (((octet_length(tenant) >= 1) AND (octet_length(tenant) <= 128)))
constraint preference_version_check CHECK ((version > 0))
CREATE UNIQUE INDEX preference_pkey ON escapement.preference USING btree (tenant, subject, channel)

table escapement.process (
  id uuid not null,
  part text not null,
  host text not null,
  pid bigint not null,
  version text not null,
  started_at timestamp with time zone not null default clock_timestamp(),
  seen_at timestamp with time zone not null,
  state text not null,
  owned integer not null,
  queues text[] not null,
  kinds text[] not null,
  channels text[] not null,
  troubles text[] not null,
  limits text[] not null,
  outages text[] not null,
  failing text[] not null,
  login name,
  schedules jsonb,
  next_tenant text
) with (autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000, fillfactor=50)
constraint process_pkey PRIMARY KEY (id)
CREATE UNIQUE INDEX process_pkey ON escapement.process USING btree (id)

table escapement.record_source (
  source text not null,
  read_until timestamp with time zone,
  behind integer,
  retargeted text,
  retargeted_at timestamp with time zone
) with (fillfactor=10)
constraint record_source_pkey PRIMARY KEY (source)
CREATE UNIQUE INDEX record_source_pkey ON escapement.record_source USING btree (source)
comment The topics of delayed records. Ingest has read all that they received before read_until.

table escapement.refusal (
  enqueued boolean not null,
  kind text not null,
  id bigint not null generated always as identity,
  at timestamp with time zone not null default clock_timestamp(),
  source text not null,
  event_id text not null,
  decision text not null,
  reason text not null
)
constraint refusal_pkey PRIMARY KEY (enqueued, kind, id)
CREATE INDEX refusal_identity ON escapement.refusal USING btree (event_id, source)
CREATE UNIQUE INDEX refusal_pkey ON escapement.refusal USING btree (enqueued, kind, id)

table escapement.refused_topic (
  id uuid not null,
  kind text not null,
  topic text not null,
  problem text not null,
  refused_at timestamp with time zone not null,
  probe_at timestamp with time zone not null,
  probed_at timestamp with time zone not null default now(),
  opened_at timestamp with time zone,
  relapses integer not null default 0,
  works_for text
)
constraint refused_topic_pkey PRIMARY KEY (id)
CREATE UNIQUE INDEX refused_topic_pkey ON escapement.refused_topic USING btree (id)
comment The target topics that Kafka does not let a channel write.

table escapement.relayed (
  one boolean not null default true,
  id bigint,
  created_at timestamp with time zone
)
constraint relayed_one_check CHECK (one)
constraint relayed_pkey PRIMARY KEY (one)
CREATE UNIQUE INDEX relayed_pkey ON escapement.relayed USING btree (one)
grant select to escapement_relay
comment The last deleted row of the outbox, by which the relay recognises this database.
comment one: always true: the table has one row
comment id: the unique id
comment created_at: when the row was written

table escapement.release_slip (
  id bigint not null generated always as identity,
  tenant text,
  state escapement.task_state not null,
  tasks bigint not null,
  bytes bigint not null,
  kind text,
  at timestamp with time zone default clock_timestamp(),
  task_ids bigint[],
  failures integer,
  claims integer,
  lateness interval,
  max_lateness interval
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint release_slip_pkey PRIMARY KEY (id)
CREATE UNIQUE INDEX release_slip_pkey ON escapement.release_slip USING btree (id)
CREATE TRIGGER slips_folded AFTER DELETE ON escapement.release_slip REFERENCING OLD TABLE AS applied FOR EACH STATEMENT EXECUTE FUNCTION escapement.record_activity()
comment Budget deltas: what ended tasks have freed. apply_budget_deltas() subtracts them from the budgets.

table escapement.retention (
  one boolean not null default true,
  next_intent bigint not null default 0,
  frontier bigint not null default 0
)
constraint retention_one_check CHECK (one)
constraint retention_pkey PRIMARY KEY (one)
CREATE UNIQUE INDEX retention_pkey ON escapement.retention USING btree (one)

table escapement.reused_id (
  source text not null,
  event_id text not null,
  newest text not null,
  checked_at timestamp with time zone not null default now()
) with (fillfactor=80)
constraint reused_id_pkey PRIMARY KEY (source, event_id)
CREATE INDEX reused_id_age ON escapement.reused_id USING btree (checked_at)
CREATE UNIQUE INDEX reused_id_pkey ON escapement.reused_id USING btree (source, event_id)

table escapement.route (
  queue text not null,
  kind text not null,
  channel text not null
)
constraint route_pkey PRIMARY KEY (queue, kind, channel)
CREATE UNIQUE INDEX route_pkey ON escapement.route USING btree (queue, kind, channel)

table escapement.rule (
  key integer not null,
  contract text not null,
  observation text not null,
  uncertain boolean not null,
  tries_left boolean not null,
  cancel_requested boolean not null,
  exhaustion text not null,
  next_state escapement.task_state not null,
  next_uncertain boolean not null,
  next_due text not null,
  returns_try boolean not null,
  fresh_tries boolean not null,
  writes_effect boolean not null
)
constraint rule_check CHECK (((next_state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])) OR (next_due = 'NEVER'::text)))
constraint rule_check1 CHECK (((next_state <> 'SCHEDULED'::escapement.task_state) OR (next_due <> 'NEVER'::text)))
constraint rule_contract_observation_uncertain_tries_left_cancel_reque_key UNIQUE (contract, observation, uncertain, tries_left, cancel_requested, exhaustion)
constraint rule_next_due_check CHECK ((next_due = ANY (ARRAY['NEVER'::text, 'NOW'::text, 'BACKOFF'::text, 'SETTLE'::text])))
constraint rule_pkey PRIMARY KEY (key)
constraint uncertain_only_unknown_or_quarantined CHECK ((next_uncertain = ((next_state = 'UNKNOWN'::escapement.task_state) OR ((observation = 'QUARANTINE'::text) AND uncertain))))
CREATE UNIQUE INDEX rule_contract_observation_uncertain_tries_left_cancel_reque_key ON escapement.rule USING btree (contract, observation, uncertain, tries_left, cancel_requested, exhaustion)
CREATE UNIQUE INDEX rule_pkey ON escapement.rule USING btree (key)

table escapement.schedule (
  source text not null,
  name text not null,
  kind text not null,
  tenant text not null,
  subject text,
  value bytea not null,
  recurrence escapement.recurrence not null,
  overlap text not null,
  missed text not null,
  declared boolean not null,
  created_at timestamp with time zone not null,
  paused_at timestamp with time zone,
  pause_reason text,
  done_until timestamp with time zone not null,
  next_at timestamp with time zone,
  wake_at timestamp with time zone,
  last_at timestamp with time zone,
  last_id text,
  fired_at timestamp with time zone,
  skipped bigint not null default 0,
  missed_at timestamp with time zone,
  blocked_since timestamp with time zone,
  fault text,
  not_early timestamp with time zone,
  declared_until timestamp with time zone,
  undeclared boolean
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0.05, autovacuum_vacuum_threshold=1000)
constraint schedule_pkey PRIMARY KEY (source, name)
CREATE INDEX schedule_blocked ON escapement.schedule USING btree (blocked_since) WHERE (blocked_since IS NOT NULL)
CREATE INDEX schedule_broken ON escapement.schedule USING btree (source, name) WHERE (fault IS NOT NULL)
CREATE INDEX schedule_skipping ON escapement.schedule USING btree (skipped) WHERE (skipped > 0)
CREATE INDEX schedule_wake ON escapement.schedule USING btree (wake_at) WHERE (wake_at IS NOT NULL)
CREATE UNIQUE INDEX schedule_pkey ON escapement.schedule USING btree (source, name)

table escapement.source_grant (
  login name not null,
  prefix text not null,
  whole boolean not null default false
)
constraint source_grant_pkey PRIMARY KEY (login, prefix)
CREATE UNIQUE INDEX source_grant_pkey ON escapement.source_grant USING btree (login, prefix)

table escapement.stored_command (
  topic text not null,
  topic_id uuid not null,
  partition integer not null,
  "offset" bigint not null,
  tenant text,
  source text not null,
  event_id text not null,
  type text not null,
  data text not null,
  value bytea,
  envelope bytea,
  issued_at timestamp with time zone,
  target text not null,
  run_at timestamp with time zone,
  decision text,
  stored_at timestamp with time zone not null default now(),
  sender text,
  needs text[]
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint stored_command_pkey PRIMARY KEY (topic_id, partition, "offset")
CREATE INDEX stored_command_ready ON escapement.stored_command USING btree (run_at) WHERE (run_at IS NOT NULL)
CREATE INDEX stored_command_target ON escapement.stored_command USING btree (source, target)
CREATE UNIQUE INDEX stored_command_pkey ON escapement.stored_command USING btree (topic_id, partition, "offset")

table escapement.stored_lane (
  queue text not null,
  tenant text not null,
  kind text not null,
  channel text not null,
  since timestamp with time zone not null,
  turn timestamp with time zone not null,
  served integer not null,
  waits_since timestamp with time zone
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=5000)
replica identity f
CREATE INDEX stored_lane_tenant ON escapement.stored_lane USING btree (tenant, turn)
CREATE INDEX stored_lane_turn ON escapement.stored_lane USING btree (queue, kind, channel, turn)
comment The lanes with due tasks that do not fit into a cursor. Searches find deleted ones again.

table escapement.task (
  id bigint not null,
  intent_id bigint not null,
  tenant text not null,
  kind text not null,
  channel text not null,
  queue text not null,
  slot smallint not null,
  bytes integer not null,
  state escapement.task_state not null,
  due_at timestamp with time zone,
  attempt integer not null default 0,
  tries_left integer not null,
  max_attempts integer,
  action escapement.task_action,
  claimed_at timestamp with time zone,
  lease_owner text,
  lease_until timestamp with time zone,
  uncertain boolean not null default false,
  first_sent_at timestamp with time zone,
  cancel_requested boolean not null default false,
  expires_at timestamp with time zone,
  key_hash uuid,
  schedule text[],
  record_due timestamp with time zone,
  record_key bigint,
  timed_out_attempt integer,
  transaction_began timestamp with time zone,
  record_topic text,
  record_waits_since timestamp with time zone
) with (autovacuum_analyze_scale_factor=0.02, autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0.02)
constraint task_pkey PRIMARY KEY (id)
CREATE INDEX task_cancellable_record ON escapement.task USING btree (record_due) WHERE ((key_hash IS NOT NULL) AND (record_due IS NOT NULL) AND (state = 'SCHEDULED'::escapement.task_state))
CREATE INDEX task_expiring ON escapement.task USING btree (queue, expires_at) WHERE ((state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])) AND (due_at IS NOT NULL) AND (expires_at IS NOT NULL))
CREATE INDEX task_lane ON escapement.task USING btree (queue, tenant, kind, channel, due_at, slot) WHERE ((state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])) AND (due_at IS NOT NULL))
CREATE INDEX task_leased ON escapement.task USING btree (queue, lease_until) WHERE (state = 'CLAIMED'::escapement.task_state)
CREATE INDEX task_of_record_key ON escapement.task USING btree (record_key, record_due, id) WHERE ((record_key IS NOT NULL) AND (state <= 'CLAIMED'::escapement.task_state))
CREATE INDEX task_of_schedule ON escapement.task USING btree (schedule) WHERE ((schedule IS NOT NULL) AND (state <= 'CLAIMED'::escapement.task_state))
CREATE INDEX task_parked ON escapement.task USING btree (kind, channel, id) WHERE ((state = 'UNKNOWN'::escapement.task_state) AND (due_at IS NULL))
CREATE INDEX task_quarantined ON escapement.task USING btree (kind, channel, id) WHERE (state = 'QUARANTINED'::escapement.task_state)
CREATE INDEX task_route ON escapement.task USING btree (queue, kind, channel, due_at, slot) WHERE ((state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])) AND (due_at IS NOT NULL) AND (bytes >= 0))
CREATE INDEX task_troubled_by_kind ON escapement.task USING btree (kind, state, due_at, id) WHERE ((((state <= 'UNKNOWN'::escapement.task_state) AND (attempt > 0)) OR (state = 'QUARANTINED'::escapement.task_state)) AND (bytes >= 0))
CREATE INDEX task_troubled_by_tenant ON escapement.task USING btree (tenant, state, due_at, id) WHERE ((((state <= 'UNKNOWN'::escapement.task_state) AND (attempt > 0)) OR (state = 'QUARANTINED'::escapement.task_state)) AND (bytes >= 0))
CREATE INDEX task_waiting ON escapement.task USING btree (queue, slot, due_at) WHERE (state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state]))
CREATE UNIQUE INDEX task_pkey ON escapement.task USING btree (id)
CREATE TRIGGER keyed_task_changed AFTER UPDATE OF due_at ON escapement.task FOR EACH ROW WHEN ((new.key_hash IS NOT NULL)) EXECUTE FUNCTION escapement.track_keyed_task()
CREATE TRIGGER timer_changed AFTER UPDATE OF due_at, queue ON escapement.task FOR EACH ROW WHEN ((GREATEST(old.due_at, new.due_at) > now())) EXECUTE FUNCTION escapement.count_timers()
CREATE TRIGGER timer_deleted AFTER DELETE ON escapement.task FOR EACH ROW WHEN ((old.due_at > now())) EXECUTE FUNCTION escapement.count_timers()
CREATE TRIGGER timers_added AFTER INSERT ON escapement.task REFERENCING NEW TABLE AS added FOR EACH STATEMENT EXECUTE FUNCTION escapement.count_timers()
CREATE TRIGGER timers_truncated AFTER TRUNCATE ON escapement.task FOR EACH STATEMENT EXECUTE FUNCTION escapement.count_timers()

table escapement.task_end (
  at timestamp with time zone not null,
  state escapement.task_state not null,
  tenant text not null,
  kind text not null,
  task_ids bigint[] not null
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0.05)
CREATE INDEX task_end_by_kind ON escapement.task_end USING btree (kind, state, at)
CREATE INDEX task_end_by_tenant ON escapement.task_end USING btree (tenant, state, at)

table escapement.timer_count (
  queue text not null,
  kind text not null,
  channel text not null,
  state escapement.task_state not null,
  minute timestamp with time zone not null,
  tasks bigint not null
) with (fillfactor=80)
constraint timer_count_pkey PRIMARY KEY (queue, kind, channel, state, minute)
CREATE UNIQUE INDEX timer_count_pkey ON escapement.timer_count USING btree (queue, kind, channel, state, minute)

table escapement.timer_slip (
  queue text not null,
  kind text not null,
  channel text not null,
  state escapement.task_state not null,
  minute timestamp with time zone not null,
  tasks bigint not null
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
comment Timer deltas: changes in the number of timers. apply_timer_deltas() adds them to the counts.

table escapement.timer_total (
  queue text not null,
  kind text not null,
  channel text not null,
  state escapement.task_state not null,
  tasks bigint not null
) with (autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000, fillfactor=50)
constraint timer_total_pkey PRIMARY KEY (queue, kind, channel, state)
CREATE UNIQUE INDEX timer_total_pkey ON escapement.timer_total USING btree (queue, kind, channel, state)

table escapement.topic_grant (
  login name not null,
  kind text not null,
  topics text[] not null
)
constraint topic_grant_pkey PRIMARY KEY (login, kind)
CREATE UNIQUE INDEX topic_grant_pkey ON escapement.topic_grant USING btree (login, kind)
comment The logins that may publish only to some topics of a Kafka channel.

table escapement.wake_up (
  last boolean not null
)
not permanent
constraint at_commit TRIGGER DEFERRABLE INITIALLY DEFERRED
CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON escapement.wake_up DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION escapement.send_at_commit()
comment Always empty. A row that is inserted and deleted makes a trigger send wake-ups at the commit.

table escapement.worker_cursor (
  workers uuid not null,
  id bigint not null generated always as identity,
  cursor escapement.claim_cursor,
  open_xacts bigint[],
  next_xact bigint,
  expired_until timestamp with time zone not null,
  stored_at timestamp with time zone not null default clock_timestamp(),
  server_start timestamp with time zone not null default pg_postmaster_start_time()
) with (autovacuum_vacuum_cost_delay=0, autovacuum_vacuum_scale_factor=0, autovacuum_vacuum_threshold=1000)
constraint worker_cursor_pkey PRIMARY KEY (workers, id)
CREATE UNIQUE INDEX worker_cursor_pkey ON escapement.worker_cursor USING btree (workers, id)
comment What a fetch passes on to the next one of the same login, queue and kinds. The latest row counts.

view escapement.actions (
  id bigint,
  at timestamp with time zone,
  who text,
  action text,
  target text,
  reason text,
  result text,
  session_role text,
  source text,
  event_id text
) as
 SELECT id,
    at,
    COALESCE((source ||
        CASE
            WHEN (event_id IS NULL) THEN ' (console)'::text
            ELSE ' (unauthenticated)'::text
        END), session_role) AS who,
    action,
    target,
    reason,
    result,
    session_role,
    source,
    event_id
   FROM operator_action;
grant select to escapement_operator
grant select to escapement_reader
comment The audit log of operator actions. "who" is the database user, the user of the console
or, for a command, the source that the record claims.
comment id: the unique id
comment at: the time of the event
comment who: the login, the user of the console, or the source that a command claims
comment action: the action of an attempt (RUN, SEND, QUERY or NONE) or of an operator
comment target: the target of the action
comment reason: what the operator gave as a reason
comment result: the result of the action
comment session_role: the login
comment source: the source of the command; null: it was called from SQL
comment event_id: the request's id

view escapement.attempts (
  task bigint,
  namespace text,
  event_id text,
  tenant text,
  kind text,
  channel text,
  number integer,
  action escapement.task_action,
  worker text,
  due_at timestamp with time zone,
  claimed_at timestamp with time zone,
  finished_at timestamp with time zone,
  outcome text,
  detail text,
  message_id text,
  late_outcome text,
  late_detail text,
  late_at timestamp with time zone
) as
 SELECT id AS task,
    namespace,
    event_id,
    tenant,
    kind,
    channel,
    number,
    action,
    worker,
    due_at,
    claimed_at,
    finished_at,
    outcome,
    detail,
    message_id,
    late_outcome,
    late_detail,
    late_at
   FROM ((attempt a
     JOIN task t ON ((id = task_id)))
     JOIN intent i ON ((id = intent_id)));
grant select to escapement_operator
grant select to escapement_reader
comment One row per finished attempt.
comment task: the task's id
comment namespace: the request's source
comment event_id: the request's id
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment number: the number of the attempt, from 1
comment action: the action of an attempt (RUN, SEND, QUERY or NONE) or of an operator
comment worker: the process that made the attempt
comment due_at: the due time; null: the task waits for an operator, or has ended
comment claimed_at: when the attempt began
comment finished_at: when the attempt ended
comment outcome: how the last attempt ended; null before that
comment detail: what the attempt reported, for example an error
comment message_id: the provider's id of the message
comment late_outcome: what the worker reported after its lease had expired
comment late_detail: the detail of the late outcome
comment late_at: when the late outcome was reported

view escapement.backlog (
  queue text,
  state escapement.task_state,
  tasks bigint,
  due bigint,
  oldest_due_at timestamp with time zone
) as
 SELECT queue,
    state,
    (sum(tasks))::bigint AS tasks,
    (sum(due))::bigint AS due,
    min(oldest_due_at) AS oldest_due_at
   FROM outstanding_counts
  GROUP BY queue, state
 HAVING (sum(tasks) > (0)::numeric);
grant select to escapement_operator
grant select to escapement_reader
comment The tasks that have not ended, by queue and state.
comment queue: the queue of the task; each has its dispatchers
comment state: the state of the process or task; see docs/reference/state-machine.md
comment tasks: the number of tasks
comment due: how many are due
comment oldest_due_at: the due time of the oldest

view escapement.backlog_by_age (
  queue text,
  due bigint,
  under_10_seconds bigint,
  under_1_minute bigint,
  under_10_minutes bigint,
  older bigint
) as
 SELECT queue,
    count(*) AS due,
    count(*) FILTER (WHERE ((now() - due_at) < '00:00:10'::interval)) AS under_10_seconds,
    count(*) FILTER (WHERE (((now() - due_at) >= '00:00:10'::interval) AND ((now() - due_at) < '00:01:00'::interval))) AS under_1_minute,
    count(*) FILTER (WHERE (((now() - due_at) >= '00:01:00'::interval) AND ((now() - due_at) < '00:10:00'::interval))) AS under_10_minutes,
    count(*) FILTER (WHERE ((now() - due_at) >= '00:10:00'::interval)) AS older
   FROM task
  WHERE ((queue = ANY (ARRAY( SELECT queue
           FROM route))) AND (slot = ANY ((ARRAY( SELECT generate_series(0, 255) AS generate_series))::smallint[])) AND (state = ANY (ARRAY['SCHEDULED'::task_state, 'UNKNOWN'::task_state])) AND (due_at <= now()))
  GROUP BY queue;
grant select to escapement_operator
grant select to escapement_reader
comment Due tasks by how long they are overdue.
comment queue: the queue of the task; each has its dispatchers
comment due: how many are due
comment under_10_seconds: due for less than 10 seconds
comment under_1_minute: due for 10 seconds to 1 minute
comment under_10_minutes: due for 1 to 10 minutes
comment older: due for more than 10 minutes

view escapement.backlog_by_kind (
  queue text,
  kind text,
  channel text,
  waiting bigint,
  due bigint,
  running bigint,
  oldest_due_at timestamp with time zone
) as
 SELECT queue,
    kind,
    channel,
    (COALESCE(sum(tasks) FILTER (WHERE (state <> 'CLAIMED'::task_state)), (0)::numeric))::bigint AS waiting,
    (COALESCE(sum(due) FILTER (WHERE (state <> 'CLAIMED'::task_state)), (0)::numeric))::bigint AS due,
    (COALESCE(sum(tasks) FILTER (WHERE (state = 'CLAIMED'::task_state)), (0)::numeric))::bigint AS running,
    min(oldest_due_at) FILTER (WHERE (state <> 'CLAIMED'::task_state)) AS oldest_due_at
   FROM outstanding_counts
  WHERE (state <> 'QUARANTINED'::task_state)
  GROUP BY queue, kind, channel
 HAVING (sum(tasks) > (0)::numeric);
grant select to escapement_operator
grant select to escapement_reader
comment The tasks that wait or run, by kind and channel.
comment queue: the queue of the task; each has its dispatchers
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment waiting: how many wait, due or not
comment due: how many are due
comment running: how many are claimed
comment oldest_due_at: the due time of the oldest

view escapement.blocked_keys (
  tenant text,
  key text,
  kind text,
  channel text,
  task bigint,
  namespace text,
  event_id text,
  reason text,
  due_at timestamp with time zone,
  since timestamp with time zone
) as
( SELECT tenant,
    subject AS key,
    kind,
    channel,
    task,
    namespace,
    event_id,
    reason,
    due_at,
    GREATEST(head_since, next_due_at) AS since
   FROM (key_heads h
     CROSS JOIN LATERAL ( SELECT subject,
            namespace,
            event_id
           FROM intent
          WHERE (id = intent_id)
         OFFSET 0) i)
  WHERE ((next_due_at IS NOT NULL) AND (GREATEST(head_since, next_due_at) <= now()))
  ORDER BY GREATEST(head_since, next_due_at))
UNION ALL
( SELECT tenant,
    key,
    kind,
    channel,
    task,
    namespace,
    event_id,
    reason,
    due_at,
    since
   FROM blocked_record_keys
  ORDER BY since);
grant select to escapement_operator
grant select to escapement_reader
comment The keys whose second task would be due, each with its head. The cost does not depend on how many
tasks wait.
comment tenant: the tenant of the key
comment key: the subject of its requests, or the target key of its records
comment kind: the kind of its first task
comment channel: the channel of its first task
comment task: its first task, which the others wait for
comment namespace: the source or recipient of that task's request
comment event_id: the id of that task's request
comment reason: RUNNING, DUE, DELAYED, RETRYING, SNOOZED, DEFERRED, PAUSED, PARKED or QUARANTINED
comment due_at: when that task is due, if it waits for a time
comment since: since when it holds up the next task

view escapement.blocked_record_keys (
  tenant text,
  key text,
  kind text,
  channel text,
  task bigint,
  namespace text,
  event_id text,
  reason text,
  due_at timestamp with time zone,
  since timestamp with time zone
) as
 SELECT tenant,
    (internal_record_target(content_type, value))[2] AS key,
    kind,
    channel,
    id AS task,
    namespace,
    event_id,
        CASE
            WHEN (state = 'CLAIMED'::task_state) THEN 'RUNNING'::text
            WHEN (due_at IS NULL) THEN 'DEFERRED'::text
            WHEN (due_at <= now()) THEN 'DUE'::text
            ELSE 'RETRYING'::text
        END AS reason,
        CASE
            WHEN (state <> 'CLAIMED'::task_state) THEN due_at
            ELSE NULL::timestamp with time zone
        END AS due_at,
    record_due AS since
   FROM (((( SELECT record_key
           FROM (kind k
             CROSS JOIN LATERAL ( SELECT record_key
                   FROM task
                  WHERE ((((state <= 'UNKNOWN'::task_state) AND (attempt > 0)) OR (state = 'QUARANTINED'::task_state)) AND (bytes >= 0) AND (kind = name) AND (state = 'SCHEDULED'::task_state))
                  ORDER BY due_at
                 LIMIT 1000) t)
          WHERE ((key_mode IS NOT NULL) AND (topics IS NOT NULL))
        UNION
        ( SELECT ( SELECT record_key
                   FROM task
                  WHERE (id = task_id)) AS record_key
           FROM (refused_topic f
             CROSS JOIN LATERAL ( SELECT task_id
                   FROM deferred
                  WHERE ((topic_id = id) AND (partition = '-1'::integer))
                  ORDER BY due_at
                 LIMIT 1000) d)
         LIMIT 10000)) w
     CROSS JOIN LATERAL ( SELECT id,
            intent_id,
            tenant,
            kind,
            channel,
            queue,
            slot,
            bytes,
            state,
            due_at,
            attempt,
            tries_left,
            max_attempts,
            action,
            claimed_at,
            lease_owner,
            lease_until,
            uncertain,
            first_sent_at,
            cancel_requested,
            expires_at,
            key_hash,
            schedule,
            record_due,
            record_key,
            timed_out_attempt,
            transaction_began,
            record_topic,
            record_waits_since
           FROM task
          WHERE ((record_key = record_key) AND (state <= 'CLAIMED'::task_state) AND ((state <> 'UNKNOWN'::task_state) OR (due_at IS NOT NULL)))
          ORDER BY record_due, id
         LIMIT 1) h)
     CROSS JOIN LATERAL ( SELECT record_due
           FROM task
          WHERE ((record_key = record_key) AND (state <= 'CLAIMED'::task_state) AND (ROW(record_due, id) > ROW(record_due, id)))
          ORDER BY record_due, id
         LIMIT 1) n)
     CROSS JOIN LATERAL ( SELECT id,
            namespace,
            event_id,
            tenant,
            kind,
            subject,
            slot,
            first_task,
            task_count,
            content_type,
            value,
            issued_at,
            last_issued_at,
            accepted_at,
            traceparent,
            baggage,
            retried,
            retry_key
           FROM intent
          WHERE (id = intent_id)
         OFFSET 0) i)
  WHERE (record_due <= now());
comment The rows of blocked_keys for the target keys of records. It examines the first 1,000 records that
each channel has put off, and the first 1,000 of each refused topic.
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment task: the task's id
comment namespace: the request's source
comment event_id: the request's id
comment reason: what the operator gave as a reason
comment due_at: the due time; null: the task waits for an operator, or has ended
comment since: the start time

view escapement.budgets (
  tenant text,
  used_tasks numeric,
  max_tasks bigint,
  used_bytes numeric,
  max_bytes bigint,
  weight integer,
  drain_rate double precision,
  reserved_tasks bigint,
  reserved_bytes bigint
) as
 SELECT NULLIF(tenant, ''::text) AS tenant,
    ((used_tasks)::numeric - COALESCE(tasks, (0)::numeric)) AS used_tasks,
    max_tasks,
    ((used_bytes)::numeric - COALESCE(bytes, (0)::numeric)) AS used_bytes,
    max_bytes,
    weight,
    drain_rate,
    reserved_tasks,
    reserved_bytes
   FROM (budget b
     LEFT JOIN ( SELECT COALESCE(tenant, ''::text) AS tenant,
            sum(tasks) AS tasks,
            sum(bytes) AS bytes
           FROM release_slip s_1
          WHERE (tenant IS NOT NULL)
          GROUP BY ROLLUP(tenant)) s ON ((tenant = tenant)));
grant select to escapement_operator
grant select to escapement_reader
comment What tenants use of their limits; without a tenant: the whole ledger.
comment tenant: the tenant; null: the whole ledger
comment used_tasks: tasks that have not ended
comment max_tasks: the limit for tasks that have not ended
comment used_bytes: payloads of tasks that have not ended
comment max_bytes: the limit for payloads of tasks that have not ended
comment weight: the tenant's weight in fair scheduling
comment drain_rate: tasks finished per second, recently
comment reserved_tasks: the tasks that only this tenant can use; for the whole ledger: their sum
comment reserved_bytes: the bytes that only this tenant can use; for the whole ledger: their sum

view escapement.channels (
  name text,
  contract text,
  timeout_millis bigint,
  settle_millis bigint,
  key_retention_millis bigint,
  retired boolean
) as
 SELECT name,
    contract,
    ((EXTRACT(epoch FROM timeout) * (1000)::numeric))::bigint AS timeout_millis,
    ((EXTRACT(epoch FROM settle) * (1000)::numeric))::bigint AS settle_millis,
    ((EXTRACT(epoch FROM key_retention) * (1000)::numeric))::bigint AS key_retention_millis,
    retired
   FROM channel;
grant select to escapement_dispatcher
grant select to escapement_ingest
grant select to escapement_operator
grant select to escapement_reader
grant select to escapement_relay
comment The channels, as define_channel() made them.
comment name: the unique name
comment contract: what the provider promises: see define_channel()
comment timeout_millis: the longest time for an attempt or a call
comment settle_millis: how long after a call a query finds it
comment key_retention_millis: how long the provider remembers a key
comment retired: whether it is retired

view escapement.contradicted (
  task bigint,
  namespace text,
  event_id text,
  tenant text,
  kind text,
  channel text,
  state escapement.task_state,
  attempt integer,
  outcome text,
  late_outcome text,
  late_detail text,
  late_at timestamp with time zone,
  message_id text
) as
 SELECT id AS task,
    namespace,
    event_id,
    tenant,
    kind,
    channel,
    state,
    number AS attempt,
    outcome,
    late_outcome,
    late_detail,
    late_at,
    message_id
   FROM ((attempt a
     JOIN task t ON ((id = task_id)))
     JOIN intent i ON ((id = intent_id)))
  WHERE ((late_outcome = ANY (ARRAY['ACCEPTED'::text, 'ACCEPTED_REPLAY'::text, 'QUERY_FOUND'::text])) AND (state <> 'DONE'::task_state));
grant select to escapement_operator
grant select to escapement_reader
comment Attempts whose worker reported an accepted call after its lease had expired, while the task is
not DONE.
comment task: the task's id
comment namespace: the request's source
comment event_id: the request's id
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment state: the state of the process or task; see docs/reference/state-machine.md
comment attempt: the number of the last attempt; 0 before the first
comment outcome: how the last attempt ended; null before that
comment late_outcome: what the worker reported after its lease had expired
comment late_detail: the detail of the late outcome
comment late_at: when the late outcome was reported
comment message_id: the provider's id of the message

view escapement.dispatch_limits (
  scope text,
  name text,
  concurrency integer,
  rate integer,
  per interval,
  burst integer,
  running integer,
  tokens integer,
  reached boolean,
  next_token_at timestamp with time zone,
  declared_by text,
  changed_at timestamp with time zone
) as
 SELECT scope,
    name,
    concurrency,
    rate,
    per,
    burst,
        CASE
            WHEN (concurrency IS NOT NULL) THEN cardinality(tasks)
            ELSE NULL::integer
        END AS running,
    (floor(tokens))::integer AS tokens,
    reached,
        CASE
            WHEN (tokens < (1)::double precision) THEN (at + make_interval(secs => (((1)::double precision - tokens) / per_second)))
            ELSE NULL::timestamp with time zone
        END AS next_token_at,
    source AS declared_by,
    changed_at
   FROM limit_state;
grant select to escapement_operator
grant select to escapement_reader
comment The limits over all dispatchers, and what is used of them.
comment scope: queue, kind, channel or tenant
comment name: the unique name
comment concurrency: How many tasks may be claimed at once; null for any number.
comment rate: How many tasks may be claimed in the period "per"; null for any number.
comment per: The period of the rate.
comment burst: How many claims of the rate may be saved up.
comment running: how many are claimed
comment tokens: How many claims the rate allows now; null without a rate.
comment reached: Whether it has no room, or had none in the last five seconds.
comment next_token_at: When the rate allows the next claim; null if it does now.
comment declared_by: The source of the application that has declared it; null if an operator has set it.
comment changed_at: When it was set or last changed.

view escapement.in_flight (
  task bigint,
  queue text,
  tenant text,
  kind text,
  channel text,
  attempt integer,
  lease_owner text,
  claimed_at timestamp with time zone,
  lease_until timestamp with time zone,
  cancel_requested boolean
) as
 SELECT id AS task,
    queue,
    tenant,
    kind,
    channel,
    attempt,
    lease_owner,
    claimed_at,
    lease_until,
    cancel_requested
   FROM task t
  WHERE ((state = 'CLAIMED'::task_state) AND (internal_status(*) = 'RUNNING'::text));
grant select to escapement_operator
grant select to escapement_reader
comment Claimed tasks.
comment task: the task's id
comment queue: the queue of the task; each has its dispatchers
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment attempt: the number of the last attempt; 0 before the first
comment lease_owner: the process that runs it
comment claimed_at: when the attempt began
comment lease_until: when the lease expires
comment cancel_requested: whether a cancellation was requested after the task started

view escapement.ingest_positions (
  topic text,
  topic_id uuid,
  partition integer,
  "position" bigint,
  updated_at timestamp with time zone,
  held_since timestamp with time zone,
  held_for text,
  stopped text
) as
 SELECT topic,
    topic_id,
    partition,
    "position",
    updated_at,
    held_since,
    held_for,
    stopped
   FROM ingest_position;
grant select to escapement_operator
grant select to escapement_reader
comment The next offset to decide in each partition, and which partitions are held or stopped.
comment topic: the name of the topic
comment topic_id: Kafka's id of the topic; it changes if the topic is created again
comment partition: the partition of the topic
comment position: the offset of the next record to decide
comment updated_at: when the position moved last
comment held_since: since when the partition waits for room in a budget
comment held_for: the full budget that the partition waits for
comment stopped: why ingest has stopped the partition, and the fix

view escapement.key_heads (
  task bigint,
  head_since timestamp with time zone,
  next_due_at timestamp with time zone,
  intent_id bigint,
  tenant text,
  kind text,
  channel text,
  due_at timestamp with time zone,
  reason text
) as
 SELECT task_id AS task,
    head_since,
    next_due_at,
    intent_id,
    tenant,
    kind,
    channel,
        CASE
            WHEN (status <> 'RUNNING'::text) THEN due_at
            ELSE NULL::timestamp with time zone
        END AS due_at,
        CASE
            WHEN (status = ANY (ARRAY['RUNNING'::text, 'QUARANTINED'::text, 'PARKED'::text])) THEN status
            WHEN (name = 'DEFERRED'::text) THEN 'DEFERRED'::text
            WHEN (EXISTS ( SELECT
               FROM pause p
              WHERE (((((scope = 'queue'::text) AND (name = queue)) OR ((scope = 'kind'::text) AND (name = kind))) OR ((scope = 'channel'::text) AND (name = channel))) OR ((scope = 'tenant'::text) AND (name = tenant))))) THEN 'PAUSED'::text
            WHEN (due_at <= now()) THEN 'DUE'::text
            ELSE COALESCE(( SELECT
                    CASE outcome
                        WHEN 'RELEASED'::text THEN 'SNOOZED'::text
                        ELSE 'RETRYING'::text
                    END AS "case"
               FROM attempt a
              WHERE ((task_id = id) AND (number = attempt) AND (action <> 'NONE'::task_action))), 'DELAYED'::text)
        END AS reason
   FROM (keyed_task k
     CROSS JOIN LATERAL ( SELECT id,
            intent_id,
            tenant,
            kind,
            channel,
            queue,
            slot,
            bytes,
            state,
            due_at,
            attempt,
            tries_left,
            max_attempts,
            action,
            claimed_at,
            lease_owner,
            lease_until,
            uncertain,
            first_sent_at,
            cancel_requested,
            expires_at,
            key_hash,
            schedule,
            record_due,
            record_key,
            timed_out_attempt,
            transaction_began,
            record_topic,
            record_waits_since,
            internal_state(*) AS name,
            internal_status(*) AS status
           FROM task t_1
          WHERE (id = task_id)
         OFFSET 0) t)
  WHERE ((due_at IS NULL) AND (state < 'DONE'::task_state) AND (status <> ALL (ARRAY['DONE'::text, 'CANCELLED'::text])));
comment The heads that have not ended, and what each is doing.
comment task: the task's id
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment due_at: the due time; null: the task waits for an operator, or has ended
comment reason: what the operator gave as a reason

view escapement.kind_grants (
  login text,
  kind text,
  may_enqueue boolean,
  may_claim boolean,
  may_read boolean
) as
 SELECT (login)::text AS login,
    pattern AS kind,
    may_enqueue,
    may_claim,
    may_read
   FROM ( SELECT login,
            pattern,
            may_enqueue,
            may_claim,
            may_read,
            source
           FROM kind_grant
        UNION ALL
         SELECT login,
            pattern,
            may_enqueue,
            may_claim,
            may_read,
            owner
           FROM owner_grant) g;
grant select to escapement_operator
grant select to escapement_reader
comment The logins that are restricted to some kinds, with their grants, also revoked ones.
comment login: the restricted login, or a role of such logins
comment kind: a kind, or a prefix of kinds followed by *; an application's default prefix leaves out the kinds of others
comment may_enqueue: whether it may enqueue, cancel and reschedule requests of its sources
comment may_claim: whether it may claim tasks of any source, read their data and report their results
comment may_read: whether it may call history() for its sources; false: the grant was revoked

view escapement.kinds (
  name text,
  queue text,
  channels text[],
  routing text,
  max_attempts integer,
  lease_millis bigint,
  timeout_millis bigint,
  backoff_base_millis bigint,
  backoff_cap_millis bigint,
  backoff_jitter double precision,
  exhaustion text,
  retired boolean,
  key_mode text,
  key_group text,
  max_wait_millis bigint,
  topics text[],
  publish_result boolean
) as
 SELECT name,
    queue,
    channels,
    routing,
    max_attempts,
    ((EXTRACT(epoch FROM lease) * (1000)::numeric))::bigint AS lease_millis,
    ((EXTRACT(epoch FROM timeout) * (1000)::numeric))::bigint AS timeout_millis,
    ((EXTRACT(epoch FROM backoff_base) * (1000)::numeric))::bigint AS backoff_base_millis,
    ((EXTRACT(epoch FROM backoff_cap) * (1000)::numeric))::bigint AS backoff_cap_millis,
    backoff_jitter,
    exhaustion,
    retired,
    COALESCE(key_mode, 'NONE'::text) AS key_mode,
        CASE
            WHEN (key_mode IS NOT NULL) THEN COALESCE(key_group, name)
            ELSE NULL::text
        END AS key_group,
    ((EXTRACT(epoch FROM max_wait) * (1000)::numeric))::bigint AS max_wait_millis,
    topics,
    (publish_result IS TRUE) AS publish_result
   FROM kind;
grant select to escapement_dispatcher
grant select to escapement_ingest
grant select to escapement_operator
grant select to escapement_reader
grant select to escapement_relay
comment The kinds of task, as define_kind() made them.
comment name: the unique name
comment queue: the queue of the task; each has its dispatchers
comment channels: names of channels
comment routing: how a task gets its channel: see define_kind()
comment max_attempts: the maximum number of attempts of a task
comment lease_millis: the duration of a lease
comment timeout_millis: the longest time for an attempt or a call
comment backoff_base_millis: the delay of the first retry
comment backoff_cap_millis: the maximum delay of a retry
comment backoff_jitter: the random part of a retry's wait, 0 to 1
comment exhaustion: the state after the last attempt: QUARANTINED or FAILED
comment retired: whether it is retired
comment key_mode: NONE, ORDERED or REPLACE; see set_key_mode()
comment key_group: kinds of one group share their keys; null without a key mode
comment max_wait_millis: how long replacements can put off a task; null: without limit
comment topics: only of a Kafka channel: the topics that it may write
comment publish_result: whether the outcome "done" has the handler's result

view escapement.lateness (
  claims bigint,
  p50_ms double precision,
  p99_ms double precision,
  max_ms double precision
) as
 SELECT count(*) AS claims,
    percentile_cont((0.5)::double precision) WITHIN GROUP (ORDER BY late) AS p50_ms,
    percentile_cont((0.99)::double precision) WITHIN GROUP (ORDER BY late) AS p99_ms,
    max(late) AS max_ms
   FROM ( SELECT ((EXTRACT(epoch FROM (claimed_at - due_at)))::double precision * (1000)::double precision) AS late
           FROM attempt
          WHERE ((finished_at > (now() - '00:10:00'::interval)) AND (claimed_at IS NOT NULL) AND (due_at IS NOT NULL))) a;
grant select to escapement_operator
grant select to escapement_reader
comment The milliseconds between due time and claim, for the attempts of the last ten minutes.
comment claims: how many tasks were claimed
comment p50_ms: the median
comment p99_ms: the 99th percentile
comment max_ms: the maximum

view escapement.latest_key_cursor (
  id bigint,
  first_xact bigint,
  open bigint[],
  idle boolean,
  server_start timestamp with time zone
) as
 SELECT id,
    first_xact,
    open,
    idle,
    server_start
   FROM ( SELECT id,
            first_xact,
            open,
            idle,
            server_start
           FROM key_cursor
          ORDER BY id DESC
         LIMIT 1) c
  WHERE (server_start = pg_postmaster_start_time());
comment The latest cursor. Cursors from before the server's start are ignored, because a restore changes
transaction ids.
comment id: the unique id

view escapement.ledger_counts (
  outbox_rows bigint,
  last_id bigint,
  intents bigint,
  effects bigint
) as
 SELECT ( SELECT count(*) AS count
           FROM outbox) AS outbox_rows,
    GREATEST(( SELECT max(id) AS max
           FROM task), ( SELECT max(id) AS max
           FROM intent), (0)::bigint) AS last_id,
    ( SELECT count(*) AS count
           FROM intent) AS intents,
    ( SELECT count(*) AS count
           FROM effect) AS effects;
grant select to escapement_operator
grant select to escapement_reader
comment The rows of the outbox, and the highest id of a task or request. Name the columns that you need:
the deprecated ones read whole tables.
comment outbox_rows: rows that the relay has not deleted yet
comment last_id: the highest id so far
comment intents: deprecated: counts all stored requests
comment effects: deprecated: counts all stored effects

view escapement.limit_state (
  id integer,
  scope text,
  name text,
  concurrency integer,
  rate integer,
  per interval,
  burst integer,
  source text,
  changed_at timestamp with time zone,
  era integer,
  at timestamp with time zone,
  per_second double precision,
  tasks bigint[],
  tokens double precision,
  free integer,
  taken_at timestamp with time zone,
  full_at timestamp with time zone,
  reached boolean,
  waiters escapement.limit_waiter[],
  exact_since timestamp with time zone,
  earlier_claims text[],
  doubtful bigint[]
) as
 WITH clock AS MATERIALIZED (
         SELECT clock_timestamp() AS at
        )
 SELECT id,
    scope,
    name,
    concurrency,
    rate,
    per,
    burst,
    source,
    changed_at,
    era,
    at,
    per_second,
    tasks,
    tokens,
    free,
    taken_at,
    full_at,
    ((free <= 0) OR ((full_at > (at - '00:00:05'::interval)) IS TRUE)) AS reached,
    ARRAY( SELECT *::limit_waiter AS w
           FROM unnest(waiters) w(name, since, until)
          WHERE (until > at)) AS waiters,
        CASE
            WHEN (earlier_claims = '{}'::text[]) THEN counted_at
            ELSE NULL::timestamp with time zone
        END AS exact_since,
    earlier_claims,
    doubtful
   FROM (((((clock
     CROSS JOIN dispatch_limit l)
     CROSS JOIN LATERAL ( SELECT limit_id,
            era,
            tasks,
            tokens,
            refilled_at,
            taken_at,
            full_at,
            waiters,
            counted_at,
            recount_until,
            earlier_claims
           FROM limit_use u_1
          WHERE (limit_id = id)
          ORDER BY era DESC
         LIMIT 1) u)
     CROSS JOIN LATERAL ( SELECT ((rate)::double precision / date_part('epoch'::text, per)) AS per_second) r)
     CROSS JOIN LATERAL ( SELECT COALESCE(array_agg(id) FILTER (WHERE (lease_until > at)), '{}'::bigint[]) AS tasks,
            array_agg(id) FILTER (WHERE (lease_until <= at)) AS doubtful,
            LEAST((burst)::double precision, (tokens + (per_second * GREATEST((0)::double precision, date_part('epoch'::text, (at - refilled_at)))))) AS tokens
           FROM task t
          WHERE ((id = ANY (tasks)) AND (NOT (EXISTS ( SELECT
                   FROM effect
                  WHERE (task_id = id)
                 OFFSET 0))))) n)
     CROSS JOIN LATERAL ( SELECT LEAST((concurrency - cardinality(tasks)), (floor(tokens))::integer) AS free) f);
comment Each limit with its current use. The view calls no function of the schema, because its readers
would need the right to execute that function.
comment id: the unique id
comment scope: queue, kind, channel or tenant
comment name: the unique name
comment source: the source of the command; null: it was called from SQL
comment at: the time of the event
comment tasks: the number of tasks

view escapement.migrations (
  script character varying(1000),
  checksum integer,
  replaced integer[]
) as
 SELECT (regexp_replace((script)::text, '^.*/'::text, ''::text))::character varying(1000) AS script,
    (array_agg(checksum ORDER BY installed_rank DESC))[1] AS checksum,
    (array_agg(checksum ORDER BY installed_rank DESC))[2:] AS replaced
   FROM flyway_schema_history
  WHERE (success AND ((script)::text ~~ '%.sql'::text))
  GROUP BY ((regexp_replace((script)::text, '^.*/'::text, ''::text))::character varying(1000));
grant select to escapement_dispatcher
grant select to escapement_ingest
grant select to escapement_operator
grant select to escapement_reader
grant select to escapement_relay
comment The applied migrations, each with the checksums of its earlier versions. A file is known by its
name alone, so that it can move to another folder.
comment script: the file of the migration
comment checksum: the checksum of the migration
comment replaced: checksums of earlier texts

view escapement.needs_review (
  task bigint,
  namespace text,
  event_id text,
  queue text,
  tenant text,
  kind text,
  channel text,
  attempt integer,
  cancel_requested boolean,
  first_sent_at timestamp with time zone,
  outcome text,
  detail text,
  message_id text,
  finished_at timestamp with time zone,
  idempotency_key text
) as
 SELECT id AS task,
    namespace,
    event_id,
    queue,
    tenant,
    kind,
    channel,
    attempt,
    cancel_requested,
    first_sent_at,
    outcome,
    detail,
    message_id,
    finished_at,
    COALESCE(retry_key,
        CASE
            WHEN (id <= last_format1_task) THEN ((id || '-'::text) || id)
            ELSE NULL::text
        END, idempotency_key(id, namespace, event_id, issued_at, channel)) AS idempotency_key
   FROM (((task t
     JOIN intent i ON ((id = intent_id)))
     CROSS JOIN ledger l)
     LEFT JOIN LATERAL ( SELECT task_id,
            number,
            worker,
            action,
            due_at,
            claimed_at,
            finished_at,
            outcome,
            detail,
            message_id,
            late_outcome,
            late_detail,
            late_at
           FROM attempt a_1
          WHERE (task_id = id)
          ORDER BY number DESC
         LIMIT 1) a ON (true))
  WHERE ((state = 'UNKNOWN'::task_state) AND (due_at IS NULL));
grant select to escapement_operator
grant select to escapement_reader
comment Parked tasks. They wait until an operator calls resolve().
comment task: the task's id
comment namespace: the request's source
comment event_id: the request's id
comment queue: the queue of the task; each has its dispatchers
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment attempt: the number of the last attempt; 0 before the first
comment cancel_requested: whether a cancellation was requested after the task started
comment first_sent_at: the time of the first call to the provider
comment outcome: how the last attempt ended; null before that
comment detail: what the attempt reported, for example an error
comment message_id: the provider's id of the message
comment finished_at: when the attempt ended
comment idempotency_key: the key that the provider got with each call

view escapement.outstanding (
  id bigint,
  intent_id bigint,
  tenant text,
  kind text,
  channel text,
  queue text,
  slot smallint,
  bytes integer,
  state escapement.task_state,
  due_at timestamp with time zone,
  attempt integer,
  tries_left integer,
  max_attempts integer,
  action escapement.task_action,
  claimed_at timestamp with time zone,
  lease_owner text,
  lease_until timestamp with time zone,
  uncertain boolean,
  first_sent_at timestamp with time zone,
  cancel_requested boolean,
  expires_at timestamp with time zone,
  key_hash uuid,
  schedule text[],
  record_due timestamp with time zone,
  record_key bigint,
  timed_out_attempt integer,
  transaction_began timestamp with time zone,
  record_topic text,
  record_waits_since timestamp with time zone
) as
 SELECT id,
    intent_id,
    tenant,
    kind,
    channel,
    queue,
    slot,
    bytes,
    state,
    due_at,
    attempt,
    tries_left,
    max_attempts,
    action,
    claimed_at,
    lease_owner,
    lease_until,
    uncertain,
    first_sent_at,
    cancel_requested,
    expires_at,
    key_hash,
    schedule,
    record_due,
    record_key,
    timed_out_attempt,
    transaction_began,
    record_topic,
    record_waits_since
   FROM task
  WHERE (state = ANY (ARRAY['SCHEDULED'::task_state, 'UNKNOWN'::task_state]))
UNION ALL
 SELECT id,
    intent_id,
    tenant,
    kind,
    channel,
    queue,
    slot,
    bytes,
    state,
    due_at,
    attempt,
    tries_left,
    max_attempts,
    action,
    claimed_at,
    lease_owner,
    lease_until,
    uncertain,
    first_sent_at,
    cancel_requested,
    expires_at,
    key_hash,
    schedule,
    record_due,
    record_key,
    timed_out_attempt,
    transaction_began,
    record_topic,
    record_waits_since
   FROM task
  WHERE (state = 'CLAIMED'::task_state)
UNION ALL
 SELECT id,
    intent_id,
    tenant,
    kind,
    channel,
    queue,
    slot,
    bytes,
    state,
    due_at,
    attempt,
    tries_left,
    max_attempts,
    action,
    claimed_at,
    lease_owner,
    lease_until,
    uncertain,
    first_sent_at,
    cancel_requested,
    expires_at,
    key_hash,
    schedule,
    record_due,
    record_key,
    timed_out_attempt,
    transaction_began,
    record_topic,
    record_waits_since
   FROM task
  WHERE (state = 'QUARANTINED'::task_state);
comment The tasks that have not ended. Each part has the predicate of a partial index, so that ended tasks
cost nothing.
comment id: the unique id
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment queue: the queue of the task; each has its dispatchers
comment slot: the name of the replication slot
comment state: the state of the process or task; see docs/reference/state-machine.md
comment due_at: the due time; null: the task waits for an operator, or has ended
comment attempt: the number of the last attempt; 0 before the first
comment max_attempts: the maximum number of attempts of a task
comment action: the action of an attempt (RUN, SEND, QUERY or NONE) or of an operator
comment claimed_at: when the attempt began
comment lease_owner: the process that runs it
comment lease_until: when the lease expires
comment uncertain: whether an earlier call may have been accepted
comment first_sent_at: the time of the first call to the provider
comment cancel_requested: whether a cancellation was requested after the task started

view escapement.outstanding_counts (
  queue text,
  kind text,
  channel text,
  state escapement.task_state,
  tasks numeric,
  due bigint,
  oldest_due_at timestamp with time zone
) as
 SELECT queue,
    kind,
    channel,
    state,
    tasks,
    due,
    oldest_due_at
   FROM waiting_counts
UNION ALL
 SELECT queue,
    kind,
    channel,
    state,
    count(*) AS tasks,
    count(*) FILTER (WHERE (due_at <= now())) AS due,
    min(due_at) AS oldest_due_at
   FROM task
  WHERE (state = 'CLAIMED'::task_state)
  GROUP BY queue, kind, channel, state
UNION ALL
 SELECT queue,
    kind,
    channel,
    state,
    count(*) AS tasks,
    0 AS due,
    NULL::timestamp with time zone AS oldest_due_at
   FROM task
  WHERE (state = 'QUARANTINED'::task_state)
  GROUP BY queue, kind, channel, state;
comment The tasks that have not ended, counted in several rows for each queue, kind, channel and state.
comment queue: the queue of the task; each has its dispatchers
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment state: the state of the process or task; see docs/reference/state-machine.md
comment tasks: the number of tasks
comment due: how many are due
comment oldest_due_at: the due time of the oldest

view escapement.owner_grant (
  login name,
  pattern text,
  may_enqueue boolean,
  may_claim boolean,
  may_read boolean,
  owner text
) as
 SELECT login,
    kind AS pattern,
    may_enqueue,
    may_claim,
    may_read,
    source AS owner
   FROM (kind_declaration d
     JOIN application_login a USING (source)),
    LATERAL ( SELECT may_enqueue,
            may_claim,
            may_read
           FROM kind_grant g
          WHERE ((login = login) AND (pattern = (substr(source, 2) || '.*'::text)))) r
  WHERE ((NOT starts_with(kind, (substr(source, 2) || '.'::text))) AND (NOT (EXISTS ( SELECT
           FROM kind_grant g
          WHERE ((login = login) AND (pattern = kind))))));
comment Extends each login's default grant APPLICATION.* to the other kinds that its application owns. A
stored grant for the kind's name overrides it, even a revoked one.

view escapement.paused (
  scope text,
  name text,
  since timestamp with time zone,
  reason text
) as
 SELECT scope,
    name,
    since,
    reason
   FROM pause;
grant select to escapement_operator
grant select to escapement_reader
comment Active pauses. resume() ends one.
comment scope: queue, kind, channel or tenant
comment name: the unique name
comment since: the start time
comment reason: what the operator gave as a reason

view escapement.preconditions (
  server_version integer,
  wal_level text,
  max_slot_wal_keep_mb bigint,
  max_replication_slots bigint,
  replication_slots bigint,
  max_connections integer,
  synchronous_commit text,
  durable boolean,
  encoding text,
  shortest_guard_millis bigint,
  max_payload_bytes integer,
  default_tenant_tasks bigint,
  default_tenant_bytes bigint,
  max_tenants integer,
  max_tasks bigint,
  max_bytes bigint,
  tenants bigint,
  tenants_above bigint,
  clock timestamp with time zone
) as
 SELECT (current_setting('server_version_num'::text))::integer AS server_version,
        CASE
            WHEN ((current_setting('server_version_num'::text))::integer >= 190000) THEN replace(current_setting('wal_level'::text), 'replica'::text, 'logical'::text)
            ELSE current_setting('wal_level'::text)
        END AS wal_level,
    ( SELECT (setting)::bigint AS setting
           FROM pg_settings s
          WHERE (name = 'max_slot_wal_keep_size'::text)) AS max_slot_wal_keep_mb,
    (current_setting('max_replication_slots'::text))::bigint AS max_replication_slots,
    ( SELECT count(*) AS count
           FROM pg_replication_slots) AS replication_slots,
    (current_setting('max_connections'::text))::integer AS max_connections,
    current_setting('synchronous_commit'::text) AS synchronous_commit,
    ((current_setting('fsync'::text) = 'on'::text) AND (current_setting('full_page_writes'::text) = 'on'::text)) AS durable,
    (getdatabaseencoding())::text AS encoding,
    ( SELECT min((setting)::bigint) AS min
           FROM pg_settings s
          WHERE (name = ANY (ARRAY['idle_in_transaction_session_timeout'::text, 'client_connection_check_interval'::text]))) AS shortest_guard_millis,
    max_payload_bytes,
    default_tenant_tasks,
    default_tenant_bytes,
    max_tenants,
    max_tasks,
    max_bytes,
    ( SELECT count(*) AS count
           FROM budget b
          WHERE (tenant <> ''::text)) AS tenants,
    ( SELECT count(*) AS count
           FROM budget b
          WHERE ((tenant <> ''::text) AND ((max_tasks > max_tasks) OR (max_bytes > max_bytes)))) AS tenants_above,
    clock_timestamp() AS clock
   FROM (ledger l
     CROSS JOIN budget g)
  WHERE (tenant = ''::text);
grant select to escapement_dispatcher
grant select to escapement_ingest
grant select to escapement_operator
grant select to escapement_reader
grant select to escapement_relay
comment Facts about the server and the ledger that every service checks before it starts.
comment server_version: as in server_version_num
comment wal_level: a setting of the server
comment max_slot_wal_keep_mb: a setting of the server; -1: no limit
comment max_replication_slots: a setting of the server
comment replication_slots: the number of replication slots
comment max_connections: a setting of the server
comment synchronous_commit: a setting of the server
comment durable: whether a crash of the server loses nothing
comment encoding: the encoding of the database
comment shortest_guard_millis: how soon the server notices an idle or dead client; 0: never
comment max_payload_bytes: the limit for one payload
comment default_tenant_tasks: the limit of a tenant without one of its own
comment default_tenant_bytes: the limit of a tenant without one of its own
comment max_tenants: the limit for tenants
comment max_tasks: the limit for tasks that have not ended
comment max_bytes: the limit for payloads of tasks that have not ended
comment tenants: the number of tenants
comment tenants_above: how many have a higher limit than the ledger
comment clock: the server's clock

view escapement.processes (
  id uuid,
  part text,
  host text,
  pid bigint,
  version text,
  started_at timestamp with time zone,
  seen_at timestamp with time zone,
  state text,
  owned integer,
  queues text[],
  kinds text[],
  channels text[],
  troubles text[],
  limits text[],
  outages text[],
  failing text[]
) as
 SELECT id,
    part,
    host,
    pid,
    version,
    started_at,
    seen_at,
        CASE
            WHEN (seen_at > (clock_timestamp() - '00:00:13'::interval)) THEN state
            ELSE 'SILENT'::text
        END AS state,
    owned,
    queues,
    kinds,
    channels,
    troubles,
    limits,
    outages,
    failing
   FROM process
  WHERE (seen_at > (clock_timestamp() - '01:00:00'::interval));
grant select to escapement_operator
grant select to escapement_reader
comment The processes that have reported in the last hour and were not stopped. One that was silent for 13
seconds was killed, is frozen, or can't reach the database.
comment id: the unique id
comment part: ingest, relay, dispatcher or views
comment host: the host name that the process reports
comment pid: its process id
comment version: the version of Escapement
comment started_at: when it started
comment seen_at: the time of the last heartbeat
comment state: the state of the process or task; see docs/reference/state-machine.md
comment owned: the number of assigned partitions or slots
comment queues: names of queues
comment kinds: names of kinds
comment channels: names of channels
comment troubles: the current failures of the process
comment limits: settings whose limit is reached while work waits
comment outages: channels whose circuit breaker is open
comment failing: deprecated, and empty since version 0.5.0; see KIND_FAILS in problems()

view escapement.quarantine (
  task bigint,
  namespace text,
  event_id text,
  queue text,
  tenant text,
  kind text,
  channel text,
  attempt integer,
  uncertain boolean,
  outcome text,
  detail text,
  finished_at timestamp with time zone,
  idempotency_key text
) as
 SELECT id AS task,
    namespace,
    event_id,
    queue,
    tenant,
    kind,
    channel,
    attempt,
    uncertain,
    outcome,
    detail,
    finished_at,
    COALESCE(retry_key,
        CASE
            WHEN (id <= last_format1_task) THEN ((id || '-'::text) || id)
            ELSE NULL::text
        END, idempotency_key(id, namespace, event_id, issued_at, channel)) AS idempotency_key
   FROM (((task t
     CROSS JOIN ledger l)
     LEFT JOIN intent i ON ((id = intent_id)))
     LEFT JOIN LATERAL ( SELECT task_id,
            number,
            worker,
            action,
            due_at,
            claimed_at,
            finished_at,
            outcome,
            detail,
            message_id,
            late_outcome,
            late_detail,
            late_at
           FROM attempt a_1
          WHERE (task_id = id)
          ORDER BY number DESC
         LIMIT 1) a ON (true))
  WHERE ((state = 'QUARANTINED'::task_state) AND (internal_state(*) = 'QUARANTINED'::text));
grant select to escapement_operator
grant select to escapement_reader
comment Quarantined tasks with their last attempt. They wait until an operator redrives or cancels them.
comment task: the task's id
comment namespace: the request's source
comment event_id: the request's id
comment queue: the queue of the task; each has its dispatchers
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment attempt: the number of the last attempt; 0 before the first
comment uncertain: whether an earlier call may have been accepted
comment outcome: how the last attempt ended; null before that
comment detail: what the attempt reported, for example an error
comment finished_at: when the attempt ended
comment idempotency_key: the key that the provider got with each call

view escapement.queues (
  queue text
) as
 SELECT DISTINCT queue
   FROM route;
grant select to escapement_dispatcher
grant select to escapement_ingest
grant select to escapement_operator
grant select to escapement_reader
grant select to escapement_relay
comment The queues that kinds have or had.
comment queue: the queue of the task; each has its dispatchers

view escapement.refusals (
  at timestamp with time zone,
  source text,
  event_id text,
  kind text,
  enqueued boolean,
  decision text,
  reason text
) as
 SELECT at,
    source,
    event_id,
    NULLIF(kind, ''::text) AS kind,
    enqueued,
    decision,
    reason
   FROM refusal;
grant select to escapement_operator
grant select to escapement_reader
comment The latest requests that were refused for their content or as conflicts.
comment at: the time of the event
comment source: the source of the command; null: it was called from SQL
comment event_id: the request's id
comment kind: the kind of task
comment enqueued: whether the request came through enqueue()
comment decision: as in the request's receipt
comment reason: what the operator gave as a reason

view escapement.relay_lag (
  slot name,
  active boolean,
  wal_status text,
  lag_bytes bigint,
  retained_bytes bigint
) as
 SELECT slot_name AS slot,
    active,
    wal_status,
    (pg_wal_lsn_diff(pg_current_wal_insert_lsn(), confirmed_flush_lsn))::bigint AS lag_bytes,
    (pg_wal_lsn_diff(pg_current_wal_insert_lsn(), restart_lsn))::bigint AS retained_bytes
   FROM pg_replication_slots
  WHERE ((plugin = 'pgoutput'::name) AND (database = current_database()));
grant select to escapement_operator
grant select to escapement_reader
comment How far the relays' replication slots are behind the log.
comment slot: the name of the replication slot
comment active: whether a relay reads the slot
comment wal_status: as in pg_replication_slots; "lost": the relay begins a new slot
comment lag_bytes: WAL that the relay has not confirmed
comment retained_bytes: WAL that PostgreSQL keeps for the relay

view escapement.requests (
  namespace text,
  event_id text,
  subject text,
  tenant text,
  kind text,
  accepted_at timestamp with time zone,
  task bigint,
  channel text,
  state text,
  due_at timestamp with time zone,
  attempt integer,
  outcome text
) as
 SELECT namespace,
    event_id,
    subject,
    tenant,
    kind,
    accepted_at,
    id AS task,
    channel,
        CASE
            WHEN (status = ANY (ARRAY['DONE'::text, 'CANCELLED'::text])) THEN status
            ELSE (state)::text
        END AS state,
        CASE
            WHEN (status = ANY (ARRAY['SCHEDULED'::text, 'RETRYING'::text, 'RUNNING'::text])) THEN COALESCE(due_at, ( SELECT due_at
               FROM deferred d
              WHERE (task_id = id)), ( SELECT due_at
               FROM keyed_task k
              WHERE (task_id = id)))
            ELSE NULL::timestamp with time zone
        END AS due_at,
    attempt,
    COALESCE(( SELECT outcome
           FROM attempt a
          WHERE ((task_id = id) AND (number = attempt))),
        CASE
            WHEN (status = 'DONE'::text) THEN 'COMPLETED'::text
            ELSE NULL::text
        END) AS outcome
   FROM ((intent i
     LEFT JOIN task t ON (((intent_id = id) AND (id = ANY ((retried || ARRAY( SELECT generate_series(first_task, ((first_task + task_count) - 1)) AS generate_series)))))))
     CROSS JOIN LATERAL internal_status(*) status(status))
UNION ALL
 SELECT source AS namespace,
    event_id,
    subject,
    tenant,
    kind,
    NULL::timestamp with time zone AS accepted_at,
    NULL::bigint AS task,
    NULL::text AS channel,
        CASE
            WHEN cancelled THEN 'CANCELLED'::text
            ELSE 'UNDECIDED'::text
        END AS state,
    due_at,
    NULL::integer AS attempt,
    NULL::text AS outcome
   FROM enqueued;
grant select to escapement_operator
grant select to escapement_reader
comment One row per task of each request, and one for a request that ingest has not decided yet.
history() shows the events of one request.
comment namespace: the request's source
comment event_id: the request's id
comment subject: what the request is about
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment accepted_at: when the request was accepted
comment task: the task's id
comment channel: the channel that runs the task; "local": a handler
comment state: the state of the process or task; see docs/reference/state-machine.md
comment due_at: the due time; null: the task waits for an operator, or has ended
comment attempt: the number of the last attempt; 0 before the first
comment outcome: how the last attempt ended; null before that

view escapement.retried_task (
  id bigint,
  copy_id text
) as
 SELECT id,
        CASE
            WHEN (id = ANY (retried)) THEN event_id
            ELSE ( SELECT id
               FROM operator_action o,
                LATERAL "substring"(result, '^COPIED as (.*)'::text) c(id)
              WHERE ((target = ((id || '/'::text) || attempt)) AND (action = 'retry'::text) AND ((EXISTS ( SELECT
                       FROM intent n
                      WHERE ((namespace = namespace) AND (event_id = id) AND (id <> id))
                     OFFSET 0)) OR (EXISTS ( SELECT
                       FROM enqueued e
                      WHERE ((source = namespace) AND (event_id = id))
                     OFFSET 0))))
             LIMIT 1)
        END AS copy_id
   FROM (task t
     JOIN intent i ON ((id = intent_id)));
comment For each task that an operator has retried, the id under which it runs again. That is the request's
own id, except for the copies that release 0.3.0 made.
comment id: the unique id

view escapement.retrying (
  kind text,
  tasks bigint
) as
 SELECT kind,
    count(*) AS tasks
   FROM task
  WHERE ((((state <= 'UNKNOWN'::task_state) AND (attempt > 0)) OR (state = 'QUARANTINED'::task_state)) AND (bytes >= 0) AND (state <= 'UNKNOWN'::task_state) AND (due_at IS NOT NULL))
  GROUP BY kind;
grant select to escapement_operator
grant select to escapement_reader
comment The number of tasks that wait for another attempt.
comment kind: the kind of task
comment tasks: the number of tasks

view escapement.schedules (
  source text,
  name text,
  kind text,
  tenant text,
  subject text,
  cron text,
  zone text,
  every interval,
  anchor timestamp with time zone,
  overlap text,
  missed text,
  declared boolean,
  state text,
  detail text,
  next_at timestamp with time zone,
  last_at timestamp with time zone,
  last_id text,
  skipped bigint,
  missed_at timestamp with time zone
) as
 SELECT source,
    name,
    kind,
    tenant,
    subject,
    (recurrence).cron AS cron,
    (recurrence).zone AS zone,
    (recurrence).every AS every,
    (recurrence).anchor AS anchor,
    overlap,
    missed,
    declared,
        CASE
            WHEN ((paused_at IS NOT NULL) OR retired) THEN 'PAUSED'::text
            WHEN (fault IS NOT NULL) THEN 'BROKEN'::text
            WHEN (blocked_since IS NOT NULL) THEN 'BLOCKED'::text
            ELSE 'ACTIVE'::text
        END AS state,
        CASE
            WHEN (paused_at IS NOT NULL) THEN pause_reason
            WHEN retired THEN 'its kind is retired'::text
            ELSE fault
        END AS detail,
        CASE
            WHEN (NOT retired) THEN next_at
            ELSE NULL::timestamp with time zone
        END AS next_at,
    last_at,
    last_id,
    skipped,
    missed_at
   FROM (schedule s
     LEFT JOIN kind k ON ((name = kind)));
grant select to escapement_operator
grant select to escapement_reader
comment The schedules, without their values: readers may not see payloads.
comment source: the source of its requests
comment name: the unique name
comment kind: the kind of task
comment tenant: the tenant of its requests
comment subject: what the request is about
comment cron: its cron expression; null if it has an interval
comment zone: the time zone of the cron expression
comment every: its interval; a day is 24 hours
comment anchor: the instant from which the interval counts
comment overlap: SKIP or ALLOW: what becomes of an occurrence whose predecessor runs or retries
comment missed: LATEST, NONE or ALL: what becomes of occurrences that have not started
comment declared: whether it follows an application's code
comment state: ACTIVE, PAUSED, BROKEN, or BLOCKED by one of its requests
comment detail: why it is paused or broken
comment next_at: its next occurrence; null while it is paused
comment last_at: the latest occurrence that was fired
comment last_id: the id of its latest request, also of run_schedule()
comment skipped: how many occurrences were skipped for an overlap, or dropped as missed
comment missed_at: the latest occurrence that the policy NONE has dropped

view escapement.session_role (
  role name
) as
 SELECT SESSION_USER AS role
UNION ALL
 SELECT unnest(login_memberships()) AS role;
comment The names whose grants apply to this session. A search usually ends at the first.

view escapement.settings (
  ledger_id uuid,
  replay_window_millis bigint,
  max_payload_bytes integer,
  publishes boolean,
  has_decided boolean,
  kafka boolean,
  kafka_added_at timestamp with time zone
) as
 SELECT id AS ledger_id,
    ((EXTRACT(epoch FROM replay_window) * (1000)::numeric))::bigint AS replay_window_millis,
    max_payload_bytes,
    (EXISTS ( SELECT
           FROM kind
          WHERE ((key_mode IS NOT NULL) AND (topics IS NOT NULL)))) AS publishes,
    (( SELECT is_called
           FROM task_id) OR (EXISTS ( SELECT
           FROM ingest_position))) AS has_decided,
    kafka,
    kafka_added_at
   FROM ledger,
    kafka_mode;
grant select to escapement_dispatcher
grant select to escapement_ingest
grant select to escapement_operator
grant select to escapement_reader
grant select to escapement_relay
comment The settings of the ledger that every part needs.
comment ledger_id: a part of each idempotency key
comment replay_window_millis: how long a repeated request is recognised
comment max_payload_bytes: the limit for one payload
comment publishes: whether a Kafka channel is defined
comment has_decided: whether a request or a command was ever decided
comment kafka: whether events are written for the relay
comment kafka_added_at: when Kafka was added; null unless the ledger has run without it before

view escapement.task_counts (
  state escapement.task_state,
  tasks bigint
) as
 SELECT state,
    (sum(tasks))::bigint AS tasks
   FROM ( SELECT state,
            tasks
           FROM outstanding_counts
        UNION ALL
         SELECT state,
            tasks
           FROM ended
        UNION ALL
         SELECT state,
            tasks
           FROM release_slip) n
  GROUP BY state
 HAVING (sum(tasks) > (0)::numeric);
grant select to escapement_operator
grant select to escapement_reader
comment The stored tasks by state.
comment state: the state of the process or task; see docs/reference/state-machine.md
comment tasks: the number of tasks

view escapement.task_summaries (
  task bigint,
  namespace text,
  event_id text,
  tenant text,
  kind text,
  channel text,
  queue text,
  key text,
  status text,
  attempt integer,
  at timestamp with time zone,
  accepted_at timestamp with time zone,
  cancel_requested boolean,
  outcome text,
  detail text,
  copy_id text,
  has_followers boolean,
  topic text,
  target_key text,
  subject text
) as
 SELECT id AS task,
    namespace,
    event_id,
    tenant,
    kind,
    channel,
    queue,
        CASE
            WHEN (key_hash IS NOT NULL) THEN subject
            ELSE NULL::text
        END AS key,
    internal_status(*) AS status,
    attempt,
    COALESCE(claimed_at,
        CASE
            WHEN ((state = 'SCHEDULED'::task_state) AND (attempt = 0) AND (record_waits_since >= record_due)) THEN record_due
            ELSE NULL::timestamp with time zone
        END, due_at,
        CASE state
            WHEN 'SCHEDULED'::task_state THEN COALESCE(( SELECT due_at
               FROM deferred d
              WHERE (task_id = id)), ( SELECT due_at
               FROM keyed_task k
              WHERE (task_id = id)))
            WHEN 'CANCELLED'::task_state THEN ( SELECT max(at) AS max
               FROM operator_action o
              WHERE ((target = ((((namespace || '|'::text) || event_id) || '#'::text) || id)) AND (action = 'cancel'::text) AND starts_with(result, 'CANCELLED'::text)))
            ELSE NULL::timestamp with time zone
        END, ( SELECT finished_at
           FROM attempt a_1
          WHERE ((task_id = id) AND (number = attempt))),
        CASE state
            WHEN 'CANCELLED'::task_state THEN accepted_at
            ELSE NULL::timestamp with time zone
        END) AS at,
    accepted_at,
    cancel_requested,
    outcome,
    "left"(split_part(detail, chr(10), 1), 300) AS detail,
    ( SELECT copy_id
           FROM retried_task r
          WHERE ((id = id) AND (state = 'FAILED'::task_state))) AS copy_id,
    ((key_hash IS NOT NULL) AND (state < 'DONE'::task_state) AND (( SELECT next_due_at
           FROM keyed_task k
          WHERE (task_id = id)) IS NOT NULL)) AS has_followers,
        CASE
            WHEN (record_due IS NOT NULL) THEN COALESCE(record_topic, (internal_record_target(content_type, value))[1])
            ELSE NULL::text
        END AS topic,
        CASE
            WHEN (record_key IS NOT NULL) THEN (internal_record_target(content_type, value))[2]
            ELSE NULL::text
        END AS target_key,
    subject
   FROM ((task t
     LEFT JOIN intent i ON ((id = intent_id)))
     LEFT JOIN LATERAL ( SELECT outcome,
            detail
           FROM attempt a_1
          WHERE ((task_id = id) AND (attempt > 0) AND (outcome <> ALL (ARRAY['REDRIVEN'::text, 'MANUAL_RETRY'::text])))
          ORDER BY number DESC
         LIMIT 1) a ON (true));
grant select to escapement_operator
grant select to escapement_reader
comment One row per task, with its status. Look tasks up by their number;
find_tasks() finds the numbers.
comment task: the task's id
comment namespace: the request's source
comment event_id: the request's id
comment tenant: the tenant; null: the whole ledger
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment queue: the queue of the task; each has its dispatchers
comment key: the subject, if the kind had a key mode when the task was accepted
comment status: SCHEDULED, RUNNING, RETRYING, PARKED, QUARANTINED, DONE, FAILED, CANCELLED or SUPPRESSED
comment attempt: the number of the last attempt; 0 before the first
comment at: the time of the event
comment accepted_at: when the request was accepted
comment cancel_requested: whether a cancellation was requested after the task started
comment outcome: how the last attempt ended; null before that
comment detail: what the attempt reported, for example an error
comment copy_id: the id under which retry() runs a failed task again
comment has_followers: whether it is the head of a key with further tasks
comment topic: only of a record: its target topic
comment target_key: only of a record: its key there, or "base64:" and its Base64
comment subject: what the request is about

view escapement.tenants (
  tenant text,
  weight integer
) as
 SELECT tenant,
    weight
   FROM budget
  WHERE ((tenant <> ''::text) AND (weight <> 1));
grant select to escapement_dispatcher
grant select to escapement_operator
grant select to escapement_reader
comment The tenants with a weight of their own.
comment tenant: the tenant; null: the whole ledger
comment weight: the tenant's weight in fair scheduling

view escapement.undecided (
  tenant text,
  requests bigint,
  waiting_for_room bigint,
  since timestamp with time zone
) as
 SELECT tenant,
    count(*) AS requests,
    count(*) FILTER (WHERE waiting) AS waiting_for_room,
    min(enqueued_at) AS since
   FROM enqueued
  GROUP BY tenant;
grant select to escapement_operator
grant select to escapement_reader
comment What applications have enqueued and ingest has not decided yet.
comment tenant: the tenant; null: the whole ledger
comment requests: the number of requests
comment waiting_for_room: those for which a budget has no room
comment since: the start time

view escapement.unused_route (
  queue text,
  kind text,
  channel text
) as
 SELECT queue,
    kind,
    channel
   FROM route r
  WHERE (NOT (EXISTS ( SELECT
           FROM kind k
          WHERE ((name = kind) AND (queue = queue) AND (channel = ANY (channels)) AND (NOT retired)))));
comment queue: the queue of the task; each has its dispatchers
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler

view escapement.waiting_counts (
  queue text,
  kind text,
  channel text,
  state escapement.task_state,
  tasks numeric,
  due bigint,
  oldest_due_at timestamp with time zone
) as
 WITH counted(since) AS NOT MATERIALIZED (
         SELECT date_bin('00:01:00'::interval, (statement_timestamp() + '00:01:05'::interval), '1970-01-01 12:00:00+12'::timestamp with time zone) AS date_bin
        ), later AS (
         SELECT queue,
            kind,
            channel,
            state,
            sum(tasks) AS tasks
           FROM ( SELECT queue,
                    kind,
                    channel,
                    state,
                    ((tasks)::numeric - COALESCE(( SELECT sum(tasks) AS sum
                           FROM timer_count c,
                            counted
                          WHERE (((queue = queue) AND (kind = kind) AND (channel = channel) AND (state = state)) AND (minute < since))), (0)::numeric)) AS tasks
                   FROM timer_total t
                UNION ALL
                 SELECT queue,
                    kind,
                    channel,
                    state,
                    tasks
                   FROM timer_slip,
                    counted
                  WHERE (minute >= since)) n
          GROUP BY queue, kind, channel, state
         HAVING (sum(tasks) > (0)::numeric)
        )
 SELECT queue,
    kind,
    channel,
    state,
    count(*) AS tasks,
    count(*) FILTER (WHERE (due_at <= now())) AS due,
    min(due_at) AS oldest_due_at
   FROM task,
    counted
  WHERE ((queue = ANY (ARRAY( SELECT queue
           FROM route))) AND (slot = ANY ((ARRAY( SELECT generate_series(0, 255) AS generate_series))::smallint[])) AND (state = ANY (ARRAY['SCHEDULED'::task_state, 'UNKNOWN'::task_state])) AND (due_at < since))
  GROUP BY queue, kind, channel, state
UNION ALL
 SELECT queue,
    kind,
    channel,
    'UNKNOWN'::task_state AS state,
    count(*) AS tasks,
    0 AS due,
    NULL::timestamp with time zone AS oldest_due_at
   FROM task
  WHERE ((state = 'UNKNOWN'::task_state) AND (due_at IS NULL))
  GROUP BY queue, kind, channel
UNION ALL
 SELECT queue,
    kind,
    channel,
    state,
    count(*) FILTER (WHERE (key_hash IS NULL)) AS tasks,
    count(*) FILTER (WHERE ((partition = '-1'::integer) AND (due_at <= now()))) AS due,
    min(due_at) FILTER (WHERE (partition = '-1'::integer)) AS oldest_due_at
   FROM (deferred d
     CROSS JOIN LATERAL ( SELECT queue,
            kind,
            channel,
            state,
            key_hash
           FROM task
          WHERE (id = task_id)
         OFFSET 0) t)
  WHERE ((key_hash IS NULL) OR (partition = '-1'::integer))
  GROUP BY queue, kind, channel, state
UNION ALL
 SELECT queue,
    kind,
    channel,
    state,
    tasks,
    0 AS due,
    ( SELECT due_at
           FROM task t,
            counted
          WHERE (((queue = queue) AND (kind = kind) AND (channel = channel) AND (state = state)) AND (state = ANY (ARRAY['SCHEDULED'::task_state, 'UNKNOWN'::task_state])) AND (due_at >= since) AND (bytes >= 0))
          ORDER BY due_at
         LIMIT 1) AS oldest_due_at
   FROM later l;
comment The waiting tasks by queue, kind, channel and state, in several rows each. Reads those that are due
within about a minute, and takes the others from the counts.
comment queue: the queue of the task; each has its dispatchers
comment kind: the kind of task
comment channel: the channel that runs the task; "local": a handler
comment state: the state of the process or task; see docs/reference/state-machine.md
comment tasks: the number of tasks
comment due: how many are due
comment oldest_due_at: the due time of the oldest

function escapement.acquire_permits(p_tasks bigint[], p_kinds text[], p_channels text[], p_pauses escapement.scope_names, p_max_lost integer, p_waiter text, p_limit integer, p_stays_open boolean, p_waits escapement.limit_waiter[], OUT others bigint[], OUT allowed bigint[], OUT taken_at timestamp with time zone, OUT refused escapement.claim_refusal[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 5a829d69faf583ce12662dacda47deda
comment Takes permits for the tasks of a claim, in order, for at most p_limit tasks. A task gets a permit
from all its limits or from none. A task and its limits are locked only if all the limits seem to
have room. So asking a full limit again locks and writes nothing.

"refused" has complete answers. lease_tasks() answers for the tasks in "others", and leases those in
"allowed" from taken_at on.

function escapement.activity(p_kind text DEFAULT NULL::text, p_since timestamp with time zone DEFAULT NULL::timestamp with time zone)
  returns TABLE(minute timestamp with time zone, done bigint, failures bigint, due bigint, claims bigint, mean_late_millis double precision, max_late_millis double precision)
  language sql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 8e42cd05384b6eb5a729b3dbd66bde46
grant execute to escapement_operator
grant execute to escapement_reader
comment The last 24 hours by minute, for one kind or, with null, for all. It returns finished tasks,
failed attempts, due tasks, and the milliseconds from due time to claim of the attempts that
ended. Minutes without any data are missing. "due" is null if no process has sampled it.

function escapement.add_retry(p_intent bigint)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 8bdb949e353698a21f1419b63abf75b3
comment Assigns a new task id to a failed request. The new task keeps the idempotency key, unless the
provider has rejected the call and would only repeat that answer. The new key depends on nothing
that a restore changes.

function escapement.add_wake_up(p_line text, p_short text)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 8a14f590bb4177d9280a95af66ceb1e3
comment Adds a wake-up to this transaction. If it has many already, p_short is added instead.

function escapement.admit(p_topics text[], p_topic_ids uuid[], p_partitions integer[], p_expected bigint[], p_next bigint[], p_epochs integer[], p_position integer[], p_offset bigint[], p_refused text[], p_reason text[], p_namespace text[], p_event_id text[], p_tenant text[], p_kind text[], p_subject text[], p_issued bigint[], p_due bigint[], p_expires bigint[], p_max_attempts integer[], p_content_type text[], p_value bytea[], p_envelope bytea[], p_hold text[] DEFAULT NULL::text[], p_traceparent text[] DEFAULT NULL::text[], p_defer boolean DEFAULT false, p_baggage text[] DEFAULT NULL::text[])
  returns TABLE(decision text, reason text)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body d59f67d9c4c4575f5ef28ac45ebb21fd
grant execute to escapement_ingest
comment Decides every record of a batch, and writes intents, tasks, budgets, positions and receipts in
one transaction. Returns one row per record, in batch order. If another process has moved a
position, it changes nothing, and returns one row 'fenced' for each such partition. The reason is
then the partition's index, from 1. A record without a position gets no receipt.

It takes an array for each field, because drivers send arrays in binary form. Call it with named
arguments. Lock order: positions, identities (sorted), the global budget, the tenants' budgets
(sorted).

function escapement.admit_enqueued(p_requests escapement.enqueued[])
  returns text[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2ab07de8cb614ba8c61aa212d6062770
comment Admits enqueued requests like the records of a topic, and returns their decisions.

function escapement.admit_fast(p_partitions escapement.batch_partition[], p_requests escapement.request[])
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2f043c1e50c0aaf294a40b9e7dd4279d
comment Writes the batch. If any request does not qualify for the fast path, it writes nothing and
returns false.

function escapement.admit_general(p_partitions escapement.batch_partition[], p_requests escapement.request[])
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=on
  set enable_seqscan=off
  set enable_sort=on
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 88536621d397e5c8ad55265ff3e0650d
comment The general path of admission: decides and writes any batch, and returns a verdict for each
request. The caller has moved the positions.

Each step takes the verdicts of the step before, and runs with the planner settings of this
function. "offset 0" keeps a look-up from becoming a join, which may read a whole table that was
empty when the plan was made.

function escapement.admit_requests(p_xact bigint)
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_hashjoin=on
  set enable_incremental_sort=off
  set enable_mergejoin=on
  set jit=off
  set lock_timeout=5ms
  set search_path=escapement, pg_temp
  body 6f54298f23fa13d9c454be655247d6c7
comment Decides a few requests that were enqueued in the transaction p_xact or later, for a claim in the same
transaction. write_outbox() keeps their tasks for it.

Call it before anything else in that transaction, and commit soon: other admissions wait for it. It
leaves the requests to ingest if it would have to wait for a lock, and after any error, which ingest
then reports.

function escapement.advance_heads(p_keys uuid[], OUT started escapement.task[], OUT busy uuid[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body fd9445d7a6b3eea55260108afb771d14
comment For each of some distinct keys whose head has ended, makes the first follower the head. The new
head gets its due time and a hint, unless it is quarantined or deferred. Also updates
next_due_at. Returns the tasks that got a due time, and the keys that were skipped because of a
lock.

Runs with the planner settings of its caller.

function escapement.advance_keys(p_limit integer, p_within interval DEFAULT NULL::interval)
  returns TABLE(task_id bigint, queue text, tenant text, slot integer, due_at timestamp with time zone, more boolean)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body a3ad0ec633cf64678118af57c5361bd0
grant execute to escapement_dispatcher
grant execute to escapement_ingest
comment take_key_events() for all keys. p_within is deprecated and has no effect.

The first row has no task. Its "more" says whether to call again at once, and its due_at is set
if an event was put back. The other rows are the tasks that got a due time, if the login may
claim them.

function escapement.advance_positions(p_topics text[], p_topic_ids uuid[], p_partitions integer[], p_expected bigint[], p_next bigint[], p_epochs integer[])
  returns integer[]
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 416141e919e884c4908cc856eaca99c9
comment The fence of admission. It moves each partition of a batch from the expected position to the next
one. A null expected position means that the partition has none yet. p_epochs are the epochs of
the last records, or null if unknown. If another process has moved some positions, it moves
nothing and returns their indexes, from 1.

function escapement.announce(p_what text)
  returns boolean
  language sql, volatile, parallel unsafe
  RETURN pg_try_advisory_xact_lock_shared(hashtext('escapement limits'::text), hashtext(p_what))
comment Makes this transaction's activity visible to others until it ends. It writes nothing and blocks
nobody.

function escapement.announcers(p_what text)
  returns text[]
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 44cd403c33e27cc4540eeae8187c937c
comment The other open transactions that have announced something.

function escapement.answer_of(l escapement.task_lease, r escapement.claim_refusal, p_waiter text)
  returns escapement.claim_answer
  language sql, immutable, parallel safe
  RETURN CASE WHEN ((l).task_id IS NOT NULL) THEN ROW((l).task_id, 'CLAIMED'::text, 'CLAIMED'::escapement.task_state, (l).attempt, (l).tenant, (l).kind, (l).channel, (l).slot, (l).action, (l).uncertain, (l).address, (l).lease_micros, CASE WHEN ((l).action <> 'RUN'::escapement.task_action) THEN (l).timeout_micros ELSE NULL::bigint END, (l).due_at, (l).claimed_at, (l).tries_left, (l).idempotency_key, (l).namespace, (l).event_id, (l).subject, (l).content_type, (l).value, (l).accepted_at, (l).traceparent, NULL::text, NULL::bigint, (l).baggage)::escapement.claim_answer ELSE ROW((r).task_id, CASE WHEN (((r).reason = 'LIMITED'::text) AND (p_waiter IS NULL)) THEN 'PAUSED'::text ELSE (r).reason END, (r).state, (r).lost_leases, (r).tenant, (r).kind, (r).channel, (r).slot, NULL::escapement.task_action, NULL::boolean, NULL::text, NULL::bigint, NULL::bigint, (r).due_at, NULL::timestamp with time zone, (r).spare_tries, NULL::text, NULL::text, NULL::text, NULL::text, NULL::text, NULL::bytea, NULL::timestamp with time zone, NULL::text, (r).limit_scope, (r).retry_micros, NULL::text)::escapement.claim_answer END
comment A row of lease_tasks() in the form of earlier releases. For a SUSPECT, "attempt" has its lost leases,
and tries_left its spare tries.

function escapement.append_to_keys(p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 9ffcc0e2e5d403b36300e352515cff93
comment Appends the tasks of the accepted requests to their keys. The tasks are stored already, without
due times. A task that is first in its key becomes the head at once.

function escapement.application_id(p_source text, p_event_id text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 3128f7f5f3c60304d5d918e54a087d94
comment The id under which an application knows a request: the reverse of newest_id(). It lacks the suffix of a
replacement, or of a copy that release 0.3.0 has made. An application's own id may look like these.

function escapement.application_of(p_kind text, p_channel text)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 3570924ec79bbef36fd544105bdf14a5
comment The application whose code runs a kind's tasks on a channel; null if none has declared that.

function escapement.apply_budget_deltas()
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 58ecd9a5c302d51934fe474a6833f1c1
comment Subtracts all visible budget deltas from the global budget and the tenants' budgets. Also updates
the drain rates and the numbers of ended tasks. The caller has locked the global row.

function escapement.apply_timer_deltas()
  returns void
  language plpgsql, volatile, parallel unsafe
  set jit=off
  set plan_cache_mode=force_custom_plan
  set search_path=escapement, pg_temp
  body 5ef7a04e54e5b6966f3ebb7ac90f52eb
comment Adds the timer deltas to the counts, and deletes the counts of minutes that have begun. Does
nothing while another session runs it.

function escapement.audit(p_from bigint DEFAULT NULL::bigint, p_to bigint DEFAULT NULL::bigint)
  returns TABLE(invariant text, detail text)
  language sql, stable, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_mergejoin=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body b02fb1aef35c0553b2b46ecdcba18a5c
grant execute to escapement_operator
grant execute to escapement_reader
comment Lists what violates an invariant (see docs/internals/architecture.md), at most 100 rows per check. No row
means that the ledger is consistent. A single statement sees a single snapshot, so it can run at
any time.

Without arguments, it checks the budgets, the definitions and the outstanding tasks. With a range
of ids (p_to is exclusive), it checks everything that is stored of those requests and tasks, so
that the whole history can be checked in steps; "escapement audit" does both.

function escapement.available(free bigint, all_unused bigint, own_unused bigint)
  returns bigint
  language sql, immutable, parallel safe
  RETURN LEAST(free, (own_unused + GREATEST((free - all_unused), (0)::bigint)))
comment The free tasks or bytes of the global budget that a tenant can use. all_unused is the unused part
of all reservations, and own_unused that of the tenant's.

function escapement.await_result(IN p_source text, IN p_id text, IN p_kind text, IN p_wait interval, INOUT state text DEFAULT NULL::text, INOUT result bytea DEFAULT NULL::bytea, INOUT failure text DEFAULT NULL::text)
  returns 
  language plpgsql, volatile, parallel unsafe
  body 31d88d8b741d70101d8d0f73c5f827c8
grant execute to escapement_app
grant execute to escapement_operator
comment Waits like task_result(), but commits every second, so it keeps no old snapshot. Call it outside of a
transaction, without the last three arguments. They are null if there is no such request.

A procedure that commits can have neither settings nor its owner's rights.

function escapement.blames_content(p_sqlstate text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ("left"(p_sqlstate, 2) = ANY (ARRAY['22'::text, '23'::text, '54'::text, 'P0'::text, 'ES'::text]))
comment Whether an error was caused by the content of a call, so that the same call would fail again.

function escapement.block_lanes(p_lanes escapement.due_lane[], p_full escapement.claim_refusal[], OUT open escapement.due_lane[], OUT blocked escapement.due_lane[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body d9ea12a554a1d665ece9ac5919964796
comment Separates the lanes of the limits that have refused tasks, and sets when to ask for them again.

function escapement.blocks(x escapement.claim_refusal, l escapement.due_lane)
  returns boolean
  language sql, immutable, parallel safe
  RETURN CASE (x).limit_scope WHEN 'tenant'::text THEN ((x).tenant = (l).tenant) WHEN 'kind'::text THEN ((x).kind = (l).kind) ELSE ((x).channel = (l).channel) END
comment Whether the limit that has refused a task also applies to a lane. It is inlined.

function escapement.budget_problems()
  returns TABLE(problem text, subject text, detail text, next_step text)
  language sql, stable, parallel unsafe, security definer
  set enable_hashjoin=on
  set search_path=escapement, pg_temp
  body 6f681a32f140a6a8a32d249e9aabba14
comment The rows of problems() about budgets: FILLING from 80 %, FULL from 95 %. The 20 fullest also
report how many of their tasks are due later than a day from now.

function escapement.budgets_of(p_tenants text[])
  returns escapement.budget[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body b2d59005a4b696571c915521ebaaa722
comment The budgets of some tenants, in the same order. A tenant without a budget gets the default limits
and a null generation.

function escapement.cancel(p_namespace text, p_event_id text, p_reason text DEFAULT NULL::text, p_unstarted_only boolean DEFAULT false)
  returns TABLE(task_id bigint, result text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body e44289e5cdfcbdac74e1eed273311e29
grant execute to escapement_app
grant execute to escapement_operator
comment Cancels the tasks of a request. Returns one row per task:
  CANCELLED_UNSTARTED  it was never claimed
  CANCELLED            it was claimed before, but no call can have been accepted
  REQUESTED            it is running, or an earlier call may have been accepted: no new call will
                       be made, but queries about the earlier one go on
  TOO_LATE             it has ended; if it has failed, it can't be retried any more
  ALREADY_CANCELLED
  NOT_CANCELLED        it was claimed before, and p_unstarted_only was given

A request that is not decided yet gives one row without a task. So does an unknown request, with
the result NOT_FOUND. A notification is cancelled for all its recipients; without a channel it
gives no row.

function escapement.cancel_by_number(p_task bigint, p_source text, p_reason text, p_unstarted_only boolean)
  returns text
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 21b511c2f67064f6b68d8ddd464f30f7
comment Cancels a task, and returns the same as cancel(). p_source is the one that the caller has named.

function escapement.cancel_for(p_tenant text, p_namespace text, p_event_id text, p_reason text, p_unstarted_only boolean)
  returns TABLE(task_id bigint, result text)
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 29e500d0073e0666f72eca337a982307
comment cancel() for the requests of one tenant; null means any tenant.

function escapement.cancel_locked(p_tasks bigint[], p_details text[], p_outcome text DEFAULT NULL::text, p_release boolean DEFAULT true)
  returns void
  language plpgsql, volatile, parallel unsafe
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 601d6de425462a865fb53be45349ffbf
comment Cancels tasks that the caller has locked, and skips those that have ended. They must not be running.
An uncertain task is parked instead. With p_outcome, each task gets an attempt that records the
reason. If p_release is false, the caller has already subtracted the tasks from their budgets.

function escapement.cancel_one(p_task bigint, p_reason text DEFAULT NULL::text)
  returns text
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 98b423574adb14489ee84f30cd2f7257
grant execute to escapement_operator
comment Cancels one task, and no other of its request. Returns the same as cancel().

function escapement.cancel_overtaken(p_partitions escapement.batch_partition[], INOUT requests escapement.request[], INOUT verdicts escapement.verdict[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body ec8d22ddf3d399d9d83163b6daf3336a
comment Cancels the undecided records that a later one has overtaken. They lose their key, so that they
replace nothing. A later replacement in this batch may yet be refused, so the record only yields to
it. It locks the budgets, so that concurrent admissions see each other's records.

function escapement.cancel_replaced_tasks(p_verdicts escapement.verdict[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body ab37fb01b936b638411eb3a2ed1032f9
comment For each accepted request, cancels either the request or its predecessor, whichever has lost. If
that task is locked, it inserts a key event instead.

function escapement.cancel_task(p_source text, p_id text, p_kind text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set idle_in_transaction_session_timeout=10s
  set jit=off
  set search_path=escapement, pg_temp
  body ae5e54942a339764a6b5173628f2df17
grant execute to escapement_app
grant execute to escapement_operator
comment cancel(), with a result that says whether the task has an effect:
  CANCELLED       there will be none; also if a handler is running, or it was cancelled before
  TOO_LATE        it is done
  ALREADY_FAILED
  REQUESTED       a call to an external system is under way or may have been accepted
  NOT_FOUND

The caller's transaction keeps its own limit on idle time.

function escapement.cause(p_detail text)
  returns text
  language sql, immutable, parallel unsafe
  RETURN regexp_replace("left"(regexp_replace(split_part(COALESCE(p_detail, ''::text), chr(10), 1), '(?<=@)[0-9a-f]{5,8}\M(?![.-]\w)'::text, 'N'::text, 'g'::text), 200), '\d+'::text, 'N'::text, 'g'::text)
comment The first line of what an attempt reported, without numbers and the hash codes of Java objects, so that equal
causes look equal.

function escapement.channel_timeout_note(p_channel text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 061a1b3b6e52d0c0649593cf81d0c6ec
comment The same for a channel. Only Spring applications declare channels.

function escapement.charge_budgets(p_tenants text[], p_tasks bigint[], p_bytes bigint[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c46155c9b77c2acdce2741a9dcc0ab87
comment Adds new tasks and their bytes to the global budget and to their tenants' budgets. Raises a
serialization failure if another admission has used up the room meanwhile. The bytes are negative
if replacements have made tasks smaller.

function escapement.charge_requests(p_partitions escapement.batch_partition[], p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body cd18fb15eaf65ab94c2dbee8fba15e13
comment Step 3: locks the budgets, decides the remaining requests, and charges for the accepted ones.

function escapement.check_budget(p_subject text, p_tasks bigint, p_bytes bigint, p_weight integer DEFAULT NULL::integer)
  returns void
  language sql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 11ee9b31d1abd87dd127d189d4a9af05

function escapement.check_reservations(p_subject text, b escapement.budget)
  returns void
  language sql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 15fc79f91a3cdf0ab694582a51e445e7
comment Raises an error unless a changed budget has room for its reservations.

function escapement.checked_limit(p_scope text, p_name text, p_concurrency integer, p_rate integer, p_per interval, p_burst integer)
  returns escapement.dispatch_limit
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body fe79805b95cd7c766e20cae72882a451
comment A limit with its defaults. Raises an error if a value is invalid.

function escapement.choose_earlier(p_chosen tid[])
  returns tid[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 4803c278deac22d2845ba8e19fdaccd6
comment The waiting requests that must be decided together with the chosen ones, so that they are not
overtaken. These are the requests with the same identity, and one old request of the same tenant
for each new request.

function escapement.choose_early(p_at timestamp with time zone, p_limit integer)
  returns tid[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 642ec827f9e219ad89ea915e8cc16d92
comment Locks schedules that can be fired before their next occurrence, p_at. Returns null unless many
schedules are due at that instant. If so many were admitted only after p_at, they would start
late. Fired early, their requests wait like any timer.

It skips a schedule whose predecessor may still end in time. It also skips a schedule with a key,
because an early request would block that key.

function escapement.choose_keys(p_tenant text, p_tasks bigint, p_bytes bigint, p_keys integer, p_limit integer)
  returns tid[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 6436ba3b99de4ff5a0a0941b22506c3e
comment Chooses waiting requests of a tenant's keys, at most p_limit. A key qualifies if its first
request waits and fits into the room. The keys get equal shares, the oldest first.

It examines p_keys keys, starting at a random one and wrapping around. So a blocked key costs one
look-up, however many requests it has, and can't hide other keys for long.

function escapement.choose_new(p_since pg_snapshot, p_limit integer)
  returns tid[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body b0bef6432ba5e985038d24c7d14e09d5
comment Chooses new requests. If there are more than p_limit, tenants get equal shares. A tenant's share
is divided equally among its first transactions.

function escapement.choose_tasks(p_queue text, p_lanes escapement.lane_cursor[], p_slots integer[], p_any_slot text[], p_external text[], p_limit integer, p_room jsonb, p_skip jsonb, p_paused text[], p_limited boolean, OUT tasks bigint[], OUT remaining escapement.claim_answer[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 3ecd9e29d75acc8427575ac19ed5b213
comment Chooses the tasks of internal_claim_next(), and returns the cursors that remain.

function escapement.choose_waiting(p_limit integer)
  returns tid[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 1acbdb57ddb3e10b5ebb3f14706b5ac2
comment Chooses waiting requests that now have room, in equal shares by tenant. Also chooses failed
requests whose retry is due. A tenant has one share for requests with a key, and one for the
others.

function escapement.claim(p_owner text, p_kinds text[], p_tasks bigint[], p_channels text[] DEFAULT NULL::text[], p_max_lost integer DEFAULT NULL::integer, p_waiter text DEFAULT NULL::text, p_limit integer DEFAULT NULL::integer)
  returns SETOF escapement.claim_answer
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body f912ad2b13ad6ea6b0260a00deba4846
grant execute to escapement_dispatcher
comment Claims due tasks by id, if a worker with these kinds and channels can run them; see serves().
Returns one row per existing task:
  CLAIMED        the task is leased; the row has everything that the worker needs
  NOT_DUE        due_at says when the task is due, or when to ask again if a cancellation or
                 another command for it is stored and not executed yet
  PAUSED
  LIMITED        the limit of its kind, channel or tenant (limit_scope) has no room or is locked;
                 ask again in retry_micros. Without p_waiter, the answer is PAUSED
  SETTLED        the claim ended or parked the task itself: it had expired, the recipient has
                 switched the channel off, or the provider may have forgotten the idempotency key
  SUSPECT        it has lost more than p_max_lost leases in a row; attempt says how many, and
                 tries_left how many more it can lose without being given up or parked
  NOT_CLAIMABLE  locked, claimed, parked, quarantined, ended, of another kind or channel, or of a
                 kind that the login may not claim

p_owner must be unique to this call, so that repeat_claim() can repeat the answer. p_waiter names
the caller in all its calls, so that limits can keep a permit for it. Limits serve p_tasks in order.
With p_limit, at most that many tasks are CLAIMED or SETTLED, and the other tasks may get no row.

function escapement.claim_due(p_owner text, p_queue text, p_slots integer[], p_kinds text[], p_limit integer, p_channels text[] DEFAULT NULL::text[])
  returns SETOF escapement.claim_answer
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c2379a60601c5a8f41820253fde616b3
grant execute to escapement_dispatcher
comment Claims the due tasks of a queue, oldest first, at most p_limit. Null slots, kinds or channels
mean all. Returns the same as claim(), but only CLAIMED and SETTLED.

It must be replaced in one transaction with claim(): its released form fails on new columns.

function escapement.claimed_by(p_owner text, p_tasks bigint[] DEFAULT NULL::bigint[])
  returns TABLE(task_id bigint, attempt integer, tenant text, kind text, channel text, slot integer, action escapement.task_action, uncertain boolean, address text, lease_micros bigint, timeout_micros bigint, due_at timestamp with time zone, claimed_at timestamp with time zone, tries_left integer, idempotency_key text, namespace text, event_id text, subject text, content_type text, value bytea, accepted_at timestamp with time zone, traceparent text)
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 545dedf422054e77854bcd103da3b6fd
grant execute to escapement_dispatcher
comment repeat_claim() with the columns of earlier versions. New columns are not added here. A call
without p_tasks is deprecated: it reads all claimed tasks and releases nothing.

function escapement.clear_dispatch_limit(p_scope text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 3e477647c6bde0c90a4e3a6aefb4845d
grant execute to escapement_operator
comment Removes a limit. A limit that an application's code declares comes back at the application's next
start. Returns CLEARED or NOT_LIMITED.

function escapement.clock()
  returns timestamp with time zone
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 25ded664537f61dc4722eb3ca2aa537f
grant execute to escapement_dispatcher
grant execute to escapement_ingest
grant execute to escapement_operator
grant execute to escapement_reader
grant execute to escapement_relay
comment The clock that decides about due times and leases.

function escapement.columns_of(p_row jsonb, p_columns text[])
  returns jsonb
  language sql, stable, parallel unsafe
  RETURN (SELECT jsonb_object_agg(c.c, (columns_of.p_row -> c.c)) AS jsonb_object_agg FROM unnest(columns_of.p_columns) c(c))
comment Some columns of a row, for jsonb_populate_record().

function escapement.command(p_topic text, p_topic_id uuid, p_partition integer, p_expected bigint, p_next bigint, p_offset bigint, p_refused text, p_reason text, p_source text, p_event_id text, p_type text, p_data text, p_value bytea, p_envelope bytea, p_issued timestamp with time zone, p_epoch integer, p_tenant text DEFAULT NULL::text, p_defer boolean DEFAULT false)
  returns TABLE(decision text, reason text, targets text[], results text[])
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body e607147b5035fea6e367d1416019236f
grant execute to escapement_ingest
grant execute to escapement_operator
comment Processes one command that came through Kafka in one transaction: moves the position, calls the
function that the record names, and writes the receipt. The decisions:
  executed  the function was called; targets and results are what it recorded
  replay    this source has sent the same command before; targets and results are from that call
  invalid   nothing was done; the reason names the attribute or argument
  oversize  nothing was done; the value is over the payload limit
  fenced    another process has moved the position; nothing was done, and there is no receipt
  passed    only the position was moved: there was no record (p_offset is null), or the command
            is stored; see R__stored_commands.sql

Errors that the record did not cause (locks, connections, resources) undo the whole call. It can
then be made again.

Locks: the position; the stored command; the source and id; then those of the operator function.

function escapement.command_actions(p_source text, p_event_id text, p_type text, p_tenant text)
  returns SETOF escapement.operator_action
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 33b0e66d88ef8a0d39f15a9ce387087a
comment What a command has recorded. The topic of each tenant has its own ids.

function escapement.command_argument(p_name text, p_type text, p_value json)
  returns jsonb
  language plpgsql, stable, parallel unsafe
  set IntervalStyle=postgres
  set search_path=escapement, pg_temp
  body 52016fdc2d8e09566250d19626f50145
comment One argument, as JSON that jsonb_to_record() turns into the parameter's type.

function escapement.command_arguments(p_type text, p_data text)
  returns jsonb
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body f2dd747c64ff4daa796eb0dec8a916fc
comment The arguments in a command's data. Anything wrong is an error 22023 whose text names the
argument.

function escapement.command_data(p_data text)
  returns json
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body a39929846e108e6b8ed92d9a6f11bd6d
comment Parses a command's data as a JSON object, and checks that all its strings can be stored.

function escapement.command_parameters(p_type text)
  returns TABLE(name text, type text, need text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body d9c2dd517c383e08e12b9c2b931c3c68
comment The arguments that a command takes: the parameters of the operator function of that name, without
"p_". need: '' (required), 'nullable' (required, but may be null) or 'optional'. Applications may
use those that begin with "escapement.", for requests of their own source.

function escapement.command_source(p_source text, p_type text)
  returns text
  language sql, immutable, parallel unsafe
  RETURN (CASE WHEN starts_with(p_type, 'escapement.'::text) THEN 'escapement:'::text ELSE ''::text END || p_source)
comment The source under which a command is recorded. Applications' sources get a prefix that no
operator's source can have, so that applications can't use up the ids of operators.

function escapement.command_target(p_type text, p_data text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body c1f97f9b2c262cfd59f46312e5467bc5
comment The id of the request that an application's command concerns; null if the command is malformed.

function escapement.command_waits(p_source text, p_target text, p_before escapement.stored_command DEFAULT NULL::escapement.stored_command)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 620b3553d43bcbe0e47aa33343150e8f
comment Whether a command for a request is ready but not executed yet. With p_before, only commands count
that precede p_before in its partition. These include the commands that define what p_before
needs.

function escapement.commanded(p_tasks bigint[])
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 6053f6e96ac1915900302f63ae02968d
comment The tasks of p_tasks that have a waiting command. They are not claimed until it is executed.

function escapement.compare_with_predecessors(r escapement.request, v escapement.verdict)
  returns escapement.verdict
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body f334ac71b8a0a4d250a5c54baeb83540
comment Compares the request r with its predecessors. Returns the verdict v with the survivors, and with
the net charge to the budget. A predecessor that another transaction has locked frees no budget,
because that transaction may be claiming it.

function escapement.complete(p_tasks bigint[], p_attempts integer[], p_effects bytea[] DEFAULT NULL::bytea[], p_began timestamp with time zone DEFAULT NULL::timestamp with time zone, p_ledger uuid DEFAULT NULL::uuid)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body ab3b7cc4503a9c61245bf905c49282e5
grant execute to escapement_dispatcher
comment Marks and finalizes tasks in one transaction, as dispatchers of earlier versions expect.

function escapement.conflict_of(r escapement.request, tenant text, kind text, subject text, content_type text, value bytea)
  returns text
  language sql, stable, parallel unsafe
  RETURN (NULLIF(concat_ws(', '::text, CASE WHEN ((r).tenant <> tenant) THEN 'tenant'::text ELSE NULL::text END, CASE WHEN ((r).kind <> kind) THEN 'type'::text ELSE NULL::text END, CASE WHEN ((r).subject IS DISTINCT FROM subject) THEN 'subject'::text ELSE NULL::text END, CASE WHEN (((r).tenant = tenant) AND (NOT escapement.same_data(content_type, value, (r).content_type, (r).value))) THEN 'data'::text ELSE NULL::text END), ''::text) || ': not the same as in the request that was accepted with this id'::text)
comment Why the request r conflicts with the stored request of the same identity; null for a replay. The
message contains no values, and data is not compared across tenants. So no tenant can guess
another's data.

function escapement.count_due(p_tenant text, p_from timestamp with time zone, p_to timestamp with time zone, p_limit integer)
  returns bigint
  language sql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 63ee21d1ce2b65f663caf096d086599b
comment Counts a tenant's waiting tasks that are due from p_from to p_to, up to p_limit. Null: all tenants.

function escapement.count_occurrences(r escapement.recurrence, p_from timestamp with time zone, p_until timestamp with time zone, p_limit integer, OUT occurrences bigint, OUT reached timestamp with time zone)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 0bc00a98336a980e475ee540d0893ac1
comment The number of occurrences from p_from on and before p_until, and the first that is not counted. Those
of a cron expression are counted one by one, at most p_limit.

function escapement.count_owed(s escapement.schedule)
  returns void
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 935ae3f46bd867f924d44b7d9892900c
comment Counts the due occurrences of a locked schedule as skipped, before it restarts from now.

function escapement.count_timers()
  returns trigger
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 9541c1f24cc018bba352bc9cfaab84a5

function escapement.covers_kind(pattern text, kind text)
  returns boolean
  language sql, immutable, parallel unsafe
  RETURN ((pattern = kind) OR (("right"(pattern, 1) = '*'::text) AND starts_with(kind, "left"(pattern, '-1'::integer))))
comment Whether a kind grant's pattern includes a kind.

function escapement.cron_dialect_fault(p_cron text, f text[])
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 4c0aef017cf65b9654bd594d76d08633
comment If an expression has neither crontab's nor Spring's syntax, says what to write instead; otherwise
null. f has its fields.

function escapement.cron_from_quartz(p_five text[])
  returns text
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body e52020688930c172573847fdb029b367
comment Converts the five fields from minute to weekday from the syntax of Quartz and EventBridge. Their
weekdays run from Sunday (1) to Saturday (7 or L).

function escapement.cron_occurrence(r escapement.recurrence, p_from timestamp with time zone, p_step integer)
  returns timestamp with time zone
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 153ab203567abb83abf57e5028f5abb9
comment The first occurrence of a cron expression after p_from, or the last one up to and including it.

PostgreSQL would read a repeated local time as the second one. So each matching local time is
tried with the offsets of the day before and the day after. Where they differ, local times and
instants are not in the same order, so the search continues until no nearer instant can follow.

function escapement.cron_values(p_field text, p_text text, p_min integer, p_max integer, p_names text[] DEFAULT '{}'::text[])
  returns smallint[]
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 59d32f9fc3e0f89c9090507a87936b59
comment The sorted values of one field, in upper case. p_names are the names of the values from p_min on.

function escapement.current_cursor(c escapement.claim_cursor, p_pauses escapement.scope_names, p_search boolean)
  returns escapement.claim_cursor
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 642358df77ccd739628396512f83f723
comment The cursor with which a claim begins. A search starts over if older tasks may have become
claimable: after a change of the pauses, a failover, a restore or a restart of the server.

function escapement.current_pauses()
  returns SETOF escapement.scope_names
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT array_agg(pause.name) FILTER (WHERE (pause.scope = 'queue'::text)) AS array_agg, array_agg(pause.name) FILTER (WHERE (pause.scope = 'tenant'::text)) AS array_agg, array_agg(pause.name) FILTER (WHERE (pause.scope = 'kind'::text)) AS array_agg, array_agg(pause.name) FILTER (WHERE (pause.scope = 'channel'::text)) AS array_agg FROM escapement.pause; END
comment The active pauses. All attributes are null if there is none.

function escapement.cut(value text, bytes integer)
  returns text
  language sql, immutable, parallel safe
  RETURN CASE WHEN (octet_length(value) <= bytes) THEN value ELSE ("left"(value, (bytes / 4)) || ' […]'::text) END
comment Truncates external text to about this many bytes and marks the cut. Recording a failure must not
fail because its text is too long.

function escapement.dead_letter_line(topic text, partition integer, "offset" bigint, reason text, envelope bytea, value bytea, max_bytes integer)
  returns text
  language sql, stable, parallel safe
  RETURN concat_ws(chr(9), 'X', escapement.field(topic), partition, "offset", escapement.field(reason), translate(encode(envelope, 'base64'::text), chr(10), ''::text), CASE WHEN ((value IS NULL) OR (octet_length(value) > max_bytes)) THEN '\N'::text ELSE translate(encode(value, 'base64'::text), chr(10), ''::text) END, CASE WHEN (octet_length(value) > max_bytes) THEN 'withheld'::text ELSE 'whole'::text END)
comment A value over the payload limit is withheld.

function escapement.dead_letter_value(p_source text, p_value bytea)
  returns bytea
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 3cecd19c4acb23aaba0b04a012f3e374
comment The value that a delayed record had, for its dead letter. On the topic "delayed", only a cancellation
has none.

function escapement.decayed(p_rate double precision, p_at timestamp with time zone)
  returns double precision
  language sql, stable, parallel unsafe
  RETURN (p_rate * exp(((- LEAST((EXTRACT(epoch FROM GREATEST((now() - p_at), '00:00:00'::interval)))::double precision, (600)::double precision)) / (10)::double precision)))
comment The present value of a drain rate: it decays exponentially with a time constant of ten seconds.

function escapement.decide_chosen(p_requests escapement.enqueued[], p_row_ids tid[])
  returns integer
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 5961f3282c6085138ef636e13c365b0e
comment Decides locked requests and deletes their rows, whose ctids are p_row_ids. Returns how many it
has deleted. The others are held, or could not be stored. Those are retried after 10 seconds:
enqueue() has checked them, so the fault is in the ledger.

function escapement.decide_command(c escapement.stored_command, p_refused text, p_reason text, p_defer boolean)
  returns TABLE(decision text, reason text, targets text[], results text[])
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 54e749fa543c79d9a95d997284f1a776
comment Checks and executes a command, and writes its receipt. Returns the same as command().

function escapement.decide_enqueued(p_since text, p_waiting boolean, p_limit integer, p_refused text DEFAULT NULL::text, OUT seen integer, OUT more boolean, OUT snapshot text)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_incremental_sort=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 503a5098afbbb48955d91aca251b6f0d
grant execute to escapement_ingest
comment Decides requests that applications have enqueued and committed. Tenants take turns. It skips
requests that another process is deciding. Returns how many it has examined, whether there may be
more, and a snapshot. With that snapshot, the next call skips the transactions that have no new
request left.

p_since is the snapshot of the last call; null means all requests. A snapshot is invalid after a
failover. With p_waiting, it instead decides the requests that no longer have to wait for room or
for their key. p_refused is deprecated and has no effect.

In the receipts, the topic is 'enqueue' and the offset is the number of the request. Lock order:
the requests, then as in admit().

function escapement.declaration_fault(p_source text, p_name text, p_new boolean)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body dc89d9e18e5f847af83762d4074a973c
comment Why the session's login may not declare a kind, with the fix; null if it may. The login needs the
source, the role escapement_dispatcher and a grant to claim the kind. An application's login
needs no grant for a new name, unless another login has a grant for that name. Another
application's default grant is ignored if it covers kinds that this application already owns. The
caller checks the owner.

function escapement.declare_dispatch_limit(p_source text, p_kind text, p_concurrency integer DEFAULT NULL::integer, p_rate integer DEFAULT NULL::integer, p_per interval DEFAULT NULL::interval, p_burst integer DEFAULT NULL::integer)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body f2f209a7b061a337c5d297c52e667556
grant execute to escapement_app
grant execute to escapement_dispatcher
comment Sets the limit of a kind as an application's code declares it. p_source is the application's source.
Without values, it removes the limit that the application has declared before. It never changes an
operator's limit. Raises an error if it has a limit to set or remove and the login may not declare
the kind.

Returns CREATED, CHANGED, CLEARED, UNCHANGED, or OVERRIDDEN if an operator's limit applies instead.

function escapement.declare_kind(p_source text, p_name text, p_queue text, p_channel text DEFAULT NULL::text, p_max_attempts integer DEFAULT NULL::integer, p_lease interval DEFAULT NULL::interval, p_timeout interval DEFAULT NULL::interval, p_backoff_base interval DEFAULT NULL::interval, p_backoff_cap interval DEFAULT NULL::interval, p_key_mode text DEFAULT NULL::text, p_key_group text DEFAULT NULL::text, p_max_wait interval DEFAULT NULL::interval, p_publish_result boolean DEFAULT NULL::boolean, OUT result text, OUT note text, OUT queue text, OUT queues text[])
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body 93d88f8b7111fee0b66649de7e84d999
grant execute to escapement_app
grant execute to escapement_dispatcher
comment Creates or changes a kind as an application's code declares it. p_source is the application's
source, and a null argument means the default. It never changes a value that an operator has set
with define_kind(), a retired kind, or the kind of an application whose source the login may not
use. It raises an error if the kind is invalid, if it is missing and the login may not create it,
or if it belongs to another application and is not granted.

"result" is CREATED, CHANGED, UNCHANGED or REFUSED. "note" says why the kind differs from the
code, if it does. "queue" is the kind's queue, and "queues" has all queues in which its tasks can
wait. It locks and writes only if something changes.

function escapement.declare_schedule(p_source text, p_kind text, p_tenant text DEFAULT NULL::text, p_cron text DEFAULT NULL::text, p_zone text DEFAULT NULL::text, p_every interval DEFAULT NULL::interval, p_overlap text DEFAULT NULL::text, p_missed text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body d0bb6a06f619c8c4a397b0315b806250
grant execute to escapement_app
grant execute to escapement_dispatcher
comment Stores the schedule of a kind as an application's code declares it at each start. The schedule
has the kind's name and the value '{}'. Without p_cron and p_every, it stops a schedule that was
declared before, unless a running dispatcher declares it. That schedule is paused, or deleted if
no dispatcher has reported it or its kind.

Returns CREATED, CHANGED, DELETED, UNCHANGED or REFUSED. REFUSED means that the kind is retired,
or that define_schedule() has created or changed the schedule. It locks and writes only if
something changes.

function escapement.declarer_fault(p_source text, p_what text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body cfc788b6740994a319bc9b62e537cd13
comment Why the session's login may not declare anything for a source, with the fix; null if it may.

function escapement.defer_late_requests(p_partitions escapement.batch_partition[], p_requests escapement.request[], p_decisions text[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 1f94a48b94339b7da86b8361226a3d97
comment The last step of an admission. It defers the late requests, and lets the stored commands for
accepted requests run. It comes after all waits for locks, because those can make a request late
too.

function escapement.defer_rescheduled(c escapement.stored_command)
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 02a9d2f2adaa36b50ebf3081e87247ff
comment Defers the tasks of a reschedule command that was executed late.

function escapement.defer_tasks(p_tasks bigint[], p_topic_ids uuid[], p_partitions integer[], p_due timestamp with time zone[], p_sources text[], p_event_ids text[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 248132f3d5560e2e7a9c9656d5a86e91
comment Defers scheduled tasks that the caller has locked. Each array has one element per task.

function escapement.define_channel(p_name text, p_contract text DEFAULT NULL::text, p_timeout interval DEFAULT NULL::interval, p_settle interval DEFAULT NULL::interval, p_key_retention interval DEFAULT NULL::interval, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 49ca307cc9b67cf3c887dfdabf7a24b2
grant execute to escapement_operator
comment Creates or changes a channel. A null argument changes nothing. The contract can't change, because the
state of uncertain tasks depends on it. A retired channel is active again.
These settings take precedence over an application's code, until reset_channel().

p_timeout: the longest duration of a call; shorter than the lease of every kind that uses the
channel.
p_settle (QUERYABLE): how long after a call a query is sure to find it.
p_key_retention (IDEMPOTENT): how long after the first call the provider remembers a key; if it
was never set, for ever.

function escapement.define_kafka_channel(p_name text, p_topics text[], p_queue text DEFAULT NULL::text, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 0dd0ac34139cbaa3e38904b8affc5a5d
grant execute to escapement_operator
comment Creates or changes a channel that publishes records to Kafka, and a kind with the same name for its
tasks. p_topics are the topics that later records may name: names, or prefixes followed by "*". Without
p_queue, the queue stays as it is.

function escapement.define_kind(p_name text, p_queue text DEFAULT NULL::text, p_channels text[] DEFAULT NULL::text[], p_routing text DEFAULT NULL::text, p_max_attempts integer DEFAULT NULL::integer, p_lease interval DEFAULT NULL::interval, p_timeout interval DEFAULT NULL::interval, p_backoff_base interval DEFAULT NULL::interval, p_backoff_cap interval DEFAULT NULL::interval, p_backoff_jitter double precision DEFAULT NULL::double precision, p_exhaustion text DEFAULT NULL::text, p_reason text DEFAULT NULL::text, p_publish_result boolean DEFAULT NULL::boolean)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body c757f275528c9099f15ece26f5f65a19
grant execute to escapement_operator
comment Creates or changes a kind of task. A null argument changes nothing; a new kind gets the defaults.
Tasks that were accepted before keep their queue and channel. A retired kind is active again.
These settings take precedence over an application's code, until reset_kind().

By default, a task is tried 20 times, which takes about an hour, and is then QUARANTINED: an
operator can redrive it. With p_exhaustion FAILED it ends.

p_routing FIXED: every task goes to the one channel. PREFERENCE: one task for each of the
channels that the recipient (the request's subject) has switched on. The routing can't change,
because the identity of a request depends on it.

p_publish_result: whether the outcome "done" has the handler's result.

function escapement.define_schedule(p_source text, p_name text, p_kind text, p_value text DEFAULT NULL::text, p_tenant text DEFAULT NULL::text, p_cron text DEFAULT NULL::text, p_zone text DEFAULT NULL::text, p_every interval DEFAULT NULL::interval, p_anchor timestamp with time zone DEFAULT NULL::timestamp with time zone, p_overlap text DEFAULT NULL::text, p_missed text DEFAULT NULL::text, p_subject text DEFAULT NULL::text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body e70dfc3f79942920531dde0065871ad9
grant execute to escapement_app
grant execute to escapement_operator
comment Creates a schedule, or replaces its whole definition; a pause stays. Returns CREATED, CHANGED or
UNCHANGED. With new times, it starts from now. docs/guides/schedules.md has the rules.

Give p_cron with p_zone (UTC), or p_every with p_anchor (the beginning of 1970). Other defaults:
p_value '{}', p_tenant 'default', p_overlap SKIP (or ALLOW), p_missed LATEST (or NONE, or ALL).

function escapement.delete_schedule(p_source text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body 4245c897b33e82fcc51fc91060f2070a
grant execute to escapement_app
grant execute to escapement_operator
comment Deletes a schedule; its requests stay. Returns DELETED or NOT_FOUND.

function escapement.denied_in_queue(p_queue text, p_slots integer[], p_from timestamp with time zone, p_until timestamp with time zone)
  returns text[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body d37ce8a69f761c1f4ee5138fb9f6005e
comment The kinds that the session's login may not claim. It considers the queue's tasks that are due
from p_from to p_until, and the tasks in p_slots whose leases end in that time.

function escapement.draw_lanes(p_lanes escapement.lane_cursor[], OUT lanes escapement.lane_cursor[], OUT weights integer[], OUT shares double precision[], OUT total double precision)
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body b8ce89b52efcfbd7a5bd2bca5891121a
comment Returns each lane once, with its tenant's weight and its share. The share is that weight divided
by the number of the tenant's lanes. The order is random and weighted by share, so claims of a
single task are fair too. Whole routes come last.

function escapement.draw_shares(p_lanes escapement.due_lane[], p_room escapement.claim_room, p_limits escapement.claim_room, p_external text[], p_routes boolean, p_singly boolean, OUT lanes escapement.due_lane[], OUT counts integer[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 1868be666599a47569e83a304f9ee15b
comment Returns each lane once, with its number of tasks; null if it has no room. A lane's weight is that of
its tenant, divided by the tenant's lanes. Its share is that of the whole room, or of the room for
its kind or channel if that is less. The shares lie side by side, and are rounded at one random
offset, so they hold on average for any room. Whole routes come last, and count only with p_routes.
The lanes are returned in random order, because the first ones get the permits of their tenant's limit.
With p_singly, each lane gets one task, and lanes with larger shares are more likely to come first.

function escapement.drop_missed(s escapement.schedule, p_now timestamp with time zone, OUT dropped integer, OUT busy boolean, OUT due timestamp with time zone, OUT number bigint)
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 0f79c21f5ff4e561495dc71b07fc81d4
comment Drops the missed occurrences of a stale schedule. Returns how many it dropped, and whether one
was locked. Also returns their earliest due time and the lowest number of an undecided request.
The next occurrence inherits both and so keeps their position. Otherwise a backlog could keep all
occurrences from running.

function escapement.due_later(p_tenant text, p_used bigint, p_limit integer)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 39ae16cda1cdf67b90ede94f8b1469d3
comment Says how many of a budget's p_used tasks are due later than a day from now. Reads at most twice
p_limit tasks.

function escapement.due_micros(due bigint, issued bigint, schedule text[], now bigint)
  returns bigint
  language sql, immutable, parallel safe
  RETURN CASE WHEN ((schedule IS NOT NULL) AND (due < issued)) THEN due ELSE GREATEST(due, now) END
comment When the tasks of a request are due. The time is in the past only for an occurrence that inherits
the due time of a dropped one.

function escapement.due_occurrence(r escapement.recurrence, p_after timestamp with time zone, p_now timestamp with time zone, OUT due timestamp with time zone, OUT following timestamp with time zone, OUT fault text)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 1e6eb08211c7dcd09cffb015bff5732c
comment The occurrence to fire now, if one is due, and the one after it. It fires the first occurrence
after p_after, or without p_after the latest one.

Both are calculated again instead of read from next_at. Otherwise a schedule would fire at both
the old and the new instant after its zone's rules have changed.

function escapement.due_routes(p_queue text, p_kinds text[], p_channels text[], p_without text[], p_from timestamp with time zone, p_until timestamp with time zone, p_limited escapement.lane[] DEFAULT '{}'::escapement.lane[])
  returns TABLE(kind text, channel text, due_since timestamp with time zone, way text)
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 4836a0bcf0a502fc048286798b4fd490
comment The routes of a queue with tasks that are due from p_from to p_until. Each row has the earliest
due time, and how to find the tasks that a worker can claim:
  ALL      it can claim all tasks of the route
  FILTER   read the route, and skip the few tasks of held tenants; see held_lanes()
  BY_LANE  held tenants have many tasks, so reading each lane is cheaper; see open_lanes()
  SKIP     it can claim none: the route is held, in p_without, or not served by the worker
Costs one index look-up per route, and one per route and held tenant.

function escapement.due_task(p_source text, p_id text)
  returns TABLE(task_id bigint, queue text, tenant text, kind text, channel text, slot integer, due_at timestamp with time zone)
  language plpgsql, volatile, parallel unsafe, strict, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 2592d0751ece918e12c22f8acebaf0b1
grant execute to escapement_ingest
comment The first task of a request, if it can be claimed now. Ingest calls this for a dispatcher in its
own process, in the statement that admits the request. It is volatile, so that it sees that
admission.

function escapement.due_times(r escapement.route, p_tenant text, p_from timestamp with time zone, p_until timestamp with time zone, p_limit bigint)
  returns TABLE(due_at timestamp with time zone)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC ( SELECT t.due_at FROM escapement.task t WHERE ((due_times.p_tenant IS NULL) AND escapement.waits_in_route(t.*, (due_times.r).queue, (due_times.r).kind, (due_times.r).channel, due_times.p_from, due_times.p_until)) ORDER BY t.due_at LIMIT due_times.p_limit) UNION ALL ( SELECT t.due_at FROM escapement.task t WHERE ((due_times.p_tenant IS NOT NULL) AND escapement.waits_in_lane(t.*, (due_times.r).queue, due_times.p_tenant, (due_times.r).kind, (due_times.r).channel, due_times.p_from, due_times.p_until)) ORDER BY t.due_at LIMIT due_times.p_limit); END
comment The first p_limit due times of those tasks. A null tenant stands for the whole route.

function escapement.enabled_channels(p_channels text[], p_tenant text, p_subject text)
  returns text[]
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body ea739a56aafb5459d41c7dc912c3b0b6
comment The channels of a notification: those of the kind that the recipient has switched on.

function escapement.end_token(p_source text, p_id text)
  returns text
  language sql, stable, parallel unsafe
  RETURN "left"(encode(sha256(convert_to(((p_source || ' '::text) || p_id), 'UTF8'::name)), 'hex'::text), 8)
comment Stands for a request in a wake-up, which any login can read. Waiters compute it themselves.

function escapement.ended_before(i escapement.intent, p_before timestamp with time zone)
  returns TABLE(ended boolean)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT (NOT (EXISTS ( SELECT FROM (( SELECT (ended_before.i).namespace AS namespace UNION ALL SELECT intent_source.source FROM escapement.intent_source WHERE ((intent_source.intent_id = (ended_before.i).id) AND starts_with((ended_before.i).namespace, 'escapement:'::text))) s(source) LEFT JOIN LATERAL ( SELECT task.id, task.intent_id, task.tenant, task.kind, task.channel, task.queue, task.slot, task.bytes, task.state, task.due_at, task.attempt, task.tries_left, task.max_attempts, task.action, task.claimed_at, task.lease_owner, task.lease_until, task.uncertain, task.first_sent_at, task.cancel_requested, task.expires_at, task.key_hash, task.schedule, task.record_due, task.record_key, task.timed_out_attempt, task.transaction_began, task.record_topic, task.record_waits_since FROM escapement.task WHERE ((task.id >= (ended_before.i).first_task) AND (task.id < ((ended_before.i).first_task + (ended_before.i).task_count)))) t ON (true)) WHERE ((t.state < 'DONE'::escapement.task_state) OR ((t.state = 'FAILED'::escapement.task_state) AND (EXISTS ( SELECT FROM escapement.failed_record WHERE (failed_record.task_id = t.id) OFFSET 0))) OR (( SELECT attempt.finished_at FROM escapement.attempt WHERE ((attempt.task_id = t.id) AND (attempt.number = t.attempt))) > ended_before.p_before) OR (EXISTS ( SELECT FROM escapement.enqueued WHERE ((enqueued.source = s.source) AND (enqueued.event_id = (ended_before.i).event_id)) OFFSET 0)) OR ((t.state = 'CANCELLED'::escapement.task_state) AND (EXISTS ( SELECT FROM unnest(ARRAY[''::text, ('#'::text || t.id)]) suffix(suffix), LATERAL ( SELECT FROM escapement.operator_action WHERE ((operator_action.target = (((s.source || '|'::text) || (ended_before.i).event_id) || suffix.suffix)) AND (operator_action.at > ended_before.p_before) AND starts_with(operator_action.result, 'CANCELLED'::text))) o))))))); END
comment Whether a request's tasks have all ended before p_before, and no repetition or retry is undecided.
A task ends with its last attempt, or with a cancellation in the audit log. A failed record stays
until somebody acts.

function escapement.ends_are_awaited()
  returns boolean
  language sql, volatile, parallel unsafe
  RETURN (abs(((date_part('epoch'::text, clock_timestamp()) * ('1000000'::numeric)::double precision) - (pg_sequence_last_value('escapement.awaited_at'::regclass))::double precision)) < ('2000000'::numeric)::double precision)
comment Whether somebody has called internal_poll_result() in the last two seconds.

function escapement.enqueue(p_source text, p_id text, p_kind text, p_value text, p_tenant text, p_due timestamp with time zone DEFAULT NULL::timestamp with time zone, p_subject text DEFAULT NULL::text, p_expires timestamp with time zone DEFAULT NULL::timestamp with time zone, p_max_attempts integer DEFAULT NULL::integer, p_content_type text DEFAULT 'application/json'::text, p_traceparent text DEFAULT NULL::text, p_baggage text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body b2a7e71792aa5523af37d95ba978fc69
grant execute to escapement_app
grant execute to escapement_operator
comment Requests work in the caller's transaction. After a commit, ingest decides the request like a
record of a requests topic. After a rollback, nothing is left. It takes no lock that others wait
for. If a budget has no room, the request waits and is not refused.

It raises an error for every fault that it can detect now. Defaults: due now, no expiry, the
tries of the kind.

function escapement.enqueue_all(p_source text, p_ids text[], p_kind text, p_values text[], p_tenant text, p_due timestamp with time zone[] DEFAULT NULL::timestamp with time zone[], p_traceparent text DEFAULT NULL::text, p_subjects text[] DEFAULT NULL::text[], p_baggage text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 5690a8a7a10f4c8f4ee4ebb3b0dbecfd
grant execute to escapement_app
grant execute to escapement_operator
comment enqueue() for many requests of one source, kind, tenant and trace. The n-th request has the n-th
id, value, due time and subject. It is much cheaper than one call for each.

function escapement.enqueue_requests(p_requests escapement.request[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 1d22d0d4d1c1b66354c02d0a24064a29
comment Checks and inserts requests that have one source and time of issue, in their order.

function escapement.enqueued_key_hash(k escapement.kind, subject text)
  returns bigint
  language sql, immutable, parallel unsafe
  RETURN (hashtextextended(subject, hashtextextended(escapement.key_space_of(k), (0)::bigint)) | (1)::bigint)
comment The value of enqueued.key_hash, which is odd; null if the request has no key. If two keys of a
tenant collide, their requests are merely decided in a common order.

function escapement.enqueued_key_wait(e escapement.enqueued)
  returns text
  language sql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body d5c1954715d1103201eab355a5e8bb9e
comment Names the earlier request of its key that an enqueued request waits for; null if there is none.

function escapement.enqueued_micros(at timestamp with time zone, now timestamp with time zone)
  returns bigint
  language sql, stable, parallel unsafe
  RETURN escapement.to_micros(LEAST(GREATEST(at, now), (now + '200 years'::interval)))
comment Clamps a time of a request that is enqueued now, so that it is neither in the past nor infinite.

function escapement.entries_read()
  returns bigint
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 411749e09d513417ed3394bc4218df61
comment The index entries that this transaction's claims have read, including those of dead rows. A page
of task_route counts as one more, because a scan skips the entries that it knows to be dead.

function escapement.event_data(p_content_type text, p_value bytea)
  returns bytea
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 546075be52c91920949ee90c6f519459
comment The data of a request, by the same rules as the Java class EventData. Null if the value should be
a JSON event and is not. It is used only for comparisons. Those run in the admitting transaction,
also for requests that never pass through Java.

function escapement.expired_leases(p_before timestamp with time zone)
  returns TABLE(queue text, kind text, channel text, lease_until timestamp with time zone, task bigint)
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 280e9b58517c5fcd40932feb0c2dcf46
comment For each route, the task whose lease has ended first, if that was before p_before. Paused and marked
tasks don't count.

function escapement.failing_kinds()
  returns SETOF text
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 98d656f042f9a928db553187be18d57a
comment The kinds of which most recent attempts have failed: at least five have ended, and one has failed in
the last minute. "Recent" goes back by whole minutes until it has twenty attempts, for ten minutes
at most. Ten successes after the last failure end it.

function escapement.failure_id(p_kind text, p_channel text, p_outcome text, p_detail text)
  returns text
  language sql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 9d3be3a3d5d04e5b870b5d9681c9ff4d
comment A short name for all failures of a kind and channel with one outcome and cause.

function escapement.failures()
  returns TABLE(failure text, kind text, channel text, outcome text, cause text, quarantined bigint, retried bigint, given_up bigint, latest_at timestamp with time zone, latest_source text, latest_id text)
  language sql, stable, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_mergejoin=off
  set jit=off
  set search_path=escapement, pg_temp
  body 0cf745c3dc57def377ae526e73328c8a
grant execute to escapement_operator
grant execute to escapement_reader
comment The current failures, grouped by cause: the quarantined tasks, and the failed attempts of the
last ten minutes, at most 10,000 of each. redrive_all() can redrive the quarantined tasks of a
row. Parked calls are in needs_review.

function escapement.fault_of(r escapement.request, k escapement.kind, l escapement.ledger, now bigint)
  returns text
  language sql, stable, parallel unsafe
  RETURN CASE WHEN (escapement.is_delayed((r).content_type) AND ((k).topics IS NULL)) THEN escapement.no_kafka_channel((r).kind) WHEN ((k).name IS NULL) THEN concat('type: no kind ''', escapement.cut((r).kind, 128), ''' is defined; define_kind() creates it') WHEN (concat((r).source, (r).event_id, (r).tenant, (r).subject) ~ '[\u0001-\u001f\u007f-\u009f]'::text) THEN (CASE WHEN ((r).source ~ '[\u0001-\u001f\u007f-\u009f]'::text) THEN 'source'::text WHEN ((r).event_id ~ '[\u0001-\u001f\u007f-\u009f]'::text) THEN 'id'::text WHEN ((r).tenant ~ '[\u0001-\u001f\u007f-\u009f]'::text) THEN 'tenant'::text ELSE 'subject'::text END || ': has control characters'::text) WHEN ((COALESCE(octet_length((r).source), 0) < 1) OR (COALESCE(octet_length((r).source), 0) > 1024)) THEN 'source: must have 1 to 1024 bytes'::text WHEN ((COALESCE(octet_length((r).event_id), 0) < 1) OR (COALESCE(octet_length((r).event_id), 0) > 512)) THEN 'id: must have 1 to 512 bytes'::text WHEN ((COALESCE(octet_length((r).tenant), 0) < 1) OR (COALESCE(octet_length((r).tenant), 0) > 128)) THEN 'tenant: must have 1 to 128 bytes'::text WHEN ((octet_length((r).subject) < 1) OR (octet_length((r).subject) > 1024)) THEN 'subject: must have 1 to 1024 bytes'::text WHEN starts_with((r).source, 'escapement:'::text) THEN 'source: must not begin with escapement:'::text WHEN ((r).value IS NULL) THEN 'data: the record has no value'::text WHEN (((r).max_attempts < 1) OR ((r).max_attempts > 1000)) THEN 'maxattempts: must be from 1 to 1000'::text WHEN ((r).issued IS NULL) THEN 'time: missing'::text WHEN ((r).issued > (now + 300000000)) THEN ('time: more than 5 minutes ahead of the database''s clock; an event without a'::text || ' time has that of its Kafka record'::text) WHEN ((r).due > (now + '3155760000000000'::bigint)) THEN 'dueat: more than a hundred years ahead'::text WHEN ((r).expires > (now + '3155760000000000'::bigint)) THEN 'expiresat: more than a hundred years ahead'::text WHEN ((r).expires <= COALESCE((r).due, (r).issued)) THEN 'expiresat: not after the due time'::text WHEN (((k).routing = 'PREFERENCE'::text) AND ((r).subject IS NULL)) THEN 'subject: required, because the recipient''s preferences decide'::text WHEN (((k).routing = 'PREFERENCE'::text) AND (octet_length(escapement.recipient((r).tenant, (r).subject)) > 1024)) THEN 'subject: too long together with the tenant'::text WHEN (((l).default_tenant_tasks = 0) AND (NOT escapement.is_configured((r).tenant))) THEN 'tenant: unknown, and unknown tenants are not admitted'::text WHEN ((k).topics IS NOT NULL) THEN escapement.record_fault((k).name, CASE WHEN (r).committed THEN '{*}'::text[] ELSE (k).topics END, (r).subject, (r).content_type, (r).value) ELSE NULL::text END
comment Why a request is invalid; null if it is valid. k is its kind, or null if that does not exist.

function escapement.fence(p_task bigint, p_attempt integer)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body bc3111736507dea09e142130303384a4
grant execute to escapement_dispatcher
comment Begins a completing transaction: locks the task and renews its lease. Returns HELD, LOST (the
lease has expired or the task was claimed again) or CANCEL_REQUESTED (the lease is renewed, but a
completion will not count).

function escapement.field(value text)
  returns text
  language sql, immutable, parallel safe
  RETURN COALESCE(replace(replace(replace(replace(value, '\'::text, '\\'::text), chr(9), '\t'::text), chr(10), '\n'::text), chr(13), '\r'::text), '\N'::text)
comment One field, escaped as in COPY: \N is null, and backslashes escape the separators.

function escapement.figures()
  returns TABLE(metric text, help text, labels text[], value double precision)
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 6a43669979baa742e5fcf3bb64a0d2e5
grant execute to escapement_ingest
grant execute to escapement_operator
grant execute to escapement_reader
grant execute to escapement_relay
comment Metrics of the whole ledger. "labels" alternates names and values. The leading relay publishes
them or, without Kafka, ingest. A metric by kind, channel or another name has at most a hundred rows.

function escapement.finalize_worker_marks(p_queue text, p_kinds text[], INOUT open_xacts bigint[], INOUT next_xact bigint, OUT busy boolean)
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 524e6f430f3efbc48f31ae1db2130ce6
comment Finalizes the marks that workers of a queue have made in open_xacts, or from next_xact on. Without
these, it examines all claimed tasks. Returns them for the next call, and whether it has found a mark.
It uses the planner settings of its caller.

function escapement.find_occurrence(r escapement.recurrence, p_from timestamp with time zone, p_step integer)
  returns timestamp with time zone
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 61ab9ceb52ddfe9e985024af3cb03656
comment The first occurrence after p_from, or the last one up to and including it; null if there is none.

function escapement.find_predecessor(p_key uuid, p_kind text)
  returns escapement.rival
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 9a297cddcea94f2845477fd051b89388
comment The stored predecessor of a request, locked if possible; null if there is none. Its waits_since
is null if it must not be replaced. That also holds for the first waiting task once it is due and
past its longest wait. Each replacement goes to the end of the key and the queue, so otherwise a
busy key would never run.

function escapement.find_schedule(p_source text, p_name text)
  returns SETOF escapement.schedules
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body ddcf00f2449c2f52097ab5c28c36c7fb
grant execute to escapement_app
grant execute to escapement_operator
comment A schedule's row of the view, for applications; no row if there is none. Takes no lock.

function escapement.find_task(p_source text, p_id text, p_kind text)
  returns TABLE(state text, due_at timestamp with time zone, tenant text, kind text, subject text, data bytea, attempts integer, failure text)
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body a9a64bf8d142bd2eacf7b5da79991b21
grant execute to escapement_app
grant execute to escapement_operator
comment The request with a source, id and kind, decided or not; no row if there is none. The state is
SCHEDULED, RUNNING, UNKNOWN, QUARANTINED, DONE, FAILED or CANCELLED. Takes no lock.

function escapement.find_tasks(p_state text DEFAULT 'all'::text, p_kind text DEFAULT NULL::text, p_tenant text DEFAULT NULL::text, p_source text DEFAULT NULL::text, p_id_prefix text DEFAULT NULL::text, p_key text DEFAULT NULL::text, p_channel text DEFAULT NULL::text, p_failure text DEFAULT NULL::text, p_after text DEFAULT NULL::text, p_limit integer DEFAULT 50, p_topic text DEFAULT NULL::text, p_target_keys boolean DEFAULT false, p_subject text DEFAULT NULL::text)
  returns TABLE(tasks bigint[], next_page text)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_mergejoin=off
  set jit=off
  set search_path=escapement, pg_temp
  body 32c49e501bafc0991e3af8b83d4eebfc
grant execute to escapement_operator
grant execute to escapement_reader
comment One page of the tasks that match all given filters; task_summaries describes them. p_state is a
status of that view, or all, outstanding, waiting, due or finished. p_failure is of failures().
p_topic is the target topic of records, or a prefix followed by *. With it, p_key is their target key.
Without it, p_key is a request's subject, and with p_target_keys also a record's target key or escapement-id.
p_subject is the subject of a request of any kind, but not that of a delayed record.

A call examines about 10,000 tasks at most, so the page can be short or empty although more match.
Unless next_page is null, pass it as p_after with the same filters to go on.

function escapement.finish_replacements(p_events escapement.key_slip[])
  returns integer
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body eea3cf5aad1cea885c3f1849248c1fe8
comment Finishes the replacements that some key events name. Also replaces the quarantined head of each
of their keys if a newer task exists. Inserts a new event for each task that is locked, and
returns their number.

function escapement.fire_locked(p_row_ids tid[], p_now timestamp with time zone)
  returns integer
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body dfadd77b1c8e3f6bd8b48d6bd191bea4
comment Gives locked schedules their turn, and returns the number of requests.

function escapement.fire_schedules(p_limit integer, OUT fired integer, OUT wait_micros bigint)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 0d08c491bda8dd51fe8e4dd14af0026c
grant execute to escapement_ingest
comment Fires due schedules, at most p_limit, and skips locked ones. Returns the number of requests, and
the microseconds until the next call has work: 0 if it may have work now, null if no schedule
will become due.

function escapement.first_expiry(p_queue text, p_kinds text[], p_from timestamp with time zone)
  returns timestamp with time zone
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body fe1cbe19d8da68bfbb7732a9fe49a0e4
comment The first time from p_from on at which a lease or a waiting task of some kinds has expired. It uses the
planner settings of its caller.

function escapement.first_follower(p_key uuid, p_head bigint)
  returns SETOF escapement.keyed_task
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT k.task_id, k.key_hash, k."position", k.due_at, k.head_since, k.next_due_at, k.kind, k.waits_since FROM escapement.keyed_task k WHERE ((k.key_hash = first_follower.p_key) AND (k.head_since IS NULL) AND (k."position" > COALESCE(first_follower.p_head, (0)::bigint))) ORDER BY k."position" LIMIT 1; END
comment The first follower of a key. p_head is the position of its head, or null.

function escapement.fit_requests(p_partitions escapement.batch_partition[], p_requests escapement.request[], p_verdicts escapement.verdict[], p_tenants text[], p_tenant_room bigint)
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 8ba2fdb0c2e4e1921fb58085cc8cdc28
comment Decides the undecided requests in batch order, by the room in the budgets of p_tenants. The first
of those is the global budget. It changes no row.

A request that does not fit is either refused or 'held'. The hold mode of its partition says when
it is held:
  global  if the global budget is full
  tenant  also if the tenant's budget is full, or the ledger has reached its limit of tenants
  always  also if the request is larger than its tenant's whole budget

A held request gets no receipt. Its partition's position stays before it, so all later requests
of the partition are held too. The mode 'always' differs: it holds only the later requests with
the same identity or key.

function escapement.fits_action(action escapement.task_action, seen text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ((seen IS NOT NULL) AND CASE action WHEN 'RUN'::escapement.task_action THEN (seen = ANY (ARRAY['COMPLETED'::text, 'FAILED'::text, 'POISONED'::text, 'RELEASED'::text])) WHEN 'SEND'::escapement.task_action THEN (seen = ANY (ARRAY['ACCEPTED'::text, 'ACCEPTED_REPLAY'::text, 'REFUSED'::text, 'REJECTED'::text, 'TIMEOUT'::text, 'IO_ERROR'::text, 'UNCLEAR'::text, 'RELEASED'::text])) WHEN 'QUERY'::escapement.task_action THEN (seen = ANY (ARRAY['QUERY_FOUND'::text, 'QUERY_NOT_FOUND'::text, 'QUERY_FAILED'::text, 'RELEASED'::text])) ELSE false END)
comment Whether an attempt with this action can end with this observation of a worker.

function escapement.fitting_charges(p_tenants text[], p_tasks bigint[], p_bytes bigint[], OUT tenants text[], OUT tasks bigint[], OUT bytes bigint[])
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 2ef506b0652d8810a9d348db85608af7
comment Adds up the tasks and bytes of each tenant. "tenants" is null unless all budgets exist and have room.

function escapement.fitting_marks(p_tasks bigint[])
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body ae046bb71ca105605d2584ca4e44709e
comment The first of p_tasks, as many as one transaction may finalize. The relay holds a whole
transaction in memory. So if any kind publishes results, the results of these marks are limited
to 8 MiB.

function escapement.fold()
  returns boolean
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 69a00fc2633d81cc01c580384ce160fd
grant execute to escapement_dispatcher
grant execute to escapement_operator
comment Applies the timer deltas and the budget deltas. Returns whether it applied budget deltas.

function escapement.forget(p_limit integer, p_recent boolean DEFAULT false)
  returns TABLE(intents bigint, tasks bigint, at_end boolean)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 0867b92d91bde63491aacad9666cf6d8
grant execute to escapement_dispatcher
comment Deletes the intents whose tasks have all ended before the replay window, with all their rows. An
intent's acceptance and latest issued_at must be another hour older, so that a record that is
sent again is too old to be accepted.

Each call examines p_limit intents and continues where the last call stopped. So it stays short
even if many old tasks are outstanding. It skips locked rows. It also deletes at most p_limit old
rows each from the audit log, task_end and reused_id. If the database has no replication slot for
a relay, it does the same for the outbox. Returns the numbers of deleted intents and tasks, and
whether nothing is left to examine.

After the last old intent, it starts again with the first. With p_recent, it uses a separate
position and never starts again, so it examines each intent once, when that has become old.

function escapement.forget_ends(p_before timestamp with time zone, p_limit integer)
  returns integer
  language plpgsql, volatile, parallel unsafe
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 7262a50e039b679f5199bb167f48bfe5
comment Deletes at most p_limit old rows of task_end, and returns how many. Rows of failed tasks are kept
from p_before on, as long as the tasks can exist. Other rows are kept for a day.

function escapement.forget_reused_ids(p_before timestamp with time zone, p_limit integer)
  returns integer
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body deec9aa4af22bd32b6ce66770b6ce30e
comment Examines at most p_limit old rows of reused_id, and returns how many. A row is deleted once its
newest request and its first request are both deleted. Without the row, the id would stand for
the first request again.

function escapement.forget_routes()
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 9143c489d44074119edbc02467fbdf4f
comment Deletes the routes that no kind uses any more and in which no task waits. They would make scans
read lane by lane. It skips the kinds that are being defined; see lock_kind(). It also deletes
the cursors of workers that have stopped.

function escapement.from_micros(micros bigint)
  returns timestamp with time zone
  language sql, stable, parallel safe
  RETURN ('1970-01-01 12:00:00+12'::timestamp with time zone + ((micros)::double precision * '00:00:00.000001'::interval))

function escapement.full_lanes()
  returns escapement.lane[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 23e97ba2485bb1844a253d4a644665e4
comment The lanes of the limits that have no room now.

function escapement.global_room()
  returns TABLE(unit text, most bigint, free bigint, reserved bigint, unused bigint)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 987fc5fca73c4d2df43ab94894824f04
comment The free, reserved, and reserved but unused tasks and bytes of the global budget. Unlike the
global row, it includes the budget deltas that are not applied yet.

function escapement.grace()
  returns interval
  language sql, immutable, parallel safe
  RETURN '00:01:00'::interval
comment How late an occurrence may be without counting as missed.

function escapement.grant_application(p_login text, p_application text DEFAULT NULL::text, p_kinds text[] DEFAULT NULL::text[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 6046d6d339aecba3b1733fd1877f2c61
grant execute to escapement_operator
comment The ledger's part of setup_application(): grants an existing login the source and the kinds of an
application.

function escapement.grant_kind(p_login text, p_kind text, p_enqueue boolean DEFAULT true, p_claim boolean DEFAULT true, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 202456fd70b2e2387cb162f6aaf7ed15
grant execute to escapement_operator
comment Lets a login, or the members of a role, use a kind. p_kind may end with "*", which stands for any
text. With its first grant, a login loses all other kinds. Every grant allows history(). A grant
with the same login and p_kind is replaced.

function escapement.grant_source(p_login text, p_prefix text, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 97a260eaccce4b198d945de711debf68
grant execute to escapement_operator
comment Allows a login, or the members of a role, to use the sources that begin with a prefix. They must
also be members of escapement_app.

function escapement.granted_kinds(p_kinds text[])
  returns text[]
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  RETURN escapement.kinds_with_right('claim'::text, p_kinds)
grant execute to escapement_dispatcher
comment Those of p_kinds whose tasks the session's login may claim and see; null as in kinds_with_right().

function escapement.granted_tasks(p_tasks bigint[])
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 5d567cfce3897e1219048657fd5c3236
comment p_tasks, with null in place of each task that the session's login may not claim.

function escapement.has_expired(p_expires_at timestamp with time zone, p_uncertain boolean, p_record_due timestamp with time zone, p_now timestamp with time zone)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ((p_expires_at <= p_now) AND (NOT (p_uncertain AND (p_record_due IS NOT NULL))))
comment Whether a waiting task has expired. A record in doubt is looked up first, so that a crash does
not park it.

function escapement.has_right(p_right text, p_kind text)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body a71d75b69bf4782ebeac9eac84b17a0b
comment Whether the session's login has a right for a kind, by the complete rules. Only a grant by an
operator covers the kinds of other applications.

function escapement.has_room(b escapement.budget, tasks bigint, bytes bigint)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((tasks <= 0) AND (bytes <= 0)) OR ((tasks <= GREATEST(((b).max_tasks - (b).used_tasks), (0)::bigint)) AND (bytes <= ((b).max_bytes - (b).used_bytes))))
comment Whether a budget has room for more tasks and bytes. A notification without a channel needs no
room. Neither does a replacement that is not larger than the task it replaces.

function escapement.has_shared_room(g escapement.budget, tasks bigint, bytes bigint)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((tasks <= 0) OR (tasks <= (((g).max_tasks - (g).used_tasks) - (g).unused_tasks))) AND ((bytes <= 0) OR (bytes <= (((g).max_bytes - (g).used_bytes) - (g).unused_bytes))))
comment Whether the global budget g has room for tasks and bytes that no reservation covers.

function escapement.hash_key(name text)
  returns uuid
  language sql, stable, parallel safe
  RETURN (encode(substr(sha256(convert_to(name, 'UTF8'::name)), 1, 16), 'hex'::text))::uuid

function escapement.head_of(p_key uuid)
  returns SETOF escapement.keyed_task
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT k.task_id, k.key_hash, k."position", k.due_at, k.head_since, k.next_due_at, k.kind, k.waits_since FROM escapement.keyed_task k WHERE ((k.key_hash = head_of.p_key) AND (k.head_since IS NOT NULL)) ORDER BY k."position" DESC LIMIT 1; END
comment The row of a key's latest head, whose task may have ended.

function escapement.held_lanes(p_queue text, p_limited escapement.lane[])
  returns escapement.lane[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body f975be884d355fb6ab3785b2643623d5
comment The lanes of a queue that a search must skip: the paused ones, and p_limited, which wait for a limit.

function escapement.held_tenant_set(p_held escapement.lane[], p_kind text, p_channel text)
  returns jsonb
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body c80196259e223f3d95f5efdfec4b0d35
comment The tenants whose tasks of a kind and channel are held. They are the keys of a JSON object,
because there may be thousands.

function escapement.hint_line(queue text, task bigint, tenant text, slot integer, due_micros bigint)
  returns text
  language sql, stable, parallel safe
  RETURN concat_ws(chr(9), 'D', escapement.field(queue), task, escapement.field(tenant), slot, due_micros)

function escapement.hint_waiting(p_tasks bigint[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body e903f9dd4a72af7dca18a4ff287e8fe6
comment Writes the hints of those tasks that wait for a claim.

function escapement.history(p_source text, p_id text)
  returns TABLE(at timestamp with time zone, event text, task bigint, attempt integer, detail text)
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body f8e85f40bb2165c2fe6d2989899008ae
grant execute to escapement_app
grant execute to escapement_operator
grant execute to escapement_reader
comment What has happened to a request, in the order of time; a task that waits comes last, with its due
time. No row: the request never arrived, was refused for lack of room, or was forgotten.
Applications may ask about their own sources and kinds.

function escapement.hold_enqueued(p_row_ids tid[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 0ed402ddfdc7dcb825c869ea0649bff4
comment Sets locked requests to waiting, for room or for an earlier request of their key.

function escapement.holding_schedule(t escapement.task)
  returns SETOF text
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT s.name FROM escapement.schedule s, ( SELECT ( SELECT escapement.schedule_clock() AS schedule_clock) AS schedule_clock) c(at) WHERE ((s.source = (holding_schedule.t).schedule[1]) AND (s.name = (holding_schedule.t).schedule[2]) AND ((escapement.is_stale(s.*, c.at) AND escapement.is_missed(holding_schedule.t, s.*, c.at)) OR ((s.overlap = 'SKIP'::text) AND (EXISTS ( SELECT FROM escapement.task o WHERE ((o.schedule = (holding_schedule.t).schedule) AND (o.state <= 'CLAIMED'::escapement.task_state) AND (o.intent_id <> (holding_schedule.t).intent_id) AND (escapement.state_of(o.*) <> 'DONE'::escapement.task_state) AND ((o.lease_until IS NOT NULL) OR (ROW(o.due_at, o.id) < ROW((holding_schedule.t).due_at, (holding_schedule.t).id))))))))); END
comment The schedule that keeps a due task from starting, if any. Either the task is missed and ingest
has not dropped it yet, or it would overlap another task. Only an operator's retry or a change to
SKIP can cause an overlap. This function is inlined, because a call for each task would double
the cost of a claim.

function escapement.horizon(p_queue text, p_slots integer[], p_kinds text[], p_until timestamp with time zone, p_per_slot integer, p_channels text[] DEFAULT NULL::text[], p_by_lane boolean DEFAULT false, p_without text[] DEFAULT '{}'::text[], p_from timestamp with time zone DEFAULT '-infinity'::timestamp with time zone, p_limit integer DEFAULT NULL::integer, p_after text DEFAULT NULL::text, p_limited escapement.lane[] DEFAULT NULL::escapement.lane[])
  returns TABLE(task_id bigint, tenant text, slot integer, wake_at timestamp with time zone, claimed boolean, truncated boolean, complete_until timestamp with time zone, next_after text)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 54600ad89cc12fce21201e98a40d98bd
grant execute to escapement_dispatcher
comment The tasks in some slots for which a worker must wake up by p_until. These are the waiting tasks
that it can run (see serves()), by due time, and the claimed tasks, by the end of their lease. It
skips the kinds in p_without and those that the login may not claim. It returns at most p_limit
tasks, by default p_per_slot for each slot. At most half of them are leases.

The first row has no task. Its wake_at is the database's clock. It is "truncated" if tasks were
skipped because they are paused, limited or not for this worker. If p_limit has cut off tasks,
the result is complete before this row's complete_until, and the tasks from that time on are
"truncated".

Tasks that were due before p_from may be omitted. If the caller knows that there are none, this
avoids reading the index entries of ended tasks, which stay while a long transaction is open.

p_limited has lanes to skip because they wait for a limit; the caller reads them with
lane_tasks(). The default is the lanes whose limit has no room now.

Waiting tasks are read slot by slot, at most p_per_slot of each. With p_by_lane, or if due tasks
must be skipped, read_routes() reads them instead. It also explains p_after and next_after.

function escapement.idempotency_key(ledger uuid, namespace text, event_id text, issued_at timestamp with time zone, channel text)
  returns text
  language sql, stable, parallel safe
  RETURN ((OVERLAY(OVERLAY(encode(substr(sha256(convert_to(concat_ws(chr(1), ledger, namespace, event_id, ((EXTRACT(epoch FROM issued_at) * (1000000)::numeric))::bigint, channel), 'UTF8'::name)), 1, 16), 'hex'::text) PLACING '8'::text FROM 13) PLACING 'a'::text FROM 17))::uuid)::text
grant execute to escapement_operator
grant execute to escapement_reader
comment The key by which a provider recognises a task's call. It depends only on the request, because a
restored ledger assigns the same task ids again, and must not reuse a key for another request.
Tasks that were converted from format 1 keep their key "<ledger>-<task>" instead.

Without settings of its own, so that it can be inlined.

function escapement.identify_requests(p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body ddd546d8b93aacd73940b02a1a17d817
comment Step 2: decides the requests whose identity is known from an earlier batch, and the new ones that
have an obstacle. Each other request gets an intent. write_requests() deletes it if the request
is refused.

function escapement.identity_namespace(routing text, source text, tenant text, subject text)
  returns text
  language sql, immutable, parallel safe
  RETURN COALESCE(CASE WHEN (routing = 'PREFERENCE'::text) THEN escapement.recipient(tenant, subject) ELSE NULL::text END, source)
comment The namespace of a request's identity: the recipient of a notification, otherwise the source.

function escapement.in_lane(l escapement.lane, p_tenant text, p_kind text, p_channel text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ((((l).tenant IS NULL) OR ((l).tenant = p_tenant)) AND (((l).kind IS NULL) OR ((l).kind = p_kind)) AND (((l).channel IS NULL) OR ((l).channel = p_channel)))

function escapement.in_seconds(length interval)
  returns interval
  language sql, immutable, parallel safe
  RETURN make_interval(secs => date_part('epoch'::text, length))
comment An interval whose days have 24 hours in every session's zone.

function escapement.index_order(slot smallint, row_id tid)
  returns bigint
  language sql, immutable, parallel safe
  RETURN ((((slot)::bigint << 48) | (((((row_id)::text)::point)[0])::bigint << 16)) | ((((row_id)::text)::point)[1])::bigint)
comment Orders the waiting tasks of one due time as their indexes do. Sorting by id would read all of them.

function escapement.insert_intents(p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns bigint[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 10322e58548739c18abe14267269186d
comment Inserts an intent for each undecided request without an obstacle, unless its identity has one,
and returns their ids. Of several requests with one identity, the first wins. The unique
index decides between concurrent admissions.

function escapement.intents_of(p_source text, p_id text, p_tenant text DEFAULT NULL::text)
  returns TABLE(id bigint, namespace text, tenant text, kind text, accepted_at timestamp with time zone, first_task bigint, task_count integer)
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 430017983161a378ae5f5db127ab6ad2
comment The accepted requests with a source and id. A kind with the routing PREFERENCE has one for each
recipient, and p_source may also be the recipient's namespace. With p_tenant, only that tenant's
requests are returned.

function escapement.internal_cancel_undecided(p_kind text, p_tenant text, p_source text, p_id_prefix text, p_key text, p_reason text, p_topic text DEFAULT NULL::text, p_subject text DEFAULT NULL::text)
  returns bigint
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 6ae2ac205018a67079ad5c5b3e84c15b
grant execute to escapement_operator
comment The number of undecided requests that match; null matches anything. With a reason, it cancels the
latest 10,000 of them, and returns how many.

function escapement.internal_claim(p_owner text, p_waiter text, p_queue text, p_kinds text[], p_channels text[], p_external text[], p_room escapement.claim_room, p_cursor escapement.claim_cursor, p_search boolean, p_hinted bigint[] DEFAULT '{}'::bigint[], p_tenants text[] DEFAULT '{}'::text[], p_since bigint[] DEFAULT '{}'::bigint[], p_ended text[] DEFAULT '{}'::text[], p_worker boolean DEFAULT false, p_requests bigint DEFAULT NULL::bigint)
  returns TABLE(leased escapement.task_lease, refused escapement.claim_refusal, backlog escapement.lane_backlog, progress escapement.claim_progress)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_hashjoin=off
  set enable_mergejoin=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 1e0f32e87ef0836f5eb7bbf17977d934
grant execute to escapement_dispatcher
comment Chooses due tasks of a queue and leases them, as far as p_room, pauses, limits and the login's rights
allow. Tenants share the claim by their weights, and a tenant's lanes get equal shares. Each lane is
read in the order of due times. In each row, one column is not null:
  leased    a task to run
  refused   as in lease_tasks(), or NOT_VISIBLE if a task of p_hinted does not exist yet
  backlog   where more tasks may be due
  progress  the last row, with the p_cursor of the next call

It reads the lanes of p_cursor, of the tasks p_hinted, and of the tenants p_tenants from p_since on,
which is in microseconds since 1970. With p_search, it also searches for lanes. p_ended are tenants
with marks that may not be finalized yet. p_external are the channels of p_channels that are not
transactional. A task that has lost its last lease is refused as SUSPECT. For a p_worker,
suspects_to_lease() then decides about it. With p_requests, it first calls admit_requests(). The tasks
that this transaction has admitted count as hinted; see write_outbox().

function escapement.internal_claim_next(p_owner text, p_waiter text, p_queue text, p_kinds text[], p_channels text[], p_external text[], p_slots integer[], p_any_slot text[], p_limit integer, p_room_names text[], p_rooms text[], p_tenants text[], p_lane_kinds text[], p_lane_channels text[], p_since bigint[], p_hinted bigint[], p_skip bigint[])
  returns SETOF escapement.claim_answer
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body d6c4ed8eb6e98fe851d1ca30e555b1f1
grant execute to escapement_dispatcher
comment Claims up to p_limit due tasks from the lanes of some cursors and hinted tasks. Each lane is read
in the order of due times. Tenants share the claim by their weights, and a tenant's lanes get
equal shares. Returns the same as claim(), and:
  CLOCK        the first row; due_at is the time until which the lanes were read
  MORE         the cursor of a lane that has more due tasks; "attempt" is its tenant's weight, or 0
               for a route whose oldest tasks can't be taken in their order
  NOT_VISIBLE  a task of p_hinted does not exist yet: a commit is streamed before others can see it

p_external: the channels of p_channels that are not transactional. p_slots: it takes only tasks
of these slots, except for the tenants in p_any_slot; null means all. p_rooms: the most tasks for
each of p_room_names, which are like 'kind mail' and 'channel smtp', or 'handlers' for all
transactional channels. p_since is in microseconds since 1970. p_skip: tasks to skip.

function escapement.internal_claim_tasks(p_owner text, p_waiter text, p_tasks bigint[], p_kinds text[], p_channels text[], p_max_lost integer, p_limit integer DEFAULT NULL::integer)
  returns TABLE(leased escapement.task_lease, refused escapement.claim_refusal)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 546af5714b59557b5bc7660ddd3d2b82
grant execute to escapement_dispatcher
comment Claims tasks by id, as lease_tasks() does. A dispatcher claims its suspects in this way. A task that
the login may not claim gets no row.

function escapement.internal_cron_warning(p_cron text)
  returns text
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 9993d95ea76c2460f06f4026e0066184
grant execute to escapement_reader
comment Says when a cron expression fires, if it means something else in another system; otherwise null.

function escapement.internal_declare(p_source text, p_name text, p_options json, p_handled boolean, OUT queues text[], OUT note text)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 1a098c9783564e8171a77d9ab151ca51
grant execute to escapement_app
grant execute to escapement_dispatcher
comment Declares a kind with the libraries' options, which have the names of Python's. With p_handled, the
caller has the kind's handler, so its options, limit and schedule replace the declared ones. Other
callers may not know these options, so they only create a missing kind.

function escapement.internal_declare_channel(p_source text, p_name text, p_contract text, p_timeout interval, p_settle interval DEFAULT NULL::interval, p_key_retention interval DEFAULT NULL::interval, OUT result text, OUT note text)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body a57a46a35029ac67ca4d8a812fb4b7b9
grant execute to escapement_app
grant execute to escapement_dispatcher
comment Creates an external channel, or changes its times, as an application's code declares it. p_source
is the application's source. It never changes a contract, a value that an operator has set, a
retired channel, or the channel of an application whose source the login may not use. A longer
timeout lengthens the leases of the application's kinds, which are declared afterwards.

"result" is CREATED, CHANGED, UNCHANGED or REFUSED. "note" says why the channel differs from the
code, if it does. It raises 22023 for a mistake in the code, and 28000 for a missing right. It
locks and writes only if something changes.

function escapement.internal_due_lanes(p_queue text, p_kinds text[], p_channels text[], p_from timestamp with time zone, p_after text, p_per_route integer DEFAULT 500, p_lookups integer DEFAULT 1000)
  returns TABLE(tenant text, kind text, channel text, since timestamp with time zone, next_after text, epoch text)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 24f9482a8c31c14b35e70d384a1dde80
grant execute to escapement_dispatcher
comment Cursors for the lanes of a queue with due tasks that a worker can claim; see R__claim_next.sql.
It reads the first p_per_route tasks of each route that are due from p_from on. If a route has
more, or p_after is not empty, it also examines p_lookups lanes, starting with the tenant after
p_after.

The last row has no lane. Its "since" is the database's clock. Its next_after is the next call's
p_after, and is empty when no lane is left. "epoch" changes when older tasks may have become
claimable: after a change of the pauses, a failover, a restore or a restart of the server.

function escapement.internal_finalize_marks(p_tasks bigint[])
  returns SETOF bigint
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 5f59474af75070efcd45833eb7e00416
grant execute to escapement_dispatcher
comment Finalizes marked tasks. Returns the tasks that are left, because another transaction has locked
them or their results don't fit into this transaction. A mark is final, so this needs neither a
lease nor a grant. It fails if a claimed task has no mark.

function escapement.internal_grant_topics(p_login text, p_topics text[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 63b9de713131cae4aad5037e1d796ab9
grant execute to escapement_operator
comment Lets a login publish to some more topics of the channel "kafka", and nothing else; for "escapement
setup". It defines the channel if that is missing. A login that may publish to all topics keeps that right.

function escapement.internal_handled_requests(p_source text)
  returns text[]
  language plpgsql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 4471414177d744e745a4d33f421b2976
grant execute to escapement_app
grant execute to escapement_operator
comment The request of a source whose handler has this transaction, as an array; see "Frozen handlers" in
docs/reference/worker-protocol.md.

function escapement.internal_has_rate(p_tasks bigint[])
  returns boolean
  language sql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body da9721b8a7ce185d69d037d6506d5090
grant execute to escapement_dispatcher
comment Whether a rate applies to any of some tasks.

function escapement.internal_ingest_work(p_since text, OUT requests boolean, OUT schedules boolean, OUT behind boolean, OUT commands boolean)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_incremental_sort=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body de8aa33f388134a14d5129bdb3a0bf5f
grant execute to escapement_ingest
comment Says which of ingest's periodic calls may have work, so that an idle process makes one call
instead of all:
  requests   decide_enqueued(), with the snapshot p_since, or advance_keys()
  schedules  fire_schedules(), now or within ten seconds
  behind     partitions_behind(), or internal_record_sources() now or within a second
  commands   run_stored_command()

function escapement.internal_is_read_elsewhere(p_source text, p_kind text)
  returns boolean
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 59f9bc7b26d06193514ff347f49e8c16
grant execute to escapement_app
grant execute to escapement_operator
comment Whether a kind's tasks may go to another program than the Java application of p_source: an external
channel or a worker gets them, or that application has not declared the kind.
False if the login may not enqueue it.

function escapement.internal_kafka_channels()
  returns TABLE(channel text, queue text)
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 94de2cf85fa405142246e72b59ddb9d8
grant execute to escapement_dispatcher
comment The Kafka channels that the login may claim, with each queue in which their tasks can wait.

function escapement.internal_kind_queues(p_kinds text[])
  returns TABLE(kind text, queue text, is_current boolean, retired boolean)
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body feb4e82024dfd222a4b58aa9b7728fe5
grant execute to escapement_app
grant execute to escapement_dispatcher
comment The queues in which tasks of some kinds can wait, without the kinds that the login may not claim.

function escapement.internal_list_tasks(p_source text, p_kinds text[] DEFAULT NULL::text[], p_states text[] DEFAULT NULL::text[], p_tenant text DEFAULT NULL::text, p_subject text DEFAULT NULL::text, p_after text DEFAULT NULL::text, p_limit integer DEFAULT 100)
  returns TABLE(id text, state text, due_at timestamp with time zone, tenant text, kind text, subject text, data bytea, attempts integer, failure text, next_page text)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body de5f354085b3a719421be16e49bd34c9
grant execute to escapement_app
grant execute to escapement_operator
comment One page of a source's tasks that match all given filters, decided or not. Each row is what find_task()
returns for its id. If more may match, a last row has only next_page; pass that as p_after to go on.

A page ends early after 16 MiB of data. Without a subject, a search that includes DONE or CANCELLED
examines about 10,000 tasks at most, so its page can be short or empty. Takes no lock.

function escapement.internal_lock_tasks(p_tasks bigint[], p_backwards boolean)
  returns TABLE(task_id bigint, busy boolean)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body d6075c0d8a66b43846932730c9faf17d
grant execute to escapement_operator
comment Locks the tasks of an operator's change, so that none starts before the commit. Returns them in
the order in which to change them: the order of each key, or the reverse with p_backwards. A task
is busy if another transaction keeps it locked for a second. The tasks after it in its key are
then busy too.

function escapement.internal_mark(p_tasks bigint[], p_attempts integer[], p_claimed_at timestamp with time zone[], p_effects bytea[], p_began timestamp with time zone, p_ledger uuid)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 88c8fc8f5af5f82cccf0a13af94b3f49
grant execute to escapement_dispatcher
comment Marks tasks in the transaction that holds their handlers' writes: all of them, or none. It
refuses by raising an error, so the caller can commit without reading a result:
  ES003  an attempt has ended, its lease has expired, its task is cancelled, or the login may not
         claim it
  23505  a task is marked already
  ES004  another transaction has locked a task

It never blocks on a task's lock. A transaction that holds the lock to cancel the task may be
waiting for a row that the handler has written. PostgreSQL could resolve that deadlock by
aborting the cancellation. So this function retries for 50 ms, which is enough for a renewal. For
a single task, it retries for up to five seconds while nobody waits for this transaction.

p_claimed_at is as in known_claims(). p_began is now() of the transaction's first statement.
p_ledger is the id of the ledger in which the tasks were claimed.

function escapement.internal_mark_one(p_task bigint, p_attempt integer, p_claimed_at timestamp with time zone, p_effect bytea, p_began timestamp with time zone, p_ledger uuid, p_worker boolean DEFAULT false)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body a15b49ca32eee94ced54bde90d868a99
grant execute to escapement_dispatcher
comment internal_mark() for one task. For a single row, most of the time goes into setting up the plans,
and several small statements cost less than one with subqueries. With p_worker, the next fetch finds the mark.

function escapement.internal_missing_parts()
  returns SETOF text
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body d51fba1047eef426912fd8782c84e391
grant execute to escapement_app
grant execute to escapement_dispatcher
comment The parts among ingest and the relay that no process runs. The health checks of applications use
it.

function escapement.internal_names_of_ids(p_source text, p_kinds text[], p_ids text[])
  returns TABLE(known text[], for_new text)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body b100d39616781deaa4ea12fec851556f
grant execute to escapement_app
grant execute to escapement_operator
comment The names of a renamed kind for each of an application's ids, in the order of p_ids. p_kinds has the
present name first. "known" has those under which a request KIND/ID exists, in that order. "for_new" is
the name for a new request. It is a former one while a dispatcher runs that has only that one, because
its instance would not find the id under the present name, and could schedule it again.

function escapement.internal_note_transactions(p_tasks bigint[], p_attempts integer[], p_began timestamp with time zone[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body dfeb09303394c992418768ffa8313bc2
grant execute to escapement_dispatcher
comment Stores when the transactions of running handlers began, so that old_transactions() can name their
tasks. Dispatchers call it for slow handlers only, on another connection. It skips locked tasks.

function escapement.internal_poll_result(p_source text, p_id text, p_kind text, p_wait interval DEFAULT NULL::interval)
  returns TABLE(state text, result bytea, failure text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 17263fa44b5ef5dad04d00a1a71fbc25
grant execute to escapement_app
grant execute to escapement_operator
comment task_result() for a caller that waits and listens. For the next two seconds, ended tasks cause wake-ups.

function escapement.internal_read_records_ahead(p_topic_id uuid, p_partition integer, p_offset bigint[], p_source text[], p_event_id text[], p_tenant text[], p_kind text[], p_subject text[], p_issued bigint[], p_cancels boolean[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body e44f7f0ee287c113d0e5cce8dadea7dc
grant execute to escapement_ingest
comment Notes the records with ids that a held partition has behind its position; they are admitted in their
turn. A cancellation cancels the stored record of its id now, which makes room.

function escapement.internal_reclaim(p_queue text, p_slots integer[], p_kinds text[], p_limit integer, p_leases_from timestamp with time zone, p_from timestamp with time zone)
  returns TABLE(task_id bigint, tenant text, slot integer, due_at timestamp with time zone, more boolean)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 678254676c95488d736d1e863e9f9bd6
grant execute to escapement_dispatcher
comment Ends the expired leases and the expired waiting tasks of a queue, at most p_limit of each. This
includes paused tasks, and skips locked ones. Null slots or kinds mean all. It reads the leases from
p_leases_from on, and the others from p_from on. The first row has no task; its "more" says whether
tasks were left over. The other rows are the tasks that will be retried, if the login may claim them.
Expiry depends only on time, so it needs no grant.

If a task's rows or definitions make its transition fail, the task is quarantined with the reason.

function escapement.internal_record_sources(p_topics text[])
  returns TABLE(topic text, check_at timestamp with time zone, clock timestamp with time zone)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 8f51cfb9279cb27f75b724d61d568cad
grant execute to escapement_ingest
comment record_source_checks() with the database's time. From the first call on, the records of p_topics wait
for them, also those that an earlier release has stored.

function escapement.internal_record_target(p_content_type text, p_value bytea)
  returns text[]
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 8110e7e92a82d487a556fdf0cc8bcbbf
grant execute to PUBLIC
grant execute to escapement_operator
grant execute to escapement_reader
comment The topic and the key of a record, for people. A binary key is "base64:" and its Base64. It reads no
table, and views call it with their reader's rights.

function escapement.internal_records_read(p_topic text, p_topic_id uuid, p_partitions integer[], p_ends bigint[], p_at timestamp with time zone)
  returns boolean
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 175b5ca5e41300d173952de8e3da6533
grant execute to escapement_ingest
comment The caller has seen that a topic's partitions ended at the offsets p_ends, at the time p_at or later.
Returns whether ingest has reached them all, and then stores p_at.

function escapement.internal_refuse_topic(p_kind text, p_topic text, p_problem text, p_process text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 948708a9a5ed3dffa57cfc45029dafbf
grant execute to escapement_dispatcher
comment Stores that a record or a probe of p_process has found a topic refused. p_problem is a line of
PublishProblems. The time until the next probe doubles whenever a topic that seemed to work is refused
again. Dispatchers can have different rights, so a topic stays open while it works for another process.

function escapement.internal_refused_topics(p_kinds text[])
  returns TABLE(kind text, topic text, wait_micros bigint)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body b83048dabc13aef62b2475ca9be2af84
grant execute to escapement_dispatcher
comment The refused topics of some channels, those first that are to be probed next. A topic for which no
record waits is forgotten a minute after it was last refused or opened.

function escapement.internal_repeat_claim(p_owner text, p_tasks bigint[])
  returns SETOF escapement.task_lease
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body afb147254b30cd9726c986dd36cf0bc6
grant execute to escapement_dispatcher
comment Repeats the leases of a claim whose answer was lost; p_owner must have been unique to that claim. It
reports those that have expired since as released, because no attempt was started.

function escapement.internal_replace_task(p_source text, p_id text, p_kind text, p_value text, p_tenant text, p_subject text, p_due timestamp with time zone, p_delay interval, p_expires timestamp with time zone, p_ttl interval, p_traceparent text, p_baggage text, p_running text[])
  returns TABLE(state text, due_at timestamp with time zone, tenant text, kind text, subject text, data bytea, attempts integer, failure text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 080ca6439c729c649ac32904876a032c
grant execute to escapement_app
grant execute to escapement_operator
comment schedule_task() for an id that may be in use. The old task is cancelled, unless it has ended or
is in p_running. Those are the requests whose handler is making this call. The new request's id
then gets a random suffix. A counter would restart after retention, and could collide with a task
that still exists.

function escapement.internal_report_schedules(p_process uuid, p_sources text[], p_kinds text[], p_recurring boolean[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 5bf44bcb2fa118701904d6e26b1ffc37
grant execute to escapement_dispatcher
comment Stores which schedules a dispatcher declares, and pauses or resumes those of its sources.

function escapement.internal_report_worker(p_worker text, p_queue text, p_kinds text[], p_stop boolean)
  returns integer[]
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 1ca4f5d923b912481e45a59d84bcd1a0
grant execute to escapement_dispatcher
comment The work that worker_fetch() does every two seconds: it reports the worker. Returns
stale_sessions(), or null if it ran less than two seconds ago.

function escapement.internal_report_worker_schedules(p_worker text, p_queues text[], p_source text, p_kinds text[], p_recurring text[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 75a9adddc083152bbca8d3721c89e4da
grant execute to escapement_dispatcher
comment internal_report_schedules() for a worker. p_recurring are the kinds that have a schedule in its code,
also those that it leaves to other workers.

function escapement.internal_require_kafka_channel(p_name text)
  returns text
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body b3ad1afaa5804992e444122f11ffb7d8
grant execute to escapement_app
grant execute to escapement_operator
comment Returns p_name, or raises an error if no Kafka channel has this name.

function escapement.internal_reset_session(p_kept text[])
  returns void
  language plpgsql, volatile, parallel unsafe
  body a0b61612ffb606fd8ace329e1dd6691c
grant execute to escapement_dispatcher
comment Resets a handler's settings and drops its temporary tables. Then it applies the pairs of name and
value in p_kept. synchronous_commit stays unchanged for the coming commit.

"discard all" can't be used: it can't run in a transaction, and drops the prepared statements.
This function has the caller's rights and no settings of its own, because it resets both.

function escapement.internal_resume_records(p_keys bigint[], p_limit integer)
  returns TABLE(key bigint, queue text, task_id bigint, tenant text, slot integer, due_at timestamp with time zone)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 0ce041a411ab3bf5ad881f3405cbd604
grant execute to escapement_dispatcher
comment Makes the postponed records of some keys due, in order, at most p_limit for each key. Returns
these tasks. Also returns a row without a task for each key that has unpublished due records.

function escapement.internal_resume_topic(p_kind text, p_topic text, p_process text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 01ed8cdd63be3a19e6cd01a12b0e6420
grant execute to escapement_dispatcher
comment Stores that a probe has found nothing wrong with a topic, and releases its next records, in their order.

function escapement.internal_schedule_tasks(p_source text, p_ids text[], p_kinds text[], p_values text[], p_tenants text[], p_subjects text[] DEFAULT NULL::text[], p_due timestamp with time zone[] DEFAULT NULL::timestamp with time zone[], p_delays interval[] DEFAULT NULL::interval[], p_expires timestamp with time zone[] DEFAULT NULL::timestamp with time zone[], p_ttls interval[] DEFAULT NULL::interval[], p_traceparent text DEFAULT NULL::text, p_baggage text DEFAULT NULL::text, p_same bytea[] DEFAULT NULL::bytea[])
  returns TABLE(ord integer, differs boolean, state text, due_at timestamp with time zone, tenant text, kind text, subject text, data bytea, attempts integer, failure text)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 797e92346a6d7f0b03fe9df085fed3ba
grant execute to escapement_app
grant execute to escapement_operator
comment schedule_task() for up to 10,000 requests of one source and trace, with one insert. The n-th request has
the n-th element of each array, and its row has the ord n. A missing element is null. An id that is
repeated in the call is known from its second time on.

A known request "differs" unless it has the same kind, tenant, subject and bytes. Only then is its data
returned. If any request differs, the call enqueues nothing. Other bytes may still be the same data. If the
caller finds that, it repeats the call with the returned data in p_same.

function escapement.internal_send_wake_ups(p_lines text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 00eea8d870388072948ed013d2e901fb
grant execute to escapement_app
grant execute to escapement_dispatcher
grant execute to escapement_ingest
grant execute to escapement_operator
comment Sends wake-ups with this transaction's commit, unless a listener that doesn't read has half filled
the server's queue. A full queue would fail the commit.

function escapement.internal_state(t escapement.task)
  returns text
  language sql, stable, parallel safe
  RETURN CASE WHEN ((t).id IS NULL) THEN 'UNDECIDED'::text WHEN ((t).state >= 'DONE'::escapement.task_state) THEN ((t).state)::text WHEN ((t).state = 'CLAIMED'::escapement.task_state) THEN CASE WHEN ((t).lease_until = '9999-01-01 13:00:00+13'::timestamp with time zone) THEN 'UNFINALIZED'::text WHEN escapement.internal_task_is(t, 'marked'::text) THEN 'MARKED'::text WHEN ((t).cancel_requested AND ((t).action = 'RUN'::escapement.task_action)) THEN 'CANCELLING'::text ELSE 'CLAIMED'::text END WHEN (((t).key_hash IS NOT NULL) AND escapement.internal_task_is(t, 'replaced'::text)) THEN 'REPLACED'::text WHEN (((t).state = 'QUARANTINED'::escapement.task_state) OR ((t).due_at IS NOT NULL)) THEN ((t).state)::text WHEN ((t).state = 'UNKNOWN'::escapement.task_state) THEN 'PARKED'::text WHEN (((t).key_hash IS NULL) OR escapement.internal_task_is(t, 'deferred'::text)) THEN 'DEFERRED'::text ELSE 'FOLLOWER'::text END
grant execute to PUBLIC
grant execute to escapement_operator
grant execute to escapement_reader
comment The state of a task. It is that of its row, or one of these:
  UNDECIDED    the request has no task yet
  DEFERRED     scheduled, but waits until ingest has caught up
  FOLLOWER     scheduled, but waits for an earlier task of its key
  PARKED       uncertain, and waits for an operator
  REPLACED     cancelled by a newer request, which could not lock its row
  CANCELLING   its handler runs, but it will be cancelled whatever the handler reports
  MARKED       done, but not finalized yet
  UNFINALIZED  marked, and finalizing it has failed

It has no settings and no subqueries, so that it is inlined.

function escapement.internal_status(t escapement.task)
  returns text
  language sql, stable, parallel safe
  RETURN CASE escapement.internal_state(t) WHEN 'MARKED'::text THEN 'DONE'::text WHEN 'UNFINALIZED'::text THEN 'DONE'::text WHEN 'REPLACED'::text THEN 'CANCELLED'::text WHEN 'CLAIMED'::text THEN 'RUNNING'::text WHEN 'CANCELLING'::text THEN 'RUNNING'::text WHEN 'SCHEDULED'::text THEN CASE WHEN ((t).attempt > 0) THEN 'RETRYING'::text ELSE 'SCHEDULED'::text END WHEN 'UNKNOWN'::text THEN 'RETRYING'::text WHEN 'PARKED'::text THEN 'PARKED'::text ELSE ((t).state)::text END
grant execute to PUBLIC
grant execute to escapement_operator
grant execute to escapement_reader
comment internal_state() as the status of task_summaries.

function escapement.internal_sweep_marks(p_from timestamp with time zone)
  returns timestamp with time zone
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 1cbe91a3bb3c99153e90f7429a9e6c7b
grant execute to escapement_dispatcher
grant execute to escapement_ingest
grant execute to escapement_relay
comment Finalizes the marks that their dispatchers have left behind, and returns the next call's p_from.
Leases that ended before p_from are skipped, because an old snapshot keeps all former claims in
the index.

function escapement.internal_take_wake_ups()
  returns text
  language sql, volatile, parallel unsafe
  RETURN CASE WHEN (current_setting('escapement.wake_ups'::text, true) <> ''::text) THEN (current_setting('escapement.wake_ups'::text) || set_config('escapement.wake_ups'::text, ''::text, true)) ELSE ''::text END
grant execute to escapement_app
grant execute to escapement_dispatcher
grant execute to escapement_ingest
grant execute to escapement_operator
comment Returns this transaction's wake-ups, and leaves it to the caller to send them after the commit.

function escapement.internal_task_is(t escapement.task, p_what text)
  returns boolean
  language plpgsql, stable, parallel safe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c63f3d2362ddf538d7cb96f9394ece80
grant execute to PUBLIC
grant execute to escapement_operator
grant execute to escapement_reader
comment What other tables know about a task: whether it is 'marked', 'replaced' or 'deferred'. A view calls
functions with its reader's rights. So internal_state() can't read these tables, and everybody may call both.

function escapement.internal_tasks_of_claim(p_owner text, p_queue text, p_age_millis bigint)
  returns bigint[]
  language sql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body dd2d3a39982f252c9af0c2bc908153ea
grant execute to escapement_dispatcher
comment The tasks that a claim has leased, which was sent less than p_age_millis ago.

function escapement.internal_timeout_notes(p_tasks bigint[], p_attempts integer[])
  returns SETOF text
  language plpgsql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body ae31e4a34b06d8ffdc0371bc91b4c6cd
grant execute to escapement_dispatcher
comment What to say if running attempts don't end in time; one row for each, in order. It is null if the
attempt has ended, and for a handler until its timeout is about to end.

function escapement.internal_timers(p_queue text, p_slots integer[], p_kinds text[], p_channels text[], p_from timestamp with time zone, p_until timestamp with time zone, p_limit integer)
  returns TABLE(task_id bigint, tenant text, slot integer, wake_at timestamp with time zone, claimed boolean)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 9a8268ea5db310b3ecb970ff094e528d
grant execute to escapement_dispatcher
comment The times from p_from to p_until at which a dispatcher must wake up for some slots: the due times of
the tasks that it can run (see serves()) and the ends of leases. It returns the first p_limit, in
order, and only those of kinds that the login may claim. It leaves out paused tasks.

function escapement.internal_wake_waiters(p_tasks bigint[])
  returns boolean
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 7fe158a0212895ef925565bc3b75e78f
grant execute to escapement_dispatcher
comment Wakes those who wait for marked tasks, after the marks' commits. Returns whether anybody waits for any task.

function escapement.internal_worker_prefetch(p_worker text, p_queue text, p_limit integer, p_kinds text[], p_free integer)
  returns SETOF escapement.worker_task
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 310660424cbd2229749b5b24d7ca363c
grant execute to escapement_dispatcher
comment worker_fetch() for a worker that can start only p_free of the tasks at once. A crash costs the others a
try, so none of them may be on its last. If one is, the call leases only p_free tasks, and turns the
setting escapement.last_try on.

function escapement.internal_worker_tasks(p_worker text, p_queue text, p_limit integer, p_kinds text[], p_requests bigint DEFAULT NULL::bigint)
  returns SETOF escapement.worker_task
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_hashjoin=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 451ace4b6abc540dd46fd0cc29472165
grant execute to escapement_dispatcher
comment The part of worker_fetch() that finalizes marks, ends what has expired, advances keys, and claims.
Workers with the same login, queue and kinds share a cursor, so their names don't matter.

If tasks wait for a limit, the setting escapement.limit_wait has the milliseconds until it may have room.

With p_requests, the claim admits requests first, and so locks the budgets. Then it only claims from
their tasks and the cursor's lanes, and leaves the rest to the next fetch.

function escapement.is_configured(p_tenant text)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body bd2981e3da75f141f83c54a90b41c250

function escapement.is_declared(s escapement.schedule)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b9e859c1fb2464bc485418efe93003c5
comment Whether a running dispatcher declares a schedule. Null if that is unknown, because a dispatcher
has the handler but reports no schedules, as in 0.3.0.

function escapement.is_deferrable(r escapement.request)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ((((r).subject IS NOT NULL) AND ((r).source !~~ '%.later'::text)) OR (escapement.is_delayed((r).content_type) IS NOT TRUE))
comment A delayed record without an id can't be cancelled through its partition. One of the topic "later" has
only the bounded wait of R__record_sources.sql.

function escapement.is_delayed(content_type text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (content_type = 'application/vnd.escapement.delayed+json'::text)
comment Whether ingest has made a request from a record of one of the two delayed topics.

function escapement.is_delayed_record(p_source text, p_topic text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ((p_source = ('/'::text || p_topic)) AND ((p_topic ~~ '%.later'::text) OR (p_topic ~~ '%.delayed'::text)))
comment The same for a request of the topic p_topic that ingest may have refused, and so has no content type.

function escapement.is_failure(outcome text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (outcome = ANY (ARRAY['FAILED'::text, 'POISONED'::text, 'REFUSED'::text, 'REJECTED'::text, 'TIMEOUT'::text, 'IO_ERROR'::text, 'UNCLEAR'::text, 'QUERY_FAILED'::text, 'LEASE_EXPIRED'::text]))
comment Whether an attempt with this outcome has failed.

function escapement.is_final_obstacle(p_obstacle text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (p_obstacle = ANY (ARRAY['PREFERENCE_OFF'::text, 'TTL_EXPIRED'::text, 'KEY_EXPIRED'::text]))
comment Whether a claim ends or parks a task that has this obstacle.

function escapement.is_held(p_held escapement.lane[], p_tenant text, p_kind text, p_channel text)
  returns boolean
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 9bcc90c0b0f751ef896555e22ea1e6a0
comment Whether the tasks of a tenant, kind and channel are held. A null tenant asks about all tenants.

function escapement.is_held_open(p_task bigint, p_queue text, p_kind text, p_channel text, p_due timestamp with time zone)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 8f724a36d21828fbba74ee7dfc6477ab
comment Whether a transaction that began more than a second ago has locked a task; a claim ends sooner.
Without p_task, it examines a waiting task with this route and due time. It takes no lock itself.

function escapement.is_json_event(content_type text)
  returns boolean
  language sql, immutable, parallel unsafe
  RETURN ((content_type ~* '^\s*application/cloudevents\+json'::text) IS TRUE)
comment Whether a value of this content type is a whole event: the structured mode.

function escapement.is_late(issued bigint, due bigint, now bigint)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((due > issued) AND ((due <= now) OR (((now - issued) > 1000000) AND (due < ((now + 300000000) + (10 * (now - issued))))))) OR ((issued > (now + 1000000)) AND (due <> issued) AND (due < (issued + 300000000))))
comment Whether a delayed request is decided so late that it could be due before ingest has caught up.
Deferring tasks that are due much later would only slow ingest down. Times are in microseconds.

Without settings of its own, so that it can be inlined.

function escapement.is_missed(t escapement.task, s escapement.schedule, p_now timestamp with time zone)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 275454e4d4b9fac9a21c03e1407a4b0d
comment Whether a task is a missed occurrence that has not started. A release with a detail, such as a
snooze, counts as a start. Under LATEST, the first occurrence is not missed while other tasks of
its key wait behind it. Its successor would go to the end of the key, so a busy key would never
run an occurrence.

function escapement.is_named(p_names escapement.scope_names, p_queue text, p_tenant text, p_kind text, p_channel text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((p_queue = ANY ((p_names).queues)) OR (p_tenant = ANY ((p_names).tenants)) OR (p_kind = ANY ((p_names).kinds)) OR (p_channel = ANY ((p_names).channels))) IS TRUE)
comment Whether one of a task's names is among p_names. A null tenant asks about the whole route.

function escapement.is_occurrence(event_id text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (event_id ~~ '%:__Z'::text)
comment Whether a schedule's request is an occurrence, judging by its id. The ids of run_schedule() have
microseconds.

function escapement.is_open_lane(f escapement.claim_filter, p_tenant text, p_kind text, p_channel text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (escapement.serves(p_kind, p_channel, (f).kinds, (f).channels, (p_channel <> ALL ((f).external))) AND (NOT escapement.is_named((f).pauses, (f).queue, p_tenant, p_kind, p_channel)))
comment Whether a lane is not paused and the caller can run its tasks. Rights are checked separately.

function escapement.is_own_topic(topic text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (topic ~ '^(__|escapement\.|escapement-views-)'::text)
comment Kafka's topics, and Escapement's with the default prefix. Ingest and dispatchers check any other prefix.

function escapement.is_own_write(p_xmin xid)
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 89dd8b4fbb28ed9d3a197b203f349aa6
comment Whether this transaction or one of its savepoints has written a visible row with this xmin.

function escapement.is_past(id text, prefix text)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ("left"(id, length(prefix)) > (prefix || 'zzzzzzzz'::text))
comment Whether no id from this one on can begin with a prefix.

function escapement.is_paused(p_queue text, p_tenant text, p_kind text, p_channel text, p_paused text[])
  returns boolean
  language sql, immutable, parallel safe
  RETURN (p_paused && ARRAY[('queue '::text || p_queue), ('tenant '::text || p_tenant), ('kind '::text || p_kind), ('channel '::text || p_channel)])
comment Whether a task must not be claimed. p_paused has an element like 'kind mail' for each pause.

function escapement.is_record_for(t escapement.task, p_topic text, p_key text)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 1c608030dcc2962dad768fa513693eda
comment Whether a task is a record for a topic, or a prefix followed by *, and has a target key. Null matches
any. A key in the form of internal_record_target() stands for its bytes too.

function escapement.is_replaceable(t escapement.task)
  returns boolean
  language sql, stable, parallel unsafe
  RETURN (((t).state < 'DONE'::escapement.task_state) AND (NOT (t).uncertain) AND (((t).state = 'QUARANTINED'::escapement.task_state) OR (((t).state = 'SCHEDULED'::escapement.task_state) AND ((t).record_due IS NOT NULL)) OR (NOT escapement.was_claimed(t))))

function escapement.is_replaced(t escapement.task)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body bb9ba6581860ba4cf199339226fabd01
comment Whether a task was replaced while another transaction had locked it. It counts as cancelled.

function escapement.is_resent(p_event_id text, p_partition integer, p_offset bigint)
  returns boolean
  language sql, stable, parallel safe
  RETURN (NOT starts_with((p_event_id || '-'::text), concat(p_partition, '-', p_offset, '-')))
comment Whether a record is a dead letter that was sent again. It has the id and the time of its original.

function escapement.is_restricted(p_right text)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 16d12b72a02dfacba431da068eb3b674
comment Whether the session's login needs grants for a right: 'enqueue', 'claim' or 'read'. A login is
restricted once it, or one of its roles, has had a kind grant. Operators and ingest are never
restricted, and readers are not restricted for reading.

function escapement.is_sent_after(p_one bigint[], p_other bigint[])
  returns boolean
  language sql, immutable, parallel safe
  RETURN CASE WHEN ((p_one)[1] = (p_other)[1]) THEN ((p_one)[2] > (p_other)[2]) ELSE (ROW((p_one)[3], (p_one)[2]) > ROW((p_other)[3], (p_other)[2])) END
comment Compares two origins. Within a partition the offsets decide, because timestamps can be equal.

function escapement.is_stale(s escapement.schedule, now timestamp with time zone)
  returns boolean
  language sql, stable, parallel unsafe
  RETURN ((((s).missed <> 'ALL'::text) AND ((s).next_at <= now) AND ((s).fault IS NULL)) OR (((s).missed = 'NONE'::text) AND (((s).last_at + escapement.grace()) <= now)))
comment Whether a schedule's policy now drops the occurrences that have not started.

function escapement.is_withdrawn(p_task bigint)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body d291d17a5a3bb4af383a047592bbfe9b
comment Whether a failed task was cancelled, or a record was replaced.

function escapement.is_withheld(key_hash uuid, state escapement.task_state, due_at timestamp with time zone)
  returns boolean
  language sql, immutable, parallel safe
  RETURN ((key_hash IS NOT NULL) AND (state = 'SCHEDULED'::escapement.task_state) AND (due_at IS NULL))
comment Whether a task has a key and is scheduled without a due time. Such tasks are counted as timers of
the minute 'infinity'; see R__timer_counts.sql.

function escapement.is_worth_choosing(t escapement.task, p_max_lost integer)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 63663a246ccea451780353047b41205b
comment Whether a read need not pass over a due task. It passes over those that lease_tasks() would refuse,
and with p_max_lost those that have lost more leases in a row, or their last spare try.

function escapement.iso(p_time timestamp with time zone)
  returns text
  language sql, stable, parallel unsafe
  RETURN to_char((p_time AT TIME ZONE 'UTC'::text), 'YYYY-MM-DD"T"HH24:MI:SS"Z"'::text)
comment Formats a time as ISO 8601 in UTC. The ids of occurrences contain this format.

function escapement.keep_lanes(p_queue text, p_lanes escapement.due_lane[], p_most integer, p_routes escapement.due_lane[], p_limited boolean, p_from timestamp with time zone, p_waits escapement.limit_waiter[], p_waiters integer, OUT kept escapement.due_lane[])
  returns escapement.due_lane[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 89ce86529552a2a797d9674d00a0fc29
comment Returns the lanes that stay in a cursor, and stores the others. All stay if they are at most p_most
and no lane of p_routes waits for its turn. Otherwise only new lanes and whole routes stay. Beside
stored lanes, those that wait for a limit are stored too. A tenant keeps its turn until it has got
as many tasks as its weight. p_waits says since when tenants have waited for their limits. Permits are
kept for at most p_waiters lanes, so that a slow caller does not hold up all tenants.

function escapement.kept_permits(s escapement.limit_state, p_waiter text, p_waits escapement.limit_waiter[] DEFAULT NULL::escapement.limit_waiter[])
  returns integer
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 0c496469fa622ddc468149d31e25692e
comment How many permits are kept for other dispatchers. A dispatcher whose task has just ended is always
the first to ask again, so the others could starve. One permit is therefore kept for each
dispatcher that has been refused for a second. A tenant's limit also keeps one for a stored lane that has
waited for a second, unless another limit blocks it. p_waits says since when the caller's own lanes wait.

function escapement.key_figures()
  returns TABLE(metric text, help text, labels text[], value double precision)
  language sql, stable, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c08a51143841a66ed10d5caf316b64dc
comment The rows of figures() about keys.

function escapement.key_of(k escapement.kind, tenant text, subject text)
  returns uuid
  language sql, stable, parallel safe
  RETURN CASE WHEN (((k).key_mode IS NOT NULL) AND (subject IS NOT NULL)) THEN escapement.hash_key(concat_ws(chr(1), tenant, escapement.key_space_of(k), subject)) ELSE NULL::uuid END
comment The key of a request of the kind k; null if it has none.

function escapement.key_predecessors(p_key uuid, p_kind text)
  returns TABLE(t escapement.task, waits_since timestamp with time zone)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT x.t, k.waits_since FROM ((( SELECT keyed_task.task_id, keyed_task.waits_since FROM escapement.keyed_task WHERE ((keyed_task.key_hash = key_predecessors.p_key) AND (keyed_task.kind = key_predecessors.p_kind) AND (keyed_task."position" >= GREATEST(( SELECT h."position" FROM escapement.head_of(key_predecessors.p_key) h(task_id, key_hash, "position", due_at, head_since, next_due_at, kind, waits_since)), (0)::bigint))) ORDER BY keyed_task."position" DESC) UNION ALL ( SELECT keyed_task.task_id, keyed_task.waits_since FROM escapement.keyed_task WHERE ((keyed_task.key_hash = key_predecessors.p_key) AND (keyed_task.kind = key_predecessors.p_kind) AND (keyed_task."position" < 0)) ORDER BY keyed_task."position" LIMIT 1)) k CROSS JOIN LATERAL ( SELECT t.*::escapement.task AS t FROM escapement.task t WHERE (t.id = k.task_id) OFFSET 0) x) WHERE (((x.t).state <> 'CANCELLED'::escapement.task_state) AND (NOT escapement.is_replaced(x.t))); END
comment The latest tasks of a key and kind that are not cancelled. The first row is the predecessor of a
new request.

function escapement.key_problems()
  returns TABLE(problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c0f484ded66860857a960f2e116fccc4
comment The rows of problems() about keys: one for each kind, from the 1,000 keys that are blocked longest.
A head that runs or is due blocks its key too, but that is normal, or is reported as late work.

function escapement.key_space_of(k escapement.kind)
  returns text
  language sql, immutable, parallel safe
  RETURN CASE WHEN ((k).key_mode IS NOT NULL) THEN COALESCE((k).key_space, (k).key_group, (k).name) ELSE NULL::text END
comment Kinds with the same key space share their keys. A key space is the name of the kind's group. If
several groups have that name, chr(2) and a suffix follow. Null without a key mode.

function escapement.key_violations()
  returns TABLE(invariant text, detail text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body ef3b7870c8b1be6588e022e697f6fb21
comment The rows of audit() about keys.

function escapement.key_wait(t escapement.task)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 5322a9c89b60929faceda12d20a9f448
comment What a follower waits for, for history(). The head may be another application's, so only its
number is named.

function escapement.kind_timeout_note(p_kind text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 669049619ff0a478f66851d5bea818d8
comment Names the timeout of a kind, and where it is set.

function escapement.kinds_with_right(p_right text, p_kinds text[] DEFAULT NULL::text[])
  returns text[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 0d1a03d67756833d3a751db34fad3215
comment The kinds of p_kinds for which the session's login has a right. A null p_kinds means all kinds.
The result is null only if p_kinds is null and the login is not restricted.

function escapement.known_claims(p_tasks bigint[], p_attempts integer[], p_claimed_at timestamp with time zone[])
  returns bigint[]
  language plpgsql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body bfda699ab1cbe35962fdb135cc284151
grant execute to escapement_dispatcher
comment p_tasks, with null for each attempt that was not claimed at the given time. A null time is not
checked. After a failover or a restore that has lost commits, the same task id and attempt number
can belong to another claim, even for another request. The result can't change later, so it needs
no lock.

function escapement.lack_of_kafka(p_feature text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 1bc84e77b6407fe6b8a6d7984184f2c3
comment Null if the ledger uses Kafka. Otherwise why p_feature is refused, as in the Java class KafkaMode.

function escapement.lane_limits(p_lanes escapement.lane_cursor[])
  returns jsonb
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 37380148c12f95f036c0295b72965416
comment The ids of the limits of some lanes, by names like 'kind mail'.

function escapement.lane_of(p_scope text, p_name text)
  returns escapement.lane
  language sql, immutable, parallel safe
  RETURN ROW(CASE WHEN (p_scope = 'tenant'::text) THEN p_name ELSE NULL::text END, CASE WHEN (p_scope = 'kind'::text) THEN p_name ELSE NULL::text END, CASE WHEN (p_scope = 'channel'::text) THEN p_name ELSE NULL::text END)::escapement.lane
comment The tasks of a kind, channel or tenant; all tasks for another scope.

function escapement.lane_tasks(p_queue text, p_slots integer[], p_lane escapement.lane, p_limited escapement.lane[], p_until timestamp with time zone, p_limit integer, p_after text)
  returns TABLE(task_id bigint, tenant text, slot integer, due_at timestamp with time zone, more boolean, next_after text)
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body c9dcbb5abb9c555182ce446e12b2a72d
grant execute to escapement_dispatcher
comment The next tasks of one lane in some slots that are due by p_until, at most p_limit. It serves a
dispatcher that excludes the lane from horizon(). p_lane has a kind and a channel. Without a
tenant it is a whole route: all tenants get a share as in read_routes(), except for the lanes in
p_limited.

The first row has no task. It says whether there are more, and has the next_after of read_routes().

function escapement.lanes_of(p_tasks bigint[])
  returns TABLE(task_id bigint, kind text, channel text)
  language sql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 5ecc371dfc7fbb048eee8369d0784e72
grant execute to escapement_dispatcher
comment The routes of tasks, for dispatchers that limit concurrency by kind or channel. It omits tasks
that do not exist or that the login may not claim.

function escapement.lanes_of_routes(f escapement.claim_filter, p_after timestamp with time zone, p_until timestamp with time zone, p_limit integer, p_with_ties integer, OUT lanes escapement.due_lane[], OUT cut_at timestamp with time zone)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body bb094d5f52535a78dbf30a2a942f4c64
comment The lanes of the first p_limit tasks of each route that became due after p_after and by p_until.
It reads up to p_with_ties tasks if further ones have the same due time as the last.

function escapement.lanes_of_tenants(f escapement.claim_filter, p_tenants text[], p_since bigint[])
  returns escapement.due_lane[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body c3dc2ad1a9e5bce3999c150cbe1d69db
comment The lanes of some tenants with tasks that are due from p_since on, which has a time for each tenant.
Costs one index look-up per route, and one per tenant and route with such tasks.

function escapement.late_check(s escapement.schedule, predecessor text, now timestamp with time zone)
  returns timestamp with time zone
  language sql, stable, parallel unsafe
  RETURN CASE WHEN ((s).missed <> 'NONE'::text) THEN NULL::timestamp with time zone WHEN (((s).last_at + escapement.grace()) > now) THEN ((s).last_at + escapement.grace()) WHEN (predecessor IS NOT NULL) THEN (now + escapement.grace()) ELSE NULL::timestamp with time zone END
comment When the policy NONE next looks for a late occurrence. A claimed one may still be released unstarted.

function escapement.later_record(p_key uuid, p_topic_id uuid, p_partition integer, p_offset bigint, p_issued bigint)
  returns SETOF escapement.latest_record
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT l.key_hash, l.topic_id, l.partition, l."offset", l.source, l.event_id, l.issued, l.replaced, l.pending, l.seen_at FROM escapement.latest_record l WHERE ((l.key_hash = later_record.p_key) AND (NOT l.pending) AND CASE WHEN ((l.topic_id = later_record.p_topic_id) AND (l.partition = later_record.p_partition)) THEN (l."offset" > later_record.p_offset) ELSE (l.issued > later_record.p_issued) END) LIMIT 1; END
comment The known record that was sent after one with the same id. Within a partition the offsets decide,
and otherwise the timestamps.

function escapement.lease_of(t escapement.task, p_routing text, p_timeout interval)
  returns TABLE(task_id bigint, attempt integer, tenant text, kind text, channel text, slot integer, action escapement.task_action, uncertain boolean, address text, lease_micros bigint, timeout_micros bigint, due_at timestamp with time zone, claimed_at timestamp with time zone, tries_left integer, idempotency_key text, namespace text, event_id text, subject text, content_type text, value bytea, accepted_at timestamp with time zone, traceparent text, baggage text)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT (lease_of.t).id AS id, (lease_of.t).attempt AS attempt, (lease_of.t).tenant AS tenant, (lease_of.t).kind AS kind, (lease_of.t).channel AS channel, ((lease_of.t).slot)::integer AS slot, (lease_of.t).action AS action, (lease_of.t).uncertain AS uncertain, CASE WHEN (lease_of.p_routing = 'PREFERENCE'::text) THEN (escapement.preference_of(i.id, (lease_of.t).channel)).address WHEN ((lease_of.t).record_due IS NOT NULL) THEN escapement.record_address((lease_of.t).id, (lease_of.t).action, (lease_of.t).record_key, (lease_of.t).record_due) ELSE NULL::text END AS "case", ((date_part('epoch'::text, ((lease_of.t).lease_until - (lease_of.t).claimed_at)) * (1000000)::double precision))::bigint AS int8, ((date_part('epoch'::text, lease_of.p_timeout) * (1000000)::double precision))::bigint AS int8, (lease_of.t).due_at AS due_at, (lease_of.t).claimed_at AS claimed_at, (lease_of.t).tries_left AS tries_left, CASE WHEN (i.retry_key IS NOT NULL) THEN i.retry_key WHEN ((lease_of.t).id <= ( SELECT ledger.last_format1_task FROM escapement.ledger)) THEN ((( SELECT ledger.id FROM escapement.ledger) || '-'::text) || (lease_of.t).id) ELSE escapement.idempotency_key(( SELECT ledger.id FROM escapement.ledger), i.namespace, i.event_id, i.issued_at, (lease_of.t).channel) END AS idempotency_key, i.namespace, i.event_id, i.subject, i.content_type, i.value, i.accepted_at, i.traceparent, i.baggage FROM escapement.intent i WHERE (i.id = (lease_of.t).intent_id) OFFSET 0; END
comment The lease of a claimed task, with the columns of the type task_lease. It is inlined. During an
upgrade, the type can have more columns. "return query" would then fail, so callers use a loop.
p_timeout is the channel's, or the kind's if the channel is transactional.

function escapement.lease_tasks(p_owner text, p_waiter text, p_tasks bigint[], p_kinds text[], p_channels text[], p_pauses escapement.scope_names, p_max_lost integer, p_limit integer, p_worker boolean DEFAULT false, p_waits escapement.limit_waiter[] DEFAULT NULL::escapement.limit_waiter[])
  returns TABLE(leased escapement.task_lease, refused escapement.claim_refusal)
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=on
  set enable_sort=on
  set search_path=escapement, pg_temp
  body 1973e181d44f4c8ff8c0b31fa2b78784
comment Leases tasks that the login may claim; no other function does. Each existing task gets a row with
either its lease or one of these reasons:
  NOT_DUE        due_at says when the task is due, or when to ask again if a cancellation or
                 another command for it is stored and not executed yet
  PAUSED
  LIMITED        the limit of its kind, channel or tenant (limit_scope) has no room or is locked;
                 ask again in retry_micros
  SETTLED        the claim ended or parked the task itself: it had expired, the recipient has
                 switched the channel off, or the provider may have forgotten the idempotency key.
                 Or it deferred a record of a refused topic
  SUSPECT        it has lost more than p_max_lost leases in a row. It can lose spare_tries more
                 without being given up or parked
  NOT_CLAIMABLE  locked, claimed, parked, quarantined, ended, or of another kind or channel

p_waiter names the caller in all its calls, so that limits can keep a permit for it. Limits serve
p_tasks in order. With p_limit, at most that many tasks are leased or settled, and the other tasks
may get no row. A p_worker, or a caller without p_waiter, may keep its transaction open.

function escapement.limit_backlogs()
  returns TABLE(state escapement.limit_state, due_since timestamp with time zone)
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 0e926a04b9ae5d76ab8b09a309675a93
comment The reached limits for which due tasks wait, at most a hundred, and the due time of the oldest task.
Costs one index look-up per reached limit and route.

function escapement.limit_figures()
  returns TABLE(metric text, help text, labels text[], value double precision)
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 67d69e7b38ce8cda148af98d175e125c
comment The rows of figures() about limits.

function escapement.limit_idle()
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 62709e1e5e2102cd85c1614160dfae7f
comment Lets the server end the session if this transaction is idle for 10 seconds. Functions that people
call use it if they hold locks until the commit, so that a forgotten commit does not block
others.

function escapement.limit_open_claim(p_tasks bigint[], p_limited boolean)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 1fc7b7da2c57edaef022c4ac1ad453b9
comment A worker that hangs before its commit must not keep a limit locked after its leases have ended.
So a transaction that has taken a permit may be idle only for its longest lease. A transaction
that has claimed an external call is exempt, because a rollback would erase the only record of
that call.

function escapement.limit_problems()
  returns TABLE(problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b23eabe5d41b240297eef2210d3449b2
comment The rows of problems() about limits.

function escapement.limit_retry(s escapement.limit_state, p_kept integer)
  returns double precision
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 86e1bf0e639c0b462a41c39c3cdde9d0
comment The seconds after which a refused dispatcher should ask again, if p_kept permits are kept for
others. The delay grows with the time since the last permit was taken: such tasks run long, so a
late start matters less.

function escapement.limit_text(s escapement.limit_state)
  returns text
  language sql, stable, parallel unsafe
  RETURN format('the limit of %s %s (%s)'::text, (s).scope, (s).name, concat_ws(', '::text, ((s).concurrency || ' at once'::text), (((s).rate || ' per '::text) || (s).per)))
comment A limit in words, like "the limit of kind sms (5 at once, 100 per 00:00:01)".

function escapement.limit_violations()
  returns TABLE(invariant text, detail text)
  language sql, stable, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 575eb52c573282cb62046d3a331443fb
comment The rows of audit() about limits. After a limit was set or lowered, more tasks than its
concurrency may run, but none of them may have been claimed since. This is checked once the
limit's list of tasks is complete.

function escapement.limit_wait(t escapement.task)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 4fc8cad797f5b6d3f6b8c0ed6ddcd1f4
comment Why a due task waits, for history(); null unless one of its limits is reached.

function escapement.list_ranges(p_section text, f escapement.task_filter)
  returns SETOF escapement.list_range
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 23da1490ccf1b130880d1e3792034f18
comment The ranges of a section that can hold matching tasks.

function escapement.list_sections(f escapement.task_filter, p_topic text, p_subject text, p_resumed text)
  returns text[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 7bc81eb2723ecdbd23a5ab16d82f5f36
comment The sections that hold the tasks of a filter, in the order in which they are listed. p_resumed is the
section in which an earlier page has ended.

function escapement.listed_kinds(p_source text, p_kinds text[])
  returns text[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b3a23f821c0bd1628537565c4e905d4a
comment The kinds that a list reads, in their order. A null p_kinds means all that the login may read. Otherwise
one of them must exist: the others may be former names that this ledger has never had.

function escapement.local_channels()
  returns text[]
  language sql, stable, parallel unsafe
  set enable_seqscan=on
  set search_path=escapement, pg_temp
  body bcaaa8f27bd9f2b300f7522ad57f914b
comment The transactional channels.

function escapement.lock_budgets()
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body ca6d2972efdae9e6aef2774cbddd3146
comment Locks the budgets. Every change of a budget holds the lock on the global row. That row may get a
new generation while the caller waits, hence the loop.

function escapement.lock_channel(p_name text)
  returns void
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 263251040dabb0993d04fac0e0ef9c4b
comment Locks a channel. Call it before reading a channel in order to change it. It waits for changes of
the channel's kinds.

function escapement.lock_kind(p_name text, p_channels text[] DEFAULT NULL::text[])
  returns void
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body d9fd482c179ba2443718c3b69242c608
comment Locks a kind. Call it before reading a kind in order to change it. It also keeps the kind's
channels and p_channels from changing.

function escapement.lock_limit(p_seen escapement.limit_state, OUT s escapement.limit_state)
  returns escapement.limit_state
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2a9b650350f98426294a0c2aac96ad49
comment Locks a limit and reads it again. Null if another transaction has locked or cleared it.

function escapement.lock_name(p_scope text, p_name text)
  returns void
  language sql, volatile, parallel unsafe
  RETURN pg_advisory_xact_lock(hashtextextended(((('escapement '::text || p_scope) || ' '::text) || p_name), (0)::bigint))
comment Locks a name, which may not exist yet, until the transaction ends. Null locks nothing.

function escapement.lock_newest_id(p_source text, p_id text)
  returns text
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body afd667e8d954b5aead7499b19e899966
comment Like newest_id(), but locks the result until the commit. An id that was never reused has no row
to lock, so check it again after waiting for its request.

function escapement.lock_oldest(f escapement.claim_filter, l escapement.due_lane, p_limit integer, p_chosen bigint[], p_limited boolean, OUT tasks bigint[], OUT since timestamp with time zone)
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body b6ff0f2c3c91338d666d55ac0791c24f
comment Locks the oldest tasks of a whole route, and returns where to continue. A backlog of thousands of
tenants is read much faster in this order than lane by lane. That is fair only while three in four
tasks are of different tenants that are neither paused nor limited. Otherwise it returns nothing.

function escapement.lock_predecessor(p_task bigint)
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 6a535594876f712f25af255970b2b21f
comment Locks a task in order to replace it. Returns false if another transaction is changing it, and null
if it can't be replaced.

function escapement.lock_request(p_source text, p_id text, p_tenant text, OUT undecided tid[], OUT tasks bigint[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 52a32bdc85b581876373cc3e56c16d2f
comment Locks the enqueued requests and the tasks with a source and id. "undecided" has the ctids of the
requests that are not replays of an accepted one.

function escapement.lock_schedule(p_source text, p_name text)
  returns escapement.schedule
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 9c88630f0e9130f9328ded5ba7492b1f
comment Locks a schedule that the session's login may change. All fields are null if there is none.

function escapement.lock_stuck(p_action text, p_state escapement.task_state, p_kind text, p_channel text, p_outcome text, p_failure text, p_limit integer)
  returns TABLE(id bigint, attempt integer, free boolean)
  language plpgsql, volatile, parallel unsafe
  set plan_cache_mode=force_custom_plan
  set search_path=escapement, pg_temp
  body 832ef0ab2c64e4921f1a083e335a7458
comment The first p_limit quarantined or parked tasks that match; null matches anything. It locks those
that are free. A task is free if no other transaction has locked it and no stored command waits
for it.

function escapement.lock_task(p_task bigint, OUT t escapement.task)
  returns escapement.task
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 7f32c5f842d0ee14e19dcfce45db6854
comment Locks a task and returns it. A marked task is returned as DONE. If the mark is visible already,
the task is not locked: the mark is final, and a lock would delay finalizing it.

function escapement.log_snapshot()
  returns boolean
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 1051ee3686945311932f416d1f67a9bb
grant execute to escapement_relay
comment Writes a record of the running transactions to the WAL, if possible. A replication slot releases
WAL only up to such a record, and the server writes one only every 15 seconds, which is too rare
under load. Returns false on PostgreSQL 15, which has no function for it, and if the owner of
this function lacks the right.

function escapement.login_memberships()
  returns name[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b1a0b94fba3d218771b2646e30b27ddd
comment The roles that the session's login is a member of, directly or not.

function escapement.longest_read_wait()
  returns interval
  language sql, immutable, parallel safe
  RETURN '00:05:00'::interval
comment How long a due record waits for ingest at most.

function escapement.look_up_keys(p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 7597700fc7238070fc775102a3943ee4
comment Adds what fit_requests() needs to the verdicts of undecided requests with keys. The first request
of each key and replacing kind gets the stored predecessors.

function escapement.lost_leases(p_task bigint)
  returns integer
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 6c1fdca75077d29cb09886919da272c5
comment How many leases of a task have expired without a report, since a handler or call last reported a
result. The task may have killed its process that many times.

function escapement.match_stored_lanes(p_queue text, p_found escapement.due_lane[], p_from timestamp with time zone, OUT new_lanes escapement.due_lane[], OUT waiting escapement.due_lane[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body be0b7455a89ef3989874b9677c6ada10
comment Splits found lanes into new ones, oldest first, and stored ones whose turn has come. A stored lane
keeps its turn, and goes back to the task that was found. If the end of a task has not woken its
tenant's lanes, because they were locked, that happens now.

function escapement.matching_entries(p_entries escapement.list_entry[], p_section text, f escapement.task_filter, p_topic text, p_target_keys boolean, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set plan_cache_mode=force_custom_plan
  set search_path=escapement, pg_temp
  body 47109f18d15a36c9f8bcb4e553ba6c97
comment The first p_limit of some entries of a section whose tasks match a filter.

function escapement.matching_minute(r escapement.recurrence, p_from timestamp without time zone, p_end date, p_step integer)
  returns timestamp without time zone
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body eb0f4860470353322e4a5ec919964296
comment The first matching local minute from p_from on; null if there is none until p_end.

function escapement.may_complete(t escapement.task, p_attempt integer, p_claimed_at timestamp with time zone, p_now timestamp with time zone)
  returns boolean
  language sql, stable, parallel unsafe
  RETURN (((t).attempt = p_attempt) AND ((t).action = 'RUN'::escapement.task_action) AND ((t).lease_until > p_now) AND (NOT (t).cancel_requested) AND ((t).claimed_at = COALESCE(p_claimed_at, (t).claimed_at)))
comment The fence of a completion. Without settings of its own, so that it is inlined.

function escapement.may_rewind(c escapement.claim_cursor, p_now timestamp with time zone)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((p_now >= (c).rewound_at) AND (p_now <= (c).rewind_at)) IS NOT TRUE)

function escapement.may_use_kind(p_right text, p_kind text)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body e4f7a3ad887b7b3631a67074d7eb9cd2
comment has_right(), but it first tries the usual ways to have all rights. Each table that a statement names
costs time, even if it is not read. So each way has a small statement of its own.

function escapement.may_use_source(p_source text)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 30d749643c600cee9fc775cb17a271e0
comment Whether this session's login may use a source: operators and ingest may use any, applications
those that grant_source() or setup_application() allowed.

function escapement.merged_entries(p_section text, f escapement.task_filter, a escapement.list_entry, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 8dbbee534c954d5f097af78b6d8ce50e
comment The first p_limit entries of a section after the entry a. The ranges are read in the order of their
first entries, each only as far as it can still improve the result.

function escapement.merged_lanes(p_lanes escapement.due_lane[])
  returns SETOF escapement.due_lane
  language sql, immutable, parallel unsafe
  BEGIN ATOMIC SELECT unnest.tenant, unnest.kind, unnest.channel, min(unnest.since) AS min, max(unnest.turn) AS max, (sum(unnest.served))::integer AS sum, max(unnest.limit_scope) AS max, max(unnest.retry_at) AS max, NULL::bigint AS int8 FROM unnest(merged_lanes.p_lanes) unnest(tenant, kind, channel, since, turn, served, limit_scope, retry_at, task) GROUP BY unnest.tenant, unnest.kind, unnest.channel; END
comment Merges the duplicates of each lane. It is inlined.

function escapement.micros_until(p_at timestamp with time zone)
  returns bigint
  language sql, volatile, parallel unsafe
  RETURN (GREATEST((0)::double precision, (date_part('epoch'::text, (p_at - clock_timestamp())) * (1000000)::double precision)))::bigint
comment The time that is left until p_at; 0 if it has passed or is null.

function escapement.minute_of(p_time timestamp with time zone)
  returns timestamp with time zone
  language sql, immutable, parallel safe
  RETURN date_bin('00:01:00'::interval, p_time, '1970-01-01 12:00:00+12'::timestamp with time zone)
comment Without settings of its own, so that it can be inlined.

function escapement.move_position(p_topic_id uuid, p_partition integer, p_expected bigint, p_position bigint, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body c913dbc5f309f88ce528c4c1a22ae17d
grant execute to escapement_operator
comment Moves the position of a partition whose log does not match it, for example after records were
lost. Undecided records before the new position are skipped. Decided records after it are decided
again.
p_expected is the position that the caller has seen.
Returns MOVED, STALE (the position has changed since) or NOT_FOUND.

function escapement.move_schedule(p_source text, p_name text, p_done_until timestamp with time zone)
  returns void
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body ce8ad6bc132371f76adc9d4005978116
comment Makes a locked schedule continue after the instant p_done_until. A paused schedule gets no next
occurrence.

function escapement.must_skip_lanes(p_queue text, p_kinds text[], p_channels text[], p_without text[] DEFAULT '{}'::text[])
  returns boolean
  language plpgsql, stable, parallel unsafe
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 22739b682d0bdb3182e2671cce6e206c
comment Whether a scan of a queue's slots could find tasks that it must skip, because they are paused or
the worker can't run them. If so, due_routes() says whether any of them are due.

function escapement.namespace_of(p_request escapement.enqueued)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 2fb20b128b3e07ede3430d51986c6e24
comment The namespace of an enqueued request's identity.

function escapement.need_no_lanes(f escapement.claim_filter, p_room escapement.claim_room, p_tasks bigint[])
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 34b7ba4b0727a4751cbaa63703d3c55c
comment Whether a claim can lease just these tasks, without reading their lanes: all are due for the first
time, the caller can run them and has room, and the ledger has no pause and no limit.

function escapement.new_enqueued(p_since pg_snapshot, p_limit integer)
  returns TABLE(row_id tid, xact bigint)
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 82ef60f15136b941af46348a422f510f
comment The first requests that were committed after a snapshot and do not wait for room.

function escapement.new_lane(p_tenant text, p_kind text, p_channel text, p_since timestamp with time zone, p_turn timestamp with time zone DEFAULT NULL::timestamp with time zone, p_served integer DEFAULT 0, p_task bigint DEFAULT NULL::bigint)
  returns escapement.due_lane
  language sql, immutable, parallel safe
  RETURN ROW(p_tenant, p_kind, p_channel, p_since, p_turn, p_served, NULL::text, NULL::timestamp with time zone, p_task)::escapement.due_lane

function escapement.newest_id(p_source text, p_id text)
  returns text
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 74bf9517295bf90d7a0de06b7305e599
comment The id of the request that an application's id stands for.

function escapement.next_tenants(p_waiting boolean, p_limit integer, p_from bigint)
  returns text[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 4d9648748dcb07b2536d5f11666173f7
comment The next tenants with new or with waiting requests, in round-robin order. All new requests are
from the transaction p_from or later ones.

function escapement.next_transactions(p_tenant text, p_from bigint, p_limit integer)
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 4fe23995efd0f1b2a72a7c0c4f842eb8
comment The first transactions from p_from on that have new requests of a tenant.

function escapement.next_turns(f escapement.claim_filter, p_routes escapement.due_lane[], p_lanes escapement.due_lane[], p_waiting escapement.due_lane[], p_room escapement.claim_room, p_limited boolean, p_full escapement.claim_refusal[], p_least integer, p_most integer, p_from timestamp with time zone, OUT lanes escapement.due_lane[], OUT waits escapement.limit_waiter[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 73963736e258be9b0812cd86b32c474f
comment Takes the stored lanes whose turn has come, about as many as can be served, from p_least to p_most.
New lanes among p_lanes must not crowd them out. It takes a tenant's lanes together, because they
share its weight. p_routes are those of stored_routes(), and p_full the refusals of limits.

A lane of p_waiting with an earlier turn is locked, perhaps by an open transaction. It is returned too.
"waits" says since when the tenants' lanes have waited for their limits.

function escapement.no_kafka_channel(p_name text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b3586e979cf703350aa4e77a4b18c694

function escapement.note_delayed_records(p_partitions escapement.batch_partition[], p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body a3e37effec237bcd3b0dab33eaf1332b
comment Runs when the tasks of a batch with delayed records are written. Remembers the records with ids, and
returns the verdicts with the reasons for their receipts.

function escapement.note_failed_records(p_tasks bigint[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 0dfef57a9b81e564f7403b06d896fb31
comment Remembers the records among some tasks that have just failed, for problems().

function escapement.notification_entries(f escapement.task_filter, a escapement.list_entry, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 95d7d3e178147906605e20d8cfd07e7c
comment The same for notifications, by id and the source that has sent them. The rank is the intent.

function escapement.observe(p_tasks bigint[], p_attempts integer[], p_seen text[], p_details text[] DEFAULT NULL::text[], p_effects bytea[] DEFAULT NULL::bytea[], p_message_ids text[] DEFAULT NULL::text[], p_retry_after_micros bigint[] DEFAULT NULL::bigint[], p_wait boolean DEFAULT true)
  returns TABLE(answer text, state escapement.task_state, due_at timestamp with time zone, outcome text)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body a60cb152071f60af9d4c36966b6f666b
grant execute to escapement_dispatcher
comment Records what workers observed of their attempts, and applies the rules to the tasks. Returns one
row per observation, in order:
  APPLIED          with the task's new state
  LATE             the lease had expired, or the task was claimed again
  REPEATED         the attempt has ended before; outcome says how
  NO_SUCH_ATTEMPT  also if the login may not claim the task's kind
  BUSY             only without p_wait: another transaction has locked the task; nothing was done

The fence is the task's id and attempt. For RUN, the lease must not have expired either. An
observation of an external call is valid without a lease, as long as nobody else has ended the
attempt, because it is a fact about the provider. The same holds for RELEASED, which even
schedules a task again that was parked because its lease had expired.

p_message_ids: the provider's ids of accepted calls. p_retry_after_micros: the least time before
the next attempt, from the provider's answer or, with RELEASED, from the worker.

function escapement.obstacle_of(r escapement.request, k escapement.kind, l escapement.ledger, now bigint)
  returns text
  language sql, stable, parallel unsafe
  RETURN CASE WHEN (r).committed THEN NULL::text WHEN ((r).issued < (now - ((date_part('epoch'::text, (l).replay_window) * (1000000)::double precision))::bigint)) THEN 'too_old'::text WHEN (octet_length((r).value) > (l).max_payload_bytes) THEN 'oversize'::text WHEN (k).retired THEN 'invalid'::text ELSE NULL::text END
comment Why a valid request is refused, unless its identity is known already; null if it may be accepted.

function escapement.occurrence_id(name text, at timestamp with time zone)
  returns text
  language sql, stable, parallel unsafe
  RETURN ((name || '/'::text) || escapement.iso(at))

function escapement.old_transactions()
  returns TABLE(subject text, since timestamp with time zone, detail text, next_step text)
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body fc7767cf93db7ad58aa63a3ab3272e87
comment The transactions that block vacuum. That of a handler with a lease is found by the time of its
beginning, or by the name of a worker's session, which is its token.

function escapement.oldest_due(p_queue text, p_slots integer[], p_kinds text[], p_channels text[], p_limited escapement.lane[], p_limit integer, p_denied text[] DEFAULT NULL::text[])
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 3bdf1f748c1a882b880a6ddd00ea6106
comment The oldest due tasks of a queue for claim_due(), at most p_limit, in order. Held tasks, and those of
other kinds and channels, are skipped in the cheapest way; see due_routes().

function escapement.oldest_of_route(p_queue text, l escapement.lane_cursor, p_slots integer[], p_limit integer, p_skip jsonb, p_chosen bigint[], p_paused text[], p_limited boolean, OUT tasks bigint[], OUT since timestamp with time zone)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 077f44e65123f065d9b8303168ad9374
comment The oldest tasks of a route, at most p_limit, and the route's next cursor. A backlog of thousands
of tenants is read much faster in this order than lane by lane. That is fair only if nearly every
task belongs to a different tenant that is neither paused nor limited. Otherwise "tasks" is null.

function escapement.open_lanes(p_queue text, p_kinds text[], p_channels text[], p_without text[] DEFAULT '{}'::text[], p_until timestamp with time zone DEFAULT 'infinity'::timestamp with time zone, p_after text DEFAULT ''::text, p_skip jsonb DEFAULT '{}'::jsonb, p_lookups integer DEFAULT NULL::integer, p_lanes integer DEFAULT NULL::integer, p_limited escapement.lane[] DEFAULT '{}'::escapement.lane[])
  returns TABLE(tenant text, kind text, channel text, due_since timestamp with time zone)
  language plpgsql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body d6b27c1d4927fa1edcd841b58d6f09f2
comment The lanes of a queue with tasks that are due by p_until and that a worker can claim. These lanes
are not held, match the worker's kinds and channels, and have no kind in p_without. Costs one
index look-up per lane with a waiting task, so callers prefer due_routes().

It visits each tenant once, starting after p_after and wrapping around. It skips the tenants that
are keys of p_skip. After p_lookups look-ups or p_lanes lanes, it stops between two tenants. The
last row then has no kind, and its tenant is the next call's p_after.

function escapement.origin_of(p_source text, p_event_id text, p_issued bigint)
  returns bigint[]
  language sql, stable, parallel safe
  BEGIN ATOMIC SELECT ARRAY[( SELECT (m.m[1])::bigint AS m FROM escapement.ingest_position WHERE (ingest_position.topic = substr(origin_of.p_source, 2)) HAVING (count(DISTINCT ingest_position.topic_id) = 1)), (m.m[2])::bigint, LEAST(((m.m[3])::bigint * 1000), origin_of.p_issued)] AS "array" FROM regexp_match( CASE WHEN escapement.is_delayed_record(origin_of.p_source, substr(origin_of.p_source, 2)) THEN origin_of.p_event_id ELSE NULL::text END, '^([0-9]{1,9})-([0-9]{1,18})(?:-([0-9]{1,15})|--1)?$'::text) m(m); END
comment A record's origin: the array [partition, offset, timestamp] of its first sending, parsed from its id.
p_issued can be later than that timestamp, because ingest moves an old one forward so that the record
is not refused as too old. A record from SQL or a request has only p_issued. The partition is null if
the topic was ever deleted and recreated: offsets then restart, and no longer show the order.

function escapement.out_of_turn(p_requests escapement.enqueued[])
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 6a7266cec28c4c6cb69e6974ee91b5a3
comment The ids of the requests that must not be decided yet. Each would overtake an earlier request that
is not in p_requests and has the same key or the same identity. A transaction may be cancelling
the latter.

function escapement.outcome(p_task bigint, p_attempt integer)
  returns text
  language sql, stable, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body dbc439354ae3b953aaa400342a8b73e4
grant execute to escapement_dispatcher
grant execute to escapement_operator
comment How an attempt ended; null if it is running or does not exist. After a COMMIT whose answer was
lost, this tells whether it took effect.

function escapement.outcome_line(change text, task bigint, namespace text, event_id text, tenant text, kind text, channel text, attempt integer, observation text, detail text, cancelled_too_late boolean, late_ms bigint DEFAULT NULL::bigint, traceparent text DEFAULT NULL::text)
  returns text
  language sql, stable, parallel safe
  RETURN concat_ws(chr(9), 'O', change, task, escapement.field(namespace), escapement.field(event_id), escapement.field(tenant), escapement.field(kind), escapement.field(channel), attempt, escapement.field(observation), escapement.field(detail), cancelled_too_late, COALESCE((late_ms)::text, '\N'::text), traceparent)

function escapement.own_candidates(p_source text, p_kinds text[], p_states text[], p_tenant text, p_subject text, p_after text, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 44a2c2eab7e9404080a8c83d3b04c8eb
comment Entries that include all matching tasks, in no order. Null if there are p_limit or more. It needs a
subject, or states other than DONE and CANCELLED: the section "ended" has those only for a day.

function escapement.own_id_entries(p_source text, p_kinds text[], p_after text, p_undecided_only boolean, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 204785c77bf434d7176036392589f42d
comment About p_limit entries after the id p_after, in the order of the list. They have all rows of their last id.

function escapement.own_ids(p_entries escapement.list_entry[], p_source text, p_kinds text[], p_states text[], p_tenant text, p_after text, p_until text)
  returns TABLE(kind text, id text)
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body d5a0612514c30ee58ed45767801cbc52
comment The application's ids of some entries that are after p_after and up to p_until, in the order of the list.
It leaves out those that the task's row already rules out.

function escapement.parse_cron(p_cron text)
  returns escapement.recurrence
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 069c3420a789d8604b0d66f6bdbb97a1
comment A recurrence without its zone, from five fields, Spring's six, or a macro.

function escapement.partitions_behind()
  returns TABLE(topic text, topic_id uuid, partition integer, read_to bigint, held boolean, defers boolean, clock timestamp with time zone)
  language sql, stable, parallel unsafe, security definer
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 3e68a1dc60502e2e29a0dd238696ecbf
grant execute to escapement_ingest
comment The partitions that are held or have deferred tasks. All commands before "read_to" are executed
or stored.

function escapement.pass_stored(p_command escapement.stored_command)
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 99c4843769f60f0fe045399c436b00db
comment Whether the command at the position is stored, so that run_stored_command() will execute it or
already has. Deletes its row if that is no longer needed.

function escapement.past_snapshot(snapshot text, now pg_snapshot)
  returns pg_snapshot
  language sql, stable, parallel unsafe
  RETURN CASE WHEN (pg_snapshot_xmax((snapshot)::pg_snapshot) <= pg_snapshot_xmax(now)) THEN (snapshot)::pg_snapshot ELSE NULL::pg_snapshot END
comment Null for a snapshot from the future. Such a snapshot comes from a server that has failed.

function escapement.pause(p_scope text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 47566b69d605e7a1017a064a556b317b
grant execute to escapement_operator
comment Stops new claims for a queue, kind, channel or tenant. Running attempts go on.
Returns PAUSED or ALREADY_PAUSED.

function escapement.pause_schedule(p_source text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body d9ead7e0c732b1263599eee2a7e5ee36
grant execute to escapement_app
grant execute to escapement_operator
comment Stops a schedule; its requests stay. Returns PAUSED, ALREADY_PAUSED or NOT_FOUND.

function escapement.payload(p_task bigint, p_result boolean DEFAULT false)
  returns bytea
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 4dc505ea4b687fa3d79417c3a6d595a4
grant execute to escapement_operator
comment The first 16 KiB of a task's payload, or with p_result of its result. The access is recorded in the
audit log.

function escapement.pending_key_events(p_until bigint DEFAULT '9223372036854775807'::bigint)
  returns TABLE(row_id tid, xact bigint, key_hash uuid, at timestamp with time zone)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT s.ctid, s.xact, s.key_hash, s.at FROM (( SELECT x.x, x.x FROM escapement.latest_key_cursor, LATERAL unnest(latest_key_cursor.open) x(x) WHERE (x.x <= pending_key_events.p_until) UNION ALL SELECT COALESCE(( SELECT latest_key_cursor.first_xact FROM escapement.latest_key_cursor), (0)::bigint) AS "coalesce", pending_key_events.p_until AS p_until) r(first, last) CROSS JOIN LATERAL ( SELECT key_slip.ctid, key_slip.xact, key_slip.key_hash, key_slip.at FROM escapement.key_slip WHERE ((key_slip.xact >= r.first) AND (key_slip.xact <= r.last)) ORDER BY key_slip.xact) s); END
comment The key events of the transactions up to p_until, in their order. It searches only the ranges
that the cursor names, because an old snapshot keeps the index entries of deleted events.

function escapement.positions(p_topic_ids uuid[], p_partitions integer[])
  returns TABLE(topic_id uuid, partition integer, "position" bigint, epoch integer, stopped text)
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body decb29a394564dfa8cbb442096e63c11
grant execute to escapement_ingest
grant execute to escapement_operator
comment The positions from which ingest resumes some partitions, unless "stopped" has a reason.
Partitions without a position are omitted.

function escapement.postponed_rewind(c escapement.claim_cursor, p_entries bigint, p_leased integer)
  returns timestamp with time zone
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body f1da538ce061e699c89cb81365a856f5
comment A search from the oldest task on passes all that is locked or expired, and all that an old snapshot
keeps. So if a claim has read many index entries in vain, each of them postpones the next such
search by half a millisecond. Other claims bring it forward. A leased task accounts for four entries.

function escapement.predecessor_of(s escapement.schedule)
  returns TABLE(state text, event_id text)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC WITH tasks AS NOT MATERIALIZED ( SELECT CASE WHEN ((t.attempt = 0) OR (COALESCE(t.lease_until, t.due_at) <= now())) THEN 'WAITING'::text ELSE (t.state)::text END AS state, ( SELECT intent.event_id FROM escapement.intent WHERE (intent.id = t.intent_id)) AS event_id FROM escapement.task t WHERE ((t.schedule = ARRAY[(predecessor_of.s).source, (predecessor_of.s).name]) AND (t.state <= 'CLAIMED'::escapement.task_state) AND (escapement.internal_state(t.*) <> ALL (ARRAY['PARKED'::text, 'MARKED'::text, 'UNFINALIZED'::text]))) ) SELECT p.state, p.event_id FROM (( SELECT) one LEFT JOIN LATERAL ( SELECT tasks.state, tasks.event_id FROM tasks WHERE ((tasks.state <> 'WAITING'::text) AND ((predecessor_of.s).overlap = 'SKIP'::text)) UNION ALL SELECT 'UNDECIDED'::text AS state, e.event_id FROM escapement.enqueued e WHERE ((e.schedule = ARRAY[(predecessor_of.s).source, (predecessor_of.s).name]) AND (NOT e.cancelled)) UNION ALL SELECT tasks.state, tasks.event_id FROM tasks LIMIT 1) p ON (true)); END
comment Returns one row: an outstanding request of a schedule, or nulls. The state is UNDECIDED, WAITING
(for its start or for a worker), or the state of its task. Tasks that wait for an operator don't
count. It is a single query, so it also finds a request that ingest is deciding.

function escapement.preference_of(p_intent bigint, p_channel text)
  returns escapement.preference
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 38a78a646a9851699da350c1bd128fdb
comment The preference of a request's recipient for a channel; null if there is none.

function escapement.prepare_records(INOUT requests escapement.request[], INOUT verdicts escapement.verdict[])
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b0f4e8afa392a4604d13b30b43d6f7b5
comment Runs after validate_requests() if a batch has records. Sets each record's topic and keys, and flags
cancellations.

function escapement.preview_schedule(p_cron text DEFAULT NULL::text, p_zone text DEFAULT NULL::text, p_every interval DEFAULT NULL::interval, p_anchor timestamp with time zone DEFAULT NULL::timestamp with time zone, p_after timestamp with time zone DEFAULT NULL::timestamp with time zone, p_count integer DEFAULT NULL::integer)
  returns SETOF timestamp with time zone
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 693d716c2995cde6e83409617664ab39
grant execute to escapement_app
grant execute to escapement_dispatcher
grant execute to escapement_operator
grant execute to escapement_reader
comment The next p_count occurrences (default: 5) that a schedule would have after p_after (default: now).

function escapement.probe(p_kind text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 52cca96c267a62260f3c384493ef3648
grant execute to escapement_ingest
comment Admits a plain request of a kind and rolls it back. If this fails too, the record that could not
be stored is not at fault. No limit or preference may keep the probe from writing a task.

function escapement.problems()
  returns TABLE(severity text, problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_mergejoin=off
  set jit=off
  set search_path=escapement, pg_temp
  body f80e95172ce908f39450b9a4c60b9d3c
grant execute to escapement_operator
grant execute to escapement_reader
comment Current problems, worst first, as "escapement status" and the alerts report them. ACT: work has
stopped or will stop soon. LOOK: something is wrong, but other work continues.

Causes come before their effects. Problems that wait for an operator's decision come last.

function escapement.prunable_outbox(p_grace interval, p_limit integer)
  returns TABLE(ids bigint[], written text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 83bf2950d4ba6f035e28e9c46d2ca575
grant execute to escapement_relay
comment The oldest outbox rows that are older than p_grace, and the current end of the WAL. The rows were
committed before that position, so they can be deleted once the relay has passed it. Ids can't
serve as the position, because they are assigned before the commit.

function escapement.prune_outbox(p_ids bigint[], p_last bigint)
  returns bigint
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 7aa37a5e893c0782083a93bc6c64e75a
grant execute to escapement_relay
comment Deletes relayed outbox rows; see prunable_outbox(). Remembers the last relayed one (p_last), so that
the relay can tell this database from an older copy of it.

function escapement.publish(p_source text, p_id text, p_topic text, p_value text, p_key text DEFAULT NULL::text, p_due timestamp with time zone DEFAULT NULL::timestamp with time zone, p_headers json DEFAULT NULL::json, p_tenant text DEFAULT 'default'::text, p_channel text DEFAULT 'kafka'::text, p_partition integer DEFAULT NULL::integer, p_value_bytes bytea DEFAULT NULL::bytea, p_key_bytes bytea DEFAULT NULL::bytea)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 5c70675937c7eb3280b1fbe204bff061
grant execute to escapement_app
grant execute to escapement_operator
comment enqueue() for a record: it is published after the caller's commit, at p_due or at once. A null key or
value stays null; the parameters with _bytes take binary ones. p_headers is like {"a": "b"}, or like
[{"name": "a", "value_base64": "AAE="}].

function escapement.publish_limit()
  returns trigger
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 873dd07c7464bac54678f47746d2005a
comment Runs when a new limit is committed, so that an open transaction does not block other new limits.

function escapement.put_off_records(p_tasks bigint[])
  returns SETOF escapement.claim_refusal
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body d153433ca52fc4d8780f9fc9782f8024
comment Takes the records for which record_waits() out of the due tasks, without an attempt. Those of refused
topics are deferred. The others become due again after half the time that they have waited, or
when internal_records_read() lets them go. Returns the answers of lease_tasks().

function escapement.quarantine(p_task bigint, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c6f230961ce4e3b629a7c53b28d3bbda
grant execute to escapement_operator
comment Quarantines a waiting task until it is redriven or cancelled. It still counts in its budget.
Returns QUARANTINED, RUNNING, ALREADY_QUARANTINED, NOT_WAITING (ended or parked) or NOT_FOUND.

function escapement.query_from(p_task bigint, p_channel text)
  returns timestamp with time zone
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body c0b3b1513569055c07746165cba3ede1
comment The earliest time for a query about an uncertain task's last call; null if its channel is not
queryable. An earlier query, after an operator's redrive or reschedule, could miss an accepted
call.

function escapement.queue_send_at_commit(p_last boolean)
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 012d6b5af773c329f04165a436e9e32a

function escapement.raise_fault(p_subject text, p_fault text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body f0cdd9d108a8731756bf160cf30daddb
comment Raises an error about an invalid argument, unless p_fault is null. p_subject may be null.

function escapement.range_entries(p_section text, l escapement.list_range, a escapement.list_entry, p_until bigint, p_limit integer)
  returns TABLE(rank bigint, tie bigint, task bigint)
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 0ee8a933fce9274d8a3c49d2492d4362
comment The first p_limit entries of a range after the entry a, up to the rank p_until. Null is no bound.

function escapement.reached_lanes()
  returns escapement.lane[]
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 11e41fff79be831c91139357b3ed56ed
comment The lanes whose tasks are late because of a limit, not for lack of dispatchers.

function escapement.read_ahead(p_topic_id uuid, p_partition integer, p_from bigint, p_next bigint, p_tenant text, p_offset bigint[], p_source text[], p_event_id text[], p_type text[], p_data text[], p_value bytea[], p_envelope bytea[], p_issued bigint[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 41fdc9793dc163fa28ba766d5612c0a2
grant execute to escapement_ingest
comment Stores the commands that a held partition has from offset p_from up to p_next. Does nothing if
that would leave a gap, because an operator or a failover has moved the position back.

function escapement.read_lanes(p_queue text, p_slots integer[], p_tenants text[], p_kinds text[], p_channels text[], p_due_since timestamp with time zone[], p_until timestamp with time zone, p_limit integer, p_limited escapement.lane[] DEFAULT '{}'::escapement.lane[])
  returns SETOF escapement.waiting_task
  language plpgsql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body e73bada539c712804fa990632a774836
comment The first tasks of some lanes, at most p_limit in total. Without p_tenants, it reads whole routes
and skips held tenants. Each lane gets an equal share of what remains of the limit, so callers
put the lanes with the oldest tasks last. p_due_since has the earliest due time of each lane.

function escapement.read_routes(p_queue text, p_slots integer[], p_kinds text[], p_channels text[], p_without text[], p_from timestamp with time zone, p_until timestamp with time zone, p_limit integer, p_after text, p_limited escapement.lane[] DEFAULT '{}'::escapement.lane[], OUT tasks escapement.waiting_task[], OUT complete_until timestamp with time zone, OUT next_after text)
  returns record
  language plpgsql, stable, parallel unsafe
  set enable_sort=on
  set jit=off
  set search_path=escapement, pg_temp
  body 0b447a2832f83caecb16676f085f2ea8
comment Reads the waiting tasks of horizon() route by route. So each route gets a share of p_limit, and
skipped routes cost nothing.

If tasks remain unread, up to half of the limit goes to the tenants that got few tasks or none,
so that a backlog does not hide them. For this, a call examines a bounded number of lanes,
starting with the tenant after p_after. next_after is the next call's p_after. If p_after is
null, it starts with the first tenant and continues until it has enough.

function escapement.read_token(p_token text, OUT task bigint, OUT attempt integer, OUT claimed_at timestamp with time zone)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 9d7f50f4b4fff01ce3915bfb96ce8300
comment The task, attempt and time of the claim that a token stands for. The time distinguishes it from a
claim with the same numbers after a failover; see known_claims().

function escapement.read_wait_start(t escapement.task)
  returns timestamp with time zone
  language sql, stable, parallel safe
  RETURN CASE WHEN ((t).record_waits_since >= (t).record_due) THEN (t).record_waits_since ELSE now() END
comment Since when a record has waited for ingest. That begins with its first claim, and not at its due time,
because after an outage ingest needs its time too.

function escapement.receipt_line(decision text, topic text, partition integer, "offset" bigint, tenant text, kind text, namespace text, event_id text, reason text, tasks text, retry_after bigint)
  returns text
  language sql, stable, parallel safe
  RETURN concat_ws(chr(9), 'R', decision, escapement.field(topic), partition, "offset", escapement.field(tenant), escapement.field(kind), escapement.field(namespace), escapement.field(event_id), escapement.field(reason), COALESCE(tasks, '\N'::text), COALESCE((retry_after)::text, '\N'::text))
comment tasks: each task's id, state and due time, in the format id:state:microseconds,...

function escapement.recipient(tenant text, subject text)
  returns text
  language sql, immutable, parallel safe
  RETURN ((('escapement:'::text || replace(replace(tenant, '%'::text, '%25'::text), '/'::text, '%2F'::text)) || '/'::text) || subject)
comment The namespace of a notification's identity. Percent signs and slashes in the tenant are encoded,
so that two recipients never share a namespace.

function escapement.reclaim(p_queue text, p_slots integer[], p_limit integer, p_from timestamp with time zone DEFAULT '-infinity'::timestamp with time zone)
  returns TABLE(task_id bigint, tenant text, slot integer, due_at timestamp with time zone, more boolean)
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 0b7221c86fe6a580aeea178f54557c3e
grant execute to escapement_dispatcher
comment internal_reclaim() for all kinds of some slots. Leases that ended before p_from are skipped.

function escapement.record_action(p_action text, p_target text, p_reason text, p_result text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body e0f36c0732f6d37338ffe5d33a5d2245
comment Records an operator's action, limits how long the transaction may be idle, and returns p_result.
If the action comes from a command, run_command_once() has stored the command's identity in a
setting of the transaction.

function escapement.record_activity()
  returns trigger
  language plpgsql, volatile, parallel unsafe, security definer
  set jit=off
  set search_path=escapement, pg_temp
  body 5b2754aa3c3ac75246831a5363dd6d1d
comment Runs under the lock on the global budget, so no two sessions update a minute at once.

function escapement.record_address(p_task bigint, p_action escapement.task_action, p_key bigint, p_due timestamp with time zone)
  returns text
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 955a5d3dd8b1bd2451b9b90d5c936283
comment What a dispatcher has to know about a claimed record, separated by spaces; RecordAddress reads it.
  SEND   its key, its record_due, and its predecessor if it has one; null without a key
  QUERY  when the attempt in doubt was claimed, and by whom

function escapement.record_bytes(p_object jsonb, p_name text)
  returns bytea
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 0c461df70f324cfef43ba73ed70332f6
comment The bytes of the member p_name, or of the one with the suffix _base64. Raises an error if it is malformed.

function escapement.record_entries(f escapement.task_filter, p_topic text, a escapement.list_entry, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 17a83dda6ec5f580aefb4bdc90902a2d
comment The first p_limit waiting or running records of a topic and key after the entry a, in their order.

function escapement.record_fault(p_channel text, p_topics text[], p_subject text, p_content_type text, p_value bytea)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 312d85f1c1e370994936c016100edbf0
comment Why the record of a request is invalid; null if it is valid. A request without data only cancels
the record with the same subject.

function escapement.record_key_hash(p_tenant text, p_kind text, p_topic text, p_key bytea)
  returns bigint
  language sql, stable, parallel safe
  RETURN (hashtextextended(encode(p_key, 'hex'::text), hashtextextended(concat_ws(chr(1), p_tenant, p_kind, p_topic), (0)::bigint)) | (1)::bigint)
comment The hash of a record's topic and key; null without a key. It is odd, like enqueued_key_hash().

function escapement.record_key_of(p_tenant text, p_kind text, p_content_type text, p_value bytea)
  returns bigint
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body a82ccaef27ff2ffd89d2475045343586
comment record_key_hash() of a valid record.

function escapement.record_keys_named(p_tenant text, p_kind text, p_topic text, p_key text)
  returns bigint[]
  language sql, stable, parallel safe
  RETURN ARRAY[escapement.record_key_hash(p_tenant, p_kind, p_topic, convert_to(p_key, 'UTF8'::name)), CASE WHEN (p_key ~ '^base64:([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$'::text) THEN escapement.record_key_hash(p_tenant, p_kind, p_topic, decode(substr(p_key, 8), 'base64'::text)) ELSE NULL::bigint END]
comment The hashes of the keys that a person can mean by p_key.

function escapement.record_of(p_content_type text, p_value bytea)
  returns jsonb
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 72c530fe34b2e4a344b8013157671fbb
comment Null if the request's data is not JSON.

function escapement.record_problems()
  returns TABLE(problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 5b26ea5fbdfd01e0906ae0be41424648
comment The rows of problems() about records.

function escapement.record_refusals(p_enqueued boolean, p_decision text[], p_reason text[], p_source text[], p_event_id text[], p_kind text[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body b4374d4c574002d7b6b914cafcdb6aa3
comment Stores refused requests of a batch, for history() and problems(). Each kind keeps its latest 1,000
from Kafka and its latest 1,000 enqueued ones. So one application's mistakes do not hide those of
another.

function escapement.record_source_checks()
  returns TABLE(source text, check_at timestamp with time zone)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT s.source, CASE WHEN (s.read_until IS NULL) THEN now() ELSE LEAST((s.read_until + '00:00:10'::interval), ( SELECT t.record_due FROM escapement.task t WHERE ((t.key_hash IS NOT NULL) AND (t.record_due > s.read_until) AND (t.state = 'SCHEDULED'::escapement.task_state)) ORDER BY t.record_due LIMIT 1), ( SELECT (GREATEST(l.seen_at, s.read_until) + '00:00:00.25'::interval) FROM escapement.latest_record l WHERE (l.source = s.source) ORDER BY l.seen_at LIMIT 1)) END AS "least" FROM escapement.record_source s; END
comment For each topic of delayed records, when ingest should next find out how far it has read: at the due
time of a record with an id, to forget the rows of latest_record, or else for problems().

function escapement.record_topic_of(t escapement.task)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 27786839b2ead687cbdd15bb68e92414
comment The target topic of a task; null if it is not a record.

function escapement.record_wait(t escapement.task)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body c4ff5b0607e61b8b14aabb37f371068d
comment What a record waits for, for history(); null if it is neither its target topic nor ingest.

function escapement.record_waits(t escapement.task)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 30f8948f13c2350265c51156824ac2b6
comment Whether a due record must wait for its target topic, or for ingest.

function escapement.recurrence_of(p_cron text, p_zone text, p_every interval, p_anchor timestamp with time zone)
  returns escapement.recurrence
  language plpgsql, stable, parallel unsafe
  set IntervalStyle=postgres
  set search_path=escapement, pg_temp
  body b1661556eaac8ffc14e3469146c3ae73
comment Checks a cron expression and its zone, or an interval and its anchor. The default zone is UTC,
and the default anchor is the beginning of 1970. Occurrences are whole seconds, like their ids.

function escapement.redrive(p_task bigint, p_attempt integer, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 84f76383bfec86ee72998ae7e47a9096
grant execute to escapement_operator
comment Schedules a quarantined task again, with all its retries. It is due at once. If an earlier
call may have been accepted, it is due when that call can be queried or sent again, or it is
parked if neither is allowed. A follower keeps its position in its key.

p_attempt is the task's attempt as the caller has seen it, so that nobody redrives from a stale
view.
Returns REDRIVEN, WRONG_ATTEMPT, NOT_QUARANTINED or NOT_FOUND.

function escapement.redrive_all(p_kind text, p_channel text, p_outcome text, p_limit integer, p_reason text DEFAULT NULL::text, p_failure text DEFAULT NULL::text)
  returns TABLE(task_id bigint, result text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body f986b589ed9a36032a19f7b51470efd8
grant execute to escapement_operator
comment Redrives the quarantined tasks that match a kind, a channel, the outcome of the last attempt, and
a row of failures(). Null matches anything. It takes the lowest ids first, at most p_limit.
Returns one row per task, with BUSY if the task is locked.

function escapement.refuse(p_subject text, p_table text, p_constraint text)
  returns void
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 331a4e0012d5f61b2d95123b3909a763
comment Raises an error that describes a violated constraint in a sentence. Operator functions use it,
because their callers don't know the tables.

function escapement.refused_topic_id(p_kind text, p_topic text)
  returns uuid
  language sql, stable, parallel safe
  RETURN escapement.hash_key(((p_kind || chr(1)) || p_topic))

function escapement.release_deferred(p_topic_id uuid, p_partition integer, p_end bigint, p_at timestamp with time zone, p_limit integer)
  returns integer
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body e9076932f0bcc39d087e4f882f2682b1
grant execute to escapement_ingest
comment Gives at most p_limit deferred tasks their due times, and returns how many. The caller has seen
that the partition ended at the offset p_end, at the time p_at or later. If ingest has reached
p_end, the tasks that were due by p_at are released. If p_at is less than a second ago, ingest
has caught up, and later tasks are released too, unless they are about to be due.

function escapement.renew(p_tasks bigint[], p_attempts integer[])
  returns TABLE(answer text, left_micros bigint)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 4d413b7f5e099551273bfc9f1559b97e
grant execute to escapement_dispatcher
comment Renews leases, at most until their kind's timeout. Returns one row per lease, in order. The row
has the remaining time, because the kind's lease may have changed since the claim. The answers:
  RENEWED
  CANCEL_REQUESTED  renewed, but the worker should stop: a completion will not count
  BUSY              another transaction has locked the task; the lease is still valid
  LOST

Workers renew after a third of the remaining time, so a live one does so just before the timeout.
That tells a timeout from a dead process, whose lease may end at the same time.

function escapement.repeat_claim(p_owner text, p_tasks bigint[])
  returns SETOF escapement.claim_answer
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body cfc79a87b008bc8f98182e3fed813e01
grant execute to escapement_dispatcher
comment Repeats the CLAIMED rows of one claim whose answer was lost; p_tasks are those that it asked for.
Leases that have expired since are reported as released, because no attempt was started.

function escapement.replaced_by(p_intent bigint)
  returns text
  language sql, stable, parallel unsafe
  RETURN ('replaced by '::text || COALESCE((SELECT ((intent.namespace || '|'::text) || intent.event_id) FROM escapement.intent WHERE (intent.id = replaced_by.p_intent)), 'a later request'::text))
comment The detail of the outcome of a task that a request has replaced.

function escapement.replacement_text(v escapement.verdict, p_cancels boolean, p_ahead bigint)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 28d8948f0353224c4e5613f50adf9cdf
comment What the receipt of an accepted record with an id says about the id's earlier record. The
replacements of the batch are written. p_ahead is a task that it has cancelled outside its turn.

function escapement.replacement_time()
  returns timestamp with time zone
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 70704266950a20f6bd86f96bc9af59d7
comment The time of a request that may replace others. It never decreases within a transaction, even if
the server's clock does. Otherwise the later request would be cancelled.

function escapement.report_budgets()
  returns void
  language sql, volatile, parallel unsafe, security definer
  set enable_nestloop=off
  set jit=off
  set search_path=escapement, pg_temp
  body 79080657d7785d2da64dc1278781f1ca
grant execute to escapement_relay
comment Writes an event for each budget that has changed since its last event. Budgets that are more than
a quarter full are repeated every ten seconds. While the global budget is that full, tenants with
reservations are repeated too. The leading relay calls this every one to three seconds. The
events carry totals instead of changes, so a lost or repeated event can't corrupt a reader's
sums.

function escapement.report_process(p_id uuid, p_part text, p_host text, p_pid bigint, p_version text, p_state text, p_owned integer, p_queues text[], p_kinds text[], p_channels text[], p_troubles text[], p_limits text[], p_outages text[], p_failing text[])
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 129ecc2d70d2c6e38afaddcd36e0973d
grant execute to escapement_dispatcher
grant execute to escapement_ingest
grant execute to escapement_relay
comment Stores that a process is running, and its status. Each process calls this every ten seconds. The
state STOPPED deletes its row. A new process replaces a silent one with the same part, host and
queues. A restricted login changes only its own rows, and reports only what it may claim.

function escapement.request_entries(f escapement.task_filter, a escapement.list_entry, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body eb61d6790b057bf5b1aa3c7715039b2c
comment About p_limit entries after the entry a, by source and id. An entry without a task stands for a
source that was searched to its end, or a request that has no task.

function escapement.request_problems()
  returns TABLE(problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 584ad2d86bc5579e3a4cd5bd8a0f4e18
comment The rows of problems() about requests that were refused or have not come through ingest.

function escapement.require_admissible(s escapement.schedule)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 00ce529b8754a7018e7cc398735a53bd
comment Raises an error if admission would refuse a schedule's requests.

function escapement.require_channel_name(p_name text)
  returns void
  language sql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 453eb7d092bf17916c3d8bde5aa509b8

function escapement.require_current_limits()
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2d391bafc2893f67b472bddb7e1862a4
comment Raises a serialization failure if the transaction's snapshot hides a new limit. That can't happen
in READ COMMITTED. If the snapshot hides a change or a use of a known limit, the claim fails in
the same way when it locks or updates that limit.

function escapement.require_due(p_due timestamp with time zone)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body f6eef535e526f873c511a1aa3d46e67a

function escapement.require_kind(p_right text, p_kind text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 5fbf608fe35ab955bfa3db409b18f410
comment Raises an error unless the session's login has a right for a kind.

function escapement.require_kind_name(p_name text)
  returns void
  language sql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body ba845e9d9d8a7cd056d266bcb67bc9fd

function escapement.require_known(p_scope text, p_name text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 4bf2a3d0048f0ee2afc1b3a1c3c0d270
comment Raises an error unless a queue, kind, channel, tenant or outcome with this name exists.

function escapement.require_limitable(p_scope text, p_name text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b2bc48c8e85d640d6c868ac6ea2070a4
comment Raises an error unless something of that scope and name exists and can have a limit.

function escapement.require_plain_time(p_name text, p_time timestamp with time zone)
  returns void
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body e42118172d3d89566b4f18f569b2c79c

function escapement.require_request(p_right text, p_source text, p_id text)
  returns void
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body f9915600c0a85eaa1d5fce34354352b1
comment Raises an error unless the session's login has a right for the kinds of all requests with a source
and id. Call it after reading or locking them, so that it sees at least those.

function escapement.require_restrictable(p_login text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 28dec5137d23dc1683909be2ff3343ae
comment Raises an error unless a role exists and kind grants would restrict it.

function escapement.require_source(p_source text)
  returns void
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 8452b3a9dc7067896a7b85d6d94f5a62
comment Raises an error unless this session's login may use a source.

function escapement.require_task_kind(p_right text, p_source text, p_kind text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 5e451374f23447d64fe13bb52c99933f
comment Raises an error unless a kind exists with one task for each request, and the session's login has
the source and a right for the kind.

function escapement.require_topic(p_kind text, p_content_type text, p_value bytea)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 7d46cb1ba3c692fa17bda00135393056
comment Raises an error if the session's login may not publish a valid record.

function escapement.require_visible_marks(p_tasks bigint[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body b57990e213a856b0d58c8cb4e402fde5
comment Raises a serialization failure if the transaction's snapshot hides the mark of a locked task.
Only an insert into the unique index can detect such a mark.

function escapement.require_zone(p_zone text)
  returns void
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 1b346c7461e55ae9c859605475fc0f05
comment Raises an error unless a zone is UTC or a name of the zone database. PostgreSQL also accepts
abbreviations, which have no daylight saving time, and POSIX offsets, which count westwards.

function escapement.reschedule(p_task bigint, p_attempt integer, p_due timestamp with time zone, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c1b03ecbcaaf95338b16725e53c7d22f
grant execute to escapement_operator
comment Changes the due time of a waiting task; a past time means now. A query about an earlier call is
not made before query_from(). p_attempt is the task's attempt as the caller has seen it.
Returns RESCHEDULED, RUNNING, WRONG_ATTEMPT, NOT_WAITING or NOT_FOUND.

function escapement.reschedule_follower(p_task bigint, p_due timestamp with time zone)
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2127f2eaa0f8008d001fe4805ec85349
comment Changes the intended due time of a follower, which keeps its position in the key. Returns false
for any other task. The caller has locked the task.

function escapement.reschedule_for(p_tenant text, p_source text, p_id text, p_due timestamp with time zone, p_reason text)
  returns TABLE(task_id bigint, result text)
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body fd712bbe7c50e768c594c278b41fde9d
comment reschedule_request() for the requests of one tenant; null means any tenant.

function escapement.reschedule_request(p_source text, p_id text, p_due timestamp with time zone, p_reason text DEFAULT NULL::text)
  returns TABLE(task_id bigint, result text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 7a54e3de30b77ca7a9e7b7b0c294fdeb
grant execute to escapement_app
grant execute to escapement_operator
comment Changes the due time of a request that has not started, decided or not; for applications. Returns
one row per task, as reschedule() does, or one row without a task.

function escapement.reschedule_task(p_source text, p_id text, p_kind text, p_due timestamp with time zone DEFAULT NULL::timestamp with time zone, p_delay interval DEFAULT NULL::interval)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set idle_in_transaction_session_timeout=10s
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 11a8f56545e4a5e8e3b377cb020b0102
grant execute to escapement_app
grant execute to escapement_operator
comment reschedule_request() to p_due, or to p_delay from now. Returns RESCHEDULED, RUNNING, NOT_WAITING,
EXPIRES_EARLIER or NOT_FOUND. The caller's transaction keeps its own limit on idle time.

function escapement.reservation_problems()
  returns TABLE(problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 149490c9a7596904d12778a1be4868d6
comment The rows of problems() about reservations. Like a budget, the shared room counts as full from 95 %.

function escapement.reservation_violations()
  returns TABLE(invariant text, detail text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 9de69f7b1acb541f8035142f549b2ced
comment The rows of audit() about reservations.

function escapement.reset_channel(p_name text, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 5ed301047cd01772727611ba43ea007a
grant execute to escapement_operator
comment Returns control of a channel to the code. The next declaration with the same contract takes it
over and sets its times, whatever operators or other applications have set. Nothing changes until
then.

function escapement.reset_kind(p_name text, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 39730dc227db7435b211b92081564eea
grant execute to escapement_operator
comment Returns control of a kind to the code. The next declaration by a login that may claim the kind
applies in full, whatever operators or other applications have set. Nothing changes until then.

function escapement.resolve(p_task bigint, p_resolution text, p_note text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 7e58f9d6b625a3267c71e549e1afaf48
grant execute to escapement_operator
comment Resolves a parked task as an operator has decided:
  DONE    a call was accepted
  FAILED  give up
  RETRY   no call was accepted: send it again, with all its tries, or cancel the task if that was
          requested
Returns the new state, NOT_PARKED or NOT_FOUND.

function escapement.resolve_all(p_resolution text, p_kind text, p_channel text, p_outcome text, p_limit integer, p_note text DEFAULT NULL::text)
  returns TABLE(task_id bigint, result text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 5a7a905636a496a4704acdf39f57a51a
grant execute to escapement_operator
comment Resolves the parked tasks that match a kind, a channel and the outcome of the last attempt. Null
matches anything. It takes the lowest ids first, at most p_limit. Returns one row per task, with
BUSY if the task is locked.

function escapement.result_field(result bytea, traceparent text)
  returns text
  language plpgsql, immutable, parallel safe
  set search_path=escapement, pg_temp
  body 37f35e12662b497ae3b82aa1ab008cdb
comment The field that follows an outcome_line() if the kind publishes results: the result in Base64, or
empty if it is too large. outcome_line() omits a null traceparent, so this adds that field first.

function escapement.resume(p_scope text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body e678bb5fe338038507665336253350e4
grant execute to escapement_operator
comment Ends a pause. Dispatchers find the due tasks with their next sweep. Returns RESUMED or
NOT_PAUSED.

function escapement.resume_schedule(p_source text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set idle_in_transaction_session_timeout=10s
  set search_path=escapement, pg_temp
  body c230ff50cba36583d760ad765c07ea94
grant execute to escapement_app
grant execute to escapement_operator
comment Starts a paused schedule from now. Returns RESUMED, NOT_PAUSED or NOT_FOUND.

function escapement.retime_schedule(p_source text, p_name text, p_cron text DEFAULT NULL::text, p_zone text DEFAULT NULL::text, p_every interval DEFAULT NULL::interval, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 8db53d68422fbcc16122a440626acfab
grant execute to escapement_operator
comment Changes when a schedule fires, as define_schedule() would, and keeps the rest. Returns CHANGED,
UNCHANGED or NOT_FOUND.

function escapement.retire(p_limit integer, p_reason text DEFAULT NULL::text)
  returns TABLE(intents bigint, tasks bigint, at_end boolean)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 8fae1fdd3ddd2c9583b6bfbd50698cca
grant execute to escapement_operator
comment forget() for operators; records the action.

function escapement.retire_channel(p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 79cf2e552c7c6d89fd5ea003bf498d25
grant execute to escapement_operator
comment Retires a channel that no kind uses. Existing tasks run. Returns RETIRED or ALREADY_RETIRED.

function escapement.retire_kind(p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 4aa95a67b8b817b4aa084261990ba4a3
grant execute to escapement_operator
comment Retires a kind: new requests are invalid, existing tasks run. Returns RETIRED or ALREADY_RETIRED.

function escapement.retry(p_task bigint, p_attempt integer, p_reason text DEFAULT NULL::text)
  returns TABLE(result text, copy_id text)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 83ac1dc3b97919bde71667c86343f2da
grant execute to escapement_operator
comment Runs a quarantined or failed task again. p_attempt is the task's attempt as the caller has seen it.

A quarantined task is redriven; see redrive() for the answers. A failed task is final, and its
outcome is published. So its request is enqueued for a new task, due now and without an expiry;
copy_id is the request's id. The answers are:
  COPIED
  ALREADY_COPIED
  RETIRED     its kind is retired
  NOT_COPIED  it could do harm: a call may have been accepted, a notification would go to all
              channels again, it was cancelled, or a newer request has replaced it

function escapement.retry_after(p_missing bigint, p_rate double precision)
  returns bigint
  language sql, volatile, parallel unsafe
  RETURN ((((1000)::double precision * LEAST(GREATEST(((GREATEST(p_missing, (1)::bigint))::double precision / GREATEST(p_rate, (0.001)::double precision)), (0.2)::double precision), (60)::double precision)) * ((1)::double precision + (random() / (2)::double precision))))::bigint
comment How many milliseconds a refused request should wait for room in its budget. The budget lacks room
for p_missing tasks, and drains at p_rate tasks per second. The result is 0.2 to 60 seconds, plus
a jitter of up to 50 %, so that requests that were refused together are not retried together.

function escapement.revoke_kind(p_login text, p_kind text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 5463ac67fca8c5bcc31638598c914379
grant execute to escapement_operator
comment Revokes one row of kind_grants. The login stays restricted, even if it has no grant left. Returns
REVOKED or NOT_FOUND.

function escapement.revoke_source(p_login text, p_prefix text, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 9dce5beb1b1e7f5bbb39b1453ebce9db
grant execute to escapement_operator
comment Revokes a grant of grant_source().

function escapement.room_after(r escapement.claim_room, p_tasks integer, p_tenant text, p_kind text, p_channel text, p_external text[])
  returns escapement.claim_room
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 31246ba1df442b66fb5b074eb6a5fd07
comment The room that is left after some tasks of a lane.

function escapement.room_for(r escapement.claim_room, p_tenant text, p_kind text, p_channel text, p_external text[])
  returns integer
  language sql, immutable, parallel safe
  RETURN LEAST((r).tasks, CASE WHEN (p_channel <> ALL (p_external)) THEN (r).handlers ELSE NULL::integer END, (r).kind_tasks[array_position((r).kinds, p_kind)], (r).channel_tasks[array_position((r).channels, p_channel)], (r).tenant_tasks[array_position((r).tenants, p_tenant)])
comment How many tasks of a lane fit into a room; null if any number does. It is inlined.

function escapement.room_for_tenants(p_tenants text[])
  returns bigint
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body b381e9fa69c2bb9580f4a94b7f17faaa
comment How many more tenants can get a budget; null if all of p_tenants have one. The caller has locked
the budgets.

function escapement.room_of_limits(p_lanes escapement.due_lane[], OUT r escapement.claim_room)
  returns escapement.claim_room
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 7e39ed1a0562a9dbd074b8b560e03fcf
comment The room that the ledger's limits leave for some lanes.

function escapement.room_wait(e escapement.enqueued)
  returns text
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 3d04d458b08fd1f97e043e20704fcab7
comment Why an enqueued request waits for room, for history().

function escapement.rule_key(contract text, observation text, uncertain boolean, tries_left boolean, cancel_requested boolean, exhaustion text)
  returns integer
  language sql, immutable, parallel safe
  RETURN (((((((array_position('{TRANSACTIONAL,IDEMPOTENT,QUERYABLE,OPAQUE}'::text[], contract) - 1) * 1024) + ((array_position('{COMPLETED,ACCEPTED,FAILED,POISONED,LEASE_EXPIRED,RELEASED,TTL_EXPIRED,ACCEPTED_REPLAY,REFUSED,REJECTED,TIMEOUT,IO_ERROR,UNCLEAR,QUERY_FOUND,QUERY_NOT_FOUND,QUERY_FAILED,PREFERENCE_OFF,KEY_EXPIRED,MANUAL_DONE,MANUAL_FAILED,MANUAL_RETRY,CANCEL,QUARANTINE,REDRIVE}'::text[], observation) - 1) * 16)) + ((uncertain)::integer * 8)) + ((tries_left)::integer * 4)) + ((cancel_requested)::integer * 2)) + ((exhaustion = 'QUARANTINED'::text))::integer)
comment The key of a row of the table rule. The most frequent observations come first.

function escapement.run_command(p_source text, p_type text, p_arguments jsonb, p_tenant text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set IntervalStyle=postgres
  set search_path=escapement, pg_temp
  body 594ed925a33544418f659e7a7dcc4112
comment Calls the function that a command names, with null for absent arguments. No text from the
record gets into the statement unchecked: command_arguments() has looked up the name, and the
parameters come from command_parameters().

p_tenant is set if the command came from a tenant's topic. It then applies only to that tenant's
requests.

function escapement.run_command_once(p_source text, p_event_id text, p_type text, p_data text, p_tenant text, OUT decision text, OUT reason text)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 4de429d493d544d8cd559d00845ea8bf
comment Executes a command, unless its source and id were used before. Returns 'executed', 'replay' or
'invalid'. Errors that the record did not cause are raised.

function escapement.run_now(p_task bigint, p_attempt integer, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 6fe89806f7da4066a39c89d11a688982
grant execute to escapement_operator
comment reschedule() to now, except that a task that is due already keeps its due time: a later one would
put it behind the rest of the backlog.

function escapement.run_schedule(p_source text, p_name text, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set idle_in_transaction_session_timeout=10s
  set jit=off
  set search_path=escapement, pg_temp
  body cf5bcaad51f6b19025e0b402c77d2801
grant execute to escapement_app
grant execute to escapement_operator
comment Enqueues a schedule's request now, also while it is paused. Its occurrences stay as they are.
Returns ENQUEUED, NOT_FOUND, or SKIPPED if the overlap policy forbids it.

function escapement.run_stored_command()
  returns SETOF text
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body cd37b7bee9c0d2c7850e517e0869b3d1
grant execute to escapement_ingest
comment Executes one stored command. Returns its decision, or 'passed' if there is no new receipt.
No row: none is ready.

function escapement.same_data(type_a text, value_a bytea, type_b text, value_b bytea)
  returns boolean
  language sql, immutable, parallel unsafe
  RETURN CASE WHEN ((value_a = value_b) AND (escapement.is_json_event(type_a) = escapement.is_json_event(type_b))) THEN true ELSE ((escapement.event_data(type_a, value_a) = escapement.event_data(type_b, value_b)) IS TRUE) END
comment Whether two requests carry the same bytes of data. Equal values are not parsed.

function escapement.same_times(a escapement.recurrence, b escapement.recurrence)
  returns boolean
  language sql, stable, parallel unsafe
  RETURN (((to_jsonb(a) - 'cron'::text) = (to_jsonb(b) - 'cron'::text)) OR COALESCE((((a).every = (b).every) AND ((EXTRACT(epoch FROM ((a).anchor - (b).anchor)) % EXTRACT(epoch FROM (a).every)) = (0)::numeric)), false))
comment Whether two recurrences differ only in how they are written.

function escapement.sample_backlog()
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body a7c4c59f7c34def4afba9744166d2f2a
grant execute to escapement_dispatcher
grant execute to escapement_ingest
grant execute to escapement_relay
comment Stores the number of due tasks of each kind, once a minute, and deletes the minutes that are older
than 26 hours. Every process calls it, so that the backlog is known while no dispatcher runs. It
counts at most 500,000 tasks, in equal shares for the routes that have due ones.

function escapement.schedule_clock()
  returns timestamp with time zone
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=on
  set search_path=escapement, pg_temp
  body 2ae32f041fa8334c15abe73dae78f7b4
comment The clock of all schedules.

function escapement.schedule_fault(s escapement.schedule, k escapement.kind, l escapement.ledger)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 8986d0cc33b478652345aa4d865a84b6
comment Why admission would refuse the requests of a schedule; null if it would not. k is its kind.

function escapement.schedule_figures()
  returns TABLE(metric text, help text, labels text[], value double precision)
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 2ba8d4dde5e38fe4f3dcb3ce20415b96
comment The rows of figures() about schedules.

function escapement.schedule_history(p_source text, p_id text)
  returns TABLE(at timestamp with time zone, rank integer, event text, detail text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body cc52e2a7c73d13d286ed7f52a9399668
comment The rows of history() about the schedule with the name p_id. The caller has checked the source.

function escapement.schedule_of(p_source text, p_name text, p_kind text, p_value text, p_tenant text, p_subject text, p_recurrence escapement.recurrence, p_overlap text, p_missed text)
  returns escapement.schedule
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 3df9ef0aaf8989886ec7dfd8be7112cd
comment Builds and checks a definition. A null argument means the default.

function escapement.schedule_problems()
  returns TABLE(problem text, subject text, since timestamp with time zone, detail text, next_step text)
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 5ea3b8f372f6261a7d5ac016c6bbce52
comment The rows of problems() about schedules.

function escapement.schedule_task(p_source text, p_id text, p_kind text, p_value text, p_tenant text, p_subject text DEFAULT NULL::text, p_due timestamp with time zone DEFAULT NULL::timestamp with time zone, p_delay interval DEFAULT NULL::interval, p_expires timestamp with time zone DEFAULT NULL::timestamp with time zone, p_ttl interval DEFAULT NULL::interval, p_traceparent text DEFAULT NULL::text, p_baggage text DEFAULT NULL::text)
  returns TABLE(state text, due_at timestamp with time zone, tenant text, kind text, subject text, data bytea, attempts integer, failure text)
  language plpgsql, volatile, parallel unsafe, security definer
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 7a3af4669f4123fefbe205b00afb1a7f
grant execute to escapement_app
grant execute to escapement_operator
comment enqueue(), unless the source and id are known. Returns the state NEW for a new request. For a
known one it returns the same as find_task(), and the caller compares that with its own request.
If the known request has another kind, it returns only that kind's name. p_delay counts from now,
and p_ttl from the due time. It takes no lock that others wait for, unless the id was reused and
its newest request is deleted.

function escapement.schedule_violations()
  returns TABLE(invariant text, detail text)
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 809dec9d38e9bd7ff181c7bd9cbd0190
comment The rows of audit() about schedules. A request counts as an occurrence only if it has the
occurrence's id and was issued at its instant, because applications may use such an id too.

function escapement.schedule_wait(s escapement.schedule)
  returns text
  language sql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 0c1c657e5a778180a215003e0e730443
comment How a schedule's request holds up its occurrences; null if it does not, or has ended.

function escapement.search_lanes(f escapement.claim_filter, p_limit integer, p_worker boolean, INOUT c escapement.claim_cursor, OUT lanes escapement.due_lane[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2a4bd305d0189f7ca811b280ae427b6d
comment Searches for lanes with due tasks. It stops after the first of these steps that has seen them all:
  1. the oldest tasks of each route, unless postponed_rewind() says otherwise;
  2. a step of the walk over all lanes;
  3. the tasks that have become due since the last search.
If step 3 can't keep up, the cursor is "behind", and the walk takes long steps until it has caught up.

function escapement.send_at_commit()
  returns trigger
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 321e093c649d852b203be76fb1e4757c
comment Sends the wake-ups that nobody has taken. A commit that notifies holds a lock of the whole server
until it is durable. So for each channel only one transaction does so at a time, and the others
drop their wake-ups instead of waiting. So does one that may yet be prepared for a two-phase commit,
and one that would otherwise not wait for a synchronous standby.

A lock_timeout could end the wait for that lock, and fail the commit. It is lifted in a second call,
which follows all other deferred triggers. That call is nested if the commit is not under way.

function escapement.serves(p_kind text, p_channel text, p_kinds text[], p_channels text[], p_local boolean)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((p_channels IS NULL) OR (p_channel = ANY (p_channels))) AND ((p_kinds IS NULL) OR (p_kind = ANY (p_kinds)) OR ((p_channels IS NOT NULL) AND (NOT p_local))))
comment Whether a worker with these kinds and channels can run a task; null means any. p_channels are the
channels that the worker can call, for tasks of any kind. p_kinds are the kinds that it has
handlers for; they matter for a transactional channel (p_local) only, or if p_channels is null.

function escapement.session_grants(p_kind text)
  returns SETOF escapement.kind_grant
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT g.login, g.pattern, g.may_enqueue, g.may_claim, g.may_read, g.owner FROM (escapement.session_role r CROSS JOIN LATERAL ( SELECT owner_grant.login, owner_grant.pattern, owner_grant.may_enqueue, owner_grant.may_claim, owner_grant.may_read, owner_grant.owner FROM escapement.owner_grant WHERE ((owner_grant.login = r.role) AND (owner_grant.pattern = session_grants.p_kind)) UNION ALL SELECT g_1.login, g_1.pattern, g_1.may_enqueue, g_1.may_claim, g_1.may_read, g_1.source FROM ( SELECT session_grants.p_kind AS p_kind UNION ALL SELECT ("left"(session_grants.p_kind, generate_series(0, LEAST(length(session_grants.p_kind), 255))) || '*'::text)) p(pattern), LATERAL ( SELECT kind_grant.login, kind_grant.pattern, kind_grant.may_enqueue, kind_grant.may_claim, kind_grant.may_read, kind_grant.source FROM escapement.kind_grant WHERE ((kind_grant.login = r.role) AND (kind_grant.pattern = p.pattern)) OFFSET 0) g_1) g); END
comment The session's grants whose patterns include a kind. It looks up each prefix of the kind, so other
grants cost nothing. It has no settings of its own, so that it is inlined.

function escapement.set_dispatch_limit(p_scope text, p_name text, p_concurrency integer DEFAULT NULL::integer, p_rate integer DEFAULT NULL::integer, p_per interval DEFAULT NULL::interval, p_burst integer DEFAULT NULL::integer, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 2676fbfd463fe49b99dda6b20fb23b7d
grant execute to escapement_operator
comment Limits the tasks of a kind, channel or tenant over all dispatchers, from the next claim on: at
most p_concurrency are claimed at once, and at most p_rate are claimed per p_per (default: a
second). Up to p_burst claims may be saved up. The default burst is the claims of a tenth of a
second, and at least one.

It replaces the whole limit. It interrupts no task and adds no tokens. Returns CREATED, CHANGED or
UNCHANGED.

function escapement.set_kafka(p_enabled boolean, p_slot text)
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 13e094d90465b00ca9d48e32809357b5
comment Stores whether the ledger uses Kafka, and returns whether that has changed it. "migrate" and "setup"
call it, with the relay's slot. Kafka can be turned off only while nothing depends on it.

function escapement.set_key_mode(p_kind text, p_mode text, p_group text DEFAULT NULL::text, p_max_wait interval DEFAULT NULL::interval, p_reason text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 08c1c211eeb6bbdbbeca1c99ac5f0809
grant execute to escapement_operator
comment Sets what the subject of a kind's later requests means:
  NONE     nothing
  ORDERED  it is a key: its tasks run one at a time, in the order of acceptance
  REPLACE  the same, and a request replaces the key's task of this kind that has not started

Kinds with the same p_group share their keys; null is the kind's name. With p_max_wait, a task is
due at most that long after the first request that it has replaced. These three settings take
precedence over an application's code, until reset_kind().

function escapement.set_limits(p_max_tasks bigint DEFAULT NULL::bigint, p_max_bytes bigint DEFAULT NULL::bigint, p_reason text DEFAULT NULL::text, p_max_payload_bytes integer DEFAULT NULL::integer, p_tenant_tasks bigint DEFAULT NULL::bigint, p_tenant_bytes bigint DEFAULT NULL::bigint, p_max_tenants integer DEFAULT NULL::integer, p_action_retention interval DEFAULT NULL::interval)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body c2a7492f270b16a37ac0afc53d614e12
grant execute to escapement_operator
comment Changes the limits of the whole ledger. A null argument changes nothing. A limit may be lower
than the current use: then nothing is admitted until enough tasks have ended. It can't be lower
than the tenants' reservations.

p_max_tasks and p_max_bytes limit the outstanding tasks of all tenants together. p_tenant_tasks
and p_tenant_bytes are the limits of a tenant that set_tenant() has not configured; with 0 tasks,
its requests are invalid. p_max_tenants limits the tenants that are configured or have tasks.
p_action_retention is how long the audit log is kept.

function escapement.set_preference(p_tenant text, p_subject text, p_channel text, p_address text, p_enabled boolean, p_version bigint DEFAULT NULL::bigint, p_reason text DEFAULT NULL::text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 862ca1d36b235f429b206d2ed66b5ef7
grant execute to escapement_operator
comment Switches a channel on or off for a recipient and sets the address. Returns SET, or STALE if
p_version is not higher than the stored version: late and repeated messages change nothing.
Without p_version, the stored one is incremented.

function escapement.set_tenant(p_tenant text, p_max_tasks bigint DEFAULT NULL::bigint, p_max_bytes bigint DEFAULT NULL::bigint, p_weight integer DEFAULT NULL::integer, p_reason text DEFAULT NULL::text, p_reserved_tasks bigint DEFAULT NULL::bigint, p_reserved_bytes bigint DEFAULT NULL::bigint)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 7516e11ea3ec57c3b5395f510eed6417
grant execute to escapement_operator
comment Sets a tenant's budget, and its weight for fair dispatch, 1 to 1000. A null argument changes nothing;
a new tenant gets the ledger's defaults and the weight 1.

p_reserved_tasks, p_reserved_bytes: the part of the global budget that no other tenant can use.

function escapement.set_undeclared(s escapement.schedule, p_undeclared boolean)
  returns void
  language sql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body daa2ee05bcf098a1aa9095b52625cb2e
comment Pauses a locked schedule because nobody declares it, or ends such a pause. The schedule keeps its
position, because its application may only be down. The policy for missed occurrences then
applies.

function escapement.setting_time(p_time interval)
  returns text
  language sql, immutable, parallel unsafe
  BEGIN ATOMIC SELECT (div(millis.millis, (u.millis_of_unit)::numeric) || u.unit) FROM round((EXTRACT(epoch FROM setting_time.p_time) * (1000)::numeric)) millis(millis), ( VALUES (3600000,'h'::text), (60000,'m'::text), (1000,'s'::text), (1,'ms'::text)) u(millis_of_unit, unit) WHERE ((millis.millis % (u.millis_of_unit)::numeric) = (0)::numeric) ORDER BY u.millis_of_unit DESC LIMIT 1; END
comment A time as settings and annotations have it, like 10m.

function escapement.settle_enqueued(p_row_ids tid[], p_decisions text[])
  returns integer
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body e9f5d90e9abda941e236cc4945894633
comment Deletes the locked requests that are decided, and holds the others. Returns how many it has deleted.

function escapement.setup_application(p_login text, p_password text DEFAULT NULL::text, p_application text DEFAULT NULL::text, p_kinds text[] DEFAULT NULL::text[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body f5c78c4245dd8233c1f2152483bfd1b0
grant execute to escapement_operator
comment Sets up the login of an application that schedules and runs tasks: creates it if it is missing,
sets its password if one is given, and gives it escapement_app, escapement_dispatcher, the source
/APPLICATION and its kinds. It can be repeated.

A new login also gets a schema with its name. That schema comes first in the search path, so an
existing login gets it only if it can neither use nor create a table in this database.

p_application: the application's name; by default the login. p_kinds: names, or prefixes followed
by "*". By default the login gets the kinds that the application owns, and those of APPLICATION.*
that have no owner.

It runs with the caller's rights: CREATEROLE, the right to grant the two roles, and CREATE on the
database.

function escapement.share_claim(f escapement.claim_filter, p_limited boolean, p_routes boolean, p_singly boolean, p_refused bigint[], p_max_lost integer, INOUT lanes escapement.due_lane[], INOUT room escapement.claim_room, OUT tasks bigint[], OUT more boolean, OUT blocked escapement.due_lane[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body acb6b1731aad7b1262a669f8aac22cd3
comment Divides the room among lanes, and chooses their first tasks. It passes over locked and expired tasks.
If there are p_refused tasks, it also passes over these, and asks is_worth_choosing(). It returns
the lanes and the room that are left, and whether a lane could fill more of that room in the next round.
With p_singly, it tries all lanes until the room is full, and returns those of full tenants as blocked.

function escapement.shares_queue(p_queue text, p_kinds text[], p_channels text[])
  returns boolean
  language plpgsql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 9678479edf505ce975b53f9585255fcc
grant execute to escapement_dispatcher
comment Whether another running dispatcher of a queue can't run some tasks that this worker can. Such
tasks wait in that dispatcher's slots until another dispatcher takes them over.

function escapement.shell_word(p_text text)
  returns text
  language sql, immutable, parallel unsafe
  RETURN CASE WHEN (p_text ~ '^[A-Za-z0-9_./:@%+=,-]+$'::text) THEN p_text ELSE ((''''::text || replace(p_text, ''''::text, '''\'''''::text)) || ''''::text) END
comment A text as a shell's argument.

function escapement.shortage(g escapement.budget, b escapement.budget, tasks bigint, bytes bigint)
  returns text
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 893ada3e31a017b6101547658f44a748
comment Why a request does not fit: 'global_full' or 'tenant_full'; null if it fits. b is its tenant's
budget, and g the global one.

A request that exceeds its tenant's reservation gets 'tenant_full' while other tenants have
unused reserved room. 'global_full' would hold a shared partition, and so block the requests of
those tenants.

function escapement.slot_of(namespace text, event_id text)
  returns integer
  language sql, immutable, parallel safe
  RETURN ((hashtextextended(((namespace || chr(1)) || event_id), (0)::bigint) & (255)::bigint))::integer

function escapement.slot_state(p_slot text)
  returns TABLE(plugin text, database text, active_pid integer, confirmed text, written text, retained_bytes bigint, unusable text)
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body e8f6c5ae4539f7b8d66cb77f2fe050fd
grant execute to escapement_operator
grant execute to escapement_reader
grant execute to escapement_relay
comment The state of a replication slot; no row if it does not exist. "unusable" says why the slot can't
be used any more. Its source is a different column in each version of PostgreSQL, hence the JSON.

function escapement.sources_of(p_id text)
  returns SETOF text
  language sql, stable, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 7a23df0f7b96889fa8cf9c706e752cdd
grant execute to escapement_operator
grant execute to escapement_reader
comment Which sources have a request with this id; looks at a thousand sources at most.

function escapement.stale_sessions()
  returns integer[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body c3e872ea90aaf8611a5815e0c46beda2
comment The login's sessions that are named after the token of an ended attempt. A frozen or hanging handler
keeps its row locks there, and the task's next attempt would wait for them.

function escapement.start_advice(p_command text)
  returns text
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body b41725bec61a9b8c930dd477e62b50ca
comment How to start the first relay, ingest or dispatcher. p_command is the distribution's command for it.

function escapement.state_of(t escapement.task)
  returns escapement.task_state
  language sql, stable, parallel safe
  RETURN CASE escapement.internal_state(t) WHEN 'MARKED'::text THEN 'DONE'::escapement.task_state WHEN 'UNFINALIZED'::text THEN 'DONE'::escapement.task_state WHEN 'REPLACED'::text THEN 'CANCELLED'::escapement.task_state ELSE (t).state END
comment internal_state() as one of the eight values.

function escapement.status_of(state escapement.task_state, due_at timestamp with time zone, attempt integer)
  returns text
  language sql, stable, parallel safe
  RETURN escapement.internal_status(jsonb_populate_record(NULL::escapement.task, jsonb_build_object('id', 0, 'state', state, 'due_at', due_at, 'attempt', attempt)))
grant execute to escapement_operator
grant execute to escapement_reader
comment Deprecated in favour of task_summaries.status, which also knows marked and replaced tasks.

function escapement.still_leased(p_tasks bigint[], p_at timestamp with time zone, OUT tasks bigint[])
  returns bigint[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 0d48cd9964d33ebba16ff81b6e1ffbb2
comment The tasks of p_tasks whose lease lasts beyond p_at. This includes leases that an uncommitted
renewal may still extend.

function escapement.stop_position(p_topic_id uuid, p_partition integer, p_expected bigint, p_reason text)
  returns void
  language sql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body cb63061d8267bfcc631f0a1426b21d14
grant execute to escapement_ingest
grant execute to escapement_operator
comment Records why ingest can't continue a partition from its position. The partition stays stopped
until an operator moves the position, even if Kafka's log reaches it again. The first reason is
kept.

function escapement.store_channel(p_channel escapement.channel)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body a77f104f0d28615c5c2183b9be98e98f
comment Checks and stores a channel, after lock_channel(). An existing one keeps its contract.

function escapement.store_kind(p_kind escapement.kind)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body a9a6b20cf9775bd34e366308a0334be5
comment Checks and stores a kind and its routes, after lock_kind().

function escapement.store_kind_grant(p_login text, p_kind text, p_enqueue boolean, p_claim boolean, p_reason text)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 315123d9ed83fa224fa2132545bec30c
comment Stores a grant, also for a kind that does not exist yet.

function escapement.store_limit(p_new escapement.dispatch_limit)
  returns text
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body f91c1d20e236aaa2548fa493329f09ef
comment Creates or replaces a limit. Returns CREATED, CHANGED, UNCHANGED or OVERRIDDEN. OVERRIDDEN means
that p_new comes from an application and the stored limit from an operator. It locks and writes
only if something changes.

function escapement.store_schedule(s escapement.schedule)
  returns text
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body c118b4eee9c5bdecb8146f292afea9d9
comment Stores a definition. Returns CREATED, CHANGED, UNCHANGED or REFUSED. REFUSED means that s is
declared and the stored schedule is not. It locks and writes only if something changes.

function escapement.stored_after(p_key uuid, p_kind text, p_origin bigint[])
  returns text
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body c784cc917047741681ea12395f1ed02a
comment The identity of a stored record or cancellation of a key that was sent after p_origin; null if none is known.

function escapement.stored_request(p_source text, p_id text, p_kind text)
  returns TABLE(state text, due_at timestamp with time zone, tenant text, kind text, subject text, data bytea, attempts integer, failure text, expires_at timestamp with time zone, undecided boolean)
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 41e1968d1545d3a706a57438269335ab
comment The request with a source and id, and its task; no row if there is none. For kinds with the routing
FIXED. It is one query, so it finds a request that ingest is deciding. The data is null unless
the request has the kind p_kind.

function escapement.stored_routes(f escapement.claim_filter, p_from timestamp with time zone)
  returns escapement.due_lane[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 5cdd9095d30767f25d1310791eef8ef7
comment The caller's routes that have stored lanes, each with the first turn.

function escapement.subject_entries(p_subject text, p_tenant text, a escapement.list_entry, p_limit integer)
  returns escapement.list_entry[]
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body e462cc67902219c8a11f7f2cf8b1a732
comment About p_limit entries of a subject after the entry a: by tenant, and the newest request first. The
field "source" of an entry is its tenant. A null p_tenant matches any.

function escapement.subject_key(k escapement.kind, p_tenant text, p_subject text, p_source text, p_content_type text)
  returns uuid
  language plpgsql, stable, parallel unsafe
  set enable_bitmapscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 454514a67cd1a925e9c2a5e37be76723
comment The key of a request with a subject. The subjects of an application's records belong to its source, so
that it can't replace another's record. Operators and the producers of Kafka share theirs. A source
keeps a key that it has stored, also from an earlier release or other grants.

function escapement.submit(p_source text, p_id text, p_tenant text, p_kind text, p_value bytea, p_subject text DEFAULT NULL::text, p_due timestamp with time zone DEFAULT NULL::timestamp with time zone, p_expires timestamp with time zone DEFAULT NULL::timestamp with time zone, p_max_attempts integer DEFAULT NULL::integer, p_issued timestamp with time zone DEFAULT NULL::timestamp with time zone, p_content_type text DEFAULT NULL::text, p_traceparent text DEFAULT NULL::text, p_baggage text DEFAULT NULL::text)
  returns TABLE(decision text, reason text)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 1ba30c6fec26068b7db1d49e6d55eea0
grant execute to escapement_ingest
grant execute to escapement_operator
comment Submits one request from SQL. It is decided like a record of a requests topic, but the decision
is returned instead of sent as a receipt. Defaults: due now, no expiry, issued now. To repeat a
call whose answer was lost, pass the same p_issued and data each time.

Other admissions wait until the transaction ends, so it may be idle for at most 10 seconds.

function escapement.suspects_to_lease(p_worker text, p_queue text, p_suspects escapement.claim_refusal[], INOUT isolates boolean, OUT tasks bigint[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 244f2ee742b09738f7a0aebd89517ead
comment Of the suspects that a worker's claim has met, those that it may lease now. A task is isolated
after a second lost lease in a row, or on its last try. A worker holds only one isolated task at a
time, so that the others don't use up their tries. "isolates" is null until it has one.

function escapement.suspend(p_channel text, p_reason text)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body b1a067f58257071af1536778e62900f4
grant execute to escapement_dispatcher
comment Lets a dispatcher pause a channel whose provider rejects its credentials, until an operator
resumes it. A restricted login must have the right to claim every kind that uses the channel.
Returns PAUSED or ALREADY_PAUSED.

function escapement.take_key_events(p_limit integer, p_queue text DEFAULT NULL::text, p_kinds text[] DEFAULT NULL::text[], p_channels text[] DEFAULT NULL::text[], OUT taken integer, OUT put_back integer, OUT started escapement.task[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 735aae3d8fe2eca836509ff3f948a76f
comment Takes the oldest key events, at most p_limit, and lets the next tasks of their keys start. It
waits for no lock: the event of a locked task is inserted again, behind all others.

With p_queue, it takes only the events of keys whose next task this worker can claim, because a
worker may keep its transaction open.

function escapement.take_turn(INOUT n escapement.schedule, p_due timestamp with time zone, p_following timestamp with time zone, p_passed bigint, p_reached timestamp with time zone, p_fault text, p_retired boolean, p_predecessor text, p_now timestamp with time zone, OUT due_at timestamp with time zone, OUT number bigint)
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 5fecbf54b5648c7a4343c541726c2397
comment Returns the schedule n after its turn. If last_at has changed, the caller enqueues that
occurrence. due_at and number then give it the position of a dropped occurrence, if there was
one. p_passed is the number of occurrences before p_reached, which are dropped.

function escapement.task_hint(p_task escapement.task)
  returns text
  language sql, stable, parallel unsafe
  RETURN escapement.hint_line((p_task).queue, (p_task).id, (p_task).tenant, ((p_task).slot)::integer, escapement.to_micros((p_task).due_at))
comment A dispatch hint: the task waits until its due time.

function escapement.task_ids(p_count integer)
  returns bigint
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 6d3e521c41817541f1ed5f4f259aeeeb
comment Reserves consecutive ids and returns the first. The sequence gives each session blocks of 32 ids.
If a range spans two blocks that are not adjacent, it is discarded and the next range is tried.

function escapement.task_limits(p_tasks escapement.task[])
  returns SETOF escapement.limit_state
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 97713b33e37e1ac2ec1531213b127ea3
comment The limits of some tasks. A task has at most three.

function escapement.task_obstacle(t escapement.task, k escapement.kind, c escapement.channel, p_kinds text[], p_channels text[], p_pauses escapement.scope_names, p_max_lost integer, p_now timestamp with time zone)
  returns TABLE(obstacle text)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT CASE WHEN (((t).state > 'UNKNOWN'::escapement.task_state) OR ((t).due_at IS NULL)) THEN 'NOT_CLAIMABLE'::text WHEN ((t).due_at > p_now) THEN 'NOT_DUE'::text WHEN escapement.is_named(p_pauses, (t).queue, (t).tenant, (t).kind, (t).channel) THEN 'PAUSED'::text WHEN (((t).attempt >= 2000000000) OR (NOT escapement.serves((t).kind, (t).channel, p_kinds, p_channels, ((c).contract = 'TRANSACTIONAL'::text))) OR (((t).key_hash IS NOT NULL) AND escapement.is_replaced(t)) OR (((t).schedule IS NOT NULL) AND (EXISTS ( SELECT FROM escapement.holding_schedule(task_obstacle.t) holding_schedule(holding_schedule))))) THEN 'NOT_CLAIMABLE'::text WHEN (((t).attempt > 0) AND (p_max_lost IS NOT NULL) AND ((t).record_due IS NULL) AND (escapement.lost_leases((t).id) > p_max_lost)) THEN 'SUSPECT'::text WHEN (((k).routing = 'PREFERENCE'::text) AND ((escapement.preference_of((t).intent_id, (t).channel)).enabled IS NOT TRUE)) THEN 'PREFERENCE_OFF'::text WHEN escapement.has_expired((t).expires_at, (t).uncertain, (t).record_due, p_now) THEN 'TTL_EXPIRED'::text WHEN ((t).uncertain AND ((c).contract = 'IDEMPOTENT'::text) AND (((t).first_sent_at + (c).key_retention) <= (p_now + (c).timeout))) THEN 'KEY_EXPIRED'::text WHEN (((t).record_due IS NOT NULL) AND ((t).state = 'SCHEDULED'::escapement.task_state) AND (((t).key_hash IS NOT NULL) OR (EXISTS ( SELECT FROM escapement.refused_topic))) AND escapement.record_waits(t)) THEN 'RECORD_WAITS'::text ELSE NULL::text END AS "case"; END
comment Why a task can't be leased, apart from limits and locks: a reason of lease_tasks(), the
observation that ends or parks it, or RECORD_WAITS. The obstacle is null if it can be leased.

function escapement.task_result(p_source text, p_id text, p_kind text, p_wait interval DEFAULT NULL::interval)
  returns TABLE(state text, result bytea, failure text)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body d19362ab8fc0aeb6c9aab1790f1ec876
grant execute to escapement_app
grant execute to escapement_operator
comment The state and last failure of a request as in find_task(), and its result: null unless it is DONE and
its handler has returned one.

With p_wait, it first waits at most so long until the task has ended or waits for an operator, also
for a request that has not arrived yet. Unless the task has ended, it then raises the error 25000 if
the caller's transaction could never see the end. A p_wait of 0 only checks that. The wait holds the
caller's snapshot, which blocks vacuum; a p_wait of more than a few seconds is deprecated.

function escapement.tasks_needed(p_request escapement.enqueued)
  returns integer
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body c0cb345aac383d50fa0939805f77aa5e
comment The number of tasks that a request needs room for: at least 1, unless it is cancelled.

function escapement.tasks_of(p_source text, p_id text, p_tenant text DEFAULT NULL::text)
  returns bigint[]
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 5f1796e6963146a1e830fda8f0f8a5e5
comment The task ids of intents_of(), except for tasks that an operator has retried.

function escapement.tasks_of_request(retried bigint[], first_task bigint, task_count integer)
  returns SETOF bigint
  language sql, immutable, parallel safe
  BEGIN ATOMIC SELECT unnest(tasks_of_request.retried) AS unnest UNION ALL SELECT generate_series(tasks_of_request.first_task, ((tasks_of_request.first_task + tasks_of_request.task_count) - 1)) AS generate_series UNION ALL SELECT NULL::bigint WHERE (tasks_of_request.task_count = 0); END
comment The tasks of a request, given the columns of its intent; one null if it has none. It has no settings of
its own, so that it is inlined.

function escapement.tenant_fault(tenant text)
  returns text
  language sql, immutable, parallel unsafe
  RETURN CASE WHEN (tenant <> btrim(tenant)) THEN 'tenant: begins or ends with a space; remove it'::text ELSE NULL::text END
comment A name with a leading or trailing space would silently create another tenant. This is checked
only where a request enters, so a request that is already enqueued keeps its tenant.

function escapement.tenant_lanes(p_queue text, p_kinds text[], p_channels text[], p_external text[], p_tenants text[], p_since timestamp with time zone[])
  returns escapement.lane_cursor[]
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 20f5f7b7b63783cd033e3cea98fff7be
comment The lanes of some tenants with tasks that are due from p_since on, which has a time for each tenant.
Costs one index look-up per route, and one per tenant and route with such tasks.

function escapement.tenant_room_at(p_tenant text)
  returns timestamp with time zone
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body f1faca7a034f53056f2a9970f141fffb
comment When a tenant's limit may have room again; null if it has room. The wait can be long, because
wake_lanes() ends it.

function escapement.tenants_in_use()
  returns bigint
  language sql, stable, parallel unsafe
  set enable_seqscan=on
  set search_path=escapement, pg_temp
  body ba9a321eb254a4d3d1f3aeb55b738f42
comment The number of tenants that count against the limit of tenants.

function escapement.to_micros(at timestamp with time zone)
  returns bigint
  language sql, stable, parallel safe
  RETURN ((EXTRACT(epoch FROM at) * (1000000)::numeric))::bigint

function escapement.track_keyed_task()
  returns trigger
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 801b75342612dd7baa6e7548da3a5972

function escapement.transition(p_tasks bigint[], p_seen text[], p_details text[] DEFAULT NULL::text[], p_effects bytea[] DEFAULT NULL::bytea[], p_message_ids text[] DEFAULT NULL::text[], p_retry_after_micros bigint[] DEFAULT NULL::bigint[], p_late text[] DEFAULT NULL::text[], p_late_details text[] DEFAULT NULL::text[], p_action text DEFAULT NULL::text, p_due timestamp with time zone DEFAULT NULL::timestamp with time zone, p_release boolean DEFAULT true)
  returns TABLE(task_id bigint, state escapement.task_state, due_at timestamp with time zone, tenant text, slot smallint)
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_hashjoin=off
  set enable_seqscan=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body 440089084b424ba81e9f210f365d979e
comment Applies the rule for each observation: updates the task and writes the attempt, the effect, the
budget delta and the outbox row. Apart from claims, no other function changes a task's state. A
marked task is finalized as COMPLETED.

The caller has locked the tasks and checked its fence. For a task that is not claimed, an attempt
with the action NONE is written. Arrays after the second may be null.

With p_action, the rule is that of CANCEL, QUARANTINE or REDRIVE, and no task may be marked. p_seen
is then only the outcome of the attempt; if it is null, no attempt is written. A task that waits
afterwards gets p_due. If p_release is false, the deltas free no budget.

function escapement.transition_each(p_tasks bigint[], p_seen text[])
  returns TABLE(task_id bigint, state escapement.task_state, due_at timestamp with time zone, tenant text, slot smallint)
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 988abf7cb0a0a24b290a9629dde00635
comment Like transition(), but one faulty task does not fail the others. If a task's rows or a definition
make its transition fail, the task is quarantined with the reason. A marked task gets
unfinalized_lease() instead. If that fails too, the task stays unchanged. The caller has locked
the tasks.

function escapement.try_apply_budget_deltas()
  returns boolean
  language plpgsql, volatile, parallel unsafe
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body b7256352af4e8c01d95c9d565fe6f3ad
comment Applies the budget deltas, unless there are none or an admission has locked the global budget.
Returns whether it applied them.

function escapement.try_lock_worker(p_id uuid)
  returns boolean
  language sql, volatile, parallel unsafe
  RETURN pg_try_advisory_xact_lock(hashtextextended(('escapement worker '::text || (p_id)::text), (0)::bigint))
comment Whether this transaction may write a worker's row. Several connections can share a worker's name, and
none must wait for another.

function escapement.unfinalized_lease()
  returns timestamp with time zone
  language sql, immutable, parallel unsafe
  RETURN '9999-01-01 13:00:00+13'::timestamp with time zone
comment The lease_until of a marked task that transition() could not finalize. This lease never expires,
so only internal_sweep_marks() retries the task. problems() finds the task by this value.

function escapement.unread_partition(t escapement.task)
  returns integer
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body a5e665efeb7475602036f330ecb9998b
comment The partition that a due record waits for, or -1 if none is known; null if it does not wait. A
record without a delay can't be cancelled before its due time.

function escapement.unserved(p_queue text, p_kinds text[], p_channels text[], p_limited escapement.lane[] DEFAULT '{}'::escapement.lane[])
  returns TABLE(kind text, channel text, due_since timestamp with time zone)
  language plpgsql, stable, parallel unsafe, security definer
  set enable_bitmapscan=off
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set plan_cache_mode=force_generic_plan
  set search_path=escapement, pg_temp
  body d810d10e6d1a2a047bcd3a01585abc26
grant execute to escapement_dispatcher
grant execute to escapement_operator
grant execute to escapement_reader
comment The routes of a queue with due tasks that a worker with these kinds and channels can't run, each
with its oldest due time. It skips paused tasks, the lanes in p_limited, and kinds that the login
may neither claim nor read.

function escapement.unserved_advice(p_queue text, p_kind text, p_channel text, OUT detail text, OUT next_step text)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body d02b741ebe59a2dcbf3b085c4ef93373
comment Why no running process takes the due tasks of a route, and what to do.

function escapement.unused(reserved bigint, used bigint)
  returns bigint
  language sql, immutable, parallel safe
  RETURN GREATEST((reserved - used), (0)::bigint)
comment The unused part of a reservation of tasks or bytes.

function escapement.valid_baggage(header text)
  returns text
  language sql, immutable, parallel safe
  RETURN CASE WHEN ((octet_length(header) <= 1024) AND (header ~ '^[ -~]+$'::text)) THEN header ELSE NULL::text END
comment Null unless it is short and printable ASCII. Budgets don't count it.

function escapement.valid_traceparent(header text)
  returns text
  language sql, immutable, parallel safe
  RETURN CASE WHEN ((header ~~ (((('00-'::text || repeat('_'::text, 32)) || '-'::text) || repeat('_'::text, 16)) || '-__'::text)) AND (header ~ '^00-[0-9a-f]+-[0-9a-f]+-[0-9a-f]+$'::text)) THEN header ELSE NULL::text END
comment Null unless the header has W3C's format. A malformed header does not make its request invalid.

function escapement.validate_request(r escapement.request, k escapement.kind, l escapement.ledger, now bigint)
  returns TABLE(fault text, obstacle text, namespace text, channels text[], slot integer, queue text, tries integer)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC SELECT escapement.fault_of(validate_request.r, validate_request.k, validate_request.l, validate_request.now) AS fault_of, escapement.obstacle_of(validate_request.r, validate_request.k, validate_request.l, validate_request.now) AS obstacle_of, n.namespace, CASE WHEN ((validate_request.k).routing = 'PREFERENCE'::text) THEN escapement.enabled_channels((validate_request.k).channels, (validate_request.r).tenant, (validate_request.r).subject) ELSE (validate_request.k).channels END AS channels, escapement.slot_of(n.namespace, (validate_request.r).event_id) AS slot_of, (validate_request.k).queue AS queue, COALESCE((validate_request.r).max_attempts, (validate_request.k).max_attempts) AS "coalesce" FROM ( SELECT escapement.identity_namespace((validate_request.k).routing, (validate_request.r).source, (validate_request.r).tenant, (validate_request.r).subject) AS identity_namespace) n(namespace); END
comment One row with the fault and the obstacle of a request, and the values to store for it.

A kind with the routing PREFERENCE makes one task for each channel that the recipient has
switched on. Any other kind makes one task.

function escapement.validate_requests(p_requests escapement.request[])
  returns escapement.verdict[]
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body e446c152573759ab599f46b90d60d1a7
comment Step 1: decides the requests that are invalid, that the caller has refused, or whose id was
cancelled and is not decided yet.

function escapement.value_from(sorted smallint[], value integer, step integer)
  returns integer
  language sql, immutable, parallel safe
  RETURN (sorted)[CASE WHEN (step > 0) THEN (width_bucket(((value - 1))::smallint, sorted) + 1) ELSE width_bucket((value)::smallint, sorted) END]
comment The first of the sorted values from "value" on, in the direction of the search; null if there is
none.

function escapement.waiting_lanes(p_queue text, p_after escapement.lane)
  returns TABLE(tenant text, kind text, channel text, due_at timestamp with time zone)
  language sql, stable, parallel unsafe
  BEGIN ATOMIC WITH RECURSIVE l AS ( SELECT (waiting_lanes.p_after).tenant AS tenant, (waiting_lanes.p_after).kind AS kind, (waiting_lanes.p_after).channel AS channel, NULL::timestamp with time zone AS due_at UNION ALL SELECT t.tenant, t.kind, t.channel, t.due_at FROM (l l_1 CROSS JOIN LATERAL ( SELECT t_1.tenant, t_1.kind, t_1.channel, t_1.due_at FROM escapement.task t_1 WHERE ((t_1.queue = waiting_lanes.p_queue) AND (ROW(t_1.tenant, t_1.kind, t_1.channel) > ROW(l_1.tenant, l_1.kind, l_1.channel)) AND (t_1.state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])) AND (t_1.due_at IS NOT NULL)) ORDER BY t_1.tenant, t_1.kind, t_1.channel, t_1.due_at LIMIT 1) t) ) SELECT l.tenant, l.kind, l.channel, l.due_at FROM l WHERE (l.due_at IS NOT NULL); END
comment The lanes of a queue after p_after that have waiting tasks, in order, each with its first due time.
Costs one index look-up for each row that the caller reads.

function escapement.waits_in_lane(t escapement.task, p_queue text, p_tenant text, p_kind text, p_channel text, p_from timestamp with time zone, p_until timestamp with time zone)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((t).queue = p_queue) AND ((t).tenant = p_tenant) AND ((t).kind = p_kind) AND ((t).channel = p_channel) AND (((t).due_at >= p_from) AND ((t).due_at <= p_until)) AND ((t).state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])))
comment The same for a lane, with the index task_lane.

function escapement.waits_in_route(t escapement.task, p_queue text, p_kind text, p_channel text, p_from timestamp with time zone, p_until timestamp with time zone)
  returns boolean
  language sql, immutable, parallel safe
  RETURN (((t).queue = p_queue) AND ((t).kind = p_kind) AND ((t).channel = p_channel) AND (((t).due_at >= p_from) AND ((t).due_at <= p_until)) AND ((t).state = ANY (ARRAY['SCHEDULED'::escapement.task_state, 'UNKNOWN'::escapement.task_state])) AND ((t).bytes >= 0))
comment Whether a task of a route waits, and is due from p_from to p_until. "bytes" selects the index task_route.

function escapement.wake_ingest(p_requests escapement.request[], p_ahead bigint)
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 135912ff443ff9775f68d2414e609061
comment Wakes ingest for new requests, and the queues in which a few of them are due. p_ahead is wake_ups_ahead().

function escapement.wake_lanes(p_tenants text[], p_ended boolean)
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_seqscan=off
  set enable_sort=off
  set jit=off
  set search_path=escapement, pg_temp
  body 12f7f4b03b3b1b25657f98f6601c85b9
comment Ends the wait of some tenants' stored lanes, because their limits may have room. The end of a task
matters only to a concurrency limit. It waits for no lock.

function escapement.wake_queues(p_events text)
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body ea7a2154c2aac417f7150e3041da66e6
comment Wakes the queues of the dispatch hints among some lines of the outbox.

function escapement.wake_time(next_at timestamp with time zone, now timestamp with time zone)
  returns timestamp with time zone
  language sql, stable, parallel unsafe
  RETURN LEAST(next_at, (now + '24:00:00'::interval))
comment When to look at a schedule next. At least daily, because the rules of its zone may change.

function escapement.wake_ups_ahead()
  returns bigint
  language sql, volatile, parallel unsafe
  RETURN (COALESCE(pg_sequence_last_value('escapement.next_wake_up'::regclass), (0)::bigint) - ((date_part('epoch'::text, clock_timestamp()) * ('1000000'::numeric)::double precision))::bigint)
comment Over all sessions, ingest is woken 100 times a second at most, in bursts of five. Beyond that it is
not idle, and polls. This says by how many microseconds the wake-ups are ahead of that rate: from
40,000 on, none is sent. It is much too large after the clock was set back. Every enqueue calls it, so
it is inlined.

function escapement.wake_waiters(p_tasks bigint[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 47264fc703abf8f7bbf9bf8f2d9b4487
comment Wakes those who wait for these tasks. They know a reused id without its suffix.

function escapement.wake_waiters_if_quiet(p_task bigint)
  returns void
  language plpgsql, volatile, parallel unsafe
  set enable_bitmapscan=off
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 96fd1ff8a765632780ecedcdda7c7862
comment Wakes those who wait for a marked task, if nothing else runs in its queue. Otherwise that is left to
the next fetch, which wakes for many tasks at once.

function escapement.walk_lanes(f escapement.claim_filter, p_lookups integer, INOUT c escapement.claim_cursor, OUT lanes escapement.due_lane[])
  returns record
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 23a2b7615a04bad31dd5fd24eb6d942a
comment One step of the walk over all lanes that have waiting tasks, in the order of their tenants.

function escapement.was_claimed(t escapement.task)
  returns boolean
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body deedb6bff3d812cbe6bc549d175a2c7e
comment Whether a task is claimed, or was before.

function escapement.was_replaced(i escapement.intent, k escapement.kind)
  returns boolean
  language sql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body c51765739328c556411c1964f1fcaf61
comment Whether a newer request has replaced a failed one, through Tasks.replace or in its key.

function escapement.weekday_names()
  returns text[]
  language sql, immutable, parallel unsafe
  RETURN '{SUNDAY,MONDAY,TUESDAY,WEDNESDAY,THURSDAY,FRIDAY,SATURDAY}'::text[]

function escapement.with_declared_times(p_old escapement.channel, p_code escapement.channel, p_overridden text[], OUT merged escapement.channel, OUT note text)
  returns record
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 831cf66724d93e38fcef5e0644245fdc
comment Merges the times of p_code into the declared channel p_old, as far as they can apply now. "note"
says why the others can't.

function escapement.with_defaults(p_kind escapement.kind)
  returns escapement.kind
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 1098e490ee5b4dc0eafa20aa59f7ac1e
comment p_kind, with the defaults in place of nulls.

function escapement.with_earlier_claims(p_states escapement.limit_state[])
  returns SETOF escapement.limit_state
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 4e6bcbad9031953fc7941a82023e5488
comment A claim that began before a limit existed does not add its tasks to the limit's list. So a new
limit examines all claimed tasks until the claims that were open at its first use have ended.
Then it examines them once more.

function escapement.with_key_mode(p_kind escapement.kind, p_mode text, p_group text, p_max_wait interval)
  returns escapement.kind
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body eb561d255e27ece18bf4e93940b8ee38
comment p_kind with a key mode, its group and its longest wait. Raises an error if they are invalid.

function escapement.with_key_space(p_kind escapement.kind, p_owner text, p_shared boolean)
  returns escapement.kind
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body 3e9454752438fe60bdb8a377b3157a99
comment p_kind with the key space of its group. If several groups have that name, it takes the first of
these:
  1. with p_shared, a group that an operator has set for another kind
  2. a group that the kind had before, so that its stored tasks keep their order
  3. the group of one of p_owner's kinds, or one that an operator has set for a kind that the login
     may claim
  4. with p_shared, the group of another application
  5. a new group

function escapement.with_overrides(p_code escapement.kind, p_old escapement.kind, p_overridden text[])
  returns escapement.kind
  language plpgsql, stable, parallel unsafe
  set search_path=escapement, pg_temp
  body de4024c7d4316eb77acbe601960279be
comment p_code, with the values of p_old in the columns p_overridden. A value from the code is adjusted
if it conflicts with an overridden one.

function escapement.with_target(c escapement.stored_command)
  returns escapement.stored_command
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 9c2a8ab5c7ec0d1de2ce3fca3a2f159c
comment Adds the target to an operator's command, if an application's transaction can lock that target.
The command can then be stored. Only later commands that change or need the same target wait for
it.

function escapement.withheld_due(p_task bigint)
  returns timestamp with time zone
  language plpgsql, stable, parallel unsafe
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 6e396a7e490b2609e4a86b8fe3aa8746
comment The intended due time of a scheduled task that has none, because it is deferred, a follower, or
both.

function escapement.within_reservation(reserved bigint, used bigint, change bigint)
  returns bigint
  language sql, immutable, parallel safe
  RETURN (escapement.unused(reserved, used) - escapement.unused(reserved, (used + change)))
comment The part of a change in a tenant's use that lies within its reservation. It has the sign of the
change.

function escapement.woken_tasks(p_lines text)
  returns bigint[]
  language plpgsql, immutable, parallel unsafe
  set search_path=escapement, pg_temp
  body 799837bbb4c22d3b9e9a6fcbfbbba26f
comment The tasks that wake-ups name.

function escapement.worker_fail(p_token text, p_error text DEFAULT NULL::text, p_snooze interval DEFAULT NULL::interval, p_retry boolean DEFAULT true)
  returns text
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 81c00d41d718d09a1fd90bfdeb0901d3
grant execute to escapement_dispatcher
comment Ends an attempt without completing its task. The task is retried after the kind's backoff, or not
at all without p_retry. With p_snooze, it runs again after that time and keeps its try.

Returns the task's new state, DONE if this attempt has completed it, or LOST if the
attempt had ended otherwise. So it is also the call to make after a commit whose answer was lost.

function escapement.worker_fetch(p_worker text, p_queue text, p_limit integer DEFAULT 1, p_kinds text[] DEFAULT NULL::text[], p_stop boolean DEFAULT false)
  returns SETOF escapement.worker_task
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 2aafaaa8e37f964da215f92ff618ea2c
grant execute to escapement_dispatcher
comment Leases up to p_limit due tasks of a queue, and returns a token for each. It also records the
outcomes of finished tasks, ends expired leases, and reports the worker to "status". Null p_kinds are
all that the login may claim. With p_stop, it leases nothing and removes the worker from "status".

It has the caller's rights, because only those can end the caller's stale sessions.

function escapement.worker_finish(p_token text, p_result text DEFAULT NULL::text)
  returns void
  language plpgsql, volatile, parallel unsafe, security definer
  set search_path=escapement, pg_temp
  body 0a709e4d282f5f83ea0771fcb67e01f3
grant execute to escapement_dispatcher
comment Completes a task in the transaction that has its writes. Raises an error if the token is stale, so
that this transaction can't commit. p_result is stored for task_result().

function escapement.worker_heartbeat(p_token text, OUT state text, OUT lease_seconds double precision)
  returns record
  language plpgsql, volatile, parallel unsafe, security definer
  set enable_seqscan=off
  set jit=off
  set search_path=escapement, pg_temp
  body 670850941708bd3f002e3048744d0f61
grant execute to escapement_dispatcher
comment Renews a lease, at most until the kind's timeout. The state is RUNNING, CANCELLED (renewed, but
worker_finish() will fail) or LOST. lease_seconds is how long the lease still lasts.

function escapement.worker_id(p_worker text, p_queue text)
  returns uuid
  language sql, stable, parallel unsafe
  RETURN escapement.hash_key(concat_ws(' '::text, SESSION_USER, p_queue, p_worker))

function escapement.write_outbox()
  returns trigger
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 8c3a1a79f4a1b56426861412c129dd7e
comment The outbox's writer. Hints also become wake-ups. Without Kafka, nothing is stored.

A transaction that admits and then claims sets escapement.admitted to an empty array. Hints are then
left out, and their tasks are added to it. internal_claim() writes the hints of those it has not leased.

function escapement.write_receipts(p_partitions escapement.batch_partition[], p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body f58585a52d678e0818de26c5956d17f5
comment Writes the receipts, dispatch hints and dead letters of a batch whose tasks are written.

function escapement.write_requests(p_partitions escapement.batch_partition[], p_requests escapement.request[], p_verdicts escapement.verdict[])
  returns void
  language plpgsql, volatile, parallel unsafe
  set search_path=escapement, pg_temp
  body 66ab058236d1904749190c6e193963c5
comment Step 4: writes what follows from the decisions, apart from the budgets.

function escapement.zone_offset(zone text, instant timestamp without time zone)
  returns interval
  language sql, stable, parallel safe
  RETURN (((instant AT TIME ZONE 'UTC'::text) AT TIME ZONE zone) - instant)
comment How far a zone is ahead of UTC at an instant.

publication escapement_outbox publish insert of escapement.outbox

type escapement.batch_partition

type escapement.claim_answer

type escapement.claim_cursor

type escapement.claim_filter

type escapement.claim_progress

type escapement.claim_refusal

type escapement.claim_room

type escapement.due_lane

type escapement.lane

type escapement.lane_backlog

type escapement.lane_cursor

type escapement.limit_waiter

type escapement.list_entry

type escapement.list_range

type escapement.new_task

type escapement.recurrence

type escapement.request

type escapement.rival

type escapement.scope_names

type escapement.task_filter

type escapement.task_lease

type escapement.verdict

type escapement.waiting_task

type escapement.worker_task
