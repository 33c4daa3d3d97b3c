-- Everything that a worker needs to run the tasks that one claim has leased.
--
-- Without settings of its own, so that it can be inlined.
create or replace function escapement.leased(p_owner text, p_tasks bigint[])
returns table (task_id bigint, attempt int, tenant text, kind text, channel text, slot int,
  action escapement.task_action, uncertain boolean, address text, lease_micros bigint,
  timeout_micros bigint, due_at timestamptz, claimed_at timestamptz, tries_left int,
  idempotency_key text, namespace text, event_id text, subject text, content_type text,
  value bytea, accepted_at timestamptz, traceparent text)
language sql stable
begin atomic
  select t.id, t.attempt, t.tenant, t.kind, t.channel, t.slot::int, t.action, t.uncertain,
         case when k.routing = 'PREFERENCE' then (
           select p.address from escapement.preference p
           where p.tenant = t.tenant and p.subject = i.subject and p.channel = t.channel) end,
         (extract(epoch from t.lease_until - t.claimed_at) * 1000000)::bigint,
         (extract(epoch from c.timeout) * 1000000)::bigint, t.due_at, t.claimed_at, t.tries_left,
         case when t.id <= l.last_format1_task then l.id || '-' || t.id
           else escapement.idempotency_key(l.id, i.namespace, i.event_id, i.issued_at, t.channel)
         end,
         i.namespace, i.event_id, i.subject, i.content_type, i.value, i.accepted_at, i.traceparent
  from escapement.task t
    join escapement.kind k on k.name = t.kind
    join escapement.channel c on c.name = t.channel
    join escapement.intent i on i.id = t.intent_id
    cross join escapement.ledger l
  where t.id = any(p_tasks) and t.lease_owner = p_owner
  order by t.due_at, t.id;
end;
revoke all on function escapement.leased from public;

-- How many leases of a task have expired without any report, since a handler or a call of it last
-- ended with one. The task may have killed its process that often.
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
revoke all on function escapement.lost_leases from public;

-- Claims due tasks by id, if a worker with these kinds and channels can run them; see serves().
-- Answers with one row per existing task:
--   CLAIMED        the task is leased; the row has everything that the worker needs
--   NOT_DUE        due_at says when the task is due, or when to ask again if a cancellation or
--                  another command for it is stored and not executed yet
--   PAUSED
--   SETTLED        the claim ended or parked the task itself: it had expired, the recipient has
--                  switched the channel off, or the provider may have forgotten the idempotency key
--   SUSPECT        it has lost more than p_max_lost leases in a row; attempt says how many, and
--                  tries_left how many more it can lose without being given up or parked
--   NOT_CLAIMABLE  locked, claimed, parked, quarantined, ended, of another kind or channel, or of a
--                  kind that the login may not claim
--
-- p_owner must be unique to this call, so that claimed_by() can repeat the answer.
drop function if exists escapement.claim(text, text[], bigint[], text[]);
create or replace function escapement.claim(p_owner text, p_kinds text[], p_tasks bigint[],
  p_channels text[] default null, p_max_lost int default null)
returns table (task_id bigint, answer text, state escapement.task_state, attempt int, tenant text,
  kind text, channel text, slot int, action escapement.task_action, uncertain boolean,
  address text, lease_micros bigint, timeout_micros bigint, due_at timestamptz,
  claimed_at timestamptz, tries_left int, idempotency_key text, namespace text, event_id text,
  subject text, content_type text, value bytea, accepted_at timestamptz, traceparent text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see R__04_settle.sql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
  -- for a few tasks, making new plans costs more than running them
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  c_last_attempt constant int := 2000000000; -- before the attempt numbers overflow
  v_paused constant text[] := array(select concat(scope, ' ', name) from pause);
  v_granted constant text[] := kinds_with_right('claim');
  v_commanded bigint[];
  v_ordinary int;
  v_claimed bigint[];
  v_settled bigint[];
  v_seen text[];
begin
  if p_owner is null or octet_length(p_owner) not between 1 and 512 then
    raise exception 'escapement: a lease owner has 1 to 512 bytes' using errcode = 'ES002';
  end if;
  if v_granted is not null then
    answer := 'NOT_CLAIMABLE';
    for task_id in select t.id from task t where t.id = any(p_tasks) and t.kind <> all(v_granted) loop
      return next;
    end loop;
    p_tasks := array(select t.id from task t where t.id = any(p_tasks) and t.kind = any(v_granted));
  end if;
  v_commanded := commanded(p_tasks);
  if cardinality(v_commanded) > 0 then
    for task_id, answer, state, tenant, slot, due_at in
      select t.id,
             case when t.state <= 'UNKNOWN' and t.due_at is not null then 'NOT_DUE'
                  else 'NOT_CLAIMABLE' end,
             t.state, t.tenant, t.slot, greatest(t.due_at, now() + interval '250 milliseconds')
      from task t where t.id = any(v_commanded)
    loop
      return next;
    end loop;
    p_tasks := array(select u.id from unnest(p_tasks) u(id) where u.id <> all(v_commanded));
  end if;
  -- "<= 'UNKNOWN'" keeps the planner from scanning a partial index of waiting tasks; see the type
  -- task_state.

  -- The ordinary tasks, in one statement: no call of them is uncertain, and no recipient is asked for
  -- preferences.
  return query
  with due as materialized (
    select t.id, t.intent_id, t.tenant, t.kind, t.channel, t.slot, t.due_at,
           t.attempt + 1 as attempt, t.tries_left - 1 as tries_left, clock_timestamp() as at,
           k.lease, c.timeout,
           case when c.contract = 'TRANSACTIONAL' then 'RUN'::task_action else 'SEND' end as action
    from task t join kind k on k.name = t.kind join channel c on c.name = t.channel
    where t.id = any(p_tasks) and t.state <= 'UNKNOWN' and t.due_at <= now()
      and not t.uncertain and k.routing = 'FIXED' and coalesce(t.expires_at > now(), true)
      and serves(t.kind, t.channel, p_kinds, p_channels, c.contract = 'TRANSACTIONAL')
      and not is_paused(t.queue, t.tenant, t.kind, t.channel, v_paused)
      and t.attempt < c_last_attempt
      and (t.attempt = 0 or p_max_lost is null or lost_leases(t.id) <= p_max_lost)
    order by t.id for update of t skip locked
  ),
  moved as (
    update task t
    set state = 'CLAIMED', attempt = d.attempt, tries_left = d.tries_left, action = d.action,
        first_sent_at = case when d.action = 'SEND' then d.at end,
        claimed_at = d.at, lease_owner = p_owner, lease_until = d.at + d.lease
    from due d where t.id = d.id
  )
  select d.id, 'CLAIMED', 'CLAIMED'::task_state, d.attempt, d.tenant, d.kind, d.channel,
         d.slot::int, d.action, false, null::text,
         (extract(epoch from d.lease) * 1000000)::bigint,
         (extract(epoch from d.timeout) * 1000000)::bigint, d.due_at, d.at, d.tries_left,
         case when d.id <= l.last_format1_task then l.id || '-' || d.id
           else idempotency_key(l.id, i.namespace, i.event_id, i.issued_at, d.channel)
         end,
         i.namespace, i.event_id, i.subject, i.content_type, i.value, i.accepted_at, i.traceparent
  from due d join intent i on i.id = d.intent_id cross join ledger l
  order by d.due_at, d.id;
  get diagnostics v_ordinary = row_count;
  if v_ordinary = cardinality(p_tasks) then
    return;
  end if;

  with due as (
    select t.id, t.intent_id, t.tenant, t.channel, t.uncertain, t.first_sent_at, t.expires_at,
           k.routing, k.lease, c.contract, c.timeout, c.key_retention
    from task t join kind k on k.name = t.kind join channel c on c.name = t.channel
    where t.id = any(p_tasks) and t.state <= 'UNKNOWN' and t.due_at <= now()
      and serves(t.kind, t.channel, p_kinds, p_channels, c.contract = 'TRANSACTIONAL')
      and not is_paused(t.queue, t.tenant, t.kind, t.channel, v_paused)
      and t.attempt < c_last_attempt
      and (t.attempt = 0 or p_max_lost is null or lost_leases(t.id) <= p_max_lost)
    order by t.id for update of t skip locked
  ),
  judged as (
    select d.*, clock_timestamp() as at,
           case when d.uncertain then d.first_sent_at + d.key_retention end as key_until,
           case
             when d.routing = 'PREFERENCE' and not exists (
                 select from intent i
                   join preference p on p.tenant = d.tenant and p.subject = i.subject
                     and p.channel = d.channel
                 where i.id = d.intent_id and p.enabled)
               then 'PREFERENCE_OFF'
             when d.expires_at <= now() then 'TTL_EXPIRED'
             -- the provider could forget the key during the call
             when d.contract = 'IDEMPOTENT' and d.uncertain
                 and d.first_sent_at + d.key_retention <= now() + d.timeout
               then 'KEY_EXPIRED'
           end as seen
    from due d
  ),
  moved as (
    update task t
    set state = 'CLAIMED', attempt = t.attempt + 1, tries_left = t.tries_left - 1,
        action = case
          when j.contract = 'TRANSACTIONAL' then 'RUN'::task_action
          when j.contract = 'QUERYABLE' and j.uncertain then 'QUERY'
          else 'SEND' end,
        first_sent_at = case
          when j.contract = 'TRANSACTIONAL' then null
          else coalesce(t.first_sent_at, j.at) end,
        claimed_at = j.at, lease_owner = p_owner,
        -- A worker only begins a call that ends within its lease. So none begins too late for the key.
        lease_until = least(j.at + j.lease, j.key_until)
    from judged j
    where t.id = j.id and j.seen is null
  )
  select coalesce(array_agg(j.id) filter (where j.seen is null), '{}'),
         coalesce(array_agg(j.id order by j.id) filter (where j.seen is not null), '{}'),
         array_agg(j.seen order by j.id) filter (where j.seen is not null)
    into v_claimed, v_settled, v_seen
  from judged j;

  return query
    select l.task_id, 'CLAIMED', 'CLAIMED'::task_state, l.attempt, l.tenant, l.kind, l.channel,
           l.slot, l.action, l.uncertain, l.address, l.lease_micros, l.timeout_micros, l.due_at,
           l.claimed_at, l.tries_left, l.idempotency_key, l.namespace, l.event_id, l.subject,
           l.content_type, l.value, l.accepted_at, l.traceparent
    from leased(p_owner, v_claimed) l;
  if v_ordinary + cardinality(v_claimed) = cardinality(p_tasks) then
    return;
  end if;

  if cardinality(v_settled) > 0 then
    return query
      select s.task_id, 'SETTLED', s.state, null::int, s.tenant, null::text, null::text,
             s.slot::int, null::task_action, null::boolean, null::text, null::bigint, null::bigint,
             s.due_at, null::timestamptz, null::int, null::text, null::text, null::text,
             null::text, null::text, null::bytea, null::timestamptz, null::text
      from settle(v_settled, v_seen) s;
  end if;

  return query
    select t.id,
           case when t.state <= 'UNKNOWN' and t.due_at > now() then 'NOT_DUE'
                when t.state <= 'UNKNOWN' and t.due_at is not null
                  and is_paused(t.queue, t.tenant, t.kind, t.channel, v_paused) then 'PAUSED'
                when s.lost is not null then 'SUSPECT'
                else 'NOT_CLAIMABLE' end,
           t.state, s.lost, t.tenant, s.kind, s.channel, t.slot::int, null::task_action,
           null::boolean, null::text, null::bigint, null::bigint, t.due_at, null::timestamptz,
           s.spare, null::text, null::text, null::text, null::text, null::text, null::bytea,
           null::timestamptz, null::text
    from task t left join lateral (
      select lost_leases(t.id) as lost, t.kind, t.channel,
             -- A lost OPAQUE call is parked. A lost QUERYABLE one needs a try for its query too.
             case c.contract when 'OPAQUE' then 0 when 'QUERYABLE' then (t.tries_left - 1) / 2
               else t.tries_left - 1 end as spare
      from channel c
      where c.name = t.channel and t.attempt > 0 and t.state <= 'UNKNOWN' and t.due_at <= now()
        and serves(t.kind, t.channel, p_kinds, p_channels, c.contract = 'TRANSACTIONAL')
        and lost_leases(t.id) > p_max_lost
      offset 0) s on true
    where t.id = any(p_tasks) and t.id <> all(v_settled)
      and t.lease_owner is distinct from p_owner;
end $$;
revoke all on function escapement.claim from public;
grant execute on function escapement.claim to escapement_dispatcher;
