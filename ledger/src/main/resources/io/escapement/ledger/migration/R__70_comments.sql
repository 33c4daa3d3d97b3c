-- What the columns of views mean, for "\d+". A name means the same in each view. (The comment above a
-- function or view is its own.)
do $$
declare
  v_column record;
begin
  for v_column in
    select a.attrelid::regclass as view, a.attname as name, m.meaning
    from (values
      ('accepted_at', 'when the request was accepted'),
      ('action', 'the action of an attempt (RUN, SEND, QUERY or NONE) or of an operator'),
      ('active', 'whether a relay reads the slot'),
      ('at', 'the time of the event'),
      ('attempt', 'the number of the last attempt; 0 before the first'),
      ('backoff_base_millis', 'the delay of the first retry'),
      ('backoff_cap_millis', 'the maximum delay of a retry'),
      ('backoff_jitter', 'the random part of a retry''s wait, 0 to 1'),
      ('cancel_requested', 'whether a cancellation was requested after the task started'),
      ('channel', 'the channel that runs the task; "local": a handler'),
      ('channels', 'names of channels'),
      ('checksum', 'the checksum of the migration'),
      ('reserved_bytes', 'the bytes that only this tenant can use; for the whole ledger: their sum'),
      ('reserved_tasks', 'the tasks that only this tenant can use; for the whole ledger: their sum'),
      ('replaced', 'checksums of earlier texts'),
      ('claimed_at', 'when the attempt began'),
      ('claims', 'how many tasks were claimed'),
      ('clock', 'the server''s clock'),
      ('contract', 'what the provider promises: see define_channel()'),
      ('created_at', 'when the row was written'),
      ('decision', 'as in the request''s receipt'),
      ('default_tenant_bytes', 'the limit of a tenant without one of its own'),
      ('default_tenant_tasks', 'the limit of a tenant without one of its own'),
      ('detail', 'what the attempt reported, for example an error'),
      ('drain_rate', 'tasks finished per second, recently'),
      ('due', 'how many are due'),
      ('due_at', 'the due time; null: the task waits for an operator, or has ended'),
      ('durable', 'whether a crash of the server loses nothing'),
      ('effects', 'deprecated: counts all stored effects'),
      ('encoding', 'the encoding of the database'),
      ('enqueued', 'whether the request came through enqueue()'),
      ('event_id', 'the request''s id'),
      ('events', 'lines that the relay turns into records'),
      ('exhaustion', 'the state after the last attempt: QUARANTINED or FAILED'),
      ('failing', 'kinds whose attempts mostly fail in this process'),
      ('finished_at', 'when the attempt ended'),
      ('first_sent_at', 'the time of the first call to the provider'),
      ('has_followers', 'whether it is the head of a key with further tasks'),
      ('held_for', 'the full budget that the partition waits for'),
      ('held_since', 'since when the partition waits for room in a budget'),
      ('host', 'the host name that the process reports'),
      ('id', 'the unique id'),
      ('idempotency_key', 'the key that the provider got with each call'),
      ('intents', 'deprecated: counts all stored requests'),
      ('key_retention_millis', 'how long the provider remembers a key'),
      ('kind', 'the kind of task'),
      ('kinds', 'names of kinds'),
      ('lag_bytes', 'WAL that the relay has not confirmed'),
      ('last_id', 'the highest id so far'),
      ('late_at', 'when the late outcome was reported'),
      ('late_detail', 'the detail of the late outcome'),
      ('late_outcome', 'what the worker reported after its lease had expired'),
      ('lease_millis', 'the duration of a lease'),
      ('lease_owner', 'the process that runs it'),
      ('lease_until', 'when the lease expires'),
      ('ledger_id', 'a part of each idempotency key'),
      ('limits', 'settings whose limit is reached while work waits'),
      ('max_attempts', 'the maximum number of attempts of a task'),
      ('max_bytes', 'the limit for payloads of tasks that have not ended'),
      ('max_connections', 'a setting of the server'),
      ('max_ms', 'the maximum'),
      ('max_payload_bytes', 'the limit for one payload'),
      ('max_replication_slots', 'a setting of the server'),
      ('max_slot_wal_keep_mb', 'a setting of the server; -1: no limit'),
      ('max_tasks', 'the limit for tasks that have not ended'),
      ('max_tenants', 'the limit for tenants'),
      ('message_id', 'the provider''s id of the message'),
      ('name', 'the unique name'),
      ('namespace', 'the request''s source'),
      ('number', 'the number of the attempt, from 1'),
      ('older', 'due for more than 10 minutes'),
      ('oldest_due_at', 'the due time of the oldest'),
      ('one', 'always true: the table has one row'),
      ('outages', 'channels whose circuit breaker is open'),
      ('outbox_rows', 'rows that the relay has not deleted yet'),
      ('outcome', 'how the last attempt ended; null before that'),
      ('owned', 'the number of assigned partitions or slots'),
      ('p50_ms', 'the median'),
      ('p99_ms', 'the 99th percentile'),
      ('part', 'ingest, relay, dispatcher or views'),
      ('partition', 'the partition of the topic'),
      ('pid', 'its process id'),
      ('position', 'the offset of the next record to decide'),
      ('queue', 'the queue of the task; each has its dispatchers'),
      ('queues', 'names of queues'),
      ('reason', 'what the operator gave as a reason'),
      ('replay_window_millis', 'how long a repeated request is recognised'),
      ('replication_slots', 'the number of replication slots'),
      ('requests', 'the number of requests'),
      ('result', 'the result of the action'),
      ('retained_bytes', 'WAL that PostgreSQL keeps for the relay'),
      ('retired', 'whether it is retired'),
      ('running', 'how many are claimed'),
      ('routing', 'how a task gets its channel: see define_kind()'),
      ('scope', 'queue, kind, channel or tenant'),
      ('script', 'the file of the migration'),
      ('seen_at', 'the time of the last heartbeat'),
      ('server_version', 'as in server_version_num'),
      ('session_role', 'the login'),
      ('settle_millis', 'how long after a call a query finds it'),
      ('shortest_guard_millis', 'how soon the server notices an idle or dead client; 0: never'),
      ('since', 'the start time'),
      ('slot', 'the name of the replication slot'),
      ('source', 'the source of the command; null: it was called from SQL'),
      ('started_at', 'when it started'),
      ('state', 'the state of the process or task; see docs/reference/state-machine.md'),
      ('stopped', 'why ingest has stopped the partition, and the fix'),
      ('subject', 'what the request is about'),
      ('synchronous_commit', 'a setting of the server'),
      ('target', 'the target of the action'),
      ('task', 'the task''s id'),
      ('tasks', 'the number of tasks'),
      ('tenant', 'the tenant; null: the whole ledger'),
      ('tenants', 'the number of tenants'),
      ('tenants_above', 'how many have a higher limit than the ledger'),
      ('timeout_millis', 'the longest time for an attempt or a call'),
      ('topic', 'the name of the topic'),
      ('topic_id', 'Kafka''s id of the topic; it changes if the topic is created again'),
      ('troubles', 'the current failures of the process'),
      ('uncertain', 'whether an earlier call may have been accepted'),
      ('under_10_minutes', 'due for 1 to 10 minutes'),
      ('under_10_seconds', 'due for less than 10 seconds'),
      ('under_1_minute', 'due for 10 seconds to 1 minute'),
      ('updated_at', 'when the position moved last'),
      ('used_bytes', 'payloads of tasks that have not ended'),
      ('used_tasks', 'tasks that have not ended'),
      ('version', 'the version of Escapement'),
      ('waiting', 'how many wait, due or not'),
      ('waiting_for_room', 'those for which a budget has no room'),
      ('wal_level', 'a setting of the server'),
      ('wal_status', 'as in pg_replication_slots; "lost": the relay begins a new slot'),
      ('weight', 'the tenant''s weight in fair scheduling'),
      ('who', 'the login, the user of the console, or the source that a command claims'),
      ('worker', 'the process that made the attempt')) m(name, meaning)
      join pg_attribute a on a.attname = m.name
      join pg_class c on c.oid = a.attrelid
    where c.relnamespace = 'escapement'::regnamespace
      and (c.relkind = 'v' or c.relname in ('outbox', 'relayed'))
      and a.attnum > 0 and not a.attisdropped
  loop
    execute format('comment on column %s.%I is %L', v_column.view, v_column.name, v_column.meaning);
  end loop;
end $$;

comment on table escapement.outbox is
  'Events for Kafka, in the order of their commits. The relay reads them from the log.';
comment on table escapement.relayed is
  'The last deleted row of the outbox, by which the relay recognises this database.';

comment on column escapement.kind_grants.login is 'the restricted login, or a role of such logins';
comment on column escapement.kind_grants.kind is 'a kind, or a prefix of kinds followed by *';
comment on column escapement.kind_grants.may_enqueue is
  'whether it may enqueue, cancel and reschedule requests of its sources';
comment on column escapement.kind_grants.may_claim is
  'whether it may claim tasks of any source, read their data and report their results';
comment on column escapement.kind_grants.may_read is
  'whether it may call history() for its sources; false: the grant was revoked';

comment on column escapement.kinds.key_mode is 'NONE, ORDERED or REPLACE; see set_key_mode()';
comment on column escapement.kinds.key_group is
  'kinds of one group share their keys; null without a key mode';
comment on column escapement.kinds.max_wait_millis is
  'how long replacements can put off a task; null: without limit';

comment on column escapement.blocked_keys.tenant is 'the tenant of the key';
comment on column escapement.blocked_keys.key is 'the subject of its requests';
comment on column escapement.blocked_keys.kind is 'the kind of its first task';
comment on column escapement.blocked_keys.channel is 'the channel of its first task';
comment on column escapement.blocked_keys.task is 'its first task, which the others wait for';
comment on column escapement.blocked_keys.namespace is 'the source or recipient of that task''s request';
comment on column escapement.blocked_keys.event_id is 'the id of that task''s request';
comment on column escapement.blocked_keys.reason is
  'RUNNING, DUE, DELAYED, RETRYING, SNOOZED, DEFERRED, PAUSED, PARKED or QUARANTINED';
comment on column escapement.blocked_keys.due_at is 'when that task is due, if it waits for a time';
comment on column escapement.blocked_keys.since is 'since when it holds up the next task';
