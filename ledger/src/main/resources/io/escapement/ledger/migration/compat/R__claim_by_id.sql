-- A row of lease_tasks() in the form of earlier releases. For a SUSPECT, "attempt" has its lost leases,
-- and tries_left its spare tries.
create or replace function escapement.answer_of(l escapement.task_lease, r escapement.claim_refusal,
  p_waiter text) returns escapement.claim_answer
language sql immutable parallel safe
return case when l.task_id is not null
  then (l.task_id, 'CLAIMED', 'CLAIMED', l.attempt, l.tenant, l.kind, l.channel, l.slot, l.action, l.uncertain,
    l.address, l.lease_micros, case when l.action <> 'RUN' then l.timeout_micros end, l.due_at, l.claimed_at,
    l.tries_left, l.idempotency_key, l.namespace, l.event_id, l.subject, l.content_type, l.value, l.accepted_at,
    l.traceparent, null, null, l.baggage)::escapement.claim_answer
  else (r.task_id, case when r.reason = 'LIMITED' and p_waiter is null then 'PAUSED' else r.reason end, r.state,
    r.lost_leases, r.tenant, r.kind, r.channel, r.slot, null, null, null, null, null, r.due_at, null,
    r.spare_tries, null, null, null, null, null, null, null, null, r.limit_scope, r.retry_micros,
    null)::escapement.claim_answer end;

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
  set enable_seqscan = off set enable_hashjoin = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_leased bigint[];
  a claim_answer;
begin
  if is_restricted('claim') then
    a.answer := 'NOT_CLAIMABLE';
    for a.task_id in select id from task where id = any(p_tasks) and not may_use_kind('claim', kind) loop
      return next a;
    end loop;
  end if;
  for a in
    select x.* from internal_claim_tasks(p_owner, p_waiter, p_tasks, p_kinds, p_channels, p_max_lost, p_limit) c,
      answer_of(c.leased, c.refused, p_waiter) x
  loop
    return next a;
    if a.answer = 'CLAIMED' then
      v_leased := v_leased || a.task_id;
    end if;
  end loop;
  if p_waiter is null and v_leased is not null then
    perform limit_open_claim(v_leased, exists (
      select from task_limits(array(select t from task t where id = any(v_leased)))));
  end if;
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

-- Repeats the CLAIMED rows of one claim whose answer was lost; p_tasks are those that it asked for.
-- Leases that have expired since are reported as released, because no attempt was started.
create or replace function escapement.repeat_claim(p_owner text, p_tasks bigint[])
returns setof escapement.claim_answer
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  v_lease task_lease;
begin
  if p_tasks is not null then
    return query select a.* from internal_repeat_claim(p_owner, p_tasks) l, answer_of(l, null, null) a;
    return;
  end if;
  for v_lease in
    select l.* from task t join kind k on k.name = t.kind join channel c on c.name = t.channel,
      lease_of(t, k.routing, c.timeout) l
    where t.state = 'CLAIMED' and t.lease_owner = p_owner and state_of(t) = 'CLAIMED' and may_use_kind('claim', t.kind)
    order by t.due_at, t.id
  loop
    return next answer_of(v_lease, null, null);
  end loop;
end $$;
grant execute on function escapement.repeat_claim to escapement_dispatcher;

-- repeat_claim() with the columns of earlier versions. New columns are not added here. A call
-- without p_tasks is deprecated: it reads all claimed tasks and releases nothing.
create or replace function escapement.claimed_by(p_owner text, p_tasks bigint[] default null)
returns table (task_id bigint, attempt int, tenant text, kind text, channel text, slot int,
  action escapement.task_action, uncertain boolean, address text, lease_micros bigint,
  timeout_micros bigint, due_at timestamptz, claimed_at timestamptz, tries_left int,
  idempotency_key text, namespace text, event_id text, subject text, content_type text,
  value bytea, accepted_at timestamptz, traceparent text)
language sql volatile security definer set search_path = escapement, pg_temp as $$
  select task_id, attempt, tenant, kind, channel, slot, action, uncertain, address, lease_micros,
         timeout_micros, due_at, claimed_at, tries_left, idempotency_key, namespace, event_id,
         subject, content_type, value, accepted_at, traceparent
  from repeat_claim(p_owner, p_tasks);
$$;
grant execute on function escapement.claimed_by to escapement_dispatcher;
