-- The heads that have not ended, and what each is doing.
create or replace view escapement.key_heads as
  select k.task_id as task, k.head_since, k.next_due_at, t.intent_id, t.tenant, t.kind, t.channel,
         case when status <> 'RUNNING' then t.due_at end as due_at,
         case when status in ('RUNNING', 'QUARANTINED', 'PARKED') then status
              when t.name = 'DEFERRED' then 'DEFERRED'
              when exists (
                select from escapement.pause p
                where (p.scope, p.name) in (('queue', t.queue), ('kind', t.kind),
                  ('channel', t.channel), ('tenant', t.tenant))) then 'PAUSED'
              when t.due_at <= now() then 'DUE'
              else coalesce((
                select case a.outcome when 'RELEASED' then 'SNOOZED' else 'RETRYING' end
                from escapement.attempt a
                where a.task_id = t.id and a.number = t.attempt and a.action <> 'NONE'), 'DELAYED')
         end as reason
  from escapement.keyed_task k
    cross join lateral (
      select *, escapement.internal_state(t) as name, escapement.internal_status(t) as status
      from escapement.task t where id = k.task_id offset 0) t
  where k.due_at is null and t.state < 'DONE' and status not in ('DONE', 'CANCELLED');

-- The keys whose second task would be due, each with its head. The cost does not depend on how many
-- tasks wait.
create or replace view escapement.blocked_keys as
  -- Each part is sorted, so that a query for the first keys reads only those.
  (select h.tenant, i.subject as key, h.kind, h.channel, h.task, i.namespace, i.event_id, h.reason,
         h.due_at, greatest(h.head_since, h.next_due_at) as since
  from escapement.key_heads h cross join lateral (
    select subject, namespace, event_id from escapement.intent where id = h.intent_id offset 0) i
  where h.next_due_at is not null and greatest(h.head_since, h.next_due_at) <= now() order by since)
  union all
  (select * from escapement.blocked_record_keys order by since);
grant select on escapement.blocked_keys to escapement_operator, escapement_reader;

-- The rows of problems() about keys: one for each kind, from the 1,000 keys that are blocked longest.
-- A head that runs or is due blocks its key too, but that is normal, or is reported as late work.
create or replace function escapement.key_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
  (select distinct on (kind) 'KEY_BLOCKED', kind, since,
          format('the key %L of tenant %s waits for task %s (%s|%s), which is %s%s%s', key, tenant,
            task, namespace, event_id, lower(reason),
            case when due_at > now() then ' until ' || iso(due_at) end,
            '; other blocked keys of this kind: ' || nullif(count(*) over (partition by kind) - 1, 0)),
          'see the first task of each key: table escapement.blocked_keys;'
   from (select * from blocked_keys order by since limit 1000) b
   where reason in ('QUARANTINED', 'PARKED')
     or reason not in ('RUNNING', 'DUE') and since < now() - interval '10 seconds'
       and not exists (select from deferred where task_id = b.task and partition = -1 offset 0) -- NOT_PUBLISHED
   order by kind, since, task limit 100)
  union all
  select 'KEYS_STALLED', 'keys', at, 'no process starts the next tasks of keys',
         'run ingest or a dispatcher of this version: table escapement.processes;'
  from (select at from pending_key_events() limit 1) s where at < now() - interval '30 seconds';
$$;

-- The rows of figures() about keys.
create or replace function escapement.key_figures()
returns table (metric text, help text, labels text[], value double precision)
language sql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
  select 'key.blocked.seconds', 'Longest time for which the first task of a key has held up the next',
         '{}'::text[], coalesce(extract(epoch from now() - (
           select since from blocked_keys order by since limit 1))::double precision, 0)
  union all
  (select 'key.waiting.tasks', 'Tasks that wait for an earlier task of their key',
          array['kind', kind], sum(tasks)
   from (select name as kind, 0 as tasks from kind where key_mode is not null
         union all
         select t.kind, (select c.tasks from timer_count c
                         where (c.queue, c.kind, c.channel, c.state, c.minute)
                           = (t.queue, t.kind, t.channel, t.state, 'infinity'))
         from timer_total t
         union all
         select kind, tasks from timer_slip where minute = 'infinity') n
   where tasks is not null group by kind order by 4 desc limit 100);
$$;

-- The rows of audit() about keys.
create or replace function escapement.key_violations() returns table (invariant text, detail text)
language sql stable set search_path = escapement, pg_temp as $$
  with
  keyed as materialized (
    select t.id, t.key_hash, t.state, t.attempt, t.due_at, k.position, k.kind,
           k.head_since is not null as head, was_claimed(t) as claimed
    from task t left join lateral (
      select * from keyed_task k where k.task_id = t.id and k.key_hash = t.key_hash offset 0) k on true
    -- Each part has the predicate of a partial index.
    where (t.state in ('SCHEDULED', 'UNKNOWN') or t.state = 'CLAIMED' or t.state = 'QUARANTINED')
      and t.key_hash is not null
  ),
  -- The keys that advance_keys() has finished with.
  advanced as materialized (
    select key_hash, kind, count(*) filter (where not head) as followers, max(id) as last,
           sum(count(*) filter (where head)) over (partition by key_hash) as heads
    from keyed where key_hash not in (select key_hash from key_slip) group by key_hash, kind
  )
  (select 'I15', 'task ' || id || ' has no position in its key' from keyed where position is null limit 100)
  union all
  (select 'I15', 'task ' || id || ' is not the first of its key, but is its head, is due or was claimed'
   from (select *, rank() over (partition by key_hash order by position) as ordinal from keyed) k
   where (head or claimed or due_at is not null) and (ordinal > 1 or not head) limit 100)
  union all
  (select 'I15', 'the key of task ' || last || ' has no head, and will not get one'
   from advanced where heads = 0 limit 100)
  union all
  (select 'I15', 'the key of task ' || last || ' has ' || followers || ' tasks that replace each other'
   from advanced where kind is not null and followers > 2 limit 100)
  union all
  (select 'I15', 'task ' || k.task_id || ' has ended, but still waits in its key'
   from keyed_task k
   where k.head_since is null
     and not exists (select from task t where t.id = k.task_id and t.state < 'DONE' offset 0)
   limit 100);
$$;

-- What a follower waits for, for history(). The head may be another application's, so only its
-- number is named.
create or replace function escapement.key_wait(t escapement.task) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select coalesce((
    select format('waits for task %s, the first of its key, which is %s', h.task, lower(h.reason))
    from key_heads h where h.task = (select task_id from head_of(t.key_hash))),
    'waits for its turn in its key');
$$;
