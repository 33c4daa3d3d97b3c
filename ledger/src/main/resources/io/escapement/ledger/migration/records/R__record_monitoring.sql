-- The rows of problems() about records.
create or replace function escapement.record_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp set enable_sort = off set jit = off as $$
  (select 'NOT_PUBLISHED', f.topic, d.since,
          format('%s; waiting records: %s, the oldest is due since %s', split_part(f.problem, '; to fix it: ', 1),
            d.records, iso(d.since)),
          split_part(f.problem, '; to fix it: ', 2)
   from refused_topic f cross join lateral (
     select count(*) as records, min(due_at) as since from deferred where topic_id = f.id and partition = -1) d
   where f.opened_at is null and d.records > 0 order by d.records desc limit 20)
  union all
  (select 'NOT_PUBLISHED', f.topic, f.since,
          format('%s; failed records: %s, the latest is task %s', (
            select coalesce(split_part(detail, '; to fix it: ', 1), format('can''t publish to %s: %s', f.topic, outcome))
            from attempt
            where task_id = f.task order by number desc limit 1), f.records, f.task),
          format('retry or cancel them; to list them: escapement tasks --state failed --topic=%s', f.topic)
   from (select topic, count(*) as records, min(failed_at) as since, max(task_id) as task
         from failed_record group by topic) f
   order by f.records desc limit 20)
  union all
  select 'RECORDS_WAITING', substr(s.source, 2), coalesce(t.record_due, nullif(s.read_until, 'epoch')),
         concat('ingest has not read ', 'partition ' || coalesce(s.behind, held) || ' of ', substr(s.source, 2), ' to its end',
           case when t.record_due is not null then format(
             '; due records with an id wait for their cancellations, for at most %s minutes; waiting records: %s',
             extract(minute from longest_read_wait()), t.records) end),
         case when s.behind is null and held is not null then 'make room for the records that wait there, with set_limits() or set_tenant()' else
           concat('if ingest runs and is not behind, end the open transaction there; to find it: kafka-transactions.sh',
           ' --bootstrap-server BROKER describe-producers --topic ', substr(s.source, 2), ' --partition ', coalesce(s.behind::text, 'N')) end
  from record_source s
    -- read_until passes a partition that waits for room, but a record whose replacement is in it still waits.
    cross join lateral (
      select min(partition) as held from ingest_position where topic = substr(s.source, 2) and held_since is not null) h
    cross join lateral (
    select min(record_due) as record_due, count(*) as records from (
      select t, record_due from task t
      where key_hash is not null and state = 'SCHEDULED'
        and record_due > case when held is null then s.read_until else 'epoch' end
        and record_due < now() - interval '5 seconds'
      order by record_due desc limit 1000) w
    where (select namespace from intent where id = (w.t).intent_id) = s.source and unread_partition(w.t) is not null) t
  where t.record_due is not null or s.behind is not null and s.read_until < now() - interval '30 seconds'
  union all
  select 'RECORD_REPLACED', substr(source, 2), retargeted_at, retargeted,
         format('if that is not meant, send the records to %s, where a key replaces nothing',
           regexp_replace(substr(source, 2), 'delayed$', 'later'))
  from record_source where retargeted_at > now() - interval '1 day';
$$;

-- The rows of blocked_keys for the target keys of records. It examines the first 1,000 records that
-- each channel has put off, and the first 1,000 of each refused topic.
create or replace view escapement.blocked_record_keys as
  select h.tenant, (escapement.internal_record_target(i.content_type, i.value))[2] as key, h.kind, h.channel,
         h.id as task, i.namespace, i.event_id,
         case when h.state = 'CLAIMED' then 'RUNNING' when h.due_at is null then 'DEFERRED'
              when h.due_at <= now() then 'DUE' else 'RETRYING' end as reason,
         case when h.state <> 'CLAIMED' then h.due_at end as due_at, n.record_due as since
  from (select t.record_key
        from escapement.kind k cross join lateral (
          select record_key from escapement.task
          where (state <= 'UNKNOWN' and attempt > 0 or state = 'QUARANTINED') and bytes >= 0
            and kind = k.name and state = 'SCHEDULED'
          order by due_at limit 1000) t
        where k.key_mode is not null and k.topics is not null
        union
        (select (select record_key from escapement.task where id = d.task_id)
         from escapement.refused_topic f cross join lateral (
           select task_id from escapement.deferred where topic_id = f.id and partition = -1
           order by due_at limit 1000) d
         limit 10000)) w
    cross join lateral (
      select * from escapement.task
      where record_key = w.record_key and state <= 'CLAIMED' and (state <> 'UNKNOWN' or due_at is not null)
      order by record_due, id limit 1) h
    cross join lateral (
      select record_due from escapement.task
      where record_key = w.record_key and state <= 'CLAIMED' and (record_due, id) > (h.record_due, h.id)
      order by record_due, id limit 1) n
    cross join lateral (select * from escapement.intent where id = h.intent_id offset 0) i
  where n.record_due <= now();

-- What a record waits for, for history(); null if it is neither its target topic nor ingest.
create or replace function escapement.record_wait(t escapement.task) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select coalesce(
    (select 'waits for its topic: ' || f.problem from deferred d join refused_topic f on f.id = d.topic_id
     where d.task_id = t.id),
    case when t.key_hash is not null and t.record_due <= now() and unread_partition(t) is not null
      then 'waits until ingest has read its cancellation, if there is one' end);
$$;
