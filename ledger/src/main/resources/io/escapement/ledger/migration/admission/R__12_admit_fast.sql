-- The fast path of admission: one statement writes a batch of new and valid requests that have no
-- keys and fit into their budgets. If it finds any other request, it writes nothing and answers false.
-- AdmissionPathsPostgresTest checks that it writes the same rows as admit_general().
--
-- Has no settings for the planner, because its callers have set them.
create or replace function escapement.admit_fast(p_partitions escapement.batch_partition[],
  p_requests escapement.request[]) returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(now());
  c_ledger constant ledger := (select l from ledger l);
  v_tenants text[];
  v_tasks bigint[];
  v_bytes bigint[];
begin
  if has_keys(p_requests) then
    return false;
  end if;
  -- In the order of their identities, in which the intents are inserted.
  with record as materialized (
    select *, cardinality(channels) as tasks, due_micros(due, issued, schedule, c_now) as wake,
           case when cardinality(channels) <= 1 then nextval('task_id')
                else task_ids(cardinality(channels)) end as id,
           lag(namespace) over sorted = namespace and lag(event_id) over sorted = event_id as again
    from (
      select r.*, v.*
      from unnest(p_requests) r join kind k on k.name = r.kind
        cross join lateral validate_request(r, k, c_ledger, c_now) v
      where r.refused is null and v.fault is null and v.obstacle is null
        and (select i.id from intent i
             where i.namespace = v.namespace and i.event_id = r.event_id) is null
        and not exists (select from enqueued e where e.cancelled
                          and e.source || chr(1) || e.event_id = r.source || chr(1) || r.event_id offset 0)
      offset 0) valid -- the channels are looked up once
    window sorted as (order by namespace, event_id)
  ),
  charge as materialized (
    select tenant, sum(tasks) as tasks, sum(tasks * octet_length(value)::bigint)::bigint as bytes
    from record group by tenant order by tenant
  ),
  ordinary as materialized (
    select count(*) = cardinality(p_requests) and bool_and(again is not true)
           and (
             select c.fit and has_room(g, c.tasks, c.bytes)
                    and has_shared_room(g, c.tasks - c.own_tasks, c.bytes - c.own_bytes)
             from (select bool_and((b).tenant is not null and has_room(b, tasks, bytes)) as fit,
                          sum(tasks)::bigint as tasks, sum(bytes)::bigint as bytes,
                          sum(within_reservation((b).reserved_tasks, (b).used_tasks, tasks))::bigint
                            as own_tasks,
                          sum(within_reservation((b).reserved_bytes, (b).used_bytes, bytes))::bigint
                            as own_bytes
                   from charge c left join lateral (
                     select b from budget b where b.tenant = c.tenant
                     order by b.era desc limit 1) own on true) c,
               (select g from budget g where g.tenant = '' order by g.era desc limit 1) whole)
           and not exists (
             select from unnest(p_partitions) u
             where (select p.held_since from ingest_position p
                    where p.topic_id = u.topic_id and p.partition = u.partition
                      and p.position = u.next_offset) is not null) as yes
    from record
  ),
  intents as (
    insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task,
      task_count, content_type, value, issued_at, last_issued_at, traceparent, baggage)
    select r.id, r.namespace, r.event_id, r.tenant, r.kind, r.subject, r.slot, r.id, r.tasks,
           r.content_type, r.value, from_micros(r.issued), from_micros(r.issued), r.traceparent,
           r.baggage
    from record r where (select yes from ordinary)
  ),
  sources as (
    insert into intent_source (source, event_id, intent_id)
    select r.source, r.event_id, r.id
    from record r where r.source <> r.namespace and (select yes from ordinary)
  ),
  tasks as (
    insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
      tries_left, max_attempts, expires_at, schedule)
    select r.id + c.ord - 1, r.id, r.tenant, r.kind, c.name, r.queue, r.slot, octet_length(r.value),
           'SCHEDULED', from_micros(r.wake), r.tries, r.max_attempts, from_micros(r.expires), r.schedule
    from record r cross join unnest(r.channels) with ordinality c(name, ord)
    where (select yes from ordinary)
  ),
  told as (
    insert into outbox (events)
    select string_agg(concat_ws(chr(10),
             case when r.partition_index is not null then
               receipt_line('accepted', p_partitions[r.partition_index].topic,
                 p_partitions[r.partition_index].partition, r.record_offset, r.tenant, r.kind,
                 r.namespace, r.event_id, null,
                 case when r.tasks = 1 then concat(r.id, ':SCHEDULED:', r.wake)
                   else (select string_agg(concat(r.id + n, ':SCHEDULED:', r.wake), ',' order by n)
                         from generate_series(0, r.tasks - 1) n) end, null) end,
             case when r.tasks = 1 then hint_line(r.queue, r.id, r.tenant, r.slot, r.wake)
               else (select string_agg(hint_line(r.queue, r.id + n, r.tenant, r.slot, r.wake),
                              chr(10) order by n)
                     from generate_series(0, r.tasks - 1) n) end),
             chr(10) order by r.ord)
    from record r
    where (select yes from ordinary)
    having count(*) > 0
  )
  select array_agg(tenant), array_agg(tasks), array_agg(bytes) into v_tenants, v_tasks, v_bytes
  from charge where (select yes from ordinary);

  if v_tenants is null then
    return false;
  end if;
  -- After the inserts, to keep the locks on the budgets short.
  perform charge_budgets(v_tenants, v_tasks, v_bytes);
  return true;
end $$;
