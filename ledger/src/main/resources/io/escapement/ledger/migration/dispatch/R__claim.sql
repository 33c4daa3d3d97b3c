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

-- The answer for a leased task: everything that a worker needs to run it. The columns are those of
-- the type claim_answer.
--
-- Callers return it from a loop. Unlike "return query", that still works when a migration has
-- appended an attribute to the type and not yet to this function.
drop function if exists escapement.leased_answer;
create or replace function escapement.leased_answer(t escapement.task, p_routing text,
  p_timeout interval)
returns table (task_id bigint, answer text, state escapement.task_state, attempt int, tenant text,
  kind text, channel text, slot int, action escapement.task_action, uncertain boolean,
  address text, lease_micros bigint, timeout_micros bigint, due_at timestamptz,
  claimed_at timestamptz, tries_left int, idempotency_key text, namespace text, event_id text,
  subject text, content_type text, value bytea, accepted_at timestamptz, traceparent text,
  limit_scope text, retry_micros bigint, baggage text)
language sql stable
begin atomic
  select t.id, 'CLAIMED', t.state, t.attempt, t.tenant, t.kind, t.channel, t.slot::int, t.action,
         t.uncertain,
         case when p_routing = 'PREFERENCE'
           then (escapement.preference_of(i.id, t.channel)).address
           when t.record_due is not null
           then escapement.record_address(t.id, t.action, t.record_key, t.record_due) end,
         (date_part('epoch', t.lease_until - t.claimed_at) * 1000000)::bigint,
         (date_part('epoch', p_timeout) * 1000000)::bigint, t.due_at, t.claimed_at, t.tries_left,
         -- Subqueries run once. A join with the ledger's row could be repeated for each task.
         case when i.retry_key is not null then i.retry_key
           when t.id <= (select last_format1_task from escapement.ledger)
           then (select id from escapement.ledger) || '-' || t.id
           else escapement.idempotency_key((select id from escapement.ledger), i.namespace,
             i.event_id, i.issued_at, t.channel)
         end,
         i.namespace, i.event_id, i.subject, i.content_type, i.value, i.accepted_at, i.traceparent,
         null::text, null::bigint, i.baggage
  from escapement.intent i where i.id = t.intent_id offset 0; -- a look-up, never a join
end;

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

-- Whether a task is due, is not paused, and can be run by a worker with these kinds and channels.
-- Callers also ask holding_schedule(): with a subquery, this would not be inlined.
create or replace function escapement.is_claimable(t escapement.task, c escapement.channel,
  p_kinds text[], p_channels text[], p_paused text[], p_now timestamptz) returns boolean
language sql stable
-- "<= 'UNKNOWN'" keeps the planner from scanning a partial index; see the type task_state.
return t.state <= 'UNKNOWN' and t.due_at <= p_now
  and t.attempt < 2000000000 -- before the attempt numbers overflow
  and (t.key_hash is null or not escapement.is_replaced(t))
  and escapement.serves(t.kind, t.channel, p_kinds, p_channels, c.contract = 'TRANSACTIONAL')
  and (p_paused = '{}' or not escapement.is_paused(t.queue, t.tenant, t.kind, t.channel, p_paused));

-- Why a claimable task can't be leased: SUSPECT, or the observation to apply instead. Null if it can.
create or replace function escapement.claim_obstacle(t escapement.task, k escapement.kind,
  c escapement.channel, p_max_lost int, p_now timestamptz) returns text
language sql stable
return case
  -- A record for Kafka runs no code that could have killed its process.
  when t.attempt > 0 and p_max_lost is not null and t.record_due is null and escapement.lost_leases(t.id) > p_max_lost
    then 'SUSPECT'
  when k.routing = 'PREFERENCE'
      and (escapement.preference_of(t.intent_id, t.channel)).enabled is not true
    then 'PREFERENCE_OFF'
  -- A record in doubt is looked up first, so that a crash does not park it.
  when t.expires_at <= p_now and not (t.uncertain and t.record_due is not null) then 'TTL_EXPIRED'
  -- the provider could forget the key during the call
  when t.uncertain and c.contract = 'IDEMPOTENT'
      and t.first_sent_at + c.key_retention <= p_now + c.timeout
    then 'KEY_EXPIRED'
end;

-- A worker that hangs before its commit must not keep a limit locked after its leases have ended.
-- So a transaction that has taken a permit may be idle only for its longest lease. A transaction
-- that has claimed an external call is exempt, because a rollback would erase the only record of
-- that call.
create or replace function escapement.limit_open_claim(p_tasks bigint[], p_limited boolean) returns void
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_setting constant text := 'idle_in_transaction_session_timeout';
  c_exempt constant interval := '1 year';
  -- The longest lease so far, and the session's own idle timeout, which is saved at the first permit.
  v_kept interval[] := nullif(current_setting('escapement.open_claim', true), '');
begin
  select array[greatest(v_kept[1], max(case when action <> 'RUN' then c_exempt else lease_until - claimed_at end)),
               coalesce(v_kept[2], case when p_limited then current_setting(c_setting)::interval end)]
  into v_kept from task where id = any(p_tasks);
  perform set_config('escapement.open_claim', v_kept::text, true);
  perform set_config(c_setting, coalesce(extract(epoch from idle), 0) || 's', true)
  from least(nullif(v_kept[1], c_exempt), nullif(v_kept[2], '0')) idle where v_kept[2] is not null;
end $$;

-- claim(), for tasks that the login may claim. p_paused is as in is_paused().
create or replace function escapement.claim_granted(p_owner text, p_kinds text[], p_tasks bigint[],
  p_channels text[], p_max_lost int, p_waiter text, p_limit int, p_paused text[])
returns setof escapement.claim_answer
language plpgsql set search_path = escapement, pg_temp
  -- together with the settings of its callers, these are those of claim()
  set enable_bitmapscan = on set enable_sort = on
as $$
declare
  v_commanded bigint[];
  v_allowed bigint[];
  v_taken_at timestamptz;
  v_refused claim_answer[];
  v_leased int := 0;
  v_obstructed bigint[];
  v_seen text[];
  a claim_answer;
begin
  if p_owner is null or octet_length(p_owner) not between 1 and 512 then
    raise exception 'escapement: a lease owner has 1 to 512 bytes' using errcode = 'ES002';
  end if;
  v_commanded := commanded(p_tasks);
  if cardinality(v_commanded) > 0 then
    for a.task_id, a.answer, a.state, a.tenant, a.kind, a.channel, a.slot, a.due_at in
      select t.id,
             case when t.state <= 'UNKNOWN' and t.due_at is not null then 'NOT_DUE'
                  else 'NOT_CLAIMABLE' end,
             t.state, t.tenant, t.kind, t.channel, t.slot, greatest(t.due_at, now() + interval '250 milliseconds')
      from task t where t.id = any(v_commanded)
    loop
      return next a;
    end loop;
    p_tasks := array(select u.id from unnest(p_tasks) u(id) where u.id <> all(v_commanded));
  end if;

  perform announce('claim'); -- see with_earlier_claims()
  if current_setting('transaction_isolation') <> 'read committed' then
    perform require_current_limits();
  end if;
  v_allowed := p_tasks;
  if p_limit is not null or exists (select from dispatch_limit) then
    select * into p_tasks, v_allowed, v_taken_at, v_refused
    from take_permits(p_tasks, p_kinds, p_channels, p_paused, p_max_lost, cut(p_waiter, 512), p_limit);
    foreach a in array coalesce(v_refused, '{}') loop
      return next a;
    end loop;
    if p_tasks = '{}' then
      return;
    end if;
  end if;

  for a in
    with due as (
      select t.ctid as row_id, coalesce(v_taken_at, clock_timestamp()) as at, k.lease, k.routing, c.timeout,
             case when t.uncertain then t.first_sent_at + c.key_retention end as key_until,
             case when c.contract = 'TRANSACTIONAL' then 'RUN'::task_action
                  when c.contract = 'QUERYABLE' and t.uncertain then 'QUERY'
                  else 'SEND' end as action
      from task t join kind k on k.name = t.kind join channel c on c.name = t.channel
      where t.id = any(v_allowed) and is_claimable(t, c, p_kinds, p_channels, p_paused, now())
        and (t.schedule is null or not exists (select from holding_schedule(t)))
        and claim_obstacle(t, k, c, p_max_lost, now()) is null
      order by t.id for update of t skip locked
    ),
    moved as (
      update task t
      set state = 'CLAIMED', attempt = t.attempt + 1, tries_left = t.tries_left - 1,
          action = d.action, claimed_at = d.at, lease_owner = p_owner,
          first_sent_at = case when d.action <> 'RUN' then coalesce(t.first_sent_at, d.at) end,
          -- A worker starts only calls that end within its lease. So no call starts after the
          -- idempotency key has expired.
          lease_until = least(d.at + d.lease, d.key_until)
      -- A task that has changed since this statement began is skipped, like a locked one.
      from due d where t.ctid = d.row_id
      returning t, d.routing, d.timeout
    )
    -- The sort makes all updates finish before the first look-up. That is faster than alternating
    -- them.
    select l.*
    from (select * from moved order by (t).due_at, (t).id) m,
      leased_answer(m.t, m.routing, m.timeout) l
  loop
    return next a;
    v_leased := v_leased + 1;
  end loop;
  if p_waiter is null and v_leased > 0 then
    perform limit_open_claim(v_allowed, v_taken_at is not null);
  end if;
  if v_leased = cardinality(p_tasks) then
    return;
  end if;

  a := null;
  select array_agg(o.id order by o.id), array_agg(o.seen order by o.id) into v_obstructed, v_seen
  from (
    select t.id, claim_obstacle(t, k, c, p_max_lost, now()) as seen
    from task t join kind k on k.name = t.kind join channel c on c.name = t.channel
    where t.id = any(p_tasks) and is_claimable(t, c, p_kinds, p_channels, p_paused, now())
      and (t.schedule is null or not exists (select from holding_schedule(t)))
      and claim_obstacle(t, k, c, p_max_lost, now()) <> 'SUSPECT'
    order by t.id for update of t skip locked) o;
  if v_obstructed is not null then
    for a.task_id, a.answer, a.state, a.tenant, a.slot, a.due_at in
      select s.task_id, 'SETTLED', s.state, s.tenant, s.slot, s.due_at
      from transition(v_obstructed, v_seen) s
    loop
      return next a;
    end loop;
  end if;

  for a.task_id, a.answer, a.state, a.tenant, a.slot, a.due_at, a.attempt, a.kind, a.channel,
      a.tries_left in
    select t.id,
           case when t.state <= 'UNKNOWN' and t.due_at > now() then 'NOT_DUE'
                when t.state <= 'UNKNOWN' and t.due_at is not null
                  and is_paused(t.queue, t.tenant, t.kind, t.channel, p_paused) then 'PAUSED'
                when s.lost is not null then 'SUSPECT'
                else 'NOT_CLAIMABLE' end,
           t.state, t.tenant, t.slot, t.due_at, s.lost, t.kind, t.channel, s.spare
    from task t left join lateral (
      select lost_leases(t.id) as lost,
             -- A lost OPAQUE call is parked. A lost QUERYABLE one needs a try for its query too.
             case c.contract when 'OPAQUE' then 0 when 'QUERYABLE' then (t.tries_left - 1) / 2
               else t.tries_left - 1 end as spare
      from kind k, channel c
      where k.name = t.kind and c.name = t.channel
        and is_claimable(t, c, p_kinds, p_channels, p_paused, now())
        and (t.schedule is null or not exists (select from holding_schedule(t)))
        and claim_obstacle(t, k, c, p_max_lost, now()) = 'SUSPECT'
      offset 0) s on true
    where t.id = any(p_tasks) and t.id <> all(coalesce(v_obstructed, '{}'))
      and t.lease_owner is distinct from p_owner
  loop
    return next a;
  end loop;
end $$;

-- Claims due tasks by id, if a worker with these kinds and channels can run them; see serves().
-- Returns one row per existing task:
--   CLAIMED        the task is leased; the row has everything that the worker needs
--   NOT_DUE        due_at says when the task is due, or when to ask again if a cancellation or
--                  another command for it is stored and not executed yet
--   PAUSED
--   LIMITED        the limit of its kind, channel or tenant (limit_scope) has no room or is locked;
--                  ask again in retry_micros. Without p_waiter, the answer is PAUSED
--   SETTLED        the claim ended or parked the task itself: it had expired, the recipient has
--                  switched the channel off, or the provider may have forgotten the idempotency key
--   SUSPECT        it has lost more than p_max_lost leases in a row; attempt says how many, and
--                  tries_left how many more it can lose without being given up or parked
--   NOT_CLAIMABLE  locked, claimed, parked, quarantined, ended, of another kind or channel, or of a
--                  kind that the login may not claim
--
-- p_owner must be unique to this call, so that repeat_claim() can repeat the answer. p_waiter names
-- the caller in all its calls, so that limits can keep a permit for it. Limits serve p_tasks in order.
-- With p_limit, at most that many tasks are CLAIMED or SETTLED, and the other tasks may get no row.
drop function if exists escapement.claim;
create or replace function escapement.claim(p_owner text, p_kinds text[], p_tasks bigint[],
  p_channels text[] default null, p_max_lost int default null, p_waiter text default null,
  p_limit int default null)
returns setof escapement.claim_answer
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_hashjoin = off set jit = off
  set plan_cache_mode = force_generic_plan
as $$
declare
  v_granted constant bigint[] := granted_tasks(p_tasks);
  a claim_answer;
begin
  if v_granted <> p_tasks then
    for a.task_id, a.answer in
      select t.id, 'NOT_CLAIMABLE' from task t
      where t.id = any(array(select unnest(p_tasks) except select unnest(v_granted)))
        -- A granted task may have appeared since. It gets no answer, so that the caller asks again.
        and granted_tasks(array[t.id]) <> array[t.id]
    loop
      return next a;
    end loop;
    p_tasks := array_remove(v_granted, null);
  end if;
  for a in
    select * from claim_granted(p_owner, p_kinds, p_tasks, p_channels, p_max_lost, p_waiter, p_limit,
      array(select concat(scope, ' ', name) from pause))
  loop
    return next a;
  end loop;
end $$;
grant execute on function escapement.claim to escapement_dispatcher;

-- Claims the due tasks of a queue, oldest first, at most p_limit. Null slots, kinds or channels
-- mean all. Returns the same as claim(), but only CLAIMED and SETTLED.
--
-- It must be replaced in one transaction with claim(): its released form fails on new columns.
drop function if exists escapement.claim_due(text, text, int[], text[], int, text[]);
create or replace function escapement.claim_due(p_owner text, p_queue text, p_slots int[],
  p_kinds text[], p_limit int, p_channels text[] default null)
returns setof escapement.claim_answer
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_rounds constant int := 10; -- further rounds run only while no task is claimed
  c_most_refused constant int := 1000;
  v_left int := p_limit;
  v_window int := p_limit;
  v_round int := 0;
  v_limited lane[] := '{}';
  v_refused lane[];
  v_tasks bigint[];
  a claim_answer;
begin
  if p_limit not between 1 and 10000 then
    raise exception 'escapement: a claim''s limit is from 1 to 10000' using errcode = 'ES002';
  end if;
  -- A worker in SQL has no background loop that advances keys.
  perform take_key_events(greatest(p_limit, 100), p_queue, p_kinds, p_channels);
  -- Each round reads past the tasks that were locked, and skips the limits that have refused a
  -- task. The oldest task usually belongs to the backlog of a full limit. Checking it first avoids
  -- reading that backlog.
  if exists (select from dispatch_limit) then
    v_tasks := oldest_due(p_queue, p_slots, p_kinds, p_channels, '{}', 1);
    v_limited := array(select lane_of(s.scope, s.name) from task t, task_limits(array[t]) s
                       where t.id = v_tasks[1] and s.free <= 0);
  end if;
  while v_left > 0 and v_tasks is distinct from '{}' loop
    v_tasks := oldest_due(p_queue, p_slots, p_kinds, p_channels, v_limited, v_window);
    exit when v_tasks = '{}';
    v_refused := '{}';
    for a in
      select * from claim(p_owner, p_kinds, v_tasks, p_channels, p_limit => v_left)
      order by answer <> 'CLAIMED', due_at, task_id
    loop
      if a.answer in ('CLAIMED', 'SETTLED') then
        return next a;
        v_left := v_left - 1;
      elsif a.limit_scope is not null then
        v_refused := v_refused || lane_of(a.limit_scope,
          case a.limit_scope when 'kind' then a.kind when 'channel' then a.channel else a.tenant end);
      end if;
    end loop;
    v_round := v_round + 1;
    exit when cardinality(v_tasks) < v_window or v_round >= c_rounds and v_left < p_limit;
    -- With many full limits, reading all of them once is cheaper than a round for each.
    v_limited := array(select distinct l from unnest(v_limited || v_refused
      || case when v_round = 3 and v_left > 0 and v_refused <> '{}' then full_lanes() end) l);
    if v_refused = '{}' or v_window < c_most_refused then
      v_window := 2 * v_window;
    end if;
  end loop;
end $$;
grant execute on function escapement.claim_due to escapement_dispatcher;
