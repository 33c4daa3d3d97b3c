-- Turns the tables of format 1 into those that V1__tables.sql creates. Both are frozen, so later
-- migrations need no change here. See Format1Conversion.
--
-- What can be changed in place keeps its identity, and with it the grants and objects of users. The
-- outbox and its publication are not touched, so the relay's slot stays valid. Everything else moves
-- to the schema escapement_format1, which finish.sql removes.

do $$
begin
  if array(select checksum from escapement.flyway_schema_history
           where success and script like 'V%' order by installed_rank)
     <> '{-1730310652, 428008753, -1379105698, 122306789}' then
    raise exception 'its migrations are not those of a released version';
  end if;
  if to_regrole('escapement_app') is null then
    create role escapement_app nologin;
  end if;
  -- If an administrator runs this, the new objects still belong to the ledger's owner.
  perform set_config('role', pg_get_userbyid(relowner), true)
  from pg_class where oid = 'escapement.ledger'::regclass;
end $$;

lock table escapement.task, escapement.intent, escapement.attempt, escapement.ingest_position,
  escapement.budget, escapement.release_slip, escapement.kind, escapement.channel, escapement.ledger,
  escapement.operator_action;

-- Old budget deltas don't say how their tasks ended, so they are added to the budgets now.
select escapement.fold_locked();

-- For V3__format1_keys.sql.
select set_config('escapement.last_format1_task', max(id)::text, true) from escapement.task;

create schema escapement_format1;
do $$
declare
  v_name text;
begin
  foreach v_name in array '{task, kind, budget, release_slip, ingest_position, quarantine,
      ledger_counts}'::text[] loop
    execute format('alter table escapement.%I set schema escapement_format1', v_name);
  end loop;
  foreach v_name in array '{admit, advance_positions, ask_from, audit, claim, claim_due, claimed_by,
      command, command_parameters, hint_line, horizon, is_choosy, leased, observe, outcome_line,
      positions, prune_outbox, reclaim, redrive_all, renew, run_command, serves, set_limits,
      take_seats, task_line}'::text[] loop
    execute format('alter function escapement.%I set schema escapement_format1', v_name);
  end loop;
end $$;

-- Null meant that unknown tenants are not admitted. Format 1 kept the audit log for ever.
alter table escapement.ledger add column action_retention interval not null default '30 days';
update escapement.ledger
set default_tenant_tasks = coalesce(default_tenant_tasks, 0),
    default_tenant_bytes = coalesce(default_tenant_bytes, 0),
    action_retention = greatest('100 years', replay_window);
alter table escapement.ledger
  alter column default_tenant_tasks set not null,
  alter column default_tenant_bytes set not null,
  add constraint actions_outlive_replays check (action_retention >= replay_window);

alter table escapement.channel add column retired boolean not null default false;
alter table escapement.intent
  drop constraint intent_namespace_check, drop constraint intent_event_id_check,
  drop constraint intent_tenant_check, drop constraint intent_subject_check,
  drop constraint intent_slot_check, drop constraint intent_task_count_check;
alter table escapement.attempt drop constraint attempt_number_check;
create index attempt_late on escapement.attempt (task_id) where late_outcome is not null;
create index attempt_finished on escapement.attempt using brin (finished_at)
  with (pages_per_range = 32, autosummarize = on);
create index operator_action_target on escapement.operator_action using hash (target);

create table escapement.kind (
  name           text primary key check (octet_length(name) between 1 and 255),
  queue          text not null check (queue ~ '^[a-z0-9][a-z0-9_-]{0,99}$'),
  routing        text not null check (routing in ('FIXED', 'PREFERENCE')),
  channels       text[] not null,
  max_attempts   int not null check (max_attempts between 1 and 1000),
  lease          interval not null check (lease between '100 milliseconds' and '1 hour'),
  timeout        interval not null check (timeout >= lease and timeout <= '7 days'),
  backoff_base   interval not null check (backoff_base between '0' and '7 days'),
  backoff_cap    interval not null check (backoff_cap >= backoff_base and backoff_cap <= '7 days'),
  backoff_jitter double precision not null check (backoff_jitter between 0 and 1),
  exhaustion     text not null check (exhaustion in ('FAILED', 'QUARANTINED')),
  retired        boolean not null default false,
  constraint channels_fit_routing check (
    cardinality(channels) between 1 and 16 and array_position(channels, null) is null
    and (routing = 'PREFERENCE' or cardinality(channels) = 1))
);
insert into escapement.kind
select name, queue, routing, channels, max_attempts, lease, timeout, backoff_base, backoff_cap,
       backoff_jitter, exhaustion
from escapement_format1.kind;

create table escapement.task (
  id               bigint primary key,
  intent_id        bigint not null,
  tenant           text not null,
  kind             text not null,
  channel          text not null,
  queue            text not null,
  slot             smallint not null,
  bytes            int not null,
  state            escapement.task_state not null,
  due_at           timestamptz,
  attempt          int not null default 0,
  tries_left       int not null,
  max_attempts     int,
  action           escapement.task_action,
  claimed_at       timestamptz,
  lease_owner      text,
  lease_until      timestamptz,
  uncertain        boolean not null default false,
  first_sent_at    timestamptz,
  cancel_requested boolean not null default false,
  expires_at       timestamptz
) with (
  autovacuum_vacuum_scale_factor = 0.02, autovacuum_analyze_scale_factor = 0.02,
  autovacuum_vacuum_cost_delay = 0);
insert into escapement.task
select id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at, attempt, tries_left,
       max_attempts, action, claimed_at, lease_owner, lease_until, uncertain, first_sent_at,
       cancel_requested, expires_at
from escapement_format1.task;
create index task_waiting on escapement.task (queue, slot, due_at)
  where state in ('SCHEDULED', 'UNKNOWN');
create index task_claimed on escapement.task (queue, slot, lease_until)
  where state = 'CLAIMED';
create index task_expiring_waiting on escapement.task (queue, slot, expires_at)
  where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null and expires_at is not null;
create index task_lane on escapement.task (queue, tenant, kind, channel, due_at, slot)
  where state in ('SCHEDULED', 'UNKNOWN') and due_at is not null;
create index task_parked on escapement.task (kind, channel, id)
  where state = 'UNKNOWN' and due_at is null;
create index task_quarantined on escapement.task (kind, channel, id)
  where state = 'QUARANTINED';
analyze escapement.task;

create table escapement.route (
  queue   text not null,
  kind    text not null,
  channel text not null,
  primary key (queue, kind, channel)
);
insert into escapement.route
select queue, name, unnest(channels) from escapement.kind
union
select queue, kind, channel from escapement.task where state < 'DONE';

create table escapement.ended (
  state escapement.task_state primary key,
  tasks bigint not null
);
insert into escapement.ended
select state, coalesce(tasks, 0)
from unnest(enum_range('DONE'::escapement.task_state, null)) state
  left join (select state, count(*) as tasks from escapement.task group by state) n using (state);

create table escapement.budget (
  tenant     text,
  era        int not null default 0,
  max_tasks  bigint not null,
  max_bytes  bigint not null,
  used_tasks bigint not null default 0,
  used_bytes bigint not null default 0,
  weight     int not null default 1,
  configured boolean not null default false,
  drain_rate double precision not null default 0,
  drained_at timestamptz not null default now(),
  primary key (tenant, era)
) with (
  fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
insert into escapement.budget
select b.tenant, 0, b.max_tasks, b.max_bytes, b.used_tasks, b.used_bytes, b.weight,
       b.tenant <> '' and (
         (b.max_tasks, b.max_bytes, b.weight) <> (l.default_tenant_tasks, l.default_tenant_bytes, 1)
         or b.tenant in (select target from escapement.operator_action where action = 'set_tenant')),
       b.drain_rate, b.drained_at
from escapement_format1.budget b cross join escapement.ledger l;

create table escapement.ingest_position (
  topic_id   uuid not null,
  partition  int not null,
  topic      text not null,
  position   bigint not null,
  epoch      int,
  updated_at timestamptz not null default now(),
  stopped    text,
  held_since timestamptz,
  held_for   text,
  primary key (topic_id, partition, position)
) with (fillfactor = 50, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
insert into escapement.ingest_position
  (topic_id, partition, topic, position, updated_at, held_since, held_for)
select topic_id, partition, topic, position, updated_at, held_since, held_for
from escapement_format1.ingest_position;

create table escapement.release_slip (
  id     bigint generated always as identity primary key,
  tenant text,
  state  escapement.task_state not null,
  tasks  bigint not null,
  bytes  bigint not null
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);

create table escapement.budget_report (
  tenant     text primary key,
  used_tasks bigint not null,
  used_bytes bigint not null,
  max_tasks  bigint not null,
  max_bytes  bigint not null,
  at         timestamptz not null default now()
) with (
  autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);

create table escapement.enqueued (
  xact         bigint not null default pg_current_xact_id()::text::bigint,
  id           bigint generated always as identity,
  source       text not null,
  event_id     text not null,
  tenant       text not null,
  kind         text not null,
  subject      text,
  enqueued_at  timestamptz not null default clock_timestamp(),
  due_at       timestamptz,
  expires_at   timestamptz,
  max_attempts int,
  content_type text,
  value        bytea not null,
  waiting      boolean not null default false,
  primary key (xact, id)
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000,
  autovacuum_vacuum_cost_delay = 0);
create index enqueued_identity on escapement.enqueued (source, event_id);
create index enqueued_waiting on escapement.enqueued (tenant, id) where waiting;

create table escapement.source_grant (
  login  name,
  prefix text,
  primary key (login, prefix)
);

create table escapement.relayed (
  one        boolean primary key default true check (one),
  id         bigint,
  created_at timestamptz
);
insert into escapement.relayed default values;

grant usage on schema escapement to escapement_app;
grant select on escapement.relayed to escapement_relay;

delete from escapement.flyway_schema_history where type = 'SQL';
