-- Metrics of the whole ledger. "labels" alternates names and values. The leading relay publishes
-- them or, without Kafka, ingest. A metric by kind, channel or another name has at most a hundred rows.
create or replace function escapement.figures()
returns table (metric text, help text, labels text[], value double precision)
language sql stable security definer set search_path = escapement, pg_temp as $$
  select 'problems', 'Problems that escapement status reports', array['severity', severity, 'problem', problem], count(*)::double precision
  from problems() group by severity, problem
  union all
  select 'oldest.due.seconds', 'Lateness of the oldest runnable task', array['queue', q.queue],
         coalesce(extract(epoch from now() - least(min(u.due_since), (
           select min((select min(due_at) from deferred where topic_id = f.id and partition = -1 and due_at <= now()))
           from refused_topic f where (select queue from kind where name = f.kind) = q.queue))), 0)
  from queues q left join lateral unserved(q.queue, '{}', '{}', (select reached_lanes())) u on true
  group by q.queue
  union all
  (select 'parked.tasks', 'Calls that an operator must resolve', array['channel', c.name], count(t.id)
   from channel c left join task t
     on t.channel = c.name and t.state = 'UNKNOWN' and t.due_at is null
   where c.contract <> 'TRANSACTIONAL' group by c.name order by 4 desc limit 100)
  union all
  (select 'quarantined.tasks', 'Quarantined tasks', array['kind', k.name], count(t.id)
   from kind k left join task t on t.kind = k.name and t.state = 'QUARANTINED'
   group by k.name order by 4 desc limit 100)
  union all
  select m.metric, m.help, array['unit', unit], m.amount::double precision / greatest(most, 1)
  from global_room() cross join lateral (values
    ('budget.used.ratio', 'Used share of the global budget', most - free),
    ('budget.unused.reserved.ratio', 'Share of the global budget that is reserved and unused', unused))
    m(metric, help, amount)
  union all
  select 'relay.slot.bytes', 'WAL kept for the relay, and WAL left until its slot is lost', array['part', s.part], s.bytes
  from pg_replication_slots r cross join lateral (values
    ('kept', pg_wal_lsn_diff(pg_current_wal_insert_lsn(), r.restart_lsn)::double precision),
    ('left', r.safe_wal_size::double precision)) s(part, bytes)
  where r.plugin = 'pgoutput' and r.database = current_database() and s.bytes is not null
    and exists (select from processes p
                where p.part = 'relay' and (p.queues = '{}' or r.slot_name = any(p.queues)))
  union all
  select * from schedule_figures()
  union all
  select * from limit_figures()
  union all
  select * from key_figures();
$$;
grant execute on function escapement.figures
  to escapement_ingest, escapement_relay, escapement_operator, escapement_reader;
