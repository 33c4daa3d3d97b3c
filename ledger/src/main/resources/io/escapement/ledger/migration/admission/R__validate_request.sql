-- The rules for requests, shared by all ways into the ledger. Functions without settings of their
-- own can be inlined.

-- When the tasks of a request are due. The time is in the past only for an occurrence that inherits
-- the due time of a dropped one.
create or replace function escapement.due_micros(due bigint, issued bigint, schedule text[], now bigint)
returns bigint
language sql immutable parallel safe
return case when schedule is not null and due < issued then due else greatest(due, now) end;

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

create or replace function escapement.is_configured(p_tenant text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  return (select configured from budget where tenant = p_tenant order by era desc limit 1) is true;
end $$;

-- Why a request is invalid; null if it is valid. k is its kind, or null if that does not exist.
create or replace function escapement.fault_of(r escapement.request, k escapement.kind,
  l escapement.ledger, now bigint) returns text
language sql stable
return case
  when escapement.is_delayed(r.content_type) and k.topics is null then escapement.no_kafka_channel(r.kind)
  when k.name is null then concat('type: no kind ''', escapement.cut(r.kind, 128),
    ''' is defined; define_kind() creates it')
  when concat(r.source, r.event_id, r.tenant, r.subject) ~ '[\u0001-\u001f\u007f-\u009f]' then
    case when r.source ~ '[\u0001-\u001f\u007f-\u009f]' then 'source'
         when r.event_id ~ '[\u0001-\u001f\u007f-\u009f]' then 'id'
         when r.tenant ~ '[\u0001-\u001f\u007f-\u009f]' then 'tenant'
         else 'subject' end
    || ': has control characters'
  when coalesce(octet_length(r.source), 0) not between 1 and 1024
    then 'source: must have 1 to 1024 bytes'
  when coalesce(octet_length(r.event_id), 0) not between 1 and 512
    then 'id: must have 1 to 512 bytes'
  when coalesce(octet_length(r.tenant), 0) not between 1 and 128
    then 'tenant: must have 1 to 128 bytes'
  when octet_length(r.subject) not between 1 and 1024 then 'subject: must have 1 to 1024 bytes'
  when starts_with(r.source, 'escapement:') then 'source: must not begin with escapement:'
  when r.value is null then 'data: the record has no value'
  when r.max_attempts not between 1 and 1000 then 'maxattempts: must be from 1 to 1000'
  when r.issued is null then 'time: missing'
  when r.issued > now + 300000000
    then 'time: more than 5 minutes ahead of the database''s clock; an event without a'
      || ' time has that of its Kafka record'
  when r.due > now + 3155760000000000 then 'dueat: more than a hundred years ahead'
  when r.expires > now + 3155760000000000 then 'expiresat: more than a hundred years ahead'
  when r.expires <= coalesce(r.due, r.issued) then 'expiresat: not after the due time'
  when k.routing = 'PREFERENCE' and r.subject is null
    then 'subject: required, because the recipient''s preferences decide'
  when k.routing = 'PREFERENCE' and octet_length(escapement.recipient(r.tenant, r.subject)) > 1024
    then 'subject: too long together with the tenant'
  when l.default_tenant_tasks = 0 and not escapement.is_configured(r.tenant)
    then 'tenant: unknown, and unknown tenants are not admitted'
  -- The topic of an enqueued or retried record was checked earlier. A changed list of topics
  -- applies only to later records.
  when k.topics is not null then escapement.record_fault(k.name,
    case when r.committed then '{*}' else k.topics end, r.subject, r.content_type, r.value)
end;

-- Why a valid request is refused, unless its identity is known already; null if it may be accepted.
create or replace function escapement.obstacle_of(r escapement.request, k escapement.kind,
  l escapement.ledger, now bigint) returns text
language sql stable
return case
  when r.committed then null -- checked when it was enqueued
  when r.issued < now - (date_part('epoch', l.replay_window) * 1000000)::bigint then 'too_old'
  when octet_length(r.value) > l.max_payload_bytes then 'oversize'
  when k.retired then 'invalid'
end;

create or replace function escapement.slot_of(namespace text, event_id text) returns int
language sql immutable parallel safe
return (hashtextextended(namespace || chr(1) || event_id, 0) & 255)::int;

-- One row with the fault and the obstacle of a request, and the values to store for it.
--
-- A kind with the routing PREFERENCE makes one task for each channel that the recipient has
-- switched on. Any other kind makes one task.
create or replace function escapement.validate_request(r escapement.request, k escapement.kind,
  l escapement.ledger, now bigint)
returns table (fault text, obstacle text, namespace text, channels text[], slot int, queue text,
  tries int)
language sql stable
begin atomic
  select escapement.fault_of(r, k, l, now), escapement.obstacle_of(r, k, l, now), namespace,
         case when k.routing = 'PREFERENCE'
           then escapement.enabled_channels(k.channels, r.tenant, r.subject) else k.channels end,
         escapement.slot_of(namespace, r.event_id), k.queue, coalesce(r.max_attempts, k.max_attempts)
  from (select escapement.identity_namespace(k.routing, r.source, r.tenant, r.subject)) n(namespace);
end;

-- A name with a leading or trailing space would silently create another tenant. This is checked
-- only where a request enters, so a request that is already enqueued keeps its tenant.
create or replace function escapement.tenant_fault(tenant text) returns text
language sql immutable
return case when tenant <> btrim(tenant) then 'tenant: begins or ends with a space; remove it' end;

-- Whether a budget has room for more tasks and bytes. A notification without a channel needs no
-- room. Neither does a replacement that is not larger than the task it replaces.
create or replace function escapement.has_room(b escapement.budget, tasks bigint, bytes bigint)
returns boolean
language sql immutable parallel safe
return tasks <= 0 and bytes <= 0
  or tasks <= greatest(b.max_tasks - b.used_tasks, 0) and bytes <= b.max_bytes - b.used_bytes;
