-- Current problems, worst first, as "escapement status" and the alerts report them. ACT: work has
-- stopped or will stop soon. LOOK: something is wrong, but other work continues.
--
-- Causes come before their effects. Problems that wait for an operator's decision come last.
create or replace function escapement.problems()
returns table (severity text, problem text, subject text, since timestamptz, detail text,
  next_step text)
language sql stable security definer set search_path = escapement, pg_temp
  set enable_hashjoin = off set enable_mergejoin = off set jit = off
as $$
  with
  running as materialized (select * from processes where state <> 'SILENT'),
  silent as materialized (select * from processes where state = 'SILENT'),
  -- ProcessReport.KAFKA_AWAY begins these troubles. Ingest's reader of commands may notice it first.
  without_kafka as materialized (
    select id, part, host from running
    where exists (select from unnest(troubles) t where t ~ '^(commands: )?Kafka does not answer')
  ),
  outage as materialized (
    select split_part(o.name, ' to ', 1) as channel, min(o.name) as name, min(r.seen_at) as since
    from running r cross join lateral unnest(r.outages) o(name) group by 1
  ),
  of_records as materialized (select * from record_problems()),
  reached as materialized (select reached_lanes() as lanes),
  -- The oldest due task of each kind and channel that is not paused.
  due as materialized (
    select q.queue, u.* from queues q cross join lateral unserved(q.queue, '{}', '{}') u
    where u.due_since < now() - interval '10 seconds'
  ),
  -- "held": the task may be waiting for a limit. "dispatchers" and "workers" are null if neither
  -- serves it.
  late as materialized (
    select * from (
      select *, null::bigint as lost_task, (select lanes from reached) <> '{}' as held from due
      union all
      select q.queue, u.*, null, false
      from (select distinct queue from due) q, unserved(q.queue, '{}', '{}', (select lanes from reached)) u
      where (select lanes from reached) <> '{}' and u.due_since < now() - interval '10 seconds'
      union all
      select *, false from expired_leases(now() - interval '10 seconds')) d
    cross join lateral (
      select bool_or(r.version <> 'worker') as dispatchers, bool_or(r.version = 'worker') as workers
      from running r
      where r.part = 'dispatcher' and d.queue = any(r.queues)
        and serves(d.kind, d.channel, r.kinds, r.channels, d.channel = any(local_channels()))) s
  ),
  slot as (
    select slot_name, wal_status,
           pg_wal_lsn_diff(pg_current_wal_insert_lsn(), restart_lsn)::bigint as kept, safe_wal_size,
           -- A relay reports its slot in place of queues; those of released versions report none.
           (select bool_and(queues <> '{}' and slot_name <> all(queues))
            from processes where part = 'relay') as of_others
    from pg_replication_slots where plugin = 'pgoutput' and database = current_database()
  ),
  found(rank, severity, problem, subject, since, detail, next_step) as (
    select 1,
           case when s.of_others or (l.leads and s.kept <= 4 * s.safe_wal_size) then 'LOOK'
             else 'ACT' end,
           'SLOT_FILLING',
           s.slot_name::text, null::timestamptz,
           format('PostgreSQL keeps %s of WAL for the slot %s%s, and %s', pg_size_pretty(s.kept),
             s.slot_name, case when s.of_others then ', which no relay uses' end,
             case when s.safe_wal_size <= 0 then 'the slot can be lost at any moment'
               else coalesce('the slot is lost after another ' || pg_size_pretty(s.safe_wal_size),
                             'nothing limits it') end),
           case when s.of_others then 'find out who reads it: table pg_replication_slots;'
             when l.runs then 'see why the relay is slow: escapement doctor --part relay'
             else replace(start_advice('relay'), 'start one', 'start a relay') end
    from slot s cross join (
      select count(*) > 0 as runs, count(*) filter (where state = 'LEADER') > 0 as leads
      from running where part = 'relay') l
    where s.kept > s.safe_wal_size or (s.safe_wal_size is null and s.kept > 4::bigint << 30)
    union all
    select 0, 'ACT', 'NO_KAFKA', 'Kafka', null,
           'Kafka does not answer; affected: ' || string_agg(distinct part || ' on ' || host, ', '),
           'check the brokers, and the network to them: escapement doctor'
    from without_kafka having count(*) > 0
    union all
    -- BlockedPartition in the relay and PublishProblems in the dispatcher write these forms.
    select distinct f.rank, f.severity, f.problem, substring(t.trouble from f.subject), null::timestamptz,
           split_part(t.trouble, '; to fix it: ', 1), split_part(t.trouble, '; to fix it: ', 2)
    from running cross join lateral unnest(troubles) t(trouble) join (values
      (1, 'ACT', 'KAFKA_BLOCKED', 'an open Kafka transaction blocks ', 'blocks (\S+) at'),
      (6, 'LOOK', 'NOT_PUBLISHED', 'can''t publish to ', ' to ([^:]+): '))
      f(rank, severity, problem, beginning, subject) on starts_with(t.trouble, f.beginning)
    where not exists (select from of_records r where starts_with(r.detail, split_part(t.trouble, '; to fix it: ', 1)))
    union all
    select 6, 'LOOK', * from of_records
    union all
    select 2, 'ACT', 'NO_' || upper(p.part), p.part,
           (select max(seen_at) from silent s where s.part = p.part),
           p.effect || coalesce('; the last one was ' || (
             select s.host || ', process ' || s.pid from silent s where s.part = p.part
             order by s.seen_at desc limit 1), '')
             || coalesce('; ' || (select r.host || ' reports: ' || r.troubles[1] from running r
                                  where r.part = p.part and r.troubles <> '{}' limit 1), ''),
           case when exists (select from running r where r.part = p.part and r.troubles <> '{}')
             then 'find the cause: escapement doctor --part ' || p.command
             else start_advice(p.command) end
    from (values
      ('relay', 'relay', 'no relay sends receipts, outcomes and hints to Kafka'),
      ('ingest', 'ingest', 'no ingest process reads requests'),
      ('dispatcher', 'dispatch', 'no dispatcher runs tasks')) p(part, command, effect)
    where (p.part <> 'relay' or (select kafka from kafka_mode))
      and not exists (select from running r
                      where r.part = p.part and r.state <> 'WAITING'
                        and (r.part <> 'relay' or r.state = 'LEADER'))
      and not exists (select from without_kafka k where k.part = p.part)
    union all
    select 2, 'LOOK', 'NO_DISPATCHER', 'dispatcher', null,
           'only workers are running, so no dispatcher deletes ended tasks', 'start one: escapement dispatch'
    from running where part = 'dispatcher' having bool_and(version = 'worker')
    union all
    select 3, 'ACT', 'PARTITION_STOPPED', topic || '-' || partition, updated_at,
           format('ingest has stopped partition %s of %s: %s', partition, topic,
             split_part(stopped, '; to continue there: ', 1)),
           split_part(stopped, '; to continue there: ', 2) || ';'
    from ingest_position where stopped is not null
    union all
    select case when starts_with(problem, 'LEDGER') then 4 else 9 end,
           case when problem = 'LEDGER_FULL' then 'ACT' else 'LOOK' end,
           problem, subject, null, detail, next_step
    from budget_problems()
    union all
    select 5, 'LOOK', 'NO_HANDLER', d.kind, d.due_since, a.*
    from (select queue, kind, channel, min(due_since) as due_since from late
          where workers is null and (lost_task is not null or exists (select from running where part = 'dispatcher'))
          group by queue, kind, channel) d,
      unserved_advice(d.queue, d.kind, d.channel) a
    union all
    select 6, 'LOOK', 'CHANNEL_OUT', o.channel, null,
           format('the provider of channel %s is failing; the circuit breaker is open',
             o.name),
           'see why: escapement failures'
    from outage o
    union all
    select 7, case when d.due_since < now() - interval '1 minute' then 'ACT' else 'LOOK' end,
           'WORK_LATE', d.queue, d.due_since,
           format('tasks are late in queue %s; the oldest is of kind %s%s', d.queue, d.kind,
             case when locked then ', and an open transaction has locked it' else '; limits reached: ' || (
               select string_agg(distinct l, ', ') from running r cross join unnest(r.limits) l
               where d.queue = any(r.queues)) end),
           case when locked then 'end that transaction; find it: select pid, usename, xact_start, query'
                  ' from pg_stat_activity where backend_xid is not null;'
                when not d.workers and application_of(d.kind, d.channel) is not null
                  then 'start another instance of ' || application_of(d.kind, d.channel)
                when not d.workers then 'start another dispatcher: escapement dispatch'
                when not d.dispatchers then 'start another worker'
                else 'start another worker, or ' || coalesce('another instance of ' || application_of(d.kind, d.channel),
                  'another dispatcher: escapement dispatch') end
    from (select distinct on (queue) * from late d
          where workers is not null and not held and not exists (select from outage o where o.channel = d.channel)
          order by queue, due_since) d,
      is_held_open(d.lost_task, d.queue, d.kind, d.channel, d.due_since) locked
    union all
    select 8, 'LOOK', 'PAUSED', format('%s %s', scope, name), since,
           format('%s %s is paused%s', scope, name, coalesce(': ' || reason, '')),
           format('escapement resume %s %s%s', scope, case when name like '-%' then '-- ' end, shell_word(name))
    from pause
    union all
    select 8, 'LOOK', * from limit_problems()
    union all
    select 9, 'LOOK', * from reservation_problems()
    union all
    select 10, 'LOOK', 'PARTITION_HELD', topic || '-' || partition, held_since,
           format('partition %s of %s waits at offset %s for room in a budget (%s)', partition, topic,
             position, held_for),
           'see which is full: table escapement.budgets;'
    from ingest_position where held_since is not null
    union all
    select 11, 'LOOK', 'PROCESS_SILENT', format('%s on %s', part, host), seen_at,
           -- A worker need not name its process.
           concat_ws(' ', case when version = 'worker' then version else part end, nullif(pid, 0), 'on', host,
             'was killed, is frozen, or can''t reach the database'),
           concat('check it, and start another', '; to stop it: kill -9 ' || nullif(pid, 0))
    from silent
    union all
    select 12, 'LOOK', 'OLD_TRANSACTION', * from old_transactions()
    union all
    select 13, 'LOOK', 'PROCESS_TROUBLED', format('%s on %s', part, host), null,
           format('%s %s on %s reports: %s', part, pid, host, t.trouble), 'escapement doctor'
    from running cross join lateral unnest(troubles) t(trouble)
    where t.trouble !~ '^(an open Kafka transaction blocks|can''t publish to) '
      and id not in (select id from without_kafka)
    union all
    select 13, 'LOOK', 'PROCESS_TROUBLED', format('%s on %s', part, host), l.kafka_added_at,
           format('%s %s on %s was started before Kafka was added, and runs without it', part, pid, host),
           'restart it without kafka.enabled=false'
    from running, kafka_mode l where started_at < l.kafka_added_at and version <> 'worker'
    union all
    select 14, 'LOOK', * from request_problems()
    union all
    select 14, 'LOOK', * from schedule_problems()
    union all
    select 14, 'LOOK', * from key_problems()
    union all
    select 13, 'LOOK', 'NOT_FINALIZED', kind, min(claimed_at),
           format('the outcome of completed tasks of kind %s can''t be recorded; tasks: %s, the first is %s',
             kind, count(*), min(id)),
           'see why: search PostgreSQL''s log for "can''t be recorded"'
    from task where state = 'CLAIMED' and lease_until = unfinalized_lease() group by kind
    union all
    select 15, 'LOOK', 'KIND_FAILS', kind, null,
           format('most attempts of kind %s fail', kind), 'see why: escapement failures'
    from failing_kinds() kind
    union all
    select 16, 'LOOK', 'PARKED', channel, null,
           format(case count(*)
               when 1 then '%s call of channel %s may or may not have been accepted; an operator must resolve it'
               else '%s calls of channel %s may or may not have been accepted; an operator must resolve them' end,
             count(*), channel),
           'escapement settle'
    from task where state = 'UNKNOWN' and due_at is null group by channel
    union all
    select 17, 'LOOK', 'QUARANTINED', kind, null,
           format(case count(*) when 1 then '%s task of kind %s is quarantined'
                    else '%s tasks of kind %s are quarantined' end, count(*), kind),
           'see why, and retry them: escapement failures'
    from task where state = 'QUARANTINED' group by kind
    union all
    select 18, 'LOOK', 'CONTRADICTED', channel, max(late_at),
           format(case count(*)
               when 1 then '%s call of channel %s was reported as accepted after its lease had expired'
               else '%s calls of channel %s were reported as accepted after their lease had expired' end,
             count(*), channel),
           'table escapement.contradicted;'
    from contradicted where late_at > now() - interval '1 day' group by channel
  )
  select severity, problem, subject, since, detail, next_step
  from found
  order by severity, rank, since, subject;
$$;
grant execute on function escapement.problems to escapement_operator, escapement_reader;
