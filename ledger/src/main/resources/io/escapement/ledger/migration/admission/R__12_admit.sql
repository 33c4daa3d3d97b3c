-- The channels of a notification: those of the kind that the recipient has switched on.
create or replace function escapement.enabled_channels(p_channels text[], p_tenant text,
  p_subject text) returns text[]
language sql stable set search_path = escapement, pg_temp as $$
  select array(
    select c.name
    from unnest(p_channels) with ordinality c(name, ord)
      join preference p on p.tenant = p_tenant and p.subject = p_subject and p.channel = c.name
    where p.enabled order by c.ord);
$$;
revoke all on function escapement.enabled_channels from public;

-- What is wrong with a request by itself; null if nothing is. Times are in microseconds since 1970.
--
-- Without settings of its own, so that it can be inlined.
create or replace function escapement.request_fault(namespace text, event_id text, tenant text,
  subject text, value bytea, issued bigint, due bigint, expires bigint, now bigint) returns text
language sql stable parallel safe
return case
  when concat(namespace, event_id, tenant, subject) ~ '[\u0001-\u001f\u007f-\u009f]' then
    case when namespace ~ '[\u0001-\u001f\u007f-\u009f]' then 'source'
         when event_id ~ '[\u0001-\u001f\u007f-\u009f]' then 'id'
         when tenant ~ '[\u0001-\u001f\u007f-\u009f]' then 'tenant'
         else 'subject' end
    || ': has control characters'
  when coalesce(octet_length(namespace), 0) not between 1 and 1024
    then 'source: must have 1 to 1024 bytes'
  when coalesce(octet_length(event_id), 0) not between 1 and 512 then 'id: must have 1 to 512 bytes'
  when coalesce(octet_length(tenant), 0) not between 1 and 128
    then 'tenant: must have 1 to 128 bytes'
  when octet_length(subject) not between 1 and 1024 then 'subject: must have 1 to 1024 bytes'
  when starts_with(namespace, 'escapement:') then 'source: must not begin with escapement:'
  when value is null then 'data: the record has no value'
  when issued is null then 'time: missing'
  when issued > now + 300000000
    then 'time: more than 5 minutes ahead of the database''s clock; an event without a'
      || ' time has that of its Kafka record'
  when due > now + 3155760000000000 then 'dueat: more than a hundred years ahead'
  when expires > now + 3155760000000000 then 'expiresat: more than a hundred years ahead'
  when expires <= coalesce(due, issued) then 'expiresat: not after the due time'
end;
revoke all on function escapement.request_fault from public;

-- Such a name would silently become another tenant. Checked where a request enters, so that
-- one that is enqueued already keeps its tenant.
create or replace function escapement.tenant_fault(tenant text) returns text
language sql immutable
return case when tenant <> btrim(tenant) then 'tenant: begins or ends with a space; remove it' end;
revoke all on function escapement.tenant_fault from public;

-- Decides every record of a batch and writes intents, tasks, budgets, positions and receipts, in
-- one transaction. Answers with one row per record, in the batch's order. If another process has
-- moved a position, nothing is done, and the answer is one row 'fenced' per such partition, with
-- its index (from 1) as the reason.
--
-- A kind with the routing PREFERENCE makes one task for each channel that the recipient has
-- switched on, and the identity's namespace is the recipient. Any other kind makes one task, and
-- the namespace is the source. A record without a position does not come from Kafka and gets no
-- receipt.
--
-- The statement below writes a batch of new and valid requests that fit into their budgets. If it
-- finds another record, it writes nothing, and admit_mixed() decides the batch.
--
-- Locks, in this order: positions, identities (sorted), budgets (global row, then tenants sorted).
drop function if exists escapement.admit(text[], uuid[], int[], bigint[], bigint[], int[], int[],
  bigint[], text[], text[], text[], text[], text[], text[], text[], bigint[], bigint[], bigint[],
  int[], text[], bytea[], bytea[], text[]),
  escapement.admit(text[], uuid[], int[], bigint[], bigint[], int[], int[], bigint[], text[], text[],
  text[], text[], text[], text[], text[], bigint[], bigint[], bigint[], int[], text[], bytea[],
  bytea[], text[], text[]);
create or replace function escapement.admit(
  -- the partitions of the batch
  p_topics text[], p_topic_ids uuid[], p_partitions int[], p_expected bigint[], p_next bigint[],
  p_epochs int[],
  -- the records; the caller has already decided those with p_refused
  p_position int[], p_offset bigint[], p_refused text[], p_reason text[],
  p_namespace text[], p_event_id text[], p_tenant text[], p_kind text[], p_subject text[],
  p_issued bigint[], p_due bigint[], p_expires bigint[], p_max_attempts int[],
  p_content_type text[], p_value bytea[], p_envelope bytea[],
  -- by partition: null, 'global' or 'tenant'; see admit_mixed()
  p_hold text[] default null,
  -- by record
  p_traceparent text[] default null,
  -- whether late requests are deferred; the caller must then call release_deferred()
  p_defer boolean default false)
returns table (decision text, reason text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see R__04_settle.sql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off
  -- the latest era of a budget is found by reading its index backwards
  set enable_bitmapscan = off set enable_sort = off set jit = off
  -- for a few tasks, making new plans costs more than running them
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  c_epoch constant timestamptz := timestamptz 'epoch';
  c_micro constant interval := interval '1 microsecond';
  c_records constant int := cardinality(p_offset);
  v_now constant bigint := extract(epoch from now()) * 1000000;
  v_fenced int[];
  v_tenants text[];
  v_tasks bigint[];
  v_bytes bigint[];
  v_decisions text[];
  v_reasons text[];
begin
  v_fenced := advance_positions(p_topics, p_topic_ids, p_partitions, p_expected, p_next, p_epochs);
  if cardinality(v_fenced) > 0 then
    return query select 'fenced', f::text from unnest(v_fenced) f;
    return;
  end if;

  with shared as materialized (
    select max_payload_bytes,
           v_now - extract(epoch from replay_window)::bigint * 1000000 as oldest
    from ledger
  ),
  -- In the order of their identities, in which the intents are inserted.
  record as materialized (
    select u.*, n.identity, n.channels, k.queue, coalesce(u.max_attempts, k.max_attempts) as tries,
           case when cardinality(n.channels) <= 1 then nextval('task_id')
                else task_ids(cardinality(n.channels)) end as id,
           (hashtextextended(n.identity || chr(1) || u.event_id, 0) & 255)::int as slot,
           greatest(u.due, v_now) as wake,
           lag(n.identity) over sorted = n.identity and lag(u.event_id) over sorted = u.event_id
             as again
    from unnest(p_position, p_offset, p_refused, p_namespace, p_event_id, p_tenant, p_kind,
        p_subject, p_issued, p_due, p_expires, p_max_attempts, p_content_type, p_value,
        p_traceparent)
      with ordinality u(position, "offset", refused, namespace, event_id, tenant, kind, subject,
        issued, due, expires, max_attempts, content_type, value, traceparent, ord)
      join kind k on k.name = u.kind
      cross join shared g
      cross join lateral (
        select case when k.routing = 'PREFERENCE' then recipient(u.tenant, u.subject)
                    else u.namespace end as identity,
               case when k.routing = 'PREFERENCE' then
                      enabled_channels(k.channels, u.tenant, u.subject)
                    else k.channels end as channels
        offset 0) n -- evaluated once
    where u.refused is null and not k.retired and u.tenant <> ''
      and request_fault(u.namespace, u.event_id, u.tenant, u.subject, u.value, u.issued, u.due,
                        u.expires, v_now) is null
      and u.issued >= g.oldest
      and octet_length(u.value) <= g.max_payload_bytes
      and coalesce(u.max_attempts between 1 and 1000, true)
      and octet_length(n.identity) <= 1024
      and (select i.id from intent i
           where i.namespace = n.identity and i.event_id = u.event_id) is null
    window sorted as (order by n.identity, u.event_id)
  ),
  charge as materialized (
    select tenant, sum(cardinality(channels)) as tasks,
           sum(cardinality(channels) * octet_length(value)::bigint) as bytes
    from record group by tenant order by tenant
  ),
  ordinary as materialized (
    select count(*) = c_records and bool_and(again is not true)
           and not exists (
             select from (select tenant, tasks, bytes from charge
                          union all select '', sum(tasks), sum(bytes) from charge) c
               left join lateral (
                 select * from budget b where b.tenant = c.tenant order by b.era desc limit 1
               ) b on true
             where (c.tasks <= b.max_tasks - b.used_tasks and c.bytes <= b.max_bytes - b.used_bytes)
               is not true)
           and not exists (
             select from unnest(p_topic_ids, p_partitions, p_next) u(topic_id, partition, position)
             where (select p.held_since from ingest_position p
                    where p.topic_id = u.topic_id and p.partition = u.partition
                      and p.position = u.position) is not null) as yes
    from record
  ),
  intents as (
    insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task,
      task_count, content_type, value, issued_at, last_issued_at, traceparent)
    select r.id, r.identity, r.event_id, r.tenant, r.kind, r.subject, r.slot, r.id,
           cardinality(r.channels), r.content_type, r.value, c_epoch + r.issued * c_micro,
           c_epoch + r.issued * c_micro, r.traceparent
    from record r where (select yes from ordinary)
  ),
  sources as (
    insert into intent_source (source, event_id, intent_id)
    select r.namespace, r.event_id, r.id
    from record r where r.identity <> r.namespace and (select yes from ordinary)
  ),
  tasks as (
    insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
      tries_left, max_attempts, expires_at)
    select r.id + c.ord - 1, r.id, r.tenant, r.kind, c.name, r.queue, r.slot,
           octet_length(r.value), 'SCHEDULED', c_epoch + r.wake * c_micro, r.tries, r.max_attempts,
           c_epoch + r.expires * c_micro
    from record r cross join unnest(r.channels) with ordinality c(name, ord)
    where (select yes from ordinary)
  ),
  told as (
    insert into outbox (events)
    select string_agg(concat_ws(chr(10),
             case when r.position is not null then
               receipt_line('accepted', p_topics[r.position], p_partitions[r.position], r."offset",
                 r.tenant, r.kind, r.identity, r.event_id, null,
                 case when cardinality(r.channels) = 1 then concat(r.id, ':SCHEDULED:', r.wake)
                   else (select string_agg(concat(r.id + n, ':SCHEDULED:', r.wake), ',' order by n)
                         from generate_series(0, cardinality(r.channels) - 1) n) end, null) end,
             case when cardinality(r.channels) = 1 then
                 hint_line(r.queue, r.id, r.tenant, r.slot, r.wake)
               else (select string_agg(hint_line(r.queue, r.id + n, r.tenant, r.slot, r.wake),
                              chr(10) order by n)
                     from generate_series(0, cardinality(r.channels) - 1) n) end),
             chr(10) order by r.ord)
    from record r
    where (select yes from ordinary)
    having count(*) > 0
  )
  select array_agg(tenant), array_agg(tasks), array_agg(bytes) into v_tenants, v_tasks, v_bytes
  from charge where (select yes from ordinary);

  if v_tenants is null then
    select array_agg(a.decision order by a.ordinality), array_agg(a.reason order by a.ordinality)
      into v_decisions, v_reasons
    from admit_mixed(p_topics, p_topic_ids, p_partitions, p_position, p_offset, p_refused, p_reason,
      p_namespace, p_event_id, p_tenant, p_kind, p_subject, p_issued, p_due, p_expires,
      p_max_attempts, p_content_type, p_value, p_envelope, p_hold, p_traceparent) with ordinality a;
  else
    -- After the inserts, to keep the locks on the budgets short.
    perform charge_budgets(v_tenants, v_tasks, v_bytes);
    v_decisions := array_fill('accepted'::text, array[c_records]);
  end if;
  if p_defer and c_records > 0 then
    perform defer_late(p_topic_ids, p_partitions, p_position, v_decisions, p_namespace, p_event_id,
      p_tenant, p_kind, p_subject, p_issued, p_due);
  end if;
  return query select * from unnest(v_decisions, v_reasons);
end $$;
revoke all on function escapement.admit from public;
grant execute on function escapement.admit to escapement_ingest;
