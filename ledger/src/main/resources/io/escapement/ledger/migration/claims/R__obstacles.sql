-- The SQL functions here have no settings of their own, so that they are inlined.

-- The preference of a request's recipient for a channel; null if there is none.
create or replace function escapement.preference_of(p_intent bigint, p_channel text)
returns escapement.preference
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (select p from preference p
          where (p.tenant, p.subject) = (select tenant, subject from intent where id = p_intent)
            and p.channel = p_channel);
end $$;

-- How many leases of a task have expired without a report, since a handler or call last reported a
-- result. The task may have killed its process that many times.
create or replace function escapement.lost_leases(p_task bigint) returns int
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_most constant int := 100;
  v_attempt record;
  v_lost int := 0;
begin
  for v_attempt in
    select action, coalesce(late_outcome, outcome) as outcome from attempt
    where task_id = p_task order by number desc limit c_most
  loop
    if v_attempt.outcome = 'LEASE_EXPIRED' then
      v_lost := v_lost + 1;
    elsif v_attempt.action in ('RUN', 'SEND') and v_attempt.outcome <> 'RELEASED' then
      exit;
    end if;
  end loop;
  return v_lost;
end $$;

-- The active pauses. All attributes are null if there is none.
create or replace function escapement.current_pauses() returns setof escapement.scope_names
language sql stable
begin atomic
  select array_agg(name) filter (where scope = 'queue'), array_agg(name) filter (where scope = 'tenant'),
         array_agg(name) filter (where scope = 'kind'), array_agg(name) filter (where scope = 'channel')
  from escapement.pause;
end;

-- Whether one of a task's names is among p_names. A null tenant asks about the whole route.
create or replace function escapement.is_named(p_names escapement.scope_names, p_queue text,
  p_tenant text, p_kind text, p_channel text) returns boolean
language sql immutable parallel safe
return (p_queue = any(p_names.queues) or p_tenant = any(p_names.tenants) or p_kind = any(p_names.kinds)
  or p_channel = any(p_names.channels)) is true;

-- Whether a lane is not paused and the caller can run its tasks. Rights are checked separately.
create or replace function escapement.is_open_lane(f escapement.claim_filter, p_tenant text,
  p_kind text, p_channel text) returns boolean
language sql immutable parallel safe
return escapement.serves(p_kind, p_channel, f.kinds, f.channels, p_channel <> all(f.external))
  and not escapement.is_named(f.pauses, f.queue, p_tenant, p_kind, p_channel);

-- Whether a waiting task has expired. A record in doubt is looked up first, so that a crash does
-- not park it.
create or replace function escapement.has_expired(p_expires_at timestamptz, p_uncertain boolean,
  p_record_due timestamptz, p_now timestamptz) returns boolean
language sql immutable parallel safe
return p_expires_at <= p_now and not (p_uncertain and p_record_due is not null);

-- Why a task can't be leased, apart from limits and locks: a reason of lease_tasks(), the
-- observation that ends or parks it, or RECORD_WAITS. The obstacle is null if it can be leased.
create or replace function escapement.task_obstacle(t escapement.task, k escapement.kind,
  c escapement.channel, p_kinds text[], p_channels text[], p_pauses escapement.scope_names,
  p_max_lost int, p_now timestamptz)
returns table (obstacle text)
language sql stable
begin atomic
  select case
    when t.state > 'UNKNOWN' or t.due_at is null then 'NOT_CLAIMABLE'
    when t.due_at > p_now then 'NOT_DUE'
    when escapement.is_named(p_pauses, t.queue, t.tenant, t.kind, t.channel) then 'PAUSED'
    when t.attempt >= 2000000000 -- before the attempt numbers overflow
      or not escapement.serves(t.kind, t.channel, p_kinds, p_channels, c.contract = 'TRANSACTIONAL')
      or t.key_hash is not null and escapement.is_replaced(t)
      or t.schedule is not null and exists (select from escapement.holding_schedule(t))
      then 'NOT_CLAIMABLE'
    -- A record for Kafka runs no code that could have killed its process.
    when t.attempt > 0 and p_max_lost is not null and t.record_due is null
      and escapement.lost_leases(t.id) > p_max_lost then 'SUSPECT'
    when k.routing = 'PREFERENCE' and (escapement.preference_of(t.intent_id, t.channel)).enabled is not true
      then 'PREFERENCE_OFF'
    when escapement.has_expired(t.expires_at, t.uncertain, t.record_due, p_now) then 'TTL_EXPIRED'
    -- The provider could forget the key during the call.
    when t.uncertain and c.contract = 'IDEMPOTENT' and t.first_sent_at + c.key_retention <= p_now + c.timeout
      then 'KEY_EXPIRED'
    when t.record_due is not null and t.state = 'SCHEDULED'
      and (t.key_hash is not null or exists (select from escapement.refused_topic)) and escapement.record_waits(t)
      then 'RECORD_WAITS'
  end;
end;

-- Whether a claim ends or parks a task that has this obstacle.
create or replace function escapement.is_final_obstacle(p_obstacle text) returns boolean
language sql immutable parallel safe
return p_obstacle in ('PREFERENCE_OFF', 'TTL_EXPIRED', 'KEY_EXPIRED');
