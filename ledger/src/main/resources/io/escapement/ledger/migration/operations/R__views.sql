-- Views run with the rights of their owner: a reader needs no rights on the tables.

-- The settings of the ledger that every part needs.
create or replace view escapement.settings as
  select id as ledger_id, (extract(epoch from replay_window) * 1000)::bigint as replay_window_millis,
         max_payload_bytes,
         exists (select from escapement.kind where key_mode is not null and topics is not null) as publishes,
         (select is_called from escapement.task_id) or exists (select from escapement.ingest_position) as has_decided,
         kafka, kafka_added_at
  from escapement.ledger, escapement.kafka_mode;

-- Facts about the server and the ledger that every service checks before it starts.
create or replace view escapement.preconditions as
  select current_setting('server_version_num')::int as server_version,
         -- From version 19 on, the server raises it by itself.
         case when current_setting('server_version_num')::int >= 190000
              then replace(current_setting('wal_level'), 'replica', 'logical')
              else current_setting('wal_level') end as wal_level,
         (select s.setting::bigint from pg_settings s where s.name = 'max_slot_wal_keep_size')
           as max_slot_wal_keep_mb,
         current_setting('max_replication_slots')::bigint as max_replication_slots,
         (select count(*) from pg_replication_slots) as replication_slots,
         current_setting('max_connections')::int as max_connections,
         current_setting('synchronous_commit') as synchronous_commit,
         current_setting('fsync') = 'on' and current_setting('full_page_writes') = 'on' as durable,
         getdatabaseencoding()::text as encoding,
         (select min(s.setting::bigint) from pg_settings s
          where s.name in ('idle_in_transaction_session_timeout', 'client_connection_check_interval'))
           as shortest_guard_millis,
         l.max_payload_bytes, l.default_tenant_tasks, l.default_tenant_bytes, l.max_tenants,
         g.max_tasks, g.max_bytes,
         (select count(*) from escapement.budget b where b.tenant <> '') as tenants,
         (select count(*) from escapement.budget b
          where b.tenant <> '' and (b.max_tasks > g.max_tasks or b.max_bytes > g.max_bytes))
           as tenants_above,
         clock_timestamp() as clock
  from escapement.ledger l cross join escapement.budget g
  where g.tenant = '';

-- The applied migrations, each with the checksums of its earlier versions. A file is known by its
-- name alone, so that it can move to another folder.
create or replace view escapement.migrations as
  select regexp_replace(script, '^.*/', '')::varchar(1000) as script,
         (array_agg(checksum order by installed_rank desc))[1] as checksum,
         (array_agg(checksum order by installed_rank desc))[2:] as replaced
  from escapement.flyway_schema_history
  where success and script like '%.sql'
  group by 1;

-- The tasks that have not ended. Each part has the predicate of a partial index, so that ended tasks
-- cost nothing.
create or replace view escapement.outstanding as
  select * from escapement.task where state in ('SCHEDULED', 'UNKNOWN')
  union all
  select * from escapement.task where state = 'CLAIMED'
  union all
  select * from escapement.task where state = 'QUARANTINED';

create or replace view escapement.unused_route as
  select r.queue, r.kind, r.channel from escapement.route r
  where not exists (
    select from escapement.kind k
    where k.name = r.kind and k.queue = r.queue and r.channel = any(k.channels) and not k.retired);

-- The queues that kinds have or had.
create or replace view escapement.queues as select distinct queue from escapement.route;

-- The tasks that have not ended, counted in several rows for each queue, kind, channel and state.
create or replace view escapement.outstanding_counts as
  select * from escapement.waiting_counts
  union all
  select queue, kind, channel, state, count(*), count(*) filter (where due_at <= now()), min(due_at)
  from escapement.task where state = 'CLAIMED' group by 1, 2, 3, 4
  union all
  select queue, kind, channel, state, count(*), 0, null
  from escapement.task where state = 'QUARANTINED' group by 1, 2, 3, 4;

-- The tasks that have not ended, by queue and state.
create or replace view escapement.backlog as
  select queue, state, sum(tasks)::bigint as tasks, sum(due)::bigint as due,
         min(oldest_due_at) as oldest_due_at
  from escapement.outstanding_counts
  group by queue, state having sum(tasks) > 0;

-- The tasks that wait or run, by kind and channel.
create or replace view escapement.backlog_by_kind as
  select queue, kind, channel,
         coalesce(sum(tasks) filter (where state <> 'CLAIMED'), 0)::bigint as waiting,
         coalesce(sum(due) filter (where state <> 'CLAIMED'), 0)::bigint as due,
         coalesce(sum(tasks) filter (where state = 'CLAIMED'), 0)::bigint as running,
         min(oldest_due_at) filter (where state <> 'CLAIMED') as oldest_due_at
  from escapement.outstanding_counts where state <> 'QUARANTINED'
  group by queue, kind, channel having sum(tasks) > 0;

-- Due tasks by how long they are overdue.
create or replace view escapement.backlog_by_age as
  select queue, count(*) as due,
         count(*) filter (where now() - due_at < interval '10 seconds') as under_10_seconds,
         count(*) filter (where now() - due_at >= interval '10 seconds'
                            and now() - due_at < interval '1 minute') as under_1_minute,
         count(*) filter (where now() - due_at >= interval '1 minute'
                            and now() - due_at < interval '10 minutes') as under_10_minutes,
         count(*) filter (where now() - due_at >= interval '10 minutes') as older
  from escapement.task
  where queue = any(array(select queue from escapement.route))
    and slot = any(array(select generate_series(0, 255))::smallint[])
    and state in ('SCHEDULED', 'UNKNOWN') and due_at <= now()
  group by queue;

-- What tenants use of their limits; without a tenant: the whole ledger.
create or replace view escapement.budgets as
  select nullif(b.tenant, '') as tenant,
         b.used_tasks - coalesce(s.tasks, 0) as used_tasks, b.max_tasks,
         b.used_bytes - coalesce(s.bytes, 0) as used_bytes, b.max_bytes, b.weight, b.drain_rate,
         b.reserved_tasks, b.reserved_bytes
  from escapement.budget b
    left join (
      select coalesce(tenant, '') as tenant, sum(tasks) as tasks, sum(bytes) as bytes
      from escapement.release_slip s where tenant is not null group by rollup (s.tenant)
    ) s on s.tenant = b.tenant;

-- The next offset to decide in each partition, and which partitions are held or stopped.
create or replace view escapement.ingest_positions as
  select topic, topic_id, partition, position, updated_at, held_since, held_for, stopped
  from escapement.ingest_position;

-- What applications have enqueued and ingest has not decided yet.
create or replace view escapement.undecided as
  select tenant, count(*) as requests, count(*) filter (where waiting) as waiting_for_room,
         min(enqueued_at) as since
  from escapement.enqueued group by tenant;

-- Claimed tasks.
create or replace view escapement.in_flight as
  select id as task, queue, tenant, kind, channel, attempt, lease_owner, claimed_at, lease_until,
         cancel_requested
  from escapement.task t
  where state = 'CLAIMED' and escapement.internal_status(t) = 'RUNNING';

-- Quarantined tasks with their last attempt. They wait until an operator redrives or cancels them.
create or replace view escapement.quarantine as
  select t.id as task, i.namespace, i.event_id, t.queue, t.tenant, t.kind, t.channel, t.attempt,
         t.uncertain, a.outcome, a.detail, a.finished_at,
         coalesce(i.retry_key, case when t.id <= l.last_format1_task then l.id || '-' || t.id end,
           escapement.idempotency_key(l.id, i.namespace, i.event_id, i.issued_at, t.channel)) as idempotency_key
  from escapement.task t cross join escapement.ledger l
    left join escapement.intent i on i.id = t.intent_id
    left join lateral (select * from escapement.attempt a where a.task_id = t.id
                       order by a.number desc limit 1) a on true
  where t.state = 'QUARANTINED' and escapement.internal_state(t) = 'QUARANTINED';

-- Parked tasks. They wait until an operator calls resolve().
create or replace view escapement.needs_review as
  select t.id as task, i.namespace, i.event_id, t.queue, t.tenant, t.kind, t.channel, t.attempt,
         t.cancel_requested, t.first_sent_at, a.outcome, a.detail, a.message_id, a.finished_at,
         coalesce(i.retry_key, case when t.id <= l.last_format1_task then l.id || '-' || t.id end,
           escapement.idempotency_key(l.id, i.namespace, i.event_id, i.issued_at, t.channel)) as idempotency_key
  from escapement.task t join escapement.intent i on i.id = t.intent_id
    cross join escapement.ledger l
    left join lateral (select * from escapement.attempt a where a.task_id = t.id
                       order by a.number desc limit 1) a on true
  where t.state = 'UNKNOWN' and t.due_at is null;

-- One row per task of each request, and one for a request that ingest has not decided yet.
-- history() shows the events of one request.
create or replace view escapement.requests as
  select i.namespace, i.event_id, i.subject, i.tenant, i.kind, i.accepted_at,
         t.id as task, t.channel,
         case when status in ('DONE', 'CANCELLED') then status else t.state::text end as state,
         case when status in ('SCHEDULED', 'RETRYING', 'RUNNING') then coalesce(t.due_at,
           (select d.due_at from escapement.deferred d where d.task_id = t.id),
           (select k.due_at from escapement.keyed_task k where k.task_id = t.id)) end as due_at, t.attempt,
         coalesce((select a.outcome from escapement.attempt a where a.task_id = t.id and a.number = t.attempt),
           case when status = 'DONE' then 'COMPLETED' end) as outcome
  from escapement.intent i
    -- By the intent's id too, for a query that names the task.
    left join escapement.task t on t.intent_id = i.id
      and t.id = any(i.retried || array(
        select generate_series(i.first_task, i.first_task + i.task_count - 1)))
    cross join escapement.internal_status(t) status
  union all
  select source, event_id, subject, tenant, kind, null, null, null,
         case when cancelled then 'CANCELLED' else 'UNDECIDED' end, due_at, null, null
  from escapement.enqueued;

-- One row per finished attempt.
create or replace view escapement.attempts as
  select t.id as task, i.namespace, i.event_id, t.tenant, t.kind, t.channel, a.number, a.action,
         a.worker, a.due_at, a.claimed_at, a.finished_at, a.outcome, a.detail, a.message_id,
         a.late_outcome, a.late_detail, a.late_at
  from escapement.attempt a join escapement.task t on t.id = a.task_id
    join escapement.intent i on i.id = t.intent_id;

-- Attempts whose worker reported an accepted call after its lease had expired, while the task is
-- not DONE.
create or replace view escapement.contradicted as
  select t.id as task, i.namespace, i.event_id, t.tenant, t.kind, t.channel, t.state,
         a.number as attempt, a.outcome, a.late_outcome, a.late_detail, a.late_at, a.message_id
  from escapement.attempt a join escapement.task t on t.id = a.task_id
    join escapement.intent i on i.id = t.intent_id
  where a.late_outcome in ('ACCEPTED', 'ACCEPTED_REPLAY', 'QUERY_FOUND') and t.state <> 'DONE';

-- Active pauses. resume() ends one.
create or replace view escapement.paused as
  select scope, name, since, reason from escapement.pause;

-- The channels, as define_channel() made them.
create or replace view escapement.channels as
  select name, contract, (extract(epoch from timeout) * 1000)::bigint as timeout_millis,
         (extract(epoch from settle) * 1000)::bigint as settle_millis,
         (extract(epoch from key_retention) * 1000)::bigint as key_retention_millis, retired
  from escapement.channel;

-- The audit log of operator actions. "who" is the database user, the user of the console
-- or, for a command, the source that the record claims.
create or replace view escapement.actions as
  select id, at, coalesce(source || case when event_id is null then ' (console)'
                                    else ' (unauthenticated)' end, session_role) as who, action, target,
         reason, result, session_role, source, event_id
  from escapement.operator_action;

-- How far the relays' replication slots are behind the log.
create or replace view escapement.relay_lag as
  select slot_name as slot, active, wal_status,
         pg_wal_lsn_diff(pg_current_wal_insert_lsn(), confirmed_flush_lsn)::bigint as lag_bytes,
         pg_wal_lsn_diff(pg_current_wal_insert_lsn(), restart_lsn)::bigint as retained_bytes
  from pg_replication_slots where plugin = 'pgoutput' and database = current_database();

-- The stored tasks by state.
create or replace view escapement.task_counts as
  select state, sum(tasks)::bigint as tasks
  from (
    select state, tasks from escapement.outstanding_counts
    union all
    select state, tasks from escapement.ended
    union all
    select state, tasks from escapement.release_slip
  ) n
  group by state having sum(tasks) > 0;

-- The rows of the outbox, and the highest id of a task or request. Name the columns that you need:
-- the deprecated ones read whole tables.
create or replace view escapement.ledger_counts as
  select (select count(*) from escapement.outbox) as outbox_rows,
         greatest((select max(id) from escapement.task), (select max(id) from escapement.intent), 0)
           as last_id,
         (select count(*) from escapement.intent) as intents,
         (select count(*) from escapement.effect) as effects;

-- The milliseconds between due time and claim, for the attempts of the last ten minutes.
create or replace view escapement.lateness as
  select count(*) as claims,
         percentile_cont(0.5) within group (order by late) as p50_ms,
         percentile_cont(0.99) within group (order by late) as p99_ms,
         max(late) as max_ms
  from (
    select extract(epoch from claimed_at - due_at)::double precision * 1000 as late
    from escapement.attempt
    where finished_at > now() - interval '10 minutes' and claimed_at is not null
      and due_at is not null
  ) a;

-- The kinds of task, as define_kind() made them.
create or replace view escapement.kinds as
  select name, queue, channels, routing, max_attempts,
         (extract(epoch from lease) * 1000)::bigint as lease_millis,
         (extract(epoch from timeout) * 1000)::bigint as timeout_millis,
         (extract(epoch from backoff_base) * 1000)::bigint as backoff_base_millis,
         (extract(epoch from backoff_cap) * 1000)::bigint as backoff_cap_millis,
         backoff_jitter, exhaustion, retired, coalesce(key_mode, 'NONE') as key_mode,
         case when key_mode is not null then coalesce(key_group, name) end as key_group,
         (extract(epoch from max_wait) * 1000)::bigint as max_wait_millis, topics,
         publish_result is true as publish_result
  from escapement.kind;

-- The tenants with a weight of their own.
create or replace view escapement.tenants as
  select tenant, weight from escapement.budget where tenant <> '' and weight <> 1;

grant select on escapement.settings, escapement.kinds, escapement.channels,
    escapement.preconditions, escapement.migrations, escapement.queues
  to escapement_ingest, escapement_relay, escapement_dispatcher, escapement_operator,
     escapement_reader;
grant select on escapement.tenants to escapement_dispatcher, escapement_operator, escapement_reader;
grant select on escapement.backlog, escapement.backlog_by_kind, escapement.budgets, escapement.ingest_positions,
    escapement.in_flight, escapement.attempts, escapement.backlog_by_age, escapement.quarantine,
    escapement.needs_review, escapement.contradicted, escapement.paused, escapement.actions,
    escapement.relay_lag, escapement.task_counts, escapement.ledger_counts, escapement.lateness,
    escapement.undecided, escapement.requests
  to escapement_operator, escapement_reader;
