-- The rows of problems() about requests that were refused or have not come through ingest.
create or replace function escapement.request_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable security definer set search_path = escapement, pg_temp as $$
  -- The oldest request of each tenant, without reading the others.
  with recursive
  new(request) as (
    (select e from enqueued e where not waiting order by tenant, xact, id limit 1)
    union all
    select n.e from new cross join lateral (
      select e from enqueued e where not waiting and tenant > (request).tenant
      order by tenant, xact, id limit 1) n
  ),
  held(request) as (
    (select e from enqueued e where waiting order by tenant, id limit 1)
    union all
    select n.e from held cross join lateral (
      select e from enqueued e where waiting and tenant > (request).tenant
      order by tenant, id limit 1) n
  )
  (select 'UNDECIDED', tenant, enqueued_at,
          format('enqueued requests of tenant %s are not decided; the oldest is %s of %s', tenant,
            event_id, source),
          'see what ingest reports: escapement doctor'
   from (select (request).* from new) e
   where enqueued_at < now() - interval '30 seconds' limit 20)
  union all
  -- Every kind is reported, however many tenants wait with another kind.
  select 'ENQUEUED_WAITING', e.tenant, e.enqueued_at,
         format('enqueued requests of tenant %s wait for room%s; the oldest is %s of %s%s', e.tenant,
           case when w.for_tenants then ', because the ledger has reached its limit of tenants' end,
           e.event_id, e.source,
           case when e.tenants > 5 then format(' (%s tenants wait with kind %s)', e.tenants, e.kind)
           end),
         case when w.for_tenants then format(
             'raise the limit: select escapement.set_limits(p_max_tenants => %s);',
             2 * l.max_tenants::bigint)
           else format('raise its limit with set_tenant(), or the ledger''s with set_limits(), or'
             ' cancel them: select escapement.cancel(%L, %L);', e.source, e.event_id) end
  from (select tenant, enqueued_at, event_id, source, kind,
               row_number() over (partition by kind order by id) as nth,
               count(*) over (partition by kind) as tenants
        -- A request that waits for its key is behind a new request, which is reported above.
        from (select (request).* from held where enqueued_key_wait(request) is null) e
        where failure is null and enqueued_at < now() - interval '1 minute') e
    cross join ledger l
    cross join lateral (
      select not exists (select from budget b where b.tenant = e.tenant offset 0)
               and (select tenants_in_use()) >= l.max_tenants as for_tenants) w
  where e.nth <= 5
  union all
  (select 'ENQUEUED_FAILING', tenant, enqueued_at,
          format('the enqueued request %s of %s can''t be stored and is tried again: %s', event_id,
            source, failure),
          format('remove the cause, or cancel it: select escapement.cancel(%L, %L);', source,
            event_id)
   from enqueued where retry_at is not null order by retry_at limit 5)
  union all
  -- The sender of a request reads its receipt. An application that enqueues, or the producer of a
  -- delayed record, may not notice a refusal for a long time.
  select 'REFUSED', coalesce(nullif(k.name, ''), 'unknown kind'), r.at,
         format('%s were refused; %sthe latest is %s of %s (%s): %s',
           case when delayed then 'delayed records' else w.what end,
           case when delayed then format('refused records: %s; ', records) end, r.event_id, r.source, r.decision, r.reason),
         case when delayed then 'remove the cause and send their dead letters again'
           else 'correct the sender and send them again' end || '; to list them: table escapement.refusals;'
  from (select name, topics is not null as takes_records from kind union all select '', true) k
    cross join (values (true, 'enqueued requests', interval '1 day'),
                       (false, 'requests from Kafka', interval '1 hour')) w(enqueued, what, shown)
    cross join lateral (
      select is_delayed_record(source, substr(source, 2)) as delayed, max(id) as latest, count(*) as records
      from (select id, source, at from refusal where enqueued = w.enqueued and kind = k.name
            order by id desc limit case when k.takes_records and not w.enqueued then 1000 else 1 end) kept
      where at > now() - interval '1 day' group by 1) g
    cross join lateral (select * from refusal where (enqueued, kind, id) = (w.enqueued, k.name, g.latest) offset 0) r
  where r.at > now() - case when delayed then interval '1 day' else w.shown end
  union all
  select 'TASKS_DEFERRED', p.topic || '-' || p.partition, d.due_at,
         format('delayed tasks are due and wait until ingest has caught up with partition %s of %s',
           p.partition, p.topic),
         'start another ingest process, or see what ingest reports: escapement doctor'
  from ingest_position p cross join lateral (
    select due_at from deferred d where d.topic_id = p.topic_id and d.partition = p.partition
    order by due_at limit 1) d
  where d.due_at < now() - interval '1 minute'
  union all
  (select 'COMMAND_WAITING', coalesce(sender, source), stored_at,
          format('%s for %s, sent by %s, waits for a lock, or fails', type, target, coalesce(sender, source)),
          'see PostgreSQL''s log, or end the transaction that has locked it: table pg_stat_activity;'
   from stored_command c
   where run_at is not null and stored_at < now() - interval '1 minute'
   order by run_at limit 5);
$$;

-- The latest requests that were refused for their content or as conflicts.
create or replace view escapement.refusals as
  select at, source, event_id, nullif(kind, '') as kind, enqueued, decision, reason
  from escapement.refusal;
grant select on escapement.refusals to escapement_operator, escapement_reader;
